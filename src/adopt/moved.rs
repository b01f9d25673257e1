//! Gives the instances of a state file the names that the configuration has for them now, and
//! finds the `removed` and `import` blocks that name them.

use crate::blocks::lifecycle_argument;
use crate::folder::{Folder, Module};
use pravo_hcl::{Block, Expr, Kind};
use pravo_state::record::tfstate::InstanceName;
use pravo_state::{Address, Mode, Step};

/// The most `moved` blocks that are followed for one instance.
const LONGEST_CHAIN: usize = 100;

/// Returns the name of an instance after the `moved` blocks, and after a `count` that was added to
/// its block or removed from it.
pub fn follow_moves(folder: &Folder, mut name: InstanceName) -> InstanceName {
    for _ in 0..LONGEST_CHAIN {
        match moved_once(folder, &name) {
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

/// Returns true if the configuration has the block of an instance, whatever its keys are.
pub fn has_block(folder: &Folder, name: &InstanceName) -> bool {
    block_of(folder, name).is_some()
}

/// Returns true if a `removed` block names an instance, and does not ask to destroy its object.
pub fn is_forgotten(folder: &Folder, name: &InstanceName) -> bool {
    naming(folder, name, "removed", "from").any(|block| {
        lifecycle_argument(block, "destroy").is_none_or(|it| *it.kind != Kind::Bool(true))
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
    modules(folder, name)
        .enumerate()
        .flat_map(move |(depth, module)| {
            let calls = name.modules[depth..]
                .iter()
                .flat_map(|(call, _)| ["module", call]);
            let own = Vec::from_iter(calls.chain([name.kind.as_str(), name.name.as_str()]));
            module
                .all(kind)
                .map(|(_, block)| block)
                .filter(move |block| {
                    let named = block.body.get(argument).and_then(names);
                    named.is_some_and(|named| own.starts_with(&named))
                })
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

fn block_of<'a>(folder: &'a Folder, name: &InstanceName) -> Option<&'a Block> {
    let mut calls = name.modules.iter();
    let module = calls.try_fold(folder.root(), |module, (call, _)| {
        Some(&folder.modules[*module.calls.get(call)?])
    })?;
    let kind = if name.mode == Mode::Data {
        "data"
    } else {
        "resource"
    };
    module.block(&format!("{kind}.{}.{}", name.kind, name.name))
}

/// Returns the modules from the root to an instance, as far as they still exist.
fn modules<'a>(folder: &'a Folder, name: &'a InstanceName) -> impl Iterator<Item = &'a Module> {
    let mut calls = name.modules.iter();
    std::iter::successors(Some(folder.root()), move |module| {
        Some(&folder.modules[*module.calls.get(&calls.next()?.0)?])
    })
}

fn moved_once(folder: &Folder, name: &InstanceName) -> Option<InstanceName> {
    let all = name.address().steps();
    modules(folder, name)
        .enumerate()
        .find_map(|(depth, module)| {
            let outer = name.modules[..depth]
                .iter()
                .map(|(_, key)| 2 + usize::from(key.is_some()))
                .sum();
            let (outer, own) = all.split_at(outer);
            module.all("moved").find_map(|(_, block)| {
                let (from, to) = (
                    steps(block.body.get("from")?)?,
                    steps(block.body.get("to")?)?,
                );
                // A move from `a` to `a[0]` does not apply to what has a key already.
                let rest = own
                    .strip_prefix(&from[..])
                    .filter(|_| !(to.starts_with(&from) && own.starts_with(&to)))?;
                let moved = Address::from_steps(&[outer, &to, rest].concat());
                InstanceName::parse(&moved, name.mode, &name.kind).filter(|moved| moved != name)
            })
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
