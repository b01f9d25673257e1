//! Makes the previews of all roots, and adds what only all of them together show.
//!
//! Read next: `preview/one.rs` makes the preview of one root.

mod one;

use super::Roots;
use super::connection::OutputExchange;
use super::former_readers::RootHistory;
use super::handover::HandoverObjects;
use super::marks::MarkInputs;
use super::report::{Report, RootReport, Status};
use super::survey::{StateWriters, WrittenState};
use crate::context::Context;
use crate::error::Error;
use crate::inputs::CommandInputs;
use crate::parallel::{self, Edges};
use crate::plan::{EarlierRounds, PlanOptions};
use crate::platform::git::checkout_of;
use crate::search::Reads;
use crate::search::readers::{self, AtRisk};
use one::Previewer;
use pravo_plan::saved::Selection;
use pravo_plan::{Plan, cover};
use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;

/// The previews of all selected roots. They hold no lock and no process.
pub struct Previews<'a> {
    pub(super) roots: &'a Roots,
    pub(super) options: PlanOptions,
    /// The inputs of the previews, which their applies use too.
    pub(super) inputs: Arc<CommandInputs>,
    pub(super) writers: StateWriters,
    /// For each root, those that it reads.
    pub(super) edges: Edges,
    /// For each root, those that have to let go of its objects before it is applied.
    pub(super) letting_go: Edges,
    pub(super) all: Vec<Preview>,
}

/// The result of previewing one root.
pub(super) struct Preview {
    pub(super) report: RootReport,
    pub(super) reads: Reads,
    pub(super) mark_inputs: Option<MarkInputs>,
    pub(super) history: RootHistory,
    objects: HandoverObjects,
}

impl Roots {
    /// Previews each root, and writes to no state. A root that fails blocks only its readers.
    ///
    /// Unless the purpose is [`Purpose::Show`](crate::Purpose), a root that needs approvals counts
    /// as refused.
    ///
    /// # Errors
    /// Fails if two roots write one state, or if some read each other in a cycle. The errors of
    /// single roots are in [`Previews::report`].
    pub fn plan(&self, options: &PlanOptions) -> Result<Previews<'_>, Error> {
        self.plan_after(
            options,
            &Vec::from_iter(self.members.iter().map(|_| EarlierRounds::default())),
            self.top.command_inputs(),
        )
    }

    /// Like [`Roots::plan`], for a command that has done this work in each root.
    pub(super) fn plan_after(
        &self,
        options: &PlanOptions,
        earlier: &[EarlierRounds],
        inputs: Arc<CommandInputs>,
    ) -> Result<Previews<'_>, Error> {
        check(options)?;
        let (written, surveyed) = self.survey();
        let writers = self.writers(&written)?;

        let mut edges = Edges::from_iter(
            (0..)
                .zip(&surveyed)
                .map(|(own, it)| it.roots(&writers, own)),
        );
        self.refuse_cycles(&edges)?;
        if options.destroy {
            // These previews use the recorded outputs, so none waits for another.
            edges.fill(BTreeSet::new());
        }

        let exchange = OutputExchange::new(
            &writers,
            self.members.len(),
            options.destroy,
            Arc::clone(&inputs),
        );
        let results = parallel::run(
            &mut edges,
            self.options.parallel,
            &options.cancel,
            |index| {
                let previewer = Previewer {
                    roots: self,
                    index,
                    options,
                    written: &written[index],
                    earlier: &earlier[index],
                    connection: exchange.connection(index),
                };
                previewer.run(self.blocked(index, &surveyed[index]))
            },
        );
        if options.cancel.is_cancelled() {
            return Err(Error::failed("cancelled; nothing was changed"));
        }

        let or_blocked = |(index, result): (usize, Option<Preview>)| {
            result.unwrap_or_else(|| self.blocked(index, &surveyed[index]))
        };
        let mut previews = Previews {
            roots: self,
            options: options.clone(),
            inputs,
            writers,
            letting_go: vec![BTreeSet::new(); edges.len()],
            edges,
            all: results.into_iter().enumerate().map(or_blocked).collect(),
        };
        previews.complete_edges()?;
        previews.order_by_former_reads(&written)?;
        previews.refuse_retired_roots()?;
        previews.settle_blocked();
        previews.list_outside_states(&written);
        previews.refuse_destroyed_imports();
        previews.warn_of_readers(&written);
        Ok(previews)
    }

    /// Returns the preview of a root that has not been planned.
    fn blocked(&self, index: usize, reads: &Reads) -> Preview {
        Preview {
            report: RootReport::blocked(self.members[index].root.clone()),
            reads: reads.clone(),
            mark_inputs: None,
            history: RootHistory::default(),
            objects: HandoverObjects::default(),
        }
    }
}

/// Returns true if a preview has work, or has to bring records or outputs up to date.
pub(super) fn needs_apply(preview: &Plan) -> bool {
    cover::has_work(preview)
        || !preview.writes_nothing()
        || preview.outputs.to_write().next().is_some()
}

