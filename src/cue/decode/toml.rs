//! Decodes TOML 1.0. The crate `toml_parser` checks the syntax, and `document` gives its events the
//! meaning that they have in CUE.

mod document;
mod keys;

use super::DecodeError;
use crate::syntax::data::DataBuilder;
use crate::syntax::names::Names;
use crate::syntax::source::{FileId, Pos, Rel, Sources};
use crate::syntax::tree::Tree;
use toml_parser::parser::{Event, EventKind, RecursionGuard, parse_document};
use toml_parser::{Expected, ParseError, Source};

const MAX_DEPTH: u32 = 10_000;

/// The stack that the parser and `document` need for each level of brackets.
const STACK_PER_LEVEL: usize = 8 << 10;

/// Reads a document.
pub fn read(sources: &Sources, names: &mut Names, file: FileId) -> Result<Tree, DecodeError> {
    let text = sources.get(file).text();
    let source = Source::new(text);
    let data = DataBuilder::new(sources, file);

    let levels = text.matches(['[', '{']).take(MAX_DEPTH as usize).count();
    let stack = (levels + 16) * STACK_PER_LEVEL;
    let tree = stacker::maybe_grow(stack, stack, || {
        document::build(source, events(source)?, data, names)
    });

    tree.map_err(|error| {
        let at = error
            .unexpected()
            .or(error.context())
            .map_or(0, |it| it.start());
        DecodeError {
            pos: Pos::new(sources.get(file).base() + at as u32, Rel::None),
            text: message(&error),
        }
    })
}

/// Returns the events of a text with valid syntax, without white space and comments.
fn events(source: Source<'_>) -> Result<Vec<Event>, ParseError> {
    let mut events: Vec<Event> = Vec::new();
    let mut error = None;
    parse_document(
        &source.lex().into_vec(),
        &mut RecursionGuard::new(&mut events, MAX_DEPTH),
        &mut error,
    );

    for event in &events {
        match (event.kind(), source.get(event)) {
            (EventKind::Comment, Some(raw)) => raw.decode_comment(&mut error),
            (EventKind::Newline, Some(raw)) => raw.decode_newline(&mut error),
            _ => {}
        }
    }

    events.retain(|it| {
        !matches!(
            it.kind(),
            EventKind::Whitespace | EventKind::Comment | EventKind::KeySep
        )
    });
    error.map_or(Ok(events), Err)
}

fn message(error: &ParseError) -> String {
    let wanted = error
        .expected()
        .unwrap_or_default()
        .iter()
        .filter_map(|it| match it {
            Expected::Literal(text) => Some(format!("{text:?}")),
            Expected::Description(text) => Some((*text).to_owned()),
            _ => None,
        });
    match Vec::from_iter(wanted).join(" or ") {
        none if none.is_empty() => error.description().to_owned(),
        wanted => format!("{}; expected {wanted}", error.description()),
    }
}
