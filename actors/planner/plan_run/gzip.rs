//! Stops a replacement or a delete that may only come from the bytes of `base64gzip`.
//!
//! OpenTofu 1.13 packs a text into other bytes than pravo does. A record that it has written may
//! hold a hash of them, and nothing tells if the text behind that hash has changed too.

use super::{LAST, PlanRun};
use crate::evaluator::{FindPackedArguments, FindPackedKeys};
use crate::node::plan::Entry;
use crate::options::RunGoal;
use crate::run::{ErrorKind, RunError};
use pravo_model::{Address, Diagnostic, PathStep};
use pravo_plan::decide::differing;
use pravo_plan::{Action, Path, Reason};
use std::collections::BTreeMap;

/// For each node, the arguments that are made from those bytes.
type PackedArguments = BTreeMap<Address, Vec<String>>;

impl PlanRun<'_> {
    /// Notes an error for each delete in a block whose keys are made from those bytes.
    pub(super) async fn refuse_deletes_for_gzip(&mut self) -> Result<(), RunError> {
        let is_taken_over = |it: &&Address| {
            self.results
                .records
                .get(it)
                .is_some_and(|it| it.is_taken_over())
        };
        let deleted = self.results.gone.iter();
        let deleted = deleted.filter(|(_, entry)| entry.action == Action::Delete);
        let deleted = Vec::from_iter(deleted.map(|(it, _)| it).filter(is_taken_over));
        if deleted.is_empty() || self.options.goal != RunGoal::Match {
            return Ok(());
        }

        let graph = &self.context.graph;
        let block_of = |it: &Address| Some(graph.spelling.instance(it)?.block());
        let mut packed = self.context.evaluator.ask(FindPackedKeys).await?;
        packed.retain(|it| self.results.records.get(it).is_none());
        let new_by_block = BTreeMap::from_iter(packed.iter().map(|it| (block_of(it), it)));

        for old in deleted {
            let Some(new) = new_by_block.get(&block_of(old)) else {
                continue;
            };
            let error = Diagnostic::error(format!(
                "{}: would be destroyed, but the keys of its block are made from base64gzip, whose \
                 bytes in OpenTofu 1.13 differ from pravo's even if the text is the same",
                graph.spell(old)
            ));
            let help = format!(
                "to keep it, give it its new key, such as {}, with {}; to destroy it, use {}",
                graph.spell(new),
                graph.command("state mv"),
                graph.command("destroy -target")
            );
            let error = RunError::of(ErrorKind::Failed, error.with_help(help));
            self.errors.push((LAST, error));
        }
        Ok(())
    }

    /// Notes an error for each such replacement.
    pub(super) async fn refuse_replacements_for_gzip(&mut self) -> Result<(), RunError> {
        let graph = &self.context.graph;
        let has_action = |index: &usize, action| {
            let entry = self.results.entries.get(*index);
            entry.is_some_and(|it| it.action == action)
        };
        let indexes = Vec::from_iter(self.results.entries.indexes());
        let replaced = Vec::from_iter(indexes.iter().filter(|it| has_action(it, Action::Replace)));

        let updated = indexes.iter().filter(|it| has_action(it, Action::Update));
        let changed = replaced.iter().copied().chain(updated);
        let records = changed.filter_map(|index| self.results.records.at(*index));
        let taken_over = records.filter(|it| it.is_taken_over());
        let taken_over = Vec::from_iter(taken_over.map(|it| it.addr.clone()));
        if replaced.is_empty() || taken_over.is_empty() {
            return Ok(());
        }

        let evaluator = &self.context.evaluator;
        let packed = evaluator.ask(FindPackedArguments(taken_over)).await?;
        for &index in replaced {
            let Some(argument) = self.packed_cause(index, &packed) else {
                continue;
            };
            let address = graph.graph.address(index);
            let error = Diagnostic::error(format!(
                "{}: would be replaced, but {argument} is made from base64gzip, whose bytes in \
                 OpenTofu 1.13 differ from pravo's even if the text is the same",
                graph.spell(address)
            ));
            let help = format!(
                "to replace it, pass -replace {}; to keep it, name that argument in ignore_changes",
                graph.spelling.argument(address)
            );
            let error = RunError::of(ErrorKind::Failed, error.with_help(help));
            self.errors.push((index, error));
        }
        Ok(())
    }

    /// Names the argument, if only those bytes may replace a node: through the node itself, or
    /// through an update of one that it depends on.
    fn packed_cause(&self, index: usize, packed: &PackedArguments) -> Option<String> {
        let graph = &self.context.graph;
        let entry = self.results.entries.get(index)?;
        let is_certain = |it: &Reason| matches!(it, Reason::ReplacementRequested | Reason::Tainted);
        if entry.reasons.iter().any(is_certain) {
            return None;
        }

        let forcing = &entry.extras.requires_replace;
        let own = packed.get(graph.graph.address(index));
        let packed_name = |path: &Path| match path.0.first()? {
            PathStep::Attribute(name) => own?.iter().find(|it| *it == name),
            PathStep::Key(_) | PathStep::Index(_) => None,
        };
        if !forcing.is_empty() && forcing.iter().all(|it| packed_name(it).is_some()) {
            return packed_name(&forcing[0]).cloned();
        }

        let is_unknown = |path| {
            let after = entry.after.as_deref();
            let value = after.and_then(|it| pravo_plan::decide::value_at(it, path));
            value.is_none_or(|it| !it.is_wholly_known())
        };
        if !forcing.iter().all(is_unknown) {
            return None;
        }
        graph.graph.upstream(index).iter().find_map(|input| {
            let address = graph.graph.address(*input);
            let name = only_update(self.results.entries.get(*input)?, packed.get(address)?)?;
            Some(format!("{name} of {}", graph.spell(address)))
        })
    }
}

/// Returns one of some arguments, if an update changes no known value but theirs.
fn only_update(entry: &Entry, arguments: &[String]) -> Option<String> {
    let (before, after) = entry.before.as_deref().zip(entry.after.as_deref())?;
    let mut changed = differing(before, after);
    changed.retain(|name| after.get(name).is_some_and(|it| it.is_wholly_known()));

    let is_packed = changed.iter().all(|name| arguments.contains(name));
    changed
        .pop()
        .filter(|_| is_packed && entry.action == Action::Update)
}
