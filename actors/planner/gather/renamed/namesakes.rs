//! Finds objects that are the same under two addresses although their configurations differ, such
//! as files with the same path.

use super::makes;
use pravo_plan::Change;
use pravo_plan::decide::naming::NameAttributes;
use pravo_plan::order::{ObjectChange, ObjectSpec, Successor, successors};
use std::collections::{BTreeMap, BTreeSet};

/// Finds a successor for each object that is destroyed while another of the same name is created.
/// `known` are the successors that have the same configuration.
pub(super) fn find(changes: &[Change], known: &[Successor]) -> Vec<Successor> {
    let old: BTreeSet<usize> = known.iter().map(|successor| successor.old).collect();
    let new: BTreeSet<usize> = known.iter().map(|successor| successor.new).collect();
    let destroyed = changes.iter().filter(|it| it.destroys_object());
    let by_type = BTreeMap::from_iter(destroyed.filter_map(|it| {
        Some((
            &it.type_name,
            NameAttributes::of(&it.schema, it.before.as_ref()?)?,
        ))
    }));

    let names = changes.iter().enumerate().map(|(at, change)| {
        let before = change.before.as_deref();
        let before = before.filter(|_| change.destroys_object() && !old.contains(&at));
        let after = change.after.as_deref();
        let after = after.filter(|_| makes(change) && !new.contains(&at));
        (
            at,
            [before, after].map(|object| by_type.get(&change.type_name)?.name_of(object?)),
        )
    });
    let names: Vec<_> = names.filter(|(_, [old, new])| old != new).collect();
    successors(names.iter().map(|(at, [old, new])| {
        let change = &changes[*at];
        let turn = ObjectChange {
            address: &change.address,
            old: old.as_deref().map(|name| making(change, name)),
            new: new.as_deref().map(|name| making(change, name)),
        };
        (*at, turn)
    }))
}

fn making<'a>(change: &'a Change, name: &'a str) -> ObjectSpec<'a> {
    ObjectSpec {
        provider: &change.provider,
        type_name: &change.type_name,
        config_hash: name,
    }
}
