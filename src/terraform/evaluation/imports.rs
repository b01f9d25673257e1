//! Evaluates `import` blocks.

use super::Evaluation;
use super::frame::Frame;
use crate::convert::require;
use crate::data::to_plain;
use crate::error::{Error, Result};
use crate::expression::{Evaluator, pairs};
use crate::module::names::Item;
use crate::module::statement::{Import, Segment, instance_key};
use crate::moves::record_address;
use crate::program::graph::Symbol;
use crate::syntax::{Expression, is_identifier};
use crate::value::{Entries, Value};
use pravo_model::terraform::spelling;
use pravo_model::{Address, Data, Diagnostic, Mode, Step, Type};
use rustc_hash::{FxHashMap, FxHashSet};

/// The calls that lead to the module instance in which an address starts.
type Calls = [(String, Option<Step>)];

/// Returns the IDs of an import as an object, by their addresses. It is unknown if one of these is.
pub(super) fn ids(import: &Import, calls: &Calls, frame: &Frame<'_>) -> Result<Value> {
    let mut evaluator = Evaluator::new(Some(frame));
    let collection = match &import.for_each {
        Some(for_each) => evaluator.evaluate(for_each)?,
        None => Value::tuple([Value::null(Type::Dynamic)]),
    };
    if collection.has_unknown_shape() {
        return Ok(Value::unknown(Type::Dynamic));
    }

    let mut ids = Entries::new();
    let elements =
        pairs(&collection).map_err(|error| error.about("for_each").at(import.span.clone()))?;
    for (turn, (key, value)) in elements.into_iter().enumerate() {
        let each = Value::iterator(key, value).marked(collection.marks());
        let Some((address, id)) =
            evaluator.in_turn(turn, [("each", each)], |it| target(import, calls, it))?
        else {
            return Ok(Value::unknown(Type::Dynamic));
        };
        if ids.insert(address.to_string(), id).is_some() {
            let name = import.spell(address.as_str());
            return Err(import.span.invalid(format!("{name} is imported twice")));
        }
    }
    Ok(Value::object(ids))
}

/// Returns one address with its ID, if the address is known.
fn target<'a>(
    import: &'a Import,
    calls: &Calls,
    evaluator: &mut Evaluator<'a>,
) -> Result<Option<(Address, Value)>> {
    let mut segments = Vec::from_iter(calls.iter().cloned().map(|(name, key)| Segment {
        kind: "module".to_owned(),
        name,
        key,
    }));
    for Segment { kind, name, key } in &import.to {
        let key = key.as_ref().map(|it| evaluator.evaluate(it)).transpose()?;
        if key.as_ref().is_some_and(Value::is_unknown) {
            return Ok(None);
        }
        let key = key
            .as_ref()
            .map(instance_key)
            .transpose()
            .map_err(|error| error.at(import.span.clone()))?;
        segments.push(Segment {
            kind: kind.clone(),
            name: name.clone(),
            key,
        });
    }

    let id = checked_id(import, &evaluator.evaluate(&import.id)?)
        .map_err(|error| error.at(import.id.span()))?;
    Ok(Some((record_address(&segments), id)))
}

/// Converts the `id` or the `identity` of an import.
fn checked_id(import: &Import, value: &Value) -> Result<Value> {
    let id = if !import.is_by_identity {
        require(value, &Type::String)?
    } else if !value.is_null() && (value.is_mapping() || value.is_untyped()) {
        value.clone()
    } else {
        return Err(value.instead_of("an object"));
    };

    let marks = id.all_marks();
    if marks.sensitive || marks.ephemeral || id.as_str() == Some("") {
        return Err(Error::invalid(
            "an ID can't be empty, sensitive or ephemeral",
        ));
    }
    Ok(id)
}

impl Evaluation {
    /// Returns the ID under which a node is imported. It may be unknown, and is null without an
    /// import.
    ///
    /// # Errors
    /// Fails if the `import` block is wrong.
    pub fn import_id(&self, node: usize) -> Result<Data, Diagnostic> {
        for import in &self.linked_of(node).imports {
            let ids = self.ids_around(self.tree.nodes[node].instance, *import)?;
            let Some(ids) = ids.entries() else {
                return Ok(Data::Unknown);
            };
            if let Some(id) = ids.get(self.tree.nodes[node].address.as_str()) {
                return Ok(to_plain(id)?);
            }
        }
        Ok(Data::Null)
    }

