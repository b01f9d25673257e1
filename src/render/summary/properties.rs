//! A summary has each value that a random plan gives an existing resource.

use super::Summary;
use crate::markdown::{PlanFacts, markdown};
use crate::paint::Paint;
use crate::plan::Style;
use crate::plan::fixtures::{change, empty_plan};
use pravo_model::json::from_plain;
use pravo_model::{AttributePath, PathStep};
use pravo_plan::causes::{Link, Through};
use pravo_plan::{Action, Plan};
use proptest::prelude::*;
use proptest::test_runner::{Config, RngSeed};
use serde_json::{Map, Value, json};
use std::sync::Arc;

const ATTRIBUTES: usize = 8;

/// The way in which one attribute gets a new value.
#[derive(Clone, Copy, Debug)]
enum Edit {
    Scalar,
    NewKey,
    NewElement,
    /// It comes after many other fields of a new element.
    InLargeElement,
    InJson,
    /// A script is edited in its first line, and gets the value as its last one.
    InScript,
    /// A long text is edited at its start, and gets the value at its end.
    AfterLongText,
    Secret,
}

const EDITS: [Edit; 8] = [
    Edit::Scalar,
    Edit::NewKey,
    Edit::NewElement,
    Edit::InLargeElement,
    Edit::InJson,
    Edit::InScript,
    Edit::AfterLongText,
    Edit::Secret,
];

impl Edit {
    /// Returns the attribute before and after.
    fn values(self, new: &str) -> [Value; 2] {
        let long = "some words ".repeat(30);
        match self {
            Self::Scalar | Self::Secret => [json!("old"), json!(new)],
            Self::NewKey => [json!({"kept": 1}), json!({"kept": 1, "key": new})],
            Self::NewElement => [json!(["kept"]), json!(["kept", new])],
            Self::InLargeElement => [json!([]), json!([{"a": long, "b": [long], "z": new}])],
            Self::InJson => ["old", new].map(|it| json!(json!([{"a": long, "z": it}]).to_string())),
            Self::InScript => [
                json!(format!("1\n{long}")),
                json!(format!("2\n{long}\n{new}")),
            ],
            Self::AfterLongText => [json!(format!("1{long}")), json!(format!("2{long}{new}"))],
        }
    }
}

#[derive(Clone, Debug)]
struct Resource {
    is_replaced: bool,
    /// Picks an earlier resource as its cause.
    cause: Option<usize>,
    /// For each attribute that changes, its edit and the number of its value.
    edits: Vec<Option<(Edit, u8)>>,
}

fn resource() -> impl Strategy<Value = Resource> {
    let edit = (prop::sample::select(&EDITS[..]), 0..6_u8);
    let edits = prop::collection::vec(prop::option::of(edit), 1..=ATTRIBUTES);
    let parts = (
        prop::bool::weighted(0.2),
        prop::option::of(0..100_usize),
        edits,
    );
    parts.prop_map(|(is_replaced, cause, edits)| Resource {
        is_replaced,
        cause,
        edits,
    })
}

impl Resource {
    /// Returns each attribute that changes, with its edit and its new value.
    fn new_values(&self) -> impl Iterator<Item = (String, Edit, String)> {
        self.edits.iter().enumerate().filter_map(|(place, edit)| {
            let (edit, number) = (*edit)?;
            Some((
                format!("field{place}"),
                edit,
                format!("{edit:?}-{place}-{number}"),
            ))
        })
    }
}

fn plan_of(resources: &[Resource]) -> Plan {
    let mut plan = empty_plan();
    for (index, resource) in resources.iter().enumerate() {
        let action = if resource.is_replaced {
            Action::Replace
        } else {
            Action::Update
        };
        let mut change = change(&format!("vm.n{index}"), action);
        let path = |name: &str| AttributePath(vec![PathStep::Attribute(name.to_owned())]);

        // An unchanged value makes the diffs far larger than the summary.
        let ballast = ("name".to_owned(), json!("x".repeat(2000)));
        let mut objects = [(); 2].map(|()| Map::from_iter([ballast.clone()]));
        for (name, edit, value) in resource.new_values() {
            for (object, value) in objects.iter_mut().zip(edit.values(&value)) {
                object.insert(name.clone(), value);
            }
            if let Edit::Secret = edit {
                change.extras.sensitive.push(path(&name));
            }
        }
        [change.before, change.after] =
            objects.map(|it| Some(Arc::new(from_plain(&it.into()).unwrap())));

        if resource.is_replaced {
            change.extras.requires_replace.push(path("field0"));
        }
        if let Some(cause) = resource.cause.filter(|_| index > 0) {
            change.extras.links.push(Link {
                from: plan.changes[cause % index].address.clone(),
                through: Through::Value,
                attributes: vec!["field0".to_owned()],
            });
        }
        plan.summary.count(&change);
        plan.changes.push(change);
    }
    plan
}

/// Returns the text from each mention of an attribute up to that of the next one.
fn passages<'a>(summary: &'a str, attribute: &'a str) -> impl Iterator<Item = &'a str> {
    let number = attribute.trim_start_matches("field");
    summary
        .split("field")
        .filter(move |it| it.starts_with(number))
}

fn check(summary: &str, resources: &[Resource]) -> Result<(), TestCaseError> {
    for (name, edit, value) in resources.iter().flat_map(Resource::new_values) {
        let expected = match edit {
            Edit::Secret => "a sensitive value".to_owned(),
            // The quotes count, and 60 characters are shown.
            Edit::AfterLongText => format!("{} characters not shown", 333 + value.len() - 60),
            _ => value,
        };
        let is_shown = passages(summary, &name).any(|it| it.contains(&expected));
        prop_assert!(is_shown, "{name} lacks {expected}:\n{summary}");
    }
    prop_assert!(!summary.contains("Secret"), "{summary}");
    Ok(())
}

proptest! {
    #![proptest_config(Config {
        cases: 64,
        rng_seed: RngSeed::Fixed(1),
        failure_persistence: None,
        ..Config::default()
    })]

    #[test]
    fn the_text_has_each_new_value(resources in prop::collection::vec(resource(), 1..20)) {
        let plan = plan_of(&resources);
        check(&Summary::of(&plan).to_text(Paint::default()), &resources)?;
    }

    #[test]
    fn the_markdown_has_each_new_value_if_no_diff_fits(
        resources in prop::collection::vec(resource(), 1..8),
    ) {
        let plan = plan_of(&resources);
        let render = |limit| markdown(&plan, &PlanFacts::default(), Style::default(), limit).text;

        // This limit leaves room for little more than the summary.
        let length = render(usize::MAX).find("#### Changes").unwrap();
        let text = render(length + 700);
        prop_assert!(!text.contains("#### Changes") && !text.contains("incomplete"), "{text}");
        check(&text, &resources)?;

        let cut = render(length / 2);
        prop_assert!(length < 2000 || cut.contains("This summary is incomplete"), "{cut}");
    }
}
