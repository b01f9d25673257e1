//! Makes a specification of a saved outline. The outline proves that these files are without
//! errors and says what they declare, so only what is asked for has to be evaluated.

use super::environment::Answers;
use super::{Links, LoadOptions, Specification};
use crate::SpecErrors;
use crate::discover::{Found, Kind};
use crate::graph::{Graph, Target};
use crate::load::{complete, unevaluated};
use crate::refill::Refill;
use crate::saved::Outline;
use crate::view::{Path, View};
use pravo_load::{Contents, Disk, Omitted, Snapshot};
use pravo_state::{Address, Step};
use rustc_hash::FxHashSet;
use serde::{Deserialize, Serialize};

/// The part of an outline that only [`Specification::resume`] needs.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Resumable {
    /// The numbers of the nodes that are built from other nodes.
    copies: Vec<usize>,
    /// The variables and remote outputs.
    outside: Vec<(Address, Kind)>,
    contents: Option<Contents>,
}

/// The files of a resumed specification, and what of them is not loaded.
pub(super) struct Excerpt {
    files: Snapshot,
    options: LoadOptions,
    contents: Contents,
    omitted: Omitted,
}

impl Outline {
    /// Finds the text that no question about these nodes and outputs needs.
    pub(crate) fn omit(&self, expected: &[Address]) -> Omitted {
        let Some(Resumable {
            contents: Some(contents),
            outside,
            ..
        }) = &self.resumable
        else {
            return Omitted::default();
        };
        // The rest would soon be loaded too.
        if expected.len() > 1 + self.nodes.len() / 2 {
            return Omitted::default();
        }
        let providers = self.providers.iter().map(|decl| &decl.address);
        let transients = self.transients.iter().map(|decl| &decl.address);
        let outside = outside.iter().map(|(address, _)| address);
        let wanted = expected
            .iter()
            .chain(providers)
            .chain(transients)
            .chain(outside);
        let first = |address: &Address| match address.steps().into_iter().next()? {
            Step::Field(label) => Some(label),
            Step::Index(_) => None,
        };
        let labels: FxHashSet<String> = wanted.filter_map(first).collect();
        contents.omit(|label| labels.contains(label))
    }
}

impl Resumable {
    /// Answers nothing where a clause that is not decided may add nodes, or add to one.
    pub(super) fn of(spec: &Specification) -> Option<Self> {
        let links = spec.links.iter();
        let is_decided = spec.open.is_empty() && links.clone().all(|l| l.outer.is_empty());
        let copies = links.enumerate().filter(|(_, links)| links.copy);
        is_decided.then(|| Self {
            copies: copies.map(|(number, _)| number).collect(),
            outside: spec.outside.clone(),
            contents: spec.view.contents.clone(),
        })
    }
}

impl Specification {
    /// Loads files that have an outline, without some of their text, and evaluates nothing.
    /// [`Specification::cover`] has to come before any question about a value.
    ///
    /// # Errors
    /// A variable or a remote output that can't be read any more.
    pub(crate) fn resume(
        (outline, rest): (&Outline, &Resumable),
        (files, mut omitted): (&Snapshot, Omitted),
        options: &LoadOptions,
    ) -> Result<Self, SpecErrors> {
        let load = |omitted: &Omitted| unevaluated(&Disk::of(files), options, omitted.clone());
        // An excerpt does not load if it has a `let` that only the rest refers to.
        let mut view = load(&omitted).or_else(|_| {
            omitted = Omitted::default();
            load(&omitted)
        })?;
        let contents = rest.contents.as_ref().filter(|_| !omitted.is_empty());
        let excerpt = contents.map(|contents| Excerpt {
            contents: contents.clone(),
            files: files.clone(),
            options: options.clone(),
            omitted,
        });
        let mut refill = Refill::default();
        fill_outside((&mut view, &mut refill), &rest.outside, options)?;
        let mut links = links(&mut view, outline);
        for number in &rest.copies {
            links[*number].copy = true;
        }
        let mut path = |address: &Address| view.path_of(address);
        let providers = outline.providers.iter();
        let provider_paths: Vec<Path> = providers.map(|decl| path(&decl.address)).collect();
        let output_paths = outline.outputs.iter().map(|decl| path(&decl.address));
        let output_paths = output_paths.collect();
        let nodes = (0..).zip(&links);
        let nodes = nodes.map(|(number, links)| (links.path.clone(), Target::Node(number)));
        let providers = (0..).zip(&provider_paths);
        let providers = providers.map(|(number, path)| (path.clone(), Target::Provider(number)));
        Ok(Self {
            graph: Graph::new(&nodes.chain(providers).collect::<Vec<_>>()),
            numbers: super::build::numbers(outline.nodes.iter().map(|node| &**node)),
            view,
            excerpt,
            refill,
            provider_paths,
            output_paths,
            links,
            outside: rest.outside.clone(),
            environment: options.environment,
            settings: outline.settings.clone(),
            providers: outline.providers.clone(),
            provider_dependencies: outline.provider_dependencies.clone(),
            needs: outline.needs.clone(),
            reads: outline.reads.clone(),
            nodes: outline.nodes.clone(),
            transients: outline.transients.clone(),
            answers: outline.answers.clone(),
            open: outline.open.clone(),
            outputs: outline.outputs.clone(),
            rules: outline.rules.clone(),
            counts: outline.counts,
            fingerprint: outline.fingerprint.clone(),
            bodies: Default::default(),
            has_current_bodies: false,
            schemas: Default::default(),
        })
    }

