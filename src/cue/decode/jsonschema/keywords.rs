//! The keywords of JSON Schema: the versions that have each, and its constraint.
//!
//! Contains code ported from CUE (Apache-2.0), with changes. See `NOTICE`.

mod object;

use super::Decoder;
use super::made::{Made, What};
use super::schema::Schema;
use super::value::{ANY, BOOL, Data, INT, LIST, NULL, NUMBER, STRING, STRUCT, Value, below};
use crate::syntax::source::Pos;
use crate::syntax::tree::{LitKind, Op};

/// A version of JSON Schema.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) enum Version {
    Draft4,
    Draft6,
    Draft7,
    Draft2019,
    Draft2020,
    /// OpenAPI 3.0, which is apart from the others.
    OpenApi,
}

use Version::{Draft4, Draft6, Draft7, Draft2019, Draft2020, OpenApi};

/// The versions by the address that names them.
const VERSIONS: [(&str, Version); 5] = [
    ("http://json-schema.org/draft-04/schema#", Draft4),
    ("http://json-schema.org/draft-06/schema#", Draft6),
    ("http://json-schema.org/draft-07/schema#", Draft7),
    ("https://json-schema.org/draft/2019-09/schema", Draft2019),
    ("https://json-schema.org/draft/2020-12/schema", Draft2020),
];

impl Version {
    /// Returns the version of an address, with or without an empty fragment.
    fn of(url: &str) -> Option<Version> {
        let bare = url.trim_end_matches('#');
        let found = VERSIONS
            .iter()
            .find(|(u, _)| u.trim_end_matches('#') == bare);
        found.map(|(_, version)| *version)
    }

    pub(super) fn name(self) -> &'static str {
        let found = VERSIONS.iter().find(|(_, version)| *version == self);
        found.map_or("OpenAPI 3.0", |(url, _)| url)
    }

    pub(super) fn has_bool_schemas(self) -> bool {
        self != OpenApi && self >= Draft6
    }
}

/// The number of passes over the keywords of a schema. Some keywords need the results of others.
pub(super) const PHASES: u8 = 5;

/// The keywords that say something: phase, first and last version, and whether OpenAPI 3.0 has it.
const KEYWORDS: &[(&str, u8, Version, Version, bool)] = &[
    ("$schema", 0, Draft4, Draft2020, false),
    ("$id", 0, Draft6, Draft2020, false),
    ("id", 0, Draft4, Draft4, false),
    ("const", 1, Draft6, Draft2020, false),
    ("deprecated", 1, Draft2019, Draft2020, true),
    ("description", 1, Draft4, Draft2020, true),
    ("enum", 1, Draft4, Draft2020, true),
    ("exclusiveMaximum", 1, Draft4, Draft2020, true),
    ("exclusiveMinimum", 1, Draft4, Draft2020, true),
    ("format", 1, Draft4, Draft2020, true),
    ("maxContains", 1, Draft2019, Draft2020, false),
    ("maxItems", 1, Draft4, Draft2020, true),
    ("maxLength", 1, Draft4, Draft2020, true),
    ("maxProperties", 1, Draft4, Draft2020, true),
    ("minContains", 1, Draft2019, Draft2020, false),
    ("minItems", 1, Draft4, Draft2020, true),
    ("minLength", 1, Draft4, Draft2020, true),
    ("minProperties", 1, Draft4, Draft2020, true),
    ("multipleOf", 1, Draft4, Draft2020, true),
    ("nullable", 1, OpenApi, OpenApi, true),
    ("pattern", 1, Draft4, Draft2020, true),
    ("title", 1, Draft4, Draft2020, true),
    ("type", 1, Draft4, Draft2020, true),
    ("uniqueItems", 1, Draft4, Draft2020, true),
    ("$defs", 2, Draft2019, Draft2020, false),
    ("$ref", 2, Draft4, Draft2020, true),
    ("allOf", 2, Draft4, Draft2020, true),
    ("anyOf", 2, Draft4, Draft2020, true),
    ("contains", 2, Draft6, Draft2020, false),
    ("definitions", 2, Draft4, Draft2020, false),
    ("dependencies", 2, Draft4, Draft2020, false),
    ("dependentRequired", 1, Draft2019, Draft2020, false),
    ("dependentSchemas", 1, Draft2019, Draft2020, false),
    ("else", 2, Draft7, Draft2020, false),
    ("if", 2, Draft7, Draft2020, false),
    ("maximum", 2, Draft4, Draft2020, true),
    ("minimum", 2, Draft4, Draft2020, true),
    ("not", 2, Draft4, Draft2020, true),
    ("oneOf", 2, Draft4, Draft2020, true),
    ("patternProperties", 3, Draft4, Draft2020, false),
    ("prefixItems", 2, Draft2020, Draft2020, false),
    ("properties", 2, Draft4, Draft2020, true),
    ("propertyNames", 2, Draft6, Draft2020, false),
    ("then", 2, Draft7, Draft2020, false),
    ("additionalProperties", 4, Draft4, Draft2020, true),
    ("items", 3, Draft4, Draft2020, true),
    ("additionalItems", 4, Draft4, Draft2019, false),
    ("required", 3, Draft4, Draft2020, true),
];

