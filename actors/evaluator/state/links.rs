//! Finds the edges that carry a change from one entry of a plan to another.
//!
//! An edge between two changes proves nothing: both may have been edited. So there is a test.
//! Where dependents see the object of a node, as in Terraform, the dependent is evaluated with the
//! objects as they were, and again with one of them as planned. Where they see its text, as in CUE,
//! an attribute that changes has to refer to one that changes.
//!
//! Nothing here changes what the evaluator answers later. An error only costs a link.

use super::EvalState;
use pravo_model::{Address, Data, PathStep};
use pravo_plan::causes::{Link, MAX_LINKS, Through};
use pravo_plan::normal::canonical;
use pravo_spec::{Answer, NodeView, Reference};
use rustc_hash::{FxHashMap, FxHashSet};
use std::collections::BTreeMap;
use std::sync::Arc;

/// The maximum number of evaluations that tell the changed inputs of a node apart.
const MAX_PASSES: usize = 32;

/// The changes of a plan that may be linked, each by the index of its node.
#[derive(Default)]
pub(crate) struct LinkQuestion {
    pub(crate) effects: BTreeMap<usize, Effect>,
    pub(crate) sources: FxHashMap<usize, Source>,
}

/// A change that another may have caused.
pub(crate) struct Effect {
    /// The attributes that change. `None` for a data source, which any argument may change.
    pub(crate) attributes: Option<Vec<String>>,
    /// True if its configuration has unknown parts.
    pub(crate) has_unknown_inputs: bool,
    /// The changes that it waits for, if it is a data source with a known configuration.
    pub(crate) awaited: Vec<Address>,
    /// Its inputs that are sources.
    pub(crate) inputs: Vec<usize>,
}

/// A change that gives its dependents other values.
pub(crate) struct Source {
    /// The object as its dependents saw it in the last apply. What is not known of it is unknown.
    pub(crate) earlier: Arc<Data>,
    /// The attributes that differ from that. `None` for a new object.
    pub(crate) attributes: Option<Vec<String>>,
    /// True if its planned object has unknown parts.
    pub(crate) has_unknown: bool,
}

/// The answer for one effect.
pub(crate) struct Linked {
    pub(crate) index: usize,
    pub(crate) links: Vec<Link>,
    /// True if its configuration would not be the recorded one even without them.
    pub(crate) is_also_edited: bool,
}

/// The links that are found so far: the source and the attributes, by the effect.
type Found = BTreeMap<usize, BTreeMap<usize, Vec<String>>>;

/// An effect whose configuration is another with the earlier objects.
struct Suspect {
    index: usize,
    earlier_config: Data,
    /// The attributes in which it is another.
    attributes: Vec<String>,
    sources: Vec<usize>,
}

impl EvalState {
    /// Returns the links of each effect. All nodes must have been planned.
    pub(crate) fn links(&mut self, question: &LinkQuestion) -> Vec<Linked> {
        let suspects = self.suspects(question).unwrap_or_default();
        let edited = suspects.iter().filter(|it| self.is_edited(it));
        let edited = FxHashSet::from_iter(edited.map(|it| it.index));
        let mut found = self.by_evaluation(suspects, question).unwrap_or_default();

        let mut all = Vec::new();
        for (&index, effect) in &question.effects {
            let mut carried = found.remove(&index).unwrap_or_default();
            self.add_references(index, question, &mut carried);
            self.add_only_unknown(effect, question, &mut carried);

            let by_value = carried.into_iter().map(|(source, attributes)| Link {
                from: self.graph.graph.address(source).clone(),
                through: Through::Value,
                attributes,
            });
            let mut links = Vec::from_iter(by_value.take(MAX_LINKS));
            self.add_awaited(index, &effect.awaited, &mut links);
            all.push(Linked {
                index,
                links,
                is_also_edited: edited.contains(&index),
            });
        }
        all
    }

    fn is_edited(&self, suspect: &Suspect) -> bool {
        let block = &self.graph.nodes[suspect.index].typed.block;
        let config = canonical(block, suspect.earlier_config.clone());
        let hash = self.hash_of(suspect.index, &config).ok().flatten();

        let record = self.record(suspect.index).filter(|it| !it.is_taken_over());
        record
            .zip(hash)
            .is_some_and(|(record, hash)| record.config_hash != hash)
    }

