//! Converts one schema to an expression.
//!
//! A schema is the intersection of two things. Its applicators, such as `anyOf`, hold for every
//! value. All other keywords hold for one kind of value, so they become a disjunction by kind.

use super::Decoder;
use super::keywords::{Keywords, Version};
use super::made::{Made, Member, What};
use super::value::{ANY, BOOL, INT, Kinds, LIST, NULL, NUMBER, STRING, STRUCT, Value, below};
use crate::syntax::source::Pos;
use crate::syntax::tree::Op;

const TYPES: [(&str, Kinds); 7] = [
    ("null", NULL),
    ("boolean", BOOL),
    ("integer", INT),
    ("number", NUMBER),
    ("string", STRING),
    ("array", LIST),
    ("object", STRUCT),
];

/// A converted schema.
pub(super) struct Schema {
    pub(super) expr: Made,
    /// The kinds of the values that may match.
    pub(super) kinds: Kinds,
    /// True if it says nothing but its kinds. As in the reference, `false` counts as such.
    is_only_type: bool,
    pub(super) doc: String,
    pub(super) is_deprecated: bool,
}

/// The constraints that hold for all kinds.
struct Conjunction {
    terms: Vec<Made>,
    /// The kinds that the schema allows.
    allowed: Kinds,
    /// The kinds that the terms alone would let pass.
    passing: Kinds,
}

impl Conjunction {
    fn add(&mut self, term: Made, pos: Pos, kinds: Kinds) {
        self.allowed &= kinds;
        self.passing &= kinds;
        self.terms
            .extend((!term.is_top()).then(|| term.placed(pos)));
    }
}

impl<'a> Decoder<'a> {
    /// Converts a schema for values of some kinds. One that others refer to becomes a definition.
    pub(super) fn schema(
        &mut self,
        value: &'a Value,
        pointer: &str,
        version: Version,
        kinds: Kinds,
    ) -> Schema {
        if value.kind() != STRUCT && (value.kind() != BOOL || version < Version::Draft6) {
            self.error(
                value.pos,
                format!("want a schema, found a value of type {}", value.kind_name()),
            );
        }

        let keywords = self.keywords(value, pointer, version);
        let mut schema = crate::syntax::deeper(|| self.convert(&keywords, kinds));
        if let Some(allows_all) = value.flag() {
            schema.expr = if allows_all {
                Made::top()
            } else {
                Made::nothing()
            };
        }

        if self.wanted.contains(pointer) {
            let path = self
                .place(pointer)
                .map_err(|problem| self.error(value.pos, problem))
                .unwrap_or_default();
            let reference = Made::new(value.pos, What::Definition(path.clone()));
            let definition = std::mem::replace(&mut schema.expr, reference);
            self.defined.insert(path, (definition, schema.doc.clone()));
        }
        schema
    }

    /// Converts the value of a keyword, if the schema has it.
    pub(super) fn subschema(
        &mut self,
        keywords: &Keywords<'a>,
        name: &str,
        kinds: Kinds,
    ) -> Option<Schema> {
        Some(self.schema(
            keywords.get(name)?,
            &below(&keywords.pointer, name),
            keywords.version,
            kinds,
        ))
    }

    /// Converts an entry in the value of a keyword.
    pub(super) fn entry(
        &mut self,
        keywords: &Keywords<'a>,
        path: [&str; 2],
        value: &'a Value,
        kinds: Kinds,
    ) -> Schema {
        self.schema(
            value,
            &below(&below(&keywords.pointer, path[0]), path[1]),
            keywords.version,
            kinds,
        )
    }

    fn convert(&mut self, keywords: &Keywords<'a>, kinds: Kinds) -> Schema {
        let outer_bases = self.bases.len();
        let url = keywords
            .among(&["id", "$id"])
            .find_map(|(_, id)| self.id(&keywords.pointer, id));
        for (keyword, definitions) in keywords.among(&["definitions", "$defs"]) {
            for (name, value) in definitions.fields() {
                self.wanted
                    .insert(below(&below(&keywords.pointer, keyword), name));
                self.entry(keywords, [keyword, name], value, ANY);
            }
        }

        let declared = keywords.get("type").map_or(ANY, |it| self.types(it));
        let mut all = Conjunction {
            terms: Vec::new(),
            allowed: kinds & declared,
            passing: ANY,
        };
        self.add_values(keywords, &mut all);
        self.add_applicators(keywords, &mut all);
        let by_kind = self.constraints_by_kind(keywords);
        self.bases.truncate(outer_bases);

        let texts = ["title", "description"].map(|name| keywords.get(name).and_then(Value::text));
        let doc = Vec::from_iter(texts.into_iter().flatten().map(str::trim)).join("\n\n");
        let is_only_type = all.terms.is_empty()
            && by_kind.iter().all(|it| it.1.is_empty())
            && doc.is_empty()
            && url.is_none();

        let kinds = all.allowed;
        let mut expr = intersect(all, by_kind);
        if keywords.get("nullable").is_some() && kinds != 0 {
            expr = Made::chain(Op::Or, vec![Made::null(), expr]);
        }
        if let Some(url) = url {
            let attribute = Member::Attribute(format!("@jsonschema(id={url:?})"));
            expr = Made::new(
                expr.pos,
                What::Struct([vec![attribute], expr.into_members()].concat()),
            );
        }
        Schema {
            expr,
            kinds,
            is_only_type,
            doc: doc.trim().to_owned(),
            is_deprecated: keywords.is_true("deprecated"),
        }
    }