/// The keywords of OpenAPI 3.0 that do not constrain values.
const SILENT: [&str; 8] = [
    "default",
    "discriminator",
    "example",
    "externalDocs",
    "readOnly",
    "writeOnly",
    "xml",
    "$comment",
];

impl<'a> Decoder<'a> {
    /// Applies a keyword, if this is its phase.
    pub(super) fn keyword(
        &mut self,
        s: &mut Schema<'a>,
        phase: u8,
        key: &str,
        value: &'a Value,
        at: &str,
    ) {
        let found = KEYWORDS.iter().find(|k| k.0 == key);
        let known = found.is_some_and(|(.., from, to, open)| match s.version {
            OpenApi => *open,
            version => (*from..=*to).contains(&version),
        });
        if !known {
            // OpenAPI 3.0 has its own keywords and no others.
            let strict = phase == 0 && s.version == OpenApi;
            if strict && !key.starts_with("x-") && !SILENT.contains(&key) {
                self.error(value.pos, format!("unknown keyword \"{key}\""));
            }
            return;
        }
        // Beside a reference older versions ignore everything else.
        let ignored = s.has_ref && (s.version < Draft2019 || s.version == OpenApi);
        if found.is_none_or(|k| k.1 != phase) || phase > 0 && ignored && key != "$ref" {
            return;
        }
        match key {
            "$schema" => self.version(s, value),
            "$id" | "id" => self.id(s, value),
            "$ref" => self.reference(s, value),
            "$defs" | "definitions" => self.definitions(s, value, at),
            "title" => s.info.title = self.text(value),
            "description" => s.info.description = self.text(value),
            "deprecated" => s.info.deprecated = matches!(value.data, Data::Bool(true)),
            "nullable" => s.nullable = Some(value.pos),
            "type" => self.kind(s, value),
            "const" => {
                s.info.allowed &= value.kind();
                s.info.known &= value.kind();
                s.add(value.pos, constant(value));
            }
            "enum" => self.one_of_constants(s, value),
            "if" => s.choice[0] = Some(value),
            "then" => s.choice[1] = Some(value),
            "else" => s.choice[2] = Some(value),
            "allOf" | "anyOf" | "oneOf" => self.combined(s, key, value, at),
            "not" => {
                let (made, _) = self.schema(value, at, s.version, ANY);
                s.add(value.pos, match_n(Made::int(0), vec![made]));
            }
            "pattern" | "format" | "minLength" | "maxLength" => self.of_string(s, key, value),
            "minimum" | "maximum" | "exclusiveMinimum" | "exclusiveMaximum" | "multipleOf" => {
                self.of_number(s, key, value);
            }
            "items" | "prefixItems" | "additionalItems" | "contains" => {
                self.of_elements(s, key, value, at);
            }
            "minItems" | "maxItems" | "uniqueItems" | "minContains" | "maxContains" => {
                self.of_list(s, key, value);
            }
            _ => self.of_struct(s, key, value, at),
        }
    }

    fn text(&mut self, value: &Value) -> String {
        match value.text() {
            Some(text) => text.to_owned(),
            None => {
                self.error(value.pos, "invalid string");
                String::new()
            }
        }
    }

