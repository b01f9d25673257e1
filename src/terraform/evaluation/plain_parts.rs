//! Hashes the text and the plain values that a provider's configuration combines with secrets.
//!
//! `merge(var.secret, { Team = "web" })` is sensitive as a whole, so its value is in no digest. To
//! notice an edit of `"web"`, this walk follows the expression through locals, variables and
//! outputs. It stops wherever a value is declared secret: at `sensitive()`, at a sensitive variable
//! or output, and at an argument that the provider calls sensitive.

use super::Evaluation;
use super::frame::{Frame, Owner};
use crate::data::to_plain;
use crate::expression::evaluate_part;
use crate::expression::references::{Key, Reference, Step};
use crate::limits::with_stack;
use crate::module::names::{Item, Target};
use crate::module::statement::instance_key;
use crate::program::content::Content;
use crate::syntax::Expression;
use crate::value::Value;
use pravo_hcl::{Expr, Kind, Part};
use pravo_model::hash::sha256_hex;
use pravo_model::schema::ObjectSchema;
use pravo_model::{AttributePath, Data, PathStep, ProviderConfig};
use rustc_hash::FxHashSet;

impl Evaluation {
    /// Returns the digest for the arguments and blocks that contain `secrets`, or `None` if each
    /// just names its secret.
    pub fn plain_parts_of_secrets(
        &self,
        provider: usize,
        secrets: &[AttributePath],
    ) -> Option<String> {
        let instance = &self.tree.providers[provider];
        let block = &self.program.providers[instance.block];
        let schema = &self.program.schemas[&block.name.source].provider.block;
        let has_secret = |name: &str| {
            let step = PathStep::Attribute(name.to_owned());
            secrets.iter().any(|path| path.0.first() == Some(&step))
        };

        let mut walk = Walk {
            evaluation: self,
            skipped: ProviderConfig::SESSION_LABELS.into_iter().collect(),
            followed: FxHashSet::default(),
            parts: Vec::new(),
            names: Vec::new(),
        };
        walk.skip_sensitive(schema.object_schema());
        walk.content(&block.content, instance.owner.as_ref()?, &has_secret);

        let text = serde_json::json!([walk.parts, walk.names]).to_string();
        (!walk.parts.is_empty()).then(|| sha256_hex(text.as_bytes()))
    }
}

struct Walk<'a> {
    evaluation: &'a Evaluation,
    /// The names of the arguments and entries that are left out.
    skipped: FxHashSet<&'a str>,
    followed: FxHashSet<(usize, Item, Vec<String>)>,
    /// The operators, functions, texts and plain values so far.
    parts: Vec<String>,
    /// The references at which the walk has stopped.
    names: Vec<String>,
}

/// The expression that the walk is in.
#[derive(Clone, Copy)]
struct Place<'a> {
    whole: &'a Expression,
    owner: &'a Owner,
    /// False if the provider may not depend on all resources here. Their values may then be filled
    /// in or not, so only variables are evaluated.
    is_needed: bool,
}

impl<'a> Walk<'a> {
    fn skip_sensitive(&mut self, object_schema: ObjectSchema<'a>) {
        let sensitive = object_schema.attributes.iter().filter(|it| it.sensitive);
        self.skipped.extend(sensitive.map(|it| it.name.as_str()));
        for (_, _, inner) in object_schema.nested() {
            self.skip_sensitive(inner);
        }
    }

    fn content(&mut self, content: &Content, owner: &Owner, is_wanted: &dyn Fn(&str) -> bool) {
        let place = |whole| Place {
            whole,
            owner,
            is_needed: true,
        };

        for argument in &content.arguments {
            if is_wanted(&argument.name) && !self.skipped.contains(argument.name.as_str()) {
                self.names.push(argument.name.clone());
                self.expr(place(&argument.value), &argument.value.expr, &[]);
            }
        }
        for nested in content.blocks.iter().filter(|it| is_wanted(&it.name)) {
            if let Some(dynamic) = &nested.dynamic {
                self.expr(place(&dynamic.for_each), &dynamic.for_each.expr, &[]);
            }
            self.content(&nested.content, owner, &|_| true);
        }
    }

