//! Translates the blocks of a root, and puts them into files.

mod calls;
mod conditions;
mod coverage;
mod left;
mod resources;
mod variables;

pub(crate) use coverage::unmarked;
pub use left::left_file;
pub(crate) use resources::ignored;
pub(crate) use variables::variable_type;

use crate::code::{self, comment, member, quote};

use crate::providers::Instance;
use crate::scope::{Scope, Shared};
use crate::{File, Job, Translation};
use pravo_hcl::{Block, Expr, Kind};

use pravo_model::Type;
use std::collections::BTreeMap;

/// The file of the root that holds secrets.
pub(crate) const SECRETS: &str = "secrets";

/// The text of each file of the root, by its name without `.cue`.
type Bodies = BTreeMap<String, String>;

/// Translates a folder.
pub fn translate(job: &Job<'_>) -> Translation {
    let shared = Shared::new(job);
    let mut scope = Scope::new(&shared);
    let bodies = scope
        .root_files()
        .into_iter()
        .filter(|(_, body)| !body.trim().is_empty());
    let files = bodies.map(|(name, body)| File {
        path: format!("{name}.cue"),
        text: code::file(job.folder.package(), body.trim()),
        is_secret: name == SECRETS,
    });

    scope.remarks.sort();
    scope.remarks.dedup();
    Translation {
        files: files.collect(),
        embedded: scope.embeds.into_iter().map(|(path, _)| path).collect(),
        remarks: scope.remarks,
    }
}

/// Returns the name of the file for `NAME.tf`. CUE skips files whose names begin or end in some
/// ways.
fn stem(name: &str) -> String {
    let stem = name
        .rsplit_once('.')
        .map_or(name, |it| it.0)
        .trim_start_matches('_');
    match stem {
        "" | SECRETS | "left" => format!("{stem}-tf").trim_start_matches('-').to_owned(),
        _ => stem.replace("_test", "-test").replace("_tool", "-tool"),
    }
}

