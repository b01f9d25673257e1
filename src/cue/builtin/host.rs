//! The interface through which a standard function reads the evaluator's values.

use super::kind::Kind;
use crate::number::Number;
use crate::openapi::Request;

pub use crate::data::{Data, Handle};

/// A concrete value without fields.
#[derive(Clone, Debug, PartialEq)]
pub enum Scalar {
    /// `null`.
    Null,
    /// A bool.
    Bool(bool),
    /// A number.
    Number(Number),
    /// A string.
    String(String),
    /// Bytes.
    Bytes(Vec<u8>),
}

/// An opaque reference to an error of the evaluator. Only the [`Host`] that created it can use it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct ErrorHandle(pub u64);

/// The reason why a function has no result. The evaluator puts `error in call to ‹path.F›: ` or
/// `invalid value ‹v› (does not satisfy ‹path.F›(‹args›)): ` before the text.
#[derive(Clone, Debug, PartialEq)]
pub enum Failure {
    /// The function failed permanently.
    Fatal(String),
    /// More information may still let it succeed.
    Incomplete(String),
    /// The value is not valid: `false` when called as a function, an error when used as a
    /// validator.
    Invalid {
        /// The cause; empty when there is nothing to add.
        text: String,
        /// The positions that the message refers to.
        at: Vec<Place>,
        /// True if more information may still make it valid.
        incomplete: bool,
    },
    /// Like `Invalid`, with values that are only formatted when the message is printed.
    Unfit {
        /// The message, with `{}` for each part.
        template: &'static str,
        /// The arguments of the template.
        parts: Vec<Part>,
        /// The positions that the message refers to.
        at: Vec<Place>,
    },
    /// An error of the evaluator, which is passed on unchanged.
    Error(ErrorHandle),
    /// Several errors of the evaluator at once.
    Errors(Vec<ErrorHandle>),
}

impl Failure {
    /// Returns a fatal failure.
    pub fn fatal<T>(text: impl Into<String>) -> Result<T, Self> {
        Err(Self::Fatal(text.into()))
    }

    /// Returns a failed validation that more information cannot repair.
    pub fn invalid<T>(text: impl Into<String>) -> Result<T, Self> {
        Err(Self::Invalid {
            text: text.into(),
            at: Vec::new(),
            incomplete: false,
        })
    }
}

/// The result of a function.
pub type Outcome = Result<Data, Failure>;

/// An argument of a message, which is formatted later.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Part {
    /// A value in compact form.
    Value(Handle),
    /// A number.
    Count(usize),
}

/// The source of the positions of an error.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Place {
    /// The position at which a value was written.
    Value(Handle),
    /// The positions of all conjuncts of a value.
    Parts(Handle),
}

/// The elements of a list.
#[derive(Clone, Debug)]
pub struct Elements {
    /// The elements that are there.
    pub items: Vec<Handle>,
    /// True if more may follow.
    pub open: bool,
}

/// The counts that the validators of structs need.
#[derive(Clone, Copy, Debug)]
pub struct StructShape {
    /// Regular fields that are there.
    pub fields: usize,
    /// Optional and required fields that nothing provided.
    pub constraints: usize,
    /// True if fields of other names may still come.
    pub open: bool,
}

/// A format of documents.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Format {
    /// One JSON document.
    Json,
    /// One JSON document that is a file: errors name its beginning as well.
    JsonFile,
    /// JSON documents, one after the other.
    JsonStream,
    /// One YAML document.
    Yaml,
    /// YAML documents.
    YamlStream,
    /// A TOML document.
    Toml,
}

/// The completeness that a validation requires.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Check {
    /// Everything must be concrete, and a missing value is a permanent error.
    Whole,
    /// All required fields.
    Final,
    /// No conflicts.
    Partial,
}

/// The format that data is converted for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Purpose {
    /// JSON. Error messages name it.
    Json,
    /// YAML: numbers of lists are written as their literals are.
    Yaml,
    /// A template.
    Template,
}

