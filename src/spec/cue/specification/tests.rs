//! Whole roots: archives in `tests/spec/roots`, each with files, a script and what it prints.
//!
//! A script's lines: `show` (what is declared), `desired ADDR`, `provider KEY`, `output NAME`,
//! `secrets ADDR`, `place ADDR ATTRIBUTE`, `fill ADDR JSON`, `settle RECORDS` (an object of JSON,
//! with the values by address), `records RECORDS` (all of them filled in), `eval [EXPR]`, `all
//! [EXPR]` (definitions too), `json [EXPR]`. Errors are printed as the command line prints them.

mod laws;
mod whole;

use crate::cue::generate::generate;
use crate::testing;
use crate::{
    Environment, Ephemeral, Given, LoadOptions, Mode, Showing, SpecErrors, Specification,
    function_schema,
};
use pravo_archive::Archive;
use pravo_model::{Address, AttributePath, Data, ProviderSchema, Schema};
use std::collections::HashMap;
use std::env::VarError;
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::LazyLock;

/// A directory that is removed when the test ends.
struct Root(PathBuf);

impl Drop for Root {
    fn drop(&mut self) {
        let _ = fs::remove_dir_all(&self.0);
    }
}

const PROVIDERS: [&str; 4] = ["demo", "local", "null", "random"];

fn schemas() -> &'static HashMap<String, ProviderSchema> {
    static SCHEMAS: LazyLock<HashMap<String, ProviderSchema>> =
        LazyLock::new(|| PROVIDERS.iter().map(|name| testing::schema(name)).collect());
    &SCHEMAS
}

fn write(root: &Path, path: &str, bytes: &[u8]) {
    let path = root.join(path);
    fs::create_dir_all(path.parent().unwrap()).unwrap();
    fs::write(path, bytes).unwrap();
}

fn unpack(name: &str, files: &[(String, String)]) -> Root {
    let directory = format!("pravo-spec-{}-{name}", std::process::id());
    let root = Root(std::env::temp_dir().join(directory));
    let _ = fs::remove_dir_all(&root.0);
    let module = "module: \"pravo.local/estate\"\nlanguage: version: \"v0.17.0\"\n";
    write(&root.0, "cue.mod/module.cue", module.as_bytes());
    for (source, schema) in schemas() {
        for file in generate(source, None, schema).unwrap() {
            write(&root.0, &file.path, &file.bytes);
        }
    }
    for (path, text) in files.iter().filter(|(path, _)| path.ends_with(".cue")) {
        write(&root.0, path, text.as_bytes());
    }
    root
}

fn schema_of(spec: &Specification, address: &Address) -> Schema {
    let Some(node) = spec.node(address) else {
        let mut ephemerals = spec.ephemerals().iter();
        return match ephemerals.find(|t| t.address == *address).map(|t| &t.what) {
            Some(Ephemeral::Ephemeral(of)) => {
                schemas()[&*of.source].ephemerals[&*of.type_name].clone()
            }
            Some(Ephemeral::Call(of)) => {
                function_schema(&schemas()[&*of.source].functions[&*of.type_name])
            }
            _ => Schema::default(),
        };
    };
    let provider = &schemas()[node.resource_type.source.as_str()];
    let types = match node.mode {
        Mode::Managed => &provider.resources,
        Mode::Data => &provider.data_sources,
    };
    types[node.resource_type.type_name.as_str()].clone()
}

fn show_ephemerals(spec: &Specification) -> String {
    let mut text = String::new();
    for ephemeral in spec.ephemerals() {
        let reads = names(&ephemeral.dependencies);
        text += &format!("transient {} <- {reads}\n", ephemeral.address);
    }
    let needs = spec.needs().nodes.iter();
    for (node, needs) in spec
        .nodes()
        .iter()
        .zip(needs)
        .filter(|(_, n)| !n.is_empty())
    {
        let needs = needs
            .iter()
            .map(|place| spec.ephemerals()[*place].address.clone());
        let needs: Vec<Address> = needs.collect();
        text += &format!("{} needs {}\n", node.address, names(&needs));
    }
    text
}

