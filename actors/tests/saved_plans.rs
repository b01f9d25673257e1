//! A simulation of a team whose saved plans wait for their reviews. Meanwhile colleagues apply,
//! refresh and check for drift, and the cloud changes by itself.
//!
//! A saved plan is refused before its first change, or it does what a new plan of the same records
//! would do, and never writes back a colleague's parts. One whose values are untouched is not
//! refused, whoever has applied meanwhile.

mod judge;
pub(super) mod text;

use super::histories::{deeds, through_a_file};
use crate::RunPurpose;
use crate::options::RunGoal;
use crate::testing::World;
use crate::testing::dice::Dice;
use crate::testing::estate::address;
use crate::{Applied, ErrorKind, Options};
use judge::{after_new_plan, is_of_condition, outcome_of, parts, updates_are_as_read, used_values};
use pravo_model::{Address, Data, json};
use pravo_plan::saved::{PlanInputs, PlanPart, SavedPlanData, Selection, SelectionError};
use pravo_plan::{Plan, Refresh};
use std::collections::{BTreeMap, BTreeSet};
use text::{ADDRESSES, PARENT, Text};

const PEOPLE: usize = 3;

const STEPS: usize = 20;

/// A saved plan that waits.
struct Review {
    text: Text,
    saved: SavedPlanData,
    /// The values that it may depend on, as they were after its last use. `None` if they were
    /// touched before that.
    values: Option<BTreeMap<Address, String>>,
    /// The names of the objects that colleagues have written since it was saved.
    written: BTreeSet<String>,
}

/// How often the histories have come to what the properties are about.
#[derive(Debug, Default)]
struct Counts {
    refused: usize,
    /// The parts that were applied although somebody had recorded other values.
    applied_after_refresh: usize,
    /// Those that were applied although a colleague had updated a resource that they read.
    applied_after_update: usize,
    /// The updates of the parent that have kept a colleague's parts.
    kept_parts: usize,
}

struct Team<'a> {
    world: World,
    dice: Dice,
    /// The text that was last applied in full.
    main: Text,
    reviews: [Option<Review>; PEOPLE],
    serial: usize,
    counts: &'a mut Counts,
    lines: Vec<String>,
}

impl<'a> Team<'a> {
    fn new(seed: u64, counts: &'a mut Counts) -> Self {
        // A folder is where a refresh keeps revisions, so most seeds have one.
        let world = World::drawn(if seed.is_multiple_of(3) { seed } else { 1 });
        world.cloud.lock().named_ids = true;

        let mut dice = Dice::new(seed);
        let main = Text::random(&mut dice);
        for _ in 0..2 {
            assert_eq!(world.apply(&main.sketch()).unwrap().error, None);
        }
        Self {
            lines: vec![format!(
                "seed {seed}, {:?}: {main:?}",
                world.conventions.syntax
            )],
            world,
            dice,
            main,
            reviews: Default::default(),
            serial: 0,
            counts,
        }
    }

    fn take_step(&mut self) {
        self.serial += 1;
        self.world.clock.advance(60);

        // In CUE, each new answer that is used would make all plans stale.
        if self.world.conventions.carries_writes {
            self.world.cloud.lock().suffix = format!("@session{}", self.serial);
        }

        let who = self.dice.below(PEOPLE);
        match self.dice.below(10) {
            0..=2 => self.change_cloud(),
            3 => self.check_drift(),
            4 => self.refresh(),
            _ => match self.reviews[who].take() {
                Some(review) => self.apply_review(who, review),
                None => self.save(who),
            },
        }
    }

    /// Mostly a computed value changes. Now and then somebody edits or deletes an object by hand.
    fn change_cloud(&mut self) {
        let [name, _] = ADDRESSES[self
            .dice
            .below(ADDRESSES.len())
            .min(self.dice.below(ADDRESSES.len()))];
        let word = ["yes", "no", "yes", "no", "bad"][self.dice.below(5)];
        let value = format!("{word}{}", self.serial);
        let attribute = ["input", "force", "gone"]
            .get(self.dice.below(12))
            .unwrap_or(&"echo");
        self.lines
            .push(format!("{name}.{attribute} becomes {value}"));

        let (things, id) = (&mut self.world.cloud.lock().things, format!("id-{name}"));
        if *attribute == "gone" {
            things.remove(&id);
        } else if let Some(Data::Map(thing)) = things.get_mut(&id) {
            thing.insert((*attribute).to_owned(), value.into());
        }
    }

