//! Says which change of a plan has caused which.
//!
//! The planner notes a [`Link`] for each edge that it has seen to carry a change. [`Causes`] puts
//! each change under one of its links, which gives a forest: its roots are the changes that no
//! other change explains. A wrong cause is worse than none, so a change in doubt has no link.
//!
//! Read next: `actors/evaluator/state/links.rs` finds the links, and `src/render/summary.rs` prints
//! the forest.

use crate::decide::differing;
use crate::drift::is_alike;
use crate::{Action, Change, PathStep, Reason};
use pravo_model::{Address, AttributePath, Data};
use serde::{Deserialize, Serialize};
use std::collections::HashMap;

/// The maximum number of links that a change keeps. One is shown, and a few others are named.
pub const MAX_LINKS: usize = 8;

/// Says that another change of the plan causes this one.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Link {
    /// The node whose change is the cause.
    #[serde(rename = "addr")]
    pub from: Address,
    /// The way in which that change arrives.
    pub through: Through,
    /// The attributes of the effect that get another value from it, as far as that is known.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub attributes: Vec<String>,
}

/// The way in which a change reaches a dependent.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Through {
    /// The dependent reads a value that changes.
    Value,
    /// A data source refers to it, and so is read after its change.
    Reference,
    /// A data source is read after its change only because of `depends_on`.
    DependsOn,
}

/// The changes of a plan as a forest. A change is identified by its index in the plan.
pub struct Causes<'a> {
    changes: &'a [Change],
    indexes: HashMap<&'a Address, usize>,
    causes: Vec<Option<(usize, &'a Link)>>,
    effects: Vec<Vec<usize>>,
    roots: Vec<usize>,
    depths: Vec<usize>,
}

impl<'a> Causes<'a> {
    /// Puts each change under one of its causes. A cause that destroys something is preferred.
    pub fn of(changes: &'a [Change]) -> Self {
        let mut forest = Self {
            changes,
            indexes: changes.iter().map(|it| &it.address).zip(0..).collect(),
            causes: Vec::new(),
            effects: vec![Vec::new(); changes.len()],
            roots: Vec::from_iter(0..changes.len()),
            depths: vec![0; changes.len()],
        };

        let chosen = (0..changes.len()).map(|index| {
            let links = forest
                .links(index)
                .filter(|(_, link)| changes[index].follows_from(link));
            links.min_by_key(|(cause, _)| !changes[*cause].destroys())
        });
        forest.causes = chosen.collect();
        for (index, cause) in forest.causes.iter().enumerate() {
            if let Some((cause, _)) = cause {
                forest.effects[*cause].push(index);
            }
        }

        forest.find_roots();
        forest
    }

    /// Notes the root of each change. Changes in a cycle, which only a damaged file can have, lose
    /// their causes.
    fn find_roots(&mut self) {
        let mut open =
            Vec::from_iter((0..self.changes.len()).filter(|it| self.causes[*it].is_none()));
        while let Some(index) = open.pop() {
            for &effect in &self.effects[index] {
                self.roots[effect] = self.roots[index];
                self.depths[effect] = self.depths[index] + 1;
                open.push(effect);
            }
        }

        for index in 0..self.changes.len() {
            if self.roots[index] == index && self.causes[index].take().is_some() {
                self.effects[index].clear();
            }
        }
    }

    /// Returns all causes of a change that are in the plan.
    pub fn links(&self, index: usize) -> impl Iterator<Item = (usize, &'a Link)> {
        let links = self.changes[index].extras.links.iter();
        links.filter_map(|link| Some((*self.indexes.get(&link.from)?, link)))
    }

    /// Returns the cause that a change stands under.
    pub fn cause(&self, index: usize) -> Option<(usize, &'a Link)> {
        self.causes[index]
    }

    /// Returns that cause, then its cause, and so on up to the root.
    pub fn chain(&self, index: usize) -> impl Iterator<Item = (usize, &'a Link)> {
        std::iter::successors(self.cause(index), |(cause, _)| self.cause(*cause))
    }

    /// Returns the end of that chain, or the change itself if it has no cause.
    pub fn root(&self, index: usize) -> usize {
        self.roots[index]
    }

    /// Returns the length of that chain.
    pub fn depth(&self, index: usize) -> usize {
        self.depths[index]
    }

    /// Returns the changes that stand directly under a change.
    pub fn effects(&self, index: usize) -> &[usize] {
        &self.effects[index]
    }
}

/// A cause that lies in a change itself, and is not an edit of its block.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OwnCause<'a> {
    /// Its block or instance is no longer declared, for this reason if one is known.
    Removed(Option<&'a str>),
    /// `-replace` names it.
    Requested,
    /// Its create did not finish.
    Tainted,
    /// These values of `replace_triggered_by` have changed.
    Triggered(&'a [String]),
    /// Its object was deleted outside pravo.
    Gone,
    /// The change undoes one that was made outside pravo.
    Drift,
    /// Only the configuration of its provider has changed.
    ProviderConfig,
    /// Only the version of its provider has changed: recorded, now.
    ProviderVersion(&'a str, &'a str),
}

impl OwnCause<'_> {
    /// Returns true if it concerns all resources of a provider.
    pub fn is_in_provider(self) -> bool {
        matches!(self, Self::ProviderConfig | Self::ProviderVersion(..))
    }
}

