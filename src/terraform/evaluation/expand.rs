//! Finds the instances of all blocks, from `count`, `for_each` and `enabled`.
//!
//! Nothing is guessed. A block whose keys wait for a node is undecided, and so is one whose keys
//! fail while a node that they read has no object.

use super::Evaluation;
use super::frame::Owner;
use super::tree::{Expansion, ModuleInstance, NodeInstance, ProviderInstance, Tree, Undecided};
use crate::configuration::ROOT;
use crate::convert::require;
use crate::error::{Error, Errors, Result};
use crate::limits::MAX_INSTANCES;
use crate::module::names::Item;
use crate::module::resource::Repeat;
use crate::source::Span;
use crate::value::Value;
use pravo_model::terraform::ProviderName;
use pravo_model::{Address, Step, Type};
use std::ops::Range;
use std::sync::Arc;

/// The keys of a block's instances, in order. The one instance of a plain block has none.
type Keys = Vec<Option<Step>>;

impl Evaluation {
    /// Builds the tree anew. Blocks are taken in the order of their edges, so each reads only
    /// blocks that have their instances already.
    pub(super) fn expand(&mut self) -> Errors {
        let program = Arc::clone(&self.program);
        self.cells.clear();
        self.found = Default::default();
        self.tree = Tree {
            instances: vec![ModuleInstance::default()],
            by_module: vec![Vec::new(); program.configuration.modules.len()],
            ..Tree::default()
        };
        self.tree.by_module[ROOT].push(ROOT);

        let mut errors = Errors::default();
        for symbol in &program.graph.order {
            if let Item::ResourceKeys(_) | Item::CallKeys(_) = symbol.item {
                for instance in self.tree.by_module[symbol.module].clone() {
                    let expansion = match self.keys(instance, symbol.item) {
                        Ok(Some(keys)) => {
                            Expansion::Decided(self.add_instances(instance, symbol.item, keys))
                        }
                        Err(error) if self.may_be_expected(&error) => self.leave_undecided(
                            instance,
                            symbol.item,
                            None,
                            &mut Errors::default(),
                        ),
                        other => {
                            self.leave_undecided(instance, symbol.item, other.err(), &mut errors)
                        }
                    };
                    self.tree
                        .expansions
                        .insert((instance, symbol.item), expansion);
                }
            }
        }

        for block in 0..program.providers.len() {
            errors.keep(self.expand_provider(block));
        }
        errors
    }

    /// Returns the keys of a block, if they are known.
    fn keys(&self, instance: usize, item: Item) -> Result<Option<Keys>> {
        if self.overridden(instance).is_some() {
            return Ok(Some(Vec::new()));
        }

        let keys = match self.repeat(instance, item) {
            Repeat::Once => Ok(Some(vec![None])),
            Repeat::Enabled(_) => enabled_keys(&self.item(instance, item)?),
            Repeat::Count(_) => count_keys(&self.item(instance, item)?),
            Repeat::ForEach(_) => each_keys(&self.item(instance, item)?),
        }?;
        if self.is_validating() {
            return Ok(Some(vec![None]));
        }

        check_count(
            self.tree.nodes.len() + self.tree.instances.len() + keys.as_ref().map_or(0, Vec::len),
        )?;
        if let Item::ResourceKeys(resource) = item
            && !self.are_imports_decided(instance, resource)?
        {
            return Ok(None);
        }
        Ok(keys)
    }

    fn add_instances(&mut self, instance: usize, item: Item, keys: Keys) -> Range<usize> {
        let count = keys.len();
        for key in keys {
            match item {
                Item::CallKeys(call) => self.add_module(instance, call, key),
                Item::ResourceKeys(resource) => {
                    let address = self.address_of(instance, resource, key.clone());
                    self.tree
                        .by_address
                        .insert(address.clone(), self.tree.nodes.len());
                    self.tree.nodes.push(NodeInstance {
                        instance,
                        resource,
                        key,
                        address,
                    });
                }
                _ => {}
            }
        }

        let end = match item {
            Item::CallKeys(_) => self.tree.instances.len(),
            _ => self.tree.nodes.len(),
        };
        end - count..end
    }

