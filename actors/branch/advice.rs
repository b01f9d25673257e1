//! Words the warnings and errors about the work of others, and says how to take it back.
//!
//! Each command that is advised here names the work of one branch, so it undoes no other.

use super::comparison::LOG_LIMIT_OF_MAIN;
use super::foreign::{Author, Cause, Foreign, Item, Undo};
use super::{Branch, EditScope, Scope};
use crate::codes;
use crate::run::RunError;
use crate::trunk::job_order_error;
use pravo_model::diagnostic::shell_word;
use pravo_model::transaction::short_hash;
use pravo_model::{Address, Diagnostic, Mode};
use std::collections::{BTreeMap, BTreeSet};

/// The maximum number of items that a sentence names.
const MAX_NAMED: usize = 10;

/// The maximum number of items that an advised command names.
const MAX_TARGETS: usize = 50;

/// Some items, by the reason why they are left alone.
type Groups<'a> = BTreeMap<&'a Foreign, Vec<Item>>;

impl Branch {
    /// Returns the warnings about all that a plan leaves alone, of which these are the nodes.
    pub(crate) fn warnings(&self, nodes: &BTreeMap<Address, Foreign>) -> Vec<String> {
        let scope = match &self.scope {
            Scope::Edits(scope) => return self.warnings_of_edits(scope, nodes),
            Scope::Merged(scope) => scope,
        };

        let mut groups = groups_of(nodes.iter());
        for (item, foreign) in &self.foreign_values {
            groups.entry(foreign).or_default().push(item.clone());
        }
        let warnings = groups.iter().map(|(it, items)| self.warning(it, items));
        let mut warnings = Vec::from_iter(warnings);

        if !scope.beyond_log.is_empty() {
            warnings.push(format!(
                "taken for work of this checkout, because none of the last {LOG_LIMIT_OF_MAIN} \
                 transactions has changed or removed them: {}",
                self.list(&scope.beyond_log)
            ));
        }
        warnings
    }

    fn warnings_of_edits(
        &self,
        scope: &EditScope,
        nodes: &BTreeMap<Address, Foreign>,
    ) -> Vec<String> {
        let mut warnings = Vec::new();
        if !nodes.is_empty() {
            warnings.push(format!(
                "left as they are, because others have changed them and this branch has not: {}",
                self.spelling.few(nodes.keys(), MAX_NAMED)
            ));
        }
        if !scope.unread.is_empty() {
            warnings.push(format!(
                "not read again, although this branch may change their built or linked files, \
                 because others may have changed those too: {}; a plan of main finds such a \
                 change after the merge",
                self.spelling.few(&scope.unread, MAX_NAMED)
            ));
        }
        warnings
    }

    fn warning(&self, foreign: &Foreign, items: &[Item]) -> String {
        let (author, names) = (&foreign.author, self.list(items));
        match foreign.cause {
            Cause::Written => format!(
                "left as they are, because {author} has changed them and is not merged: {names}; \
                 if it was closed, take them back with {}",
                self.take_back(items)
            ),
            Cause::Unclear => format!(
                "left as they are, because {author} has changed them, and pravo can't tell if it \
                 is merged: {names}; if it was merged or closed, apply this checkout to them with \
                 {}{}",
                self.take_back(items),
                self.doubt_of_history(author)
            ),
            Cause::Waits => format!(
                "not planned, because they would change the work of other branches, or need what \
                 those have removed: {names}; apply again once that work is merged or taken back"
            ),
            Cause::Follows => {
                format!("not checked, because they belong with the work of other branches: {names}")
            }
        }
    }

    fn doubt_of_history(&self, author: &Author) -> String {
        match (&self.scope, author) {
            (Scope::Merged(scope), _) if scope.is_shallow => {
                "; this clone is shallow, so fetch the whole history first".to_owned()
            }
            (_, Author::Branch(_, Some(base))) => format!(
                "; but it is stacked on commit {}, so wait until that branch is merged or closed too",
                short_hash(base)
            ),
            _ => String::new(),
        }
    }

    /// Returns the outputs and policies that a plan with `-skip-unmerged` leaves alone.
    pub(crate) fn values_left_alone(&self) -> impl Iterator<Item = &Foreign> {
        let is_main = matches!(self.scope, Scope::Merged(_));
        self.foreign_values.values().filter(move |_| is_main)
    }

