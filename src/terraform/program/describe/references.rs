//! Lists the references in an expression, as Terraform's JSON spells them.

use pravo_hcl::{Expr, Kind, Loop, Part};

/// Returns each reference with the shorter ones that contain it: `a.b[0].id`, `a.b[0]`, `a.b`.
pub(super) fn references(expr: &Expr) -> Vec<String> {
    let mut finder = Finder::default();
    finder.visit(expr);
    finder.found
}

#[derive(Default)]
struct Finder {
    /// The variables of the loops around the expression that is visited.
    bound: Vec<String>,
    found: Vec<String>,
}

impl Finder {
    fn visit(&mut self, expr: &Expr) {
        if let Some(steps) = constant_steps(expr) {
            return self.add(&steps);
        }

        match &*expr.kind {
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
            Kind::Template(parts) => self.visit_parts(parts),
            other => other.for_each_child(&mut |child| self.visit(child)),
        }
    }

    fn visit_parts(&mut self, parts: &[Part]) {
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

    fn in_loop(&mut self, head: &Loop, visit_body: impl FnOnce(&mut Self)) {
        self.visit(&head.collection);

        let outer = self.bound.len();
        self.bound.extend(head.key.clone());
        self.bound.push(head.value.clone());
        visit_body(self);
        self.bound.truncate(outer);
    }

    fn add(&mut self, steps: &[String]) {
        if self.bound.contains(&steps[0]) {
            return;
        }

        let shortest = match steps[0].as_str() {
            "self" => 1,
            "data" | "ephemeral" => 3,
            // An output leads back to its instance, and not to the whole call.
            "module" if steps.len() > 3 && steps[2].starts_with('[') => 3,
            _ => 2,
        };
        for length in (shortest..=steps.len()).rev() {
            self.found.push(steps[..length].concat());
        }
    }
}

/// Returns the text of each step, if the expression is a name with only names and literal keys
/// after it.
fn constant_steps(expr: &Expr) -> Option<Vec<String>> {
    let (inner, step) = match &*expr.kind {
        Kind::Name(name) => return Some(vec![name.clone()]),
        Kind::Get(inner, name) => (inner, format!(".{name}")),
        Kind::Index(inner, key) => match &*key.kind {
            Kind::Number(index) => (inner, format!("[{index}]")),
            _ => (
                inner,
                format!("[{}]", serde_json::Value::from(key.as_str()?)),
            ),
        },
        _ => return None,
    };

    let mut steps = constant_steps(inner)?;
    steps.push(step);
    Some(steps)
}
