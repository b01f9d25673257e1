//! Finds and reads the files of a directory.

use super::overrides;
use crate::dialect::Rules;
use crate::error::{Error, Errors, Result};
use crate::host::{FileKind, Host};
use crate::limits::check_bytes;
use crate::source::Source;
use crate::syntax::{Block, Body};
use pravo_model::file_path::clean;
use std::borrow::Cow;
use std::collections::BTreeSet;

/// The types of blocks in a file, each with its number of labels.
const BLOCKS: [(&str, usize); 15] = [
    ("terraform", 0),
    ("language", 0),
    ("provider", 1),
    ("variable", 1),
    ("locals", 0),
    ("data", 2),
    ("ephemeral", 2),
    ("resource", 2),
    ("action", 2),
    ("module", 1),
    ("output", 1),
    ("check", 1),
    ("import", 0),
    ("moved", 0),
    ("removed", 0),
];

/// Returns true for the name of a file in Terraform's language.
pub fn is_configuration_file(name: &str) -> bool {
    !name.starts_with('.') && split(name).is_some()
}

/// Returns the text of each `import` block in a file. Returns `None` if the text alone does not
/// tell what they import, as with `for_each`.
pub fn import_blocks<'a>(name: &str, text: &'a str) -> Option<Vec<&'a str>> {
    if name.ends_with(".json") {
        let blocks = serde_json::from_str::<serde_json::Map<_, _>>(text).ok()?;
        return (!blocks.contains_key("import")).then(Vec::new);
    }

    let body = pravo_hcl::parse(text).ok()?;
    let imports = body.blocks().filter(|block| block.name == "import");
    let texts = imports.map(|block| text.get(block.range.clone()));
    texts
        .map(|text| text.filter(|it| !it.contains("for_each")))
        .collect()
}

/// Returns true for a file in Terraform's language that has only `terraform` and `provider` blocks.
pub fn has_only_settings(name: &str, text: &str) -> bool {
    let is_setting = |kind: &str| matches!(kind, "terraform" | "provider" | "//");
    match split(name) {
        Some((_, ".tf" | ".tofu")) => pravo_hcl::parse(text)
            .is_ok_and(|body| body.blocks().all(|block| is_setting(&block.name))),
        Some(_) => serde_json::from_str::<serde_json::Map<_, _>>(text)
            .is_ok_and(|blocks| blocks.keys().all(|kind| is_setting(kind))),
        None => false,
    }
}

/// Splits the name of a configuration file before its ending.
fn split(name: &str) -> Option<(&str, &str)> {
    [".tf", ".tf.json", ".tofu", ".tofu.json"]
        .into_iter()
        .find_map(|ending| Some((name.strip_suffix(ending)?, ending)))
}

/// Returns the names in a directory, without the hidden ones that editors and macOS leave there.
pub(crate) fn names(host: &dyn Host, directory: &str) -> Result<BTreeSet<String>> {
    let mut names = all_names(host, directory)?;
    names.retain(|it| !it.starts_with('.'));
    Ok(names)
}

/// Like [`names`], with the hidden ones. Both tools read a file such as `.auto.tfvars`.
pub(crate) fn all_names(host: &dyn Host, directory: &str) -> Result<BTreeSet<String>> {
    let names = host.list_inputs(directory).map_err(|error| {
        Error::invalid(format!("cannot read the directory {directory}: {error}"))
    })?;
    Ok(names.into_iter().collect())
}

/// Returns the paths of the configuration files in a directory.
pub(crate) fn configuration(host: &dyn Host, directory: &str, rules: Rules) -> Result<Vec<String>> {
    Ok(configuration_files(&names(host, directory)?, rules)
        .into_iter()
        .map(|name| clean(&format!("{directory}/{name}")))
        .filter(|path| !matches!(host.kind_of_input(path), Ok(FileKind::Directory)))
        .collect())
}

