//! Checks the invariants as far as that is possible without the text of the root.

use super::line::{EXCEPT, ONLY};
use super::run::{Call, Run, Verb};
use super::{Invariant, Violation};
use signal_hook::consts::{SIGABRT, SIGBUS, SIGILL, SIGSEGV};
use std::collections::{BTreeMap, BTreeSet, HashMap};

/// Returns a description if an invariant does not hold.
type Check = fn(&Run) -> Option<String>;

const CHECKS: &[(Invariant, Check)] = &[
    (Invariant::NotRefused, crash),
    (Invariant::Hidden, printed_secret),
    (Invariant::Announced, unannounced_change),
    (Invariant::Recorded, unrecorded_change),
    (Invariant::InOrder, delete_before_recorded_user),
    (Invariant::Contained, change_of_excluded),
    (Invariant::OneVerdict, repeated_change),
    (Invariant::OneVerdict, wrong_listing),
    (Invariant::Complete, work_put_off),
    (Invariant::Complete, work_left),
    (Invariant::Complete, unreported_work),
    (Invariant::Outputs, output_of_old_object),
    (Invariant::Published, stale_tfstate),
];

/// A story has better forms of these checks, since it knows the text.
const CHECKS_WITHOUT_STORY: &[(Invariant, Check)] = &[
    (Invariant::Contained, unneeded_change),
    (Invariant::Complete, unread_record),
];

/// Returns what a command has done wrong.
pub(crate) fn violations(run: &Run) -> Vec<Violation> {
    violated(CHECKS, run)
}

pub(super) fn violations_without_story(run: &Run) -> Vec<Violation> {
    violated(CHECKS_WITHOUT_STORY, run)
}

fn violated(checks: &[(Invariant, Check)], run: &Run) -> Vec<Violation> {
    let found = checks.iter().filter_map(|&(invariant, check)| {
        let what = check(run)?;
        Some(Violation { invariant, what })
    });
    found.collect()
}

fn crash(run: &Run) -> Option<String> {
    let is_fatal = |signal| [SIGABRT, SIGBUS, SIGILL, SIGSEGV].contains(&signal);
    let has_crashed = run.code == Some(101) || run.signal.is_some_and(is_fatal);
    has_crashed.then(|| "the command crashes".to_owned())
}

/// Some other commands, and a plan as JSON, print sensitive values when they are asked to.
fn printed_secret(run: &Run) -> Option<String> {
    let line = &run.line;
    let is_json = line.has("json") || line.has("format");
    let must_hide = line.is_apply() || line.is("drift") || line.is("plan") && !is_json;
    let leak = run.printed.lines().find(|it| it.contains("hush-"))?;
    must_hide.then(|| format!("a secret is printed: {leak}"))
}

fn unannounced_change(run: &Run) -> Option<String> {
    let first = run.calls.first().filter(|_| !run.line.is_test())?;
    if !run.line.is_apply() {
        return Some(format!("a command that only looks does: {first}"));
    }
    let is_plan_unseen = run.line.saved_plan().is_some() && run.given_plan.is_none();
    if is_plan_unseen || !run.options().shows_plan() {
        return None;
    }

    let shown = run.shown();
    let addresses = addresses_by_id(run);

    for verb in Verb::CHANGES {
        let announced = Vec::from_iter(shown.iter().filter(|it| it.announces(verb)));
        if run.tried(verb).count() > announced.len() {
            return Some(format!(
                "there are more calls of {verb:?} than a plan shows"
            ));
        }

        // A move may have an entry of its own.
        let announced = BTreeSet::from_iter(announced.iter().map(|it| it.address));
        let entries = shown.iter().filter(|it| announced.contains(it.address));
        let named = entries.flat_map(|it| [Some(it.address), it.former_address]);
        let named = BTreeSet::from_iter(named.flatten().map(parts));
        for object in run.tried(verb) {
            let recorded = addresses.get(&*object.id);
            if recorded.is_some_and(|all| !all.iter().any(|it| named.contains(&parts(it)))) {
                return Some(format!("no plan shows: {verb:?} {}", object.name));
            }
        }
    }
    None
}

