//! Holds what the text of a story declares, in no language.
//!
//! The label of a block is `bNUMBER_BIRTH_EDIT`. The name of an object is
//! `bNUMBER/KEY/gGENERATION/VALUES`, and its key is that of its module instance and its own.

mod edit;

use super::script::{Block, Edge, Language, Layout, Setting, Shape, Story, Via};
use std::collections::{BTreeMap, BTreeSet};

/// The most blocks that a root has.
pub(super) const BLOCKS: usize = 6;

pub(super) const MODULE_KEYS: [&str; 2] = ["ma", "mb"];

/// Holds the block number and the instance key that are written in an object's name.
#[derive(Clone, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub(super) struct Slot {
    pub(super) number: usize,
    pub(super) key: String,
}

/// An instance of a block. It is the same on all branches, and under all labels.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub(super) struct Instance {
    pub(super) number: usize,
    /// The edit that has added the block. A later block may get the number of a removed one.
    pub(super) birth: usize,
    /// The key of its module instance, or nothing.
    pub(super) module_key: &'static str,
    /// The key of a `count` or `for_each`. A `Loop` has none, since the text does not know it.
    pub(super) key: &'static str,
}

#[derive(Clone)]
pub(super) struct Root {
    pub(super) language: Language,
    pub(super) layout: Layout,
    pub(super) module: Labels,
    module_size: usize,
    /// True once a block has used the provider `inner`, which its records may still need.
    pub(super) has_inner_provider: bool,
    /// The same for the provider `far`.
    pub(super) has_far_provider: bool,
    pub(super) password: Password,
    pub(super) resources: BTreeMap<usize, Resource>,
    pub(super) removals: Vec<Removal>,
    /// Counts the edits, so that each writes a value that no other has.
    edits: usize,
}

#[derive(Clone, PartialEq)]
pub(super) struct Resource {
    pub(super) number: usize,
    pub(super) birth: usize,
    pub(super) shape: Shape,
    pub(super) is_far: bool,
    pub(super) lifecycle: BTreeSet<Setting>,
    pub(super) edges: Vec<Edge>,
    pub(super) labels: Labels,
    pub(super) generation: usize,
    pub(super) note: usize,
    /// True once an edge has led through the block's data source, which then stays.
    pub(super) has_lookup: bool,
    /// The `id` of the object that the text imports.
    pub(super) import: Option<String>,
    size: usize,
}

/// The label of a block or of the module.
#[derive(Clone, PartialEq)]
pub(super) struct Labels {
    pub(super) present: String,
    /// The labels from which it has moved, the oldest first.
    pub(super) former: Vec<String>,
}

/// A `removed` block.
#[derive(Clone)]
pub(super) struct Removal {
    pub(super) number: usize,
    pub(super) labels: Labels,
    pub(super) destroys: bool,
}

#[derive(Clone, Copy, PartialEq)]
pub(super) struct Password {
    pub(super) edition: usize,
    pub(super) is_sensitive: bool,
}

/// All that a text says about the address and the arguments of an instance.
#[derive(PartialEq)]
pub(super) struct Declaration<'a> {
    labels: [&'a str; 2],
    generation: usize,
    /// `None` if the note is ignored.
    note: Option<usize>,
    reads: Vec<(Edge, Vec<Instance>)>,
    password: Option<usize>,
}

impl Labels {
    /// Returns all labels, the oldest first.
    pub(super) fn all(&self) -> impl Iterator<Item = &String> + Clone {
        self.former.iter().chain([&self.present])
    }

    pub(super) fn contains(&self, label: &str) -> bool {
        self.all().any(|it| it == label)
    }
}

impl Password {
    pub(super) fn text(self) -> String {
        format!("phrase-{}-of-the-day", self.edition)
    }

    /// Returns the name of the environment variable from which CUE reads it.
    pub(super) fn variable(self) -> String {
        format!("PASSWORD_{}", self.edition)
    }
}

impl Resource {
    pub(super) fn has(&self, via: Via) -> bool {
        self.edges.iter().any(|it| it.via == via)
    }

    pub(super) fn sets(&self, setting: Setting) -> bool {
        self.lifecycle.contains(&setting)
    }

