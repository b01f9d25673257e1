//! Reads data files, such as JSON and YAML, into syntax trees.

use crate::args::Schema;
use crate::file::source;
use crate::problem::{Problem, Problems};
use crate::text;
use pravo_cue::builtin::JsonError;
use pravo_cue::decode::{jsonschema, toml, yaml};
use pravo_cue::eval::Evaluator;
use pravo_cue::syntax::literal::{quote_bytes, quote_string};
use pravo_cue::syntax::parser::{Options, parse_data};
use pravo_cue::syntax::source::{Pos, Rel};
use pravo_cue::syntax::tree::Tree;
use std::sync::Arc;

/// The encoding of a file.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Encoding {
    /// CUE.
    Cue,
    /// One JSON document.
    Json,
    /// JSON documents, one after the other.
    JsonLines,
    /// YAML documents.
    Yaml,
    /// TOML.
    Toml,
    /// A string.
    Text,
    /// Bytes.
    Binary,
    /// XML.
    Xml,
    /// Something else that the reference knows: protocol buffers, Go.
    Other,
}

impl Encoding {
    /// Returns the encoding of a file name's extension, with its dot.
    pub fn of_extension(extension: &str) -> Option<Encoding> {
        Some(match extension {
            ".cue" => Encoding::Cue,
            ".json" => Encoding::Json,
            ".jsonl" | ".ndjson" | ".ldjson" => Encoding::JsonLines,
            ".yaml" | ".yml" => Encoding::Yaml,
            ".toml" => Encoding::Toml,
            ".txt" => Encoding::Text,
            ".wasm" => Encoding::Binary,
            ".xml" => Encoding::Xml,
            ".go" | ".proto" | ".textproto" | ".textpb" => Encoding::Other,
            _ => return None,
        })
    }

    /// Returns the encoding of a file by its name.
    ///
    /// # Errors
    /// Fails if the name has no extension, or an unknown one.
    pub fn of_name(name: &str) -> Result<Encoding, String> {
        let last = crate::path::base(name);
        match last.rfind('.').filter(|at| *at > 0) {
            None => Err(format!(
                "\"{name}\" has no extension; put its type before it, such as json:"
            )),
            Some(at) => Encoding::of_extension(&last[at..])
                .ok_or_else(|| format!("no file type has the extension {}", &last[at..])),
        }
    }

    /// Returns the encoding of a scope such as `json:`.
    pub fn of_scope(name: &str) -> Option<Encoding> {
        Some(match name {
            "cue" => Encoding::Cue,
            "json" => Encoding::Json,
            "jsonl" => Encoding::JsonLines,
            "yaml" => Encoding::Yaml,
            "toml" => Encoding::Toml,
            "text" => Encoding::Text,
            "binary" => Encoding::Binary,
            "xml" => Encoding::Xml,
            "code" | "go" | "proto" | "textproto" => Encoding::Other,
            _ => return None,
        })
    }

    /// Returns the name of its scope.
    pub fn name(self) -> &'static str {
        match self {
            Encoding::Cue => "cue",
            Encoding::Json => "json",
            Encoding::JsonLines => "jsonl",
            Encoding::Yaml => "yaml",
            Encoding::Toml => "toml",
            Encoding::Text => "text",
            Encoding::Binary => "binary",
            Encoding::Xml => "xml",
            Encoding::Other => "code",
        }
    }
}

/// A data file: its documents as trees.
#[derive(Clone, Debug)]
pub struct DataFile {
    /// Absolute name, or `-`.
    pub path: String,
    /// Its encoding.
    pub encoding: Encoding,
    /// Its documents in order.
    pub documents: Vec<Arc<Tree>>,
    /// True if the documents are schemas.
    pub(crate) describes: bool,
}

impl DataFile {
    /// Converts documents that are schemas to CUE.
    pub(crate) fn interpret(&mut self, ev: &mut Evaluator, schema: Schema) -> Result<(), Problems> {
        for document in &mut self.documents {
            let kind = match schema {
                Schema::Never => None,
                Schema::Maybe => jsonschema::kind_of(document, &ev.names),
                Schema::Always(kind) => Some(kind),
            };
            if let Some(kind) = kind {
                let read = jsonschema::read(document, &mut ev.names, kind);
                let read = read.map_err(|errors| -> Problems {
                    errors.into_iter().map(Problem::from).collect()
                })?;
                *document = Arc::new(read);
                self.describes = true;
            }
        }
        Ok(())
    }
}

