//! Describes the work of others that a plan leaves alone.

use pravo_model::Address;
use pravo_model::branch::BranchName;
use pravo_model::text::one_line;
use pravo_model::transaction::short_hash;
use pravo_plan::outputs::parts::OutputPart;
use std::collections::BTreeMap;
use std::fmt;

/// Something that a branch can change.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Item {
    /// A resource or a data source.
    Node(Address),
    Output(OutputPart),
    Policy(Address),
}

/// The one who has made a write, as far as the state says.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Author {
    /// A branch, with the commit of another that it is stacked on, if main lacks that.
    Branch(BranchName, Option<String>),
    Commit(String),
    #[default]
    Unknown,
}

/// The command that undoes the write of a resource whose object was neither created nor destroyed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Undo {
    /// It was moved away from this address.
    MoveTo(Address),
    /// It was imported.
    Forget,
    /// It was forgotten.
    Import,
}

/// The reason why a plan leaves an item alone.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Cause {
    /// Others have changed it.
    Written,
    /// The same, but the checkout may have changed it too.
    Unclear,
    /// A closed branch has forgotten its object, which only an import brings back.
    Forgotten,
    /// A closed branch has created it with `prevent_destroy`.
    Protected,
    /// The base of a branch has yet to change it, and that would reach the work of others.
    OfBase,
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

impl Item {
    pub(super) fn node(&self) -> Option<&Address> {
        match self {
            Self::Node(address) => Some(address),
            _ => None,
        }
    }

    pub(super) fn output(&self) -> Option<&OutputPart> {
        match self {
            Self::Output(part) => Some(part),
            _ => None,
        }
    }

    /// Returns the text by which the log and the mark of the newest job know it. That of a part of
    /// an output continues that of the part around it with a `/`.
    pub(crate) fn id(&self) -> String {
        match self {
            Self::Node(address) => format!("node:{address}"),
            Self::Output(part) => Self::id_of_output(&part.id()),
            Self::Policy(address) => format!("policy:{address}"),
        }
    }

    pub(super) fn id_of_output(part_id: &str) -> String {
        format!("output:{part_id}")
    }

    /// Returns true if it is what `-target` names, or lies in that.
    pub(super) fn is_named_by(&self, name: &Address) -> bool {
        let after = |start| name.as_str().strip_prefix(start);
        match self {
            Self::Node(address) => address.is_in(name.as_str()),
            Self::Output(part) => after("output.") == Some(part.name.as_str()),
            Self::Policy(address) => after("policy.") == Some(address.as_str()),
        }
    }
}

impl Undo {
    /// Returns the addresses that it concerns, if it is that of a node.
    pub(super) fn nodes<'a>(&'a self, node: &'a Address) -> impl Iterator<Item = &'a Address> {
        let from = match self {
            Self::MoveTo(from) => Some(from),
            Self::Forget | Self::Import => None,
        };
        [node].into_iter().chain(from)
    }
}

impl Foreign {
    /// A change whose author the state does not name, such as one that Terraform has applied.
    pub(crate) const OF_UNKNOWN: Self = Self {
        cause: Cause::Written,
        author: Author::Unknown,
    };

    /// Returns another reason to leave something to the same author.
    pub(crate) fn with_cause(&self, cause: Cause) -> Self {
        Self {
            cause,
            author: self.author.clone(),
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
        matches!(
            self.cause,
            Cause::Unclear | Cause::Forgotten | Cause::Protected | Cause::Waits
        )
    }

    pub(crate) fn is_unclear(&self) -> bool {
        self.cause == Cause::Unclear
    }

    /// Returns true if it is left alone for a write of its own, and not for that of another node.
    pub(crate) fn is_written(&self) -> bool {
        matches!(
            self.cause,
            Cause::Written | Cause::Unclear | Cause::Forgotten | Cause::Protected
        )
    }
}

impl Author {
    pub(super) fn branch(&self) -> Option<&BranchName> {
        match self {
            Self::Branch(name, _) => Some(name),
            Self::Commit(_) | Self::Unknown => None,
        }
    }

    /// Returns true if both are one pull request, whoever has started its jobs, or one commit.
    pub(super) fn is_same(&self, other: &Self) -> bool {
        match self.branch().zip(other.branch()) {
            Some((own, other)) => own.is_same_request(other),
            None => self == other,
        }
    }
}

impl fmt::Display for Author {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Branch(BranchName { name, actor, .. }, _) => {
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
