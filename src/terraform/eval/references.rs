//! Finds the references in the text of an expression.

use pravo_hcl::{Expr, Kind, Loop, Part};

/// The start of a path, such as `var.rules` in `var.rules[0].port`.
pub(crate) struct Reference<'a> {
    pub(crate) root: &'a str,
    /// The second step, if it is written out.
    pub(crate) name: Option<&'a str>,
    pub(crate) expr: &'a Expr,
}

impl<'a> Reference<'a> {
    /// Returns the reference that an expression is, if it has no further step.
    pub(crate) fn of(expr: &'a Expr) -> Option<Self> {
        let (base, name) = match &*expr.kind {
            Kind::Get(base, name) => (base, Some(name.as_str())),
            _ => (expr, None),
        };
        match &*base.kind {
            Kind::Name(root) => Some(Self { root, name, expr }),
            _ => None,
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

#[derive(Default)]
struct Finder<'a> {
    loops: Vec<&'a Loop>,
    found: Vec<Reference<'a>>,
}

impl<'a> Finder<'a> {
    fn visit(&mut self, expr: &'a Expr) {
        if let Some(reference) = Reference::of(expr) {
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
            other => other.for_each_child(&mut |child| self.visit(child)),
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
