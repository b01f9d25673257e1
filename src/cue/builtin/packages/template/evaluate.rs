//! Evaluates the pipeline of one action.

use super::functions;
use super::pipeline::{Pipe, Start, Word};
use super::value::Value;
use std::iter::repeat;

/// An error at an offset of the template.
pub(super) struct Problem {
    pub(super) at: usize,
    pub(super) message: String,
}

impl Problem {
    pub(super) fn new(at: usize, message: String) -> Self {
        Self { at, message }
    }

    fn of(word: &Word, problem: &str) -> Self {
        Self::new(word.at, format!("{}: {problem}", word.text))
    }
}

#[derive(Default)]
pub(super) struct Scope<'t> {
    /// The variables, innermost last.
    pub(super) variables: Vec<(&'t str, Value)>,
}

impl<'t> Scope<'t> {
    /// Returns the value of a pipeline, and gives it to the pipeline's variables.
    pub(super) fn pipe(&mut self, pipe: &'t Pipe, dot: &Value) -> Result<Value, Problem> {
        let mut piped = None;
        for words in &pipe.commands {
            if matches!(words[0].start, Start::Constant(Value::Nil)) {
                return Err(Problem::of(&words[0], "it can only be an argument"));
            }
            piped = Some(match self.apply(&words[0], &words[1..], piped, dot)? {
                Value::Nil => Value::Missing,
                value => value,
            });
        }

        let value = piped.unwrap_or(Value::Missing);
        self.bind(pipe, repeat(&value).cloned());
        Ok(value)
    }

    /// Declares or assigns the variables of a pipeline.
    pub(super) fn bind(&mut self, pipe: &'t Pipe, values: impl Iterator<Item = Value>) {
        for (name, value) in pipe.variables.iter().zip(values) {
            match self.find(name) {
                Some(known) if pipe.assign => *known = value,
                _ => self.variables.push((name, value)),
            }
        }
    }

    fn find(&mut self, name: &str) -> Option<&mut Value> {
        self.variables
            .iter_mut()
            .rfind(|it| it.0 == name)
            .map(|it| &mut it.1)
    }

    /// Evaluates a word. Apart from a function, each is a start and a path of fields.
    fn apply(
        &mut self,
        word: &'t Word,
        arguments: &'t [Word],
        piped: Option<Value>,
        dot: &Value,
    ) -> Result<Value, Problem> {
        let mut value = match &word.start {
            Start::Function(name) => return self.call(word, name, arguments, piped, dot),
            Start::Constant(value) => value.clone(),
            Start::Dot => dot.clone(),
            Start::Pipe(pipe) => crate::print::deeper(|| self.pipe(pipe, dot))?,
            Start::Variable(name) => self
                .find(name)
                .cloned()
                .ok_or_else(|| Problem::of(word, "it has no value yet"))?,
        };

        for name in &word.fields {
            value = match &value {
                Value::Missing => return Ok(value),
                Value::Map(_) => value.get(name).cloned().unwrap_or(Value::Missing),
                _ => {
                    return Err(Problem::of(
                        word,
                        &format!("only a struct has a field such as {name}"),
                    ));
                }
            };
        }
        if piped.is_some() || !arguments.is_empty() {
            return Err(Problem::of(word, "only a function takes arguments"));
        }
        Ok(value)
    }

    fn call(
        &mut self,
        word: &Word,
        name: &str,
        arguments: &'t [Word],
        piped: Option<Value>,
        dot: &Value,
    ) -> Result<Value, Problem> {
        let mut values = Vec::new();
        for argument in arguments {
            let value = self.apply(argument, &[], None, dot)?;
            if name == if value.is_true() { "or" } else { "and" } {
                return Ok(value);
            }
            values.push(value);
        }

        values.extend(piped);
        functions::call(name, &values).map_err(|problem| Problem::of(word, &problem))
    }
}
