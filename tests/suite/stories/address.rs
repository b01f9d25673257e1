//! Spells addresses in the language of a root, and reads them back.

use super::root::{Resource, Root, Slot};
use super::script::{Language, Selection, Shape};
use crate::support::judge::{Snapshot, is_among};
use regex::Regex;
use std::sync::LazyLock;

/// Returns the addresses that name a selection, with those from which its records move.
pub(super) fn of_selection(root: &Root, selection: Selection, now: &Snapshot) -> Vec<String> {
    let (resource, is_instance) = match selection {
        Selection::ModuleInstance if root.has_module => return vec![module_instance(root, "mb")],
        Selection::ModuleInstance => (root.at(0), false),
        Selection::Block(number) => (root.at(number), false),
        Selection::FirstInstance(number) => (root.at(number), true),
    };
    let spelt = |label: &String| spell(root, resource, label, is_instance);
    let is_recorded = |name: &String| now.records.iter().any(|it| is_among(&it.addr, &[name]));

    let former = resource.former_labels.iter().map(spelt).filter(is_recorded);
    [spelt(&resource.label)].into_iter().chain(former).collect()
}

/// Returns the address of the first instance of a block, or of a loop as a whole.
pub(super) fn of_first_instance(root: &Root, number: usize) -> String {
    let resource = root.at(number);
    spell(root, resource, &resource.label, true)
}

/// Returns the instance that an address names, unless that is no `test_thing`.
pub(super) fn slot_of(address: &str) -> Option<Slot> {
    static LABEL: LazyLock<Regex> = LazyLock::new(|| Regex::new(r"\bb(\d)_\d+").unwrap());
    static KEY: LazyLock<Regex> =
        LazyLock::new(|| Regex::new(r"\b([mk][ab]|id\d+x|\d)\b").unwrap());

    Some(Slot {
        number: LABEL.captures(address)?[1].parse().unwrap(),
        key: KEY.find_iter(address).map(|it| it.as_str()).collect(),
    })
}

fn module_instance(root: &Root, key: &str) -> String {
    match root.language {
        Language::Folder => format!("module.site[{key:?}]"),
        Language::CalledModule => format!("app.module.site.{key}"),
        Language::Cue => format!("site.{key}"),
    }
}

fn spell(root: &Root, resource: &Resource, label: &str, is_instance: bool) -> String {
    let is_cue = root.language == Language::Cue;
    let parent = match root.language {
        _ if root.is_in_module(resource.number) => module_instance(root, "ma") + ".",
        Language::CalledModule => "app.".to_owned(),
        Language::Folder | Language::Cue => String::new(),
    };
    let kind = if is_cue { "" } else { "test_thing." };
    let key = match resource.shape {
        Shape::Count if is_instance => "[0]",
        Shape::ForEach if is_instance && root.language != Language::Folder => ".ka",
        Shape::ForEach if is_instance => r#"["ka"]"#,
        _ => "",
    };
    format!("{parent}{kind}{label}{key}")
}
