//! Names in generated packages: import paths, package clauses, labels.

use pravo_model::address::is_identifier;

/// The host that import paths leave out.
const DEFAULT_HOST: &str = "registry.opentofu.org";

/// The prefix of the import paths of providers.
pub(super) const PREFIX: &str = "pravo.dev/providers/";

/// Returns the import path of a provider's package, such as `pravo.dev/providers/hashicorp/random`,
/// from its source address with host.
///
/// # Errors
/// Fails if `source` is not a valid source address.
pub fn import_path(source: &str) -> Result<String, String> {
    let [host, namespace, kind] = parts(source)?;
    Ok(if host == DEFAULT_HOST {
        format!("{PREFIX}{namespace}/{kind}")
    } else {
        format!("{PREFIX}{host}/{namespace}/{kind}")
    })
}

/// Returns the source address, with host, of the provider whose package has that import path;
/// `None` if it is not the path of a provider's package. A package name after `:` or a version
/// after `@` is left out.
pub fn source_of_import(path: &str) -> Option<String> {
    let path = path.strip_prefix(PREFIX)?;
    let path = path.split_once([':', '@']).map_or(path, |(path, _)| path);
    let source = match path.split('/').count() {
        2 => format!("{DEFAULT_HOST}/{path}"),
        _ => path.to_owned(),
    };
    parts(&source).is_ok().then_some(source)
}

/// Returns the last part of a source address.
pub(super) fn provider_type(source: &str) -> Result<String, String> {
    Ok(parts(source)?[2].to_owned())
}

fn parts(source: &str) -> Result<[&str; 3], String> {
    let wanted = || format!("{source:?} is not a provider source: want HOST/NAMESPACE/TYPE");
    let parts: Vec<&str> = source.split('/').collect();
    let parts: [&str; 3] = parts.try_into().map_err(|_| wanted())?;
    let plain = |c: char| c.is_ascii_alphanumeric() || matches!(c, '-' | '_' | '.');
    let host = match parts[0].split_once(':') {
        Some((name, port)) if port.parse::<u16>().is_ok() => name,
        _ => parts[0],
    };
    if [host, parts[1], parts[2]]
        .iter()
        .all(|p| p.starts_with(|c: char| c.is_ascii_alphanumeric()) && p.chars().all(plain))
    {
        return Ok(parts);
    }
    Err(wanted())
}

/// Returns the package clause of a provider's package, from the type in its source address: an
/// identifier that is neither a keyword nor a predeclared name.
pub fn package_name(kind: &str) -> String {
    let mut name: String = kind
        .chars()
        .map(|c| if c.is_ascii_alphanumeric() { c } else { '_' })
        .collect();
    if name.starts_with(|c: char| !c.is_ascii_alphabetic()) {
        name.insert(0, 'p');
    }
    if RESERVED.contains(&name.as_str()) {
        name.push('_');
    }
    name
}

/// Returns a valid path for a new CUE module, whatever its folder or package is called.
pub fn module_path(name: &str) -> String {
    let name = name.to_ascii_lowercase();
    let words = name.split(|c: char| !c.is_ascii_alphanumeric());
    let name = Vec::from_iter(words.filter(|word| !word.is_empty())).join("_");

    // CUE refuses the names of Windows devices on every system.
    match name.trim_end_matches(|c: char| c.is_ascii_digit()) {
        "" | "aux" | "com" | "con" | "lpt" | "nul" | "prn" => "pravo.local/estate".to_owned(),
        _ => format!("pravo.local/{name}"),
    }
}

/// Formats a name as a field label. Keywords, predeclared and imported names, and names that would
/// be hidden are quoted, because a quoted label captures no reference.
pub(super) fn label(name: &str) -> String {
    if is_identifier(name) && !name.starts_with(['_', '#', '$']) && !RESERVED.contains(&name) {
        return name.to_owned();
    }
    quote(name)
}

fn quote(name: &str) -> String {
    let mut text = String::from("\"");
    for character in name.chars() {
        match character {
            '"' | '\\' => text.extend(['\\', character]),
            other if other.is_control() => text.push_str(&format!("\\u{:04x}", other as u32)),
            other => text.push(other),
        }
    }
    text.push('"');
    text
}

/// CUE's keywords and predeclared names, and the packages that generated text imports.
const RESERVED: &[&str] = &[
    "and",
    "bool",
    "bytes",
    "close",
    "div",
    "else",
    "error",
    "fallback",
    "false",
    "float",
    "float32",
    "float64",
    "for",
    "func",
    "if",
    "import",
    "in",
    "int",
    "int128",
    "int16",
    "int32",
    "int64",
    "int8",
    "len",
    "let",
    "list",
    "matchIf",
    "matchN",
    "mod",
    "null",
    "number",
    "or",
    "otherwise",
    "package",
    "pravo",
    "quo",
    "rem",
    "rune",
    "self",
    "string",
    "true",
    "try",
    "uint",
    "uint128",
    "uint16",
    "uint32",
    "uint64",
    "uint8",
];