    /// Adds what goes into the entry of an expression that `keys` lead to.
    fn expr(&mut self, place: Place<'_>, expr: &Expr, keys: &[String]) {
        if place.is_needed && self.add_if_plain(self.value(place, expr), keys) {
            return;
        }
        with_stack(|| match Reference::of(expr) {
            Some(reference) => self.reference(place, &reference, keys),
            None => self.operation(place, expr, keys),
        });
    }

    fn operation(&mut self, mut place: Place<'_>, expr: &Expr, keys: &[String]) {
        self.parts.push(own_text(&expr.kind));

        match &*expr.kind {
            Kind::Call { name, .. } if name.trim_start_matches("core::") == "sensitive" => {}
            Kind::Call {
                name,
                arguments,
                expands: false,
            } if name == "merge" => {
                for argument in arguments {
                    self.expr(place, argument, keys);
                }
            }
            Kind::Object(entries) => {
                for entry in entries {
                    let is_other = |name| keys.first().is_some_and(|key| key != name);
                    let is_left_out = |name| is_other(name) || self.skipped.contains(name);
                    if !entry.key.as_str().is_some_and(is_left_out) {
                        self.expr(place, &entry.key, &[]);
                        self.expr(place, &entry.value, keys.get(1..).unwrap_or_default());
                    }
                }
            }
            Kind::Conditional(condition, yes, no) => {
                self.expr(place, condition, &[]);
                let decided = self.value(place, condition).and_then(plain);
                for (branch, unless) in [(yes, false), (no, true)] {
                    if !place.is_needed || decided != Some(Data::Bool(unless)) {
                        self.expr(place, branch, keys);
                    }
                }
            }
            other => {
                place.is_needed &= keys.is_empty();
                other.for_each_child(&mut |child| self.expr(place, child, &[]));
            }
        }
    }

    fn reference(&mut self, place: Place<'_>, reference: &Reference<'_>, keys: &[String]) {
        let mut steps = Vec::new();
        for step in &reference.steps {
            steps.push(match step {
                Step::Name(name) => Some(Key::Name(name)),
                Step::Index(index) => {
                    self.expr(place, index, &[]);
                    self.value(place, index).filter(is_plain).map(Key::Value)
                }
            });
        }
        let known = Vec::from_iter(steps.iter().map_while(Clone::clone));

        let Some((instance, item, taken)) = self.target(place.owner, reference.root, &known) else {
            return self.names.push(reference.names());
        };
        let mut rest = Vec::from_iter(
            known[taken..]
                .iter()
                .map_while(Key::as_str)
                .map(str::to_owned),
        );
        let has_all_keys = taken + rest.len() == steps.len();
        if has_all_keys {
            rest.extend_from_slice(keys);
        }
        if !self.followed.insert((instance, item, rest.clone())) {
            return self.names.push(reference.names());
        }

        let value = self.evaluation.item(instance, item).ok();
        let Some((whole, owner)) = self.definition(instance, item) else {
            self.add_if_plain(value, &rest);
            return self.names.push(reference.names());
        };

        // A variable or an output that adds a mark declares its whole value secret.
        let inner = Place {
            whole,
            owner: &owner,
            is_needed: place.is_needed && has_all_keys,
        };
        let is_marked = |value: Option<Value>| value.is_some_and(|it| !it.marks().is_empty());
        if is_marked(value) && !is_marked(self.value(inner, &whole.expr)) {
            return self.names.push(reference.names());
        }
        self.parts.push("=".to_owned());
        self.expr(inner, &whole.expr, &rest);
    }

