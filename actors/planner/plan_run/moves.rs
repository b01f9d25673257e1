//! Moves records to the addresses that this specification has for them.

use super::PlanRun;
use crate::graph::{ResourceGraph, is_foreign};
use crate::node::convert::{convert, is_of_fork};
use crate::planner::others;
use crate::plugin::PluginError;
use crate::record_index::RecordIndex;
use crate::run::RunError;
use crate::transaction;
use crate::writes::WritePolicy;
use pravo_model::record::MoveBatch;
use pravo_model::{Address, Diagnostic, Mode, Record, Spelling, Term};
use pravo_plan::Reason;
use pravo_plan::decide::same::is_copy;
use pravo_plan::saved::Selection;
use pravo_spec::{NodeDecl, SpecErrors};
use pravo_store::Versioned;
use std::collections::{HashMap, HashSet};

/// A record and its new address.
pub(super) type Move = (Versioned<Record>, Address);

impl PlanRun<'_> {
    /// Moves the records that `$from` names.
    pub(super) async fn move_records(&mut self, moves: Vec<Move>) -> Result<(), RunError> {
        self.check_conversions(&moves).await?;

        // The record of a resource says itself where it comes from.
        for (from, to) in moves.iter().filter(|(from, _)| from.mode == Mode::Data) {
            let causes = self.requests.entry(to.clone()).or_default();
            causes.push(Reason::Moved(from.addr.clone()));
        }
        self.relocate(moves).await
    }

    /// Refuses the moves to another type or provider that can't take the object over.
    async fn check_conversions(&self, moves: &[Move]) -> Result<(), SpecErrors> {
        let (graph, mut errors) = (&self.context.graph, SpecErrors::default());
        for (record, to) in moves {
            let decl = graph.index(to).map(|index| &graph.nodes[index].decl);
            let Some(decl) =
                decl.filter(|decl| is_foreign(record, decl) && !is_of_fork(record, decl))
            else {
                continue;
            };

            // A plugin that breaks down has not refused. The plan of the node reports it.
            let Ok(plugin) = self
                .context
                .nodes
                .providers
                .any(&decl.resource_type.source)
                .await
            else {
                continue;
            };

            let spelling = &self.context.graph.spelling;
            if let Err(PluginError::Refused(all)) = convert(&plugin, record, decl, spelling).await {
                for Diagnostic {
                    summary, detail, ..
                } in all
                {
                    let text = format!("{summary}\n{detail}").replace('\n', "\n  ");
                    errors.append(wrong(
                        graph,
                        decl,
                        &self.context.evaluator.mask(&text).await,
                    ));
                }
            }
        }
        errors.into_result()
    }

    /// Moves records in the state, or only in memory if this plan may not write them.
    pub(super) async fn relocate(&mut self, moves: Vec<Move>) -> Result<(), RunError> {
        let Some((_, first)) = moves.first() else {
            return Ok(());
        };

        // An older job would go on to record edges to the old addresses. A plan of the whole root
        // is made again after that job, so until then its moves can stay in memory.
        let older = self.other_jobs().awaited_applies();
        let is_whole = matches!(self.options.selection, Selection::All)
            && self.context.findings.branch.is_none();
        if let Some(older) = older
            .first()
            .filter(|_| !is_whole && self.context.findings.write_policy == WritePolicy::All)
        {
            return Err(others::refusal(older, &self.context.graph.spelling));
        }

        let unwritten = &self.context.nodes.unwritten;
        if !older.is_empty() || !unwritten.may_write(&self.context.locker, first).await {
            let moves =
                MoveBatch::planned(moves.into_iter().map(|(from, to)| (from.value.addr, to)));
            let records = self.results.records.all();
            let records = self.context.nodes.unwritten.move_records(&moves, records);
            self.results.records = RecordIndex::new(&self.context.graph, records);
            return Ok(());
        }

        let lock_timeout = self.options.lock_timeout;
        let moved = self.transaction.send(transaction::Move {
            moves,
            lock_timeout,
        });
        let moved = moved.await;
        moved.map_err(|_| RunError::failed("the transaction ended"))??;

        self.results.records = RecordIndex::new(
            &self.context.graph,
            self.context.locker.state().records().await?,
        );
        self.results.locks = self
            .context
            .locker
            .lock_listing()
            .await?
            .read
            .into_whole()?;
        Ok(())
    }

    /// Returns the records that `$from` names, each with its new address.
    pub(super) fn moves(&self, is_wanted: impl Fn(usize) -> bool) -> Result<Vec<Move>, SpecErrors> {
        let (graph, records) = (&self.context.graph, &self.results.records);

        // A record that an earlier plan has moved already is still found by its former addresses.
        let mut by_former = HashMap::new();
        for (_, record) in records.indexed() {
            by_former.extend(record.extras.moved_from.iter().map(|from| (from, record)));
        }
        let find = |from| Some((from, records.get(from).or(by_former.get(from).copied())?));

        // A node that has a record of its own stays as it is. `check_occupied` looks at those.
        let mut claimed = HashMap::new();
        let (mut moves, mut errors) = (Vec::new(), SpecErrors::default());
        for (index, decl) in graph.nodes.iter().map(|node| &node.decl).enumerate() {
            let Some((from, record)) = decl.extras.from.iter().find_map(find) else {
                continue;
            };
            if records.at(index).is_some() || self.is_left_out(index) {
                continue;
            }

            // An earlier plan may have moved the record to another node that names it too.
            let holder = graph.asks_for_move(record).then_some(&record.addr);
            let problem = if *from == record.addr && graph.index(from).is_some() {
                format!(
                    "{} is still declared; remove it, or this line",
                    graph.spell(from)
                )
            } else if let Some(other) = claimed.insert(&record.addr, &decl.address).or(holder) {
                format!(
                    "{} comes from {} too; one record can move to one address",
                    graph.spell(other),
                    graph.spell(from)
                )
            } else if let Some(misfit) = misfit(record, decl, &graph.spelling) {
                misfit
            } else {
                moves.extend(is_wanted(index).then(|| (record.clone(), decl.address.clone())));
                continue;
            };
            errors.append(wrong(graph, decl, &problem));
        }
        errors.into_result().map(|()| moves)
    }

    /// Deals with each `$from` that names a record although its own address is taken. That is an
    /// error, unless the old address may just have been used again after the move.
    pub(super) fn check_occupied(&mut self, moves: &[Move]) -> Result<(), SpecErrors> {
        let (graph, records) = (&self.context.graph, self.results.records.clone());
        let leaving: HashSet<&Address> = moves.iter().map(|(from, _)| &from.addr).collect();
        let arriving: HashMap<_, _> = moves.iter().map(|(from, to)| (to, from)).collect();

        // Finds the record that a node names while it has, or is getting, another one.
        let named = |index: usize| {
            let decl = &graph.nodes[index].decl;
            let from = decl.extras.from.iter();
            let from = from.filter(|from| **from != decl.address && !leaving.contains(from));
            let mut found = from.filter_map(|from| records.get(from));
            let first = found.find(|record| record.mode == Mode::Managed)?;
            let own = records.at(index).or(arriving.get(&decl.address).copied())?;
            (!is_copy(own, first)).then_some(first)
        };

        let mut errors = SpecErrors::default();
        for index in 0..graph.nodes.len() {
            let Some(record) = named(index).filter(|_| !self.is_left_out(index)) else {
                continue;
            };

            let (decl, from) = (&graph.nodes[index].decl, &record.addr);
            let to = &decl.address;
            let both = format!(
                "{} cannot move here, because {} has a record too",
                graph.spell(from),
                graph.spell(to)
            );
            let problem = match graph.index(from) {
                // The two nodes swap their names, or each takes that of the next one.
                Some(source) if named(source).is_some() => format!(
                    "{both}; swap or shift records with {}, and remove this line",
                    graph.command("state mv")
                ),
                // The old record has no node any more. A mere warning would let the plan destroy
                // the object that the user meant to keep.
                None if !record.forget && !graph.undecided.keeps(record) => {
                    let other_way = if is_implied(&graph.spelling, from, to) {
                        format!("move one away with {}", graph.command("state mv"))
                    } else {
                        format!("remove this line to have {} destroyed", graph.spell(from))
                    };
                    let forget = graph.command("state rm");
                    format!("{both}; forget one of the two with {forget}, or {other_way}")
                }
                _ => {
                    let origin = graph.spelling.part_of(to, Term::Move);
                    let text = format!("{origin}: {both}; remove the line if the move is done");
                    self.results.warn(to, text);
                    continue;
                }
            };
            errors.append(wrong(graph, decl, &problem));
        }
        errors.into_result()
    }
}

