//! Hides the secrets in the value of an expression that is typed into `eval` or the console.
//!
//! Such a value stands at no path, so nothing marks its parts. The shadow evaluates the same
//! expression without the secrets, and a part is shown only if the shadow has it too.

use super::super::mask::MASK;
use super::super::show::Shown;
use super::compare::{Comparison, member, unknown_of};
use super::{Secrecy, Specification};
use crate::SpecErrors;
use crate::cue::view::{Path, Shape};
use pravo_cue::eval::altered::Instead;
use pravo_cue::eval::kind::Kind;
use pravo_cue::eval::value::{Data, Val};
use pravo_cue::eval::vertex::VId;

/// Says why a part of a value is not printed as it is.
#[derive(Clone, Copy)]
enum Withheld {
    /// The part is computed from a secret, so a mask is printed in its place.
    Secret,
    /// The part is not concrete. Its text would show the values that it refers to, which may be
    /// secrets, so `_` is printed in its place.
    Undecided,
}

impl Specification {
    /// Returns the value of an expression, with a mask for each part that is made from a secret.
    pub(in super::super) fn evaluate_masked(
        &mut self,
        shown: &Shown,
        text: &str,
    ) -> Result<Val, SpecErrors> {
        self.with_shadow(Secrecy::Sensitive, |sides| {
            sides.spec.view.evaluate()?;
            let real = shown.vertex(&mut sides.spec.view.ev, text)?;

            // Whatever fails only in the shadow has met a secret.
            let shadow = sides.shadow.evaluate();
            let shadow = shadow.and_then(|()| shown.vertex(&mut sides.shadow.ev, text));
            let withheld = sides.withheld_parts(shown, real, shadow.ok())?;

            let ev = &mut sides.spec.view.ev;
            let mask = ev.new_string(MASK);
            let mut parts = Vec::new();
            for (path, why) in withheld {
                let instead = match why {
                    Withheld::Secret => mask,
                    Withheld::Undecided => Val::bare(Data::Kind(Kind::TOP)),
                };
                if path.is_empty() {
                    return Ok(instead);
                }
                parts.push((path, Instead::Value(instead)));
            }
            Ok(Val::bare(Data::Vertex(ev.altered(real, &parts))))
        })
    }
}

impl Comparison<'_> {
    /// Returns the parts of a value that the shadow does not prove to be plain.
    fn withheld_parts(
        &mut self,
        shown: &Shown,
        real: VId,
        shadow: Option<VId>,
    ) -> Result<Vec<(Path, Withheld)>, SpecErrors> {
        let Some(shadow) = shadow else {
            return Ok(vec![(Path::new(), Withheld::Secret)]);
        };

        let mut found = Vec::new();
        let mut open = vec![(Path::new(), real, shadow)];
        while let Some((path, real, shadow)) = open.pop() {
            let Some(fields) = self.paired_fields(real, shadow) else {
                found.extend(self.withhold(shown, real, shadow)?.map(|why| (path, why)));
                continue;
            };
            for (real, shadow) in fields {
                let label = self.spec.view.ev.label(real);
                open.push(([&path[..], &[label]].concat(), real, shadow));
            }
        }
        Ok(found)
    }

    /// Returns the fields or elements of a value with those of its shadow, if it is certain which
    /// there are without any secret.
    fn paired_fields(&mut self, real: VId, shadow: VId) -> Option<Vec<(VId, VId)>> {
        let view = &self.spec.view;
        let ((Shape::Struct(real), Shape::Struct(shadow))
        | (Shape::List(real), Shape::List(shadow))) = (view.shape(real), self.shadow.shape(shadow))
        else {
            return None;
        };

        let fields = view.children(real);
        if fields.len() != self.shadow.children(shadow).len() {
            return None;
        }
        let pair = |field: VId| {
            let label = self.shadow.label_from(view, view.ev.label(field));
            Some((field, member(self.shadow, shadow, label)?))
        };
        fields.into_iter().map(pair).collect()
    }

    /// Decides on a value that is shown or withheld as a whole. A mistake in it is an error.
    fn withhold(
        &mut self,
        shown: &Shown,
        real: VId,
        shadow: VId,
    ) -> Result<Option<Withheld>, SpecErrors> {
        self.spec.refuse_incomplete(real)?;

        let unknown = unknown_of(self.shadow, shadow, None);
        let shape = self.spec.view.shape(real);
        if !self.sources(unknown).is_empty() || shape != self.shadow.shape(shadow) {
            return Ok(Some(Withheld::Secret));
        }

        Ok(match shape {
            Shape::Struct(_) | Shape::List(_) | Shape::Error(_) => Some(Withheld::Secret),
            Shape::Open if !self.is_plain_constraint(shown, real) => Some(Withheld::Undecided),
            _ => None,
        })
    }

    /// Returns true for a constraint on a scalar, such as `int & >0`, which refers to nothing.
    fn is_plain_constraint(&mut self, shown: &Shown, real: VId) -> bool {
        let ev = &mut self.spec.view.ev;
        let is_evaluated = !matches!(ev.base(ev.deref(real)).data, Data::Err(_));
        let text = shown.value(ev, Val::bare(Data::Vertex(real)));
        let has_fields = self.spec.view.composite(real).is_some();
        is_evaluated && !has_fields && text.is_ok_and(|it| !it.contains(['{', '[']))
    }
}
