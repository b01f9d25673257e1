//! Warns of the roots that read an output which a plan takes away.
//!
//! Only a plan that does so looks for readers. It reads the text of each root in the git checkout,
//! and opens none of their states.

use super::{Candidate, PARALLEL, Reads, find, relative};
use crate::error::Error;
use crate::other_roots::StateId;
use crate::parallel;
use crate::plan::Planned;
use crate::platform::git::checkout_of;
use crate::project::Project;
use pravo_model::{OutputNames, PublishedOutputs};
use pravo_plan::{Change, Plan, some_of};
use pravo_render::text::counted;
use pravo_terraform::Assignment;
use std::collections::BTreeMap;
use std::path::Path;

/// The reads of each root, by the name of its directory.
pub(crate) type Readers = BTreeMap<String, Reads>;

/// The outputs whose readers a plan may harm.
#[derive(Default)]
pub(crate) struct AtRisk {
    removed: Vec<String>,
    /// The outputs that change in a plan which destroys something.
    changed: Vec<String>,
}

/// Returns the warnings for the plan of a single root.
pub(crate) fn warnings_about_readers(project: &Project, planned: &Planned) -> Vec<String> {
    let Some(at_risk) = AtRisk::of(planned.as_document().plan()) else {
        return Vec::new();
    };
    let Some(checkout) = checkout_of(&project.root) else {
        return Vec::new();
    };

    // Readers mostly follow the writer's workspace, whichever they have selected on this machine.
    let workspace = project
        .workspaces()
        .current()
        .ok()
        .filter(|it| it != "default");
    let caller = project.with_options(|options| options.workspace = workspace);

    let readers = search(&caller, checkout, checkout, |it| it != project.root);
    at_risk.warnings(&planned.context.state_id(&planned.run.location), &readers)
}

/// Finds the reads of the wanted roots below `top`, and names each root by its way from `base`.
pub(crate) fn search(
    caller: &Project,
    top: &Path,
    base: &Path,
    is_wanted: impl Fn(&Path) -> bool,
) -> Result<Readers, Error> {
    let caller = caller.with_options(|options| {
        options.listener = None;
        options.state_file = None;
    });

    let mut roots = find::below(&caller, top)?.roots;
    roots.retain(|it| is_wanted(&it.project.root));

    let read = |candidate: &Candidate| {
        let root = &candidate.project.root;
        let is_missing = |given: &Assignment| match given {
            Assignment::File(path) => !root.join(path).exists(),
            _ => false,
        };
        let project = candidate
            .with_own_inputs()
            .with_options(|it| it.variables.retain(|given| !is_missing(given)));

        let reads = Reads::of(&project, candidate.sketch.may_read_states);
        (relative(root, base), reads)
    };
    Ok(Readers::from_iter(parallel::each(&roots, PARALLEL, read)))
}

impl AtRisk {
    /// Returns `None` if the plan has no such output.
    pub(crate) fn of(plan: &Plan) -> Option<Self> {
        let destroys = plan.changes.iter().any(Change::destroys);

        let mut at_risk = Self::default();
        for (address, output) in &plan.outputs.changed {
            if output.after.is_none() {
                at_risk.removed.push(PublishedOutputs::name_of(address));
            } else if destroys && output.before.is_some() && output.before != output.after {
                at_risk.changed.push(PublishedOutputs::name_of(address));
            }
        }
        Some(at_risk).filter(|it| !it.removed.is_empty() || !it.changed.is_empty())
    }

    pub(crate) fn names(&self) -> impl Iterator<Item = &String> {
        self.removed.iter().chain(&self.changed)
    }

    /// Names the roots that read these outputs from the state `own`, and those that may.
    pub(crate) fn warnings(&self, own: &StateId, readers: &Result<Readers, Error>) -> Vec<String> {
        let readers = match readers {
            Ok(readers) => readers,
            Err(error) => return vec![format!("pravo can't tell who reads the outputs: {error}")],
        };

        let mut warnings = Vec::new();
        if let Some(list) = readers_of(&self.removed, own, readers) {
            warnings.push(format!(
                "the plan removes outputs that other roots read: {list}"
            ));
        }
        if let Some(list) = readers_of(&self.changed, own, readers) {
            warnings.push(format!(
                "the plan destroys objects before the roots that read its changed outputs let go \
                 of them: {list}"
            ));
        }

        let unchecked = readers
            .iter()
            .filter(|(_, reads)| self.may_be_read_by(own, reads));
        let unchecked = Vec::from_iter(unchecked.map(|(dir, _)| dir.as_str()));
        if !unchecked.is_empty() {
            warnings.push(format!(
                "the plan takes outputs away, and {} could not be checked for reading them: {}",
                counted(unchecked.len(), "root"),
                some_of(&unchecked)
            ));
        }
        warnings
    }

    /// Returns true if a root is not known to read these outputs, and may still do so.
    fn may_be_read_by(&self, own: &StateId, reads: &Reads) -> bool {
        let names_any = |names: &OutputNames| {
            self.removed
                .iter()
                .chain(&self.changed)
                .any(|it| names.contains(it))
        };
        let is_known_reader = reads.states.get(own).is_some_and(|it| names_any(&it.names));
        !is_known_reader && (reads.error.is_some() || reads.unknown.values().any(names_any))
    }
}

/// Lists each root that reads some of these outputs, with their names.
fn readers_of(outputs: &[String], own: &StateId, readers: &Readers) -> Option<String> {
    let entries = readers.iter().filter_map(|(dir, reads)| {
        let names = &reads.states.get(own)?.names;
        let read = Vec::from_iter(
            outputs
                .iter()
                .map(String::as_str)
                .filter(|it| names.contains(it)),
        );
        (!read.is_empty()).then(|| format!("{dir} ({})", some_of(&read)))
    });
    Some(Vec::from_iter(entries).join(", ")).filter(|list| !list.is_empty())
}
