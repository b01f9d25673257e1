//! Hides the secrets in the value of an expression that is typed into `eval` or the console.
//!
//! Such a value stands at no path, so nothing marks its parts. The shadow evaluates the same
//! expression without the secrets, and a part is shown only if it prints alike in both.

use super::super::mask::MASK;
use super::super::show::Shown;
use super::compare::{Comparison, member};
use super::{Secrecy, Specification};
use crate::SpecErrors;
use crate::cue::view::Path;
use pravo_cue::eval::altered::Instead;
use pravo_cue::eval::value::{Data, Val};
use pravo_cue::eval::vertex::VId;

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

            let mut secret = Vec::new();
            sides.find_differences(shown, real, shadow.ok(), Path::new(), &mut secret);

            let ev = &mut sides.spec.view.ev;
            let mask = ev.new_string(MASK);
            if secret.iter().any(Vec::is_empty) {
                return Ok(mask);
            }
            let parts = Vec::from_iter(secret.into_iter().map(|it| (it, Instead::Value(mask))));
            Ok(Val::bare(Data::Vertex(ev.altered(real, &parts))))
        })
    }
}

impl Comparison<'_> {
    /// Adds the path of each part of a value that prints otherwise in the shadow.
    fn find_differences(
        &mut self,
        shown: &Shown,
        real: VId,
        shadow: Option<VId>,
        path: Path,
        found: &mut Vec<Path>,
    ) {
        let Some(shadow) = shadow else {
            return found.push(path);
        };
        let own_text = shown.value(&mut self.spec.view.ev, Val::bare(Data::Vertex(real)));
        let other_text = shown.value(&mut self.shadow.ev, Val::bare(Data::Vertex(shadow)));
        if matches!((own_text, other_text), (Ok(own), Ok(other)) if own == other) {
            return;
        }

        // With all that `-all` prints, the difference may lie outside of the fields.
        match self.paired_fields(real, shadow) {
            Some(fields) if !shown.showing.all => {
                for (real, shadow) in fields {
                    let path = [&path[..], &[self.spec.view.ev.label(real)]].concat();
                    self.find_differences(shown, real, Some(shadow), path, found);
                }
            }
            _ => found.push(path),
        }
    }

    /// Returns the fields or elements of a value with those of its shadow, unless a secret decides
    /// which there are.
    fn paired_fields(&mut self, real: VId, shadow: VId) -> Option<Vec<(VId, VId)>> {
        let view = &self.spec.view;
        let (real, shadow) = (view.composite(real)?, self.shadow.composite(shadow)?);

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
}
