//! Decides what becomes of a record whose address is no longer declared: the rules of `moved` and
//! `removed`, and the moves that adding or removing `count` implies.

use crate::configuration::Configuration;
use crate::error::{Error, Result};
use crate::module::resource::{Lifecycle, Repeat};
use crate::module::statement::{Segment, constant_address};
use crate::source::Source;
use crate::syntax::Expression;
use pravo_model::terraform::InstanceName;
use pravo_model::{Address, Mode, Position, RecordedLifecycle, Step};
use serde::{Deserialize, Serialize};
use std::cmp::Reverse;
use std::collections::HashMap;

/// The rules of a folder for its records. All maps are by addresses without keys.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Moves {
    /// The `moved` blocks, by their `from`.
    moved: HashMap<String, Vec<Rule>>,
    /// The value of `destroy` in each `removed` block.
    removed: HashMap<String, bool>,
    /// The resources, data sources and calls.
    blocks: HashMap<String, Declared>,
    /// The `provider_meta` of each resource and data source that has one, as JSON. It is here
    /// because it also holds for an instance that its block no longer declares.
    provider_metas: HashMap<String, String>,
    /// The `action_trigger` of each resource that has one for its destroy.
    #[serde(default)]
    destroy_triggers: HashMap<String, Position>,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Rule {
    /// The module with its block, and its index among the `moved` blocks there.
    pub(crate) place: (usize, usize),
    /// The number of calls that lead to that module. The rule holds in each of its instances.
    depth: usize,
    from: Vec<Segment>,
    to: Vec<Segment>,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
struct Declared {
    repetition: Repetition,
    /// The key that a single instance had before, and the one that it gets.
    implied_move: Option<(Option<Step>, Option<Step>)>,
    /// The paths of calls by which `moved` blocks name one of its instances. In those instances of
    /// its module, such a block takes the place of the implied move.
    #[serde(default)]
    named_through: Vec<Vec<Segment>>,
    /// The settings for an instance that it no longer has, unless they depend on the instance.
    lifecycle: Option<RecordedLifecycle>,
}

/// The argument that says which instances a block has.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
enum Repetition {
    Once,
    Enabled,
    Count,
    ForEach,
}

/// The future of a record.
pub struct Fate {
    /// Its address after all moves, which may be the same and need not be declared.
    pub address: Address,
    /// The settings that decide about its object if that address is not declared. Without any,
    /// those in the record do.
    pub lifecycle: Option<RecordedLifecycle>,
}

impl Moves {
    pub(crate) fn of(configuration: &Configuration) -> Result<Self> {
        let mut moves = Self::default();
        for (module, called) in configuration.modules.iter().enumerate() {
            let prefix = called.prefix();
            for resource in &called.text.resources {
                let lifecycle = lifecycle_of(configuration, module, &resource.lifecycle);
                let block = format!("{prefix}{resource}");
                if let Some(meta) = called
                    .text
                    .provider_metas
                    .get(&resource.provider.name.provider)
                {
                    moves.provider_metas.insert(block.clone(), meta.clone());
                }
                if let Some(trigger) = resource
                    .lifecycle
                    .action_triggers
                    .iter()
                    .find(|it| it.on_destroy)
                {
                    moves
                        .destroy_triggers
                        .insert(block.clone(), trigger.span.start());
                }
                moves.declare(block, &resource.repeat, lifecycle);
            }
            for call in &called.text.calls {
                moves.declare(format!("{prefix}module.{}", call.name), &call.repeat, None);
            }
        }

        for (module, called) in configuration.modules.iter().enumerate() {
            for removed in &called.text.removed {
                let block = called.prefix() + &without_keys(&removed.from);
                if moves.blocks.contains_key(&block) {
                    return Err(removed
                        .span
                        .invalid(format!("{block} is still declared"))
                        .with_help("delete its block, or this one"));
                }
                let destroys = removed
                    .destroy
                    .unwrap_or(configuration.rules().removed_destroys);
                *moves.removed.entry(block).or_insert(true) &= destroys;
            }

            let mut sources = HashMap::new();
            for (index, moved) in called.text.moved.iter().enumerate() {
                let rule = Rule {
                    place: (module, index),
                    depth: called.path.len(),
                    from: moved.from.clone(),
                    to: moved.to.clone(),
                };
                let source = sources.entry((&moved.to, rule.keeps_key()));
                if *source.or_insert(&moved.from) != &moved.from {
                    let message = "another moved block takes another object to the same address";
                    return Err(moved.span.invalid(message));
                }
                moves
                    .add(&called.prefix(), rule)
                    .map_err(|error| error.at(moved.span.clone()))?;
            }
        }
        Ok(moves)
    }

    fn declare(&mut self, block: String, repeat: &Repeat, lifecycle: Option<RecordedLifecycle>) {
        let first = Some(Step::Index(0));
        let (repetition, implied_move) = match repeat {
            Repeat::Once => (Repetition::Once, Some((first, None))),
            Repeat::Enabled(_) => (Repetition::Enabled, Some((first, None))),
            Repeat::Count(_) => (Repetition::Count, Some((None, first))),
            Repeat::ForEach(_) => (Repetition::ForEach, None),
        };
        self.blocks.insert(
            block,
            Declared {
                repetition,
                implied_move,
                named_through: Vec::new(),
                lifecycle,
            },
        );
    }

    fn add(&mut self, prefix: &str, rule: Rule) -> Result<()> {
        for address in [&rule.from, &rule.to] {
            if !rule.keeps_key()
                && let Some((_, calls)) = address.split_last()
                && let Some(block) = self
                    .blocks
                    .get_mut(&(prefix.to_owned() + &without_keys(address)))
            {
                block.named_through.push(calls.to_vec());
            }
        }

        if self.leads_back(prefix, &rule) {
            return Err(Error::new(
                crate::codes::CYCLE,
                "the moved blocks lead back to where this one starts",
            ));
        }

        let others = self
            .moved
            .entry(prefix.to_owned() + &without_keys(&rule.from))
            .or_default();
        if others.iter().any(|it| {
            it.from == rule.from && it.keeps_key() == rule.keeps_key() && it.to != rule.to
        }) {
            return Err(Error::invalid(
                "another moved block takes the same object elsewhere",
            ));
        }
        others.push(rule);
        Ok(())
    }

    /// Returns true if the rules so far, which have no cycle, would get one with this rule.
    fn leads_back(&self, prefix: &str, rule: &Rule) -> bool {
        let next = |last: &&Rule| {
            let others = self
                .moved
                .get(&(prefix.to_owned() + &without_keys(&last.to)))?;
            others
                .iter()
                .find(|it| it.from == last.to && it.keeps_key() == rule.keeps_key())
        };
        std::iter::successors(Some(rule), next).any(|it| it.to == rule.from)
    }

    /// Returns the indexes of the keys in a path, if it leads to a declared block or call.
    pub fn keys_in(&self, path: &[Step]) -> Option<Vec<usize>> {
        self.keys_from(path, 0, "")
    }

    fn keys_from(&self, path: &[Step], start: usize, prefix: &str) -> Option<Vec<usize>> {
        let word = |at: usize| match path.get(at)? {
            Step::Field(name) => Some(name.as_str()),
            Step::Index(_) => None,
        };
        let end = start + if word(start)? == "data" { 3 } else { 2 };
        let words = (start..end).map(word).collect::<Option<Vec<_>>>()?;
        let block = format!("{prefix}{}", words.join("."));

        let has_keys = matches!(
            self.blocks.get(&block)?.repetition,
            Repetition::Count | Repetition::ForEach
        );
        let mut keys = Vec::from_iter(Some(end).filter(|it| has_keys && *it < path.len()));
        let mut next = end + keys.len();
        next += usize::from(word(next) == Some("$"));
        if next < path.len() {
            keys.extend(self.keys_from(path, next, &(block + "."))?);
        }
        Some(keys)
    }

    /// Returns the future of the resource that is recorded under a name.
    pub fn fate(&self, name: &InstanceName) -> Fate {
        let mut address = self.after_moves(name);
        while self.make_implied_move(&mut address) {}

        let mut lifecycle = None;
        for end in 0..address.len() {
            let block = without_keys(&address[..=end]);
            if let Some(destroy) = self.removed.get(&block) {
                lifecycle = Some(RecordedLifecycle {
                    forget: !destroy,
                    ..RecordedLifecycle::default()
                });
            }

            if let Some(declared) = self.blocks.get(&block)
                && !address[end].is_module()
            {
                lifecycle = declared.lifecycle;
            }
        }
        Fate {
            address: record_address(&address),
            lifecycle,
        }
    }

    /// Returns the trigger that destroying an instance would fire, also after a lowered `count`.
    pub fn destroy_trigger(&self, name: &InstanceName) -> Option<&Position> {
        if self.destroy_triggers.is_empty() {
            return None;
        }
        self.destroy_triggers
            .get(&without_keys(&self.after_moves(name)))
    }

    /// Returns the address that the last of the `moved` blocks gives a resource. An implied move
    /// may lead to such a block.
    fn after_moves(&self, name: &InstanceName) -> Vec<Segment> {
        let mut moved = segments(name);
        let (mut address, mut used) = (moved.clone(), Vec::new());
        loop {
            if let Some(rule) = self.rule_for(&address, &used) {
                rule.apply(&mut address);
                used.push(rule.place);
                moved.clone_from(&address);
            } else if !self.make_implied_move(&mut address) {
                return moved;
            }
        }
    }

    /// Makes the outermost implied move of an address. Returns false if it has none.
    fn make_implied_move(&self, address: &mut [Segment]) -> bool {
        for end in 0..address.len() {
            let (calls, key) = (&address[..end], &address[end].key);
            if let Some(declared) = self.blocks.get(&without_keys(&address[..=end]))
                && let Some((old, new)) = &declared.implied_move
                && key == old
                && !declared.named_through.iter().any(|it| calls.ends_with(it))
            {
                address[end].key.clone_from(new);
                return true;
            }
        }
        false
    }

    /// Says why a recorded resource is not declared, unless its block is simply gone.
    /// `has_resources` returns true for the instance of a module in which any is declared.
    pub fn why_undeclared(
        &self,
        name: &InstanceName,
        has_resources: &dyn Fn(&Address) -> bool,
    ) -> Option<String> {
        let address = self.after_moves(name);
        let Some(block) = self.blocks.get(&without_keys(&address)) else {
            return (address != segments(name)).then(|| {
                let target = instance_name(&address);
                format!("it has moved to {target}, which is not in the configuration")
            });
        };

        for end in 1..address.len() {
            let call = &address[..end];
            let repetition = self.blocks.get(&without_keys(call))?.repetition;
            let may_be_gone = repetition != Repetition::Once || call[end - 1].key.is_some();
            if may_be_gone && !has_resources(&record_address(call)) {
                return Some(format!("{} has no resources any more", instance_name(call)));
            }
        }

        Some(match (block.repetition, &address.last()?.key) {
            (Repetition::Count, Some(Step::Index(index))) => {
                format!("the index {index} is out of range for count")
            }
            (Repetition::ForEach, Some(Step::Field(key))) => {
                format!("the key {key:?} is not in for_each")
            }
            (Repetition::Count, None) if self.make_implied_move(&mut address.clone()) => {
                "count is 0".to_owned()
            }
            (Repetition::Count, _) => "its block has count now".to_owned(),
            (Repetition::ForEach, _) => "its block has for_each now".to_owned(),
            (_, Some(_)) => "its block has no count or for_each any more".to_owned(),
            (Repetition::Enabled, None) => "enabled is false".to_owned(),
            (Repetition::Once, None) => return None,
        })
    }

    /// Returns true if a managed resource has a block, whatever its keys are.
    pub fn has_block(&self, name: &InstanceName) -> bool {
        self.blocks.contains_key(&without_keys(&segments(name)))
    }

    /// Returns the `provider_meta` that goes with the requests about an instance, as JSON.
    pub fn provider_meta(&self, address: &Address, mode: Mode, type_name: &str) -> Option<&str> {
        if self.provider_metas.is_empty() {
            return None;
        }

        let mut path = segments(&InstanceName::parse(address, mode, type_name)?);
        if mode == Mode::Data {
            path.last_mut()?.kind = format!("data.{type_name}");
        }
        Some(self.provider_metas.get(&without_keys(&path))?)
    }

    /// Returns a rule that would move an instance away.
    pub(crate) fn rule_moving(&self, name: &InstanceName) -> Option<&Rule> {
        if self.moved.is_empty() {
            return None;
        }
        self.rule_for(&segments(name), &[])
    }

    /// Returns the most specific rule for an address, among those that are not used yet.
    fn rule_for(&self, address: &[Segment], used: &[(usize, usize)]) -> Option<&Rule> {
        let candidates = (1..=address.len())
            .filter_map(|length| self.moved.get(&without_keys(&address[..length])));
        let fitting = candidates
            .flatten()
            .filter(|rule| rule.fits(address) && !used.contains(&rule.place));
        fitting.min_by_key(|rule| (Reverse(rule.depth + rule.from.len()), rule.keeps_key()))
    }
}

impl Rule {
    /// Returns true if it moves a whole block, whose instances keep their keys.
    fn keeps_key(&self) -> bool {
        self.from
            .last()
            .into_iter()
            .chain(self.to.last())
            .all(|it| it.key.is_none())
    }

    /// Compares the keys of an address whose names are those of `from`.
    fn fits(&self, address: &[Segment]) -> bool {
        let compared = self.from.len() - usize::from(self.keeps_key());
        address[self.depth..].starts_with(&self.from[..compared])
    }

    fn apply(&self, address: &mut Vec<Segment>) {
        let old = self.depth..self.depth + self.from.len();
        let mut new = self.to.clone();
        if self.keeps_key()
            && let Some(last) = new.last_mut()
        {
            last.key = address[old.end - 1].key.clone();
        }
        address.splice(old, new);
    }
}

/// Returns the settings that hold for all instances of a block. If `prevent_destroy` may differ
/// between them, their records decide.
fn lifecycle_of(
    configuration: &Configuration,
    module: usize,
    written: &Lifecycle,
) -> Option<RecordedLifecycle> {
    let is_protected = match &written.prevent_destroy {
        Some(flag) => configuration.constant_flag(module, flag),
        None => Some(false),
    };
    (is_protected.is_some() || written.forgets).then(|| RecordedLifecycle {
        prevent_destroy: is_protected.unwrap_or(false),
        create_before_destroy: written.create_before_destroy,
        forget: written.forgets,
    })
}

pub(crate) fn without_keys(address: &[Segment]) -> String {
    Vec::from_iter(address.iter().map(Segment::block)).join(".")
}

pub(crate) fn segments(name: &InstanceName) -> Vec<Segment> {
    let calls = name.modules.iter().cloned().map(|(name, key)| Segment {
        kind: "module".to_owned(),
        name,
        key,
    });
    calls
        .chain([Segment {
            kind: name.kind.clone(),
            name: name.name.clone(),
            key: name.key.clone(),
        }])
        .collect()
}

/// Returns the address of a record, or the one that the records of a module begin with.
pub(crate) fn record_address(address: &[Segment]) -> Address {
    match address {
        [] => Address::from_steps(&[]),
        _ => instance_name(address).record_address(),
    }
}

/// Returns the name of a resource or a call. The address must not be empty.
fn instance_name(address: &[Segment]) -> InstanceName {
    let (last, calls) = address.split_last().expect("an address has a segment");
    let (mode, kind) = match last.kind.strip_prefix("data.") {
        Some(kind) => (Mode::Data, kind),
        None => (Mode::Managed, last.kind.as_str()),
    };

    InstanceName {
        modules: calls
            .iter()
            .map(|it| (it.name.clone(), it.key.clone()))
            .collect(),
        mode,
        kind: kind.to_owned(),
        name: last.name.clone(),
        key: last.key.clone(),
    }
}

/// Reads an address in Terraform's spelling, such as `module.site["eu"].aws_vpc.main`.
pub fn parse_address(text: &str) -> Option<Address> {
    let expression = Expression::parse(&Source::new("", text)).ok()?;
    Some(record_address(&constant_address(&expression).ok()?))
}
