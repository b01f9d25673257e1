//! Holds what the text of a story declares, in no language, and edits it.
//!
//! Edges lead only to lower numbers, so there is no cycle. The name of an object is
//! `bNUMBER/KEY/gGENERATION/VALUES`, and its key is that of its module instance and its own.

use super::script::{Block, Edge, Edit, Language, Lifecycle, Selection, Shape, Story, Via};
use std::collections::{BTreeMap, BTreeSet};

/// The most blocks that a root has.
pub(super) const BLOCKS: usize = 6;

const MODULE_KEYS: [&str; 2] = ["ma", "mb"];

/// The number of a block and the key of an instance. A rename changes neither.
#[derive(Clone, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub(super) struct Slot {
    pub(super) number: usize,
    pub(super) key: String,
}

#[derive(Clone)]
pub(super) struct Root {
    pub(super) language: Language,
    pub(super) has_module: bool,
    module_size: usize,
    /// True once a block has used the provider `inner`, which its records may still need.
    pub(super) has_inner_provider: bool,
    pub(super) resources: BTreeMap<usize, Resource>,
    /// Counts the edits, so that each writes a value that no other has.
    edits: usize,
}

#[derive(Clone)]
pub(super) struct Resource {
    pub(super) number: usize,
    pub(super) shape: Shape,
    pub(super) lifecycle: Lifecycle,
    pub(super) edges: Vec<Edge>,
    pub(super) label: String,
    /// The labels from which it has moved, the oldest first.
    pub(super) former_labels: Vec<String>,
    pub(super) generation: usize,
    pub(super) note: usize,
    /// True once an edge has led through the block's data source, which then stays.
    pub(super) has_lookup: bool,
    /// The `id` of the object that the text imports.
    pub(super) import: Option<String>,
    size: usize,
}

impl Slot {
    pub(super) fn module_key(&self) -> Option<&'static str> {
        MODULE_KEYS.into_iter().find(|it| self.key.starts_with(it))
    }
}

impl Resource {
    pub(super) fn has(&self, via: Via) -> bool {
        self.edges.iter().any(|it| it.via == via)
    }

    /// Returns the number of the block whose `id`s its data source looks up.
    pub(super) fn looked_up(&self) -> Option<usize> {
        let edge = self.edges.iter().find(|it| it.via == Via::DataSource)?;
        Some(edge.to)
    }

    /// Returns the keys of a `count` or `for_each`.
    pub(super) fn keys(&self) -> &'static [&'static str] {
        match self.shape {
            Shape::Count => &["0", "1"][..self.size],
            Shape::ForEach => &["ka", "kb"][..self.size],
            Shape::Single | Shape::Loop => &[""],
        }
    }
}