fn show(spec: &Specification) -> String {
    let mut text = String::new();
    for provider in spec.providers() {
        let version = provider.version.as_deref().unwrap_or("-");
        let reads: Vec<&str> = spec
            .dependencies(&provider.address)
            .iter()
            .map(Address::as_str)
            .collect();
        let reads = if reads.is_empty() {
            String::new()
        } else {
            format!(" <- {}", reads.join(" "))
        };
        text += &format!(
            "provider {} {} {version}{reads}\n",
            provider.key, provider.source
        );
    }
    for node in spec.nodes() {
        let dependencies = spec.dependencies(&node.address).iter();
        let dependencies: Vec<&str> = dependencies.map(Address::as_str).collect();
        let refresh = node.extras.refresh.as_ref().map_or("-", |age| age.as_str());
        text += &format!(
            "{} {} {} by {} {refresh} <- {}\n",
            node.mode.as_str(),
            node.address,
            node.resource_type.type_name,
            node.resource_type.provider_key,
            dependencies.join(" ")
        );
    }
    text += &show_ephemerals(spec);
    for open in spec.open_containers() {
        let path = open.path.as_ref().map_or("the package", Address::as_str);
        let waits = names(&open.waits_for);
        text += &match &open.undecided {
            crate::Undecided::Resources => {
                let place = open.position.as_ref().unwrap();
                format!("open {path} waits for {waits} at {place}")
            }
            crate::Undecided::Data => format!("data {path} waits for {waits}"),
            crate::Undecided::Field(field) => format!("{path}.{field} waits for {waits}"),
            crate::Undecided::Stuck(obstacle) => format!("stuck: {}", obstacle.why),
        };
        if !open.readers.is_empty() {
            text += &format!(", read by {}", names(&open.readers));
        }
        text.push('\n');
    }
    for output in spec.outputs() {
        let dependencies = output.dependencies.iter();
        let dependencies: Vec<&str> = dependencies.map(Address::as_str).collect();
        let sensitive = if output.sensitive { " sensitive" } else { "" };
        text += &format!(
            "output {}{sensitive} <- {}\n",
            output.address,
            dependencies.join(" ")
        );
    }
    text
}

fn names(addresses: &[Address]) -> String {
    let names: Vec<&str> = addresses.iter().map(Address::as_str).collect();
    names.join(" ")
}

fn shown(data: Result<Data, SpecErrors>) -> String {
    match data {
        Ok(Data::Map(mut fields)) => {
            fields.retain(|_, value| {
                !value.is_null()
                    && *value != Data::List(vec![])
                    && *value != Data::Map(Default::default())
            });
            testing::json_of_data(&Data::Map(fields)).to_string() + "\n"
        }
        Ok(data) => testing::json_of_data(&data).to_string() + "\n",
        Err(errors) => format!("{errors}\n"),
    }
}

fn run(spec: &mut Specification, line: &str) -> String {
    let (command, rest) = line.split_once(' ').unwrap_or((line, ""));
    let (name, argument) = rest.split_once(' ').unwrap_or((rest, ""));
    match command {
        "show" => show(spec),
        "desired" => {
            let address = Address::parse(name).unwrap();
            let schema = schema_of(spec, &address);
            shown(spec.evaluate_config(&address, &schema))
        }
        "fill" => {
            let address = Address::parse(name).unwrap();
            let schema = schema_of(spec, &address);
            let data = testing::data(&serde_json::from_str(argument).unwrap());
            match spec.fill(&address, &schema, &data) {
                Ok(()) => String::new(),
                Err(errors) => format!("{errors}\n"),
            }
        }
        "provider" => {
            let source = spec.provider(name).unwrap().source.clone();
            shown(spec.provider_config(name, &schemas()[&source].provider))
        }
        "triggers" => match spec.triggers(&Address::parse(name).unwrap()) {
            Ok(values) => format!("{values:?}\n"),
            Err(errors) => format!("{errors}\n"),
        },
        "open" => format!(
            "{:?}\n",
            spec.open_secrets().map_err(|errors| errors.to_string())
        ),
        "secrets" => {
            know_all(spec);
            let found = spec.sensitive_inputs(&Address::parse(name).unwrap()).paths;
            let found: Vec<String> = found.iter().map(ToString::to_string).collect();
            format!("{found:?}\n")
        }
        "place" => {
            let path = AttributePath::parse(argument).unwrap();
            let place = spec.position_of(&Address::parse(name).unwrap(), &path);
            format!("{}\n", place.unwrap())
        }
        "output" => shown(spec.output(name).map(|output| output.value)),
        "eval" => evaluated(spec, rest, Showing::default()),
        "all" => evaluated(
            spec,
            rest,
            Showing {
                all: true,
                json: false,
            },
        ),
        "json" => evaluated(
            spec,
            rest,
            Showing {
                all: false,
                json: true,
            },
        ),
        other => panic!("command {other}"),
    }
}

