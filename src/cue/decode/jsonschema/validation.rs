//! Converts the keywords that hold for numbers, strings or lists alone.

use super::Decoder;
use super::keywords::{Keywords, Version};
use super::made::Made;
use super::value::{ANY, BOOL, Data, Kinds, LIST, NULL, NUMBER, STRING, STRUCT, Value};
use crate::regexp::Regexp;
use crate::syntax::tree::Op;

/// The keywords that limit a size, with their kinds and their validators.
const SIZES: [(&str, Kinds, &str, &str); 5] = [
    ("minLength", STRING, "strings", "MinRunes"),
    ("maxLength", STRING, "strings", "MaxRunes"),
    ("maxItems", LIST, "list", "MaxItems"),
    ("minProperties", STRUCT, "struct", "MinFields"),
    ("maxProperties", STRUCT, "struct", "MaxFields"),
];

/// A higher `minItems` is checked by a validator, and not by a list of that length.
const MAX_SPELLED_ITEMS: u64 = 1000;

impl<'a> Decoder<'a> {
    /// Returns the constraints on each kind.
    pub(super) fn constraints_by_kind(
        &mut self,
        keywords: &Keywords<'a>,
    ) -> Vec<(Kinds, Vec<Made>)> {
        let mut found = Vec::new();
        let mut add = |kind, value: &Value, made: Made| found.push((kind, made.placed(value.pos)));

        for (keyword, value) in keywords.all() {
            if let Some((_, kind, package, name)) = SIZES.iter().find(|it| it.0 == keyword) {
                add(
                    *kind,
                    value,
                    Made::call(Made::of(package, name), vec![Made::int(self.count(value))]),
                );
            }
            match keyword {
                "type" => integers(value).for_each(|_| add(NUMBER, value, Made::name("int"))),
                "exclusiveMinimum" | "exclusiveMaximum" => {
                    if let Some(bound) = bound(keywords, keyword, value) {
                        add(NUMBER, value, bound);
                    }
                }
                "multipleOf" if !is_positive(value) => {
                    self.error(value.pos, "want a number above zero")
                }
                "multipleOf" => add(
                    NUMBER,
                    value,
                    Made::call(Made::of("math", "MultipleOf"), vec![Made::exactly(value)]),
                ),
                "pattern" if self.supports_pattern(value.text().unwrap_or_default(), value) => {
                    add(STRING, value, Made::unary(Op::Match, Made::exactly(value)));
                }
                "uniqueItems" if value.flag() == Some(true) => {
                    add(
                        LIST,
                        value,
                        Made::call(Made::of("list", "UniqueItems"), Vec::new()),
                    );
                }
                "format" => {
                    if let Some((kind, made)) =
                        format(value.text().unwrap_or_default(), keywords.version)
                    {
                        add(kind, value, made);
                    }
                }
                _ => {}
            }
        }

        for (name, value) in keywords.among(&["minimum", "maximum"]) {
            found.extend(bound(keywords, name, value).map(|it| (NUMBER, it)));
        }
        found.extend(self.contains(keywords).map(|it| (LIST, it)));
        found.extend(self.min_items(keywords).map(|it| (LIST, it)));
        found.extend(self.items(keywords).map(|it| (LIST, it)));
        found.extend(self.property_names(keywords).map(|it| (STRUCT, it)));
        found.extend(self.object(keywords).map(|it| (STRUCT, it)));

        let of_kind = |kind| {
            (
                kind,
                found
                    .extract_if(.., |it| it.0 == kind)
                    .map(|it| it.1)
                    .collect(),
            )
        };
        [NULL, BOOL, NUMBER, STRING, LIST, STRUCT]
            .map(of_kind)
            .into()
    }

    fn count(&mut self, value: &Value) -> u64 {
        value.count().unwrap_or_else(|| {
            self.error(value.pos, "want a whole number that is not negative");
            0
        })
    }

    /// As in the reference, a pattern that needs more than RE2 has is not checked.
    pub(super) fn supports_pattern(&mut self, pattern: &str, at: &Value) -> bool {
        let error = Regexp::new(pattern).err();
        if let Some(error) = error.as_ref().filter(|it| !it.may_be_other_dialect()) {
            self.error(at.pos, error.to_string());
        }
        error.is_none()
    }

