//! Translates references: to variables, local values, resources and modules, and into them.

use super::convert::is_optional;
use super::{element_of, field_of};
use crate::blocks::{ignored, variable_type};
use crate::code::{Code, PRIMARY, Shape, quote, select};
use crate::providers::{Instance, REMOTE_STATE};
use crate::scope::{Known, Scope};
use pravo_hcl::{Block, Expr, Kind};
use pravo_model::Type;
use pravo_spec::generate::Category;
use std::rc::Rc;

/// The name under which the element of a splat is bound. No variable can have it.
pub(super) const ELEMENT: &str = "*";

/// Returns the names of a reference that has nothing but names, such as `data.a.b`.
fn names(expr: &Expr) -> Option<Vec<&str>> {
    match &*expr.kind {
        Kind::Name(name) => Some(vec![name]),
        Kind::Get(inner, name) => names(inner)
            .filter(|it| it.len() < 3)
            .map(|it| [it, vec![name]].concat()),
        Kind::Index(inner, key) => {
            Some([names(inner).filter(|it| it.len() < 3)?, vec![key.as_str()?]].concat())
        }
        _ => None,
    }
}

impl Scope<'_> {
    pub(super) fn reference(&mut self, expr: &Expr) -> Code {
        if let Some(code) = names(expr).and_then(|names| self.named(&names, expr.line)) {
            return code;
        }
        match &*expr.kind {
            Kind::Get(inner, name) => {
                let inner = self.expr(inner, &Type::Dynamic);
                self.get(&inner, name)
            }
            Kind::Index(inner, key) => {
                let inner = self.expr(inner, &Type::Dynamic);
                self.index(inner, key)
            }
            Kind::Name(name) => self.gap(expr.line, &format!("{name} is not known here")),
            _ => self
                .bound(ELEMENT)
                .unwrap_or_else(|| Code::new("_", Type::Dynamic)),
        }
    }

    /// Translates the start of a reference. Returns `None` if the names are more or less than that.
    fn named(&mut self, names: &[&str], line: usize) -> Option<Code> {
        if let Some(code) = self.bound(&names.join(".")) {
            return Some(code);
        }
        if self.bound(names[0]).is_some()
            || self.bound(&names[..names.len().min(2)].join(".")).is_some()
        {
            return None;
        }
        let (module, string) = (self.folder, |text: &str| {
            Some(Code::new(quote(text), Type::String))
        });
        let found = match *names {
            ["path", "module" | "root"] => string("."),
            ["path", "cwd"] => {
                let text = "path.cwd is fixed to the folder's path on this machine.";
                self.remark(line, "fixed", text);
                string(&self.folder.dir.to_string_lossy())
            }
            ["terraform" | "tofu", "workspace"] => string(self.shared.job.workspace),
            ["var", name] => module
                .block(&format!("variable.{name}"))
                .map(|block| self.input(block)),
            ["local", name] => module.local(name).map(|value| {
                let known = self.known(format!("local.{name}"), value);
                self.of_known(format!("local{}", select(name)), known)
            }),
            ["module", name] => module.block(&format!("module.{name}")).map(|block| {
                let called = module
                    .called
                    .get(name)
                    .map_or(Shape::Value(Type::Dynamic), |_| {
                        Shape::Module(name.to_owned())
                    });
                repeated(block, format!("module{}", select(name)), called)
            }),
            ["data" | "ephemeral", _] | [_] => return None,
            [mode @ ("data" | "ephemeral"), kind, name] => self.resource(mode, kind, name),
            [kind, name] => self.resource("resource", kind, name),
            _ => return None,
        };
        Some(
            found.unwrap_or_else(|| {
                self.gap(line, &format!("{} has no translation", names.join(".")))
            }),
        )
    }

    fn input(&self, block: &Block) -> Code {
        let has_null_default = block
            .body
            .get("default")
            .is_some_and(|it| *it.kind == Kind::Null);
        let code = Code::new(
            format!("var{}", select(&block.labels[0])),
            variable_type(block),
        );
        code.or_null(has_null_default)
    }

    fn of_known(&mut self, text: String, known: Known) -> Code {
        self.gaps += usize::from(known.has_gap);
        Code::new(text, known.kind).or_null(known.may_be_null)
    }

    fn resource(&self, mode: &str, kind: &str, name: &str) -> Option<Code> {
        let block = self.folder.block(&format!("{mode}.{kind}.{name}"))?;
        let text = match mode {
            "resource" => format!("{kind}{}", select(name)),
            _ => format!("{mode}{}{}", select(kind), select(name)),
        };
        let shape = match kind {
            REMOTE_STATE => Shape::Value(Type::Dynamic),
            _ => Shape::Resource(self.schema(block), ignored(block).into()),
        };
        Some(repeated(block, text, shape))
    }

    /// Returns the schema of a `resource`, `data`, `ephemeral` or `provider` block.
    pub(crate) fn schema(&self, block: &Block) -> Option<Rc<pravo_model::Block>> {
        let category = match block.name.as_str() {
            "resource" => Category::Resource,
            "data" => Category::Data,
            "ephemeral" => Category::Ephemeral,
            _ => Category::Provider,
        };
        (self.shared.job.schemas)(
            &self.folder.source(&Instance::of(block).name),
            category,
            &block.labels[0],
        )
    }

    pub(super) fn get(&mut self, inner: &Code, name: &str) -> Code {
        let (source, is_cautious) = (inner.operand(PRIMARY), self.is_cautious());
        let text = format!("{source}{}", select(name));
        match &inner.shape {
            Shape::Resource(schema, ignored) => {
                let attribute = schema.as_ref().and_then(|block| block.attribute(name));
                let kind = match (
                    attribute,
                    schema.as_ref().and_then(|block| block.nested(name)),
                ) {
                    (Some(attribute), _) => attribute.kind.implied_type(),
                    (_, Some(nested)) => nested.implied_type(),
                    _ => Type::Dynamic,
                };
                // A plain reference gives what was written, and Terraform gives what the provider
                // has.
                let is_ignored = ignored
                    .iter()
                    .any(|path| path == "all" || path.split(['.', '[']).next() == Some(name));
                let is_scalar = matches!(kind, Type::String | Type::Number | Type::Bool);
                let text = if is_ignored || is_cautious && !is_scalar {
                    format!("{source}.$state{}", select(name))
                } else {
                    text
                };
                Code::new(text, kind).or_null(is_cautious)
            }
            Shape::Module(call) => {
                let module = self.shared.job.modules.get(call);
                let output =
                    module.and_then(|it| it.outputs.iter().find(|output| output.name == name));
                let kind = output.map_or(Type::Dynamic, |it| it.kind.clone());
                Code::new(format!("{source}.outputs{}", select(name)), kind).or_null(is_cautious)
            }
            Shape::List(inner) | Shape::Map(inner) => Code::shaped(text, (**inner).clone()),
            Shape::Value(kind) => {
                let may_be_null = is_optional(kind, name) || is_cautious;
                Code::new(text, field_of(kind, name).clone()).or_null(may_be_null)
            }
        }
    }

    fn index(&mut self, inner: Code, key: &Expr) -> Code {
        let (wanted, element) = match &inner.shape {
            Shape::List(element) => (Type::Number, (**element).clone()),
            Shape::Value(Type::List(element) | Type::Set(element)) => {
                (Type::Number, Shape::Value((**element).clone()))
            }
            _ if key.as_str().is_some() => {
                return self.get(&inner, key.as_str().unwrap_or_default());
            }
            Shape::Map(element) => (Type::String, (**element).clone()),
            Shape::Value(kind @ (Type::Map(_) | Type::Object(..))) => {
                (Type::String, Shape::Value(element_of(kind).clone()))
            }
            _ => (Type::Dynamic, Shape::Value(Type::Dynamic)),
        };
        let inner = if matches!(inner.shape, Shape::Resource(..) | Shape::Module(_)) {
            self.plain(inner)
        } else {
            inner
        };
        let text = format!(
            "{}[{}]",
            inner.operand(PRIMARY),
            self.inline(key, &wanted).text
        );
        let may_be_null = self.is_cautious() && matches!(element, Shape::Value(_));
        Code::shaped(text, element).or_null(may_be_null)
    }
}

/// Returns a reference to a block, which is a list with `count` and a map with `for_each`.
fn repeated(block: &Block, text: String, one: Shape) -> Code {
    let shape = match (block.body.get("count"), block.body.get("for_each")) {
        (Some(_), _) => Shape::List(Box::new(one)),
        (_, Some(_)) => Shape::Map(Box::new(one)),
        _ => one,
    };
    Code::shaped(text, shape)
}