    fn check_drift(&mut self) {
        self.lines.push("drift".to_owned());
        let options = Options {
            goal: RunGoal::Drift,
            records_refresh: true,
            purpose: RunPurpose::Inspect,
            refresh: Refresh::All,
            ..self.world.options(false)
        };
        let running = self.world.start_under(&self.main.sketch(), None, options);
        drop(running.unwrap().session.drift());
    }

    /// Applies one resource of the main text, which also records what the plan has refreshed.
    fn refresh(&mut self) {
        let target = self.main.address_of(self.dice.below(2));
        let options = Options {
            refresh: Refresh::All,
            selection: Selection::Only(vec![address(target)]),
            ..self.world.options(false)
        };
        let running = self
            .world
            .start_under(&self.main.sketch(), None, options)
            .unwrap();
        let Ok(plan) = running.session.plan() else {
            return;
        };

        self.lines.push(format!(
            "apply -target {target}: {:?}",
            super::actions(&plan)
        ));
        self.world.cloud.calls();
        let error = running.session.apply(plan).unwrap().error;
        assert!(error.as_ref().is_none_or(is_of_condition), "{error:?}");
        self.note_apply(&deeds(&self.world));
    }

    /// Tells the waiting reviews of an apply. Each one that changes an object also sets a part.
    fn note_apply(&mut self, deeds: &[String]) {
        for review in self.reviews.iter_mut().flatten() {
            review.written.extend(names_in(deeds).map(str::to_owned));
        }

        let things = &mut self.world.cloud.lock().things;
        if let Some(Data::Map(parent)) = things.get_mut(&format!("id-{PARENT}"))
            && !deeds.is_empty()
        {
            parent.insert("secret".to_owned(), format!("parts{}", self.serial).into());
        }
    }

    fn save(&mut self, who: usize) {
        let mut text = self.main.clone();
        for _ in 0..=self.dice.below(3) {
            text.edit(&mut self.dice, self.serial);
        }

        let options = Options {
            refresh: if self.dice.one_in(4) {
                Refresh::Age
            } else {
                Refresh::All
            },
            ..self.world.options(false)
        };
        let running = self.world.start_under(&text.sketch(), None, options);
        let Ok(plan) = running.unwrap().session.plan() else {
            return;
        };

        self.lines.push(format!(
            "{who} saves {:?} of {text:?}",
            super::actions(&plan)
        ));
        self.reviews[who] = Some(Review {
            values: Some(used_values(&self.world, &text, &plan)),
            saved: through_a_file(&SavedPlanData::new(plan, PlanInputs::default())),
            written: BTreeSet::new(),
            text,
        });
    }

    /// Draws the rest of a plan, or one change with all that it needs.
    fn draw_part(&mut self, saved: &SavedPlanData) -> PlanPart {
        let pending = Vec::from_iter(saved.pending().filter(|it| it.is_change()));
        let Some(change) = pending.get(self.dice.below(2 * pending.len() + 1)) else {
            return saved.rest();
        };

        match saved.select(&Selection::Only(vec![change.address.clone()])) {
            Err(SelectionError::NotClosed { closed, .. }) => saved.select(&Selection::Only(closed)),
            other => other,
        }
        .unwrap()
    }

