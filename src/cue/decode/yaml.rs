//! Decodes the YAML that CUE and Terraform accept, which lies between the versions 1.1 and 1.2.
//!
//! `reader` turns the text into nodes, and `build` gives them the meaning that they have in CUE.

mod build;
mod comments;
mod cursor;
mod merge;
mod node;
mod reader;
mod scalar;
mod tags;
mod text;

pub(crate) use scalar::is_word;

use super::DecodeError;
use crate::syntax::data::DataBuilder;
use crate::syntax::names::Names;
use crate::syntax::source::{FileId, Pos, Sources};
use crate::syntax::tree::Tree;
pub(crate) use build::EXPANDS_TOO_FAR;
use node::Bad;
#[doc(hidden)]
pub use node::NodeKind;
use reader::DocumentReader;

/// Reads all documents of a text. An empty text is one document: null by default. The documents
/// before an error are read, too.
pub fn read(
    sources: &Sources,
    names: &mut Names,
    file: FileId,
) -> (Vec<Tree>, Option<DecodeError>) {
    let source = sources.get(file);
    let (name, text) = (source.name().to_owned(), source.text().clone());
    let mut reader = DocumentReader::new(&text);
    let mut trees = Vec::new();
    while let Some(root) = reader.document().transpose() {
        match root
            .and_then(|root| build::document(&reader.nodes, root, DataBuilder::new(sources, file)))
        {
            Ok(tree) => trees.push(tree),
            Err(problem) => return (trees, Some(error(&name, problem))),
        }
    }

    if trees.is_empty() {
        let mut empty = DataBuilder::new(sources, file);
        let root = empty.nothing(names, 0);
        trees.push(empty.finish(root));
    }
    (trees, None)
}

/// The reason why [`read_nodes`] has failed.
#[doc(hidden)]
pub enum ReadError {
    /// The text has an error near this line.
    Invalid(usize),
    TooManyNodes,
}

/// Reads a text for another language of pravo, without giving its scalars a meaning. Returns all
/// nodes, and the index of each document's root.
#[doc(hidden)]
pub fn read_nodes(text: &str, max_nodes: usize) -> Result<(Vec<NodeKind>, Vec<usize>), ReadError> {
    let mut reader = DocumentReader::new(text);
    reader.max_nodes = max_nodes;

    let mut roots = Vec::new();
    while let Some(root) = reader.document().transpose() {
        if reader.nodes.len() > max_nodes {
            return Err(ReadError::TooManyNodes);
        }
        roots.push(root.map_err(|bad| ReadError::Invalid(bad.line.max(1)))?);
    }
    Ok((
        reader.nodes.into_iter().map(|node| node.kind).collect(),
        roots,
    ))
}

/// Returns the tag of a scalar without quotes and tag.
pub(crate) fn implied_tag(text: &str) -> &'static str {
    scalar::resolve(text)
}

/// Returns true if a scalar without quotes and tag is a string.
pub(crate) fn reads_as_string(text: &str) -> bool {
    scalar::resolve(text) == "!!str"
}

/// Reads the only document of a text.
pub fn read_one(sources: &Sources, names: &mut Names, file: FileId) -> Result<Tree, DecodeError> {
    let (mut trees, failed) = read(sources, names, file);
    let single = "want only one YAML document";
    match (trees.len(), failed) {
        (0, Some(e)) => Err(e),
        (0 | 1, None) => Ok(trees.remove(0)),
        (1, Some(e)) => Err(DecodeError {
            text: format!("{single}: {}", e.text),
            pos: Pos::NONE,
        }),
        _ => {
            let pos = trees[1].root.map_or(Pos::NONE, |root| trees[1].pos(root));
            let place = sources.locate(pos).map_or_else(String::new, |p| {
                let name = sources.get(file).name();
                let file = if name.is_empty() {
                    String::new()
                } else {
                    format!("{name}:")
                };
                format!("{file}{}:{}", p.line, p.column)
            });
            Err(DecodeError {
                text: format!("{place}: {single}"),
                pos: Pos::NONE,
            })
        }
    }
}

fn error(name: &str, e: Bad) -> DecodeError {
    let text = match e.line {
        0 => format!("{name}: {}", e.text),
        line => format!("{name}:{line}: {}", e.text),
    };
    DecodeError {
        text,
        pos: Pos::NONE,
    }
}