/// The data for a node in one step: either unknown, or a number that identifies the step.
fn step_data(known: bool, step: usize) -> Data {
    let value = |text: String| {
        if known {
            serde_json::Value::String(text)
        } else {
            "<unknown>".into()
        }
    };
    let number = if known {
        serde_json::Value::from(step)
    } else {
        "<unknown>".into()
    };
    testing::data(&serde_json::json!({"id": value(format!("i{step}")), "result": number}))
}

/// Loads these files alone.
fn load_at(root: &Root, files: &[String]) -> Result<Specification, SpecErrors> {
    for entry in fs::read_dir(&root.0).unwrap() {
        let path = entry.unwrap().path();
        if path.extension().is_some_and(|e| e == "cue") {
            fs::remove_file(path).unwrap();
        }
    }
    for (number, text) in files.iter().enumerate() {
        write(&root.0, &format!("f{number}.cue"), text.as_bytes());
    }
    Specification::load(&LoadOptions {
        root: root.0.clone(),
        ..LoadOptions::default()
    })
}

fn load(root: &Root) -> Specification {
    let options = LoadOptions {
        root: root.0.clone(),
        ..LoadOptions::default()
    };
    Specification::load(&options).unwrap()
}

fn wants(spec: &mut Specification) -> Vec<String> {
    let addresses: Vec<Address> = spec.nodes().iter().map(|n| n.address.clone()).collect();
    let want = |address: &Address| {
        let schema = schema_of(spec, address);
        format!(
            "{address}: {}",
            shown(spec.evaluate_config(address, &schema))
        )
    };
    addresses.iter().map(want).collect()
}

proptest::proptest! {
    #![proptest_config(proptest::prelude::ProptestConfig::with_cases(24))]

    /// Evaluating again what a fill changes gives what an evaluation from the start gives.
    #[test]
    fn filling_in_steps_equals_filling_at_once(
        steps in proptest::collection::vec((0usize..64, proptest::bool::ANY), 1..7),
        case in 0usize..1_000_000,
    ) {
        let archives = ["comprehensions", "page", "providers", "depends-on"];
        let name = archives[case % archives.len()];
        let files = testing::archive(&format!("roots/{name}.txtar"));
        let root = unpack(&format!("steps-{name}-{case}"), &files);
        let mut walked = load(&root);
        let mut last: HashMap<Address, Data> = HashMap::new();
        for (number, (node, known)) in steps.into_iter().enumerate() {
            let address = walked.nodes()[node % walked.nodes().len()].address.clone();
            let data = step_data(known, number);
            let schema = schema_of(&walked, &address);
            let filled = walked.fill(&address, &schema, &data);
            proptest::prop_assert!(filled.is_ok(), "{filled:?}");
            last.insert(address, data);
            wants(&mut walked);
        }
        let mut fresh = load(&root);
        for (address, data) in &last {
            let schema = schema_of(&fresh, address);
            fresh.fill(address, &schema, data).unwrap();
        }
        proptest::prop_assert_eq!(wants(&mut walked), wants(&mut fresh));
    }
}