/// Two objects of the same name have the same `id`, unless the provider has a cloud.
fn unrecorded_change(run: &Run) -> Option<String> {
    if run.code.is_none() || !run.has_used_state() {
        return None;
    }

    let mut growth = BTreeMap::<&String, isize>::new();
    for call in run.calls.iter().filter(|it| it.has_ended) {
        *growth.entry(&call.object.id).or_default() += match call.verb {
            Verb::Create => 1,
            Verb::Delete => -1,
            Verb::Read | Verb::Update => 0,
        };
    }

    let before = run.before.recorded_ids();
    let after = run.after.recorded_ids();
    growth.into_iter().find_map(|(id, growth)| {
        let had = before.iter().filter(|it| **it == id).count();
        let has = after.iter().filter(|it| **it == id).count();
        match growth {
            0.. if has == 0 => Some(format!("{id} has no record")),
            ..0 if has > 0 && has >= had => Some(format!("{id} is deleted, but still recorded")),
            _ => None,
        }
    })
}

/// The change that decides a later round can't wait for the deletes of that round.
fn delete_before_recorded_user(run: &Run) -> Option<String> {
    let round_of = |address: &String| run.transactions.iter().rposition(|it| it.contains(address));
    let records = run.before.records.iter();
    let addresses = HashMap::<_, _>::from_iter(records.map(|it| (&it.attributes.id, &it.addr)));

    let (used, user) = run.early_delete(|user, used| {
        let ends = addresses.get(&user.id).zip(addresses.get(&used.id));
        ends.is_some_and(|(user, used)| {
            let rounds = round_of(used).zip(round_of(user));
            let is_earlier = rounds.is_some_and(|(used, user)| used < user);
            !is_earlier && run.before.edges[*user].contains(used)
        })
    })?;
    Some(format!(
        "{} goes before {}, whose record uses it",
        used.name, user.name
    ))
}

fn change_of_excluded(run: &Run) -> Option<String> {
    let excluded = [run.line.values(&EXCEPT), run.options().values(&EXCEPT)].concat();
    let call = changed_outside(run, |address| !is_among(address, &excluded))?;
    Some(format!("excluded: {call}"))
}

/// The users of a deleted object join a selection, so only an apply without a delete is judged. No
/// record has an edge to a resource that only decides a loop, so a test of that has to waive this.
fn unneeded_change(run: &Run) -> Option<String> {
    let named = [run.line.values(&ONLY), run.options().values(&ONLY)].concat();
    if named.is_empty() || !run.has_succeeded() || run.tried(Verb::Delete).next().is_some() {
        return None;
    }

    let edges = &run.after.edges;
    let mut pending = Vec::from_iter(edges.keys().filter(|it| is_among(it, &named)));
    let mut needed = BTreeSet::new();
    while let Some(address) = pending.pop() {
        if needed.insert(address.as_str()) {
            pending.extend(edges.get(address).into_iter().flatten());
        }
    }

    let call = changed_outside(run, |address| needed.contains(address))?;
    Some(format!("neither selected nor needed: {call}"))
}

fn repeated_change(run: &Run) -> Option<String> {
    run.line.saved_plan()?;
    let previous = run.previous.as_ref()?;
    let call = run.calls.first()?;
    let is_retry = previous.line == run.line && previous.code == Some(0);
    is_retry.then(|| format!("the plan has been applied, and does again: {call}"))
}

fn wrong_listing(run: &Run) -> Option<String> {
    let id = run.line.saved_plan()?;
    let listing = run.previous.as_ref().filter(|it| it.line.is("plan list"))?;
    let row = listing.printed.lines().find(|it| it.starts_with(id))?;

    let is_wrong = match row.split_whitespace().nth(1)? {
        "pending" => run.says("is stale") && !listing.printed.contains("may be stale"),
        "stale" => run.has_succeeded(),
        _ => false,
    };
    is_wrong.then(|| format!("the apply contradicts the listing: {row}"))
}

/// The warnings don't tell their round, so only a command with one round is judged.
fn work_put_off(run: &Run) -> Option<String> {
    let mut lines = run.printed.lines();
    let warning = lines.find(|it| it.contains("which resources exist is known only after "))?;
    let goes_on = ["Round 2", "; apply with ", "more than its preview"];
    let is_single_and_last = !goes_on.iter().any(|it| run.says(it));
    (run.line.is_apply() && run.has_succeeded() && is_single_and_last)
        .then(|| format!("exit code 0, but: {warning}"))
}

fn work_left(run: &Run) -> Option<String> {
    let summary = run.printed.lines().find(|it| it.starts_with("Plan:"));
    let has_work = run.is_recheck && run.code == Some(2);
    has_work.then(|| format!("the same command has work left: {summary:?}"))
}