    fn apply_review(&mut self, who: usize, mut review: Review) {
        let part = self.draw_part(&review.saved);
        let (plan, rest) = (part.plan.clone(), review.saved.rest().plan);
        let later = part.later.clone();
        let is_last = later.is_empty();
        self.lines
            .push(format!("{who} applies {:?}", super::actions(&plan)));

        let judge = after_new_plan(&self.world, &review.text, &rest, &review.written);
        let is_untouched = review.values == Some(used_values(&self.world, &review.text, &rest));
        let must_apply = is_untouched && updates_are_as_read(&self.world, &rest);
        let has_updated_read = self.has_updated_read(&plan);
        let has_unrecorded_edit = judge::has_unrecorded_edit(&self.world);
        let parts_before = parts(&self.world);
        let has_other_values = self.has_other_values(&rest);
        let outputs = self.world.outputs();

        self.world.cloud.calls();
        let result = self.world.apply_saved(&review.text.sketch(), part);
        let deeds = deeds(&self.world);
        let applied = match result {
            Ok(applied) => applied,
            Err(error) => {
                self.lines.push(format!("  {error}"));
                assert_eq!((error.error_kind, deeds), (ErrorKind::Stale, Vec::new()));
                assert!(!must_apply, "a plan whose values are untouched is refused");
                self.counts.refused += 1;
                return;
            }
        };

        if !review.written.is_empty() && deeds.contains(&format!("update {PARENT}")) {
            assert_eq!(parts(&self.world), parts_before, "it writes back old parts");
            self.counts.kept_parts += 1;
        }
        self.note_apply(&deeds);

        // A condition on a value that only the apply makes known can't be checked before.
        if applied.error.as_ref().is_some_and(is_of_condition) {
            let subject = review.text.subject_of_condition().map(address);
            let planned = subject.and_then(|it| rest.change(&it)?.after.clone());
            let was_unknown = planned.is_some_and(|it| it.get("echo") == Some(&Data::Unknown));
            assert!(was_unknown, "it finds a false condition after {deeds:?}");
            return;
        }

        // A change by hand that no record shows yet stops any plan.
        if let Some(error) = &applied.error {
            // Under a provider that an earlier part has configured, only the step finds that.
            let is_found_late = !rest.applied_changes.is_empty()
                && has_unrecorded_edit
                && error.to_string().contains("has changed since the plan");
            assert!(
                is_found_late || applied.error == judge.error,
                "it stops after {deeds:?}: {error}"
            );
            return;
        }
        if judge.error.is_none() {
            for name in names_in(&deeds).filter(|it| !is_left_for_later(it, &later)) {
                let expected = outcome_of(&judge.world, name);
                assert_eq!(
                    outcome_of(&self.world, name),
                    expected,
                    "a new plan differs in {name}"
                );
            }
        }
        assert_outputs_as_shown(&plan, &outputs, &applied);
        self.counts.applied_after_refresh += usize::from(has_other_values && !deeds.is_empty());
        self.counts.applied_after_update += usize::from(has_updated_read && !deeds.is_empty());

        if is_last {
            self.main = review.text;
        } else if let Some(txn) = &applied.txn {
            review.saved.mark(txn, &applied.done);
            review.saved = through_a_file(&review.saved);
            let values = used_values(&self.world, &review.text, &review.saved.rest().plan);
            review.values = is_untouched.then_some(values);
            self.reviews[who] = Some(review);
        }
    }

    /// Returns true if a resource that a plan reads has another revision now.
    fn has_updated_read(&self, plan: &Plan) -> bool {
        let records = self.world.records();
        plan.reads.iter().any(|(address, expected)| {
            let record = records.get(address);
            record.is_some_and(|it| it.applied_at.is_some() && !it.fits(expected))
        })
    }

    /// Returns true if a record that a plan changes or reads was refreshed after it.
    fn has_other_values(&self, plan: &Plan) -> bool {
        let planned_at = pravo_model::Time::parse(&plan.header.created).ok();
        self.world.records().values().any(|it| {
            let is_named = plan.expects.contains_key(&it.addr) || plan.reads.contains_key(&it.addr);
            is_named && it.refreshed_at > planned_at.max(it.applied_at)
        })
    }
}

/// Prints the history if a check fails.
impl Drop for Team<'_> {
    fn drop(&mut self) {
        if std::thread::panicking() {
            eprintln!("{}", self.lines.join("\n"));
        }
    }
}

fn names_in(deeds: &[String]) -> impl Iterator<Item = &str> {
    deeds.iter().filter_map(|it| Some(it.split_once(' ')?.1))
}

/// Returns true if a later part has a change at one of the two addresses of an object's name. The
/// new plan has made that change too.
fn is_left_for_later(name: &str, later: &[Address]) -> bool {
    let addresses = ADDRESSES.iter().filter(|[first, _]| *first == name);
    addresses.flatten().any(|it| later.contains(&address(it)))
}

/// Fails if an apply has written another value than its plan shows for an output.
fn assert_outputs_as_shown(plan: &Plan, before: &pravo_model::Outputs, applied: &Applied) {
    for (name, now) in &applied.outputs.0 {
        let shown = plan
            .outputs
            .changed
            .get(name)
            .and_then(|it| it.after.as_ref());
        if before.0.get(name) != Some(now) && shown.is_none_or(Data::is_wholly_known) {
            let shown = shown.map(|it| json::to_plain(it).unwrap());
            assert_eq!(Some(&now.value), shown.as_ref(), "the output {name}");
        }
    }
}

#[test]
fn a_saved_plan_is_refused_in_time_or_does_what_a_new_one_would_and_no_refusal_is_needless() {
    let mut counts = Counts::default();
    let seeds = pravo_trials::rounds(40, 200);
    for seed in 1..=seeds {
        let mut team = Team::new(seed.into(), &mut counts);
        for _ in 0..STEPS {
            team.take_step();
        }
    }

    let least = seeds as usize / 10;
    assert!(
        counts.refused > least
            && counts.applied_after_refresh > least
            && counts.applied_after_update > 0
            && counts.kept_parts >= least / 20,
        "{counts:?}"
    );
}