/// Tells the schemas of all nodes.
fn know_all(spec: &mut Specification) {
    let addresses: Vec<Address> = spec.nodes().iter().map(|n| n.address.clone()).collect();
    for address in addresses {
        let schema = schema_of(spec, &address);
        spec.know(&address, &schema);
    }
}

fn evaluated(spec: &mut Specification, expression: &str, showing: Showing) -> String {
    know_all(spec);
    let expressions: Vec<String> = match expression {
        "" => Vec::new(),
        text => vec![text.to_owned()],
    };
    match spec.show(&expressions, showing) {
        Ok(texts) => texts.concat(),
        Err(errors) => format!("{errors}\n"),
    }
}

#[test]
fn a_query_sees_the_fields_it_is_given() {
    let resources = serde_json::json!({
        "a.b": {"type": "t", "attributes": {"n": 3, "s": "x"}},
        "c": {"type": "u"},
    });
    let given = Given {
        fields: vec![("resources", resources), ("edges", serde_json::json!([]))],
        sensitive: Vec::new(),
    };
    let answer = |text: &str| given.query(text, Showing::default());
    for (expression, want) in [
        ("resources.\"a.b\".attributes", "n: 3\ns: \"x\"\n"),
        (
            "[for a, r in resources if r.type == \"u\" {a}]",
            "[\"c\"]\n",
        ),
        ("strings.ToUpper(resources.c.type)", "\"U\"\n"),
        ("len(edges)", "0\n"),
    ] {
        assert_eq!(answer(expression).unwrap(), want, "{expression}");
    }
    let wrong = answer("resources.d.type").unwrap_err();
    assert!(wrong.to_string().contains("undefined field"), "{wrong}");
    assert!(answer("1 +").is_err());
}

#[test]
fn a_query_shows_what_is_sensitive_only_where_it_was_asked_for() {
    let path = |text: &str| text.split('.').map(str::to_owned).collect();
    let given = Given {
        fields: vec![(
            "outputs",
            serde_json::json!({
                "pass": "swordfish",
                "pin": 1234567,
                "port": 80,
                "user": {"name": "ann", "key": "k"},
            }),
        )],
        sensitive: vec![
            path("outputs.pin"),
            path("outputs.pass"),
            path("outputs.user"),
        ],
    };
    let answer = |text: &str, json| {
        let showing = Showing { json, all: false };
        given.query(text, showing).unwrap().trim_end().to_owned()
    };
    for (expression, want) in [
        ("outputs.port", "80"),
        (
            "[for n, _ in outputs {n}]",
            r#"["pass", "pin", "port", "user"]"#,
        ),
        (
            "{for n, v in outputs if n != \"user\" {(n): v}}",
            "pass: _ // (sensitive)\npin:  _ // (sensitive)\nport: 80",
        ),
        ("\"is \\(outputs.pass)\"", "_ // (sensitive)"),
        ("outputs.pin + 1", "_ // (sensitive)"),
        ("[for v in outputs if v == 1234567 {1}]", "_ // (sensitive)"),
        ("outputs.pass", "\"swordfish\""),
        ("outputs.user.name", "\"ann\""),
    ] {
        assert_eq!(answer(expression, false), want, "{expression}");
    }
    assert_eq!(answer("\"is \\(outputs.pass)\"", true), "\"is swordfish\"");
}

/// A specification with the records there are.
fn resolve_containers(
    spec: Specification,
    records: &str,
    all: bool,
) -> Result<Specification, SpecErrors> {
    let records: serde_json::Value = serde_json::from_str(records).unwrap();
    let schemas: HashMap<Address, Schema> = spec
        .nodes()
        .iter()
        .map(|node| (node.address.clone(), schema_of(&spec, &node.address)))
        .collect();
    let mut recorded = |address: &Address| {
        let data = records.get(address.as_str())?;
        let schema = schemas.get(address).cloned().unwrap_or_default();
        Some((schema, testing::data(data)))
    };
    if all {
        spec.fill_all(&mut recorded)
    } else {
        spec.resolve_containers(&mut recorded)
    }
}

