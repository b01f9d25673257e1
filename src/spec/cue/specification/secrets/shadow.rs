//! Keeps a shadow up to date: it gets the answers of the specification without their secrets.

use super::compare::Comparison;
use super::{SENSITIVE, Scope, Secrecy, Specification};
use crate::Ephemeral;
use crate::cue::fill::{Filling, STATE};
use crate::cue::view::{Path, View};
use pravo_cue::eval::label::Label;
use pravo_model::{AttributePath, PathStep};

/// An evaluation of the specification in which secrets are unknown.
pub(super) struct Shadow {
    view: View,
    /// The number of entries of [`View::answer_log`] that it has taken over.
    followed: usize,
}

impl Specification {
    /// Brings a shadow up to date, and lets `compare` use it.
    pub(super) fn with_shadow<T>(
        &mut self,
        secrecy: Secrecy,
        compare: impl FnOnce(&mut Comparison<'_>) -> T,
    ) -> T {
        let known = self.secrets.shadows.remove(&secrecy);
        let mut shadow = known.unwrap_or_else(|| self.new_shadow(secrecy));
        let answered = self.view.answer_log[shadow.followed..].to_vec();
        shadow.followed += answered.len();

        let mut comparison = Comparison {
            spec: self,
            shadow: &mut shadow.view,
            secrecy,
        };
        comparison.take_answers(&answered);
        let result = compare(&mut comparison);

        self.secrets.shadows.insert(secrecy, shadow);
        result
    }

    fn new_shadow(&self, secrecy: Secrecy) -> Shadow {
        let mut view = self.view.fork();
        for node in &self.view.answer_log {
            view.answer(node, Filling::Unknown);
        }
        if secrecy.covers_sensitive_attributes() {
            // This also covers the secrets that the text writes, which no answer holds.
            view.ev.withhold_fields(|attribute| {
                let mut flags = attribute.body().split(',');
                attribute.name() == "pravo" && flags.any(|flag| flag == SENSITIVE)
            });
        }
        Shadow { view, followed: 0 }
    }
}

impl Comparison<'_> {
    /// Gives the shadow the current answers of these nodes.
    fn take_answers(&mut self, nodes: &[Path]) {
        let mut calls = Vec::new();
        for node in nodes {
            let number = self.spec.graph.node_of(node, &self.spec.view);
            let ephemeral = number.and_then(|number| self.spec.ephemeral(number));
            let answer = match ephemeral.map(|it| &it.what) {
                Some(what) if self.secrecy.covers_all_of(what) => Filling::Unknown,
                Some(Ephemeral::Call(_)) if self.spec.view.is_answered(node) => {
                    calls.extend(number);
                    continue;
                }
                _ => self.answer_without_secrets(node),
            };
            self.shadow.answer(node, answer);
        }

        // The result of a function is secret if an argument is, so the other answers come first.
        for number in calls {
            let node = self.spec.links[number].path.clone();
            let answer = if self.parts(Scope::Node(number), &node).is_empty() {
                self.spec.view.answer_at(&node).clone()
            } else {
                Filling::Unknown
            };
            self.shadow.answer(&node, answer);
        }
    }

    fn withhold_ephemeral_outputs(&mut self, call: &[Label], answer: &mut Filling) {
        let Some(Filling::Struct(outputs)) = field_mut(answer, "outputs") else {
            return;
        };
        for (name, value) in outputs {
            let labels = ["outputs", name].map(|it| self.spec.view.ev.string_label(it));
            let number = self
                .spec
                .graph
                .node_of(&[call, &labels].concat(), &self.spec.view);
            if number
                .and_then(|it| self.spec.ephemeral(it))
                .is_some_and(|it| self.secrecy.covers_all_of(&it.what))
            {
                *value = Filling::Unknown;
            }
        }
    }

    fn answer_without_secrets(&mut self, node: &[Label]) -> Filling {
        let mut answer = self.spec.view.answer_at(node).clone();
        if self.spec.view.calls.contains(node) {
            self.withhold_ephemeral_outputs(node, &mut answer);
        }
        if !self.secrecy.covers_sensitive_attributes() {
            return answer;
        }

        let secrets = &self.spec.secrets;
        let marked = secrets.marked(node);
        for AttributePath(steps) in marked {
            withhold(self.shadow, &mut answer, node.to_vec(), steps);
        }
        // No declaration covers the copies of sensitive attributes in `$state`.
        if let Some(state) = field_mut(&mut answer, STATE) {
            let declared = secrets.declared.get(node).into_iter().flatten();
            for AttributePath(steps) in declared.chain(marked) {
                withhold(self.shadow, state, node.to_vec(), steps);
            }
        }
        answer
    }
}

/// Replaces the part of an answer that some steps lead to. `path` is that of the answer itself. An
/// index stands for every element, because the text may have them in another order.
fn withhold(shadow: &mut View, answer: &mut Filling, mut path: Path, steps: &[PathStep]) {
    match (steps, answer) {
        (_, Filling::Open) => {}
        ([], answer) => *answer = Filling::Withheld(shadow.ev.address(&path)),
        ([PathStep::Index(_), rest @ ..], Filling::List(items)) => {
            for (index, item) in items.iter_mut().enumerate() {
                let path = [&path[..], &[Label::index_of(index)]].concat();
                withhold(shadow, item, path, rest);
            }
        }
        ([PathStep::Index(_), ..], _) => {}
        ([PathStep::Attribute(name) | PathStep::Key(name), rest @ ..], answer) => {
            if let Some(field) = field_mut(answer, name) {
                path.push(shadow.ev.string_label(name));
                withhold(shadow, field, path, rest);
            }
        }
    }
}

fn field_mut<'a>(answer: &'a mut Filling, name: &str) -> Option<&'a mut Filling> {
    let Filling::Struct(fields) = answer else {
        return None;
    };
    let (_, field) = fields.iter_mut().find(|(label, _)| label == name)?;
    Some(field)
}
