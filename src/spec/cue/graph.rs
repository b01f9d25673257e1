//! Turns references into dependency edges, following them through plain fields, containers and
//! provider configurations.
//!
//! A path is a list of steps of any type. In a specification they are the evaluator's labels.

mod index;

use index::{Held, Index, PathKind};
use pravo_cue::syntax::source::Pos;
use rustc_hash::{FxHashMap, FxHashSet};
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::hash::Hash;
use std::sync::Arc;

/// A reference in the specification.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Reference<S> {
    /// The target, as a path from the root of the package.
    pub path: Vec<S>,
    /// Its source position.
    pub position: Pos,
    /// True if the value is the reference or is built from it, and false if only a part of the
    /// value has it.
    pub own: bool,
    /// True if only the target's field names or length are read.
    pub shape: bool,
}

impl<S> Reference<S> {
    /// Returns a reference for a read that has no source position.
    pub(crate) fn reading(path: Vec<S>) -> Self {
        Self {
            path,
            position: Pos::NONE,
            own: false,
            shape: false,
        }
    }
}

/// Provides the references of the value at a path.
pub(crate) trait References<S> {
    /// Returns every reference that contributes to the value at a path, or to anything below it.
    fn references(&mut self, path: &[S]) -> Vec<Reference<S>>;

    /// Returns the paths of the regular fields or elements at a path.
    fn fields(&self, path: &[S]) -> Vec<Vec<S>>;

    /// Returns every reference that decides which fields or elements exist at a path.
    fn shape_references(&mut self, path: &[S]) -> Vec<Reference<S>>;

    /// Returns the references that a value inherits because one of its parents is taken from
    /// elsewhere. For `on.id` with `on: net`, that is `net.id`. The first `skipped` steps are
    /// ignored.
    fn inherited(&mut self, path: &[S], skipped: usize) -> Vec<Reference<S>>;

    /// Returns the references in the arguments of the calls that gave a part of a struct or list,
    /// as `text` is for `decoded.token` with `decoded: json.Unmarshal(text)`.
    fn computed_from(&mut self, _path: &[S]) -> Vec<Reference<S>> {
        Vec::new()
    }

    /// Like [`References::references`], but without references that only count the parts of a
    /// struct or list.
    fn value_references(&mut self, path: &[S]) -> Vec<Reference<S>> {
        self.references(path)
    }

    /// Returns the references that the computed labels of the fields at a path are made from.
    fn key_references(&mut self, _path: &[S]) -> Vec<Reference<S>> {
        Vec::new()
    }

    /// Returns true if the search is for the flow of values, which the shape of a node is not.
    fn follows_values(&self) -> bool {
        false
    }

    /// Returns true if a step names a hidden field or a definition.
    fn hides(&self, step: &S) -> bool;

    /// Returns true if a path does not exist yet, but may become a regular field.
    fn may_come(&self, path: &[S]) -> bool;

    /// Returns true if a step names the definitions of a provider that nodes are built from, such
    /// as `#Resource`.
    fn builds(&self, step: &S) -> bool;
}

/// The traits that a path step needs.
pub(crate) trait Step: Clone + Eq + Hash + Ord {}

impl<S: Clone + Eq + Hash + Ord> Step for S {}

/// The thing that discovery found at a path.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Target {
    /// A node, by its number. References end there.
    Node(usize),
    /// A value that is numbered like a node, and is no struct with `$kind`. References end there
    /// too.
    Value(usize),
    /// Like `Value`, but references go on as they do through plain data.
    Plain(usize),
    /// A provider, by its number. A reference to it depends on what its configuration reads.
    Provider(usize),
    /// A gap, by its number.
    Gap(usize),
}

/// The final target of a reference.
#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub(crate) struct Hit<S> {
    /// The node; numbers from [`Graph::nodes`] on are those of gaps.
    pub node: usize,
    /// The path that is read below its address. Empty for the whole node.
    pub rest: Vec<S>,
    /// True if it is read by the configuration of a provider.
    pub by_provider: bool,
}

/// Resolves references to nodes, and caches the results.
pub(crate) struct Graph<S> {
    index: Index<S>,
    /// The paths of the nodes, then those of the gaps.
    nodes: Vec<Vec<S>>,
    /// The number of those paths that are nodes.
    count: usize,
    /// The numbers of those that are a [`Target::Value`].
    values: FxHashSet<usize>,
    providers: Vec<Vec<S>>,
    /// For each provider, the paths that its configuration reads without a reference that shows it.
    provider_reads: FxHashMap<usize, Vec<Vec<S>>>,
    plain: Known<S>,
    /// The same cache for the flow of values.
    flowing: Known<S>,
}