#[test]
fn what_is_undecided_is_never_taken_for_absent() {
    for name in ["undecided.txtar", "operands.txtar", "loops.txtar"] {
        check(name);
    }
}

fn check(name: &str) {
    let mut archive = Archive::read(testing::directory().join(name));
    let head = archive.sections[0].1.clone();
    let mut files = vec![("head.cue".to_owned(), head)];
    let mut wrong = Vec::new();
    for (name, text) in archive.sections.iter_mut().skip(1) {
        let (case, file) = name.rsplit_once('/').unwrap();
        if file != "want" {
            files.push((file.to_owned(), text.clone()));
            continue;
        }
        let got = answer(&case.replace(' ', "-"), &files);
        if got != *text {
            wrong.push(format!("{case}: want\n{text}got\n{got}"));
            *text = got;
        }
        files.truncate(1);
    }
    archive.settle(&wrong);
}

/// The environment of all roots.
struct Variables;

impl crate::ExternalValues for Variables {
    fn variable(&self, name: &str) -> Result<String, VarError> {
        match name {
            "REGION" => Ok("eu".to_owned()),
            "TOKEN" => Ok("hush-hush".to_owned()),
            "EMPTY" => Ok(String::new()),
            "BYTES" => Err(VarError::NotUnicode("x".into())),
            _ => Err(VarError::NotPresent),
        }
    }

    fn outputs(
        &self,
        _: &pravo_model::StateLocation,
    ) -> Result<pravo_model::PublishedOutputs, String> {
        Err("these roots read no other root".to_owned())
    }
}

fn answer(name: &str, files: &[(String, String)]) -> String {
    let root = unpack(name, files);
    let script = &files.iter().find(|(path, _)| path == "script").unwrap().1;
    let (options, commands) = match script.strip_prefix("tags ") {
        Some(rest) => rest.split_once('\n').unwrap(),
        None => ("", script.as_str()),
    };
    let options = LoadOptions {
        files: Default::default(),
        terraform: None,
        test: None,
        called: None,
        command_hints: Default::default(),
        root: root.0.clone(),
        tags: options.split_whitespace().map(str::to_owned).collect(),
        variables: None,
        modules: Some(root.0.join("cache")),
        environment: Environment::new(std::sync::Arc::new(Variables)).without_outputs(),
        optional_tags: Vec::new(),
        unfinished: false,
    };
    let spec = match Specification::load(&options) {
        Ok(spec) => spec,
        Err(errors) => return format!("{errors}\n"),
    };
    answers(spec, commands)
}

fn answers(mut spec: Specification, commands: &str) -> String {
    let mut text = String::new();
    for line in commands.lines() {
        let records = |word: &'static str| line.strip_prefix(word).map(|records| (records, word));
        if let Some((records, word)) = records("settle ").or(records("records ")) {
            spec = match resolve_containers(spec, records, word == "records ") {
                Ok(spec) => spec,
                Err(errors) => return format!("{text}{errors}\n"),
            };
            continue;
        }
        text += &run(&mut spec, line);
    }
    text
}

#[test]
fn roots_give_what_their_archives_say() {
    let directory = testing::directory().join("roots");
    let mut failed = Vec::new();
    let mut names: Vec<String> = fs::read_dir(&directory)
        .unwrap()
        .map(|entry| entry.unwrap().file_name().into_string().unwrap())
        .collect();
    names.sort();
    assert!(names.len() > 10);
    for name in names {
        let files = testing::archive(&format!("roots/{name}"));
        let want = &files.iter().find(|(path, _)| path == "want").unwrap().1;
        let answer = answer(&name, &files);
        if answer != *want {
            failed.push(format!("{name}: want\n{want}got\n{answer}"));
        }
    }
    assert!(failed.is_empty(), "{}", failed.join("\n"));
}
