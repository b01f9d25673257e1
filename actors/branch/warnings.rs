//! Tells what a plan leaves to other branches, and whether main has to wait for them.

use super::advice::{MAX_NAMED, closed_flag};
use super::foreign::{Author, Cause, Foreign, Item, Undo};
use super::log::LOG_LIMIT_OF_MAIN;
use super::{Branch, Scope};
use pravo_model::branch::BranchName;
use pravo_model::text::one_line;
use pravo_model::transaction::short_hash;
use pravo_model::{Address, Time};
use pravo_plan::outputs::parts::OutputPart;
use std::collections::{BTreeMap, BTreeSet};

/// The largest number of items that the line about a branch names, and does not only count.
const MAX_IN_LINE: usize = 2;

const SECONDS_OF_DAY: u64 = 24 * 60 * 60;

/// All that a plan leaves to others.
pub(crate) struct LeftToOthers<'a> {
    branch: &'a Branch,
    groups: BTreeMap<Foreign, Vec<Item>>,
}

impl Branch {
    /// Counts the parts of outputs and the policies that a plan with `-skip-unmerged` leaves alone.
    pub(crate) fn count_values_left_alone(&self) -> usize {
        match self.scope {
            Scope::Edits(_) => 0,
            Scope::Merged(_) => self.foreign_values.len(),
        }
    }

    /// Collects what a plan leaves to others: these nodes, and the changes of these outputs.
    pub(crate) fn left_to_others(
        &self,
        nodes: &BTreeMap<Address, Foreign>,
        outputs: &BTreeMap<String, Foreign>,
    ) -> LeftToOthers<'_> {
        let whole = |name: &str| Item::Output(OutputPart::new(name, &[]));
        let mut all =
            BTreeSet::from_iter(nodes.iter().map(|(it, why)| (Item::Node(it.clone()), why)));
        if matches!(self.scope, Scope::Merged(_)) {
            let values = self.foreign_values.iter().map(|(item, why)| {
                (
                    item.output()
                        .map_or_else(|| item.clone(), |it| whole(&it.name)),
                    why,
                )
            });
            all.extend(values);
        }
        for (name, why) in outputs {
            if !all
                .iter()
                .any(|(it, why)| *it == whole(name) && why.is_unclear())
            {
                all.insert((whole(name), why));
            }
        }

        // One pull request may have several actors, and gets one line.
        let mut authors = Vec::<&Author>::new();
        let mut groups = BTreeMap::<_, Vec<_>>::new();
        for (item, why) in all {
            let known = authors.iter().find(|it| it.is_same(&why.author)).copied();
            let author = known.unwrap_or(&why.author);
            authors.extend(known.is_none().then_some(author));

            let (cause, author) = match (why.cause, author) {
                (Cause::Follows, Author::Branch(..)) => (Cause::Written, author.clone()),
                (Cause::Written, Author::Commit(_)) | (Cause::OfBase | Cause::Follows, _) => {
                    (why.cause, Author::Unknown)
                }
                _ => (why.cause, author.clone()),
            };
            groups
                .entry(Foreign { cause, author })
                .or_default()
                .push(item);
        }
        LeftToOthers {
            branch: self,
            groups,
        }
    }
}

