//! Finds the instances that an entry in the dependencies of a state file stands for.
//!
//! An entry names a block, without any key. It means only those instances of the block that lie in
//! the same instances of all modules that the user of the block is in too.

use pravo_model::terraform::InstanceName;
use pravo_model::{Address, Step};
use std::collections::HashMap;

/// The calls of modules that lead to an instance, each with its key.
pub(super) type ModulePath = Vec<(String, Option<Step>)>;

/// The addresses of the instances of each block.
#[derive(Debug, Default)]
pub(super) struct InstancesByBlock(HashMap<String, Instances>);

/// The instances of one block, sorted by their modules.
#[derive(Debug, Default)]
struct Instances {
    modules: Vec<ModulePath>,
    addresses: Vec<Address>,
}

impl InstancesByBlock {
    /// Sorts some instances by their blocks.
    pub(super) fn of<'a>(names: impl IntoIterator<Item = &'a InstanceName>) -> Self {
        let mut names = Vec::from_iter(names);
        names.sort();

        let mut blocks = HashMap::<String, Instances>::new();
        for name in names {
            let instances = blocks.entry(name.block()).or_default();
            instances.modules.push(name.modules.clone());
            instances.addresses.push(name.record_address());
        }
        Self(blocks)
    }

    /// Returns each block with all its instances.
    pub(super) fn iter(&self) -> impl Iterator<Item = (&String, &[Address])> {
        self.0.iter().map(|(block, it)| (block, &*it.addresses))
    }

    /// Returns the instances of a block that a resource in the modules `user` may depend on.
    pub(super) fn used_from(&self, user: &ModulePath, block: &str) -> &[Address] {
        let Some(Instances { modules, addresses }) = self.0.get(block) else {
            return &[];
        };

        let calls = user.iter().zip(&modules[0]);
        let shared = calls.take_while(|(own, other)| own.0 == other.0).count();
        let start = modules.partition_point(|it| it[..shared] < user[..shared]);
        let end = modules.partition_point(|it| it[..shared] <= user[..shared]);
        &addresses[start..end]
    }
}
