//! Random histories of two checkouts on one state, with moves, imports, protection, create-first
//! replacements, renamed providers, saved plans, failures and kills.
//!
//! An object that the specification still names, or that is protected, is never destroyed.
//! `PROPTEST_CASES` says how many histories are run, and `PROPTEST_RNG_SEED` which.

use super::{apply_part, through_a_file};
use crate::WritePolicy;
use crate::testing::World;
use crate::testing::cloud::Mishap;
use crate::testing::estate::{Sketch, Sketched, address, of, text};
use pravo_model::{Data, Record};
use pravo_plan::Refresh;
use pravo_plan::saved::{PlanInputs, SavedPlanData, Selection};
use pravo_spec::Lifecycle;
use pravo_store::Records;
use proptest::prelude::*;
use std::collections::BTreeMap;

/// The number of resources. Each keeps the `name` of its objects, whatever its address.
const ROLES: usize = 3;

#[derive(Clone, Copy, Debug)]
enum Edit {
    /// With `$from`, which lists all former addresses or only the last.
    Move {
        lists_all: bool,
    },
    /// With `$import` of its object, or of one that nobody manages.
    Import {
        is_foreign: bool,
    },
    Replace,
    Protect(bool),
    PublishValue(bool),
    CreateFirst,
    RemoveOrAdd,
}

#[derive(Clone, Copy, Debug)]
enum Step {
    Edit(usize, Edit),
    RenameProvider,
    TakeOtherCheckout,
    Plan(WritePolicy),
    Apply(Trouble),
    Destroy,
    Save {
        destroy: bool,
    },
    /// All that is left of the saved plan, or the part of one change.
    ApplySaved(Option<usize>),
}

#[derive(Clone, Copy, Debug)]
enum Trouble {
    None,
    DeleteFails(usize),
    KilledAt(u64),
}

fn edits() -> impl Strategy<Value = Edit> {
    prop_oneof![
        4 => any::<bool>().prop_map(|lists_all| Edit::Move { lists_all }),
        2 => any::<bool>().prop_map(|is_foreign| Edit::Import { is_foreign }),
        3 => Just(Edit::Replace),
        2 => any::<bool>().prop_map(Edit::Protect),
        1 => any::<bool>().prop_map(Edit::PublishValue),
        1 => Just(Edit::CreateFirst),
        2 => Just(Edit::RemoveOrAdd),
    ]
}

fn steps() -> impl Strategy<Value = Vec<(usize, Step)>> {
    let trouble = prop_oneof![
        4 => Just(Trouble::None),
        2 => (0..ROLES).prop_map(Trouble::DeleteFails),
        1 => (0..70_u64).prop_map(Trouble::KilledAt),
    ];
    let writes = [
        WritePolicy::All,
        WritePolicy::All,
        WritePolicy::Reads,
        WritePolicy::Nothing,
    ];
    let step = prop_oneof![
        18 => (0..ROLES, edits()).prop_map(|(role, edit)| Step::Edit(role, edit)),
        1 => Just(Step::RenameProvider),
        1 => Just(Step::TakeOtherCheckout),
        4 => prop::sample::select(writes.to_vec()).prop_map(Step::Plan),
        6 => trouble.prop_map(Step::Apply),
        1 => Just(Step::Destroy),
        2 => prop::bool::weighted(0.2).prop_map(|destroy| Step::Save { destroy }),
        3 => prop::option::of(0..6_usize).prop_map(Step::ApplySaved),
    ];
    prop::collection::vec((0..2_usize, step), 4..24)
}

/// A resource in a checkout.
#[derive(Clone, Debug, Default)]
struct Declared {
    is_removed: bool,
    address: String,
    from: Vec<String>,
    import: Option<String>,
    force: String,
    lifecycle: Lifecycle,
}

#[derive(Clone, Debug)]
struct Checkout {
    roles: Vec<Declared>,
    instance: &'static str,
}