impl LeftToOthers<'_> {
    /// Returns the names of the branches for which work of main may wait, or `None` if none does.
    /// With `-target`, a plan fails if the selected resources have to wait.
    pub(crate) fn awaited_branches(&self) -> Option<BTreeSet<String>> {
        let is_of_main = matches!(&self.branch.scope, Scope::Merged(it) if it.targets.is_empty());
        let waiting = self
            .groups
            .keys()
            .filter(|it| is_of_main && it.may_be_work());

        let mut awaited = None;
        for foreign in waiting {
            let names: &mut BTreeSet<_> = awaited.get_or_insert_default();
            let branch = foreign
                .author
                .branch()
                .filter(|_| !matches!(foreign.cause, Cause::Forgotten | Cause::Protected));
            names.extend(branch.map(|it| it.name.clone()));
        }
        awaited
    }

    /// Returns the warnings of the plan.
    pub(crate) fn warnings(&self, now: Time) -> Vec<String> {
        let lines = self
            .groups
            .iter()
            .map(|(why, items)| self.warning(why, items, now));
        let mut warnings = Vec::from_iter(lines);

        match &self.branch.scope {
            Scope::Edits(scope) if !scope.unread.is_empty() => warnings.push(format!(
                "not read again, although this branch may change their built or linked files, \
                 because others may have changed those too: {}; a plan of main finds such a \
                 change after the merge",
                self.branch.spelling.few(&scope.unread, MAX_NAMED)
            )),
            Scope::Merged(scope) if !scope.beyond_log.is_empty() => warnings.push(format!(
                "taken for work of this checkout, because none of the last {LOG_LIMIT_OF_MAIN} \
                 transactions has changed or removed them: {}",
                self.branch.list(&scope.beyond_log)
            )),
            _ => {}
        }

        if let Scope::Merged(scope) = &self.branch.scope {
            warnings.extend(scope.held.iter().map(|(closed, holder)| {
                format!(
                    "the closed branch \"{}\" is not taken back yet, because {} has applied the \
                     same edits and is still open",
                    one_line(closed),
                    Author::Branch(holder.clone(), None)
                )
            }));
        }
        warnings
    }

    fn warning(&self, why: &Foreign, items: &[Item], now: Time) -> String {
        let (author, names) = (&why.author, self.branch.list(items));
        let is_main = matches!(self.branch.scope, Scope::Merged(_));

        match (why.cause, author.branch()) {
            (Cause::Written, Some(branch)) if items.len() > MAX_IN_LINE => {
                format!(
                    "{}: {} left alone",
                    self.heading(branch, now),
                    counted(items)
                )
            }
            (Cause::Written, Some(branch)) => {
                format!("{}: {names} left alone", self.heading(branch, now))
            }
            (Cause::Written, None) => format!(
                "left as they are, because others have changed them and this branch has not: {names}"
            ),
            (Cause::Unclear, Some(branch)) => format!(
                "{}: {names} left alone, although this checkout may change that too; if the \
                 branch is merged or closed, add {}{}",
                self.heading(branch, now),
                closed_flag(&branch.name),
                self.doubt_of_history(author)
            ),
            (Cause::Unclear, None) => format!(
                "left as they are, because {author} has changed them, and pravo can't tell if it \
                 is merged: {names}; if it was merged or closed, apply this checkout to them with \
                 {}{}",
                self.branch.take_back(author, items),
                self.doubt_of_history(author)
            ),
            (Cause::Forgotten, _) => {
                let first = items.iter().find_map(Item::node);
                let import = first.map(|it| self.branch.undo_command(it, &Undo::Import));
                format!(
                    "not created again, because {author} has only forgotten their objects: \
                     {names}; import each, as with {}",
                    import.unwrap_or_default()
                )
            }
            (Cause::Protected, _) => format!(
                "not destroyed, because {author} has set prevent_destroy: {names}; declare them \
                 on main to keep them, or to lift the protection"
            ),
            (Cause::OfBase, _) => format!(
                "left to main, which has yet to apply them, because they may reach the work of \
                 other branches: {names}"
            ),
            (Cause::Waits, _) if is_main => format!(
                "not planned, because they would change the work of {author}, or need what that \
                 has removed: {names}"
            ),
            (Cause::Waits, _) => format!(
                "left to main, because others have changed the same value, which has no keys to \
                 share: {names}; main writes it once both changes are merged or closed"
            ),
            (Cause::Follows, _) => {
                format!("not checked, because they belong with the work of others: {names}")
            }
        }
    }

    /// Returns a text such as `Branch 12 (ann, 3 days)`.
    fn heading(&self, branch: &BranchName, now: Time) -> String {
        let first_write = self.branch.first_writes.get(&branch.name);
        let age = match first_write.map(|it| now.since(*it).as_secs() / SECONDS_OF_DAY) {
            None | Some(0) => String::new(),
            Some(1) => ", 1 day".to_owned(),
            Some(days) => format!(", {days} days"),
        };
        format!(
            "Branch {} ({}{age})",
            one_line(&branch.name),
            one_line(&branch.actor)
        )
    }

    fn doubt_of_history(&self, author: &Author) -> String {
        match (&self.branch.scope, author) {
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
}

/// Returns a text such as `5 resources and 1 output`.
fn counted(items: &[Item]) -> String {
    let nodes = items.iter().filter_map(Item::node).count();
    let outputs = items.iter().filter_map(Item::output).count();
    let counts = [
        (nodes, "resource", "resources"),
        (outputs, "output", "outputs"),
        (items.len() - nodes - outputs, "policy", "policies"),
    ];

    let words = counts
        .into_iter()
        .filter_map(|(count, one, many)| match count {
            0 => None,
            1 => Some(format!("1 {one}")),
            _ => Some(format!("{count} {many}")),
        });
    Vec::from_iter(words).join(" and ")
}