/// The cached targets of each path. The flag is true if only the shape is read.
type Known<S> = FxHashMap<(Vec<S>, bool), Arc<[Hit<S>]>>;

/// References that values flow from. Of a shape only the computed labels count.
struct Flowing<'a, S>(&'a mut dyn References<S>);

impl<S> References<S> for Flowing<'_, S> {
    fn references(&mut self, path: &[S]) -> Vec<Reference<S>> {
        let mut found = self.0.value_references(path);
        found.extend(self.0.computed_from(path));
        found
    }

    fn shape_references(&mut self, path: &[S]) -> Vec<Reference<S>> {
        self.0.key_references(path)
    }

    fn follows_values(&self) -> bool {
        true
    }

    fn fields(&self, path: &[S]) -> Vec<Vec<S>> {
        self.0.fields(path)
    }

    fn inherited(&mut self, path: &[S], skipped: usize) -> Vec<Reference<S>> {
        self.0.inherited(path, skipped)
    }

    fn hides(&self, step: &S) -> bool {
        self.0.hides(step)
    }

    fn may_come(&self, path: &[S]) -> bool {
        self.0.may_come(path)
    }

    fn builds(&self, step: &S) -> bool {
        self.0.builds(step)
    }
}

impl<S: Step> Graph<S> {
    /// Creates a graph of the found nodes and providers.
    pub(crate) fn new(found: &[(Vec<S>, Target)]) -> Self {
        let mut index = Index::default();
        let (mut nodes, mut providers) = (Vec::new(), Vec::new());
        let mut values = FxHashSet::default();
        for (path, target) in found {
            match *target {
                Target::Value(number) => {
                    values.insert(number);
                    index.insert(path, Target::Node(number));
                }
                Target::Plain(_) => {}
                other => index.insert(path, other),
            }
            match target {
                Target::Node(number) | Target::Value(number) | Target::Plain(number) => {
                    nodes.push((*number, path.clone()))
                }
                Target::Provider(number) => providers.push((*number, path.clone())),
                Target::Gap(_) => {}
            }
        }
        let by_number = |mut all: Vec<(usize, Vec<S>)>| {
            all.sort_by_key(|(number, _)| *number);
            all.into_iter().map(|(_, path)| path).collect()
        };
        Self {
            index,
            values,
            count: nodes.len(),
            nodes: by_number(nodes),
            providers: by_number(providers),
            provider_reads: FxHashMap::default(),
            plain: FxHashMap::default(),
            flowing: FxHashMap::default(),
        }
    }

    /// Adds a gap. References end there as they do at a node.
    pub(crate) fn add_gap(&mut self, path: &[S]) {
        let number = self.nodes.len() - self.count;
        self.index.insert(path, Target::Gap(number));
        self.nodes.push(path.to_vec());
        self.plain.clear();
    }

    /// Adds paths that the configuration of a provider reads, beside those that it refers to.
    pub(crate) fn add_provider_reads(&mut self, provider: usize, paths: Vec<Vec<S>>) {
        if !paths.is_empty() {
            self.provider_reads.insert(provider, paths);
            self.plain.clear();
        }
    }

    /// Returns the node or gap that a path leads into, by its number.
    pub(crate) fn node_of(&self, path: &[S], source: &dyn References<S>) -> Option<usize> {
        let hit = self.hit(self.kind_of(path, source), path, false)?;
        Some(hit.node)
    }

    /// Returns true if a path is that of a node or leads into one.
    pub(crate) fn is_in_node(&self, path: &[S]) -> bool {
        matches!(self.index.kind_of(path), PathKind::Node(..))
    }

    /// Returns the number of nodes. Gaps are numbered after them.
    pub(crate) fn nodes(&self) -> usize {
        self.count
    }

    /// Returns the path of a node or gap; its number is that of a hit.
    pub(crate) fn node(&self, number: usize) -> &[S] {
        &self.nodes[number]
    }

    /// Returns true if the struct or list at a path contains nodes without being one.
    pub(crate) fn is_container(&self, path: &[S]) -> bool {
        self.index.is_container(path)
    }

    /// Returns what the value at a path reads, sorted, and the position of the first reference to
    /// each node.
    pub(crate) fn reads(
        &mut self,
        path: &[S],
        source: &mut dyn References<S>,
    ) -> (Vec<Hit<S>>, BTreeMap<usize, Pos>) {
        let references = source.references(path);
        self.lead(references, source)
    }

