//! Turns the events of TOML into CUE.
//!
//! Each header and each pair becomes a field of its own, such as `a: b: 1`, which CUE unifies with
//! the others. Only the tables of `[[headers]]` are gathered, into one list.

use super::keys::{KeyId, Keys, Use};
use crate::syntax::data::{DataBuilder, DataField, NOWHERE, TimeLayout};
use crate::syntax::names::Names;
use crate::syntax::tree::{ExprId, LitKind, Tree};
use std::iter::Peekable;
use toml_parser::decoder::ScalarKind;
use toml_parser::parser::{Event, EventKind};
use toml_parser::{ParseError, Raw, Source, Span};

/// The parts of a dotted key.
type Path = Vec<(String, Span)>;

/// The entries below one header.
type Table = Vec<(Path, Value)>;

enum Value {
    Done(ExprId),
    /// An index of `Document::tables`.
    Table(usize),
    /// An index of `Document::lists`.
    List(usize),
}

struct Document<'a> {
    source: Source<'a>,
    events: Peekable<std::vec::IntoIter<Event>>,
    data: DataBuilder,
    names: &'a mut Names,
    keys: Keys,
    /// The first table is the document, and the last table takes the pairs.
    tables: Vec<Table>,
    lists: Vec<Vec<usize>>,
}

pub(super) fn build(
    source: Source<'_>,
    events: Vec<Event>,
    data: DataBuilder,
    names: &mut Names,
) -> Result<Tree, ParseError> {
    let mut document = Document {
        source,
        events: events.into_iter().peekable(),
        data,
        names,
        keys: Keys::new(),
        tables: vec![Table::new()],
        lists: Vec::new(),
    };

    let mut scope = 0;
    while let Some(kind) = document.events.peek().map(Event::kind) {
        match kind {
            EventKind::SimpleKey => {
                let (path, value) = document.pair(scope)?;
                let current = document.tables.len() - 1;
                document.tables[current].push((path, Value::Done(value)));
            }
            EventKind::StdTableOpen => scope = document.header(false)?,
            EventKind::ArrayTableOpen => scope = document.header(true)?,
            _ => _ = document.events.next(),
        }
    }
    Ok(document.finish())
}

impl<'a> Document<'a> {
    fn take(&mut self, kind: EventKind) -> Option<Event> {
        self.events.next_if(|it| it.kind() == kind)
    }

    fn next(&mut self) -> Result<Event, ParseError> {
        self.events
            .next()
            .ok_or_else(|| ParseError::new("the document ends too early"))
    }