    /// Whether all text is loaded that a load which leaves this out has.
    pub(crate) fn has_all_but(&self, omitted: &Omitted) -> bool {
        let excerpt = self.excerpt.as_ref();
        excerpt.is_none_or(|excerpt| excerpt.omitted.is_within(omitted))
    }

    /// Evaluates these nodes and outputs, all providers and transients, and what they read.
    ///
    /// # Errors
    /// As for [`Specification::cover_also`].
    pub(crate) fn cover(&mut self, addresses: &[Address]) -> Result<(), SpecErrors> {
        let transients = self.links[self.nodes.len()..].iter();
        let mut paths: Vec<Path> = transients.map(|links| links.path.clone()).collect();
        paths.extend_from_slice(&self.provider_paths);
        paths.extend(addresses.iter().map(|address| self.view.path_of(address)));
        let units = self.refill.cover(&mut self.view, &self.graph, paths);
        // A clause at the top that reads a node brings in every field that it makes, also one
        // whose other declarations are left out.
        if let Some(Excerpt { contents, .. }) = &self.excerpt {
            let tops = units.iter().filter_map(|unit| unit.first());
            let labels: FxHashSet<String> = tops.map(|label| self.view.label(*label)).collect();
            if !self.has_all_but(&contents.omit(|label| labels.contains(label))) {
                return self.cover_also(None);
            }
        }
        self.follow_references(&units);
        Ok(())
    }

    /// Evaluates the whole package, unless the node or output at an address is evaluated already.
    ///
    /// # Errors
    /// Files that don't load as they did when the outline was made.
    pub(crate) fn cover_also(&mut self, address: Option<&Address>) -> Result<(), SpecErrors> {
        if self.refill.covers_all() {
            return Ok(());
        }
        let path = address.map(|address| self.view.path_of(address));
        if !path.is_some_and(|path| self.refill.covers(&self.graph, &path)) {
            if let Some(Excerpt { files, options, .. }) = &self.excerpt {
                complete(&mut self.view, &Disk::of(files), options)?;
                self.excerpt = None;
            }
            let units = self.refill.cover_all(&mut self.view, &self.graph);
            self.follow_references(&units);
        }
        Ok(())
    }

    /// Lets the graph note where references lead. A load does that too before any value is filled
    /// in, and a filled value may hide a reference.
    fn follow_references(&mut self, units: &[Path]) {
        for path in units {
            if self.graph.is_in_node(path) {
                let references = self.view.node_references(path);
                self.graph.lead(references, &mut self.view);
            }
        }
        let others = self.provider_paths.iter().chain(&self.output_paths);
        for path in others
            .filter(|path| self.refill.covers(&self.graph, path))
            .collect::<Vec<_>>()
        {
            self.graph.reads(path, &mut self.view);
        }
    }
}

/// The links of the nodes, then of the transients.
fn links(view: &mut View, outline: &Outline) -> Vec<Links> {
    let nodes = outline.nodes.iter().map(|node| &node.address);
    let addresses = nodes.chain(outline.transients.iter().map(|decl| &decl.address));
    let above = |place: &u32| outline.nodes[*place as usize].address.clone();
    let link = |(address, places): (&Address, &Vec<u32>)| Links {
        path: view.path_of(address),
        dependencies: places.iter().map(above).collect(),
        outer: Vec::new(),
        copy: false,
        known: false,
    };
    addresses.zip(&outline.dependencies).map(link).collect()
}

/// Puts variables and remote outputs in place. The name of one may hold the value of another.
fn fill_outside(
    (view, refill): (&mut View, &mut Refill),
    outside: &[(Address, Kind)],
    LoadOptions { environment, .. }: &LoadOptions,
) -> Result<(), SpecErrors> {
    let found = outside.iter().map(|(address, kind)| Found {
        path: view.path_of(address),
        address: address.clone(),
        kind: *kind,
        position: None,
    });
    let (mut found, answers) = (found.collect::<Vec<_>>(), &mut Answers::default());
    loop {
        // Skips those whose names need the value of another; a later round fills them.
        let is_there = |thing: &mut Found| view.evaluated(&thing.path).is_some();
        let there: Vec<Found> = found.extract_if(.., is_there).collect();
        if !(environment.fill((view, refill), &there, answers)?
            || environment.fill_remote((view, refill), &there, answers)?)
        {
            return Ok(());
        }
        found.extend(there);
        refill.restart(view);
    }
}