impl Checkout {
    /// Each resource reads the one before it.
    fn sketch(&self) -> Sketch {
        let mut nodes: Vec<Sketched> = Vec::new();
        for (role, declared) in self.roles.iter().enumerate() {
            let mut node = Sketched::thing(&declared.address)
                .with("name", text(name(role)))
                .with("force", text(&declared.force))
                .living(declared.lifecycle.clone());
            node.from = declared.from.iter().map(|from| address(from)).collect();
            if let Some(before) = nodes.last() {
                node = node.with("input", of(&before.name, "id"));
            }
            if let Some(id) = &declared.import {
                node = node.import(text(id));
            }
            nodes.extend((!declared.is_removed).then_some(node));
        }
        Sketch::new(nodes).with_instance(self.instance)
    }
}

fn name(role: usize) -> String {
    format!("t{role}")
}

fn attribute<'a>(thing: &'a Data, name: &str) -> &'a str {
    thing.get(name).and_then(Data::as_str).unwrap_or_default()
}

fn holds(record: &Record, id: &str) -> bool {
    record.attributes.id().as_deref() == Some(id)
}

struct History {
    world: World,
    checkouts: [Checkout; 2],
    saved: Option<(Checkout, SavedPlanData)>,
    /// By `id`: the address at which an apply last recorded each object.
    applied_at: BTreeMap<String, String>,
    /// Makes addresses and values that were never used.
    serial: usize,
}

/// The state and the cloud before a command.
struct Before {
    records: Records,
    things: BTreeMap<String, Data>,
}

impl History {
    fn new(seed: u64, create_first: bool) -> Self {
        let declared = |role| Declared {
            address: name(role),
            lifecycle: Lifecycle {
                create_before_destroy: create_first.then_some(true),
                ..Lifecycle::default()
            },
            ..Declared::default()
        };
        let checkout = Checkout {
            roles: (0..ROLES).map(declared).collect(),
            instance: "cloud",
        };
        let mut history = Self {
            world: World::drawn(seed),
            checkouts: [checkout.clone(), checkout],
            saved: None,
            applied_at: BTreeMap::new(),
            serial: 0,
        };
        history.world.refresh = Refresh::Age;
        history.take(0, Step::Apply(Trouble::None));
        assert_eq!(history.applied_at.len(), ROLES);
        history
    }

    fn take(&mut self, who: usize, step: Step) {
        let checkout = self.checkouts[who].clone();
        match step {
            Step::Edit(role, edit) => self.edit(who, role, edit),
            Step::RenameProvider => self.checkouts[who].instance = "renamed",
            Step::TakeOtherCheckout => self.checkouts[who] = self.checkouts[1 - who].clone(),
            Step::Plan(writes) => self.plan(&checkout, writes),
            Step::Apply(trouble) => self.apply(&checkout, false, trouble),
            Step::Destroy => self.apply(&checkout, true, Trouble::None),
            Step::Save { destroy } => {
                let running = self.world.start_with(&checkout.sketch(), None, destroy);
                if let Ok(plan) = running.unwrap().session.plan() {
                    self.saved = Some((checkout, SavedPlanData::new(plan, PlanInputs::default())));
                }
            }
            Step::ApplySaved(part) => self.apply_saved(part),
        }
    }

    fn edit(&mut self, who: usize, role: usize, edit: Edit) {
        self.serial += 1;
        let fresh = format!("t{role}v{}", self.serial);
        let declared = &mut self.checkouts[who].roles[role];
        match edit {
            Edit::Move { lists_all } => {
                declared.from.retain(|_| lists_all);
                let old = std::mem::replace(&mut declared.address, fresh);
                declared.from.insert(0, old);
            }
            Edit::Import { is_foreign } => {
                let things = &mut self.world.cloud.lock().things;
                let mut own = things
                    .values()
                    .filter(|it| attribute(it, "name") == name(role));
                let Some(Data::Map(mut thing)) = own.next_back().cloned() else {
                    return;
                };
                if is_foreign {
                    thing.insert("id".to_owned(), fresh.as_str().into());
                    things.insert(fresh.clone(), Data::Map(thing.clone()));
                }
                declared.import = Some(attribute(&Data::Map(thing), "id").to_owned());
                (declared.address, declared.from) = (fresh, Vec::new());
            }
            Edit::Replace => declared.force = fresh,
            Edit::Protect(is_on) => declared.lifecycle.prevent_destroy = Some(is_on),
            Edit::PublishValue(is_on) => declared.lifecycle.destroy = Some(!is_on),
            Edit::CreateFirst => declared.lifecycle.create_before_destroy = Some(true),
            Edit::RemoveOrAdd => declared.is_removed ^= true,
        }
    }

