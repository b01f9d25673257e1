//! The scope of the expressions in one instance of one block.

use super::Evaluation;
use super::cells::Cell;
use crate::codes;
use crate::configuration::ROOT;
use crate::convert::require;
use crate::dialect::Rules;
use crate::error::{Error, Result};
use crate::expression::references::Key;
use crate::expression::shared::PartId;
use crate::expression::trace::Trace;
use crate::expression::{Scope, Site, access};
use crate::host::Host;
use crate::module::names::{Item, Target};
use crate::module::resource::Repeat;
use crate::module::statement::instance_key;
use crate::value::{Marks, Value};
use pravo_model::{Step, Time, Type};

/// An item in the instance of a module. A resource or call is represented by the item for its
/// `count` or `for_each`.
#[derive(Clone, PartialEq, Eq, Hash)]
pub(super) struct Owner {
    pub(super) instance: usize,
    pub(super) item: Item,
    pub(super) key: Option<Step>,
}

pub(super) struct Frame<'a> {
    evaluation: &'a Evaluation,
    instance: usize,
    /// The owner of the expressions, unless they are typed into the console.
    owner: Option<Owner>,
    /// The node that `self` stands for.
    node: Option<usize>,
}

impl<'a> Frame<'a> {
    pub(super) fn new(evaluation: &'a Evaluation, owner: Owner) -> Self {
        Self {
            evaluation,
            instance: owner.instance,
            owner: Some(owner),
            node: None,
        }
    }

    pub(super) fn of_item(evaluation: &'a Evaluation, instance: usize, item: Item) -> Self {
        Self::new(
            evaluation,
            Owner {
                instance,
                item,
                key: None,
            },
        )
    }

    /// Returns the frame in which a condition of an item is evaluated. That of a resource is
    /// evaluated once for each of its nodes.
    pub(super) fn of_condition(
        evaluation: &'a Evaluation,
        instance: usize,
        item: Item,
        node: Option<usize>,
    ) -> Self {
        match node {
            Some(node) => Self::of_node(evaluation, node),
            None => Self::of_item(evaluation, instance, item),
        }
    }

    pub(super) fn of_node(evaluation: &'a Evaluation, node: usize) -> Self {
        Self {
            node: Some(node),
            ..Self::new(evaluation, evaluation.tree.nodes[node].owner())
        }
    }

    pub(super) fn of_console(evaluation: &'a Evaluation) -> Self {
        Self {
            evaluation,
            instance: ROOT,
            owner: None,
            node: None,
        }
    }

    /// Returns the instance of the module in which names are resolved.
    pub(super) fn instance(&self) -> usize {
        self.instance
    }

