//! Finds the references in the text of an expression.

use super::call::for_each_operand;
use crate::number::Number;
use crate::value::Value;
use pravo_hcl::{Expr, Kind, Loop, Part};

/// A name with the steps after it, such as `var.rules[count.index].port`.
pub(crate) struct Reference<'a> {
    pub(crate) root: &'a str,
    pub(crate) steps: Vec<Step<'a>>,
    pub(crate) expr: &'a Expr,
    /// The attribute in `REFERENCE[*].NAME`.
    pub(crate) of_each: Option<&'a str>,
}

/// A step as it is written.
#[derive(Clone, Copy)]
pub(crate) enum Step<'a> {
    Name(&'a str),
    Index(&'a Expr),
}

/// A step whose index is evaluated.
#[derive(Clone)]
pub(crate) enum Key<'a> {
    Name(&'a str),
    Value(Value),
}

impl<'a> Reference<'a> {
    /// Returns the reference that an expression is.
    pub(crate) fn of(expr: &'a Expr) -> Option<Self> {
        let mut steps = Vec::new();
        let mut rest = expr;
        loop {
            let (base, step) = match &*rest.kind {
                Kind::Get(base, name) => (base, Step::Name(name)),
                Kind::Index(base, key) => (base, Step::Index(key)),
                Kind::Name(root) => {
                    steps.reverse();
                    return Some(Self {
                        root,
                        steps,
                        expr,
                        of_each: None,
                    });
                }
                _ => return None,
            };
            steps.push(step);
            rest = base;
        }
    }

    /// Returns its text without the indexes.
    pub(crate) fn names(&self) -> String {
        let names = [self.root]
            .into_iter()
            .chain(self.steps.iter().filter_map(Step::name));
        Vec::from_iter(names).join(".")
    }

    /// Returns the keys up to the first that is computed.
    pub(crate) fn literal_keys(&self) -> Vec<Key<'a>> {
        let literal = |step: &Step<'a>| match *step {
            Step::Name(name) => Some(Key::Name(name)),
            Step::Index(key) => match &*key.kind {
                Kind::Number(digits) => Some(Key::Value(Number::parse(digits).ok()?.into())),
                _ => Some(Key::Value(key.as_str()?.into())),
            },
        };
        self.steps.iter().map_while(literal).collect()
    }
}

impl<'a> Step<'a> {
    pub(crate) fn name(&self) -> Option<&'a str> {
        match self {
            Self::Name(name) => Some(name),
            Self::Index(_) => None,
        }
    }
}

impl Key<'_> {
    /// Returns the name in `.name` or `["name"]`.
    pub(crate) fn as_str(&self) -> Option<&str> {
        match self {
            Self::Name(name) => Some(name),
            Self::Value(value) => value.as_str().filter(|_| value.marks().is_empty()),
        }
    }
}

/// Returns true for a name with only constant steps after it.
pub(super) fn is_path(expr: &Expr) -> bool {
    match &*expr.kind {
        Kind::Name(_) => true,
        Kind::Get(base, _) => is_path(base),
        Kind::Index(base, key) => {
            is_path(base) && (key.as_str().is_some() || matches!(*key.kind, Kind::Number(_)))
        }
        _ => false,
    }
}

/// Returns the references of an expression, except those to the variables of its own loops.
pub(crate) fn find(expr: &Expr) -> Vec<Reference<'_>> {
    let mut finder = Finder::default();
    finder.visit(expr);
    finder.found
}

/// Returns the attribute with which the right side of a splat begins.
fn first_attribute(mut each: &Expr) -> Option<&str> {
    loop {
        match &*each.kind {
            Kind::Get(base, name) if matches!(*base.kind, Kind::Element) => return Some(name),
            Kind::Get(base, _) | Kind::Index(base, _) | Kind::Splat(base, _) => each = base,
            _ => return None,
        }
    }
}

#[derive(Default)]
struct Finder<'a> {
    loops: Vec<&'a Loop>,
    found: Vec<Reference<'a>>,
}

impl<'a> Finder<'a> {
    fn visit(&mut self, expr: &'a Expr) {
        if let Some(reference) = Reference::of(expr) {
            for step in &reference.steps {
                if let Step::Index(key) = step {
                    self.visit(key);
                }
            }

            let binds = |head: &&Loop| {
                head.value == reference.root || head.key.as_deref() == Some(reference.root)
            };
            if !self.loops.iter().any(binds) {
                self.found.push(reference);
            }
            return;
        }

        match &*expr.kind {
            Kind::Template(parts) => self.visit_parts(parts),
            Kind::Splat(list, each) => {
                self.visit(list);
                if let Some(last) = self
                    .found
                    .last_mut()
                    .filter(|it| std::ptr::eq(it.expr, list))
                {
                    last.of_each = first_attribute(each);
                }
                self.visit(each);
            }
            Kind::For {
                head,
                key,
                value,
                condition,
                ..
            } => self.in_loop(head, |finder| {
                for inner in key.iter().chain([value]).chain(condition) {
                    finder.visit(inner);
                }
            }),
            _ => for_each_operand(expr, &mut |operand| self.visit(operand)),
        }
    }

    fn visit_parts(&mut self, parts: &'a [Part]) {
        for part in parts {
            match part {
                Part::Text(_) => {}
                Part::Value(value) => self.visit(value),
                Part::If(condition, then, otherwise) => {
                    self.visit(condition);
                    self.visit_parts(then);
                    self.visit_parts(otherwise);
                }
                Part::For(head, body) => self.in_loop(head, |finder| finder.visit_parts(body)),
            }
        }
    }

    fn in_loop(&mut self, head: &'a Loop, visit_body: impl FnOnce(&mut Self)) {
        self.visit(&head.collection);
        self.loops.push(head);
        visit_body(self);
        self.loops.pop();
    }
}
