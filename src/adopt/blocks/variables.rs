//! Translates variables: their types, their defaults, and the values that they are given.

use super::{Bodies, SECRETS, is_true, unmarked};

use crate::code::{comment, member, quote};

use crate::Remark;
use crate::inputs::literal;
use crate::providers::REMOTE_STATE;
use crate::scope::Scope;
use pravo_hcl::{Block, Entry, Expr, Kind};
use pravo_model::Type;

/// A `type` of a variable, taken apart.
enum Form<'a> {
    Plain(Type),
    Collection(fn(Box<Type>) -> Type, &'a Expr),
    Object(&'a [Entry]),
    /// `optional(TYPE, DEFAULT)`
    Optional(&'a Expr, Option<&'a Expr>),
}

fn form(kind: &Expr) -> Form<'_> {
    let any = || Box::new(Type::Dynamic);
    let (name, arguments) = match &*kind.kind {
        Kind::Name(name) => (name.as_str(), &[][..]),
        Kind::Call {
            name, arguments, ..
        } => (name.as_str(), &arguments[..]),
        _ => (kind.as_str().unwrap_or_default(), &[][..]),
    };
    match (name, arguments) {
        ("string", _) => Form::Plain(Type::String),
        ("number", _) => Form::Plain(Type::Number),
        ("bool", _) => Form::Plain(Type::Bool),
        ("list", [inner]) => Form::Collection(Type::List, inner),
        ("set", [inner]) => Form::Collection(Type::Set, inner),
        ("map", [inner]) => Form::Collection(Type::Map, inner),
        ("list" | "tuple", _) => Form::Plain(Type::List(any())),
        ("map", _) => Form::Plain(Type::Map(any())),
        ("optional", [inner, default @ ..]) => Form::Optional(inner, default.first()),
        ("object", [fields]) => match &*fields.kind {
            Kind::Object(entries) => Form::Object(entries),
            _ => Form::Plain(Type::Dynamic),
        },
        _ => Form::Plain(Type::Dynamic),
    }
}

fn type_of(kind: &Expr) -> Type {
    match form(kind) {
        Form::Plain(plain) => plain,
        Form::Collection(make, inner) => make(Box::new(type_of(inner))),
        Form::Optional(inner, _) => type_of(inner),
        Form::Object(entries) => {
            let named = entries
                .iter()
                .map(|it| (it.key.as_str().unwrap_or_default().to_owned(), &it.value));
            let optional = named
                .clone()
                .filter(|(_, kind)| matches!(form(kind), Form::Optional(..)));
            Type::Object(
                named.map(|(name, kind)| (name, type_of(kind))).collect(),
                optional.map(|it| it.0).collect(),
            )
        }
    }
}

/// Returns the type of a variable.
pub(crate) fn variable_type(block: &Block) -> Type {
    block.body.get("type").map_or(Type::Dynamic, type_of)
}

/// Returns true for a value with fields in it.
fn has_fields(value: &Expr) -> bool {
    match &*value.kind {
        Kind::Object(entries) => !entries.is_empty(),
        Kind::Tuple(items) => items.iter().any(|(item, _)| has_fields(item)),
        _ => false,
    }
}

/// Returns the type of the tag for a variable, if one can set it.
fn tag_type(block: &Block, value: Option<&Expr>) -> Option<&'static str> {
    match (variable_type(block), value.map(|it| &*it.kind)) {
        _ if is_true(block, "sensitive") || is_true(block, "ephemeral") => None,
        (Type::String, _) | (Type::Dynamic, Some(Kind::Template(_)) | None) => Some(""),
        (Type::Number, _) | (Type::Dynamic, Some(Kind::Number(_))) => Some(",type=number"),
        (Type::Bool, _) | (Type::Dynamic, Some(Kind::Bool(_))) => Some(",type=bool"),
        _ => None,
    }
}

