//! The keywords for objects.
//!
//! Contains code ported from CUE (Apache-2.0), with changes. See `NOTICE`.

use super::super::Decoder;
use super::super::made::{Label, Made, MadeField, Member, What};
use super::super::schema::{Others, Schema};
use super::super::value::{ANY, Data, LIST, STRING, STRUCT, Value, below};
use crate::regexp::quote_meta;
use crate::syntax::literal::is_identifier;
use crate::syntax::source::Pos;
use crate::syntax::tree::{Constraint, Op};

/// Returns a field.
fn field(label: Label, constraint: Constraint, value: Made) -> Member {
    Member::Field(MadeField {
        pos: Pos::NONE,
        label,
        constraint,
        value,
        doc: String::new(),
        apart: false,
        deprecated: false,
    })
}

fn deprecated(member: Member) -> Member {
    match member {
        Member::Field(field) => Member::Field(MadeField {
            deprecated: true,
            ..field
        }),
        other => other,
    }
}

/// Returns a field that must be there and be this value.
pub(super) fn exactly(name: &str, value: Made) -> Member {
    field(Label::Text(name.to_owned()), Constraint::Required, value)
}

/// `{[pattern]: value}`, so that what it says holds beside the fields.
fn matching(pattern: Made, value: Made) -> Member {
    let field = field(Label::Pattern(pattern), Constraint::None, value);
    Member::Embed(Made::new(Pos::NONE, What::Struct(vec![field])))
}

fn empty() -> Member {
    Member::Embed(Made::new(Pos::NONE, What::Struct(Vec::new())))
}

impl<'a> Decoder<'a> {
    pub(super) fn of_struct(&mut self, s: &mut Schema<'a>, key: &str, value: &'a Value, at: &str) {
        match key {
            "minProperties" | "maxProperties" => {
                let function = match key {
                    "minProperties" => "MinFields",
                    _ => "MaxFields",
                };
                let count = Made::int(self.count(value));
                let made = Made::call(Made::of("struct", function), vec![count]);
                s.add_for(STRUCT, value.pos, made);
            }
            "required" => self.required(s, value),
            "propertyNames" => {
                let (names, _) = self.schema(value, at, s.version, STRING);
                if !names.is_top() {
                    let field = field(Label::Pattern(names), Constraint::None, Made::top());
                    let made = Made::new(value.pos, What::Struct(vec![field]));
                    s.add_for(STRUCT, value.pos, made);
                }
            }
            "additionalProperties" => self.other_properties(s, value, at),
            _ if value.kind() != STRUCT => {
                let kind = value.kind_name();
                self.error(
                    value.pos,
                    format!("\"{key}\" expected an object, found {kind}"),
                );
            }
            "properties" => self.properties(s, value, at),
            "patternProperties" => {
                s.members(value.pos);
                for (pattern, schema) in value.fields() {
                    if !self.is_pattern(schema.pos, pattern) {
                        continue;
                    }
                    let (x, _) = self.schema(schema, &below(at, pattern), s.version, ANY);
                    let pattern = |op| Made::unary(op, Made::string(pattern));
                    s.patterns.push(pattern(Op::NotMatch));
                    s.members(value.pos).push(matching(pattern(Op::Match), x));
                }
            }
            _ => self.dependencies(s, key, value, at),
        }
    }

    fn properties(&mut self, s: &mut Schema<'a>, value: &'a Value, at: &str) {
        s.members(value.pos);
        for (name, schema) in value.fields() {
            let (x, info) = self.schema(schema, &below(at, name), s.version, ANY);
            let is_struct = matches!(x.what, What::Struct(_));
            let members = s.members(value.pos);
            if info.deprecated && is_struct {
                let mark = field(Label::Text(name.clone()), Constraint::None, Made::top());
                members.push(deprecated(mark));
            }
            let apart = !members.is_empty();
            members.push(Member::Field(MadeField {
                pos: Pos::NONE,
                label: Label::Text(name.clone()),
                constraint: Constraint::Optional,
                value: x,
                doc: info.doc(),
                apart,
                deprecated: info.deprecated && !is_struct,
            }));
        }
    }

