//! Reads the files of locals, arguments and outputs before an apply can overwrite them.
//!
//! Evaluation is lazy, so a local would otherwise be computed when its first reader is applied, and
//! could differ from what the plan has shown. A value that reads a changed object is dropped with
//! that object, and so does read its files again.

use super::Evaluation;
use crate::module::names::Item;
use crate::syntax::Expression;
use crate::value::Value;
use pravo_hcl::Kind;
use pravo_model::Step;
use rustc_hash::FxHashMap;

/// The calls that lead to the instance of a module, each with its key.
type ModulePath = Vec<(String, Option<Step>)>;

/// The values of the items that read files, by the path of their module's instance.
#[derive(Default)]
pub(super) struct FileValues(FxHashMap<ModulePath, FxHashMap<Item, Value>>);

impl Evaluation {
    /// Computes each item that reads a file. Its readers report any error.
    pub(super) fn read_files(&self) -> FileValues {
        let modules = 0..self.configuration().modules.len();
        let by_module = Vec::from_iter(modules.map(|it| self.items_with_files(it)));

        let mut values = FileValues::default();
        for (index, instance) in self.tree.instances.iter().enumerate() {
            for item in &by_module[instance.module] {
                if let Some(value) = self.item(index, *item).ok().filter(|it| !it.has_unknown()) {
                    let of_instance = values.0.entry(instance.path.clone()).or_default();
                    of_instance.insert(*item, value);
                }
            }
        }
        values
    }

    /// Returns the value that the apply has used for an item, in the evaluation that checks that
    /// apply. The file may be overwritten by now.
    pub(super) fn value_in_apply(&self, instance: usize, item: Item) -> Option<Value> {
        let path = &self.tree.instances[instance].path;
        self.files_of_apply.0.get(path)?.get(&item).cloned()
    }

    fn items_with_files(&self, module: usize) -> Vec<Item> {
        let text = self.configuration().text(module);
        let call = self.configuration().call_of(module).map(|(_, call)| call);

        let locals = text.locals.iter().enumerate();
        let locals = locals.map(|(at, it)| (Item::Local(at), Some(it)));
        let outputs = text.outputs.iter().enumerate();
        let outputs = outputs.map(|(at, it)| (Item::Output(at), Some(&it.value)));
        let arguments = text.variables.iter().enumerate().map(|(at, variable)| {
            let argument = call.and_then(|it| it.arguments.get(&variable.name));
            (Item::Given(at), argument.map(|it| &it.value))
        });
        let resources = text.resources.iter().enumerate();
        let resources = resources.map(|(at, it)| (Item::ResourceKeys(at), it.repeat.expression()));
        let calls = text.calls.iter().enumerate();
        let calls = calls.map(|(at, it)| (Item::CallKeys(at), it.repeat.expression()));

        let all = locals.chain(outputs).chain(arguments);
        all.chain(resources)
            .chain(calls)
            .filter(|(_, expression)| expression.is_some_and(may_read_file))
            .map(|(item, _)| item)
            .collect()
    }
}

/// Returns true if an expression calls a function such as `file`, `filemd5` or `templatefile`.
fn may_read_file(expression: &Expression) -> bool {
    let mut open = vec![&*expression.expr];
    while let Some(expr) = open.pop() {
        if let Kind::Call { name, .. } = &*expr.kind
            && (name.contains("file") || name.ends_with("templatestring"))
        {
            return true;
        }
        expr.kind.for_each_child(&mut |child| open.push(child));
    }
    false
}
