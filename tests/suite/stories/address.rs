//! Spells addresses in the language of a root, and reads them back.

use super::root::{Instance, MODULE_KEYS, Resource, Root, Slot};
use super::script::{Language, Layout, Selection, Shape};
use crate::support::judge::{Snapshot, is_among};
use regex::Regex;
use std::sync::LazyLock;

/// The parts of the address of a `test_thing`.
pub(super) struct Parsed<'a> {
    pub(super) instance: Instance,
    /// The label of the module, if the instance lies in that.
    pub(super) module: Option<&'a str>,
    pub(super) label: &'a str,
    /// All its keys, with that of a `Loop`.
    pub(super) keys: String,
}

/// Returns the addresses that name a selection, with those from which its records move.
pub(super) fn of_selection(root: &Root, selection: Selection, now: &Snapshot) -> Vec<String> {
    let of_block = |number, is_instance| {
        let resource = root.at(number);
        let mut addresses = Vec::new();
        for module in root.module.all() {
            let labels = resource.labels.all();
            addresses.extend(labels.map(|it| spell(root, resource, module, it, is_instance)));
        }
        addresses
    };
    let mut addresses = match selection {
        Selection::ModuleInstance if root.has_block_in_module() => {
            let modules = root.module.all();
            modules.map(|it| module_instance(root, it, "mb")).collect()
        }
        Selection::ModuleInstance => of_block(0, false),
        Selection::Block(number) => of_block(number, false),
        Selection::FirstInstance(number) => of_block(number, true),
    };

    let present = addresses.pop().unwrap();
    let is_recorded = |name: &String| {
        now.records
            .iter()
            .any(|it| is_among(it.confirmed_address(), &[name]))
    };
    addresses.retain(|it| *it != present && is_recorded(it));
    addresses.sort();
    addresses.dedup();
    addresses.insert(0, present);
    addresses
}

/// Returns the address of the first instance of a block, or of a loop as a whole.
pub(super) fn of_first_instance(root: &Root, number: usize) -> String {
    let resource = root.at(number);
    let label = &resource.labels.present;
    spell(root, resource, &root.module.present, label, true)
}

/// Takes an address apart, unless that is no `test_thing`.
pub(super) fn parse(address: &str) -> Option<Parsed<'_>> {
    static MODULE: LazyLock<Regex> = LazyLock::new(|| Regex::new(r"\bsite_\d+").unwrap());
    static LABEL: LazyLock<Regex> = LazyLock::new(|| Regex::new(r"\bb(\d)_(\d+)_\d+").unwrap());
    static KEY: LazyLock<Regex> =
        LazyLock::new(|| Regex::new(r"\b([mk][ab]|id\d+x|\d)\b").unwrap());

    let label = LABEL.captures(address)?;
    let keys = String::from_iter(KEY.find_iter(address).map(|it| it.as_str()));
    let (module_key, key) = split_keys(&keys);
    Some(Parsed {
        instance: Instance {
            number: label[1].parse().unwrap(),
            birth: label[2].parse().unwrap(),
            module_key,
            key,
        },
        module: MODULE.find(address).map(|it| it.as_str()),
        label: label.get_match().as_str(),
        keys,
    })
}

/// Returns the instance that an address names, as the name of its object has it.
pub(super) fn slot_of(address: &str) -> Option<Slot> {
    parse(address).map(|it| Slot {
        number: it.instance.number,
        key: it.keys,
    })
}

/// Returns the key of the module instance, and that of a `count` or `for_each`.
pub(super) fn split_keys(keys: &str) -> (&'static str, &'static str) {
    let module_key = MODULE_KEYS.into_iter().find(|it| keys.starts_with(it));
    let module_key = module_key.unwrap_or_default();

    let mut known = Shape::Count.keys().iter().chain(Shape::ForEach.keys());
    let key = known.find(|it| **it == &keys[module_key.len()..]);
    (module_key, key.unwrap_or(&""))
}

fn module_instance(root: &Root, label: &str, key: &str) -> String {
    match root.language {
        Language::Folder => format!("module.{label}[{key:?}]"),
        Language::CalledModule => format!("app.module.{label}.{key}"),
        Language::Cue => format!("{label}.{key}"),
    }
}

fn spell(root: &Root, resource: &Resource, module: &str, label: &str, is_instance: bool) -> String {
    let is_cue = root.language == Language::Cue;
    let nested = match root.layout {
        Layout::NestedModule if is_cue => "rack.",
        Layout::NestedModule => "module.rack.",
        Layout::Flat | Layout::Module => "",
    };
    let parent = match root.language {
        _ if root.is_in_module(resource.number) => {
            format!("{}.{nested}", module_instance(root, module, "ma"))
        }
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
