//! Describes the work of others that a plan leaves alone, and says how to take it back.
//!
//! Each command that is advised here names the work of one branch, so it undoes no other.

use super::comparison::LOG_LIMIT_OF_MAIN;
use super::{Branch, Scope};
use crate::codes;
use crate::run::RunError;
use crate::trunk::job_order_error;
use pravo_model::branch::BranchName;
use pravo_model::diagnostic::shell_word;
use pravo_model::text::one_line;
use pravo_model::transaction::short_hash;
use pravo_model::{Address, Diagnostic, Mode, Syntax};
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

/// The maximum number of items that a sentence names.
const MAX_NAMED: usize = 10;

/// The maximum number of items that an advised command names.
const MAX_TARGETS: usize = 50;

/// Something that a branch can change.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Item {
    /// A resource or a data source.
    Node(Address),
    Output(String),
    Policy(Address),
}

/// The one who has made a write, as far as the state says.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Author {
    Branch(BranchName),
    Commit(String),
    #[default]
    Unknown,
}

/// The reason why a plan leaves an item alone.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Cause {
    /// Others have changed it.
    Written,
    /// The same, but the checkout may have changed it too.
    Unclear,
    /// It has a change that would reach the work of others.
    Waits,
    /// It has no known change, and can't be planned without the work of others.
    Follows,
}

/// An item that a plan leaves alone.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Foreign {
    pub(crate) cause: Cause,
    pub(super) author: Author,
}

/// Some items, by the reason why they are left alone.
type Groups<'a> = BTreeMap<&'a Foreign, Vec<Item>>;

impl Item {
    pub(super) fn node(&self) -> Option<&Address> {
        match self {
            Self::Node(address) => Some(address),
            _ => None,
        }
    }

    /// Returns true if it is what `-target` names, or lies in that.
    pub(super) fn is_named_by(&self, name: &Address) -> bool {
        let after = |start| name.as_str().strip_prefix(start);
        match self {
            Self::Node(address) => address.is_in(name.as_str()),
            Self::Output(output) => after("output.") == Some(output.as_str()),
            Self::Policy(address) => after("policy.") == Some(address.as_str()),
        }
    }
}

impl Foreign {
    /// A change that would reach the work of others.
    pub(crate) const WAITS: Self = Self::without_author(Cause::Waits);
    /// A node that can't be planned without the work of others.
    pub(crate) const FOLLOWS: Self = Self::without_author(Cause::Follows);
    /// A change whose author the state does not name, such as one that Terraform has applied.
    pub(crate) const OF_UNKNOWN: Self = Self::without_author(Cause::Written);

    const fn without_author(cause: Cause) -> Self {
        Self {
            cause,
            author: Author::Unknown,
        }
    }

    pub(super) fn written(author: Author, is_unclear: bool) -> Self {
        let cause = if is_unclear {
            Cause::Unclear
        } else {
            Cause::Written
        };
        Self { cause, author }
    }

    /// Returns true if the checkout may have work to do on the item.
    pub(crate) fn may_be_work(&self) -> bool {
        matches!(self.cause, Cause::Unclear | Cause::Waits)
    }

    pub(crate) fn is_unclear(&self) -> bool {
        self.cause == Cause::Unclear
    }

    /// Returns true if it is left alone for a write of its own, and not for that of another node.
    pub(crate) fn is_written(&self) -> bool {
        matches!(self.cause, Cause::Written | Cause::Unclear)
    }
}

impl fmt::Display for Author {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Branch(BranchName { name, actor }) => {
                write!(
                    f,
                    "the branch \"{}\" of {}",
                    one_line(name),
                    one_line(actor)
                )
            }
            Self::Commit(hash) => write!(f, "commit {}", short_hash(hash)),
            Self::Unknown => f.write_str("an apply outside of git"),
        }
    }
}

impl Branch {
    /// Returns the warnings about all that a plan leaves alone, of which these are the nodes.
    pub(crate) fn warnings(&self, nodes: &BTreeMap<Address, Foreign>) -> Vec<String> {
        let Scope::Merged(scope) = &self.scope else {
            let names = self.spelling.few(nodes.keys(), MAX_NAMED);
            let warning = (!nodes.is_empty()).then(|| {
                format!("left as they are, because others have changed them and this branch has not: {names}")
            });
            return warning.into_iter().collect();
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
                self.advice_on_history()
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

    fn advice_on_history(&self) -> &'static str {
        match &self.scope {
            Scope::Merged(scope) if scope.is_shallow => {
                "; this clone is shallow, so fetch the whole history first"
            }
            _ => "",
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
                author @ Author::Branch(_) => format!("if {author} was closed"),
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

    /// Returns the error for a `-target` that would destroy a moved resource and create it anew.
    pub(super) fn moved_away(&self, from: &Address, to: &Address) -> RunError {
        let summary = format!(
            "another branch has moved {} to {}, so this plan would destroy it or create it twice",
            self.spelling.of(from),
            self.spelling.of(to)
        );
        let help = format!("move it back first, with {}", self.move_back(from, to));
        job_order_error(
            Diagnostic::error(summary).with_help(help),
            codes::NEEDS_REBASE,
        )
    }

    /// Returns the commands that give some items the configuration of the main branch.
    fn take_back(&self, items: &[Item]) -> String {
        let mut commands = Vec::new();
        let mut targets = BTreeSet::from_iter(items.iter().cloned());
        for (from, to) in &self.foreign_moves {
            let [old, new] = [from, to].map(|it| Item::Node(it.clone()));
            if targets.remove(&new) || targets.contains(&old) {
                commands.push(self.move_back(from, to));
                targets.insert(old);
            }
        }

        let flag = match self.spelling.syntax {
            Syntax::Terraform => "-target",
            Syntax::Cue => "-only",
        };
        let flags = targets.iter().take(MAX_TARGETS);
        let flags = flags.map(|it| format!(" {flag}={}", shell_word(&self.spell(it))));
        let apply = format!("apply -skip-unmerged{}", String::from_iter(flags));
        commands.push(self.spelling.command_hints.quote(&apply));

        let mut text = commands.join(" and then ");
        if targets.len() > MAX_TARGETS {
            text += &format!(", which names the first {MAX_TARGETS}");
        }
        text
    }

    fn move_back(&self, from: &Address, to: &Address) -> String {
        let [from, to] = [from, to].map(|it| self.spelling.argument(it));
        self.spelling
            .command_hints
            .quote(&format!("state mv {to} {from}"))
    }

    fn spell(&self, item: &Item) -> String {
        match item {
            Item::Node(address) => self.spelling.of(address),
            Item::Output(name) => format!("output.{name}"),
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

/// Splits the work of others into the nodes, and the outputs and policies.
pub(super) fn split(
    all: impl Iterator<Item = (Item, Foreign)>,
) -> (BTreeMap<Address, Foreign>, BTreeMap<Item, Foreign>) {
    let (mut nodes, mut values) = (BTreeMap::new(), BTreeMap::new());
    for (item, foreign) in all {
        match item {
            Item::Node(address) => nodes.insert(address, foreign),
            value => values.insert(value, foreign),
        };
    }
    (nodes, values)
}