    /// Finds the sources that make the difference for each suspect.
    fn by_evaluation(&mut self, suspects: Vec<Suspect>, question: &LinkQuestion) -> Option<Found> {
        let mut found = Found::new();
        let (clear, unclear): (Vec<_>, Vec<_>) =
            suspects.into_iter().partition(|it| it.sources.len() == 1);
        for suspect in clear {
            let links = found.entry(suspect.index).or_default();
            links.insert(suspect.sources[0], suspect.attributes);
        }

        // Each pass gives every suspect at most one source as planned.
        let passes = passes(&unclear, question);
        for pass in 0..MAX_PASSES {
            let planned_source = |suspect: &Suspect| {
                let mut sources = suspect.sources.iter().copied();
                sources.find(|it| passes[it] == pass)
            };
            let tested = Vec::from_iter(
                unclear
                    .iter()
                    .filter_map(|it| Some((it, planned_source(it)?))),
            );

            let alike = tested.chunk_by(|(one, _), (other, _)| one.sources == other.sources);
            let sources = alike.flat_map(|it| &it[0].0.sources);
            let earlier = sources.filter(|it| passes[it] != pass);
            let readers = tested.iter().map(|(it, _)| it.index);
            let configs = self.configs_with(question, earlier, readers)?;

            for ((suspect, source), config) in tested.into_iter().zip(configs) {
                let mut attributes = unequal(Some(&suspect.earlier_config), config.as_ref());
                attributes.retain(|it| suspect.attributes.contains(it));
                if !attributes.is_empty() {
                    found
                        .entry(suspect.index)
                        .or_default()
                        .insert(source, attributes);
                }
            }
        }
        Some(found)
    }

    /// Evaluates the effects with all sources as planned, and with all as they were. Returns `None`
    /// if the language can't do that.
    fn suspects(&mut self, question: &LinkQuestion) -> Option<Vec<Suspect>> {
        if self.graph.conventions.dependents_see != NodeView::Object {
            return None;
        }

        let mut effects = Vec::from_iter(&question.effects);
        effects.retain(|(_, effect)| !effect.inputs.is_empty());
        for (index, _) in &effects {
            self.fill_dependencies(**index).ok()?;
        }

        let readers = || effects.iter().map(|(index, _)| **index);
        let sources = effects.iter().flat_map(|(_, effect)| &effect.inputs);
        let planned = self.configs_with(question, [].iter(), readers())?;
        let earlier = self.configs_with(question, sources, readers())?;

        let mut suspects = Vec::new();
        for ((&index, effect), (planned, earlier)) in
            effects.into_iter().zip(planned.into_iter().zip(earlier))
        {
            let mut attributes = unequal(earlier.as_ref(), planned.as_ref());
            attributes.retain(|it| effect.changes(it));
            if let Some(earlier_config) = earlier.filter(|_| !attributes.is_empty()) {
                suspects.push(Suspect {
                    index,
                    earlier_config,
                    attributes,
                    sources: effect.inputs.clone(),
                });
            }
        }
        Some(suspects)
    }

