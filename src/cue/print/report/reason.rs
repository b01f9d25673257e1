//! Says what an error is about, so that no caller has to take its sentence apart.

use super::Report;
use crate::eval::Evaluator;
use crate::eval::error::{Arg, Message};
use crate::eval::value::Data;
use crate::syntax::source::Pos;

/// The template of the error for a name that is not in scope.
const UNRESOLVED: &str = "reference {} not found";

/// A report with its reason.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Explained {
    /// The error as it is printed.
    pub report: Report,
    /// Its kind, with the values that it names.
    pub reason: Reason,
}

/// The kind of an error. Values and types are given as CUE text.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum Reason {
    /// Two values do not unify.
    Conflict {
        /// The values.
        values: [String; 2],
        /// Their types, if those differ.
        types: Option<[String; 2]>,
    },
    /// A value lies outside of this bound.
    OutOfBound(String),
    /// A validator refuses a value.
    Unsatisfied {
        /// The validator with its arguments, such as `list.MinItems(1)`.
        validator: String,
        /// The number of elements, if the value is a list.
        length: usize,
    },
    /// Two lists have different lengths.
    ListLengths,
    /// A closed struct does not allow the field.
    NotAllowed,
    /// A required field is missing.
    Required,
    /// The field with this label is read, and does not exist.
    Undefined(String),
    /// An element past the end of a list is read.
    OutOfRange,
    /// A name is not in scope.
    Unresolved,
    /// A value is not concrete.
    Incomplete,
    /// A value can't be used as the type that is needed.
    WrongType {
        /// Its own type.
        found: String,
        /// The type that is needed.
        wanted: String,
    },
    /// An operator does not take these types.
    Operands {
        /// The operator.
        operator: String,
        /// The types of its operands.
        types: [String; 2],
    },
    /// A loop goes over a value of this type.
    NotIterable(String),
    /// Something is called that is no function.
    NotCallable,
    /// A value contains itself.
    StructuralCycle,
    /// No alternative fits. Each of them has its own report.
    NoAlternative,
    /// A value in an interpolation is wrong.
    InInterpolation(Box<Reason>),
    /// A call fails.
    InCall(Box<Reason>),
    /// Any other error.
    Other,
}

impl Evaluator {
    /// Returns the positions of the references that name nothing, in all packages that were added.
    pub fn unresolved_references(&self) -> impl Iterator<Item = Pos> {
        let messages = self.errors.all_messages().iter();
        messages
            .filter(|message| message.template == UNRESOLVED)
            .map(|message| message.pos)
    }
}

/// Returns the reason of a message. Its template identifies it, whatever its arguments say.
pub(super) fn of(ev: &Evaluator, message: &Message) -> Reason {
    let text = |at: usize| {
        let argument = message.args.get(at);
        argument.map_or_else(String::new, |it| ev.view().argument(it))
    };
    let cause = || {
        let first = message.cause.first();
        first.map_or(Reason::Other, |cause| of(ev, ev.message(*cause)))
    };

    match message.template {
        "conflicting values {} and {}" => Reason::Conflict {
            values: [0, 1].map(text),
            types: None,
        },
        "conflicting values {} and {} (mismatched types {} and {})" => Reason::Conflict {
            values: [0, 1].map(text),
            types: Some([2, 3].map(text)),
        },
        "invalid value {} (out of bound {})" => Reason::OutOfBound(text(1)),
        "invalid value {} (does not satisfy {})" => Reason::Unsatisfied {
            validator: text(1),
            length: message.args.first().map_or(0, |value| length(ev, value)),
        },
        "incompatible list lengths ({} and {})" => Reason::ListLengths,
        "field not allowed" => Reason::NotAllowed,
        "field is required but not present" => Reason::Required,
        "undefined field: {}" => Reason::Undefined(text(0)),
        "index out of range [{}] with length {}" => Reason::OutOfRange,
        UNRESOLVED => Reason::Unresolved,
        "incomplete value {}" => Reason::Incomplete,
        "cannot use {} (type {}) as type {}"
        | "cannot use {} (type {}) as type {} in {}"
        | "cannot use {} (type {}) as {} in argument {} to {}" => Reason::WrongType {
            found: text(1),
            wanted: text(2),
        },
        "invalid operands {} and {} to '{}' (type {} and {})" => Reason::Operands {
            operator: text(2),
            types: [3, 4].map(text),
        },
        "cannot range over {} (found {}, want list or struct)" => Reason::NotIterable(text(1)),
        "cannot call non-function {} (type {})" | "cannot call non-concrete value {} (type {})" => {
            Reason::NotCallable
        }
        "structural cycle" => Reason::StructuralCycle,
        "{} errors in empty disjunction:" => Reason::NoAlternative,
        "invalid interpolation" => Reason::InInterpolation(Box::new(cause())),
        "error in call to {}" => Reason::InCall(Box::new(cause())),
        "" => cause(),
        _ => Reason::Other,
    }
}

fn length(ev: &Evaluator, value: &Arg) -> usize {
    let Arg::Val(value) = value else { return 0 };
    let Data::Vertex(list) = value.data else {
        return 0;
    };
    let arcs = ev.arcs(ev.deref(list)).iter();
    arcs.filter(|arc| ev.label(**arc).is_int()).count()
}