    /// Returns the nodes from which values flow to a path, sorted.
    pub(crate) fn sources(&mut self, path: &[S], source: &mut dyn References<S>) -> Vec<Hit<S>> {
        let references = Flowing(source).references(path);
        self.sources_of(references, source)
    }

    /// Returns the nodes from which values flow through these references, sorted.
    pub(crate) fn sources_of(
        &mut self,
        references: Vec<Reference<S>>,
        source: &mut dyn References<S>,
    ) -> Vec<Hit<S>> {
        std::mem::swap(&mut self.plain, &mut self.flowing);
        let (hits, _) = self.lead(references, &mut Flowing(source));
        std::mem::swap(&mut self.plain, &mut self.flowing);
        hits
    }

    /// Returns the paths of the gaps.
    pub(crate) fn gaps(&self) -> &[Vec<S>] {
        &self.nodes[self.count..]
    }

    /// Resolves references, with the same result as [`Graph::reads`].
    pub(crate) fn lead(
        &mut self,
        references: Vec<Reference<S>>,
        source: &mut dyn References<S>,
    ) -> (Vec<Hit<S>>, BTreeMap<usize, Pos>) {
        let mut hits = FxHashSet::default();
        let mut positions = BTreeMap::new();
        let mut seen = FxHashSet::default();
        for reference in references {
            let read = (reference.path, reference.shape);
            if seen.contains(&read) {
                continue;
            }
            for hit in self.follow(&read, source).iter() {
                positions.entry(hit.node).or_insert(reference.position);
                hits.insert(hit.clone());
            }
            seen.insert(read);
        }
        let mut hits: Vec<Hit<S>> = hits.into_iter().collect();
        hits.sort();
        (hits, positions)
    }

    /// Replaces references to containers by references to the nodes and gaps in them, for whoever
    /// does not read the data beside these.
    pub(crate) fn members(&self, references: Vec<Reference<S>>) -> Vec<Reference<S>> {
        let mut found = Vec::new();
        for reference in references {
            let (PathKind::Container(at), false) =
                (self.index.kind_of(&reference.path), reference.shape)
            else {
                found.push(reference);
                continue;
            };
            let held = self.index.below(at).into_iter();
            found.extend(held.map(|held| match held {
                Held::Node(node) => Reference {
                    path: self.nodes[node].clone(),
                    ..reference
                },
                Held::Gap(_) => Reference {
                    path: reference.path.clone(),
                    shape: true,
                    ..reference
                },
            }));
        }
        found
    }

    /// Returns the number of the provider instance at a path, or of those that it is a copy of.
    pub(crate) fn instances_at(&self, path: &[S], source: &mut dyn References<S>) -> Vec<usize> {
        match self.index.kind_of(path) {
            PathKind::Provider(number) => vec![number],
            _ => self.instances(path, source).0,
        }
    }

    /// Returns the provider instances that the value at a path is built from, sorted, and true if
    /// it is built from another node.
    pub(crate) fn instances(
        &self,
        path: &[S],
        source: &mut dyn References<S>,
    ) -> (Vec<usize>, bool) {
        let mut found = BTreeSet::new();
        let mut copy = false;
        let mut seen: FxHashSet<Vec<S>> = FxHashSet::from_iter([path.to_vec()]);
        let mut stack = vec![path.to_vec()];
        while let Some(next) = stack.pop() {
            for reference in source.references(&next).into_iter().filter(|r| r.own) {
                let on = match self.kind_of(&reference.path, source) {
                    PathKind::Provider(number) => {
                        found.insert(number);
                        continue;
                    }
                    PathKind::Node(number, _) if self.values.contains(&number) => continue,
                    PathKind::Node(_, length) => {
                        copy |= length == reference.path.len();
                        reference.path
                    }
                    PathKind::Container(_) | PathKind::Gap(..) => reference.path,
                    PathKind::Plain => match built_through(&reference.path, source) {
                        Some(instance) => instance.to_vec(),
                        None => reference.path,
                    },
                };
                if seen.insert(on.clone()) {
                    stack.push(on);
                }
            }
        }
        (found.into_iter().collect(), copy)
    }

