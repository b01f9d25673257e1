//! Parses the inside of one action, such as `$name := .user | printf "%q"`.

use super::cursor::{Cursor, is_in_name};
use super::value::Value;
use super::{constant, functions};
use crate::builtin::quote_go;

/// The most characters of a word that a message quotes.
const MAX_QUOTED: usize = 1000;

pub(super) struct Pipe {
    pub(super) at: usize,
    /// The variables that get the result.
    pub(super) variables: Vec<String>,
    /// True for `=`, which declares nothing.
    pub(super) assign: bool,
    pub(super) commands: Vec<Vec<Word>>,
}

impl Drop for Pipe {
    fn drop(&mut self) {
        crate::print::deeper(|| self.commands.clear());
    }
}

/// A word of a command. For example, `.user.name` starts at the dot and selects two fields.
pub(super) struct Word {
    pub(super) start: Start,
    pub(super) fields: Vec<String>,
    /// Its position and its text, for messages.
    pub(super) at: usize,
    pub(super) text: String,
}

pub(super) enum Start {
    Dot,
    Constant(Value),
    Function(String),
    Variable(String),
    Pipe(Pipe),
}

impl Pipe {
    /// Reads a pipeline, and adds its variables to the scope. Messages name it by its `place`.
    pub(super) fn read(
        cursor: &mut Cursor<'_>,
        place: &str,
        scope: &mut Vec<String>,
    ) -> Result<Self, String> {
        let mut pipe = Self::with_targets(cursor, place, scope)?;

        let mut has_more = true;
        while has_more {
            let mut words = Vec::new();
            cursor.skip_spaces();
            while !cursor.is_at_action_end() && !cursor.rest().starts_with(['|', ')']) {
                words.push(Word::read(cursor, scope)?);
                cursor.skip_spaces();
            }
            has_more = cursor.skip("|");

            let stage = pipe.commands.len() + 1;
            match words.first() {
                // A pipeline may end with a spare `|`.
                None if stage > 1 && !has_more => {}
                None => return Err(format!("this {place} is empty")),
                Some(first) if stage > 1 && first.is_plain_value() => {
                    return Err(format!("step {stage} of the pipeline is no function"));
                }
                Some(_) => pipe.commands.push(words),
            }
        }
        Ok(pipe)
    }

    /// Begins a pipeline with the variables before its `:=` or `=`.
    fn with_targets(
        cursor: &mut Cursor<'_>,
        place: &str,
        scope: &mut Vec<String>,
    ) -> Result<Self, String> {
        let at = cursor.at;
        let mut variables = Vec::from_iter(cursor.variable());
        if variables.len() == 1 && cursor.skip(",") {
            if place != "range" {
                return Err(format!("this {place} can't set that many variables"));
            }
            variables.push(
                cursor
                    .variable()
                    .ok_or_else(|| cursor.expected("a variable"))?,
            );
        }

        let assign = cursor.skip("=");
        if variables.is_empty() || !assign && !cursor.skip(":=") {
            // What was read belongs to the first command.
            variables.clear();
            cursor.at = at;
        }

        for name in &variables {
            if assign {
                require_declared(name, scope)?;
            } else {
                scope.push(name.clone());
            }
        }
        Ok(Self {
            at,
            variables,
            assign,
            commands: Vec::new(),
        })
    }
}

impl Word {
    fn read(cursor: &mut Cursor<'_>, scope: &mut Vec<String>) -> Result<Self, String> {
        let at = cursor.at;
        let start = Start::read(cursor, scope)?;
        let path = cursor.bare_word();
        let text = String::from_iter(cursor.source[at..cursor.at].chars().take(MAX_QUOTED));

        let fields = match (&start, path.strip_prefix('.')) {
            _ if path.is_empty() || text == "." => Vec::new(),
            (Start::Dot | Start::Variable(_) | Start::Pipe(_), Some(names))
                if names.split('.').all(is_field_name) =>
            {
                names.split('.').map(str::to_owned).collect()
            }
            _ => return Err(format!("{} is no value or path of fields", quote_go(&text))),
        };
        Ok(Self {
            start,
            fields,
            at,
            text,
        })
    }

    fn is_plain_value(&self) -> bool {
        self.fields.is_empty() && matches!(self.start, Start::Dot | Start::Constant(_))
    }
}

impl Start {
    /// Reads a word up to its path of fields.
    fn read(cursor: &mut Cursor<'_>, scope: &mut Vec<String>) -> Result<Self, String> {
        if cursor.skip("(") {
            let pipe =
                crate::print::deeper(|| Pipe::read(cursor, "parenthesized pipeline", scope))?;
            if !cursor.skip(")") {
                return Err("a ( is not closed".to_owned());
            }
            return Ok(Self::Pipe(pipe));
        }
        if cursor.skip("$") {
            let name = format!("${}", cursor.take_while(is_in_name));
            require_declared(&name, scope)?;
            return Ok(Self::Variable(name));
        }
        if let Some(value) = constant::read(cursor)? {
            return Ok(Self::Constant(value));
        }

        match cursor.take_while(is_in_name) {
            "" if cursor.rest().starts_with('.') => Ok(Self::Dot),
            "" => Err(cursor.expected("a value")),
            "nil" => Ok(Self::Constant(Value::Nil)),
            name @ ("true" | "false") => Ok(Self::Constant(Value::Bool(name == "true"))),
            name if functions::is_function(name) => Ok(Self::Function(name.to_owned())),
            name => Err(format!("function {} not defined", quote_go(name))),
        }
    }
}

fn is_field_name(name: &str) -> bool {
    name.starts_with(|c: char| !c.is_ascii_digit()) && name.chars().all(is_in_name)
}

fn require_declared(name: &String, scope: &[String]) -> Result<(), String> {
    if name == "$" || scope.contains(name) {
        return Ok(());
    }
    Err(format!("undefined variable {}", quote_go(name)))
}
