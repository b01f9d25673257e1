//! Lets the changes that belong to a held resource wait with it, so that rounds act as one apply.
//!
//! A change that the held resources wait for can't wait itself. The next round of the same command
//! then makes up for the split, as `earlier.rs` lets it, and the engine refuses any other use of
//! the plan.

use super::PlanRun;
use super::ties::{Namesake, Tie, TieReason};
use crate::evaluator::rounds::DeferNodes;
use crate::run::RunError;
use pravo_model::Address;

impl PlanRun<'_> {
    /// Holds each delete whose object a held record may use, and each change that is tied to
    /// something held, with all that depends on it.
    pub(super) async fn hold_what_belongs_together(&mut self) -> Result<(), RunError> {
        let graph = &self.context.graph;
        let is_awaited = self.awaited_nodes();
        let is_requested = graph
            .graph
            .needed(self.replaced.iter().filter_map(|it| graph.index(it)));
        self.hold_predecessors(&is_awaited);

        // A held `-replace` is an error. That is needless where a later round makes up for it.
        let can_wait = |tie: &Tie| match tie.reason {
            TieReason::UsedObject | TieReason::Namesake(_) => !is_awaited[tie.node],
            TieReason::Trigger(_) | TieReason::Ephemeral { .. } => {
                !is_awaited[tie.node] && !is_requested[tie.node]
            }
        };

        let mut postponed = Vec::new();
        let split = loop {
            self.results.hold_undeclared(graph);
            let (mut waiting, split): (Vec<_>, _) = self.ties().into_iter().partition(can_wait);
            if waiting.is_empty() {
                break split;
            }

            waiting.sort_by_key(|tie| tie.node);
            waiting.dedup_by_key(|tie| tie.node);
            for tie in &waiting {
                let text = format!("{}, so it waits too", self.describe(tie));
                self.results.warn(graph.graph.address(tie.node), text);
            }

            let nodes = Vec::from_iter(waiting.iter().map(|tie| tie.node));
            self.results.hold_with_dependents(graph, &nodes);
            postponed.extend(nodes);
        };

        for tie in &split {
            self.note_split(tie)?;
        }
        if !postponed.is_empty() {
            graph.replace(self.context.evaluator.ask(DeferNodes(postponed)).await??);
        }
        Ok(())
    }

    /// Returns a mask of the nodes that decide a container, or that a waiting resource needs.
    fn awaited_nodes(&self) -> Vec<bool> {
        let graph = &self.context.graph;
        let nodes = self.results.deciders.all();
        let nodes = nodes.chain(self.results.waiting.keys());
        graph.graph.needed(nodes.filter_map(|it| graph.index(it)))
    }

    /// Notes that a change comes a round before what it belongs to. Fails if nothing can make up
    /// for that.
    fn note_split(&mut self, tie: &Tie) -> Result<(), RunError> {
        let address: &Address = self.context.graph.graph.address(tie.node);
        let description = self.describe(tie);
        let consequence = match &tie.reason {
            TieReason::Trigger(name) => format!("replace {name} yourself"),
            TieReason::Ephemeral { .. } => "they get different values".to_owned(),
            TieReason::Namesake(Namesake {
                old,
                has_same_name: true,
            }) => {
                let error = RunError::failed(format!("{description}, and it can't wait too"));
                return Err(error.with_advice(&format!(
                    "if it is the same object, move the record of {}; otherwise remove or rename \
                     that in an apply of its own",
                    self.spell(old)
                )));
            }
            TieReason::UsedObject => return self.refuse_if_user_is_protected(address),
            TieReason::Namesake(_) => return Ok(()),
        };

        let text = format!("{description}; if this command stops before that round, {consequence}");
        self.results.warn(address, text);
        self.results.split.insert(description);
        Ok(())
    }

    /// Fails if a held resource with `prevent_destroy` uses an object that is destroyed now. It may
    /// go with that object, and only the next round could tell.
    fn refuse_if_user_is_protected(&self, destroyed: &Address) -> Result<(), RunError> {
        let records = &self.results.records;
        let uses = records.uses();
        let is_protected = |user: &&Address| {
            self.results.held.contains(*user)
                && records.get(user).is_some_and(|it| it.prevent_destroy)
        };
        let Some(user) = uses.users_of([destroyed]).into_iter().find(is_protected) else {
            return Ok(());
        };

        let error = RunError::failed(format!(
            "{} has to be replaced, but {} uses it, has prevent_destroy, and can't be planned before that",
            self.spell(destroyed),
            self.spell(user)
        ));
        Err(error.with_advice("undo the change, or apply once without that protection"))
    }

    fn describe(&self, tie: &Tie) -> String {
        let name = self.spell(self.context.graph.graph.address(tie.node));
        match &tie.reason {
            TieReason::UsedObject => format!(
                "{name} has to be replaced, but a resource that waits for the next apply uses its \
                 object"
            ),
            TieReason::Trigger(other) => {
                format!(
                    "{name} triggers the replacement of {other}, which waits for the next apply"
                )
            }
            TieReason::Ephemeral { value, reader } => format!(
                "{name} shares the value of {} with {reader}, which waits for the next apply",
                self.spell(value)
            ),
            TieReason::Namesake(Namesake { old, .. }) => format!(
                "{name} may be the same object as {}, which waits for the next apply",
                self.spell(old)
            ),
        }
    }
}