impl Root {
    pub(super) fn of(story: &Story) -> Self {
        let mut root = Self {
            language: story.language,
            has_module: story.has_module,
            module_size: MODULE_KEYS.len(),
            has_inner_provider: false,
            resources: BTreeMap::new(),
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

    pub(super) fn is_in_module(&self, number: usize) -> bool {
        self.has_module && matches!(number, 2 | 3)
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

    /// Returns the instances of a block. `first_id` is the `id` of block 0.
    pub(super) fn slots(&self, resource: &Resource, first_id: &str) -> Vec<Slot> {
        let number = resource.number;
        let outer = if self.is_in_module(number) {
            self.module_keys()
        } else {
            &[""]
        };
        let inner = match resource.shape {
            Shape::Loop => &[first_id],
            _ => resource.keys(),
        };
        let keys = outer
            .iter()
            .flat_map(|outer| inner.iter().map(move |inner| format!("{outer}{inner}")));
        keys.map(|key| Slot { number, key }).collect()
    }

    /// Returns the block that declares an instance. It never finds an instance of a `Loop`, whose
    /// key the text does not have.
    pub(super) fn block_of(&self, slot: &Slot) -> Option<&Resource> {
        let resource = self.resources.get(&slot.number)?;
        self.slots(resource, "").contains(slot).then_some(resource)
    }

    /// Returns true if another text lacks an instance, or gives it other literal values. A note
    /// that both texts ignore makes no difference.
    pub(super) fn differs_in(&self, other: &Self, slot: &Slot) -> bool {
        let is_ignored = [self, other].iter().all(|root| {
            let resource = root.resources.get(&slot.number);
            resource.is_some_and(|it| it.lifecycle == Lifecycle::IgnoreChanges)
        });
        let values = |root: &Self| {
            let resource = root.block_of(slot)?;
            let note = (!is_ignored).then_some(resource.note);
            Some((resource.generation, note))
        };
        values(self) != values(other)
    }

    /// Returns the numbers of the blocks that a selection names.
    pub(super) fn selected(&self, selection: Selection) -> BTreeSet<usize> {
        match selection {
            Selection::Block(it) | Selection::FirstInstance(it) => [self.at(it).number].into(),
            Selection::ModuleInstance if self.has_module => [2, 3].into(),
            Selection::ModuleInstance => [0].into(),
        }
    }

    /// Returns some blocks together with all that they need.
    pub(super) fn with_needs(&self, mut numbers: BTreeSet<usize>) -> BTreeSet<usize> {
        for resource in self.resources.values().rev() {
            if !numbers.contains(&resource.number) {
                continue;
            }
            let edges = resource.edges.iter().filter(|it| it.via != Via::Ephemeral);
            for edge in edges {
                // From outside, a reference reads the whole module.
                if self.is_in_module(edge.to) && !self.is_in_module(resource.number) {
                    numbers.extend([2, 3]);
                }
                numbers.insert(edge.to);
            }
            if resource.shape == Shape::Loop {
                numbers.insert(0);
            }
        }
        numbers
    }

    /// Makes an edit, if it is one of the text.
    pub(super) fn edit(&mut self, edit: &Edit) {
        self.edits += 1;
        let fresh = self.edits;

        match *edit {
            Edit::Update(it) => self.at_mut(it).note = fresh,
            Edit::Replace(it) => self.at_mut(it).generation = fresh,
            Edit::Add(ref block) => self.add(block),
            Edit::Remove(it) => self.remove(self.at(it).number),
            Edit::Resize(it) => self.at_mut(it).size = 3 - self.at(it).size,
            Edit::ResizeModule => self.module_size = 3 - self.module_size,
            Edit::Rename(it) | Edit::Move(it) => {
                let resource = self.at_mut(it);
                let label = format!("b{}_{fresh}", resource.number);
                let former = std::mem::replace(&mut resource.label, label);
                match edit {
                    Edit::Move(_) => resource.former_labels.push(former),
                    _ => resource.former_labels.clear(),
                }
            }
            Edit::AddEdge(it, edge) => self.add_edge(self.at(it).number, edge),
            Edit::DropEdges(it) => self.at_mut(it).edges.clear(),
            Edit::SetLifecycle(it, lifecycle) => self.at_mut(it).lifecycle = lifecycle,
            Edit::Taint(_) | Edit::UpdateByHand(_) | Edit::DeleteByHand(_) => {}
            Edit::Import(_) | Edit::UpgradeProvider | Edit::StartFromTfstate => {}
        }
    }

    pub(super) fn import(&mut self, number: usize, id: &str) {
        self.at_mut(number).import = Some(id.to_owned());
    }

    /// Deletes the `moved` and `import` blocks, as people do once those are applied.
    pub(super) fn tidy_up(&mut self) {
        for resource in self.resources.values_mut() {
            resource.former_labels.clear();
            resource.import = None;
        }
    }

    /// Goes back to the text of another branch. Later edits still write values of their own.
    pub(super) fn return_to(&mut self, other: Self) {
        *self = Self {
            edits: self.edits,
            ..other
        };
    }

    fn at_mut(&mut self, number: usize) -> &mut Resource {
        self.resources.range_mut(..=number).next_back().unwrap().1
    }

    fn add(&mut self, block: &Block) {
        let Some(number) = (0..BLOCKS).find(|it| !self.resources.contains_key(it)) else {
            return;
        };
        let resource = Resource {
            number,
            shape: block.shape,
            lifecycle: block.lifecycle,
            edges: Vec::new(),
            label: format!("b{number}_{}", self.edits),
            former_labels: Vec::new(),
            generation: self.edits,
            note: self.edits,
            has_lookup: false,
            import: None,
            size: if block.is_small { 1 } else { 2 },
        };
        self.resources.insert(number, resource);

        for edge in &block.edges {
            self.add_edge(number, *edge);
        }
    }

    fn remove(&mut self, number: usize) {
        if number == 0 {
            return;
        }
        self.resources.remove(&number);
        for resource in self.resources.values_mut() {
            resource.edges.retain(|it| it.to != number);
        }
    }

    /// Adds the nearest edge that the languages allow. Only values cross the border of a module.
    fn add_edge(&mut self, number: usize, mut edge: Edge) {
        let Some(below) = number.checked_sub(1) else {
            return;
        };
        edge.to = match edge.via {
            Via::Provider | Via::DataOfProvider | Via::Ephemeral => 0,
            _ => self.at(edge.to.min(below)).number,
        };

        let crosses = self.is_in_module(number) != self.is_in_module(edge.to);
        if crosses && edge.via != Via::DataSource {
            edge.via = Via::Reference;
        }
        self.has_inner_provider |= matches!(edge.via, Via::Provider | Via::DataOfProvider);

        // A block has one data source, which a new edge leads elsewhere.
        let is_lookup = edge.via == Via::DataSource;
        let resource = self.at_mut(number);
        resource.has_lookup |= is_lookup;
        let is_replaced = |it: &Edge| it.via == edge.via && (it.to == edge.to || is_lookup);
        resource.edges.retain(|it| !is_replaced(it));
        resource.edges.push(edge);
    }
}