    fn plan(&mut self, checkout: &Checkout, writes: WritePolicy) {
        let (before, objects) = (self.before(), self.world.objects.contents());
        self.world.writes = writes;
        self.world.clock.advance(7200);
        drop(self.world.plan(&checkout.sketch()));
        self.world.writes = WritePolicy::All;
        assert_eq!(self.world.cloud.lock().things, before.things);
        let edges = |records: &Records| {
            let all = records.values();
            Vec::from_iter(all.map(|it| (it.addr.clone(), it.dependencies.clone())))
        };
        match writes {
            WritePolicy::Nothing => assert!(self.world.objects.contents() == objects),
            WritePolicy::Reads => assert_eq!(edges(&self.world.records()), edges(&before.records)),
            WritePolicy::All | WritePolicy::AllIfAllowed => {}
        }
    }

    fn apply(&mut self, checkout: &Checkout, destroy: bool, trouble: Trouble) {
        let mut dies_at = None;
        match trouble {
            Trouble::None => {}
            Trouble::DeleteFails(role) => self.world.cloud.mishap(&name(role), Mishap::InUse),
            Trouble::KilledAt(step) => dies_at = Some(step),
        }
        if let Ok(running) = self.world.start_with(&checkout.sketch(), dies_at, destroy)
            && let Ok(plan) = running.session.plan()
        {
            let before = self.before();
            let applied = running.session.apply(plan);
            // Nothing has happened since the plan, so what it allowed is still allowed.
            assert!(applied.is_ok() || dies_at.is_some(), "{applied:?}");
            self.check(checkout, destroy, &before);
        }
        self.world.cloud.heal();
    }

    fn apply_saved(&mut self, part: Option<usize>) {
        let Some((checkout, saved)) = self.saved.take() else {
            return;
        };
        let mut saved = through_a_file(&saved);
        let change = part.and_then(|at| saved.plan.changes.get(at));
        let selection = change.map_or(Selection::All, |change| {
            Selection::Only(vec![change.address.clone()])
        });
        let before = self.before();
        let applied = apply_part(&self.world, &checkout.sketch(), &saved, &selection);
        self.check(&checkout, saved.plan.is_destroy(), &before);
        if let Ok(applied) = applied
            && let Some(txn) = &applied.txn
        {
            saved.mark(txn, &applied.done);
            self.saved = Some((checkout, saved));
        }
    }

    /// Describes each object by its resource, its version and the step that made it.
    fn objects(&self) -> Vec<[String; 3]> {
        let describe = |(id, thing): (&String, &Data)| {
            let serial = id.strip_prefix("id-").and_then(|n| n.parse::<u64>().ok());
            let made = serial.map_or_else(|| id.clone(), |serial| (serial / 1000).to_string());
            let [name, force] = ["name", "force"].map(|name| attribute(thing, name).to_owned());
            [name, force, made]
        };
        let mut objects = Vec::from_iter(self.before().things.iter().map(describe));
        objects.sort();
        objects
    }

    fn before(&self) -> Before {
        Before {
            records: self.world.records(),
            things: self.world.cloud.lock().things.clone(),
        }
    }