    fn required(&mut self, s: &mut Schema<'a>, value: &'a Value) {
        let names = self.elements("required", value, 0);
        s.members(value.pos);
        for name in names {
            let text = self.text(name);
            let mut fields = s.members(value.pos).iter_mut().filter_map(|m| match m {
                Member::Field(field) => Some(field),
                _ => None,
            });
            let named = fields.rfind(|f| matches!(&f.label, Label::Text(label) if *label == text));
            match named {
                Some(field) if field.constraint == Constraint::Required => {
                    self.error(name.pos, format!("duplicate required field \"{text}\""));
                }
                Some(field) => field.constraint = Constraint::Required,
                None => s.members(value.pos).push(exactly(&text, Made::top())),
            }
        }
    }

    fn other_properties(&mut self, s: &mut Schema<'a>, value: &'a Value, at: &str) {
        s.members(value.pos);
        match value.data {
            Data::Bool(true) => {}
            Data::Bool(false) => s.others = Others::None,
            Data::Struct(_) => {
                let (x, _) = self.schema(value, at, s.version, ANY);
                s.others = Others::Covered;
                let members = s.members(value.pos);
                if members.is_empty() {
                    let all = Label::Pattern(Made::name("string"));
                    members.push(field(all, Constraint::None, x));
                    return;
                }
                let names: Vec<String> = members.iter().filter_map(name_of).collect();
                let named = Made::string(&format!("^({})$", names.join("|")));
                let mut others = s.patterns.clone();
                others.push(Made::unary(Op::NotMatch, named));
                s.members(value.pos)
                    .push(matching(Made::chain(Op::And, others), x));
            }
            _ => {
                let text = "value of \"additionalProperties\" must be an object or boolean";
                self.error(value.pos, text);
            }
        }
    }

    /// Handles `dependencies`, `dependentSchemas` and `dependentRequired`, which apply if a field
    /// is present.
    fn dependencies(&mut self, s: &mut Schema<'a>, key: &str, value: &'a Value, at: &str) {
        let (schemas, names) = (key != "dependentRequired", key != "dependentSchemas");
        let mut aliases = 0;
        for (name, then) in value.fields() {
            let (label, ident) = if is_identifier(name) {
                (Label::Name(name.clone()), name.clone())
            } else {
                let alias = format!("_t{aliases}");
                aliases += 1;
                (Label::Alias(alias.clone(), name.clone()), alias)
            };
            let body = if names && then.kind() == LIST {
                let names = self.elements(key, then, 0).iter();
                let fields = names.map(|name| exactly(name.text().unwrap_or(""), Made::top()));
                Made::new(then.pos, What::Struct(fields.collect()))
            } else if schemas && then.kind() != LIST {
                let (x, _) = self.schema(then, &below(at, name), s.version, ANY);
                match &x.what {
                    What::Struct(_) => x,
                    _ => Made::new(x.pos, What::Struct(vec![Member::Embed(x)])),
                }
            } else {
                let kind = then.kind_name();
                self.error(then.pos, format!("expected schema but got {kind}"));
                continue;
            };
            let members = s.members(value.pos);
            members.push(field(label, Constraint::Optional, Made::top()));
            members.push(Member::IfSet(ident, body));
        }
        // The conditions alone would let pass what is not a struct.
        s.members(value.pos).push(empty());
    }
}

/// Returns the name of a field as a pattern that nothing else is like.
fn name_of(member: &Member) -> Option<String> {
    match member {
        Member::Field(field) => match &field.label {
            Label::Text(name) | Label::Name(name) | Label::Alias(_, name) => Some(quote_meta(name)),
            Label::Pattern(_) => None,
        },
        _ => None,
    }
}
