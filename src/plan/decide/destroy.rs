//! Decides whether an object may be destroyed.
//!
//! Every delete passes through [`decide`] twice: when it is planned, and when its apply holds the
//! locks. That covers plans, destroys, replacements, deposed objects, and saved and stored plans.

use pravo_state::{Address, Record, RecordedLifecycle};

/// The reason why an object would be destroyed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Cause {
    /// The specification does not declare its address.
    Removed,
    /// Everything is destroyed.
    Destroy,
    /// A new object replaces it.
    Replaced,
    /// A new object replaced it in an earlier apply.
    Deposed,
}

/// An object that would be destroyed, and the facts that may prevent that.
#[derive(Clone, Debug)]
pub struct Request<'a> {
    /// Its record.
    pub record: &'a Record,
    /// The reason for the destroy.
    pub cause: Cause,
    /// The `$lifecycle` of each resource that names the record, by its address or with `$from`. The
    /// strictest one applies. If there is none, the recorded settings apply.
    pub written: Vec<RecordedLifecycle>,
    /// A resource at another address that names the record.
    pub named_by: Option<&'a Address>,
    /// The position of a `prevent_destroy` in source that could not be evaluated.
    pub unread_protection: Option<&'a str>,
    /// Another record that holds the same object, and stays.
    pub also_held_by: Option<&'a Address>,
    /// A record that has come to depend on it since the plan was made.
    pub new_dependent: Option<&'a Address>,
}

/// The decision about the object.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum DestroyDecision {
    /// It is destroyed.
    Destroy,
    /// It is kept, and removed from its record.
    Leave(Objection),
    /// Nothing is changed until somebody deals with the objection.
    Refuse(Objection),
}

/// The reason why an object is not destroyed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Objection {
    /// `prevent_destroy: true`.
    Protected,
    /// `destroy: false`.
    Kept,
    /// It was imported, and no apply has confirmed that.
    UnconfirmedImport,
    /// The record at this address holds it too.
    AlsoHeld(Address),
    /// The resource at this address names its record.
    Named(Address),
    /// The source at this position may protect it.
    UnreadProtection(String),
    /// The record at this address depends on it, which the plan did not know.
    NewDependent(Address),
}

/// Decides what happens to an object that would be destroyed.
pub fn decide(request: &Request<'_>) -> DestroyDecision {
    let Request { record, cause, .. } = *request;
    let recorded = [record.recorded_lifecycle()];
    let recorded_lifecycle = match &request.written[..] {
        [] => &recorded,
        written => written,
    };
    let is_protected = recorded_lifecycle
        .iter()
        .any(|recorded_lifecycle| recorded_lifecycle.prevent_destroy);
    if is_protected && cause == Cause::Replaced {
        return DestroyDecision::Refuse(Objection::Protected);
    }
    if recorded_lifecycle
        .iter()
        .any(|recorded_lifecycle| recorded_lifecycle.forget)
    {
        return DestroyDecision::Leave(Objection::Kept);
    }
    if is_unconfirmed_import(request) {
        return DestroyDecision::Leave(Objection::UnconfirmedImport);
    }
    if let Some(other) = request.also_held_by {
        let objection = Objection::AlsoHeld(other.clone());
        return match cause {
            Cause::Replaced => DestroyDecision::Refuse(objection),
            Cause::Removed | Cause::Destroy | Cause::Deposed => DestroyDecision::Leave(objection),
        };
    }
    let named_by = request
        .named_by
        .filter(|_| matches!(cause, Cause::Removed | Cause::Replaced));
    let objections = [
        is_protected.then_some(Objection::Protected),
        named_by.cloned().map(Objection::Named),
        (request.unread_protection).map(|index| Objection::UnreadProtection(index.to_owned())),
        request.new_dependent.cloned().map(Objection::NewDependent),
    ];
    let first = objections.into_iter().flatten().next();
    first.map_or(DestroyDecision::Destroy, DestroyDecision::Refuse)
}

/// Returns true if the object was imported and nobody has confirmed that pravo should manage it.
/// Applying a replacement counts as confirmation, and so does importing a state file.
fn is_unconfirmed_import(request: &Request<'_>) -> bool {
    let record = request.record;
    match request.cause {
        _ if record.is_taken_over() => false,
        Cause::Destroy if record.is_from_tfstate() => request.written.is_empty(),
        Cause::Destroy | Cause::Removed => record.extras.imported.is_some(),
        Cause::Replaced | Cause::Deposed => false,
    }
}

impl DestroyDecision {
    /// Returns why the object is not destroyed, if it is not.
    pub fn objection(&self) -> Option<&Objection> {
        match self {
            Self::Destroy => None,
            Self::Leave(objection) | Self::Refuse(objection) => Some(objection),
        }
    }
}

impl std::fmt::Display for Objection {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Protected => f.write_str("prevent_destroy is set"),
            Self::Kept => f.write_str("$lifecycle has destroy: false"),
            Self::UnconfirmedImport => f.write_str("no apply has confirmed its import"),
            Self::AlsoHeld(other) => write!(f, "{other} is the same object"),
            Self::Named(other) => write!(f, "{other} names its record"),
            Self::UnreadProtection(index) => write!(f, "the $lifecycle at {index} may protect it"),
            Self::NewDependent(other) => {
                write!(
                    f,
                    "{other} has come to depend on it since the plan was made"
                )
            }
        }
    }
}
