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

/// What one keyword demands of every value.
enum Demand {
    /// The value has one of these kinds. No expression says so yet.
    Kinds(Kinds),
    /// The value matches an expression, which lets only these kinds pass.
    Match(Made, Kinds),
}

impl Demand {
    fn matches(expr: Made, pos: Pos, kinds: Kinds) -> Self {
        Self::Match(expr.placed(pos), kinds)
    }

    fn is_expression(&self) -> bool {
        matches!(self, Self::Match(expr, _) if !expr.is_top())
    }
}

/// Returns the kinds that meet all demands.
fn allowed(demands: &[Demand]) -> Kinds {
    demands.iter().fold(
        ANY,
        |all, (Demand::Kinds(kinds) | Demand::Match(_, kinds))| all & kinds,
    )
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
        let mut all = vec![Demand::Kinds(kinds & declared)];
        add_values(keywords, kinds, &mut all);
        self.add_applicators(keywords, &mut all);
        let by_kind = self.constraints_by_kind(keywords);
        self.bases.truncate(outer_bases);

        let texts = ["title", "description"].map(|name| keywords.get(name).and_then(Value::text));
        let doc = Vec::from_iter(texts.into_iter().flatten().map(str::trim)).join("\n\n");
        let is_only_type = !all.iter().any(Demand::is_expression)
            && by_kind.iter().all(|it| it.1.is_empty())
            && doc.is_empty()
            && url.is_none();

        let kinds = allowed(&all);
        let mut expr = intersect(all, by_kind);
        if keywords.get("nullable").is_some() && kinds != 0 {
            expr = Made::chain(Op::Or, vec![Made::null(), expr]);
        }
        if let Some(url) = url
            && kinds != 0
        {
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

    /// Converts the schemas of `allOf`, `anyOf` or `oneOf`.
    fn branches(
        &mut self,
        keywords: &Keywords<'a>,
        keyword: &str,
        list: &'a Value,
        allowed: &mut Kinds,
    ) -> Vec<Schema> {
        let mut branches = Vec::new();
        for (index, item) in list.items().into_iter().flatten().enumerate() {
            let branch = self.entry(keywords, [keyword, &index.to_string()], item, *allowed);
            if keyword == "allOf" {
                *allowed &= branch.kinds;
            }
            branches.push(branch);
        }

        if branches.is_empty() {
            self.error(list.pos, format!("{keyword} needs at least one schema"));
        }
        branches
    }

    fn add_applicators(&mut self, keywords: &Keywords<'a>, all: &mut Vec<Demand>) {
        for (keyword, value) in keywords.all() {
            match keyword {
                "$ref" => match self.reference(value) {
                    Ok(target) => all.push(Demand::matches(target, value.pos, ANY)),
                    Err(problem) => self.error(value.pos, problem),
                },
                "allOf" | "anyOf" | "oneOf" => {
                    let mut kinds = allowed(all);
                    let branches = self.branches(keywords, keyword, value, &mut kinds);
                    all.push(Demand::Kinds(kinds));
                    combine(keyword, branches, value.pos, all);
                }
                "not" => {
                    let excluded = self.subschema(keywords, keyword, ANY).map(|it| it.expr);
                    all.push(Demand::matches(
                        match_n(Made::int(0), Vec::from_iter(excluded)),
                        value.pos,
                        ANY,
                    ));
                }
                _ => {}
            }
        }

        if keywords.among(&["then", "else"]).next().is_some()
            && let Some((condition, value)) = self
                .subschema(keywords, "if", allowed(all))
                .zip(keywords.get("if"))
        {
            let [then, otherwise] =
                [("then", condition.kinds), ("else", allowed(all))].map(|(name, kinds)| {
                    self.subschema(keywords, name, kinds)
                        .map_or_else(Made::top, |it| it.expr)
                });
            all.push(Demand::matches(
                Made::call(Made::name("matchIf"), vec![condition.expr, then, otherwise]),
                value.pos,
                ANY,
            ));
        }
    }
}

/// Adds `const` and `enum`. An `enum` loses the values that the keywords before it rule out.
fn add_values(keywords: &Keywords<'_>, mut so_far: Kinds, all: &mut Vec<Demand>) {
    for (keyword, value) in keywords.among(&["type", "const", "enum"]) {
        let values = match keyword {
            "type" => {
                so_far = allowed(all);
                continue;
            }
            "const" => vec![value],
            _ => {
                let listed = value.items().into_iter().flatten();
                listed.filter(|it| it.kind() & so_far != 0).collect()
            }
        };

        let kinds = values.iter().fold(0, |kinds, it| kinds | it.kind());
        let alternatives = values.into_iter().map(Made::exactly).collect();
        all.push(Demand::matches(
            Made::chain(Op::Or, alternatives),
            value.pos,
            kinds,
        ));
        so_far &= kinds;
    }
}

/// Adds `allOf`, `anyOf` or `oneOf`. A branch is left out if the kinds already say the same.
fn combine(keyword: &str, mut branches: Vec<Schema>, pos: Pos, all: &mut Vec<Demand>) {
    let union = |branches: &[Schema]| branches.iter().fold(0, |kinds, it| kinds | it.kinds);
    branches.retain(|branch| branch.kinds != 0);
    if keyword == "anyOf" && branches.len() == 1 {
        return all.push(Demand::matches(branches.remove(0).expr, pos, ANY));
    }
    all.push(Demand::Kinds(union(&branches)));

    let are_distinct_types = branches.iter().all(|it| it.is_only_type)
        && branches.iter().map(|it| it.kinds.count_ones()).sum::<u32>()
            == union(&branches).count_ones();
    branches.retain(|branch| match keyword {
        "allOf" => !branch.is_only_type,
        "oneOf" => !are_distinct_types,
        _ => true,
    });

    // The schemas `true` and `false` do not name the kinds that they were converted for.
    let kinds = if branches
        .iter()
        .any(|it| it.expr.is_top() || it.expr.is_nothing())
    {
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
    all.push(Demand::matches(term, pos, kinds));
}

fn match_n(count: Made, schemas: Vec<Made>) -> Made {
    Made::call(Made::name("matchN"), vec![count, Made::list(schemas, None)])
}

fn intersect(mut demands: Vec<Demand>, mut by_kind: Vec<(Kinds, Vec<Made>)>) -> Made {
    let kinds = allowed(&demands);
    by_kind.retain(|(kind, _)| kind & kinds != 0);
    if by_kind.is_empty() {
        return Made::nothing();
    }

    // Beside `enum: ["a", "b"]`, the type `string` need not be written.
    demands.retain(Demand::is_expression);
    let is_implied = allowed(&demands) == kinds && by_kind.iter().all(|it| it.1.is_empty());
    let choice =
        (!is_implied).then(|| Made::chain(Op::Or, by_kind.into_iter().map(alternative).collect()));

    let expressions = demands.into_iter().filter_map(|demand| match demand {
        Demand::Match(expr, _) => Some(expr),
        Demand::Kinds(_) => None,
    });
    Made::chain(Op::And, expressions.chain(choice).collect())
}

/// Returns the expression for the values of one kind.
fn alternative((kind, constraints): (Kinds, Vec<Made>)) -> Made {
    match kind {
        _ if !constraints.is_empty() => Made::chain(Op::And, constraints),
        NULL => Made::null(),
        BOOL => Made::name("bool"),
        NUMBER => Made::name("number"),
        STRING => Made::name("string"),
        LIST => Made::list(Vec::new(), Some(Made::top())),
        _ => Made::structure(vec![Member::Ellipsis]),
    }
}
