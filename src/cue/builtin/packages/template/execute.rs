//! Renders a parsed template.
//!
//! One loop works through a stack of frames, so nested blocks and calls take no native stack. Each
//! frame is a body with its dot. A loop's frame starts again for each element.

use super::cursor::line_of;
use super::evaluate::{Problem, Scope};
use super::functions::printed;
use super::parse::{Node, Templates};
use super::pipeline::Pipe;
use super::value::Value;
use crate::builtin::{Failure, Host};

const MAX_CALL_DEPTH: usize = 10_000;
const MAX_OUTPUT_BYTES: usize = 1 << 30;

/// The keys and the values that a loop has still to visit.
type Elements = Box<dyn Iterator<Item = (Value, Value)>>;

struct Frame<'t> {
    body: &'t [Node],
    /// The index of the next node.
    next: usize,
    dot: Value,
    /// The number of variables that were in scope before its action.
    outer_variables: usize,
    call_depth: usize,
    range: Option<(&'t Pipe, Elements)>,
}

struct Renderer<'t> {
    templates: &'t Templates,
    frames: Vec<Frame<'t>>,
    scope: Scope<'t>,
    output: String,
}

pub(super) fn run(
    host: &mut dyn Host,
    text: &str,
    templates: &Templates,
    data: Value,
) -> Result<String, Failure> {
    let mut renderer = Renderer {
        templates,
        frames: Vec::new(),
        scope: Scope::default(),
        output: String::new(),
    };
    let located = |problem: Problem| {
        Failure::Fatal(format!(
            "line {} of the template: {}",
            line_of(text, problem.at),
            problem.message
        ))
    };

    renderer.call("", 0, data).map_err(located)?;
    while let Some(frame) = renderer.frames.last_mut() {
        if frame.call_depth > MAX_CALL_DEPTH + 1 {
            return Err(host.exceed_limit(&format!(
                "templates may call each other at most {MAX_CALL_DEPTH} deep"
            )));
        }
        if renderer.output.len() > MAX_OUTPUT_BYTES {
            return Err(host.exceed_limit("the output of a template may have at most 1 GiB"));
        }

        if let Some(node) = frame.body.get(frame.next) {
            frame.next += 1;
            let dot = frame.dot.clone();
            renderer.render(node, dot).map_err(located)?;
        } else if !frame.next_element(&mut renderer.scope) {
            renderer.frames.pop();
        }
    }
    Ok(renderer.output)
}

impl<'t> Frame<'t> {
    /// Ends the scope of the body. Returns true if it runs again, for another element.
    fn next_element(&mut self, scope: &mut Scope<'t>) -> bool {
        scope.variables.truncate(self.outer_variables);
        let Some((pipe, elements)) = &mut self.range else {
            return false;
        };
        let Some((key, value)) = elements.next() else {
            return false;
        };

        let values = [key, value.clone()];
        scope.bind(pipe, values.into_iter().skip(2 - pipe.variables.len()));
        self.dot = value;
        self.next = 0;
        true
    }
}

impl<'t> Renderer<'t> {
    fn render(&mut self, node: &'t Node, dot: Value) -> Result<(), Problem> {
        let outer_variables = self.scope.variables.len();
        match node {
            Node::Text(text) => self.output += text,
            Node::Action(pipe) => {
                let value = self.scope.pipe(pipe, &dot)?;
                self.output
                    .extend(pipe.variables.is_empty().then(|| printed(&value)));
            }
            Node::If(pipe, then, otherwise) | Node::With(pipe, then, otherwise) => {
                let (body, dot) = match self.scope.pipe(pipe, &dot)? {
                    value if !value.is_true() => (otherwise, dot),
                    value if matches!(node, Node::With(..)) => (then, value),
                    _ => (then, dot),
                };
                self.enter(body, dot, outer_variables);
            }
            Node::Range(pipe, body, otherwise) => {
                let source = self.scope.pipe(pipe, &dot)?;
                let counts_with_two = matches!(source, Value::Int(..)) && pipe.variables.len() > 1;

                let mut elements = elements(source, pipe)?.peekable();
                if elements.peek().is_some() {
                    let frame = self.enter(body, dot, outer_variables);
                    frame.next = body.len();
                    frame.range = Some((pipe, Box::new(elements)));
                } else {
                    // Only pravo accepts this form, and its `else` sees the outer variables.
                    if counts_with_two {
                        self.scope.variables.truncate(outer_variables);
                    }
                    self.enter(otherwise, dot, outer_variables);
                }
            }
            Node::Template { name, data, at } => {
                let data = data
                    .as_ref()
                    .map(|pipe| self.scope.pipe(pipe, &dot))
                    .transpose()?;
                self.call(name, *at, data.unwrap_or(Value::Missing))?;
            }
            Node::Break | Node::Continue => {
                while self.frames.pop_if(|it| it.range.is_none()).is_some() {}
                if let Some(frame) = self.frames.last_mut() {
                    frame.next = frame.body.len();
                    frame.range.take_if(|_| matches!(node, Node::Break));
                }
            }
        }
        Ok(())
    }

    /// The parser has checked that a template names no variable of its caller, so they share a
    /// scope.
    fn call(&mut self, name: &str, at: usize, data: Value) -> Result<(), Problem> {
        let body = self.templates.get(name);
        let body =
            body.ok_or_else(|| Problem::new(at, format!("there is no template {name:?}")))?;

        self.enter(body, data.clone(), self.scope.variables.len())
            .call_depth += 1;
        self.scope.variables.push(("$", data));
        Ok(())
    }

    fn enter(&mut self, body: &'t [Node], dot: Value, outer_variables: usize) -> &mut Frame<'t> {
        let call_depth = self.frames.last().map_or(0, |it| it.call_depth);
        self.frames.push(Frame {
            body,
            next: 0,
            dot,
            outer_variables,
            call_depth,
            range: None,
        });
        self.frames.last_mut().expect("a frame was just added")
    }
}

fn elements(source: Value, pipe: &Pipe) -> Result<Elements, Problem> {
    Ok(match source {
        Value::Int(count, width) => Box::new(
            (0..count).map(move |number| (Value::Int(number, width), Value::Int(number, width))),
        ),
        Value::List(_) | Value::Bytes(_) | Value::Map(_) | Value::Missing => {
            Box::new((0..).map_while(move |index| source.entry(index)))
        }
        other => {
            return Err(Problem::new(
                pipe.at,
                format!("this loop can't go over {}", printed(&other)),
            ));
        }
    })
}
