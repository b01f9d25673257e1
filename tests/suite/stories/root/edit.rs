//! Edits the text of a story. No edit makes a cycle, or a text that a language refuses.

use super::{BLOCKS, Labels, Removal, Resource, Root};
use crate::stories::script::{Block, Edge, Edit, Language, Shape, Via};

impl Labels {
    fn rename(&mut self, label: String) {
        self.present = label;
        self.former.clear();
    }

    fn move_to(&mut self, label: String) {
        let former = std::mem::replace(&mut self.present, label);
        self.former.push(former);
    }
}

impl Root {
    /// Makes an edit, as far as it is one of the text.
    pub(in crate::stories) fn edit(&mut self, edit: &Edit) {
        self.edits += 1;
        let fresh = self.edits;

        match *edit {
            Edit::Update(it) | Edit::UpdateWithTofu(it) => self.at_mut(it).note = fresh,
            Edit::Replace(it) => self.at_mut(it).generation = fresh,
            Edit::Add(ref block) => self.add(block),
            Edit::Remove(it) => self.remove(it, None),
            Edit::RemoveAndKeep(it) => self.remove(it, Some(false)),
            Edit::RemoveAndDestroy(it) => self.remove(it, Some(true)),
            Edit::Resize(it) => self.resize(it, |size| if size == 1 { 2 } else { 1 }),
            Edit::Switch(it) => self.resize(it, |size| usize::from(size == 0)),
            Edit::Reshape(it) => self.reshape(it),
            Edit::ResizeModule => self.module_size = 3 - self.module_size,
            Edit::Rename(it) => self.rename(it),
            Edit::MoveByCommand(it) => {
                let label = self.fresh_label(it);
                self.at_mut(it).labels.rename(label);
            }
            Edit::Relocate(it) => {
                self.rename(it);
                self.set_cloud(it, !self.at(it).is_far);
            }
            Edit::Move(it) => {
                let label = self.fresh_label(it);
                self.at_mut(it).labels.move_to(label);
            }
            Edit::MoveModule => self.module.move_to(format!("site_{fresh}")),
            Edit::AddEdge(it, edge) => self.add_edge(self.at(it).number, edge),
            Edit::DropEdges(it) => self.at_mut(it).edges.clear(),
            Edit::ReverseEdge(it) => self.reverse_edge(self.at(it).number),
            Edit::SetLifecycle(it, ref settings) => self.at_mut(it).lifecycle.clone_from(settings),
            Edit::RotatePassword => self.password.edition = fresh,
            Edit::MarkPassword => self.password.is_sensitive = true,
            Edit::Taint(_)
            | Edit::Forget(_)
            | Edit::Import(_)
            | Edit::ImportByCommand(_)
            | Edit::UpgradeProvider
            | Edit::UpdateByHand(_)
            | Edit::DeleteByHand(_)
            | Edit::StartFromTfstate
            | Edit::EmptyLog => {}
        }
    }

    pub(in crate::stories) fn import(&mut self, number: usize, id: &str) {
        self.at_mut(number).import = Some(id.to_owned());
    }

    /// Deletes the `moved`, `removed` and `import` blocks, as people do once those are applied.
    pub(in crate::stories) fn tidy_up(&mut self) {
        self.module.former.clear();
        self.removals.clear();
        for resource in self.resources.values_mut() {
            resource.labels.former.clear();
            resource.import = None;
        }
    }

    /// Goes to the text of another commit. Later edits still write values of their own.
    pub(in crate::stories) fn return_to(&mut self, other: &Self) {
        *self = Self {
            edits: self.edits,
            ..other.clone()
        };
    }

    pub(super) fn add(&mut self, block: &Block) {
        let Some(number) = (0..BLOCKS).find(|it| !self.resources.contains_key(it)) else {
            return;
        };
        let birth = self.edits;
        let resource = Resource {
            number,
            birth,
            shape: block.shape,
            is_far: false,
            lifecycle: block.lifecycle.clone(),
            edges: Vec::new(),
            labels: Labels {
                present: format!("b{number}_{birth}_{birth}"),
                former: Vec::new(),
            },
            generation: birth,
            note: birth,
            has_lookup: false,
            import: None,
            size: 1,
        };
        self.resources.insert(number, resource);

        self.resize(number, |_| if block.is_small { 1 } else { 2 });
        self.set_cloud(number, block.is_far);
        for edge in &block.edges {
            self.add_edge(number, *edge);
        }
    }