    fn add_module(&mut self, instance: usize, call: usize, key: Option<Step>) {
        let parent = &self.tree.instances[instance];
        let module = self.configuration().modules[parent.module].children[call];
        let mut path = parent.path.clone();
        path.push((self.text_of(instance).calls[call].name.clone(), key.clone()));

        let caller = Some(Owner {
            instance,
            item: Item::CallKeys(call),
            key,
        });
        self.tree.by_module[module].push(self.tree.instances.len());
        self.tree.instances.push(ModuleInstance {
            module,
            caller,
            path,
        });
    }

    /// Records that the keys of a block are unknown. That is an error if no missing object could
    /// decide them.
    fn leave_undecided(
        &mut self,
        instance: usize,
        item: Item,
        mut failure: Option<Error>,
        errors: &mut Errors,
    ) -> Expansion {
        let edges = self.edges_of_keys(instance, item);
        let unread = edges.nodes.iter().filter(|it| self.is_read_later(**it));
        let before_reads = unread.filter_map(|it| self.awaited_resources(*it));
        let before_reads = Vec::from_iter(before_reads.flatten());

        let mut waits_for = [&edges.nodes[..], &before_reads].concat();
        waits_for.retain(|node| self.resource_of(*node).category.has_record());
        waits_for.extend(
            edges
                .undecided
                .iter()
                .flat_map(|it| &self.tree.undecided[*it].waits_for),
        );
        waits_for.sort_unstable();
        waits_for.dedup();

        let mut awaited_states = edges.nodes.to_vec();
        awaited_states.retain(|node| self.has_unknown_outputs(*node));
        for block in &edges.undecided {
            awaited_states.extend(&self.tree.undecided[*block].awaited_states);
        }
        awaited_states.sort_unstable();
        awaited_states.dedup();

        let objects: Option<Vec<&Value>> = waits_for
            .iter()
            .map(|it| self.objects.get(&self.tree.nodes[*it].address))
            .collect();
        let (address, span) = self.place_of_keys(instance, item);
        let waits_for_caller = edges.inputs.iter().any(|it| self.input(*it).has_unknown())
            || !self.reads_states && edges.nodes.iter().any(|it| self.is_remote_state(*it));
        if let Some(error) = failure.take_if(|_| self.is_validating()) {
            errors.add(
                error
                    .inside(|| self.describe(instance, item))
                    .at(span.clone()),
            );
        } else if let Some(objects) = objects
            && edges.undecided.is_empty()
            && !waits_for_caller
        {
            let is_hopeless = || {
                !objects.iter().any(|it| it.has_unknown())
                    && awaited_states.is_empty()
                    && before_reads.is_empty()
                    && (self.configuration().is_called()
                        || self.configuration().require_values().is_ok())
            };
            if let Some(error) = failure.or_else(|| is_hopeless().then(never_known)) {
                errors.add(
                    error
                        .inside(|| self.describe(instance, item))
                        .at(span.clone()),
                );
            }
        }

        self.tree.undecided.push(Undecided {
            address,
            position: span.start(),
            waits_for,
            awaited_states,
            edges,
            ephemerals: Vec::new(),
            triggers: Vec::new(),
        });
        Expansion::Undecided(self.tree.undecided.len() - 1)
    }

    /// Returns the address of a block, and its `count`, `for_each` or `enabled` expression.
    fn place_of_keys(&self, instance: usize, item: Item) -> (Address, Span) {
        let text = self.text_of(instance);
        let (address, header) = match item {
            Item::ResourceKeys(index) => (
                self.address_of(instance, index, None),
                &text.resources[index].span,
            ),
            Item::CallKeys(index) => (
                self.name_in(instance, "module", &text.calls[index].name)
                    .record_address(),
                &text.calls[index].span,
            ),
            _ => unreachable!("only resources and calls are expanded"),
        };
        (
            address,
            self.repeat(instance, item)
                .expression()
                .map_or_else(|| header.clone(), |it| it.span()),
        )
    }

