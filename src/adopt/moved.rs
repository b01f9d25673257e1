//! Gives the instances of a state file the names that the configuration has for them now, and
//! finds the `removed` and `import` blocks that name them.

use crate::folder::Folder;
use pravo_hcl::{Expr, Kind};
use pravo_state::terraform::InstanceName;
use pravo_state::{Mode, Step};
use pravo_terraform::Moves;

/// The most `moved` blocks that are followed for one instance.
const LONGEST_CHAIN: usize = 100;

/// Returns the name of an instance after the `moved` blocks, and after a `count` that was added to
/// its block or removed from it.
pub fn follow_moves(folder: &Folder, mut name: InstanceName) -> InstanceName {
    for _ in 0..LONGEST_CHAIN {
        match moved(&folder.moves, &name).or_else(|| moved_in_module(folder, &name)) {
            Some(next) => name = next,
            None => break,
        }
    }
    name
}

/// Returns true if the configuration has the block of a resource, whatever its keys are.
pub fn has_block(folder: &Folder, name: &InstanceName) -> bool {
    folder.moves.has_block(name)
        || in_module(folder, name).is_some_and(|(moves, inner)| moves.has_block(&inner))
}

/// Returns true if a `removed` block names an instance, and does not ask to destroy its object.
pub fn is_forgotten(folder: &Folder, name: &InstanceName) -> bool {
    let forgets =
        |moves: &Moves, name: &InstanceName| moves.fate(name).lifecycle.is_some_and(|it| it.forget);
    forgets(&folder.moves, name)
        || in_module(folder, name).is_some_and(|(moves, inner)| forgets(moves, &inner))
}

/// Returns true if an `import` block may name an instance. Keys are not compared, because they may
/// be computed.
pub fn has_import(folder: &Folder, name: &InstanceName) -> bool {
    let calls = name.modules.iter().flat_map(|(call, _)| ["module", call]);
    let own = Vec::from_iter(calls.chain([name.kind.as_str(), name.name.as_str()]));
    folder.all("import").any(|(_, block)| {
        let named = block.body.get("to").and_then(names);
        named.is_some_and(|named| own.starts_with(&named))
    })
}

/// Returns the names in a reference, without its keys.
fn names(value: &Expr) -> Option<Vec<&str>> {
    match &*value.kind {
        Kind::Name(name) => Some(vec![name]),
        Kind::Get(inner, name) => Some([names(inner)?, vec![name]].concat()),
        Kind::Index(inner, _) => names(inner),
        _ => None,
    }
}

/// Returns the rules of the module that a resource is in, and the name that it has there.
fn in_module<'a>(folder: &'a Folder, name: &InstanceName) -> Option<(&'a Moves, InstanceName)> {
    let ((call, _), inner) = name
        .modules
        .split_first()
        .filter(|_| name.mode == Mode::Managed)?;
    Some((
        &folder.called.get(call)?.moves,
        InstanceName {
            modules: inner.to_vec(),
            ..name.clone()
        },
    ))
}

fn moved_in_module(folder: &Folder, name: &InstanceName) -> Option<InstanceName> {
    let (moves, inner) = in_module(folder, name)?;
    let mut moved = moved(moves, &inner)?;
    moved.modules.insert(0, name.modules[0].clone());
    Some(moved)
}

/// Returns the name that the rules of one module give an instance, if that is another one.
fn moved(moves: &Moves, name: &InstanceName) -> Option<InstanceName> {
    InstanceName::parse(&moves.fate(name).address, name.mode, &name.kind).filter(|it| it != name)
}

/// Returns the steps of a reference with constant keys, such as `module.a["k"].t.b`.
pub(crate) fn steps(value: &Expr) -> Option<Vec<Step>> {
    let (inner, last) = match &*value.kind {
        Kind::Name(name) => return Some(vec![Step::Field(name.clone())]),
        Kind::Get(inner, name) => (inner, Step::Field(name.clone())),
        Kind::Index(inner, key) => match &*key.kind {
            Kind::Number(digits) => (inner, Step::Index(digits.parse().ok()?)),
            _ => (inner, Step::Field(key.as_str()?.to_owned())),
        },
        _ => return None,
    };
    Some([steps(inner)?, vec![last]].concat())
}