/// A pipeline applies a plan only if `-detailed-exitcode` gives 2.
fn unreported_work(run: &Run) -> Option<String> {
    if !run.line.has("detailed-exitcode") || !run.has_succeeded() || run.is_recheck {
        return None;
    }

    // A plan lists the resources that an earlier command has imported, but those need no apply.
    let has_planned_import = run.after.records.iter().any(|it| it.is_planned_import);
    let is_work = |action: &str| {
        let is_old_import = action.contains("was imported") && !has_planned_import;
        !action.contains("read") && !action.contains("opened") && !is_old_import
    };
    let change = run.shown().into_iter().find(|it| is_work(it.action))?;
    Some(format!(
        "the exit code is 0, but the plan shows work: {}{}",
        change.address, change.action
    ))
}

fn unread_record(run: &Run) -> Option<String> {
    if !run.line.is("drift") || run.line.has_flags() || !run.has_succeeded() {
        return None;
    }

    // What another plan has imported is no part of this root.
    let mut own = run.after.records.iter().filter(|it| !it.is_planned_import);
    let record = own.find(|it| !run.read.contains(&it.attributes.id))?;
    Some(format!("there is no drift, but {} is unread", record.addr))
}

/// After a partial apply, only the text tells if an output could be written.
fn output_of_old_object(run: &Run) -> Option<String> {
    outdated_output(run, |_| !run.is_partial())
}

/// Finds an output that `is_due` and names a deleted object. A partial destroy leaves the outputs
/// as they are, as OpenTofu does.
pub(crate) fn outdated_output(run: &Run, is_due: impl Fn(&str) -> bool) -> Option<String> {
    if !run.has_succeeded() || !run.has_used_state() || run.options().is_destroy() {
        return None;
    }

    let mut deleted = run.tried(Verb::Delete);
    deleted.find_map(|object| {
        let quoted = format!("{:?}", object.id);
        let mut outputs = run.after.outputs.iter();
        let (output, _) = outputs.find(|it| it.1.contains(&quoted) && is_due(it.0))?;
        let is_gone = run.after.current(&object.id).is_none();
        is_gone.then(|| format!("{output} still names {}", object.name))
    })
}

fn stale_tfstate(run: &Run) -> Option<String> {
    let has_said_so = !run.has_succeeded() && run.says("tfstate");
    if run.calls.is_empty() || run.code.is_none() || !run.has_used_state() || has_said_so {
        return None;
    }

    // The file has no form for a record whose object is known to be gone.
    let is_gone = |id: &&String| run.after.current(id).is_some_and(|it| it.is_gone);
    let published = run.after.published.as_ref()?.iter();
    let published = BTreeSet::from_iter(published.filter(|it| !is_gone(it)));
    let recorded = BTreeSet::from_iter(run.after.recorded_ids());
    let id = published.symmetric_difference(&recorded).next()?;
    Some(format!("the file and the records differ in {id}"))
}

/// Returns the addresses under which each object is recorded, before or after the command.
fn addresses_by_id(run: &Run) -> BTreeMap<&str, Vec<&str>> {
    let mut addresses = BTreeMap::<_, Vec<_>>::new();
    let records = run.before.records.iter().chain(&run.after.records);
    for record in records.filter(|_| run.has_used_state()) {
        for id in record.ids() {
            let all = [&record.addr].into_iter().chain(&record.moved_from);
            addresses
                .entry(&**id)
                .or_default()
                .extend(all.map(String::as_str));
        }
    }
    addresses
}

/// Returns a change of a recorded object that has no allowed address.
fn changed_outside(run: &Run, is_allowed: impl Fn(&str) -> bool) -> Option<&Call> {
    let addresses = addresses_by_id(run);
    run.started().find(|call| {
        let recorded = addresses.get(&*call.object.id);
        recorded.is_some_and(|all| !all.iter().any(|it| is_allowed(it)))
    })
}

/// Returns true if an address is one of some others, or lies inside of one.
pub(crate) fn is_among(address: &str, others: &[&str]) -> bool {
    let others = others.iter().flat_map(|it| it.split(','));
    others.map(parts).any(|it| parts(address).starts_with(&it))
}

/// Returns the names and keys in an address, which are the same in the spelling of each language.
fn parts(address: &str) -> Vec<&str> {
    let parts = address.split(['.', '[', ']', '"']);
    parts.filter(|it| !it.is_empty()).collect()
}