    fn count(&mut self, value: &Value) -> u64 {
        value.count().unwrap_or_else(|| {
            self.error(value.pos, "invalid uint");
            0
        })
    }

    /// Returns the elements of a list that a keyword needs.
    fn elements(&mut self, key: &str, value: &'a Value, least: usize) -> &'a [Value] {
        let text = match &value.data {
            Data::List(items) if items.len() >= least => return items,
            Data::List(_) => format!("array for \"{key}\" must be non-empty"),
            _ => format!(
                "value of \"{key}\" must be an array, found {}",
                value.kind_name()
            ),
        };
        self.error(value.pos, text);
        &[]
    }

    fn version(&mut self, s: &mut Schema<'a>, value: &Value) {
        let url = self.text(value);
        if !s.pointer.is_empty() && s.version < Draft2019 {
            let name = s.version.name();
            let text = format!("$schema can only appear at the root in JSON Schema version {name}");
            return self.error(value.pos, text);
        }
        match Version::of(&url) {
            Some(version) => {
                s.version = version;
                s.info.named = Some(version);
            }
            None => {
                let text = format!("invalid $schema URL \"{url}\": $schema URI not recognized");
                self.error(value.pos, text);
            }
        }
    }

    fn definitions(&mut self, s: &Schema<'a>, value: &'a Value, at: &str) {
        if value.kind() != STRUCT {
            let kind = value.kind_name();
            self.error(value.pos, format!("expected an object, found {kind}"));
        }
        for (name, schema) in value.fields() {
            let at = below(at, name);
            self.wanted.insert(at.clone());
            self.schema(schema, &at, s.version, ANY);
        }
    }

    fn kind(&mut self, s: &mut Schema<'a>, value: &'a Value) {
        let names = match &value.data {
            Data::List(names) if s.version != OpenApi => names.as_slice(),
            Data::String(_) => std::slice::from_ref(value),
            _ => {
                let text = "value of \"type\" must be a string or list of strings";
                return self.error(value.pos, text);
            }
        };
        let mut kinds = 0;
        for name in names {
            kinds |= match self.text(name).as_str() {
                "null" => NULL,
                "boolean" => BOOL,
                "string" => STRING,
                "number" => NUMBER,
                "integer" => {
                    s.add_for(NUMBER, name.pos, Made::name("int"));
                    INT
                }
                "array" => LIST,
                "object" => STRUCT,
                other => {
                    self.error(name.pos, format!("unknown type \"{other}\""));
                    0
                }
            };
        }
        s.info.allowed &= kinds;
    }

    fn one_of_constants(&mut self, s: &mut Schema<'a>, value: &'a Value) {
        let (mut made, mut kinds) = (Vec::new(), 0);
        for item in self.elements("enum", value, 0) {
            if s.info.allowed & item.kind() != 0 {
                made.push(Made {
                    pos: value.pos,
                    ..constant(item)
                });
                kinds |= item.kind();
            }
        }
        s.info.known &= kinds;
        s.info.allowed &= kinds;
        if !made.is_empty() {
            s.add(value.pos, Made::chain(Op::Or, made));
        }
    }

    /// `allOf`, `anyOf` and `oneOf`.
    fn combined(&mut self, s: &mut Schema<'a>, key: &str, value: &'a Value, at: &str) {
        let items = self.elements(key, value, 1);
        let (all, one) = (key == "allOf", key == "oneOf");
        let (mut allowed, mut known, mut made) = (0, 0, Vec::new());
        // Kinds alone decide where nothing else is said and they do not overlap.
        let mut needed = !one;
        for (i, item) in items.iter().enumerate() {
            let (x, info) =
                self.schema(item, &below(at, &i.to_string()), s.version, s.info.allowed);
            if all {
                s.info.allowed &= info.allowed;
                if !info.constrains {
                    continue;
                }
            } else if info.allowed == 0 {
                continue;
            }
            needed |= info.constrains || allowed & info.allowed != 0;
            allowed |= info.allowed;
            known |= info.known;
            made.push(x);
        }
        if items.is_empty() || all && made.is_empty() {
            return;
        }
        let single = made.len() == 1;
        if one || !all && !single {
            s.info.allowed &= allowed;
        }
        if made.is_empty() {
            s.info.allowed = 0;
            return;
        }
        if !needed {
            return;
        }
        if all || one || !single {
            s.info.known &= known;
        }
        let made = match key {
            _ if single => made.remove(0),
            "allOf" => match_n(Made::int(made.len() as u64), made),
            "anyOf" => match_n(Made::unary(Op::GreaterEqual, Made::int(1)), made),
            _ => match_n(Made::int(1), made),
        };
        s.add(value.pos, made);
    }

    fn of_string(&mut self, s: &mut Schema<'a>, key: &str, value: &Value) {
        let runes = match key {
            "minLength" => "MinRunes",
            "maxLength" => "MaxRunes",
            "pattern" => {
                let pattern = self.text(value);
                if self.is_pattern(value.pos, &pattern) {
                    let made = Made::unary(Op::Match, Made::string(&pattern));
                    s.add_for(STRING, value.pos, made);
                }
                return;
            }
            _ => {
                let name = self.text(value);
                if let Some((kind, made)) = format(&name, s.version) {
                    s.add_for(kind, value.pos, made);
                }
                return;
            }
        };
        let count = Made::int(self.count(value));
        let made = Made::call(Made::of("strings", runes), vec![count]);
        s.add_for(STRING, value.pos, made);
    }

    /// Returns true if a pattern can be checked; some features of other engines are left out.
    fn is_pattern(&mut self, at: Pos, pattern: &str) -> bool {
        let Err(e) = crate::regexp::Regexp::new(pattern) else {
            return true;
        };
        let foreign = [
            "invalid or unsupported Perl syntax",
            "invalid character class range",
        ];
        if !foreign.contains(&e.what) {
            self.error(at, format!("invalid regexp {pattern:?}: {e}"));
        }
        false
    }

    fn of_number(&mut self, s: &mut Schema<'a>, key: &str, value: &Value) {
        let op = match key {
            "exclusiveMinimum" if value.kind() == BOOL => {
                s.exclusive_minimum = true;
                return;
            }
            "exclusiveMaximum" if value.kind() == BOOL => {
                s.exclusive_maximum = true;
                return;
            }
            "minimum" if !s.exclusive_minimum => Op::GreaterEqual,
            "maximum" if !s.exclusive_maximum => Op::LessEqual,
            "minimum" | "exclusiveMinimum" => Op::Greater,
            "maximum" | "exclusiveMaximum" => Op::Less,
            _ => {
                if !matches!(&value.data, Data::Number(text, false, _) if text != "0") {
                    self.error(value.pos, "\"multipleOf\" value must be > 0");
                }
                let made = Made::call(Made::of("math", "MultipleOf"), vec![constant(value)]);
                return s.add_for(NUMBER, value.pos, made);
            }
        };
        s.add_for(NUMBER, value.pos, Made::unary(op, constant(value)));
    }

    fn of_list(&mut self, s: &mut Schema<'a>, key: &str, value: &Value) {
        /// The maximum number of elements that are written one by one.
        const MOST: u64 = 100;
        let made = match key {
            "uniqueItems" if !matches!(value.data, Data::Bool(true)) => return,
            "uniqueItems" => Made::call(Made::of("list", "UniqueItems"), Vec::new()),
            "minContains" => {
                s.contains.0 = Some(self.count(value));
                return;
            }
            "maxContains" => {
                s.contains.1 = Some(self.count(value));
                return;
            }
            _ => match (key, self.count(value)) {
                ("minItems", count @ ..=MOST) => {
                    let items = vec![Made::top(); count as usize];
                    Made::new(value.pos, What::List(items, Some(Box::new(Made::top()))))
                }
                (_, count) => {
                    let function = if key == "minItems" {
                        "MinItems"
                    } else {
                        "MaxItems"
                    };
                    Made::call(Made::of("list", function), vec![Made::int(count)])
                }
            },
        };
        s.add_for(LIST, value.pos, made);
    }

    /// The keywords that hold schemas of elements.
    fn of_elements(&mut self, s: &mut Schema<'a>, key: &str, value: &'a Value, at: &str) {
        let listed = matches!(value.data, Data::List(_));
        match key {
            "contains" => {
                let (x, _) = self.schema(value, at, s.version, ANY);
                let (least, most) = s.contains;
                let least = Made::unary(Op::GreaterEqual, Made::int(least.unwrap_or(1)));
                let most = most.map(|most| Made::unary(Op::LessEqual, Made::int(most)));
                let count = Made::chain(Op::And, [least].into_iter().chain(most).collect());
                let made = Made::call(Made::of("list", "MatchN"), vec![count, x]);
                s.add_for(LIST, value.pos, made);
            }
            "prefixItems" | "items" if listed => {
                if key == "items" && s.version == Draft2020 {
                    let text = format!(
                        "from version {} onwards, the value of \"items\" must be an object or a \
                         boolean",
                        Draft2020.name()
                    );
                    return self.error(value.pos, text);
                }
                let mut items = Vec::new();
                for (i, item) in self.elements(key, value, 0).iter().enumerate() {
                    let at = below(at, &i.to_string());
                    items.push(self.schema(item, &at, s.version, ANY).0);
                }
                s.tuple = Some((items, Some(Made::top()), value.pos));
            }
            "prefixItems" => {
                self.error(value.pos, "value of \"prefixItems\" must be an array");
            }
            _ => {
                let (x, _) = match value.data {
                    Data::Bool(pass) if key == "additionalItems" => {
                        let made = if pass { Made::top() } else { Made::nothing() };
                        (made, None)
                    }
                    _ => {
                        let (made, info) = self.schema(value, at, s.version, ANY);
                        (made, Some(info))
                    }
                };
                match &mut s.tuple {
                    Some((_, rest, _)) => *rest = (!x.is_nothing()).then_some(x),
                    None if key == "items" => {
                        let list = What::List(Vec::new(), Some(Box::new(x)));
                        s.add_for(LIST, value.pos, Made::new(value.pos, list));
                    }
                    // Without the first elements there are no further ones.
                    None => {}
                }
            }
        }
    }
}

/// `matchN(count, [schemas])`.
fn match_n(count: Made, schemas: Vec<Made>) -> Made {
    let schemas = Made::new(Pos::NONE, What::List(schemas, None));
    Made::call(Made::name("matchN"), vec![count, schemas])
}

/// Exactly a value.
pub(super) fn constant(value: &Value) -> Made {
    let literal = |kind, text: &str| What::Literal(kind, text.to_owned());
    let what = match &value.data {
        Data::Null => literal(LitKind::Null, "null"),
        Data::Bool(true) => literal(LitKind::True, "true"),
        Data::Bool(false) => literal(LitKind::False, "false"),
        Data::String(text) => Made::string(text).what,
        Data::Number(text, negative, whole) => {
            let kind = if *whole { LitKind::Int } else { LitKind::Float };
            let number = Made::new(value.pos, literal(kind, text));
            if *negative {
                What::Unary(Op::Subtract, Box::new(number))
            } else {
                number.what
            }
        }
        Data::List(items) => What::List(items.iter().map(constant).collect(), None),
        Data::Struct(fields) => {
            let fields = fields
                .iter()
                .map(|(name, value)| object::exactly(name, constant(value)));
            let fields = Made::new(value.pos, What::Struct(fields.collect()));
            Made::call(Made::name("close"), vec![fields]).what
        }
    };
    Made::new(value.pos, what)
}

/// Returns the constraint of a format and the kind that it applies to, if it can be checked.
fn format(name: &str, version: Version) -> Option<(u8, Made)> {
    let openapi = version == OpenApi;
    let from = |least| openapi || version >= least;
    let made = match name {
        "date-time" => Made::of("time", "Time"),
        "date" if from(Draft7) => {
            let layout = vec![Made::string("2006-01-02")];
            Made::call(Made::of("time", "Format"), layout)
        }
        "uri" => Made::of("net", "AbsURL"),
        "iri" if !openapi && from(Draft7) => Made::of("net", "AbsURL"),
        "uri-reference" if !openapi && from(Draft6) => Made::of("net", "URL"),
        "iri-reference" if !openapi && from(Draft7) => Made::of("net", "URL"),
        "regex" if !openapi && from(Draft7) => Made::of("regexp", "Valid"),
        "int32" | "int64" if openapi => return Some((NUMBER, Made::name(name))),
        _ => return None,
    };
    Some((STRING, made))
}