    /// Returns the number of the block whose `id`s its data source looks up.
    pub(super) fn looked_up(&self) -> Option<usize> {
        let edge = self.edges.iter().find(|it| it.via == Via::DataSource)?;
        Some(edge.to)
    }

    /// Returns the keys of a `count` or `for_each`.
    pub(super) fn keys(&self) -> &'static [&'static str] {
        &self.shape.keys()[..self.size]
    }

    /// Returns the numbers of the blocks on which it depends directly.
    pub(super) fn dependencies(&self) -> impl Iterator<Item = usize> {
        let edges = self.edges.iter().filter(|it| it.via.is_dependency());
        let decider = (self.shape == Shape::Loop).then_some(0);
        edges.map(|it| it.to).chain(decider)
    }
}

impl Shape {
    /// Returns the keys that a block may have.
    pub(super) fn keys(self) -> &'static [&'static str] {
        match self {
            Self::Count => &["0", "1"],
            Self::ForEach => &["ka", "kb"],
            Self::Single | Self::Loop => &[""],
        }
    }
}

impl Root {
    pub(super) fn of(story: &Story) -> Self {
        let mut root = Self {
            language: story.language,
            layout: story.layout,
            module: Labels {
                present: "site_0".to_owned(),
                former: Vec::new(),
            },
            module_size: MODULE_KEYS.len(),
            has_inner_provider: false,
            has_far_provider: false,
            password: Password {
                edition: 0,
                is_sensitive: !story.has_plain_password,
            },
            resources: BTreeMap::new(),
            removals: Vec::new(),
            edits: 0,
        };
        root.add(&Block::default());
        for block in &story.blocks {
            root.add(block);
        }
        root
    }

    /// Returns the nearest block at or below a number.
    pub(super) fn at(&self, number: usize) -> &Resource {
        self.resources.range(..=number).next_back().unwrap().1
    }

    pub(super) fn has_module(&self) -> bool {
        self.layout != Layout::Flat
    }

    pub(super) fn is_in_module(&self, number: usize) -> bool {
        self.has_module() && matches!(number, 2 | 3)
    }

    pub(super) fn has_block_in_module(&self) -> bool {
        self.any(|it| self.is_in_module(it.number))
    }