/// Returns the configuration files that a dialect reads, of all names in a directory.
pub fn configuration_files(names: &BTreeSet<String>, rules: Rules) -> Vec<&String> {
    // A module that has only .tofu files is not taken for an empty one.
    let is_tf = |name: &String| {
        is_configuration_file(name) && matches!(split(name), Some((_, ".tf" | ".tf.json")))
    };
    let reads_tofu = rules.reads_tofu_files || !names.iter().any(is_tf);
    let is_hidden = |name: &str| match split(name) {
        Some((stem, ".tf")) => reads_tofu && names.contains(&format!("{stem}.tofu")),
        Some((stem, ".tf.json")) => reads_tofu && names.contains(&format!("{stem}.tofu.json")),
        _ => !reads_tofu,
    };

    names
        .iter()
        .filter(|name| is_configuration_file(name) && !is_hidden(name))
        .collect()
}

/// Returns the blocks of these files, with the override files merged in.
pub(crate) fn blocks(host: &dyn Host, paths: &[String], errors: &mut Errors) -> Vec<Block> {
    let mut blocks = Vec::new();
    let mut overriding = Vec::new();
    for path in paths {
        let list = if is_override(path) {
            &mut overriding
        } else {
            &mut blocks
        };
        list.extend(errors.keep(blocks_of(host, path)).into_iter().flatten());
    }

    for block in overriding {
        errors.keep(overrides::merge(&mut blocks, block));
    }
    blocks
}

/// Returns true for a file whose blocks are merged into those of the others.
pub fn is_override(path: &str) -> bool {
    split(path).is_some_and(|(stem, _)| stem.rsplit(['/', '_']).next() == Some("override"))
}

fn blocks_of(host: &dyn Host, path: &str) -> Result<Vec<Block>> {
    let mut body = parse(host, path)?;
    for (name, labels) in BLOCKS {
        body.recognize_blocks(name, labels)?;
    }

    let blocks = std::mem::take(&mut body.blocks);
    for block in &blocks {
        match BLOCKS.iter().find(|(name, _)| *name == block.name) {
            Some((_, labels)) => block.check_labels(*labels)?,
            None => {
                return Err(block
                    .unexpected()
                    .suggesting(&block.name, BLOCKS.map(|(name, _)| name)));
            }
        }
    }
    body.finish()?;
    Ok(blocks)
}

/// Reads and parses a file. It is JSON if its name says so, or if it begins with a brace.
pub(crate) fn parse(host: &dyn Host, path: &str) -> Result<Body> {
    let bytes = host
        .read_input(path, crate::MAX_BYTES)
        .map_err(|error| Error::invalid(format!("cannot read {path}: {error}")))?;
    check_bytes(bytes.len()).map_err(|error| error.about(path))?;

    match host.parsed_files() {
        Some(parsed) => parsed.get(path, bytes, |bytes| parse_bytes(path, bytes)),
        None => parse_bytes(path, &bytes),
    }
}

fn parse_bytes(path: &str, bytes: &[u8]) -> Result<Body> {
    let text = String::from_utf8_lossy(bytes);
    let source = Source::new(path, &text);
    if matches!(text, Cow::Owned(_)) && !is_damage_in_comments(&source) {
        return Err(Error::invalid(format!("{path} is not UTF-8")).with_help("save it as UTF-8"));
    }

    if path.ends_with(".json") || source.text().trim_start().starts_with('{') {
        return Body::parse_json(&source);
    }
    check_line_ends(&source)?;
    Body::parse(&source)
}

/// Returns true if every byte that was not UTF-8 lies in a comment.
fn is_damage_in_comments(source: &Source) -> bool {
    let Ok(comments) = source.parse(pravo_hcl::comment_ranges) else {
        return false;
    };

    let mut damaged = source.text().match_indices(char::REPLACEMENT_CHARACTER);
    damaged.all(|(at, _)| {
        let next = comments.partition_point(|comment| comment.end <= at);
        comments.get(next).is_some_and(|it| it.contains(&at))
    })
}

/// Refuses a lone CR, because a comment would go on past it and hide the blocks that follow.
fn check_line_ends(source: &Source) -> Result<()> {
    let text = source.text();
    for (at, _) in text.match_indices('\r') {
        if text[at + 1..].starts_with(|next| !matches!(next, '\r' | '\n')) {
            let error = source
                .span(&(at..at + 1))
                .invalid("a line ends with CR alone");
            return Err(error.with_help("save the file with LF or CRLF"));
        }
    }
    Ok(())
}