fn check(options: &PlanOptions) -> Result<(), Error> {
    let names_resources =
        !options.replace.is_empty() || !matches!(options.selection, Selection::All);
    if names_resources {
        return Err(Error::failed(
            "-replace and a selection of resources are for one root",
        ));
    }
    options.check()
}

impl Previews<'_> {
    /// Returns the previews, in the order in which they would be applied.
    pub fn report(&self) -> Report {
        self.report_of(&self.edges, |index| self.all[index].report.clone())
    }

    /// Puts the reports of the roots into the order of these edges, and adds what each reads.
    pub(super) fn report_of(
        &self,
        edges: &Edges,
        mut of_root: impl FnMut(usize) -> RootReport,
    ) -> Report {
        let order = parallel::order(&self.awaited(edges));
        let roots = order.into_iter().map(|index| RootReport {
            reads: edges[index]
                .iter()
                .map(|it| self.roots.dir(*it).to_owned())
                .collect(),
            ..of_root(index)
        });
        Report {
            roots: roots.collect(),
            passed_over: self.roots.passed_over.clone(),
            error: None,
        }
    }

    /// Returns the roots that each one is applied after. A destroy turns all edges around.
    pub(super) fn awaited(&self, edges: &Edges) -> Edges {
        if self.options.destroy {
            parallel::reversed(edges)
        } else {
            edges
                .iter()
                .zip(&self.letting_go)
                .map(|(read, former)| read | former)
                .collect()
        }
    }

    /// Adds the edges that only the previews have found.
    fn complete_edges(&mut self) -> Result<(), Error> {
        for (index, preview) in self.all.iter().enumerate() {
            self.edges[index].extend(preview.reads.roots(&self.writers, index));
        }
        self.roots.refuse_cycles(&self.edges)
    }

    /// Gives the readers of superseded roots their status.
    fn settle_blocked(&mut self) {
        let mut reports = Vec::from_iter(self.all.iter().map(|it| it.report.clone()));
        self.settle_readers(&self.edges, &mut reports);
        for (preview, report) in self.all.iter_mut().zip(reports) {
            preview.report = report;
        }
    }

    /// Lists the states that no selected root writes, and warns of those that one nearly does.
    fn list_outside_states(&mut self, written: &[WrittenState]) {
        for (index, Preview { report, reads, .. }) in self.all.iter_mut().enumerate() {
            for (id, read) in reads
                .states
                .iter()
                .filter(|(id, _)| !self.writers.contains_key(id))
            {
                report.outside.push(read.shown.clone());

                let mut others = written
                    .iter()
                    .enumerate()
                    .filter(|(other, _)| *other != index);
                if let Some((other, near)) = others.find(|(_, it)| it.is_near(id))
                    && let Some(settings) = &near.settings
                {
                    let reader = &report.root.dir;
                    let writer = self.roots.dir(other);
                    let warning = format!(
                        "no change in {writer} reaches {reader}: {reader} reads {}, and {writer} \
                         writes {}",
                        read.shown,
                        settings.state.full_name()
                    );
                    self.roots.members[index].warn(report, warning);
                }
            }
        }
    }

    fn refuse_destroyed_imports(&mut self) {
        for index in 0..self.all.len() {
            if let Err(error) = self.check_destroyed(index, &self.all[index].objects) {
                let report = &mut self.all[index].report;
                report.status = Status::Failed;
                report.error = Some(error);
            }
        }
    }

    /// Fails if a root destroys an object that another takes.
    pub(super) fn check_destroyed(&self, index: usize, own: &HandoverObjects) -> Result<(), Error> {
        let others = self
            .all
            .iter()
            .enumerate()
            .filter(|(other, _)| *other != index);
        let command_hints = Context::begin(&self.roots.members[index].project).command_hints();
        let conflicts = others.flat_map(|(_, it)| {
            own.conflicts_with(&it.objects, &it.report.root.dir, &command_hints)
        });
        Error::failed_if_any(conflicts.collect())
    }

    fn warn_of_readers(&mut self, written: &[WrittenState]) {
        let at_risk = |it: &Preview| AtRisk::of(it.report.plan.as_ref()?.plan());
        let at_risk = Vec::from_iter(self.all.iter().map(at_risk));
        if at_risk.iter().all(Option::is_none) {
            return;
        }

        let Roots { top, members, .. } = self.roots;
        let checkout = checkout_of(&top.root).unwrap_or(&top.root);
        let is_unselected = |root: &Path| members.iter().all(|it| it.project.root != root);
        let mut readers = readers::search(top, checkout, &top.root, is_unselected);

        // A destroy takes the selected readers first, so they come to no harm.
        if let Ok(readers) = &mut readers
            && !self.options.destroy
        {
            for (preview, own) in self.all.iter().zip(written) {
                let mut reads = preview.reads.clone();
                reads.states.remove(&own.id);
                readers.insert(preview.report.root.dir.clone(), reads);
            }
        }

        for (index, at_risk) in at_risk.iter().enumerate() {
            for warning in at_risk
                .iter()
                .flat_map(|it| it.warnings(&written[index].id, &readers))
            {
                members[index].warn(&mut self.all[index].report, warning);
            }
        }
    }
}
