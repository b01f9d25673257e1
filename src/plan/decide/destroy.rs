//! Decides if an object may be destroyed.
//!
//! The planner's gate collects the facts into a [`DestroyRequest`], and calls [`decide`]. Every
//! delete passes here twice: when it is planned, and when its apply holds the locks. That covers
//! destroys, replacements, deposed objects, and saved and stored plans.
//!
//! This is the only function that answers [`DestroyDecision::Destroy`], and it does so last, when
//! nothing objects. A new protection belongs here, and nowhere else.
//!
//! Read next: `actors/planner/gate.rs`.

use pravo_model::{Address, Record, RecordedLifecycle, Spelling, Syntax, Term};

/// Decides what happens to an object that would be destroyed. The first rule that fits wins.
pub fn decide(request: &DestroyRequest<'_>) -> DestroyDecision {
    use DestroyDecision::{Destroy, Leave, Refuse};

    // Removing a resource from the text does not remove its protection, which the record remembers.
    let recorded = [request.record.recorded_lifecycle()];
    let lifecycles = match &request.written[..] {
        [] => &recorded,
        written => written,
    };
    let is_protected = lifecycles.iter().any(|it| it.prevent_destroy);
    let is_replaced = request.cause == DestroyCause::Replaced;

    // A protected resource is not replaced, even if its old object would stay.
    if is_protected && is_replaced {
        return Refuse(DestroyRefusal::Protected);
    }

    // A test destroys only what it has created.
    if request.is_imported_by_test {
        return if is_replaced {
            Refuse(DestroyRefusal::ImportedByTest)
        } else {
            Leave(DestroyRefusal::ImportedByTest)
        };
    }

    // In these cases the object stays, so a protection has nothing to refuse.
    if lifecycles.iter().any(|it| it.forget) {
        return Leave(DestroyRefusal::Kept);
    }

    // A plan has imported a mistyped ID, and the block is deleted again. The object is somebody
    // else's.
    if is_unconfirmed_import(request) {
        return Leave(DestroyRefusal::UnconfirmedImport);
    }

    // Another resource still manages the object. A removal can just drop this record, but a
    // replacement has no way to do what its plan says.
    if let Some(other) = request.also_held_by {
        let refusal = DestroyRefusal::AlsoHeld(other.clone());
        return if is_replaced {
            Refuse(refusal)
        } else {
            Leave(refusal)
        };
    }

    // In these a person has to decide.
    if is_protected {
        return Refuse(DestroyRefusal::Protected);
    }

    // A destroy that names the record is the way to say that the two are different objects.
    if let Some(other) = request.maybe_held_by
        && request.cause != DestroyCause::Destroy
    {
        return Refuse(DestroyRefusal::MaybeHeld(other.clone()));
    }

    // A resource claims this record by a move that did not happen, for example because it has a
    // record already. Its author meant to keep the object.
    if let Some(other) = request.named_by
        && matches!(
            request.cause,
            DestroyCause::Removed | DestroyCause::Replaced
        )
    {
        return Refuse(DestroyRefusal::Named(other.clone()));
    }

    // `destroy` works on a configuration with errors. One of them may hide a `prevent_destroy`.
    if let Some(position) = request.unread_protection {
        return Refuse(DestroyRefusal::UnreadProtection(position.to_owned()));
    }

    // Since the plan was made, a colleague has put a server into the subnet that it destroys.
    if let Some(other) = request.new_dependent {
        return Refuse(DestroyRefusal::NewDependent(other.clone()));
    }

    Destroy
}

