//! The approvals that policies require, and those that an apply has.

use super::Policies;
use crate::Time;
use serde::{Deserialize, Serialize};
use std::fmt;

/// The rights of a key in a sealed state, from the weakest to the strongest.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Role {
    /// Opens the state.
    Reader,
    /// Also applies and approves.
    #[default]
    Writer,
    /// Also changes the readers, and needs no approval.
    Admin,
}

impl fmt::Display for Role {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Reader => "reader",
            Self::Writer => "writer",
            Self::Admin => "admin",
        })
    }
}

/// The approvals that policies ask for: the field `approvals` of a rule.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct Demand {
    /// The number of distinct keys.
    pub min: usize,
    /// The weakest role that counts.
    #[serde(default)]
    pub role: Role,
    /// True if the authors of the plan count.
    #[serde(default, rename = "self")]
    pub own: bool,
    /// The policies that require the approvals.
    #[serde(skip_deserializing)]
    pub by: Vec<String>,
}

impl Demand {
    /// Returns the approval that is needed to weaken or bypass the policies: that of an admin, if
    /// any policy requires approvals. Otherwise one writer could undo a rule that needs two.
    pub fn of_admin(recorded: &Policies) -> Option<Self> {
        let asking = recorded
            .values()
            .filter(|policy| policy.asks_for_approvals());
        let by: Vec<String> = asking.map(super::Policy::name).collect();
        (!by.is_empty()).then_some(Self {
            min: 1,
            role: Role::Admin,
            own: false,
            by,
        })
    }

    /// Returns a demand that covers all of the given ones.
    pub fn strongest(all: impl IntoIterator<Item = Self>) -> Option<Self> {
        all.into_iter()
            .filter(|demand| demand.min > 0)
            .reduce(|one, other| {
                let mut by = [one.by, other.by].concat();
                by.sort();
                by.dedup();
                Self {
                    min: one.min.max(other.min),
                    role: one.role.max(other.role),
                    own: one.own && other.own,
                    by,
                }
            })
    }
}

impl fmt::Display for Demand {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let whose = match (self.min, self.role) {
            (1, Role::Admin) => "approval by an admin",
            (1, _) => "approval by a writer or an admin",
            (_, Role::Admin) => "approvals by admins",
            (_, _) => "approvals by writers or admins",
        };
        write!(f, "{} {whose} ({})", self.min, self.by.join(", "))
    }
}

/// A signature over the digest of a stored plan.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Approval {
    /// The name of the key at that time.
    pub name: String,
    /// The key that signed.
    pub key: String,
    /// The time.
    pub at: Time,
    /// The signature, in base64.
    pub signature: String,
}

/// The part that an approver had in a plan.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ApproverInvolvement {
    /// The approver wrote none of it.
    None,
    /// The approver wrote changes of it, and vouches only for those of others.
    Changes,
    /// The approver counts as the author of all of it.
    Whole,
}

/// The approvals that an apply has.
#[derive(Clone, Debug, Default)]
pub enum GrantedApprovals {
    /// There are none, because the state has no keys.
    #[default]
    Unsealed,
    /// An admin is applying, and needs none.
    Admin,
    /// There are none, because only a stored plan can have approvals.
    Unstored,
    /// The verified approvals of a stored plan.
    Stored {
        /// The id of the plan.
        id: String,
        /// For each distinct key its role, and its part in the plan.
        keys: Vec<(Role, ApproverInvolvement)>,
        /// The name of the approver who counts as an author because of `--actor`, if any.
        actor: Option<String>,
        /// An author whose name no key has, so that each approver counts as an author.
        unknown_author: Option<String>,
    },
}

/// Says why no approval counts for the plan of an actor whose name no key has.
pub fn unknown_author_problem(actor: &str) -> String {
    format!(
        "No key is named {actor:?}, so any approver could be that author, and no approval counts; \
         name each key after its username"
    )
}

impl GrantedApprovals {
    /// Returns how many of the approvals count for a demand.
    pub fn count(&self, demand: &Demand) -> usize {
        let Self::Stored { keys, .. } = self else {
            return 0;
        };
        let eligible = keys.iter().filter(|(role, _)| *role >= demand.role);
        if demand.own {
            return eligible.count();
        }

        // The work of each author has the approvals of all the other authors.
        let count = |wanted| eligible.clone().filter(|(_, part)| *part == wanted).count();
        count(ApproverInvolvement::None) + count(ApproverInvolvement::Changes).saturating_sub(1)
    }

    /// Returns a message about the missing approvals, or `None` if the demand is met.
    pub fn lack(&self, demand: &Demand) -> Option<String> {
        let (min, by) = (demand.min, demand.by.join(", "));
        let needs = format!(
            "this plan needs {min} approval{} ({by})",
            if min == 1 { "" } else { "s" }
        );
        match self {
            Self::Admin => None,
            Self::Unsealed => Some(format!(
                "{needs}, and only a sealed state has keys that can approve; see \"pravo \
                 protect init --help\""
            )),
            Self::Unstored => Some(format!("{needs}; store it with pravo plan --store")),
            Self::Stored {
                id,
                actor,
                unknown_author,
                ..
            } => {
                let has = self.count(demand);
                let own = match (unknown_author, actor) {
                    _ if demand.own => String::new(),
                    (Some(name), _) => format!(" {}.", unknown_author_problem(name)),
                    (None, Some(actor)) => {
                        format!(" It was stored for {actor}, who does not count.")
                    }
                    (None, None) => " The key that stored the plan does not count.".to_owned(),
                };
                (has < min).then(|| format!("the plan {id} needs {demand} and has {has}.{own}"))
            }
        }
    }
}
