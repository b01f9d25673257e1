//! The CUE texts of a provider's package.

use super::body::Bodies;
use super::names::{self, package_name};
use super::sheet::{Field, Sheet};
use super::{NULLABLE, PRAVO_IMPORT, types};
use pravo_cue_load::{Definition, Member};
use pravo_model::schema::Function;
use pravo_model::{ProviderSchema, Schema, Type};

/// A category of types that a provider offers.
struct Kind {
    /// The name of the definition in the package, and of pravo's own that it builds on.
    definition: &'static str,
    /// The name in labels and file names.
    name: &'static str,
    /// The definitions that have a member for each type.
    of: &'static [Definition],
}

const KINDS: [Kind; 3] = [
    Kind {
        definition: "#Resource",
        name: "resource",
        of: &[&["#Resource"], &["#Block", "resource"]],
    },
    Kind {
        definition: "#Data",
        name: "data",
        of: &[&["#Data"], &["#Block", "data"]],
    },
    Kind {
        definition: "#Ephemeral",
        name: "ephemeral",
        of: &[&["#Ephemeral"], &["#Block", "ephemeral"]],
    },
];

/// Returns the type that a generated file defines, given its path below `cue.mod/gen`. Returns
/// `None` for a file that defines more than one type.
pub(crate) fn member_of(path: &str) -> Option<Member> {
    let (directory, file) = path.rsplit_once('/')?;
    names::source_of_import(directory)?;
    let (name, kind) = type_of(file)?;
    Some(Member {
        name: name.to_owned(),
        of: kind.of,
    })
}

/// Returns true if a file name has the form used for the file of one type. If
/// [`generate`](super::generate) does not return that file, the provider no longer has the type.
pub fn is_part(file: &str) -> bool {
    type_of(file).is_some()
}

fn type_of(file: &str) -> Option<(&str, &'static Kind)> {
    let (name, kind) = file.strip_suffix(".cue")?.split_once('.')?;
    let kind = KINDS.iter().find(|k| k.name == kind)?;
    has_own_file(name).then_some((name, kind))
}

/// Returns true if a type gets its own file. It does not if the name could collide on some file
/// system, or if the `cue` command would skip the file.
fn has_own_file(name: &str) -> bool {
    let plain = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '_';
    name.starts_with(|c: char| c.is_ascii_lowercase()) && name.chars().all(plain)
}

/// Returns the name and text of each file, starting with the provider's configuration.
pub(super) fn texts(
    source: &str,
    version: Option<&str>,
    schema: &ProviderSchema,
) -> Result<Vec<(String, String)>, String> {
    let provider = names::provider_type(source)?;
    let package = package_name(&provider);
    let mut main = Body::of_provider(source, schema);
    let mut files = Vec::new();
    let types = [&schema.resources, &schema.data_sources, &schema.ephemerals];
    for (kind, types) in KINDS.iter().zip(types) {
        for (name, schema) in types {
            let body = Body::of_type(kind, name, schema);
            if has_own_file(name) {
                files.push((format!("{name}.{}.cue", kind.name), body.file(&package)));
            } else {
                main.join(&body);
            }
        }
    }
    let version = version.map(|v| format!(" v{v}")).unwrap_or_default();
    let head = format!("// Definitions of {source}{version}; made by pravo init.\n");
    files.insert(0, (format!("{provider}.cue"), head + &main.file(&package)));
    Ok(files)
}

/// The text of a file after its imports, and the packages that it uses.
struct Body {
    text: String,
    list: bool,
    pravo: bool,
}

impl Body {
    /// The provider's source, its configuration and its functions.
    fn of_provider(source: &str, schema: &ProviderSchema) -> Self {
        let mut bodies = Bodies::of(vec!["provider".to_owned()]);
        let mut sheet = Sheet::default();
        sheet.line(&format!("#source: \"{source}\""));
        sheet.open("#Provider: {");
        sheet.field(Field::new("$kind:", "\"provider\""));
        sheet.field(Field::new("$source:", "#source"));
        sheet.field(Field::new("$version?:", "string"));
        bodies.block(&mut sheet, "", &schema.provider.block);
        for (name, function) in &schema.functions {
            function_text(&mut sheet, name, function);
        }
        sheet.close("}");
        Self {
            text: sheet.finish() + &bodies.definitions(),
            list: bodies.counts(),
            pravo: !schema.functions.is_empty(),
        }
    }

    /// The definition of a type, and those of its blocks.
    fn of_type(kind: &Kind, name: &str, schema: &Schema) -> Self {
        let label = names::label(name);
        let mut bodies = Bodies::of(vec![kind.name.to_owned(), label.clone()]);
        let mut sheet = Sheet::default();
        sheet.describe(&schema.block.description);
        sheet.open(&format!("#Provider: {}: {label}: {{", kind.definition));
        head(&mut sheet, kind.definition, name);
        bodies.block(&mut sheet, "", &schema.block);
        sheet.close("}");
        Self {
            text: sheet.finish() + &bodies.definitions(),
            list: bodies.counts(),
            pravo: true,
        }
    }

    fn join(&mut self, other: &Self) {
        self.text.push('\n');
        self.text.push_str(&other.text);
        self.list |= other.list;
        self.pravo |= other.pravo;
    }

    fn file(&self, package: &str) -> String {
        let imports = match (self.list, self.pravo) {
            (true, true) => format!("import (\n\t\"list\"\n\t\"{PRAVO_IMPORT}\"\n)\n\n"),
            (true, false) => "import \"list\"\n\n".to_owned(),
            (false, true) => format!("import \"{PRAVO_IMPORT}\"\n\n"),
            (false, false) => String::new(),
        };
        format!("package {package}\n\n{imports}{}", self.text)
    }
}

/// Writes the start of a definition: the embedded definition of pravo, and the type name.
fn head(sheet: &mut Sheet, definition: &str, name: &str) {
    sheet.line(&format!("pravo.{definition}"));
    sheet.field(
        Field::new("$type:", format!("\"{name}\"")).attribute(Some(format!("@pravo({NULLABLE})"))),
    );
    sheet.field(Field::new("$source:", "#source"));
}

/// Writes a function: its parameters by name, a variadic one as a list, and `result`.
fn function_text(sheet: &mut Sheet, name: &str, function: &Function) {
    sheet.blank();
    sheet.describe(&function.summary);
    sheet.open(&format!("#Function: {}: {{", names::label(name)));
    head(sheet, "#Call", name);
    for parameter in &function.parameters {
        let label = names::label(parameter_name(&parameter.name));
        let null = parameter.allow_null && parameter.kind != Type::Dynamic;
        let null = if null { " | null" } else { "" };
        sheet.field(Field::typed(format!("{label}!:"), &parameter.kind, null));
    }
    if let Some(variadic) = &function.variadic {
        let null = if variadic.allow_null { " | null" } else { "" };
        let label = names::label(parameter_name(&variadic.name));
        let list = format!("[...{}{null}]", types::value(&variadic.kind));
        sheet.field(Field::block(format!("{label}?:"), list));
    }
    let null = if types::is_scalar(&function.result) {
        " | null"
    } else {
        ""
    };
    sheet.field(Field::typed("result:", &function.result, null));
    sheet.close("}");
}

/// Returns the field name of a parameter. One that is called `result` becomes `result_`.
pub fn parameter_name(name: &str) -> &str {
    if name == "result" { "result_" } else { name }
}