    fn expand_provider(&mut self, block: usize) -> Result<()> {
        let provider = &self.program.providers[block];
        let Some((symbol, span)) = &provider.written else {
            self.tree.providers.push(ProviderInstance {
                block,
                owner: None,
                key: provider.name.key(),
            });
            return Ok(());
        };

        for instance in self.tree.by_module[symbol.module].clone() {
            let mut keys = vec![None];
            if provider.has_keys {
                let known = each_keys(&self.item(instance, symbol.item)?)
                    .map_err(|error| error.at(span.clone()))?;
                if !self.is_validating() {
                    keys = known.ok_or_else(|| {
                        span.invalid("the for_each of a provider has to be known before a plan")
                    })?;
                }
            }

            for key in keys {
                let each = match &key {
                    Some(Step::Field(name)) => Some(name.clone()),
                    _ => None,
                };
                let name = ProviderName {
                    each,
                    ..provider.name.clone()
                };
                let owner = Some(Owner {
                    instance,
                    item: symbol.item,
                    key,
                });
                self.tree.providers.push(ProviderInstance {
                    block,
                    owner,
                    key: name.key(),
                });
            }
        }
        Ok(())
    }
}

fn enabled_keys(value: &Value) -> Result<Option<Keys>> {
    let flag = require(value, &Type::Bool).map_err(|error| error.about("enabled"))?;
    Ok(flag.as_bool().map(|is_on| vec![None; usize::from(is_on)]))
}

fn count_keys(value: &Value) -> Result<Option<Keys>> {
    let value = require(value, &Type::Number).map_err(|error| error.about("count"))?;
    let Some(number) = value.as_number() else {
        return Ok(None);
    };

    let count = number.to_i64().and_then(|it| usize::try_from(it).ok());
    let count =
        count.ok_or_else(|| Error::invalid("count: want a whole number that is not negative"))?;
    check_count(count)?;
    Ok(Some(
        (0..count).map(|index| Some(Step::Index(index))).collect(),
    ))
}

fn each_keys(value: &Value) -> Result<Option<Keys>> {
    if value.marks().sensitive {
        let error =
            Error::invalid("for_each can't be sensitive, because its keys are shown in addresses");
        return Err(error.with_help("if the keys are no secret, use nonsensitive"));
    }
    if value.is_null() || !(value.is_mapping() || value.is_set() || value.is_untyped()) {
        let error = value
            .instead_of("a map or a set of strings")
            .about("for_each");
        return Err(match value.items() {
            Some(items) => error.with_help(advice_for_each(items, value.is_set())),
            None => error,
        });
    }

    let key = |name: &str| Some(Step::Field(name.to_owned()));
    if let Some(entries) = value.entries() {
        return Ok(Some(entries.keys().map(|name| key(name)).collect()));
    }
    let Some(items) = value.items().filter(|_| !value.has_unknown()) else {
        return Ok(None);
    };

    let keys = items.iter().map(|item| {
        item.as_str().map(key).ok_or_else(|| {
            let error = item.instead_of("a string").about("an element of for_each");
            error.with_help(advice_for_each(items, value.is_set()))
        })
    });
    keys.collect::<Result<_>>().map(Some)
}

/// Says how to make of these elements what `for_each` accepts.
fn advice_for_each(items: &[Value], is_set: bool) -> &'static str {
    if items.iter().any(Value::is_mapping) {
        "give each element a key, as in { for it in LIST : it.name => it }"
    } else if items.iter().any(Value::is_sequence) && is_set {
        "give each element a key, as in { for it in SET : jsonencode(it) => it }"
    } else if items.iter().any(Value::is_sequence) {
        "give each element a key, as in { for index, it in LIST : index => it }"
    } else if items.iter().any(Value::is_null) {
        "leave out the nulls, as in toset(compact(LIST))"
    } else if items
        .iter()
        .all(|it| it.as_str().is_some() || it.is_unknown())
    {
        "convert it with toset"
    } else {
        "make strings of its elements, as in toset([for it in LIST : tostring(it)])"
    }
}

fn check_count(count: usize) -> Result<()> {
    if count > MAX_INSTANCES {
        return Err(Error::limit(format!(
            "a root may have at most {MAX_INSTANCES} instances"
        )));
    }
    Ok(())
}

fn never_known() -> Error {
    Error::invalid("no plan can know its instances")
        .with_help("do not make them depend on timestamp, uuid or bcrypt")
}