    fn types(&mut self, value: &Value) -> Kinds {
        let mut kinds = 0;
        for name in value.items().unwrap_or(std::slice::from_ref(value)) {
            match TYPES.iter().find(|it| Some(it.0) == name.text()) {
                Some((_, kind)) => kinds |= kind,
                None => self.error(
                    name.pos,
                    format!("want one of the types {}", TYPES.map(|it| it.0).join(", ")),
                ),
            }
        }
        kinds
    }

    fn add_values(&mut self, keywords: &Keywords<'a>, all: &mut Conjunction) {
        for (keyword, value) in keywords.among(&["const", "enum"]) {
            let listed = value.items().filter(|_| keyword == "enum");
            let mut values = Vec::from_iter(listed.unwrap_or(std::slice::from_ref(value)));
            values.retain(|it| it.kind() & all.allowed != 0);

            let kinds = values.iter().fold(0, |kinds, it| kinds | it.kind());
            all.add(
                Made::chain(Op::Or, values.into_iter().map(Made::exactly).collect()),
                value.pos,
                kinds,
            );
        }
    }

    fn add_applicators(&mut self, keywords: &Keywords<'a>, all: &mut Conjunction) {
        if let Some(address) = keywords.get("$ref") {
            match self.reference(address) {
                Ok(target) => all.add(target, address.pos, ANY),
                Err(problem) => self.error(address.pos, problem),
            }
        }
        for (keyword, value) in keywords.among(&["allOf", "anyOf", "oneOf"]) {
            let mut branches = Vec::new();
            for (index, item) in value.items().into_iter().flatten().enumerate() {
                let branch = self.entry(keywords, [keyword, &index.to_string()], item, all.allowed);
                all.allowed &= if keyword == "allOf" {
                    branch.kinds
                } else {
                    ANY
                };
                branches.push(branch);
            }
            if branches.is_empty() {
                self.error(value.pos, format!("{keyword} needs at least one schema"));
            }
            combine(keyword, branches, value.pos, all);
        }

        if let Some((excluded, value)) = self
            .subschema(keywords, "not", ANY)
            .zip(keywords.get("not"))
        {
            all.add(match_n(Made::int(0), vec![excluded.expr]), value.pos, ANY);
        }

        if keywords.among(&["then", "else"]).next().is_some()
            && let Some((condition, value)) = self
                .subschema(keywords, "if", all.allowed)
                .zip(keywords.get("if"))
        {
            let [then, otherwise] =
                [("then", condition.kinds), ("else", all.allowed)].map(|(name, kinds)| {
                    self.subschema(keywords, name, kinds)
                        .map_or_else(Made::top, |it| it.expr)
                });
            all.add(
                Made::call(Made::name("matchIf"), vec![condition.expr, then, otherwise]),
                value.pos,
                ANY,
            );
        }
    }
}

/// Adds `allOf`, `anyOf` or `oneOf`. A branch is left out if the kinds already say the same.
fn combine(keyword: &str, mut branches: Vec<Schema>, pos: Pos, all: &mut Conjunction) {
    let union = |branches: &[Schema]| branches.iter().fold(0, |kinds, it| kinds | it.kinds);
    all.allowed &= union(&branches);

    let are_distinct_types = branches.iter().all(|it| it.is_only_type)
        && branches.iter().map(|it| it.kinds.count_ones()).sum::<u32>()
            == union(&branches).count_ones();
    branches.retain(|branch| match keyword {
        "allOf" => !branch.is_only_type,
        "oneOf" if are_distinct_types => false,
        _ => branch.kinds != 0,
    });

    // The schema `true` does not check the kinds that it was converted for.
    let kinds = if branches.iter().any(|it| it.expr.is_top()) {
        ANY
    } else {
        union(&branches)
    };
    let mut exprs = Vec::from_iter(branches.into_iter().map(|it| it.expr));
    let term = match (keyword, exprs.len()) {
        (_, 0) => return,
        (_, 1) => exprs.remove(0),
        ("allOf", count) => match_n(Made::int(count as u64), exprs),
        ("anyOf", _) => match_n(Made::unary(Op::GreaterEqual, Made::int(1)), exprs),
        _ => match_n(Made::int(1), exprs),
    };
    all.add(term, pos, kinds);
}

fn match_n(count: Made, schemas: Vec<Made>) -> Made {
    Made::call(Made::name("matchN"), vec![count, Made::list(schemas, None)])
}

fn intersect(mut all: Conjunction, mut by_kind: Vec<(Kinds, Vec<Made>)>) -> Made {
    by_kind.retain(|it| it.0 & all.allowed != 0);
    if by_kind.is_empty() {
        return Made::nothing();
    }

    if all.passing & !all.allowed != 0 || by_kind.iter().any(|it| !it.1.is_empty()) {
        let alternatives = by_kind.into_iter().map(|(kind, constraints)| match kind {
            _ if !constraints.is_empty() => Made::chain(Op::And, constraints),
            NULL => Made::null(),
            BOOL => Made::name("bool"),
            NUMBER => Made::name("number"),
            STRING => Made::name("string"),
            LIST => Made::list(Vec::new(), Some(Made::top())),
            _ => Made::structure(vec![Member::Ellipsis]),
        });
        all.terms.push(Made::chain(Op::Or, alternatives.collect()));
    }
    if all.terms.is_empty() {
        Made::top()
    } else {
        Made::chain(Op::And, all.terms)
    }
}