    /// Evaluates an import in that instance of its module which is, or calls, this one.
    fn ids_around(&self, instance: usize, import: Symbol) -> Result<Value> {
        let mut callers = self.tree.ancestors(instance);
        let own = callers.find(|it| self.tree.instances[*it].module == import.module);
        self.item(
            own.expect("an import names only blocks at or below its module"),
            import.item,
        )
    }

    /// Returns true if it is known which instances of a resource are imported. Until then none is
    /// declared, or it would be created.
    pub(super) fn are_imports_decided(&self, instance: usize, resource: usize) -> Result<bool> {
        for import in
            &self.program.resources[self.tree.instances[instance].module][resource].imports
        {
            if self.ids_around(instance, *import)?.is_unknown() {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// Returns the nodes that are imported, and the IDs of the imports into undecided blocks. An ID
    /// that is not known is `None`.
    pub(super) fn imports(&self) -> Result<(FxHashSet<usize>, Vec<Option<String>>)> {
        if self.is_validating() {
            return Ok(Default::default());
        }

        let mut importers = FxHashMap::default();
        let mut waiting = Vec::new();
        let blocks = (0..self.tree.instances.len()).flat_map(|instance| {
            let imports = self.text_of(instance).imports.iter().enumerate();
            imports.map(move |(index, import)| (instance, index, import))
        });

        for (instance, index, import) in blocks {
            let ids = match self.item(instance, Item::Import(index)) {
                Err(error) if self.tree.undecided.is_empty() => return Err(error),
                other => other.ok(),
            };
            let Some(ids) = ids.as_ref().and_then(Value::entries) else {
                waiting.push(None);
                continue;
            };

            for (address, id) in ids {
                match self.tree.by_address.get(address.as_str()) {
                    // A caller may import to the same address as its module, and then wins.
                    Some(node) if importers.insert(*node, instance) != Some(instance) => {}
                    Some(_) => {
                        let name = import.spell(address);
                        return Err(import.span.invalid(format!("{name} is imported twice")));
                    }
                    None if self.may_appear(address) => {
                        waiting.push(id.as_str().map(str::to_owned));
                    }
                    None => {}
                }
            }
        }

        // A call whose instances are not known yet may import anything.
        let modules = &self.configuration().modules;
        if !self.tree.undecided.is_empty()
            && modules.iter().skip(1).any(|it| !it.text.imports.is_empty())
        {
            waiting.push(None);
        }
        Ok((importers.into_keys().collect(), waiting))
    }

    /// Fails if an import names an instance that its block does not have. A destroy imports
    /// nothing, so this is one of the checks that it skips.
    pub(super) fn check_import_targets(&self, instance: usize, index: usize) -> Result<()> {
        let ids = self.item(instance, Item::Import(index)).ok();
        let mut addresses = ids
            .iter()
            .filter_map(Value::entries)
            .flat_map(Entries::keys);
        let is_declared = |address: &String| {
            self.tree.by_address.contains_key(address.as_str()) || self.may_appear(address)
        };
        let Some(address) = addresses.find(|it| !is_declared(it)) else {
            return Ok(());
        };

        let import = &self.text_of(instance).imports[index];
        Err(import.span.invalid(format!(
            "the target of this import, {}, is not declared",
            import.spell(address)
        )))
    }

    /// Returns true if an address lies in a block whose instances are not known yet.
    fn may_appear(&self, address: &str) -> bool {
        let mut blocks = self.tree.undecided.iter();
        Address::parse(address).is_ok_and(|it| blocks.any(|block| it.is_in(block.address.as_str())))
    }
}

impl Import {
    /// Returns true if `-generate-config-out` can write the block that it imports to.
    pub(crate) fn can_generate_block(&self) -> bool {
        self.for_each.is_none() && self.own_target().is_some_and(|it| it.key.is_none())
    }

    /// Returns its target, if that is a resource of its own module.
    pub(crate) fn own_target(&self) -> Option<&Segment<Expression>> {
        match &self.to[..] {
            [target] if is_identifier(&target.kind) && !target.is_module() => Some(target),
            _ => None,
        }
    }

    /// Returns the address of one of its targets in Terraform's spelling.
    fn spell(&self, address: &str) -> String {
        let parts = Address::parse(address).ok().zip(self.to.last());
        parts.map_or_else(
            || address.to_owned(),
            |(address, last)| spelling(&address, Mode::Managed, &last.kind),
        )
    }
}
