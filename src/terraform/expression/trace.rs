//! Follows where unknowns come from, to find the instances that a node really reads.
//!
//! A trace is an evaluation in which the object of every node is unknown, so its result depends on
//! no plan. A known value then depends on no node. For an unknown there are two rules:
//!
//! - One that is only moved, as by `local.ids[each.key]` or `merge`, keeps its origin.
//! - A new one comes from all operands of its expression, and from all that skipped text refers to.

use super::{Evaluator, references};
use crate::error::catch;
use crate::value::{Data, Origin, Value};
use pravo_hcl::{Expr, Kind, Part};
use pravo_model::Type;
use rustc_hash::FxHashSet;
use std::cell::RefCell;

/// The operands of the unknowns that an evaluation has made.
#[derive(Default)]
pub(crate) struct Trace {
    operands: RefCell<Vec<Vec<Value>>>,
}

impl Trace {
    /// Notes that the new unknowns in a result are made from these operands.
    pub(crate) fn made_from(&self, result: Value, operands: &[Value]) -> Value {
        if !result.has_untraced() {
            return result;
        }

        let mut all = self.operands.borrow_mut();
        all.push(operands.to_vec());
        result.traced_to(Origin::Operands(all.len() - 1))
    }

    /// Returns the nodes that these values are made from, or `None` if they may be any.
    pub(crate) fn nodes(&self, values: &[Value]) -> Option<Vec<usize>> {
        let operands = self.operands.borrow();
        let mut nodes = Vec::new();
        let mut seen = FxHashSet::default();

        let mut open = Vec::from_iter(values);
        while let Some(value) = open.pop() {
            match value.data() {
                _ if !value.has_unknown() => {}
                Data::Sequence(sequence) => open.extend(&sequence.elements),
                Data::Mapping(mapping) => open.extend(mapping.elements.values()),
                Data::Unknown(unknown) => match unknown.origin? {
                    Origin::Node(node) => nodes.push(node),
                    Origin::Operands(index) if seen.insert(index) => open.extend(&operands[index]),
                    Origin::Operands(_) => {}
                    Origin::Anywhere => return None,
                },
                _ => {}
            }
        }
        Some(nodes)
    }
}

impl<'a> Evaluator<'a> {
    pub(super) fn trace(&self) -> Option<&'a Trace> {
        self.scope?.trace()
    }

    /// Returns the results with unknowns of all expressions that it has traced.
    pub(crate) fn into_operands(self) -> Vec<Value> {
        self.operands
    }

    pub(super) fn note_operand(&mut self, value: &Value) {
        if value.has_unknown() && self.trace().is_some() {
            self.operands.push(value.clone());
        }
    }

    /// Notes that an unknown has kept some text from being evaluated, which may read anything.
    pub(crate) fn note_skipped_text(&mut self) {
        self.note_operand(&Value::unknown(Type::Dynamic));
    }

    /// Gives the new unknowns of a result their origin, and makes it an operand in place of its
    /// own.
    pub(super) fn note_result(
        &mut self,
        expr: &'a Expr,
        mut result: Value,
        first_operand: usize,
    ) -> Value {
        let Some(trace) = self.trace() else {
            return result;
        };

        if result.has_untraced() {
            self.read_skipped_parts(expr);
            result = trace.made_from(result, &self.operands[first_operand..]);
        }
        self.operands.truncate(first_operand);
        self.note_operand(&result);
        result
    }

    /// Reads what the body of a loop refers to, since an unknown may have kept it from running.
    fn read_skipped_parts(&mut self, expr: &'a Expr) {
        let is_directive = |part: &Part| matches!(part, Part::For(..) | Part::If(..));
        let evaluated = match &*expr.kind {
            Kind::For { head, .. } => &head.collection.range,
            Kind::Splat(base, _) => &base.range,
            Kind::Template(parts) if parts.iter().any(is_directive) => &(0..0),
            _ => return,
        };

        for reference in references::find(expr) {
            if evaluated.contains(&reference.expr.range.start) {
                continue;
            }
            match catch(self.follow(reference.root, &reference.literal_keys())) {
                Ok(Ok(value)) if !value.has_untraced() => self.note_operand(&value),
                Ok(_) => {}
                Err(_) => self.note_skipped_text(),
            }
        }
    }
}