    pub(super) fn module_keys(&self) -> &'static [&'static str] {
        &MODULE_KEYS[..self.module_size]
    }

    pub(super) fn any(&self, holds: impl Fn(&Resource) -> bool) -> bool {
        self.resources.values().any(holds)
    }

    /// Returns true if a plan may have to leave something for a later round.
    pub(super) fn has_rounds(&self) -> bool {
        self.has_inner_provider || self.any(|it| it.shape == Shape::Loop)
    }

    /// Returns the number of instances of each `count` and `for_each`, by the name of its block.
    pub(super) fn sizes(&self) -> BTreeMap<String, usize> {
        let resources = self.resources.values();
        let sized = resources.filter(|it| matches!(it.shape, Shape::Count | Shape::ForEach));
        sized
            .map(|it| (format!("b{}", it.number), it.size))
            .collect()
    }

    /// Returns the instances of a block, in the order of their keys.
    pub(super) fn instances_of(&self, resource: &Resource) -> Vec<Instance> {
        let module_keys = if self.is_in_module(resource.number) {
            self.module_keys()
        } else {
            &[""]
        };

        let mut instances = Vec::new();
        for module_key in module_keys {
            instances.extend(resource.keys().iter().map(|key| Instance {
                number: resource.number,
                birth: resource.birth,
                module_key,
                key,
            }));
        }
        instances
    }

    /// Returns all instances. Each comes after those that it needs.
    pub(super) fn instances(&self) -> Vec<Instance> {
        let mut resources = Vec::from_iter(self.resources.values());
        resources.sort_by_cached_key(|it| self.with_needs([it.number].into()).len());

        let instances = resources.into_iter().map(|it| self.instances_of(it));
        instances.flatten().collect()
    }

    /// Returns the block to which an instance belongs, also if that no longer has its key.
    pub(super) fn block_of(&self, instance: Instance) -> Option<&Resource> {
        let resource = self.resources.get(&instance.number)?;
        (resource.birth == instance.birth).then_some(resource)
    }

    /// Returns the block that declares an instance.
    pub(super) fn declaring(&self, instance: Instance) -> Option<&Resource> {
        let resource = self.block_of(instance)?;
        let has_key = self.instances_of(resource).contains(&instance);
        has_key.then_some(resource)
    }

    /// Returns the instances of a block that a reader sees. In the module, those are its own.
    pub(super) fn seen_by(&self, reader: Instance, number: usize) -> Vec<Instance> {
        let mut instances = self.instances_of(self.at(number));
        instances.retain(|it| it.is_beside(reader));
        instances
    }

    pub(super) fn declaration(&self, instance: Instance) -> Option<Declaration<'_>> {
        let resource = self.declaring(instance)?;
        let is_inside = self.is_in_module(instance.number);
        let module = if is_inside { &self.module.present } else { "" };
        let edges = resource.edges.iter().filter(|it| it.via.has_value());
        let reads = edges.map(|it| (*it, self.seen_by(instance, it.to)));

        Some(Declaration {
            labels: [module, &resource.labels.present],
            generation: resource.generation,
            note: (!resource.sets(Setting::IgnoreChanges)).then_some(resource.note),
            reads: reads.collect(),
            password: resource.has(Via::Password).then_some(self.password.edition),
        })
    }

    /// Returns true if another text gives an instance another address or other arguments.
    pub(super) fn differs_in(&self, other: &Self, instance: Instance) -> bool {
        self.declaration(instance) != other.declaration(instance)
    }

    /// Returns true if another text differs in nothing but the literal part of the name.
    pub(super) fn differs_only_in_name(&self, other: &Self, instance: Instance) -> bool {
        let without_name = |it| Declaration {
            generation: 0,
            ..it
        };
        let [one, other] = [self, other].map(|it| it.declaration(instance).map(without_name));
        one == other
    }

    /// Returns the numbers of the blocks whose text differs in any way, or that one text lacks.
    pub(super) fn edited_blocks(&self, other: &Self) -> BTreeSet<usize> {
        let is_module_edited = self.module != other.module || self.module_size != other.module_size;
        let is_edited = |number: &usize| {
            let resource = self.resources.get(number);
            let has_password = resource.is_some_and(|it| it.has(Via::Password));
            resource != other.resources.get(number)
                || self.is_in_module(*number) && is_module_edited
                || has_password && self.password != other.password
        };
        (0..BLOCKS).filter(is_edited).collect()
    }

    /// Returns the blocks on which a block depends directly. In Terraform's language, a loop over
    /// the instances of a module depends on all that is in them.
    pub(super) fn needs_of(&self, number: usize) -> Vec<usize> {
        self.direct_needs(number, self.language != Language::Cue)
    }

    /// Returns the blocks on which a block depends, also indirectly.
    pub(super) fn indirect_needs_of(&self, number: usize) -> BTreeSet<usize> {
        closure(BTreeSet::from_iter(self.needs_of(number)), |it| {
            self.needs_of(*it)
        })
    }

    /// Returns some blocks together with all that they need in either language.
    pub(super) fn with_needs(&self, numbers: BTreeSet<usize>) -> BTreeSet<usize> {
        closure(numbers, |it| self.direct_needs(*it, true))
    }

    fn direct_needs(&self, number: usize, reads_whole_module: bool) -> Vec<usize> {
        let resource = self.resources.get(&number);
        let mut needs = Vec::from_iter(resource.into_iter().flat_map(Resource::dependencies));

        let reads_module =
            !self.is_in_module(number) && needs.iter().any(|it| self.is_in_module(*it));
        if reads_module && reads_whole_module {
            needs.extend([2, 3]);
        }
        needs
    }
}

impl Instance {
    /// Returns true unless two instances lie in different instances of the module.
    pub(super) fn is_beside(self, other: Self) -> bool {
        self.module_key.is_empty()
            || other.module_key.is_empty()
            || self.module_key == other.module_key
    }
}

/// Returns some nodes together with all that can be reached from them.
pub(super) fn closure<T: Copy + Ord>(
    mut nodes: BTreeSet<T>,
    next: impl Fn(&T) -> Vec<T>,
) -> BTreeSet<T> {
    let mut pending = Vec::from_iter(nodes.iter().copied());
    while let Some(node) = pending.pop() {
        pending.extend(next(&node).into_iter().filter(|it| nodes.insert(*it)));
    }
    nodes
}
