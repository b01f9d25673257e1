//! Describes alternatives. `oneOf` demands that exactly one fits, so each excludes those it covers.

use super::Writer;
use super::schema::{Content, Draft, Schema};
use crate::data::Data as Json;
use crate::eval::model::error::ErrId;
use crate::eval::model::kind::{ArcType, Kind};
use crate::eval::model::value::{Data, Val};
use crate::eval::model::vertex::VId;

impl Writer<'_> {
    pub(super) fn choice(
        &mut self,
        alternatives: &[(VId, bool)],
        has_type: bool,
        draft: &mut Draft,
    ) -> Result<(), ErrId> {
        let mut constants = Vec::new();
        let mut others = Vec::new();
        for (v, is_default) in alternatives.iter().copied() {
            let value = self.ev.base(self.ev.deref(v));
            let is_data = value.is_atom() || value.data == Data::List(false);
            match value.data {
                Data::Null => {
                    draft.top.set("nullable", Content::TRUE);
                    draft.is_null_first = others.is_empty();
                }
                Data::Err(error) if self.ev.errors.is_fatal(error) => {}
                _ if is_default
                    && is_data
                    && alternatives
                        .iter()
                        .any(|(other, _)| !self.covers(v, *other) && self.covers(*other, v)) => {}
                _ if value.is_atom() => constants.push(self.json(value)?),
                _ if (self.request.expand || !self.ev.is_shared(v))
                    && others.iter().any(|other| self.ev.same_value(*other, v)) => {}
                _ => others.push(v),
            }
        }

        let constants = (!constants.is_empty()).then_some(Content::Plain(Json::List(constants)));
        match (&others[..], constants) {
            ([], Some(constants)) => draft.demand("enum", constants),
            ([], None) => {}
            ([only], None) => self.describe(*only, has_type, draft)?,
            (_, constants) => {
                let mut schemas = self.exclusive(&others, has_type)?;
                schemas.splice(
                    ..0,
                    constants.map(|constants| Schema::of("enum", constants)),
                );
                draft.demand("oneOf", Content::Many(schemas));
            }
        }
        Ok(())
    }

    fn exclusive(&mut self, alternatives: &[VId], has_type: bool) -> Result<Vec<Schema>, ErrId> {
        let plain = alternatives
            .iter()
            .map(|v| self.schema(*v, has_type))
            .collect::<Result<Vec<_>, _>>()?;
        let mut schemas = plain.clone();
        for (v, schema) in alternatives.iter().zip(&mut schemas) {
            let others = alternatives.iter().zip(&plain);
            let covered = others.filter(|(other, _)| {
                *other != v && self.ev.kind(Val::of(*v)) == Kind::STRUCT && self.covers(*v, **other)
            });
            let covered: Vec<Schema> = covered.map(|(_, schema)| schema.clone()).collect();
            if covered.is_empty() {
                continue;
            }

            let excluded = Schema::of(
                "not",
                Content::One(Schema::of("anyOf", Content::Many(covered))),
            );
            *schema = if schema.keywords.is_empty() {
                excluded
            } else {
                Schema::of(
                    "allOf",
                    Content::Many(vec![std::mem::take(schema), excluded]),
                )
            };
        }
        Ok(schemas)
    }

    /// Returns true if all that fits `narrow` fits `wide`. Closedness does not count.
    fn covers(&mut self, wide: VId, narrow: VId) -> bool {
        let [wide, narrow] = [wide, narrow].map(|v| self.ev.deref(v));
        let value = self.ev.base(narrow);
        self.ev.spend(wide, 1);
        match (self.ev.base(wide).data, value.data) {
            _ if self.ev.is_over() => false,
            _ if value.is_atom() => self.ev.fits(Val::of(wide), value) == Ok(true),
            (Data::Kind(kind), _) => self.ev.kind(value).within(kind),
            (Data::Struct, Data::Struct) | (Data::List(true), Data::List(_)) => {
                let fields = self.ev.arcs(wide).to_vec();
                fields
                    .into_iter()
                    .all(|field| crate::syntax::deeper(|| self.covers_field(field, narrow)))
            }
            _ => self.ev.same_value(wide, narrow),
        }
    }

    fn covers_field(&mut self, field: VId, narrow: VId) -> bool {
        let label = self.ev.label(field);
        let is_optional = self.ev.arc_type(field) == ArcType::Optional;

        match self.ev.field(narrow, label) {
            _ if !label.is_regular() => true,
            None => is_optional,
            Some(other) if is_optional => {
                // Only the kinds are compared, because optional fields may nest without end.
                let [own, other] = [field, other].map(|v| {
                    self.ev.finalize(v);
                    self.ev.kind(Val::of(v))
                });
                other.within(own)
            }
            Some(other) => {
                self.ev.arc_type(other) != ArcType::Optional && self.covers(field, other)
            }
        }
    }
}