    /// Resolves `self`, `count` and `each`.
    fn resolve_own(&self, root: &str, keys: &[Key<'_>]) -> Option<Result<(Value, usize)>> {
        if root == "self" {
            return Some(self.evaluation.object(self.node?).map(|object| (object, 0)));
        }

        let owner = self.owner.as_ref()?;
        let name = keys.first()?.as_str()?;
        if self.evaluation.is_validating() {
            return Some(Ok((self.evaluation.any_key(owner, root, name)?, 1)));
        }

        let value = match (root, name, owner.key.as_ref()?) {
            ("count", "index", Step::Index(index)) => Ok((*index).into()),
            ("each", "key", Step::Field(key)) => Ok(key.as_str().into()),
            ("each", "value", Step::Field(_)) => self.evaluation.each_value(owner),
            _ => return None,
        };
        Some(value.map(|value| (value, 1)))
    }

    /// Resolves a resource or a call, with the keys after its name. Only the instance and the
    /// output that the keys select are computed. Also returns the number of keys that were used.
    fn resolve_block(
        &self,
        whole: Item,
        block_keys: Item,
        keys: &[Key<'_>],
    ) -> Result<(Value, usize)> {
        let evaluation = self.evaluation;
        let Some(mut range) = evaluation.tree.decided(self.instance, block_keys) else {
            return Ok((Value::unknown(Type::Dynamic), 0));
        };

        let repeat = evaluation.repeat(self.instance, block_keys);
        let (index, taken) = if repeat.has_keys() {
            let Some(key) = keys
                .first()
                .map(|it| plain_key(it, repeat))
                .transpose()?
                .flatten()
            else {
                return Ok((evaluation.item(self.instance, whole)?, 0));
            };
            let found = instance_key(&key)
                .ok()
                .and_then(|it| evaluation.tree.find(block_keys, range, &it));
            (
                found.ok_or_else(|| {
                    Error::new(
                        codes::UNDEFINED_FIELD,
                        format!("there is no instance {}", key.quoted()),
                    )
                })?,
                1,
            )
        } else {
            let Some(only) = range.next() else {
                return Ok((Value::null(Type::Dynamic), 0));
            };
            (only, 0)
        };

        match (whole, keys.get(taken).and_then(Key::as_str)) {
            (Item::Call(_), Some(name)) => Ok((self.output(index, name)?, taken + 1)),
            _ => Ok((evaluation.one_instance(block_keys, index)?, taken)),
        }
    }

    fn output(&self, instance: usize, name: &str) -> Result<Value> {
        let text = self.evaluation.text_of(instance);
        let Some(output) = text.names.output(name) else {
            let error = Error::new(
                codes::UNDEFINED_FIELD,
                format!("the module has no output {name}"),
            );
            return Err(error.suggesting(name, text.outputs.iter().map(|it| it.name.as_str())));
        };
        self.evaluation.item(instance, output)
    }
}

/// Converts a key to the type that the keys of a block have. Returns `None` if it is unknown or
/// marked.
pub(super) fn plain_key(key: &Key<'_>, repeat: &Repeat) -> Result<Option<Value>> {
    let key = match (key, repeat) {
        (Key::Name(name), Repeat::Count(_)) => {
            return Err(
                Error::invalid("this block has count, so it needs an index").with_help(format!(
                    "write [0].{name} for one instance, or [*].{name} for all"
                )),
            );
        }
        (Key::Name(name), _) => Value::from(*name),
        (Key::Value(value), Repeat::Count(_)) => require(value, &Type::Number)?,
        (Key::Value(value), _) => require(value, &Type::String)?,
    };
    Ok((!key.is_unknown() && key.marks().is_empty()).then_some(key))
}

impl Evaluation {
    /// Returns `each.value` for an instance. For a block without `for_each`, it returns the value
    /// that decides its instances.
    pub(super) fn each_value(&self, owner: &Owner) -> Result<Value> {
        let all = self.item(owner.instance, owner.item)?;
        match &owner.key {
            Some(Step::Field(key)) if all.is_set() => Ok(key.as_str().into()),
            Some(Step::Field(key)) => {
                let value = access::index(&all, &key.as_str().into());
                let value = value
                    .map_err(|error| error.about("for_each has changed since the plan").fatal())?;
                Ok(self.made_from(value, all))
            }
            _ => Ok(all),
        }
    }
}

impl Scope for Frame<'_> {
    fn host(&self) -> &dyn Host {
        &*self.evaluation.configuration().host
    }

    fn resolve(&self, root: &str, keys: &[Key<'_>]) -> Result<(Value, usize)> {
        if let Some(own) = self.resolve_own(root, keys) {
            return own;
        }

        let evaluation = self.evaluation;
        let may_be_of_test = self.instance == ROOT
            && self
                .owner
                .as_ref()
                .is_none_or(|it| matches!(it.item, Item::Provider(_)));
        if may_be_of_test && let Some(found) = evaluation.resolve_for_test(root, keys) {
            return found;
        }

        let (target, taken) = evaluation
            .text_of(self.instance)
            .names
            .find(root, keys)
            .map_err(Error::fatal)?;
        let own = self.owner.as_ref().map(|it| it.item);
        let is_validation = matches!(own, Some(Item::Variable(_)));
        let item = |item| evaluation.item(self.instance, item);

        // The rules of a variable still see the value that it is given.
        if evaluation.is_validating()
            && let Target::Item(read) = target
            && own != Some(read)
            && let Some(value) = evaluation.any_value(self.instance, read)
        {
            return Ok((value, taken));
        }

        let (value, further) = match target {
            Target::Item(whole @ Item::Resource(index)) => {
                self.resolve_block(whole, Item::ResourceKeys(index), &keys[taken..])?
            }
            Target::Item(whole @ Item::Call(index)) => {
                self.resolve_block(whole, Item::CallKeys(index), &keys[taken..])?
            }
            Target::Item(Item::Variable(index)) if is_validation => (item(Item::Given(index))?, 0),
            // A trace has to find the edges of both a plan and an apply.
            Target::Applying if evaluation.trace.is_some() => (Value::unknown(Type::Bool), 0),
            Target::Applying if evaluation.impure.is_some() => {
                (Value::from(true).marked(Marks::EPHEMERAL), 0)
            }
            _ => (
                evaluation.configuration().value_of(
                    evaluation.tree.instances[self.instance].module,
                    target,
                    item,
                )?,
                0,
            ),
        };
        Ok((value, taken + further))
    }

    fn doubt(&self, error: Error) -> Result<()> {
        self.evaluation.doubt(error)
    }

    fn call_provider(&self, provider: &str, function: &str, arguments: &[Value]) -> Result<Value> {
        let text = self.evaluation.text_of(self.instance);
        super::provider_functions::call(
            &self.evaluation.program,
            text,
            provider,
            function,
            arguments,
        )
    }

    fn once(&self, site: &Site, call: &dyn Fn() -> Result<Value>) -> Result<Option<Value>> {
        let Some(results) = &self.evaluation.impure else {
            return Ok(None);
        };
        let Some(owner) = &self.owner else {
            return call().map(Some);
        };

        let key = (owner.clone(), site.clone());
        if let Some(result) = results.borrow().get(&key) {
            return Ok(Some(result.clone()));
        }
        let result = call()?;
        results.borrow_mut().insert(key, result.clone());
        Ok(Some(result))
    }

    fn note_secrets(&self, value: &Value) {
        self.evaluation.seen_secrets.borrow_mut().note(value);
    }

    fn packs_otherwise(&self) -> bool {
        self.evaluation.packs_otherwise
    }

    fn has_key(&self) -> bool {
        self.owner.as_ref().is_some_and(|it| it.key.is_some())
    }

    fn shared(&self, part: PartId, compute: &mut dyn FnMut() -> Result<Value>) -> Result<Value> {
        match &self.owner {
            Some(owner) => self
                .evaluation
                .cells
                .get(Cell::Part(owner.instance, owner.item, part), compute),
            None => compute(),
        }
    }

    fn rules(&self) -> Rules {
        self.evaluation.configuration().rules()
    }

    fn plan_time(&self) -> Time {
        self.evaluation.configuration().inputs.plan_time
    }

    fn trace(&self) -> Option<&Trace> {
        self.evaluation.trace.as_ref()
    }
}
