//! Says what a saved plan may do, and when it must not be refused.

use super::text::{PARENT, Text};
use crate::RunError;
use crate::testing::World;
use crate::testing::estate::{address, text as named};
use crate::testing::mortal::Life;
use pravo_model::{Address, Attributes, Data, Mode, Record, Time};
use pravo_plan::{Action, Change, Plan, Refresh};
use pravo_spec::Ignored;
use pravo_store::{block_on, moves};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// The arguments of an object and the endpoint through which it was written, or `None` if there is
/// no such object.
pub(super) type Outcome = Option<[Option<Data>; 4]>;

pub(super) fn outcome_of(world: &World, name: &str) -> Outcome {
    let cloud = world.cloud.lock();
    let thing = cloud.things.get(&format!("id-{name}"))?;
    let [input, force, secret] = ["input", "force", "secret"].map(|it| thing.get(it).cloned());
    let secret = secret.filter(|_| name != PARENT);
    Some([input, force, secret, cloud.written_at.get(name).cloned()])
}

/// Returns the parts of the parent.
pub(super) fn parts(world: &World) -> Option<Data> {
    let cloud = world.cloud.lock();
    let parent = cloud.things.get(&format!("id-{PARENT}"))?;
    parent.get("secret").cloned()
}

/// A copy of the world in which a new plan has been applied.
pub(super) struct NewPlan {
    pub(super) world: World,
    /// The error that has stopped it.
    pub(super) error: Option<RunError>,
}

pub(super) fn is_of_condition(error: &RunError) -> bool {
    error.to_string().contains("a condition is false")
}

/// Makes a new plan of the same records, and applies it. What the saved plan has refreshed counts
/// as recorded, unless a later refresh is. Like the plan of a branch, it leaves alone the objects
/// that colleagues have `written` since.
pub(super) fn after_new_plan(
    world: &World,
    text: &Text,
    saved: &Plan,
    written: &BTreeSet<String>,
) -> NewPlan {
    let mut copy = World::new();
    (copy.conventions, copy.clock) = (world.conventions, Arc::clone(&world.clock));
    copy.refresh = Refresh::Nothing;
    for (key, bytes) in world.objects.contents() {
        copy.objects.plant(&key, bytes);
    }
    {
        let (mut cloud, original) = (copy.cloud.lock(), world.cloud.lock());
        cloud.named_ids = true;
        cloud.suffix = original.suffix.clone();
        cloud.things = original.things.clone();
        cloud.written_at = original.written_at.clone();
    }

    let locker = copy.locker(&Arc::new(Life::new(None))).unwrap();
    let records = copy.records();
    for (address, refresh) in &saved.carried.refreshes {
        let former = saved.carried.moves.get(address);
        let stored = records.get(address).or_else(|| records.get(former?));
        if let Some(stored) = stored.filter(|it| refresh.is_newer_than(it)) {
            let merged = refresh.merged_into(stored);
            block_on(locker.state().put_record(&merged, Some(&stored.version)))
                .unwrap()
                .unwrap();
        }
    }

    // A plan does not carry what it has found under a new configuration of the provider.
    let records = copy.records();
    let planned_at = Time::parse(&saved.header.created).ok();
    for change in saved.changes.iter().filter(|it| it.mode == Mode::Managed) {
        let stored = records.get(&change.address);
        let stored = stored.or_else(|| records.get(change.moved_from()?));
        if let Some(stored) = stored.filter(|it| it.refreshed_at < planned_at) {
            let found = as_found(change, stored, planned_at);
            block_on(locker.state().put_record(&found, Some(&stored.version)))
                .unwrap()
                .unwrap();
        }
    }

    // An approved replacement stays one, even if the result of an earlier part makes it needless.
    if !saved.applied_changes.is_empty() {
        let replaced = saved
            .changes
            .iter()
            .filter(|it| it.action == Action::Replace);
        copy.replace = replaced.map(|it| it.address.clone()).collect();
    }

    let mut sketch = text.sketch();
    for node in &mut sketch.nodes {
        let is_changed = saved
            .change(&address(&node.name))
            .is_some_and(Change::is_change);
        let is_theirs = written
            .iter()
            .any(|it| node.attributes.get("name") == Some(&named(it)));
        if is_theirs && !is_changed {
            node.lifecycle.ignored = Ignored::All;
        }
    }

    let error = copy.apply(&sketch).map_or_else(Some, |it| it.error);
    NewPlan { world: copy, error }
}