impl Scope<'_> {
    fn root_files(&mut self) -> Bodies {
        let (folder, mut bodies) = (self.folder, Bodies::new());
        let implied = self.shared.job.implied().into_iter();
        let implied = implied.map(|(instance, source)| {
            format!("{}: {}\n", instance.key(), folder.provider(&source, &[]))
        });
        bodies.insert("providers".to_owned(), implied.collect());
        for (name, body) in &self.folder.files {
            let text = self.blocks(name, body);
            *bodies.entry(stem(name)).or_default() += &text;
        }
        if let Some((name, _)) = folder.all("output").next() {
            *bodies.entry(stem(name)).or_default() += "\n$settings: omit_null_outputs: true\n";
        }
        self.root_values(&mut bodies);
        let name = if self.embeds.is_empty() {
            "missing"
        } else {
            "files"
        };
        *bodies.entry(name.to_owned()).or_default() += &self.embedded();
        bodies
    }

    /// Returns the hidden fields of a package: its embedded files, and the placeholder.
    fn embedded(&self) -> String {
        let line = |(path, kind): &(String, &str)| {
            format!(
                "_{kind}_files: {0}: _ @embed(file={0},type={kind})\n",
                quote(path)
            )
        };
        let mut text = String::from_iter(self.embeds.iter().map(line));
        if self.has_missing {
            let note = comment("Replace each use of this by a value.");
            text += &format!("\n{note}{}: _ @tag(missing)\n", code::MISSING);
        }
        text
    }

    fn blocks(&mut self, name: &str, body: &pravo_hcl::Body) -> String {
        self.file = name.to_owned();
        let mut text = String::new();
        let (blocks, is_variable) = (Vec::from_iter(body.blocks()), |it: &Block| {
            it.name == "variable"
        });
        for run in blocks.chunk_by(|a, b| is_variable(a) && is_variable(b)) {
            let mut fields = Vec::new();
            for block in run {
                let translated = self.nested(|scope| scope.block(block));
                self.remark_on_omissions(block);
                fields.push(
                    self.commented(&block.comments, &translated)
                        .trim()
                        .to_owned(),
                );
            }
            // A field with a comment stands apart.
            let apart = |field: &String| {
                format!(
                    "{}{field}\n",
                    if field.starts_with("//") { "\n" } else { "" }
                )
            };
            let fields = String::from_iter(fields.iter().map(apart));
            text += &if is_variable(run[0]) {
                format!("\nvar: {{\n{}\n}}\n", fields.trim())
            } else {
                format!("\n{fields}")
            };
            text.extend(
                self.further_fields
                    .drain(..)
                    .map(|field| format!("\n{field}\n")),
            );
        }
        text + "\n" + &String::from_iter(body.last_comments.iter().map(|line| comment(line)))
    }

    fn block(&mut self, block: &Block) -> String {
        match block.name.as_str() {
            "resource" | "data" | "ephemeral" => return self.resource_block(block),
            "variable" => return self.variable_block(block),
            "output" => return self.output(block),
            "module" => return self.module_call(block),
            "provider" => {
                let (instance, schema) = (Instance::of(block), self.schema(block));
                let fields = self.body(&block.body, schema.as_deref(), &["alias", "version"], None);
                let provider = self
                    .folder
                    .provider(&self.folder.source(&instance.name), &fields);
                return format!("{}: {provider}", instance.key());
            }
            "locals" => {
                let fields = block.body.attributes().map(|local| {
                    let field = format!(
                        "{}: {}",
                        self.label(&local.name),
                        self.value(&local.value, &Type::Dynamic).text
                    );
                    self.commented(&local.comments, &field)
                });
                return format!(
                    "local: {{\n{}\n}}",
                    Vec::from_iter(fields).join("\n").trim()
                );
            }
            "terraform" if self.folder.backend().is_some() => {
                let text = "the state is now in pravo.state. Set $settings.state and run \"pravo state push\" before a colleague applies.";
                self.remark(block.line, "backend", text);
            }
            // The others concern only the state, or have their remark.
            _ => {}
        }
        String::new()
    }

    fn output(&mut self, block: &Block) -> String {
        let name = &block.labels[0];
        self.add_checks(&format!("output.{name}"), block);
        let field = self.output_field(name);
        if field != *name {
            self.remark(
                block.line,
                "name",
                format!("the output {name} is now {field}, because its name is taken."),
            );
        }
        let (label, given) = (self.label(&field), block.body.get("value"));
        let value = given.map_or("null".to_owned(), |value| {
            self.value(value, &Type::Dynamic).text
        });
        let description = block
            .body
            .get("description")
            .and_then(Expr::as_str)
            .filter(|text| !text.is_empty());
        let mut fields =
            Vec::from_iter(description.map(|text| format!("description: {}", quote(text))));
        // pravo has nothing like `nonsensitive`.
        if is_true(block, "sensitive") || given.is_some_and(|value| calls(value, "nonsensitive")) {
            fields.push("sensitive: true".to_owned());
        }
        fields.push(format!("value: {value}"));
        let is_multiline = fields.len() > 1 || value.contains('\n');
        format!(
            "{label}: {} & {}",
            member("pravo.dev/pravo.#Output"),
            self.enclose(['{', '}'], &fields, is_multiline)
        )
    }
}

/// Returns a field, in a struct with its condition if it has one.
fn field_if(condition: Option<String>, label: &str, value: &str) -> String {
    match condition {
        Some(condition) => format!("{{if {condition} {{\n{label}: {value}\n}}}}"),
        None => format!("{label}: {value}"),
    }
}

/// Returns an argument of the `lifecycle` block in a block.
pub(crate) fn lifecycle_argument<'a>(block: &'a Block, name: &str) -> Option<&'a Expr> {
    let mut lifecycles = block.body.blocks().filter(|it| it.name == "lifecycle");
    lifecycles.find_map(|lifecycle| lifecycle.body.get(name))
}

fn is_true(block: &Block, name: &str) -> bool {
    block
        .body
        .get(name)
        .is_some_and(|it| *it.kind == Kind::Bool(true) || it.as_str() == Some("true"))
}

fn calls(expr: &Expr, function: &str) -> bool {
    let mut found = matches!(&*expr.kind, Kind::Call { name, .. } if name == function);
    expr.kind
        .for_each_child(&mut |child| found = found || calls(child, function));
    found
}