    /// Returns the text of a key or a scalar.
    fn raw(&self, event: Event) -> Result<Raw<'a>, ParseError> {
        let has_new_escape =
            |text: &str| text.starts_with('"') && text.split(r"\\").any(|it| it.contains(r"\x"));
        let raw = self
            .source
            .get(event)
            .filter(|it| !has_new_escape(it.as_str()));
        raw.ok_or_else(|| {
            ParseError::new(r"TOML 1.0 has no escape \x").with_unexpected(event.span())
        })
    }

    /// Reads a key, and the `=` or the bracket after it.
    fn path(&mut self) -> Result<Path, ParseError> {
        let mut path = Path::new();
        let mut error = None;
        while let Some(event) = self.take(EventKind::SimpleKey) {
            let mut name = String::new();
            self.raw(event)?.decode_key(&mut name, &mut error);
            path.push((name, event.span()));
        }

        let end = self.next()?;
        if path.is_empty() || end.kind() == EventKind::Newline {
            return Err(ParseError::new("expected a key and its value").with_unexpected(end.span()));
        }
        error.map_or(Ok(path), Err)
    }

    /// Begins the table of a header, and returns its key.
    fn header(&mut self, is_list: bool) -> Result<KeyId, ParseError> {
        self.next()?;
        let path = self.path()?;
        let start = path[0].1;

        // A header below a list goes into the last table of that list.
        let mut key = 0;
        let mut owner = 0;
        let mut rest = Path::new();
        for part in path {
            if let Use::Tables(list) = *self.keys.usage(key) {
                let last = self.lists[list].len() - 1;
                key = self.keys.element(key, last);
                owner = self.lists[list][last];
                rest.clear();
            }
            key = self.keys.field(key, &part.0);
            rest.push(part);
        }

        let table = self.tables.len();
        self.tables.push(Table::new());
        if !is_list {
            self.declare(key, start)?;
            self.tables[owner].push((rest, Value::Table(table)));
            return Ok(key);
        }

        if let Use::Implied = self.keys.usage(key) {
            *self.keys.usage(key) = Use::Tables(self.lists.len());
            self.tables[owner].push((rest, Value::List(self.lists.len())));
            self.lists.push(Vec::new());
        }
        let Use::Tables(list) = *self.keys.usage(key) else {
            let problem = format!(
                "{:?} is set already, so it can't be an array of tables",
                self.keys.path(key)
            );
            return Err(ParseError::new(problem).with_unexpected(start));
        };
        self.lists[list].push(table);
        Ok(self.keys.element(key, self.lists[list].len() - 1))
    }

    fn declare(&mut self, key: KeyId, span: Span) -> Result<(), ParseError> {
        let problem = match std::mem::replace(self.keys.usage(key), Use::Declared) {
            Use::Implied => return Ok(()),
            Use::Declared => format!("duplicate key: {}", self.keys.path(key)),
            Use::Tables(_) => format!("{:?} is an array of tables already", self.keys.path(key)),
        };
        Err(ParseError::new(problem).with_unexpected(span))
    }

    fn pair(&mut self, scope: KeyId) -> Result<(Path, ExprId), ParseError> {
        let path = self.path()?;
        let key = path
            .iter()
            .fold(scope, |key, (name, _)| self.keys.field(key, name));
        self.declare(key, path[0].1)?;
        Ok((path, self.value(key)?))
    }

    fn value(&mut self, key: KeyId) -> Result<ExprId, ParseError> {
        let first = self.next()?;
        match first.kind() {
            EventKind::ArrayOpen => self.array(key),
            EventKind::InlineTableOpen => self.inline_table(key, first.span().start()),
            _ => self.scalar(first),
        }
    }

    fn array(&mut self, key: KeyId) -> Result<ExprId, ParseError> {
        let mut items = Vec::new();
        while self.take(EventKind::ArrayClose).is_none() {
            if self
                .take(EventKind::ValueSep)
                .or_else(|| self.take(EventKind::Newline))
                .is_none()
            {
                let element = self.keys.element(key, items.len());
                items.push(self.value(element)?);
            }
        }
        Ok(self.data.list(&items, NOWHERE))
    }

    /// TOML 1.0 allows no line break here, and no comma at the end.
    fn inline_table(&mut self, key: KeyId, at: usize) -> Result<ExprId, ParseError> {
        let mut fields = Vec::new();
        while self.take(EventKind::InlineTableClose).is_none() {
            self.take(EventKind::ValueSep);
            let (path, value) = self.pair(key)?;
            fields.extend(self.field(path, value));
        }
        Ok(self.data.structure(&fields, at))
    }

    fn scalar(&mut self, event: Event) -> Result<ExprId, ParseError> {
        let at = event.span().start();
        let raw = self.raw(event)?;
        let written = raw.as_str();
        let mut text = String::new();
        let mut error = None;

        let value = match raw.decode_scalar(&mut text, &mut error) {
            ScalarKind::String => self.data.string(&text, at),
            ScalarKind::Boolean(value) => self.data.bool(value, NOWHERE),
            ScalarKind::DateTime => {
                self.data
                    .time(self.names, written, layout_of(written), NOWHERE)
            }
            ScalarKind::Integer(_) => self.data.raw_number(LitKind::Int, written, false, at),
            ScalarKind::Float => self.data.raw_number(LitKind::Float, written, false, at),
        };
        error
            .filter(|_| !is_lax_number(written))
            .map_or(Ok(value), Err)
    }

    /// Returns the field for a dotted key.
    fn field(&mut self, path: Path, value: ExprId) -> Option<DataField> {
        path.into_iter().rfold(None, |inner, (name, span)| {
            let value = inner.map_or(value, |it| self.data.structure(&[it], NOWHERE));
            Some(DataField::new(name, span.start(), value))
        })
    }

    /// Builds the tables from the last to the first, because a table contains only later tables.
    fn finish(mut self) -> Tree {
        let mut built = vec![ExprId(0); self.tables.len()];
        while let Some(table) = self.tables.pop() {
            let mut fields = Vec::new();
            for (path, value) in table {
                let value = match value {
                    Value::Done(value) => value,
                    Value::Table(index) => built[index],
                    Value::List(index) => {
                        let items = Vec::from_iter(self.lists[index].iter().map(|it| built[*it]));
                        self.data.list(&items, NOWHERE)
                    }
                };
                fields.extend(self.field(path, value));
            }
            built[self.tables.len()] = self.data.structure(&fields, NOWHERE);
        }
        self.data.finish(built[0])
    }
}

fn layout_of(time: &str) -> TimeLayout<'static> {
    match time.split_once(':') {
        None => TimeLayout::Named("RFC3339Date"),
        Some((before, _)) if !before.contains('-') => TimeLayout::Text("15:04:05"),
        Some((_, after)) if after.contains(['Z', 'z', '+', '-']) => TimeLayout::Named("RFC3339"),
        Some(_) => TimeLayout::Text("2006-01-02T15:04:05"),
    }
}

/// Returns true for a number that CUE judges by its own rules, which allow `.5` and `0x_1`.
fn is_lax_number(text: &str) -> bool {
    match text.as_bytes() {
        [] | [b'0', b'0'..=b'9' | b'_', ..] => false,
        [b'0', b'x' | b'o' | b'b', b'_', ..] => true,
        all => all.iter().all(|it| b"0123456789_.eE+-".contains(it)),
    }
}
