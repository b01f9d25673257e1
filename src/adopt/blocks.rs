//! Translates the blocks of each module, and puts them into files.

mod coverage;
mod left;
mod resources;
mod variables;

pub(crate) use coverage::unmarked;
pub use left::left_file;
pub(crate) use resources::ignored;
pub(crate) use variables::variable_type;

use crate::code::{self, comment, import, member, quote};
use crate::folder::Module;
use crate::providers::{Instance, definition};
use crate::scope::{Scope, Shared};
use crate::{File, Job, Translation};
use pravo_hcl::{Block, Expr, Kind};
use pravo_spec::generate::module_path;
use pravo_state::Type;
use std::collections::BTreeMap;

/// The arguments of a `module` block that are no inputs.
const CALL_ARGUMENTS: [&str; 6] = [
    "source",
    "version",
    "count",
    "for_each",
    "providers",
    "depends_on",
];

/// The file of the root that holds secrets.
pub(crate) const SECRETS: &str = "secrets";

/// The text of each file of the root, by its name without `.cue`.
type Bodies = BTreeMap<String, String>;

/// Translates a folder.
pub fn translate(job: &Job<'_>) -> Translation {
    let (shared, mut translation) = (Shared::new(job), Translation::default());
    for (index, module) in job.folder.modules.iter().enumerate() {
        let mut scope = Scope::new(&shared, index);
        let bodies = if index == 0 {
            scope.root_files()
        } else {
            scope.module_file()
        };
        translation
            .files
            .extend(
                bodies
                    .into_iter()
                    .filter(|it| !it.1.trim().is_empty())
                    .map(|(name, body)| File {
                        path: crate::folder::clean(&format!("{}/{name}.cue", directory(module))),
                        text: code::file(&module.package, body.trim()),
                        is_secret: index == 0 && name == SECRETS,
                    }),
            );
        translation.embedded.extend(
            scope
                .embeds
                .iter()
                .map(|(path, _)| format!("{}/{path}", directory(module))),
        );
        translation.remarks.append(&mut scope.remarks);
    }
    translation.remarks.sort();
    translation.remarks.dedup();
    translation
}

/// Returns the directory of a module's package: its own, if that is a plain path below the root.
pub(crate) fn directory(module: &Module) -> String {
    let is_plain = |step: &str| {
        step.starts_with(|c: char| c.is_ascii_alphanumeric())
            && step
                .chars()
                .all(|c| c.is_ascii_alphanumeric() || "_-".contains(c))
    };
    if module.path == "." || module.path.split('/').all(is_plain) {
        module.path.clone()
    } else {
        format!("modules/{}", module.package)
    }
}

/// Returns the name of a module's definition, such as `#LoadBalancer`.
fn definition_of(module: &Module) -> String {
    let words = module.package.split('_').filter(|word| !word.is_empty());
    format!(
        "#{}",
        String::from_iter(words.map(|word| word[..1].to_uppercase() + &word[1..]))
    )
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
        let (folder, mut bodies) = (self.shared.job.folder, Bodies::new());
        let implied = folder.needed(self.module).into_iter();
        let implied = implied.map(|(instance, source)| {
            format!("{}: {}\n", instance.key(), folder.provider(&source, &[]))
        });
        bodies.insert("providers".to_owned(), implied.collect());
        for (name, body) in &self.module.files {
            let text = self.blocks(name, body);
            *bodies.entry(stem(name)).or_default() += &text;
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

    /// Returns the one file of a module. A definition can't see its fields in other files.
    fn module_file(&mut self) -> Bodies {
        let needed = self.shared.job.folder.needed(self.module).into_iter();
        let mut body = String::from_iter(
            needed.map(|(it, source)| format!("{}!: {}\n", it.key(), definition(&source))),
        );
        body.extend(self.module.waits.then_some(
            "\n// The resources that the whole module waits for.\n#depends_on: [...]\n",
        ));
        // The inputs come first.
        let mut files = Vec::from_iter(&self.module.files);
        files.sort_by_key(|(name, _)| (!name.starts_with("var"), name.starts_with("output")));
        body.extend(
            files
                .into_iter()
                .map(|(name, body)| self.blocks(name, body)),
        );
        let text = format!(
            "{}: {{\n{}\n}}\n\n{}",
            definition_of(self.module),
            body.trim(),
            self.embedded()
        );
        Bodies::from([(self.module.package.clone(), text)])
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
        self.file = self.module.shown(name);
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
                    .shared
                    .job
                    .folder
                    .provider(&self.module.source(&instance.name), &fields);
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
            "terraform" if self.index == 0 && self.shared.job.folder.backend().is_some() => {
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
        let field = self.output_field(self.index, name);
        if field != *name && self.index == 0 {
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
        if self.index > 0 {
            return format!(
                "{}{label}: {value}",
                description.map_or_else(String::new, |text| comment(text.trim()))
            );
        }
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

    fn module_call(&mut self, block: &Block) -> String {
        let (name, folder) = (&block.labels[0], self.shared.job.folder);
        let label = self.label(name);
        let condition = self.enabled(block);
        let Some(called) = self
            .module
            .calls
            .get(name)
            .map(|index| &folder.modules[*index])
        else {
            self.remark(
                block.line,
                "module",
                format!("the module {name} is not installed. Run \"terraform init\" first."),
            );
            return format!("module: {label}: {}", self.missing());
        };
        let value = self.repeat(block, |scope| {
            let passed = folder.passed(scope.module, block).into_iter();
            let mut fields = Vec::from_iter(
                passed.map(|(inner, outer, _)| format!("\"{}\": {}", inner.key(), outer.key())),
            );
            let waits_for = scope.depends_on(block);
            fields.extend((!waits_for.is_empty()).then(|| {
                format!(
                    "#depends_on: [{}]",
                    waits_for.join(", ").replace("#depends_on", "_waits_for")
                )
            }));
            let given = block
                .body
                .attributes()
                .filter(|it| !CALL_ARGUMENTS.contains(&it.name.as_str()));
            let inputs = scope.inputs(called, given);
            fields.extend(
                (!inputs.is_empty())
                    .then(|| format!("\"var\": {}", scope.enclose(['{', '}'], &inputs, true))),
            );
            let directory = directory(called);
            let mut path = format!("{}/{directory}", module_path(folder.package()));
            path.extend(
                (directory.rsplit('/').next() != Some(&called.package))
                    .then(|| format!(":{}", called.package)),
            );
            let package = import(
                &format!("{}_module", called.package.trim_end_matches('_')),
                &path,
            );
            format!(
                "{package}.{} & {}",
                definition_of(called),
                scope.enclose(['{', '}'], &fields, true)
            )
        });
        // Inside the call, `#depends_on` is that of the called module.
        let outer = if self.module.waits {
            "_waits_for: #depends_on\n"
        } else {
            ""
        };
        format!("{outer}module: {}", field_if(condition, &label, &value))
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
