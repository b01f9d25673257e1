//! Inspects the declarations of a field: its attributes, markers and constraints.

use super::{Shape, View};
use pravo_cue::eval::kind::{ArcType, Kind};
use pravo_cue::eval::program::Decl;
use pravo_cue::eval::value::Data;
use pravo_cue::eval::vertex::{Item, VId};

impl View {
    /// Returns true if a field has a flag in its `@pravo(…)` attribute.
    pub(crate) fn has_flag(&self, v: VId, flag: &str) -> bool {
        let attributes = self.ev.attributes(v);
        let mut own = attributes.iter().filter(|a| a.name() == "pravo");
        own.any(|a| a.body().split(',').any(|name| name == flag))
    }

    /// Returns true if a declaration marks a field with `!`.
    pub(crate) fn is_marked_required(&self, v: VId) -> bool {
        self.ev.conjuncts(v).iter().any(|conjunct| {
            let Item::Decl(d) = conjunct.item else {
                return false;
            };
            matches!(
                self.ev.program.decl(d),
                Decl::Field {
                    arc: ArcType::Required,
                    ..
                }
            )
        })
    }

    /// Returns true if every declaration of a field is in a CUE file, so no call computed it.
    pub(super) fn is_only_written(&self, v: VId) -> bool {
        let conjuncts = self.ev.conjuncts(v);
        let is_written = |item: Item| {
            let Item::Decl(d) = item else {
                return false;
            };
            let file = self.file(self.ev.program.decl_pos(d));
            file.is_some_and(|file| file.name.ends_with(".cue"))
        };
        // A list that a call returns, and its elements, have the position of the call.
        self.ev.label(v).is_string()
            && !matches!(self.shape(v), Shape::List(_))
            && !conjuncts.is_empty()
            && conjuncts.iter().all(|conjunct| is_written(conjunct.item))
    }

    /// Returns true if a value that is not concrete has a constraint that null breaks. A bare type
    /// only declares an attribute, which may stay unset.
    pub(crate) fn rejects_null(&self, v: VId) -> bool {
        let value = self.ev.base(self.ev.deref(v));
        !self.is_bare_type(v) && !self.ev.kind(value).meets(Kind::NULL)
    }

    /// Returns true if a value is a type without null, such as `string`, and nothing narrower.
    pub(crate) fn is_bare_type(&self, v: VId) -> bool {
        let value = self.ev.base(self.ev.deref(v));
        matches!(value.data, Data::Kind(kind) if !kind.meets(Kind::NULL))
    }
}