    /// Returns the local, variable or output that a reference names, with the instance of its
    /// module and the number of keys that name it.
    fn target(&self, owner: &Owner, root: &str, keys: &[Key<'_>]) -> Option<(usize, Item, usize)> {
        let evaluation = self.evaluation;
        let instance = owner.instance;

        match evaluation.text_of(instance).names.find(root, keys).ok()? {
            (Target::Item(item @ (Item::Local(_) | Item::Variable(_))), taken) => {
                Some((instance, item, taken))
            }
            (Target::Item(Item::Call(index)), mut taken) => {
                let call = Item::CallKeys(index);
                let repeat = evaluation.repeat(instance, call);
                let mut range = evaluation.tree.decided(instance, call)?;
                let called = if repeat.has_keys() {
                    let key = super::frame::plain_key(keys.get(taken)?, repeat).ok()??;
                    taken += 1;
                    evaluation
                        .tree
                        .find(call, range, &instance_key(&key).ok()?)?
                } else {
                    range.next()?
                };

                let output = evaluation
                    .text_of(called)
                    .names
                    .output(keys.get(taken)?.as_str()?)?;
                Some((called, output, taken + 1))
            }
            _ => None,
        }
    }

    /// Returns the expression that gives an item its value. A variable of the root has none.
    fn definition(&self, instance: usize, item: Item) -> Option<(&'a Expression, Owner)> {
        let text = self.evaluation.text_of(instance);
        let own = Owner {
            instance,
            item,
            key: None,
        };

        match item {
            Item::Local(index) => Some((&text.locals[index], own)),
            Item::Output(index) => Some((&text.outputs[index].value, own)),
            Item::Variable(index) => {
                let called = &self.evaluation.tree.instances[instance];
                let (_, call) = self.evaluation.configuration().call_of(called.module)?;
                let argument = call.arguments.get(&text.variables[index].name)?;
                Some((&argument.value, called.caller.clone()?))
            }
            _ => None,
        }
    }

    fn value(&self, place: Place<'_>, expr: &Expr) -> Option<Value> {
        let frame = Frame::new(self.evaluation, place.owner.clone());
        evaluate_part(place.whole, expr, &frame).ok()
    }

    /// Adds the entry of a value that `keys` lead to, unless it is secret or unknown.
    fn add_if_plain(&mut self, value: Option<Value>, keys: &[String]) -> bool {
        let entry = keys.iter().fold(value, |value, key| {
            crate::expression::access::index(&value?, &key.as_str().into()).ok()
        });
        let Some(mut data) = entry.and_then(plain) else {
            return false;
        };

        self.remove_skipped(&mut data);
        self.parts
            .extend(pravo_model::json::to_plain(&data).map(|it| it.to_string()));
        true
    }

    fn remove_skipped(&self, data: &mut Data) {
        match data {
            Data::List(items) => items.iter_mut().for_each(|it| self.remove_skipped(it)),
            Data::Map(entries) => {
                entries.retain(|name, _| !self.skipped.contains(name));
                entries.values_mut().for_each(|it| self.remove_skipped(it));
            }
            _ => {}
        }
    }
}

fn is_plain(value: &Value) -> bool {
    value.all_marks().is_empty() && !value.is_unknown()
}

fn plain(value: Value) -> Option<Data> {
    if !is_plain(&value) {
        return None;
    }
    to_plain(&value).ok().filter(Data::is_wholly_known)
}

/// Returns the text of an expression without its operands.
fn own_text(kind: &Kind) -> String {
    match kind {
        Kind::Null => "null".to_owned(),
        Kind::Bool(value) => value.to_string(),
        Kind::Number(text)
        | Kind::Name(text)
        | Kind::Get(_, text)
        | Kind::Call { name: text, .. } => text.clone(),
        Kind::Template(parts) => template_text(parts),
        Kind::Unary(operator, _) => operator.to_string(),
        Kind::Binary(operator, ..) => (*operator).to_owned(),
        Kind::Tuple(items) => format!("[{}]", items.len()),
        Kind::Object(_) => "{}".to_owned(),
        Kind::Index(..) => "[]".to_owned(),
        Kind::Splat(..) | Kind::Element => "[*]".to_owned(),
        Kind::Conditional(..) => "?".to_owned(),
        Kind::For { head, groups, .. } => format!("for {} {groups}", head.value),
    }
}

fn template_text(parts: &[Part]) -> String {
    let text = |part: &Part| match part {
        Part::Text(text) => text.clone(),
        Part::Value(_) => "${}".to_owned(),
        Part::If(_, yes, no) => format!("%{{{}|{}}}", template_text(yes), template_text(no)),
        Part::For(_, body) => format!("%{{{}}}", template_text(body)),
    };
    parts.iter().map(text).collect()
}
