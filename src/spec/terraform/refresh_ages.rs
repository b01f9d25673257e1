//! Gives the nodes of a folder the ages that `refresh_ages` sets for their types and addresses.

use crate::cue::view::nearest;
use crate::{Age, Declarations, NodeDecl};
use pravo_model::terraform::InstanceName;
use pravo_model::{Mode, Step};
use pravo_terraform::Configuration;
use std::collections::BTreeSet;
use std::sync::Arc;

/// The endings of the data sources that say who is logged in.
const OF_CALLER: [&str; 6] = [
    "_caller_identity",
    "_client_config",
    "_client_openid_userinfo",
    "_current_user",
    "_iam_session_context",
    "_cluster_auth",
];

/// How closely a key names a node. A later variant wins, and then a higher number.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Specificity {
    Type,
    /// Its address, with this many instance keys.
    Address(usize),
}

/// Sets the age of each node that a key matches, and warns of the keys that match none.
pub(super) fn assign(declared: &mut Declarations, configuration: &Configuration) {
    let ages = &declared.settings.refresh_ages;
    if ages.is_empty() {
        return;
    }

    let mut unused = BTreeSet::from_iter(ages.iter().map(|(key, _)| key.as_str()));
    let mut of_caller = BTreeSet::new();
    for node in &mut declared.nodes {
        let Some(name) = name_of(node) else { continue };
        let parts = parts_of(&name);
        let type_key = type_key(&name);

        let mut best = None;
        for (key, age) in ages {
            let found = if *key == type_key {
                Some(Specificity::Type)
            } else {
                match_address(key, &parts)
            };
            if found.is_some() {
                unused.remove(key.as_str());
            }
            if found > best {
                best = found;
                Arc::make_mut(node).extras.refresh = Some(age.clone());
            }
        }

        let has_age = node
            .extras
            .refresh
            .as_ref()
            .is_some_and(|it| *it != Age::Always);
        if has_age && name.mode == Mode::Data && OF_CALLER.iter().any(|it| name.kind.ends_with(it))
        {
            of_caller.insert(type_key);
        }
    }

    let file = declared.settings.file();
    for kind in of_caller {
        declared.warnings.push(format!(
            "{file}: {kind} describes whoever runs pravo, so with an age in refresh_ages a plan may \
             use another user's identity; remove that age"
        ));
    }

    // A block that is switched off in this workspace is no mistake.
    let blocks = configuration.types_and_blocks();
    unused.retain(|key| !blocks.contains(*key));

    // A block that is not expanded yet may still match.
    if unused.is_empty() || !declared.open.is_empty() {
        return;
    }
    let names = declared.nodes.iter().filter_map(|it| name_of(it));
    let known = BTreeSet::from_iter(names.flat_map(|it| [type_key(&it), it.block()]));
    for key in unused {
        declared.warnings.push(format!(
            "{file}: {key:?} in refresh_ages matches no resource or data source; {}",
            advice(key, &known)
        ));
    }
}

fn name_of(node: &NodeDecl) -> Option<InstanceName> {
    InstanceName::parse(&node.address, node.mode, &node.resource_type.type_name)
}

fn type_key(name: &InstanceName) -> String {
    match name.mode {
        Mode::Managed => name.kind.clone(),
        Mode::Data => format!("data.{}", name.kind),
    }
}

/// Splits an address into its calls and its block, each with the text of its instance key.
fn parts_of(name: &InstanceName) -> Vec<(String, Option<String>)> {
    let text = |key: &Step| match key {
        Step::Index(index) => format!("[{index}]"),
        Step::Field(key) => format!("[{key:?}]"),
    };

    let mut parts = Vec::new();
    let mut separator = "";
    for (call, key) in &name.modules {
        parts.push((format!("{separator}module.{call}"), key.as_ref().map(text)));
        separator = ".";
    }
    let block = format!("{separator}{}.{}", type_key(name), name.name);
    parts.push((block, name.key.as_ref().map(text)));
    parts
}

/// Matches a key with an address. An instance key that it leaves out stands for all instances.
fn match_address(mut key: &str, parts: &[(String, Option<String>)]) -> Option<Specificity> {
    let mut instance_keys = 0;
    for (name, instance) in parts {
        key = key.strip_prefix(name)?;
        if let Some(rest) = instance.as_ref().and_then(|it| key.strip_prefix(it)) {
            key = rest;
            instance_keys += 1;
        }
    }
    key.is_empty()
        .then_some(Specificity::Address(instance_keys))
}

fn advice(key: &str, known: &BTreeSet<String>) -> String {
    let all = known.iter().map(String::as_str);
    let longer = all
        .clone()
        .find(|it| it.ends_with(&format!(".{key}")) || it.starts_with(&format!("{key}.")));

    match longer.or_else(|| nearest(key, all)) {
        Some(meant) => format!("did you mean {meant:?}?"),
        None => {
            "write a type such as \"data.aws_iam_user\", or the address of a resource".to_owned()
        }
    }
}