    fn at_mut(&mut self, number: usize) -> &mut Resource {
        self.resources.range_mut(..=number).next_back().unwrap().1
    }

    fn fresh_label(&self, number: usize) -> String {
        let resource = self.at(number);
        format!("b{}_{}_{}", resource.number, resource.birth, self.edits)
    }

    /// Without a move, a block with another label is another block.
    fn rename(&mut self, number: usize) {
        self.at_mut(number).birth = self.edits;
        let label = self.fresh_label(number);
        self.at_mut(number).labels.rename(label);
    }

    /// `destroys` is the setting of the `removed` block that is left. CUE has no such block.
    fn remove(&mut self, number: usize, destroys: Option<bool>) {
        let number = self.at(number).number;
        if number == 0 {
            return;
        }

        let labels = self.resources.remove(&number).unwrap().labels;
        for resource in self.resources.values_mut() {
            resource.edges.retain(|it| it.to != number);
        }
        if let Some(destroys) = destroys.filter(|_| self.language != Language::Cue) {
            self.removals.push(Removal {
                number,
                labels,
                destroys,
            });
        }
    }

    fn resize(&mut self, number: usize, new_size: impl Fn(usize) -> usize) {
        let resource = self.at_mut(number);
        if matches!(resource.shape, Shape::Count | Shape::ForEach) {
            resource.size = new_size(resource.size);
        }
    }

    fn reshape(&mut self, number: usize) {
        let resource = self.at_mut(number);
        resource.shape = match resource.shape {
            Shape::Count => Shape::ForEach,
            Shape::ForEach => Shape::Count,
            other => other,
        };
    }

    /// The module has only the default provider, and a block has only one.
    fn set_cloud(&mut self, number: usize, is_far: bool) {
        let resource = self.at(number);
        if self.is_in_module(resource.number) || resource.has(Via::Provider) {
            return;
        }
        self.has_far_provider |= is_far;

        // An `import` block would look for its object in the wrong cloud.
        let resource = self.at_mut(number);
        resource.is_far = is_far;
        resource.import = None;
    }

    /// Adds the nearest edge that the languages allow. Only values cross the border of a module.
    fn add_edge(&mut self, number: usize, mut edge: Edge) {
        let Some(below) = number.checked_sub(1) else {
            return;
        };
        edge.to = match edge.via {
            Via::Provider | Via::DataOfProvider | Via::Ephemeral | Via::Password => 0,
            _ => self.at(edge.to.min(below)).number,
        };

        let crosses = self.is_in_module(number) != self.is_in_module(edge.to);
        let has_provider = edge.via == Via::Provider && self.at(number).is_far;
        if crosses && !matches!(edge.via, Via::DataSource | Via::Password) || has_provider {
            edge.via = Via::Reference;
        }
        self.join(number, edge);
    }

    /// Block 0 gets no edges, and none leads from the module to a higher number.
    fn reverse_edge(&mut self, number: usize) {
        let can_turn =
            |edge: &Edge| edge.to != 0 && self.is_in_module(number) == self.is_in_module(edge.to);
        let Some(edge) = self.at(number).edges.iter().copied().find(can_turn) else {
            return;
        };

        self.at_mut(number).edges.retain(|it| it.to != edge.to);
        self.join(edge.to, Edge { to: number, ..edge });
    }

    /// Adds an edge, unless it would close a cycle.
    fn join(&mut self, number: usize, edge: Edge) {
        let mut needed = self.with_needs([edge.to].into());
        if self.is_in_module(edge.to) && !self.is_in_module(number) {
            needed.extend(self.with_needs([2, 3].into()));
        }
        if needed.contains(&number) {
            return;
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