    /// Returns the error for nodes that the plan needs, and that others have changed.
    pub(crate) fn conflict<'a>(
        &self,
        nodes: impl Iterator<Item = (&'a Address, &'a Foreign)>,
    ) -> RunError {
        self.conflict_of(&groups_of(nodes))
    }

    pub(super) fn conflict_of(&self, groups: &Groups<'_>) -> RunError {
        let mut all = Vec::from_iter(groups.values().flatten().cloned());
        all.sort();
        let names = self.list(&all);

        let authors = groups.keys().map(|it| &it.author);
        let authors = BTreeSet::from_iter(authors.filter(|it| **it != Author::Unknown));
        let authors = Vec::from_iter(authors.iter().take(MAX_NAMED).map(ToString::to_string));
        let mut by = String::new();
        if !authors.is_empty() {
            by = format!(" (last by {})", authors.join(", "));
        }

        let (mut error, place) = match &self.scope {
            Scope::Merged(_) => {
                let summary =
                    format!("the selected resources need {names}, which others have changed{by}");
                let help = "select them too, or wait until that work is merged";
                (Diagnostic::error(summary).with_help(help), String::new())
            }
            Scope::Edits(scope) if scope.is_current => {
                let base = &scope.reference;
                let summary = format!(
                    "this branch needs {names}, which the state does not record as {base} has it{by}"
                );
                let help = "if another branch is applied and not merged, rebase when it is merged";
                (
                    Diagnostic::error(summary).with_help(help),
                    format!(" on {base}"),
                )
            }
            Scope::Edits(scope) => {
                let base = &scope.reference;
                let summary = format!(
                    "this branch needs {names}, which others have changed{by}; rebase it on {base}"
                );
                (Diagnostic::error(summary), format!(" on {base}"))
            }
        };

        // A data source has nothing to take back. It follows the checkout that is applied.
        let is_data = |item: &Item| {
            let node = item.node().and_then(|it| self.own.nodes.get(it));
            node.is_some_and(|it| it.mode == Mode::Data)
        };
        let advised = groups
            .iter()
            .filter(|(_, items)| !items.iter().all(is_data));
        for (foreign, items) in advised.take(MAX_NAMED) {
            let condition = match &foreign.author {
                author @ Author::Branch(..) => format!("if {author} was closed"),
                author @ Author::Commit(_) => format!("if the work of {author} is not to stay"),
                Author::Unknown => "if the change that the state has is not to stay".to_owned(),
            };
            let command = self.take_back(items);
            error.add_help(format!("{condition}, take it back{place} with {command}"));
        }
        job_order_error(error, codes::NEEDS_REBASE)
    }

    /// Returns the error for a resource that differs from its record either by an edit of this
    /// branch or by the work of others.
    pub(crate) fn unclear_value(&self, node: &Address, value: &str, foreign: &Foreign) -> RunError {
        let summary = format!(
            "{} differs from its record, and uses {value}, which git does not have; pravo can't \
             tell if this branch has changed that, or if the difference comes from {}",
            self.spelling.of(node),
            foreign.author
        );
        let help = format!(
            "if no open pull request has changed it, run {} on the base; to give it a new value, \
             merge this branch without an apply first",
            self.take_back(&[Item::Node(node.clone())])
        );
        job_order_error(
            Diagnostic::error(summary).with_help(help),
            codes::NEEDS_REBASE,
        )
    }

    /// Fails if the plan would take back a move, an import or a forget by changing an object.
    /// `is_taken_back` says which nodes it takes back.
    pub(super) fn refuse_undo_by_apply(
        &self,
        is_taken_back: impl Fn(&Address) -> bool,
    ) -> Result<(), RunError> {
        let mut steps = self.undo_steps.iter();
        let Some((node, undo)) = steps.find(|(node, undo)| undo.nodes(node).any(&is_taken_back))
        else {
            return Ok(());
        };

        let name = self.spelling.of(node);
        let summary = match undo {
            Undo::MoveTo(from) => format!(
                "a branch has moved {} to {name}, so this plan would destroy it or create it twice",
                self.spelling.of(from)
            ),
            Undo::Forget => {
                format!("a branch has only imported {name}, and this plan would destroy it")
            }
            Undo::Import => {
                format!("a branch has only forgotten {name}, so this plan would create it twice")
            }
        };
        let help = format!("undo that first, with {}", self.undo_command(node, undo));
        Err(job_order_error(
            Diagnostic::error(summary).with_help(help),
            codes::NEEDS_REBASE,
        ))
    }

    /// Returns the commands that give some items the configuration of the main branch.
    fn take_back(&self, items: &[Item]) -> String {
        let mut commands = Vec::new();
        let mut targets = BTreeSet::from_iter(items.iter().cloned());
        let item = |node: &Address| Item::Node(node.clone());
        for (node, undo) in &self.undo_steps {
            if !undo.nodes(node).any(|it| targets.contains(&item(it))) {
                continue;
            }

            commands.push(self.undo_command(node, undo));
            if *undo != Undo::Import {
                targets.remove(&item(node));
            }
            if let Undo::MoveTo(from) = undo {
                targets.insert(item(from));
            }
        }

        let flag = self.spelling.syntax.selecting_flag();
        let flags = targets.iter().take(MAX_TARGETS);
        let flags = flags.map(|it| format!(" {flag}={}", shell_word(&self.spell(it))));
        let apply = format!("apply -skip-unmerged{}", String::from_iter(flags));
        if !targets.is_empty() {
            commands.push(self.spelling.command_hints.quote(&apply));
        }

        let mut text = commands.join(" and then ");
        if targets.len() > MAX_TARGETS {
            text += &format!(", which names the first {MAX_TARGETS}");
        }
        text
    }

    fn undo_command(&self, node: &Address, undo: &Undo) -> String {
        let node = self.spelling.argument(node);
        self.spelling.command_hints.quote(&match undo {
            Undo::MoveTo(from) => format!("state mv {node} {}", self.spelling.argument(from)),
            Undo::Forget => format!("state rm {node}"),
            Undo::Import => format!("import {node} ID"),
        })
    }

    fn spell(&self, item: &Item) -> String {
        match item {
            Item::Node(address) => self.spelling.of(address),
            Item::Output(name) => format!("output.{}", self.spelling.syntax.output_name(name)),
            Item::Policy(address) => format!("policy.{address}"),
        }
    }

    fn list(&self, items: &[Item]) -> String {
        let named = Vec::from_iter(items.iter().take(MAX_NAMED).map(|it| self.spell(it)));
        match items.len() - named.len() {
            0 => named.join(", "),
            more => format!("{} and {more} more", named.join(", ")),
        }
    }
}

fn groups_of<'a>(nodes: impl Iterator<Item = (&'a Address, &'a Foreign)>) -> Groups<'a> {
    let mut groups = Groups::new();
    for (address, foreign) in nodes {
        groups
            .entry(foreign)
            .or_default()
            .push(Item::Node(address.clone()));
    }
    groups
}
