//! Keeps one root from destroying an object that another imports, or creates under the same name.
//!
//! Within a state the planner sees both records. Across states only the previews together do.

use crate::error::Error;
use crate::plan::Planned;
use pravo_actors::codes;
use pravo_model::{Block, CommandHints, Data, Diagnostic, Mode, Name, Record, Syntax};
use pravo_plan::decide::naming::NameAttributes;
use pravo_plan::decide::same;
use pravo_plan::{Action, Change, Plan};
use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;

/// The objects that one root destroys, and those that it takes.
#[derive(Default)]
pub(super) struct HandoverObjects {
    syntax: Syntax,
    destroyed: Vec<Object>,
    /// The imports that no apply has confirmed yet.
    new_imports: Vec<Object>,
    /// The IDs of the imports that wait for an apply. One that is computed is `None`.
    waiting_imports: Vec<Option<String>>,
    /// The objects that it creates, by their type.
    created: HashMap<Name, Vec<Created>>,
    /// The records of earlier imports, by [`same::key`].
    earlier_imports: HashMap<String, Vec<Record>>,
}

/// An object that a root creates.
struct Created {
    address: String,
    values: Arc<Data>,
}

/// The created objects of each type that has been asked for, by their names.
type CreatedByName<'a> = BTreeMap<(Name, NameAttributes), HashMap<String, &'a Created>>;

/// The present object of a change.
struct Object {
    address: String,
    /// The name of its provider, without a namespace.
    provider: Option<String>,
    type_name: Name,
    schema: Arc<Block>,
    values: Arc<Data>,
    record: Option<Record>,
    is_deleted: bool,
}

impl HandoverObjects {
    pub(super) fn of(planned: &Planned) -> Result<Self, Error> {
        let plan = planned.as_document().plan();
        let run = &planned.run;
        let records = planned
            .context
            .wait(run.baseline.records(run.locker.state()))?;

        let mut objects = Self {
            syntax: plan.header.syntax,
            ..Self::default()
        };
        if !plan.postponed.open.is_empty() {
            objects.waiting_imports = run.call(|it| it.inspect(|root, _| root.import_ids()))?;
        }

        let mut given_up = BTreeSet::new();
        for change in plan.changes.iter().filter(|it| it.mode == Mode::Managed) {
            let record = records.get(change.moved_from().unwrap_or(&change.address));
            let object = || Object::of(plan, change, record.map(|it| &it.value));
            if change.destroys_object() {
                objects.destroyed.extend(object());
            }
            if let Some(after) = change.after.as_ref()
                && change.action == Action::Create
            {
                let created = Created {
                    values: Arc::clone(after),
                    address: plan.address_of(change),
                };
                objects
                    .created
                    .entry(change.type_name.clone())
                    .or_default()
                    .push(created);
            }
            if matches!(change.action, Action::Delete | Action::Forget) {
                given_up.insert(&change.address);
            } else if change.planned_import().is_some() {
                objects.new_imports.extend(object());
            }
        }

        for record in records.values().filter(|it| same::is_imported(it)) {
            if !record.is_from_tfstate() && !given_up.contains(&record.addr) {
                objects
                    .earlier_imports
                    .entry(same::key(record))
                    .or_default()
                    .push(record.value.clone());
            }
        }
        Ok(objects)
    }

    /// Returns an error for each object that this root destroys, and the root in `dir` takes.
    pub(super) fn conflicts_with(
        &self,
        other: &Self,
        dir: &str,
        command_hints: &CommandHints,
    ) -> Vec<Diagnostic> {
        let forget = format!(
            "have this root forget the object: with a removed block that says destroy = false, or \
             with {}",
            command_hints.quote("state rm")
        );
        let forget = forget.as_str();
        const ALONE: &str = "if the object is to go, apply this root first, with -only";

        let mut names = CreatedByName::new();
        let conflict = |destroyed: &Object| {
            let (reason, help) = if let Some(importer) = other.importer_of(destroyed) {
                (format!("imports its object as {importer}"), &[forget][..])
            } else if other.may_import_later(destroyed) {
                (
                    "has an import that waits, and may mean its object".into(),
                    &[forget, ALONE][..],
                )
            } else {
                let namesake = other.namesake_of(destroyed, &mut names)?;
                (
                    format!("creates {namesake} with the same name"),
                    &[forget, ALONE][..],
                )
            };

            let summary = format!(
                "{}: would be destroyed, but {dir} {reason}",
                destroyed.address
            );
            let error = Diagnostic::error(summary).with_code(codes::PROTECTED);
            Some(help.iter().fold(error, |error, it| error.with_help(*it)))
        };
        self.destroyed.iter().filter_map(conflict).collect()
    }

    fn may_import_later(&self, destroyed: &Object) -> bool {
        let imports = pravo_actors::WaitingImports::new(&self.waiting_imports);
        let record = destroyed.record.as_ref().filter(|_| destroyed.is_deleted);
        record.is_some_and(|it| imports.may_name(it, Some(&destroyed.schema)))
    }

    /// Returns the resource that gets the name of an object. Providers whose settings differ may
    /// still use one account.
    fn namesake_of<'a>(
        &'a self,
        destroyed: &Object,
        names: &mut CreatedByName<'a>,
    ) -> Option<&'a String> {
        let of_type = self.created.get(&destroyed.type_name)?.iter();
        let attributes = NameAttributes::of(&destroyed.schema, &destroyed.values)?;
        let named = of_type.filter_map(|it| Some((attributes.name_of(&it.values)?, it)));
        let by_name = names
            .entry((destroyed.type_name.clone(), attributes.clone()))
            .or_insert_with(|| named.collect());
        let created = *by_name.get(&attributes.name_of(&destroyed.values)?)?;
        destroyed.is_deleted.then_some(&created.address)
    }

    fn importer_of(&self, destroyed: &Object) -> Option<String> {
        if let Some(new) = self.new_imports.iter().find(|it| destroyed.may_be(it)) {
            return Some(new.address.clone());
        }

        let record = destroyed.record.as_ref()?;
        let twin = self
            .earlier_imports
            .get(&same::key(record))?
            .iter()
            .find(|it| {
                it.origin.type_name == record.origin.type_name
                    && same::has_same_provider_name(record, it)
                    && same::may_be_held_elsewhere(&destroyed.schema, record, it)
            })?;
        Some(
            self.syntax
                .address(&twin.addr, twin.mode, &twin.origin.type_name),
        )
    }
}

impl Object {
    fn of(plan: &Plan, change: &Change, record: Option<&Record>) -> Option<Self> {
        let provider = plan.providers.iter().find(|it| it.key == *change.provider);
        Some(Self {
            address: plan.address_of(change),
            provider: provider.and_then(|it| it.source.rsplit('/').next().map(str::to_owned)),
            type_name: change.type_name.clone(),
            schema: Arc::clone(&change.schema),
            values: change.before.clone()?,
            record: record.cloned(),
            is_deleted: change.action == Action::Delete,
        })
    }

    fn may_be(&self, imported: &Self) -> bool {
        if self.provider != imported.provider {
            return false;
        }
        if self.type_name == imported.type_name {
            return same::may_be_one_object(&self.schema, &self.values, &imported.values);
        }

        // An object may be imported as the type that succeeds its own.
        let id = same::distinctive_id(&self.values);
        self.is_deleted && id.is_some() && id == same::distinctive_id(&imported.values)
    }
}
