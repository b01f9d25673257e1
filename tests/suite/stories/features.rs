//! Names the features of a step, and finds the pairs of them that have never met.

use super::root::Root;
use super::script::{Flags, Step};
use std::collections::BTreeSet;
use std::fmt::Debug;

/// A step has only one feature of each of these kinds, so two of one kind can't meet.
const EXCLUSIVE_KINDS: [&str; 6] = [
    "command", "ending", "language", "layout", "route", "trouble",
];

/// Returns features such as `edge:Trigger`, of a step and of the text that it applies.
pub(super) fn of_step(root: &Root, step: &Step) -> BTreeSet<String> {
    let mut features = BTreeSet::from([
        feature("language", root.language),
        feature("command", step.command),
    ]);
    if !step.command.only_looks() {
        features.insert(feature("route", step.route));
        features.insert(feature("trouble", step.trouble));
    }
    features.extend(step.ending.map(|it| feature("ending", it)));
    features.extend(flags(step.flags).map(|it| format!("flag:{it}")));
    features.extend(step.edits.iter().map(|it| feature("edit", it)));

    for resource in root.resources.values() {
        features.insert(feature("shape", resource.shape));
        features.extend(resource.lifecycle.iter().map(|it| feature("lifecycle", it)));
        features.extend(resource.is_far.then(|| "cloud:Far".to_owned()));
        features.extend(resource.edges.iter().map(|it| feature("edge", it.via)));
        if root.is_in_module(resource.number) {
            features.insert(feature("layout", root.layout));
        }
    }
    features
}

fn flags(flags: Flags) -> impl Iterator<Item = &'static str> {
    let all = [
        flags.refresh.map(|_| "refresh"),
        flags.target.map(|_| "target"),
        flags.exclude.map(|_| "exclude"),
        flags.replace.map(|_| "replace"),
        flags.skips_unmerged.then_some("skip-unmerged"),
    ];
    all.into_iter().flatten()
}

/// Returns the pairs that could be in one step, and are in none of these.
pub(super) fn never_met(steps: &[&BTreeSet<String>]) -> Vec<String> {
    let all = BTreeSet::from_iter(steps.iter().copied().flatten());
    let mut pairs = Vec::new();

    for (index, one) in all.iter().enumerate() {
        for other in all.iter().skip(index + 1).filter(|it| can_meet(one, it)) {
            if !steps
                .iter()
                .any(|it| it.contains(*one) && it.contains(*other))
            {
                pairs.push(format!("{one} + {other}"));
            }
        }
    }
    pairs
}

/// Takes two features in the order of the alphabet.
fn can_meet(one: &str, other: &str) -> bool {
    let are_both = |kind: &&str| one.starts_with(kind) && other.starts_with(kind);
    let needs_apply = other.starts_with("route") || other.starts_with("trouble");
    let only_looks = matches!(one, "command:Drift" | "command:DiscardedPlan");
    let lacks_flags = one.starts_with("command") && one != "command:Apply";
    let is_refused =
        lacks_flags && other.starts_with("flag") || (one, other) == ("flag:exclude", "flag:target");
    !(EXCLUSIVE_KINDS.iter().any(are_both) || only_looks && needs_apply || is_refused)
}

fn feature(kind: &str, variant: impl Debug) -> String {
    let text = format!("{variant:?}");
    format!("{kind}:{}", text.split('(').next().unwrap())
}