/// Returns true if the object was imported and nobody has confirmed that pravo should manage it.
/// The command `import` counts as confirmation, and so does the start of an apply.
fn is_unconfirmed_import(request: &DestroyRequest<'_>) -> bool {
    let record = request.record;
    if record.is_taken_over() {
        return false;
    }

    match request.cause {
        // A root in CUE may declare only a part of the state file that it has imported.
        DestroyCause::Destroy if record.is_from_tfstate() => request.written.is_empty(),
        DestroyCause::Destroy | DestroyCause::Removed => {
            let is_confirmed = record.extras.is_imported
                && !record.extras.is_planned_import
                && !record.is_from_tfstate();
            record.extras.imported.is_some() && !is_confirmed
        }
        DestroyCause::Replaced | DestroyCause::Deposed => false,
    }
}

/// The reason why an object would be destroyed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DestroyCause {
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
pub struct DestroyRequest<'a> {
    /// Its record.
    pub record: &'a Record,
    /// The reason for the destroy.
    pub cause: DestroyCause,
    /// The `$lifecycle` of each resource that names the record, by its address or with `$from`. The
    /// strictest one applies. If there is none, the recorded settings apply.
    pub written: Vec<RecordedLifecycle>,
    /// A resource at another address that names the record.
    pub named_by: Option<&'a Address>,
    /// The position of a `prevent_destroy` in source that could not be evaluated.
    pub unread_protection: Option<&'a str>,
    /// Another record that holds the same object, and stays.
    pub also_held_by: Option<&'a Address>,
    /// Another record that stays, and of which it is not known if it holds the same object.
    pub maybe_held_by: Option<&'a Address>,
    /// A record that has come to depend on it since the plan was made.
    pub new_dependent: Option<&'a Address>,
    /// True if it is a real object that a test has imported.
    pub is_imported_by_test: bool,
}

/// The decision about the object.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum DestroyDecision {
    /// It is destroyed.
    Destroy,
    /// It is kept, and removed from its record.
    Leave(DestroyRefusal),
    /// Nothing is changed until somebody deals with the objection.
    Refuse(DestroyRefusal),
}

/// The reason why an object is not destroyed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum DestroyRefusal {
    /// The resource has `prevent_destroy: true`.
    Protected,
    /// The resource has `destroy: false`.
    Kept,
    /// The object was imported, and no apply has confirmed that.
    UnconfirmedImport,
    /// A test has imported the object, and not created it.
    ImportedByTest,
    /// The record at this address holds it too.
    AlsoHeld(Address),
    /// The record at this address may hold it too.
    MaybeHeld(Address),
    /// The resource at this address names its record.
    Named(Address),
    /// The source at this position may protect it.
    UnreadProtection(String),
    /// The record at this address depends on it, which the plan did not know.
    NewDependent(Address),
}

impl DestroyDecision {
    /// Returns why the object is not destroyed, if it is not.
    pub fn refusal(&self) -> Option<&DestroyRefusal> {
        match self {
            Self::Destroy => None,
            Self::Leave(refusal) | Self::Refuse(refusal) => Some(refusal),
        }
    }
}

impl DestroyRefusal {
    /// Returns its text. `syntax` is the language of the resource, which in a module may differ
    /// from that of the root.
    pub fn text(&self, syntax: Syntax, spelling: &Spelling) -> String {
        match self {
            Self::Protected => "prevent_destroy is set".to_owned(),
            Self::Kept => format!("{} has {}", syntax.word(Term::Lifecycle), syntax.keeping()),
            Self::UnconfirmedImport => "no apply has confirmed its import".to_owned(),
            Self::ImportedByTest => "the test has only imported it".to_owned(),
            Self::AlsoHeld(other) => format!("{} is the same object", spelling.of(other)),
            Self::MaybeHeld(other) => {
                let other = spelling.of(other);
                format!("{other} has the same ID, and may be the same object")
            }
            Self::Named(other) => format!("{} names its record", spelling.of(other)),
            Self::UnreadProtection(position) => {
                format!("the $lifecycle at {position} may protect it")
            }
            Self::NewDependent(other) => {
                let other = spelling.of(other);
                format!("{other} has come to depend on it since the plan was made")
            }
        }
    }
}