impl Scope<'_> {
    /// Returns a type as a constraint.
    fn constraint(&mut self, kind: &Expr) -> String {
        match form(kind) {
            Form::Plain(Type::String) => "string".to_owned(),
            Form::Plain(Type::Number) => "number".to_owned(),
            Form::Plain(Type::Bool) => "bool".to_owned(),
            Form::Plain(Type::List(_)) => "[...]".to_owned(),
            Form::Plain(Type::Map(_)) => "{...}".to_owned(),
            Form::Plain(_) => "_".to_owned(),
            Form::Collection(make, inner) => {
                match (make(Box::new(Type::Dynamic)), self.nullable(inner)) {
                    (Type::Map(_), inner) => format!("{{[string]: {inner}}}"),
                    (_, inner) => format!("[...{inner}]"),
                }
            }
            Form::Optional(inner, default) => self.with_default(
                Some(inner),
                Some(default.unwrap_or(&Expr::new(Kind::Null, 0))),
            ),
            Form::Object(entries) => {
                let fields = Vec::from_iter(entries.iter().map(
                    |Entry {
                         key,
                         value,
                         comments,
                         ..
                     }| {
                        let field = format!(
                            "{}: {}",
                            self.label(key.as_str().unwrap_or_default()),
                            self.nullable(value)
                        );
                        if kind.is_multiline {
                            self.commented(comments, &field)
                        } else {
                            field
                        }
                    },
                ));
                self.enclose(['{', '}'], &fields, kind.is_multiline)
            }
        }
    }

    /// Returns a constraint that a cautious translation lets be null too.
    fn nullable(&mut self, kind: &Expr) -> String {
        let text = self.constraint(kind);
        match form(kind) {
            _ if !self.is_cautious() || text == "_" => text,
            Form::Optional(..) => text,
            _ => format!("{text} | null"),
        }
    }

    fn with_default(&mut self, kind: Option<&Expr>, default: Option<&Expr>) -> String {
        let Some(default) = default else {
            return kind.map_or("_".to_owned(), |kind| self.nullable(kind));
        };
        let constraint = kind.map_or("_".to_owned(), |kind| self.constraint(kind));
        let value = self
            .value(default, &kind.map_or(Type::Dynamic, type_of))
            .text;
        let null = if self.is_cautious() && value != "null" && constraint != "_" {
            " | null"
        } else {
            ""
        };
        match value.as_str() {
            // A list or a map without a value is empty.
            "[]" | "{}" if constraint != "_" && null.is_empty() => constraint,
            "[]" | "{}" if constraint != "_" => format!("*{constraint}{null}"),
            _ if has_fields(default) && constraint != "_" => {
                format!("*({constraint} & {value}) | {constraint}{null}")
            }
            _ => format!("*{value} | {constraint}{null}"),
        }
    }

    pub(super) fn variable_block(&mut self, block: &Block) -> String {
        let name = &block.labels[0];
        let given = self.shared.job.inputs.values.get(name);
        let is_ephemeral = is_true(block, "ephemeral");
        let is_secret = is_true(block, "sensitive") && !is_ephemeral;
        // A default with fields would be unified with those of a given value, so it is written as a
        // value.
        let default = block
            .body
            .get("default")
            .filter(|it| given.is_none() && !has_fields(it));
        let tag = tag_type(block, given.or(block.body.get("default")));
        let mut text = block
            .body
            .get("description")
            .and_then(Expr::as_str)
            .map_or_else(String::new, |it| comment(it.trim()));
        let is_given_null = given.is_some_and(|it| *it.kind == Kind::Null);
        let constraint = if is_given_null {
            "_".to_owned()
        } else {
            self.with_default(block.body.get("type"), default)
        };
        let mark = if default.is_none() && tag.is_none() {
            "!"
        } else {
            ""
        };
        text += &format!("{}{mark}: {constraint}", self.label(name));
        text.extend(tag.map(|kind| format!(" @tag({}{kind})", crate::code::identifier(name))));
        if is_secret && given.is_some() && !self.shared.job.inputs.from_environment.contains(name) {
            let advice = "which plans show unless the attribute is sensitive. Read it with pravo.#Env and sensitive: true.";
            self.remark(
                block.line,
                Remark::PLAIN_SECRET,
                format!("{name} is in {SECRETS}.cue as a plain value, {advice}"),
            );
        }
        if (is_secret || is_ephemeral) && given.is_none() {
            let mark = if is_secret { "sensitive" } else { "ephemeral" };
            self.remark(
                block.line,
                Remark::PLAIN_SECRET,
                unmarked(&format!("the {mark} variable {name}")),
            );
        }

        if !is_secret && !is_ephemeral && self.shared.job.inputs.from_ignored_file.contains(name) {
            let text =
                format!("{name} comes from a file that git ignores, so it is in {SECRETS}.cue.");
            self.remark(block.line, "ignored", text);
        }

        let is_from_environment = self.shared.job.inputs.from_environment.contains(name);
        if is_from_environment && !is_secret && !is_ephemeral {
            let text = format!("TF_VAR_{name} is no longer read, so its present value is copied.");
            self.remark(block.line, "environment", text);
        }

        // The value of a secret is not known while conditions are evaluated.
        let is_unknown = is_ephemeral && given.is_some() || is_secret && is_from_environment;
        if !is_unknown {
            self.add_checks(name, block);
        } else if block.body.blocks().next().is_some() {
            let text =
                format!("the validation of {name} is left out, since its value is a secret.");
            self.remark(block.line, Remark::LOST_CONDITION, text);
        }
        text
    }

    /// Returns the fields that read a sensitive or ephemeral variable from `TF_VAR_NAME`.
    fn environment_variable(&mut self, block: &Block) -> String {
        let name = &block.labels[0];
        let text = if self.shared.job.inputs.from_environment.contains(name) {
            format!("{name} is still read from TF_VAR_{name}, so keep that set.")
        } else {
            format!("{name} is ephemeral, so its value is not copied. Set it as TF_VAR_{name}.")
        };
        self.remark(block.line, "environment", text);

        let (definition, mark) = if is_true(block, "ephemeral") {
            (member("pravo.dev/pravo.#SecretEnv"), "")
        } else {
            (member("pravo.dev/pravo.#Env"), ", sensitive: true")
        };
        let source = format!("{definition} & {{name: \"TF_VAR_{name}\"{mark}}}");
        let mut value = format!("secret{}.value", crate::code::select(name));
        if !matches!(variable_type(block), Type::String | Type::Dynamic) {
            value = format!("{}({value})", member("encoding/json.Unmarshal"));
        }

        let label = self.label(name);
        format!("secret: {label}: {source}\nvar: {label}: {value}\n")
    }

    /// Adds the values of the root's variables, and those of remote states, to their files.
    pub(super) fn root_values(&mut self, bodies: &mut Bodies) {
        let job = self.shared.job;
        for (file, block) in self.folder.all("variable") {
            let (name, kind, is_secret) = (
                &block.labels[0],
                variable_type(block),
                is_true(block, "sensitive"),
            );
            let Some(value) = job
                .inputs
                .values
                .get(name)
                .or(block.body.get("default").filter(|it| has_fields(it)))
            else {
                if block.body.get("default").is_none() && tag_type(block, None).is_none() {
                    let line = format!("var: {}: {}\n", self.label(name), self.missing());
                    *bodies.entry("values".to_owned()).or_default() += &line;
                }
                continue;
            };
            let label = self.label(name);
            self.file = file.to_owned();
            let is_ephemeral = is_true(block, "ephemeral") && job.inputs.values.contains_key(name);
            let (target, line) =
                if is_ephemeral || is_secret && job.inputs.from_environment.contains(name) {
                    ("values", self.environment_variable(block))
                } else {
                    let text = self.value(value, &kind).text;
                    // As a default, the value can still be changed by the tag.
                    let text = if tag_type(block, Some(value)).is_some() {
                        format!("*{text} | _")
                    } else {
                        text
                    };
                    let is_private = is_secret || job.inputs.from_ignored_file.contains(name);
                    (
                        if is_private { SECRETS } else { "values" },
                        format!("var: {label}: {text}\n"),
                    )
                };
            *bodies.entry(target.to_owned()).or_default() += &line;
        }
        for (name, record) in job
            .instances
            .iter()
            .filter(|(name, _)| name.kind == REMOTE_STATE)
        {
            let outputs = literal(&record.attributes.value()["outputs"]["value"]);
            let steps = name.address().steps().into_iter().map(|step| match step {
                pravo_model::Step::Field(name) => format!("{}: ", quote(&name)),
                pravo_model::Step::Index(_) => "[_]: ".to_owned(),
            });
            let line = format!(
                "{}outputs: {}\n",
                String::from_iter(steps),
                self.value(&outputs, &Type::Dynamic).text
            );
            *bodies.entry(SECRETS.to_owned()).or_default() += &line;
        }
    }
}
