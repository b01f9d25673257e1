//! Tests on folders in memory.

mod edges;
mod folders;
mod mutations;
mod properties;

use crate::{
    CallError, Configuration, Evaluation, FileKind, Host, Inputs, Installation, RemoteModule,
    Requirement,
};
use pravo_model::{
    Attribute, AttributeKind, Block, Data, Diagnostic, NestedBlock, Nesting, ProviderSchema,
    Schema, Time, Type,
};
use std::collections::BTreeMap;
use std::io;
use std::sync::Arc;

/// Files by their paths, and environment variables by `$NAME`.
#[derive(Clone)]
struct Memory(BTreeMap<String, String>);

impl Memory {
    fn new(entries: &[(&str, &str)]) -> Self {
        Self(
            entries
                .iter()
                .map(|(name, text)| (name.to_string(), text.to_string()))
                .collect(),
        )
    }

    fn load(&self) -> Result<Evaluation, Vec<Diagnostic>> {
        let inputs = Inputs {
            dialect: pravo_model::meta::Dialect::default(),
            assignments: Vec::new(),
            planned_values: None,
            declares_import_targets: false,
            workspace: "default".to_owned(),
            plan_time: self.now(),
            release: None,
        };
        let host = Arc::new(self.clone());
        let root = Configuration::read_root(host.clone(), inputs)?;
        Evaluation::new(
            root.with_modules(&mut |it| self.module_directory(it))?,
            host,
        )
    }

    fn console(&self) -> Result<Evaluation, Vec<Diagnostic>> {
        let mut evaluation = self.load()?;
        evaluation.declare()?;
        evaluation.begin_apply();
        Ok(evaluation)
    }

    /// Returns the answer on one line, or the code and the position of the first error.
    fn ask(&self, expression: &str) -> String {
        match self.console().and_then(|it| it.answer(expression)) {
            Ok(text) => Vec::from_iter(text.split_whitespace()).join(" "),
            Err(errors) => format!(
                "{} at {}",
                errors[0].code().unwrap(),
                errors[0].position.as_ref().unwrap()
            ),
        }
    }
}

impl Host for Memory {
    fn root(&self) -> String {
        "/root".to_owned()
    }

    fn start_directory(&self) -> String {
        self.root()
    }

    fn stream(&self, path: &str, _: usize, take: &mut dyn FnMut(&[u8])) -> io::Result<()> {
        take(self.0.get(path).ok_or(io::ErrorKind::NotFound)?.as_bytes());
        Ok(())
    }

    fn kind(&self, path: &str) -> io::Result<FileKind> {
        Ok(match (self.0.get(path), self.list(path)?.len()) {
            (Some(_), _) => FileKind::File,
            (None, 0) => FileKind::Absent,
            (None, _) => FileKind::Directory,
        })
    }

    fn list(&self, directory: &str) -> io::Result<Vec<String>> {
        let prefix = format!("{directory}/").replace("./", "");
        let names = self
            .0
            .keys()
            .filter_map(|path| path.strip_prefix(&prefix)?.split('/').next());
        Ok(names.map(str::to_owned).collect())
    }

    fn variable(&self, name: &str) -> Option<String> {
        self.0.get(&format!("${name}")).cloned()
    }

    fn now(&self) -> Time {
        Time::parse("2030-01-02T03:04:05Z").unwrap()
    }

    fn random(&self) -> [u8; 16] {
        [7; 16]
    }
}

impl Installation for Memory {
    fn remote_outputs(
        &self,
        _: crate::RemoteState,
        _: &pravo_model::OutputNames,
    ) -> std::result::Result<Vec<crate::RemoteOutput>, String> {
        Err("there is no other root".to_owned())
    }

    fn module_directory(&self, _: &RemoteModule) -> Result<String, String> {
        Err("it is not installed".to_owned())
    }

    fn schema(&self, _: &str, _: &Requirement) -> Result<Arc<ProviderSchema>, String> {
        let types = BTreeMap::from([("t".to_owned(), schema())]);
        Ok(Arc::new(ProviderSchema {
            provider: schema(),
            resources: types.clone(),
            data_sources: types.clone(),
            ephemerals: types,
            ..ProviderSchema::default()
        }))
    }

    fn call(&self, _: &str, _: &str, _: Vec<Data>) -> Result<Data, CallError> {
        unreachable!("the schema has no functions")
    }
}

/// Returns the schema of every provider, and of its only type, `t`.
fn schema() -> Schema {
    let attribute = |name: &str, kind| Attribute {
        name: name.to_owned(),
        kind: AttributeKind::Value(kind),
        required: false,
        optional: name != "id",
        computed: name == "id",
        sensitive: false,
        write_only: false,
        deprecated: false,
        description: String::new(),
    };
    let mut block = Block {
        attributes: vec![
            attribute("id", Type::String),
            attribute("name", Type::String),
            attribute(
                "route",
                Type::List(
                    Type::Object([("to".to_owned(), Type::String)].into(), Vec::new()).into(),
                ),
            ),
            attribute("tags", Type::Map(Type::String.into())),
        ],
        ..Block::default()
    };

    block.blocks.push(NestedBlock {
        name: "rule".to_owned(),
        nesting: Nesting::List,
        block: block.clone(),
        min_items: 0,
        max_items: 0,
    });
    Schema { version: 0, block }
}

/// Each line of `answers.jsonl` has an expression and what OpenTofu 1.11.5 prints for it, or null
/// for an error.
#[test]
fn expressions_have_the_answers_of_opentofu() {
    let host = Memory::new(&[("main.tf", include_str!("tests/main.tf"))]);
    let console = host.console().unwrap();

    for line in include_str!("tests/answers.jsonl").lines() {
        let (expression, wanted): (String, Option<String>) = serde_json::from_str(line).unwrap();
        assert_eq!(console.answer(&expression).ok(), wanted, "{expression}");
    }
}