    /// Evaluates some nodes with the earlier objects of these sources.
    fn configs_with<'a>(
        &mut self,
        question: &LinkQuestion,
        sources: impl Iterator<Item = &'a usize>,
        readers: impl Iterator<Item = usize>,
    ) -> Option<Vec<Option<Data>>> {
        let graph = &self.graph;
        let readers = Vec::from_iter(readers.map(|it| graph.graph.address(it)));
        if readers.is_empty() {
            return Some(Vec::new());
        }

        let earlier = FxHashSet::from_iter(sources)
            .into_iter()
            .map(|index| Answer {
                address: graph.graph.address(*index).clone(),
                block: Arc::clone(&graph.nodes[*index].typed.block),
                object: Arc::clone(&question.sources[index].earlier),
            });
        let language = self.spec.language().ok()?;
        language.configs_with(&Vec::from_iter(earlier), &readers)
    }

    /// Adds the sources that a changed attribute refers to, where an evaluation can't test them.
    fn add_references(
        &mut self,
        index: usize,
        question: &LinkQuestion,
        carried: &mut BTreeMap<usize, Vec<String>>,
    ) {
        let effect = &question.effects[&index];
        let inputs = effect.inputs.iter().copied();
        let untested =
            FxHashSet::from_iter(inputs.filter(|it| !self.can_test(&question.sources[it])));
        if untested.is_empty() {
            return;
        }

        for reference in self.references(index) {
            let source = self.graph.index(&reference.to);
            let (Some(source), Some(PathStep::Attribute(attribute))) = (
                source.filter(|it| untested.contains(it)),
                reference.from.0.first(),
            ) else {
                continue;
            };

            let is_read_changed =
                match (&question.sources[&source].attributes, &reference.attribute) {
                    (Some(changed), Some(read)) => changed.contains(read),
                    (Some(_), None) => false,
                    (None, _) => true,
                };
            if is_read_changed && effect.changes(attribute) {
                let attributes = carried.entry(source).or_default();
                if let Err(place) = attributes.binary_search(attribute) {
                    attributes.insert(place, attribute.clone());
                }
            }
        }
    }

    /// Adds the source of an unknown input that nothing explains yet, if only one can be it.
    fn add_only_unknown(
        &self,
        effect: &Effect,
        question: &LinkQuestion,
        carried: &mut BTreeMap<usize, Vec<String>>,
    ) {
        let has_unknown = |index: &usize| question.sources[index].has_unknown;
        if !effect.has_unknown_inputs || carried.keys().any(has_unknown) {
            return;
        }

        let unknown = effect.inputs.iter().copied().filter(has_unknown);
        let untested = Vec::from_iter(unknown.filter(|it| !self.can_test(&question.sources[it])));
        if let [source] = untested[..] {
            carried.insert(source, Vec::new());
        }
    }

    /// Returns true if an evaluation shows all that a source causes. A new object is unknown
    /// either way.
    fn can_test(&self, source: &Source) -> bool {
        self.graph.conventions.dependents_see == NodeView::Object && source.attributes.is_some()
    }

    /// Adds the changes that a data source waits for.
    fn add_awaited(&mut self, index: usize, awaited: &[Address], links: &mut Vec<Link>) {
        if awaited.is_empty() {
            return;
        }

        let graph = Arc::clone(&self.graph);
        let mut read = match graph.dependents_see(index) {
            NodeView::Object => FxHashSet::from_iter(
                graph
                    .inputs(index)
                    .map(|it| graph.graph.address(it).clone()),
            ),
            NodeView::Text => self.references(index).into_iter().map(|it| it.to).collect(),
        };
        let provider = &*graph.nodes[index].decl.resource_type.provider_key;
        let of_provider = graph.instances.get(provider).into_iter();
        read.extend(of_provider.flat_map(|it| it.dependencies.iter().cloned()));

        for from in awaited {
            if links.len() < MAX_LINKS && links.iter().all(|it| it.from != *from) {
                let through = if read.contains(from) {
                    Through::Reference
                } else {
                    Through::DependsOn
                };
                links.push(Link {
                    from: from.clone(),
                    through,
                    attributes: Vec::new(),
                });
            }
        }
    }

    fn references(&mut self, index: usize) -> Vec<Reference> {
        let address = self.graph.graph.address(index);
        let language = self.spec.language();
        language.map_or_else(|_| Vec::new(), |it| it.references(address))
    }
}

impl Effect {
    fn changes(&self, attribute: &String) -> bool {
        self.attributes
            .as_ref()
            .is_none_or(|it| it.contains(attribute))
    }
}

/// Gives each source the number of a pass, so that no suspect has two in the same one. Sources
/// with unknown values are the likeliest causes, and get the first passes.
fn passes(suspects: &[Suspect], question: &LinkQuestion) -> FxHashMap<usize, usize> {
    let mut readers = BTreeMap::<_, Vec<usize>>::new();
    for (reader, suspect) in suspects.iter().enumerate() {
        for source in &suspect.sources {
            let is_known = !question.sources[source].has_unknown;
            readers.entry((is_known, *source)).or_default().push(reader);
        }
    }

    // The passes that each suspect has used, one bit for each.
    let mut used = vec![0_u64; suspects.len()];
    let mut passes = FxHashMap::default();
    for ((_, source), readers) in readers {
        let taken = readers.iter().fold(0, |all, reader| all | used[*reader]);
        let pass = MAX_PASSES.min(taken.trailing_ones() as usize);
        for reader in readers {
            used[reader] |= 1 << pass;
        }
        passes.insert(source, pass);
    }
    passes
}

/// Returns the attributes in which two configurations differ. There are none if one is missing.
fn unequal(one: Option<&Data>, other: Option<&Data>) -> Vec<String> {
    let (Some(Data::Map(one)), Some(other)) = (one, other) else {
        return Vec::new();
    };
    let differing = one
        .iter()
        .filter(|(name, value)| !other.get(name).is_some_and(|it| it.means(value)));
    differing.map(|(name, _)| name.to_owned()).collect()
}
