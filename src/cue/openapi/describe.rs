//! Turns values into the keywords of a schema.

use super::Writer;
use super::schema::{Content, Draft, Schema};
use super::terms::Term;
use crate::data::Data as Json;
use crate::eval::model::error::{ErrId, args};
use crate::eval::model::kind::{ArcType, Code, Kind};
use crate::eval::model::label;
use crate::eval::model::program::Op;
use crate::eval::model::value::{Bound, Data, Val, Validator};
use crate::eval::model::vertex::{Pattern, VId};
use crate::eval::solve::call;
use crate::number::Number;

/// The validators whose argument is the value of a keyword.
const LIMITS: [(&str, &str); 7] = [
    ("strings.MinRunes", "minLength"),
    ("strings.MaxRunes", "maxLength"),
    ("list.MinItems", "minItems"),
    ("list.MaxItems", "maxItems"),
    ("struct.MinFields", "minProperties"),
    ("struct.MaxFields", "maxProperties"),
    ("math.MultipleOf", "multipleOf"),
];

/// The ranges and the layouts of time that have a name in OpenAPI.
const FORMATS: [(&str, &str); 6] = [
    ("int32", "int32"),
    ("int64", "int64"),
    ("float32", "float"),
    ("float64", "double"),
    ("2006-01-02", "date"),
    ("2006-01-02T15:04:05.999999999Z07:00", "date-time"),
];

fn format_of(name: Option<&str>) -> Option<Content> {
    FORMATS
        .iter()
        .find(|known| Some(known.0) == name)
        .map(|known| Content::text(known.1))
}

fn type_of(kind: Kind) -> Option<&'static str> {
    match kind.without(Kind::NULL) {
        Kind::BOOL => Some("boolean"),
        Kind::INT => Some("integer"),
        Kind::FLOAT | Kind::NUMBER => Some("number"),
        Kind::STRING | Kind::BYTES => Some("string"),
        Kind::LIST => Some("array"),
        Kind::STRUCT => Some("object"),
        _ => None,
    }
}