/// Returns true for a move that adding or removing `count` makes without any `moved` block.
fn is_implied(spelling: &Spelling, from: &Address, to: &Address) -> bool {
    let without_zeros = |address| Some(spelling.instance(address)?.to_string().replace("[0]", ""));
    without_zeros(from).is_some_and(|it| Some(it) == without_zeros(to))
}

fn wrong(graph: &ResourceGraph, decl: &NodeDecl, problem: &str) -> SpecErrors {
    let origin = graph.spelling.part_of(&decl.address, Term::Move);
    let text = format!("{origin}: {problem}");
    SpecErrors::at(text, decl.position.as_ref())
}

/// Returns the reason why a record can't move to a declared node. Between resources, the provider
/// decides.
fn misfit(record: &Record, decl: &NodeDecl, spelling: &Spelling) -> Option<String> {
    if (record.mode, decl.mode) == (Mode::Managed, Mode::Managed) {
        return None;
    }
    let (was, is) = if record.origin.type_name != decl.resource_type.type_name {
        (
            format!("a {}", record.origin.type_name),
            format!("a {}", decl.resource_type.type_name),
        )
    } else if record.origin.provider != decl.resource_type.source {
        (
            format!("of {}", record.origin.provider),
            format!("of {}", decl.resource_type.source),
        )
    } else if record.mode != decl.mode {
        (record.mode.to_string(), decl.mode.to_string())
    } else {
        return None;
    };
    Some(format!(
        "{} is {was}, not {is}; a move keeps the type",
        spelling.of(&record.addr)
    ))
}