/// Returns a record as it would be if it had the object that a change starts from.
fn as_found(change: &Change, stored: &Record, now: Option<Time>) -> Record {
    let mut found = stored.clone();
    found.gone = change.gone;
    if let Some(before) = change.before.as_ref().filter(|_| !change.gone) {
        found.attributes = Attributes::from_data(before, &change.schema.implied_type()).unwrap();
    }
    if found.attributes.value() != stored.attributes.value() {
        found.extras.drifted_at = now;
    }
    found
}

/// Returns true if an object has other values than its record.
pub(super) fn has_unrecorded_edit(world: &World) -> bool {
    let records = world.records();
    let things = world.cloud.lock().things.clone();

    records.values().any(|record| {
        let values = record.attributes.value();
        let thing = values["id"].as_str().and_then(|id| things.get(id));
        let differs =
            |it: &Data, name| it.get(name).and_then(Data::as_str) != values[name].as_str();
        thing.is_some_and(|it| {
            ["input", "force", "echo"]
                .iter()
                .any(|name| differs(it, *name))
        })
    })
}

/// Returns true if each object that a plan updates has the arguments that the plan has read. The
/// parts of the parent may differ, unless the apply would then find another echo too.
pub(super) fn updates_are_as_read(world: &World, saved: &Plan) -> bool {
    let cloud = world.cloud.lock();
    let updates = saved
        .changes
        .iter()
        .filter(|it| it.action == Action::Update);

    updates.filter_map(|it| it.before.as_ref()).all(|before| {
        let thing = cloud
            .things
            .get(before.get("id").unwrap().as_str().unwrap());
        let is_same = |name: &str| thing.is_some_and(|it| it.get(name) == before.get(name));
        is_same("input") && is_same("force") && (is_same("secret") || is_same("echo"))
    })
}

/// All that a plan may depend on in the records. In a folder that leaves out the answers of data
/// sources, an echo that its text does not read, and what a colleague's update sets in a resource
/// that the plan does not change.
pub(super) fn used_values(world: &World, text: &Text, saved: &Plan) -> BTreeMap<Address, String> {
    let mut records = world.records();
    moves::as_planned(&mut records, &saved.carried);

    let describe = |record: &Record| {
        let mut values = record.attributes.value();
        if !world.conventions.carries_writes {
            return format!("{values} {}", record.revision);
        }

        // A plan that changes the input shows the old echo beside the new one.
        let change = saved.change(&record.addr);
        let is_shown = change.is_some_and(|it| it.changed_attributes().contains(&"echo"));
        if !is_shown && !text.reads_echo_of(values["name"].as_str().unwrap()) {
            values["echo"].take();
        }

        let mut applied = saved.applied_changes.iter();
        if change.is_some_and(|it| !it.is_mere_refresh())
            || applied.any(|it| it.address == record.addr)
        {
            return format!("{values} {} {}", record.gone, record.revision);
        }

        if !record.is_marked() {
            values["input"].take();
            values["secret"].take();
        }
        let facts = (record.gone, &record.generation, &record.dependencies);
        format!("{values} {facts:?} {}", record.is_finished())
    };
    records
        .iter()
        .filter(|(_, it)| it.mode == Mode::Managed || !world.conventions.carries_writes)
        .map(|(address, it)| (address.clone(), describe(it)))
        .collect()
}