    /// Returns the plain paths that a value reads, directly or through each other, nearest first.
    pub(crate) fn plain_reads(
        &self,
        references: Vec<Reference<S>>,
        source: &mut dyn References<S>,
    ) -> Vec<Vec<S>> {
        let mut seen: FxHashSet<Vec<S>> = FxHashSet::default();
        let mut order = Vec::new();
        let mut queue = VecDeque::from([references]);
        while let Some(references) = queue.pop_front() {
            // A loop reads only the field names of its source, and these are known.
            for reference in references.into_iter().filter(|r| !r.shape) {
                let plain = matches!(self.kind_of(&reference.path, source), PathKind::Plain);
                let helper = self.helper(&reference.path, source);
                if (plain || helper.is_some()) && seen.insert(reference.path.clone()) {
                    order.push(reference.path.clone());
                    queue.push_back(source.references(&reference.path));
                    queue.push_back(source.inherited(&reference.path, helper.unwrap_or(0)));
                }
            }
        }
        order
    }

    /// Returns true if a value made from this reference may contain nodes, because it uses a
    /// provider's definitions or copies nodes. Returns `None` if that depends on the value at the
    /// path.
    pub(crate) fn makes_nodes(&self, path: &[S], source: &dyn References<S>) -> Option<bool> {
        if built_through(path, source).is_some() {
            return Some(true);
        }
        match self.kind_of(path, source) {
            PathKind::Node(number, length) => {
                Some(length == path.len() && !self.values.contains(&number))
            }
            PathKind::Container(_) | PathKind::Gap(..) => Some(true),
            PathKind::Provider(_) => Some(false),
            PathKind::Plain => None,
        }
    }

    /// Classifies a path. A provider that was passed into a node, as in `x.#on.#Resource.t`, is not
    /// part of the node.
    fn kind_of(&self, path: &[S], source: &dyn References<S>) -> PathKind {
        let path_kind = match self.index.kind_of(path) {
            PathKind::Gap(..) if !source.may_come(path) => PathKind::Plain,
            path_kind => path_kind,
        };
        match (path_kind, built_through(path, source)) {
            (PathKind::Node(_, length), Some(instance)) if instance.len() > length => {
                PathKind::Plain
            }
            (path_kind, _) => path_kind,
        }
    }

    /// Returns the number of steps before the hidden field or definition of a node that a path
    /// leads into. Such a helper is not an attribute: the node does not wait for what it reads, so
    /// its dependents must.
    fn helper(&self, path: &[S], source: &dyn References<S>) -> Option<usize> {
        let at = path.iter().position(|step| source.hides(step))?;
        matches!(self.kind_of(path, source), PathKind::Node(..)).then_some(at)
    }

    fn number(&self, held: Held) -> usize {
        match held {
            Held::Node(number) => number,
            Held::Gap(number) => self.count + number,
        }
    }

    /// Returns the hit for a path into a node or a gap.
    fn hit(&self, path_kind: PathKind, path: &[S], by_provider: bool) -> Option<Hit<S>> {
        let (held, length) = match path_kind {
            PathKind::Node(number, length) => (Held::Node(number), length),
            PathKind::Gap(number, length) => (Held::Gap(number), length),
            _ => return None,
        };
        Some(Hit {
            node: self.number(held),
            rest: path[length..].to_vec(),
            by_provider,
        })
    }

    /// Resolves one path, or only its shape. Plain paths are followed without recursion, and each
    /// result is cached.
    fn follow(&mut self, read: &(Vec<S>, bool), source: &mut dyn References<S>) -> Arc<[Hit<S>]> {
        if let Some(hit) = self.hit(self.kind_of(&read.0, source), &read.0, false)
            && self.helper(&read.0, source).is_none()
            && !(read.1 && source.follows_values())
        {
            return Arc::new([hit]);
        }
        self.search(read, true, source)
    }

