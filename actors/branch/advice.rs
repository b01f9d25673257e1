//! Words the errors about the work of others, and says how to take it back.
//!
//! Each command that is advised here names the work of one branch, so it undoes no other.

use super::foreign::{Author, Foreign, Item, Undo};
use super::{Branch, EditScope, Scope};
use crate::codes;
use crate::run::{RunError, job_order_error};
use pravo_model::diagnostic::shell_word;
use pravo_model::text::one_line;
use pravo_model::{Address, Diagnostic, Mode};
use pravo_plan::some_of;
use std::collections::{BTreeMap, BTreeSet};

/// The maximum number of items that a sentence names.
pub(super) const MAX_NAMED: usize = 10;

/// The maximum number of items that an advised command names.
const MAX_TARGETS: usize = 50;

/// Some items, by the reason why they are left alone.
type Groups<'a> = BTreeMap<&'a Foreign, Vec<Item>>;

impl Branch {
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
        let mut by_author = BTreeMap::<_, Vec<_>>::new();
        for (foreign, items) in advised {
            by_author
                .entry(&foreign.author)
                .or_default()
                .extend_from_slice(items);
        }
        for (author, items) in by_author.into_iter().take(MAX_NAMED) {
            let condition = match author {
                author @ Author::Branch(..) => format!("if {author} was closed"),
                author @ Author::Commit(_) => format!("if the work of {author} is not to stay"),
                Author::Unknown => "if the change that the state has is not to stay".to_owned(),
            };
            let mut command = self.take_back(author, &items);
            let needs_undo = |node: &Address| {
                let mut steps = self.undo_steps.iter();
                steps.any(|(moved, undo)| undo.nodes(moved).any(|it| it == node))
            };
            if author.branch().is_some() && !items.iter().filter_map(Item::node).any(needs_undo) {
                command += &format!(", or only this part with {}", self.take_back_only(&items));
            }
            error.add_help(format!("{condition}, take it back{place} with {command}"));
        }
        job_order_error(error, codes::NEEDS_REBASE)
    }

    /// Returns the error for a resource that differs from its record either by an edit of this
    /// branch or by the work of others.
    pub(crate) fn unclear_value(
        &self,
        scope: &EditScope,
        node: &Address,
        value: &str,
        foreign: &Foreign,
    ) -> RunError {
        let summary = format!(
            "{} differs from its record, and may use {value}, which git does not have; pravo can't \
             tell if this branch has changed that, or if the difference comes from {}",
            self.spelling.of(node),
            match foreign.author {
                Author::Unknown if !scope.is_current => "its base".to_owned(),
                ref author => author.to_string(),
            }
        );
        let help = if scope.is_current {
            format!(
                "if no open pull request has changed it, run {} on the base; to give it a new \
                 value, merge this branch without an apply first",
                self.take_back(&foreign.author, &[Item::Node(node.clone())])
            )
        } else {
            format!("rebase this branch on {}", scope.reference)
        };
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

    /// Returns the command that gives the work of an author the configuration of the main branch.
    pub(super) fn take_back(&self, author: &Author, items: &[Item]) -> String {
        let Some(branch) = author.branch() else {
            return self.take_back_only(items);
        };
        let command = format!("apply -skip-unmerged {}", closed_flag(&branch.name));
        self.spelling.command_hints.quote(&command)
    }

    fn take_back_only(&self, items: &[Item]) -> String {
        let hints = &self.spelling.command_hints;
        let flag = self.spelling.syntax.selecting_flag();
        let targets = BTreeSet::from_iter(items.iter().map(|it| self.spell(it)));
        let flags = targets.iter().take(MAX_TARGETS);
        let flags = flags.map(|it| format!(" {flag}={}", shell_word(it)));

        let mut text = hints.quote(&format!("apply -skip-unmerged{}", String::from_iter(flags)));
        if targets.len() > MAX_TARGETS {
            text += &format!(", which names the first {MAX_TARGETS}");
        }
        text
    }

    pub(super) fn undo_command(&self, node: &Address, undo: &Undo) -> String {
        let node = self.spelling.argument(node);
        self.spelling.command_hints.quote(&match undo {
            Undo::MoveTo(from) => format!("state mv {node} {}", self.spelling.argument(from)),
            Undo::Forget => format!("state rm {node}"),
            Undo::Import => format!("import {node} ID"),
        })
    }

    pub(super) fn spell(&self, item: &Item) -> String {
        match item {
            Item::Node(address) => self.spelling.of(address),
            Item::Output(part) => {
                format!("output.{}", self.spelling.syntax.output_name(&part.name))
            }
            Item::Policy(address) => format!("policy.{address}"),
        }
    }

    /// Lists the first few items. The parts of one output count once.
    pub(super) fn list(&self, items: &[Item]) -> String {
        let mut names = Vec::from_iter(items.iter().map(|it| self.spell(it)));
        names.dedup();
        some_of(&names)
    }
}

/// Returns the flag that says that a branch has ended, as a shell takes it.
pub fn closed_flag(name: &str) -> String {
    format!("-closed={}", shell_word(&one_line(name)))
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