    fn contains(&mut self, keywords: &Keywords<'a>) -> Option<Made> {
        let [min, max] =
            ["minContains", "maxContains"].map(|name| keywords.get(name).map(|it| self.count(it)));
        let wanted = self.subschema(keywords, "contains", ANY)?.expr;

        let mut count = vec![Made::unary(Op::GreaterEqual, Made::int(min.unwrap_or(1)))];
        count.extend(max.map(|max| Made::unary(Op::LessEqual, Made::int(max))));
        let call = Made::call(
            Made::of("list", "MatchN"),
            vec![Made::chain(Op::And, count), wanted],
        );
        Some(call.placed(keywords.get("contains")?.pos))
    }

    fn min_items(&mut self, keywords: &Keywords<'a>) -> Option<Made> {
        let value = keywords.get("minItems")?;
        let constraint = match self.count(value) {
            count @ ..=MAX_SPELLED_ITEMS => {
                Made::list(vec![Made::top(); count as usize], Some(Made::top()))
            }
            count => Made::call(Made::of("list", "MinItems"), vec![Made::int(count)]),
        };
        Some(constraint.placed(value.pos))
    }

    /// Returns a list with the schemas of the first elements, and that of the rest.
    fn items(&mut self, keywords: &Keywords<'a>) -> Option<Made> {
        // Without a tuple `additionalItems` says nothing, but it still has to be valid.
        if keywords.get("items").and_then(Value::items).is_none()
            && keywords
                .get("additionalItems")
                .and_then(Value::flag)
                .is_none()
        {
            self.subschema(keywords, "additionalItems", ANY);
        }

        let pos = keywords.among(&["prefixItems", "items"]).next()?.1.pos;
        let has_old_tuples = keywords.version < Version::Draft2020;
        let (first, rest) = match keywords.get("items").and_then(Value::items) {
            Some(_) if has_old_tuples => ("items", "additionalItems"),
            _ => ("prefixItems", "items"),
        };

        let prefix = keywords.get(first).and_then(Value::items);
        let elements = prefix.into_iter().flatten().enumerate();
        let elements = elements.map(|(index, item)| {
            self.entry(keywords, [first, &index.to_string()], item, ANY)
                .expr
        });
        let elements = elements.collect();

        let tail = match keywords.get(rest).and_then(Value::flag) {
            Some(allows_more) if prefix.is_some() => allows_more.then(Made::top),
            _ => Some(
                self.subschema(keywords, rest, ANY)
                    .map_or_else(Made::top, |it| it.expr),
            ),
        };
        Some(
            Made::list(
                elements,
                tail.filter(|it| prefix.is_none() || !it.is_nothing()),
            )
            .placed(pos),
        )
    }
}

fn is_positive(value: &Value) -> bool {
    matches!(&value.data, Data::Number(text, false, _) if text.parse() != Ok(0.0))
}

fn integers(types: &Value) -> impl Iterator<Item = &Value> {
    types
        .items()
        .unwrap_or(std::slice::from_ref(types))
        .iter()
        .filter(|it| it.text() == Some("integer"))
}

/// In draft 4 the exclusive keyword is a flag of the other. The reference takes `false` for `true`.
fn bound(keywords: &Keywords<'_>, name: &str, value: &Value) -> Option<Made> {
    let is_flag = |name| keywords.get(name).and_then(Value::flag).is_some();
    let op = match name {
        "exclusiveMinimum" | "exclusiveMaximum" if is_flag(name) => return None,
        "minimum" if !is_flag("exclusiveMinimum") => Op::GreaterEqual,
        "maximum" if !is_flag("exclusiveMaximum") => Op::LessEqual,
        "minimum" | "exclusiveMinimum" => Op::Greater,
        _ => Op::Less,
    };
    Some(Made::unary(op, Made::exactly(value)))
}

fn format(name: &str, version: Version) -> Option<(Kinds, Made)> {
    use Version::{Draft6, Draft7, OpenApi};

    let validator = match name {
        "int32" | "int64" if version == OpenApi => return Some((NUMBER, Made::name(name))),
        "date" if version == OpenApi || version >= Draft7 => {
            Made::call(Made::of("time", "Format"), vec![Made::string("2006-01-02")])
        }
        "date-time" => Made::of("time", "Time"),
        "uri" => Made::of("net", "AbsURL"),
        "uri-reference" if version >= Draft6 => Made::of("net", "URL"),
        "iri" if version >= Draft7 => Made::of("net", "AbsURL"),
        "iri-reference" if version >= Draft7 => Made::of("net", "URL"),
        "regex" if version >= Draft7 => Made::of("regexp", "Valid"),
        _ => return None,
    };
    Some((STRING, validator))
}