/// The result of comparing two values.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Equality {
    /// Different.
    Different,
    /// Equal, and nothing can be added that would change it.
    Final,
    /// Equal as far as they are known now (structs and lists that could still grow).
    SoFar,
}

/// The evaluator as functions see it. Values are already evaluated, and defaults are selected when
/// a scalar or an element is asked for.
pub trait Host {
    /// Returns true if a result of this many bytes is within the limit.
    fn has_room(&mut self, bytes: usize) -> bool;
    /// Reports that a function has met one of pravo's own limits, which ends the whole evaluation.
    fn exceed_limit(&mut self, problem: &str) -> Failure {
        Failure::Fatal(problem.to_owned())
    }
    /// Returns the kinds the value can have; one kind does not mean that it is concrete.
    fn kind(&mut self, value: Handle) -> Kind;
    /// Returns the scalar, if the value (or its default) is concrete and one.
    fn scalar(&mut self, value: Handle) -> Option<Scalar>;
    /// Returns the error of a value, if it has one.
    fn error(&mut self, value: Handle) -> Option<ErrorHandle>;
    /// Returns true if that error may still go away.
    fn is_incomplete(&mut self, error: ErrorHandle) -> bool;
    /// Returns the elements if the value or its default is a list. Fails if an element has an
    /// error.
    fn elements(&mut self, value: Handle) -> Result<Option<Elements>, ErrorHandle>;
    /// Returns the counts of a struct, or `None` for any other value.
    fn shape(&mut self, value: Handle) -> Option<StructShape>;
    /// Returns the regular fields of a struct in printed order.
    fn fields(&mut self, value: Handle) -> Option<Vec<(String, Handle)>>;
    /// Returns the compact text that messages use.
    fn text(&mut self, value: Handle) -> String;
    /// Compares the regular fields of two values, at any depth.
    fn equal(&mut self, a: Handle, b: Handle) -> Equality;
    /// Returns the value with all its fields as data; the error names what is not concrete.
    fn data(&mut self, value: Handle, purpose: Purpose) -> Result<Data, Failure>;
    /// Returns the text of a value in the syntax of CUE.
    fn syntax(&mut self, value: Handle) -> String;
    /// Returns true if data unifies with a schema without error, everything concrete.
    fn accepts(&mut self, schema: Handle, data: &Data) -> bool;
    /// Returns true if a value unifies with a schema without error and has all required fields.
    fn matches(&mut self, schema: Handle, value: Handle) -> bool;
    /// Returns `less` of a comparator with `x` and `y` filled in, or `None` if it has no such
    /// field.
    fn less(&mut self, comparator: Handle, x: Handle, y: Handle) -> Option<Result<bool, Failure>>;
    /// Decodes the documents in a string. `file` is the name that their errors show.
    fn decode(&mut self, format: Format, file: &str, text: &str) -> Result<Vec<Handle>, Failure>;
    /// Unifies a decoded value with a schema, and returns each error separately.
    fn validate_value(
        &mut self,
        schema: Handle,
        value: Handle,
        check: Check,
    ) -> Result<(), Failure>;
    /// Finishes the evaluation of a value, even if it is already being evaluated.
    fn settle(&mut self, value: Handle);
    /// Fails with all errors of a value, including parts that are not concrete.
    fn validate(&mut self, value: Handle) -> Result<(), Failure>;
    /// Creates an error with the position of a value.
    fn fault(&mut self, text: String, at: Place, incomplete: bool) -> ErrorHandle;
    /// Creates an error with the positions of the call, of a value and of its conjuncts.
    fn placed_fault(&mut self, text: String, at: Option<Handle>, incomplete: bool) -> ErrorHandle;
    /// Returns the OpenAPI document that describes the definitions of a value.
    fn openapi(&mut self, schema: Handle, request: Request) -> Result<Data, Failure>;
    /// Returns the value of a regular field of a struct.
    fn field(&mut self, value: Handle, name: &str) -> Option<Handle>;
}
