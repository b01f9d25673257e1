//! Reads the values of the root's variables, in Terraform's order of precedence.

use crate::ReadError;
use crate::folder::{Folder, parse_file, read_text};
use pravo_hcl::{Comments, Entry, Expr, Kind};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

/// The values that are given to variables.
#[derive(Default)]
pub struct Inputs {
    pub(crate) values: BTreeMap<String, Expr>,
    /// The variables whose values come from `TF_VAR_NAME`.
    pub(crate) from_environment: BTreeSet<String>,
    /// Those whose values come from a file that git ignores.
    pub(crate) from_ignored_file: BTreeSet<String>,
}

impl Inputs {
    /// Reads `TF_VAR_NAME`, `terraform.tfvars`, `*.auto.tfvars` and then the given files.
    ///
    /// # Errors
    /// Fails if one of them can't be read or parsed.
    pub fn read(
        folder: &Folder,
        variable: &dyn Fn(&str) -> Option<String>,
        files: &[PathBuf],
        is_ignored: &dyn Fn(&Path) -> bool,
    ) -> Result<Self, ReadError> {
        let (root, mut inputs) = (folder, Self::default());
        for (_, block) in root.all("variable") {
            let name = &block.labels[0];
            let Some(text) = variable(&format!("TF_VAR_{name}")) else {
                continue;
            };
            let value = match block.body.get("type").map(|kind| &*kind.kind) {
                Some(Kind::Call { .. }) => pravo_hcl::parse_expression(&text)
                    .map_err(|error| format!("TF_VAR_{name}:{error}"))?,
                _ => Expr::string(&text, 0),
            };
            inputs.values.insert(name.clone(), value);
            inputs.from_environment.insert(name.clone());
        }
        let names = std::fs::read_dir(&root.dir).into_iter().flatten().flatten();
        let mut names =
            Vec::from_iter(names.map(|it| it.file_name().to_string_lossy().into_owned()));
        names.retain(|name| {
            let name = name.strip_suffix(".json").unwrap_or(name);
            name == "terraform.tfvars" || name.ends_with(".auto.tfvars")
        });
        names.sort_by_key(|name| (name.contains(".auto."), name.clone()));
        for path in names
            .iter()
            .map(Path::new)
            .chain(files.iter().map(PathBuf::as_path))
        {
            let absolute = root.dir.join(path);
            let is_ignored = is_ignored(&absolute);
            for (name, value) in read_file(&absolute, &path.display().to_string())? {
                inputs.from_environment.remove(&name);
                if is_ignored {
                    inputs.from_ignored_file.insert(name.clone());
                } else {
                    inputs.from_ignored_file.remove(&name);
                }
                inputs.values.insert(name, value);
            }
        }
        Ok(inputs)
    }

    /// Returns the variables of the root that have neither a value nor a default.
    pub fn missing<'a>(&self, folder: &'a Folder) -> Vec<&'a str> {
        let variables = folder
            .all("variable")
            .filter(|(_, it)| it.body.get("default").is_none());
        variables
            .map(|(_, it)| &*it.labels[0])
            .filter(|name| !self.values.contains_key(*name))
            .collect()
    }
}

fn read_file(path: &Path, shown: &str) -> Result<Vec<(String, Expr)>, ReadError> {
    if !shown.ends_with(".json") {
        return Ok(parse_file(path, shown)?
            .attributes()
            .map(|it| (it.name.clone(), it.value.clone()))
            .collect());
    }
    let text = read_text(path, shown)?;
    // The words of the JSON reader may quote a secret.
    let values: BTreeMap<String, Value> = serde_json::from_str(text.trim_start_matches('\u{feff}'))
        .map_err(|error| {
            format!(
                "{shown}:{}:{}: expected a JSON object",
                error.line(),
                error.column()
            )
        })?;
    Ok(values
        .into_iter()
        .map(|(name, value)| (name, literal(&value)))
        .collect())
}

/// Returns the expression for a JSON value.
pub(crate) fn literal(value: &Value) -> Expr {
    let entry = |(key, value): (&String, &Value)| Entry {
        key: Expr::string(key, 0),
        is_in_parentheses: false,
        value: literal(value),
        comments: Comments::default(),
    };
    let kind = match value {
        Value::String(text) => return Expr::string(text, 0),
        Value::Null => Kind::Null,
        Value::Bool(flag) => Kind::Bool(*flag),
        Value::Number(number) => Kind::Number(number.to_string()),
        Value::Array(items) => Kind::Tuple(
            items
                .iter()
                .map(|it| (literal(it), Comments::default()))
                .collect(),
        ),
        Value::Object(fields) => Kind::Object(fields.iter().map(entry).collect()),
    };
    let mut expr = Expr::new(kind, 0);
    expr.is_multiline = value.as_object().is_some_and(|fields| fields.len() > 1);
    expr
}