impl Change {
    /// Returns the cause in the change itself, if its reasons prove one.
    pub fn own_cause(&self) -> Option<OwnCause<'_>> {
        let replaces = self.action == Action::Replace;
        let certain = self.reasons.iter().rev().find_map(|reason| match reason {
            Reason::Undeclared(why) => Some(OwnCause::Removed(Some(why))),
            Reason::NotInSpecification => Some(OwnCause::Removed(None)),
            Reason::ReplacementRequested if replaces => Some(OwnCause::Requested),
            Reason::Tainted if replaces => Some(OwnCause::Tainted),
            Reason::Triggered(values) if replaces => Some(OwnCause::Triggered(values)),
            _ => None,
        });
        if certain.is_some() {
            return certain;
        }
        if self.gone {
            return Some(OwnCause::Gone);
        }

        // The drifted attribute may have been edited too, and nothing tells which it was.
        if !self.overwritten_drift().is_empty() && !self.may_be_edited() {
            return Some(OwnCause::Drift);
        }
        self.cause_in_provider()
    }

    /// Returns true if a link can explain its action. Only what forces a replacement explains one.
    fn follows_from(&self, link: &Link) -> bool {
        if self.action != Action::Replace {
            return true;
        }

        self.extras.requires_replace.iter().any(|path| {
            let Some(PathStep::Attribute(attribute)) = path.0.first() else {
                return false;
            };
            // A link names only whole attributes. One without any carries an unknown value.
            let is_named = link.attributes.contains(attribute);
            let is_certain = is_named && (path.0.len() == 1 || !self.extras.is_also_edited);
            is_certain || (is_named || link.attributes.is_empty()) && self.is_unknown_at(path)
        })
    }

    /// Returns true if the planned value at a path is not wholly known.
    fn is_unknown_at(&self, path: &AttributePath) -> bool {
        let mut value = self.after.as_deref().unwrap_or(&Data::Null);
        for step in &path.0 {
            let inner = match step {
                PathStep::Attribute(name) | PathStep::Key(name) => value.get(name),
                PathStep::Index(index) => value.elements().get(*index),
            };
            match inner {
                Some(inner) => value = inner,
                None => return *value.untyped() == Data::Unknown,
            }
        }
        !value.is_wholly_known()
    }

    fn is_forced_by(&self, attribute: &str) -> bool {
        self.extras.requires_replace.iter().any(
            |path| matches!(path.0.first(), Some(PathStep::Attribute(name)) if name == attribute),
        )
    }

    /// Returns the attributes that have changed outside pravo, and to which it gives other values.
    pub fn overwritten_drift(&self) -> Vec<&str> {
        let drifted = self.drifted_attributes().iter().map(String::as_str);
        drifted.filter(|it| self.undoes_drift_in(it)).collect()
    }

    /// Returns true if its configuration may differ from the applied one by more than its links.
    fn may_be_edited(&self) -> bool {
        self.may_have_other_config() && (self.extras.links.is_empty() || self.extras.is_also_edited)
    }

    /// Returns true if it acts in order to give a drifted attribute another value. An attribute
    /// that a new object merely computes anew does not count.
    fn undoes_drift_in(&self, attribute: &str) -> bool {
        let [drifted, planned] = [&self.before, &self.after].map(|it| it.as_ref()?.get(attribute));
        let is_set = drifted
            .zip(planned)
            .is_some_and(|(drifted, planned)| planned.is_wholly_known() && !planned.means(drifted));
        is_set && (self.action != Action::Replace || self.is_forced_by(attribute))
    }

    /// A provider gets the blame only if nothing else has changed.
    fn cause_in_provider(&self) -> Option<OwnCause<'_>> {
        let mut causes = self.reasons.iter().filter_map(|reason| match reason {
            Reason::ProviderConfigChanged => Some(Some(OwnCause::ProviderConfig)),
            Reason::ProviderVersion(now, was) => Some(Some(OwnCause::ProviderVersion(was, now))),
            Reason::SchemaVersion(..) | Reason::RequiresReplace(_) | Reason::Full => None,
            Reason::Drift | Reason::DriftEarlier(_) | Reason::DriftIn(_) => None,
            other if other.is_about_record() || other.is_about_refresh() => None,
            _ => Some(None),
        });
        let first = causes.next()?;
        first.filter(|_| causes.next().is_none())
    }

    /// Returns true if its configuration is not known to be the one that was last applied.
    pub fn may_have_other_config(&self) -> bool {
        self.reasons.iter().any(|reason| {
            matches!(
                reason,
                Reason::SpecificationChanged(..)
                    | Reason::InputsUnknown(_)
                    | Reason::Imported(_)
                    | Reason::LastApplyUnfinished
            )
        })
    }

    /// Returns the attributes that get another value or an unknown one, sorted.
    pub fn differing_attributes(&self) -> Vec<String> {
        match (&self.before, &self.after) {
            (Some(before), Some(after)) => differing(before, after),
            _ => Vec::new(),
        }
    }

    /// Returns the attributes that have changed outside pravo since the last apply.
    pub fn drifted_attributes(&self) -> &[String] {
        Reason::drifted_attributes(&self.reasons)
    }

    /// Returns the attributes that a configuration can set and that get another known value, unless
    /// another change or drift explains that.
    pub fn edited_attributes(&self) -> Vec<String> {
        let carried = self.extras.links.iter().flat_map(|it| &it.attributes);
        let explained = Vec::from_iter(carried.chain(self.drifted_attributes()));
        let is_edited = |name: &String| {
            let value = self.after.as_ref().and_then(|it| it.get(name));
            let old = self.before.as_ref().and_then(|it| it.get(name));
            let attribute = self.schema.attribute(name);
            !explained.contains(&name)
                && value.is_none_or(Data::is_wholly_known)
                && !old.zip(value).is_some_and(|(old, new)| is_alike(old, new))
                && !attribute.is_some_and(|it| it.is_only_computed())
        };

        let mut names = self.differing_attributes();
        names.retain(is_edited);
        names
    }
}

#[cfg(test)]
mod tests;