/// Reads the documents of a data file.
pub(crate) fn read(
    ev: &mut Evaluator,
    path: &str,
    encoding: Encoding,
    bytes: &[u8],
    strict: bool,
) -> Result<DataFile, Vec<Problem>> {
    let documents = match encoding {
        Encoding::Binary => vec![parse_text(ev, path, quote_bytes(bytes))?.0],
        _ => {
            let text = text::read(ev, path, bytes, strict)?;
            let cause = if strict { text::merged(&text) } else { None };
            let read = documents(ev, path, encoding, text);
            read.map_err(|mut problems| {
                if let (Some(cause), Some(problem)) = (cause, problems.first_mut()) {
                    problem.text = format!("{}; {cause}", problem.text);
                } else if strict {
                    text::explain(&ev.sources, &mut problems);
                }
                problems
            })?
        }
    };
    Ok(DataFile {
        path: path.to_owned(),
        encoding,
        documents,
        describes: false,
    })
}

fn documents(
    ev: &mut Evaluator,
    path: &str,
    encoding: Encoding,
    text: String,
) -> Result<Vec<Arc<Tree>>, Vec<Problem>> {
    match encoding {
        Encoding::Json => Ok(vec![json(ev, path, text)?]),
        Encoding::JsonLines => json_stream(ev, path, text),
        Encoding::Text => Ok(vec![parse_text(ev, path, quote_string(&text))?.0]),
        Encoding::Yaml => {
            let file = source(ev, path, text)?;
            let (trees, failed) = yaml::read(&ev.sources, &mut ev.names, file);
            match failed {
                Some(e) => Err(vec![Problem::at(e.pos, e.text)]),
                None => Ok(trees.into_iter().map(Arc::new).collect()),
            }
        }
        Encoding::Toml => {
            let file = source(ev, path, text)?;
            match toml::read(&ev.sources, &mut ev.names, file) {
                Ok(tree) => Ok(vec![Arc::new(tree)]),
                Err(e) => Err(vec![Problem::at(e.pos, e.text)]),
            }
        }
        _ => {
            let name = match path.rsplit_once('.') {
                Some((_, "proto")) => "protocol buffers",
                Some((_, "textproto" | "textpb")) => "textproto",
                _ => encoding.name(),
            };
            Err(vec![Problem::new(format!(
                "file \"{path}\": reading {name} is not built in"
            ))])
        }
    }
}

/// JSON is also the language, but its own rules are stricter.
fn json(ev: &mut Evaluator, path: &str, text: String) -> Result<Arc<Tree>, Vec<Problem>> {
    let checked = pravo_cue::builtin::read_json(text.as_bytes());
    let last = text.len().saturating_sub(1);
    let tree = parse_text(ev, path, text)?;
    if let Err(JsonError {
        text: cause,
        offset,
    }) = checked
    {
        let pos = Pos::new(tree.0.base + offset.min(last) as u32, Rel::NoSpace);
        let text = format!("\"{path}\" is not valid JSON: {cause}");
        return Err(vec![Problem::at(pos, text)]);
    }
    match tree.1.first() {
        Some(e) => {
            let text = format!("\"{path}\" is not valid JSON: {}", e.text);
            Err(vec![Problem::at(e.pos, text)])
        }
        None => Ok(tree.0),
    }
}

/// JSON documents, one after the other.
fn json_stream(
    ev: &mut Evaluator,
    path: &str,
    text: String,
) -> Result<Vec<Arc<Tree>>, Vec<Problem>> {
    let file = source(ev, path, text.clone())?;
    match pravo_cue::builtin::read_json_stream(text.as_bytes()) {
        Err(e) => {
            let text = format!("\"{path}\" is not valid JSON: {}", e.text);
            Err(vec![Problem::new(text)])
        }
        Ok(_) => {
            let (trees, errors) =
                pravo_cue::syntax::parser::parse_documents(&ev.sources, file, &mut ev.names);
            match errors.into_iter().next() {
                None => {
                    let trees = trees.into_iter().map(|mut tree| {
                        tree.enter_keys();
                        Arc::new(tree)
                    });
                    Ok(trees.collect())
                }
                Some(e) => Err(vec![Problem::from(e)]),
            }
        }
    }
}

fn parse_text(
    ev: &mut Evaluator,
    path: &str,
    text: String,
) -> Result<(Arc<Tree>, Vec<Problem>), Vec<Problem>> {
    let id = source(ev, path, text)?;
    let mut parsed = parse_data(&ev.sources, id, &mut ev.names, &Options::default());
    parsed.tree.enter_keys();
    let errors = parsed.errors.into_iter().map(Problem::from).collect();
    Ok((Arc::new(parsed.tree), errors))
}