    /// Returns what a path leads to, and keeps the answer.
    ///
    /// Every field that a loop makes reads the shape of what it ranges over, and finding that
    /// takes as long as there are fields. With `keeps_shapes` the answers for such reads are kept
    /// too.
    fn search(
        &mut self,
        start: &(Vec<S>, bool),
        keeps_shapes: bool,
        source: &mut dyn References<S>,
    ) -> Arc<[Hit<S>]> {
        if let Some(hits) = self.plain.get(start) {
            return Arc::clone(hits);
        }
        let mut hits = FxHashSet::default();
        let mut seen = FxHashSet::from_iter([start.clone()]);
        let mut stack = vec![(start.clone(), false)];
        while let Some((read, by_provider)) = stack.pop() {
            if keeps_shapes && read.1 && read != *start {
                self.search(&read, false, source);
            }
            if let Some(known) = self.plain.get(&read) {
                hits.extend(known.iter().cloned().map(|hit| Hit {
                    by_provider: hit.by_provider || by_provider,
                    ..hit
                }));
                continue;
            }
            let (path, shape) = read;
            let mut path_kind = self.kind_of(&path, source);
            if shape && source.follows_values() {
                if !matches!(path_kind, PathKind::Plain | PathKind::Container(_)) {
                    continue;
                }
                path_kind = PathKind::Plain;
            }
            if let Some(hit) = self.hit(path_kind, &path, by_provider) {
                hits.insert(hit);
                if self.helper(&path, source).is_none() {
                    continue;
                }
            }
            let mut references = Vec::new();
            let (next, by_provider) = match path_kind {
                PathKind::Container(at) => {
                    hits.extend(self.hits_below(at, shape, by_provider));
                    for read in self.beside_nodes(&path, shape, source) {
                        if seen.insert(read.clone()) {
                            stack.push((read, by_provider));
                        }
                    }
                    continue;
                }
                PathKind::Provider(number) => {
                    // A hidden field of a provider is no part of its configuration.
                    let hidden = path.iter().any(|step| source.hides(step));
                    if hidden && built_through(&path, source).is_none() {
                        references = self.behind(&path, shape, source);
                    }
                    let seen = self.provider_reads.get(&number).into_iter().flatten();
                    references.extend(seen.map(|path| Reference::reading(path.clone())));
                    (self.providers[number].clone(), true)
                }
                _ => match built_through(&path, source) {
                    Some(instance) => (instance.to_vec(), true),
                    None => (path, by_provider),
                },
            };
            references.extend(self.behind(&next, shape, source));
            for reference in references {
                let read = (reference.path, reference.shape);
                if seen.insert(read.clone()) {
                    stack.push((read, by_provider));
                }
            }
        }
        let mut hits: Vec<Hit<S>> = hits.into_iter().collect();
        hits.sort();
        let hits: Arc<[Hit<S>]> = hits.into();
        self.plain.insert(start.clone(), Arc::clone(&hits));
        hits
    }

    /// Returns hits for the nodes and gaps in a container; only for the gaps if its shape is read.
    fn hits_below(&self, container: usize, shape: bool, by_provider: bool) -> Vec<Hit<S>> {
        let counts = |held: &Held| !shape || matches!(held, Held::Gap(_));
        let held = self.index.below(container).into_iter().filter(counts);
        let hit = |held| Hit {
            node: self.number(held),
            rest: Vec::new(),
            by_provider,
        };
        held.map(hit).collect()
    }

    /// Returns what a container reads beside its nodes: what decides its fields and, unless only
    /// its shape counts, the data among them.
    fn beside_nodes(
        &self,
        path: &[S],
        shape: bool,
        source: &mut dyn References<S>,
    ) -> Vec<(Vec<S>, bool)> {
        let deciding = self.behind(path, true, source).into_iter();
        let mut reads: Vec<_> = deciding.map(|r| (r.path, r.shape)).collect();
        if !shape {
            let is_data = |path: &Vec<S>| {
                matches!(
                    self.index.kind_of(path),
                    PathKind::Plain | PathKind::Container(_)
                )
            };
            let data = source.fields(path).into_iter().filter(is_data);
            reads.extend(data.map(|path| (path, false)));
        }
        reads
    }

    /// Returns the references behind a plain value, or behind its shape.
    pub(crate) fn behind(
        &self,
        path: &[S],
        shape: bool,
        source: &mut dyn References<S>,
    ) -> Vec<Reference<S>> {
        let mut references = if shape {
            source.shape_references(path)
        } else {
            source.references(path)
        };
        for built_from in references.iter_mut().filter(|r| r.own) {
            built_from.shape |= shape;
        }
        // The source of a selection is not in a gap just because one of its parts is missing.
        let skipped = self.helper(path, source).unwrap_or(0);
        let inherited = source.inherited(path, skipped).into_iter();
        let inherited =
            inherited.filter(|r| !matches!(self.kind_of(&r.path, source), PathKind::Gap(..)));
        references.extend(inherited.map(|reference| Reference { shape, ..reference }));
        references
    }
}

/// Returns the path before the first step that names a provider's definitions: the provider, or
/// what stands for it.
fn built_through<'a, S>(path: &'a [S], source: &dyn References<S>) -> Option<&'a [S]> {
    let at = path.iter().position(|step| source.builds(step))?;
    (at > 0).then(|| &path[..at])
}

#[cfg(test)]
mod tests;
