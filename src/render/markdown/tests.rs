//! Markdown of plans that are far larger than a comment.

use super::{PlanFacts, markdown};
use crate::plan::Style;
use crate::plan::fixtures::{change, empty_plan};
use pravo_plan::{Action, Plan};

/// Returns a plan of 10,000 changes, whose last ones are destroys.
fn plan(destroys: usize) -> Plan {
    let mut plan = empty_plan();
    for n in (0..10_000).rev() {
        let action = if n < destroys {
            Action::Delete
        } else {
            Action::Create
        };
        let change = change(&format!("zone.vm_{n}"), action);
        plan.summary.count(&change);
        plan.changes.push(change);
    }
    plan
}

#[test]
fn destroys_come_first_and_everything_else_is_counted() {
    let report = PlanFacts {
        warnings: plan(0).warnings,
        refusals: vec!["no".repeat(50)],
        facts: vec![("Needs", "1 approval".to_owned())],
        drift: String::new(),
    };
    for (destroys, limit) in [(0, 1000), (3, 1500), (300, 65_000), (4000, 65_000)] {
        let found = markdown(&plan(destroys), &report, Style::default(), limit);
        let text = &found.text;
        assert!(text.len() <= limit && found.unnamed_destroys == 0);
        let list = text.split("\n#### ").nth(1).unwrap();
        assert_eq!(list.matches("zone.vm_").count(), destroys);
        assert!(text.contains("Needs: `1 approval`") && text.contains("nonono"));
        let diffs = 10_000 - text.matches("<details><summary><code>").count();
        assert!(
            text.lines()
                .last()
                .unwrap()
                .contains(&format!("{diffs} diffs"))
        );
    }
}

#[test]
fn a_list_of_destroys_that_cannot_fit_says_so() {
    let report = PlanFacts {
        facts: vec![("Stored as", "plan-3fa9c1d2".to_owned())],
        ..PlanFacts::default()
    };
    for limit in [1000, 65_000] {
        let found = markdown(&plan(10_000), &report, Style::default(), limit);
        assert!(found.text.len() <= limit);
        assert!(found.text.contains("- Stored as"), "{limit}");
        let named = found.text.matches("zone.vm_").count();
        assert_eq!(named + found.unnamed_destroys, 10_000);
        let alert = format!("incomplete: {} more destroyed", found.unnamed_destroys);
        assert!(found.text.contains(&alert));
    }
}