impl Writer<'_> {
    /// Returns the schema of a field, with what its comments and attributes say.
    pub(super) fn field_schema(&mut self, v: VId) -> Result<Schema, ErrId> {
        let mut schema = self.schema(v, false)?;
        let docs = self.ev.origins().doc_texts(v);
        if !docs.is_empty() && !schema.has("$ref") {
            schema
                .keywords
                .insert(0, ("description", Content::text(docs.join("\n\n").trim())));
        }

        let attributes = self.ev.attributes(v);
        let mut flags = attributes
            .iter()
            .filter(|attribute| attribute.name() == "protobuf")
            .flat_map(|attribute| attribute.body().split(','));
        if flags.any(|flag| flag == "deprecated") {
            schema.set("deprecated", Content::TRUE);
        }
        Ok(schema)
    }

    /// `has_type` says that a schema around this one has named the type.
    pub(super) fn schema(&mut self, v: VId, has_type: bool) -> Result<Schema, ErrId> {
        self.ev.finalize(v);
        self.ev.over_limit().into_result()?;
        let terms = self.terms(v);
        if let [Term::Reference(target)] = terms[..] {
            return Ok(Schema::of("$ref", self.link(target)));
        }

        let mut draft = Draft::default();
        let own_type = type_of(self.ev.node(v).possible_kinds(self.ev)).filter(|_| !has_type);
        draft
            .top
            .keywords
            .extend(own_type.map(|name| ("type", Content::text(name))));
        self.describe_terms(terms, has_type || own_type.is_some(), &mut draft)?;

        let value = self.ev.base(self.ev.deref(v));
        let default = self.ev.view().plain_default(value);
        if default != value || value.data == Data::List(true) {
            let default = self.json(Val::of(v))?;
            if default != Json::List(Vec::new()) {
                draft.demand("default", Content::Plain(default));
            }
        }
        Ok(draft.finish())
    }

    fn link(&mut self, target: VId) -> Content {
        let names: Vec<String> = self
            .ev
            .path(target)
            .into_iter()
            .map(|label| self.name_of(label))
            .collect();
        self.wanted.push((names.join("."), target));
        Content::text(&format!("#/components/schemas/{}", names.join(".")))
    }

    pub(super) fn describe(
        &mut self,
        v: VId,
        has_type: bool,
        draft: &mut Draft,
    ) -> Result<(), ErrId> {
        let terms = self.terms(v);
        self.describe_terms(terms, has_type, draft)
    }

    fn describe_terms(
        &mut self,
        terms: Vec<Term>,
        has_type: bool,
        draft: &mut Draft,
    ) -> Result<(), ErrId> {
        for term in terms {
            match term {
                Term::Reference(target) => draft.demand("$ref", self.link(target)),
                Term::Choice(alternatives) => {
                    crate::syntax::deeper(|| self.choice(&alternatives, has_type, draft))?
                }
                Term::Plain(v) => crate::syntax::deeper(|| self.plain(v, draft))?,
            }
        }
        Ok(())
    }

    fn plain(&mut self, v: VId, draft: &mut Draft) -> Result<(), ErrId> {
        const ENDLESS: &str = "cycle in reference at {}: cyclic structures not allowed \
            when reference expansion is requested";
        let value = self.ev.base(v);
        let literals = self.ev.node(v).literal_exprs();
        let is_cycle = value
            .err()
            .is_some_and(|error| self.ev.error_code(error) == Code::Structural);
        if self.request.expand
            && (is_cycle || !literals.is_empty() && self.expanding.contains(&literals))
        {
            return Err(self.refuse(v, ENDLESS, args![&*self.path.join(".")]));
        }

        self.expanding.push(literals);
        match value.data {
            Data::Struct => self.properties(v, draft)?,
            Data::List(is_open) => self.items(v, is_open, draft)?,
            _ => self.constraint(value, draft)?,
        }
        self.expanding.pop();
        Ok(())
    }

    fn properties(&mut self, v: VId, draft: &mut Draft) -> Result<(), ErrId> {
        self.want_definitions(v);
        let mut required = Vec::new();
        for field in self.ev.printed_arcs(v) {
            if !self.ev.label(field).is_string() {
                continue;
            }
            let name = label::text(&self.ev.names, self.ev.label(field));
            let schema = self.below(&name, field)?;
            if let Some(property) = draft.top.property(&name) {
                *property = schema;
            }
            required.extend(
                (self.ev.arc_type(field) != ArcType::Optional).then_some(Json::String(name)),
            );
        }
        if !required.is_empty() {
            draft.demand("required", Content::Plain(Json::List(required)));
        }

        let takes_all = |pattern: &&Pattern| match pattern.pattern.data {
            Data::Kind(kind) => kind.meets(Kind::STRING),
            _ => false,
        };
        let others = match self.ev.patterns(v).iter().find(takes_all) {
            Some(pattern) => Some(self.below("*", pattern.constraint)?),
            None => self.ev.has_ellipsis(v).then(Schema::default),
        };
        if let Some(others) =
            others.filter(|others| self.request.expand || !others.keywords.is_empty())
        {
            draft.top.set("additionalProperties", Content::One(others));
        }
        Ok(())
    }

    fn below(&mut self, name: &str, v: VId) -> Result<Schema, ErrId> {
        self.path.push(name.to_owned());
        let schema = self.field_schema(v)?;
        self.path.pop();
        Ok(schema)
    }

    fn items(&mut self, v: VId, is_open: bool, draft: &mut Draft) -> Result<(), ErrId> {
        let elements: Vec<VId> = self.ev.elements(v).collect();
        let fixed = elements
            .iter()
            .map(|element| self.below("*", *element))
            .collect::<Result<Vec<_>, _>>()?;
        if !fixed.is_empty() {
            draft.demand("items", Content::Many(fixed));
        }
        if is_open && !elements.is_empty() {
            draft.demand(
                "minItems",
                Content::Plain(Json::Number(Number::int(elements.len() as i64))),
            );
        }
        if is_open {
            let tail = self
                .ev
                .patterns(v)
                .first()
                .map(|pattern| pattern.constraint);
            let rest = Content::One(
                tail.map(|tail| self.below("*", tail))
                    .transpose()?
                    .unwrap_or_default(),
            );
            draft.demand(
                if elements.is_empty() {
                    "items"
                } else {
                    "additionalItems"
                },
                rest,
            );
        }
        Ok(())
    }

    fn constraint(&mut self, value: Val, draft: &mut Draft) -> Result<(), ErrId> {
        match value.data {
            Data::Err(error) => return Err(error),
            Data::Kind(Kind::BYTES) => draft.top.set("format", Content::text("binary")),
            Data::Kind(_) => {}
            Data::Bound(id) => self.bound(self.ev.bound(id), draft)?,
            Data::Validator(id) => self.validator(self.ev.validator(id).clone(), draft)?,
            Data::Conj(id) => match format_of(self.ev.range_name(self.ev.conjunction(id)))
                .filter(|_| !draft.top.has("nullable"))
            {
                Some(format) => draft.top.set("format", format),
                None => self
                    .ev
                    .conjunction(id)
                    .to_vec()
                    .into_iter()
                    .try_for_each(|part| self.constraint(part, draft))?,
            },
            _ => draft.demand("enum", Content::Plain(Json::List(vec![self.json(value)?]))),
        }
        if value.data == Data::Null {
            draft.top.set("nullable", Content::TRUE);
        }
        Ok(())
    }

    fn bound(&mut self, Bound { op, value }: Bound, draft: &mut Draft) -> Result<(), ErrId> {
        let limit = Content::Plain(self.json(value)?);
        let kind = self.ev.kind(value);
        let (inclusive, exclusive) = match op {
            Op::Less | Op::LessEqual => ("maximum", "exclusiveMaximum"),
            _ => ("minimum", "exclusiveMinimum"),
        };

        match op {
            _ if kind == Kind::NULL => {}
            Op::Match => draft.demand("pattern", limit),
            Op::NotMatch => draft.demand("not", Content::One(Schema::of("pattern", limit))),
            _ if op == Op::Equal || !kind.meets(Kind::NUMBER) => {
                return Err(self.ev.errf_at(
                    Code::Eval,
                    value.pos,
                    "unsupported op {} for {} type",
                    args![op, kind],
                ));
            }
            Op::NotEqual => {
                let point = vec![
                    Schema::of("minimum", limit.clone()),
                    Schema::of("maximum", limit),
                ];
                draft.demand(
                    "not",
                    Content::One(Schema::of("allOf", Content::Many(point))),
                );
            }
            Op::Less | Op::Greater if self.request.version == "3.1.0" => {
                draft.demand(exclusive, limit)
            }
            Op::Less | Op::Greater => {
                draft.demand(exclusive, Content::TRUE);
                draft.demand(inclusive, limit);
            }
            _ => draft.demand(inclusive, limit),
        }
        Ok(())
    }

    /// OpenAPI has no words for other validators than these.
    fn validator(&mut self, validator: Validator, draft: &mut Draft) -> Result<(), ErrId> {
        let name = call::qualified(self.ev.func(validator.func));
        match (
            &*name,
            &validator.args[..],
            LIMITS.iter().find(|known| known.0 == name),
        ) {
            (_, [limit], Some((_, keyword))) => {
                draft.demand(keyword, Content::Plain(self.json(*limit)?))
            }
            ("list.UniqueItems", ..) => draft.demand("uniqueItems", Content::TRUE),
            ("time.Time", ..) => draft.top.set("format", Content::text("date-time")),
            ("time.Format", [layout], _) => format_of(self.ev.str(*layout))
                .into_iter()
                .for_each(|format| draft.top.set("format", format)),
            _ => {}
        }
        Ok(())
    }
}
