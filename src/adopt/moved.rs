//! Gives the instances of a state file the names that the configuration has for them now, and
//! finds the `removed` and `import` blocks that name them.
//!
//! The blocks of the root are read here and not by [`Moves`], because a root can be adopted that
//! the evaluator refuses.

use crate::blocks::lifecycle_argument;
use crate::folder::{Folder, rules};
use pravo_hcl::{Block, Expr, Kind};
use pravo_model::terraform::InstanceName;
use pravo_model::{Address, Mode, Step};
use pravo_terraform::Moves;

/// The most `moved` blocks that are followed for one instance.
const LONGEST_CHAIN: usize = 100;

/// Returns the name of an instance after the `moved` blocks, and after a `count` that was added to
/// its block or removed from it.
pub fn follow_moves(folder: &Folder, mut name: InstanceName) -> InstanceName {
    for _ in 0..LONGEST_CHAIN {
        match moved_once(folder, &name).or_else(|| moved_in_module(folder, &name)) {
            Some(next) => name = next,
            None => break,
        }
    }
    if let Some(block) = block_of(folder, &name) {
        match (
            block.body.get("count"),
            block.body.get("for_each"),
            &name.key,
        ) {
            (Some(_), _, None) => name.key = Some(Step::Index(0)),
            (None, None, Some(Step::Index(0))) => name.key = None,
            _ => {}
        }
    }
    name
}

/// Returns true if the configuration has the block of a resource, whatever its keys are.
pub fn has_block(folder: &Folder, name: &InstanceName) -> bool {
    block_of(folder, name).is_some()
        || in_module(folder, name).is_some_and(|(moves, inner)| moves.has_block(&inner))
}

/// Returns true if a `removed` block names an instance, and does not ask to destroy its object.
pub fn is_forgotten(folder: &Folder, name: &InstanceName) -> bool {
    let in_module = in_module(folder, name).and_then(|(moves, inner)| moves.fate(&inner).lifecycle);
    in_module.is_some_and(|it| it.forget)
        || naming(folder, name, "removed", "from").any(|block| {
            match lifecycle_argument(block, "destroy") {
                Some(destroy) => *destroy.kind != Kind::Bool(true),
                None => !rules().removed_destroys,
            }
        })
}

/// Returns true if an `import` block may name an instance.
pub fn has_import(folder: &Folder, name: &InstanceName) -> bool {
    naming(folder, name, "import", "to").next().is_some()
}

/// Returns the blocks of a type whose argument names the resource of an instance, or a module
/// around it. Keys are not compared, because they may be computed.
fn naming<'a>(
    folder: &'a Folder,
    name: &'a InstanceName,
    kind: &'a str,
    argument: &'a str,
) -> impl Iterator<Item = &'a Block> {
    let calls = name.modules.iter().flat_map(|(call, _)| ["module", call]);
    let own = Vec::from_iter(calls.chain([name.kind.as_str(), name.name.as_str()]));
    folder
        .all(kind)
        .map(|(_, block)| block)
        .filter(move |block| {
            let named = block.body.get(argument).and_then(names);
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

/// Returns the block of an instance in the root.
fn block_of<'a>(folder: &'a Folder, name: &InstanceName) -> Option<&'a Block> {
    let kind = if name.mode == Mode::Data {
        "data"
    } else {
        "resource"
    };
    folder
        .block(&format!("{kind}.{}.{}", name.kind, name.name))
        .filter(|_| name.modules.is_empty())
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
    let mut moved = InstanceName::parse(&moves.fate(&inner).address, name.mode, &name.kind)?;
    moved.modules.insert(0, name.modules[0].clone());
    (moved != *name).then_some(moved)
}

fn moved_once(folder: &Folder, name: &InstanceName) -> Option<InstanceName> {
    let own = name.address().steps();
    folder.all("moved").find_map(|(_, block)| {
        let from = steps(block.body.get("from")?)?;
        let to = steps(block.body.get("to")?)?;
        // A move from `a` to `a[0]` does not apply to what has a key already.
        let rest = own
            .strip_prefix(&from[..])
            .filter(|_| !(to.starts_with(&from) && own.starts_with(&to)))?;
        let moved = Address::from_steps(&[&to, rest].concat());
        InstanceName::parse(&moved, name.mode, &name.kind).filter(|moved| moved != name)
    })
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