    /// Checks every object that an apply has destroyed, and notes those that it has recorded.
    fn check(&mut self, checkout: &Checkout, destroy: bool, before: &Before) {
        let now = self.before();
        for (id, thing) in &before.things {
            if !now.things.contains_key(id) {
                self.check_destroyed(checkout, destroy, before, thing);
            }
        }
        for (address, record) in &now.records {
            let was = before.records.get(address);

            // An apply confirms a move as soon as it has begun, and keeps the revision for that.
            let is_written =
                was.is_none_or(|was| was.at() != record.at() || !was.extras.moved_from.is_empty());
            if is_written && !record.config_hash.is_empty() && record.extras.moved_from.is_empty() {
                let id = record.attributes.id().unwrap();
                self.applied_at.insert(id, address.to_string());
            }
        }
    }

    fn check_destroyed(&self, checkout: &Checkout, destroy: bool, before: &Before, thing: &Data) {
        let id = attribute(thing, "id");
        let role = (0..ROLES).find(|role| name(*role) == attribute(thing, "name"));
        let declared = Some(&checkout.roles[role.unwrap()]).filter(|it| !it.is_removed);
        let holders = Vec::from_iter(before.records.values().filter(|it| holds(it, id)));
        let says = declared.map(|it| it.lifecycle.clone()).unwrap_or_default();
        for holder in &holders {
            let recorded_lifecycle = says.recorded_lifecycle(Some(holder));
            let is_lifted = !(recorded_lifecycle.prevent_destroy || recorded_lifecycle.forget);
            let is_free = !(holder.prevent_destroy || holder.forget);
            // A move that was killed leaves a second record, which says to keep the object.
            let is_left_over = holders.len() > 1 && !holder.prevent_destroy;
            assert!(
                is_free || is_lifted || is_left_over,
                "{id} is protected by its record"
            );
        }
        let home = self.applied_at.get(id);
        let named = declared.filter(|declared| {
            let mut addresses = std::iter::once(&declared.address).chain(&declared.from);
            let own = address(&declared.address);
            holders.iter().any(|holder| holder.addr == own)
                || !holders.is_empty() && addresses.any(|address| Some(address) == home)
        });
        let is_replaced = !destroy && named.is_some_and(|it| it.force != attribute(thing, "force"));
        if named.is_some() {
            let is_protected = says.prevent_destroy == Some(true) || says.destroy == Some(false);
            assert!(!is_protected, "{id} is protected by the specification");
            assert!(destroy || is_replaced, "{id} is named by the specification");
        }
        let is_deposed = holders.is_empty();
        // An apply confirms the imports of its plan as soon as it has begun.
        let is_confirmed = holders.iter().any(|it| !it.extras.is_planned_import);
        assert!(
            is_deposed || is_confirmed || is_replaced,
            "{id} was only imported"
        );
    }
}

proptest! {
    #![proptest_config(ProptestConfig {
        cases: pravo_trials::rounds(20, 150),
        rng_seed: prop::test_runner::RngSeed::Fixed(1),
        failure_persistence: None,
        ..ProptestConfig::default()
    })]

    #[test]
    fn nothing_named_or_protected_is_destroyed(seed: u64, create_first: bool, steps in steps()) {
        let mut history = History::new(seed, create_first);
        for (who, step) in steps {
            history.take(who, step);
        }
    }

    #[test]
    fn plans_that_are_not_applied_change_no_object(seed: u64, create_first: bool, steps in steps()) {
        let (mut with, mut without) = (History::new(seed, create_first), History::new(seed, create_first));
        for (number, (who, step)) in (1..).zip(steps) {
            // The ids of new objects count the calls of the provider.
            for history in [&with, &without] {
                history.world.cloud.lock().serial = 1000 * number;
            }
            // Any plan may make a saved one stale, and a kill comes at a count of writes.
            let step = match step {
                Step::Save { .. } | Step::ApplySaved(_) => Step::Plan(WritePolicy::All),
                Step::Apply(Trouble::KilledAt(_)) => Step::Apply(Trouble::None),
                step => step,
            };
            with.take(who, step);
            if !matches!(step, Step::Plan(_)) {
                without.take(who, step);
            }
            prop_assert_eq!(with.objects(), without.objects());
        }
    }
}
