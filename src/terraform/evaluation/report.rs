//! Describes an evaluation for other programs: the results of its conditions, and the edges between
//! its blocks.

use super::Evaluation;
use super::frame::Frame;
use crate::module::condition::Condition;
use crate::module::names::Item;
use crate::module::resource::Category;
use crate::program::graph::Symbol;
use pravo_model::Step;
use pravo_model::terraform::checks::{Check, Instance, Problem, Status};
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};

impl Evaluation {
    /// Returns the results of all conditions, by the objects that are filled in. It is for a folder
    /// whose plan has succeeded.
    pub fn check_results(&self) -> Vec<Check> {
        let mut blocks = BTreeMap::<Symbol, Vec<Instance>>::new();
        for (instance, item) in self.all_items() {
            if let Some(results) = self.results_in(instance, item) {
                let symbol = self.symbol(instance, item);
                blocks.entry(symbol).or_default().extend(results);
            }
        }

        let checks = blocks.into_iter().map(|(symbol, instances)| Check {
            address: self.static_address(symbol),
            status: instances
                .iter()
                .map(|it| it.status)
                .max()
                .unwrap_or_default(),
            instances,
        });
        checks.collect()
    }

    /// Returns the results of an item in one instance of its module, if it has conditions.
    fn results_in(&self, instance: usize, item: Item) -> Option<Vec<Instance>> {
        let text = self.text_of(instance);
        let module = self.name_in(instance, "", "").module();
        let address = || instance_address(self.describe(instance, item), &module, None);

        let conditions = match item {
            Item::Check(index) => &text.checks[index],
            Item::Output(index) => &text.outputs[index].preconditions,
            // A variable that fails its validation stops the plan.
            Item::Variable(index) if !text.variables[index].validations.is_empty() => {
                let is_known = self.item(instance, item).is_ok_and(|it| !it.has_unknown());
                return Some(vec![Instance {
                    address: address(),
                    status: if is_known {
                        Status::Pass
                    } else {
                        Status::Unknown
                    },
                    problems: Vec::new(),
                }]);
            }
            Item::Resource(index) => {
                let resource = &text.resources[index];
                resource.conditions().next()?;

                let nodes = self.tree.decided(instance, Item::ResourceKeys(index));
                let results = nodes.unwrap_or_default().map(|node| {
                    let name = self.name_of(node);
                    let address = instance_address(name.to_string(), &module, name.key);
                    result(address, resource.conditions(), &Frame::of_node(self, node))
                });
                return Some(results.collect());
            }
            _ => return None,
        };

        let frame = Frame::of_item(self, instance, item);
        (!conditions.is_empty()).then(|| vec![result(address(), conditions, &frame)])
    }

    fn static_address(&self, symbol: Symbol) -> Value {
        let text = self.configuration().text(symbol.module);
        let own = text.names.describe(symbol.item);
        let mut address = json!({
            "kind": match symbol.item {
                Item::Check(_) => "check",
                Item::Output(_) => "output_value",
                Item::Variable(_) => "var",
                _ => "resource",
            },
            "name": own.rsplit('.').next(),
            "to_display": self.block_name(symbol),
        });

        if let Item::Resource(index) = symbol.item {
            let resource = &text.resources[index];
            address["type"] = json!(resource.kind);
            address["mode"] = json!(match resource.category {
                Category::Managed => "managed",
                Category::Data | Category::RemoteState => "data",
                Category::Ephemeral => "ephemeral",
            });
        }
        if let Some(module) = self.module_prefix(symbol).strip_suffix('.') {
            address["module"] = json!(module);
        }
        address
    }

    /// Returns each block of a resource or data source, with the blocks that it depends on.
    pub fn block_edges(&self) -> BTreeMap<String, BTreeSet<String>> {
        let graph = &self.program.graph;
        let is_resource = |symbol: &Symbol| matches!(symbol.item, Item::Resource(_));

        let blocks = graph
            .order
            .iter()
            .copied()
            .filter(is_resource)
            .map(|block| {
                // The way leads on through the keys of calls.
                let mut reached = BTreeSet::new();
                let mut waiting = vec![block];
                while let Some(next) = waiting.pop() {
                    let found = graph.reach(next).iter().map(|it| it.block);
                    waiting.extend(found.filter(|it| reached.insert(*it) && !is_resource(it)));
                }

                let used = reached.into_iter().filter(is_resource);
                (
                    self.block_name(block),
                    used.map(|it| self.block_name(it)).collect(),
                )
            });
        blocks.collect()
    }

    fn block_name(&self, symbol: Symbol) -> String {
        let names = &self.configuration().text(symbol.module).names;
        self.module_prefix(symbol) + names.describe(symbol.item)
    }

    fn module_prefix(&self, symbol: Symbol) -> String {
        let path = &self.configuration().modules[symbol.module].path;
        path.iter().map(|call| format!("module.{call}.")).collect()
    }
}

fn instance_address(name: String, module: &str, key: Option<Step>) -> Value {
    let mut address = json!({ "to_display": name });
    if !module.is_empty() {
        address["module"] = json!(module);
    }
    match key {
        Some(Step::Index(index)) => address["instance_key"] = json!(index),
        Some(Step::Field(key)) => address["instance_key"] = json!(key),
        None => {}
    }
    address
}

fn result<'a>(
    address: Value,
    conditions: impl IntoIterator<Item = &'a Condition>,
    frame: &Frame<'_>,
) -> Instance {
    let mut instance = Instance {
        address,
        status: Status::Pass,
        problems: Vec::new(),
    };
    for condition in conditions {
        let (status, message) = condition.result(frame);
        instance.status = instance.status.max(status);
        instance
            .problems
            .extend(message.map(|message| Problem { message }));
    }
    instance
}
