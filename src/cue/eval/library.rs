//! The interface through which the evaluator calls the standard packages and predeclared functions.

use rustc_hash::FxHashMap;

use crate::eval::Evaluator;
use crate::eval::model::kind::Kind;
use crate::eval::model::program::XId;
use crate::eval::model::value::{FuncId, Val};

pub use crate::eval::model::value::Matcher;

/// Ends a call that needs a value which is still being worked out. A library function only passes
/// it on with `?`.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Yield;

/// The result of an evaluation that may be suspended.
pub type R<T> = Result<T, Yield>;

/// Provides the standard packages. [`StandardLibrary`](crate::builtin::StandardLibrary) implements
/// it.
pub trait Library: Send + Sync {
    /// Returns the standard package with this import path.
    fn package(&self, path: &str) -> Option<Package>;

    /// Returns the import path of the package that an expression can name without importing it,
    /// such as `encoding/json` for `json`.
    fn import_path(&self, name: &str) -> Option<&'static str> {
        self.package(name).map(|package| package.path)
    }

    /// Compiles a regular expression in RE2 syntax. An error is printed after `invalid regexp: `.
    fn regexp(&self, pattern: &str) -> Result<Matcher, String>;
}

/// A standard package.
#[derive(Debug)]
pub struct Package {
    /// The import path, such as `encoding/json`.
    pub path: &'static str,
    /// The functions and constants with their names, in order.
    pub items: Vec<(&'static str, Item)>,
    /// A CUE struct literal with the members that are written in CUE. It may be empty.
    pub source: &'static str,
}

/// A member of a standard package.
#[derive(Debug)]
pub enum Item {
    /// A function.
    Func(Func),
    /// A constant, as CUE source.
    Const(&'static str),
}

/// A function. If it returns a bool or bottom, it can be used as a validator by leaving out the
/// first argument.
#[derive(Clone, Copy, Debug)]
pub struct Func {
    /// The name, without the package.
    pub name: &'static str,
    /// The import path of its package. It is empty for a predeclared function.
    pub package: &'static str,
    /// Its parameters.
    pub params: &'static [Param],
    /// The kind of its result; [`Kind::BOTTOM`] for `error`.
    pub result: Kind,
    /// If true, arguments are passed as they are, without selecting defaults or requiring concrete
    /// values.
    pub non_concrete: bool,
    /// If true, arguments are not evaluated. The function reads them with [`Call::expr`].
    pub raw: bool,
    /// The code that computes the result.
    pub body: Body,
}

/// The code of a function. It returns [`Val::UNSET`] if it has no value.
#[derive(Clone, Copy, Debug)]
pub enum Body {
    /// A function that works on the evaluator's own values.
    Direct(fn(&mut Call<'_>) -> R<Val>),
    /// An entry in the table of a library, which converts the arguments and the result.
    Adapted(&'static dyn Adapter),
}

/// Runs a function that does not work on the evaluator's own values.
pub trait Adapter: std::fmt::Debug + Sync {
    /// Computes the result of a call.
    fn run(&'static self, call: &mut Call<'_>) -> R<Val>;
}

/// A parameter of a function.
#[derive(Clone, Copy, Debug)]
pub struct Param {
    /// The kinds that it accepts.
    pub kind: Kind,
    /// A CUE constraint that the argument is unified with. It may be empty.
    pub constraint: &'static str,
    /// The default as CUE source. It may be empty.
    pub default: &'static str,
}

impl Param {
    /// Creates a parameter that accepts these kinds.
    pub const fn of(kind: Kind) -> Param {
        Param {
            kind,
            constraint: "",
            default: "",
        }
    }
}

/// One call of a function.
pub struct Call<'a> {
    /// The evaluator.
    pub ctx: &'a mut Evaluator,
    /// The evaluated arguments.
    pub args: Vec<Val>,
    /// The call expression; 0 for a bare validator.
    pub call: XId,
    /// True if the first argument is a value to validate and not written in the call.
    pub is_validator: bool,
    /// The function.
    pub func: Func,
}

impl std::fmt::Debug for Call<'_> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Call")
            .field("args", &self.args)
            .field("func", &self.func.name)
            .finish()
    }
}

/// The functions that values refer to by their ID.
#[derive(Clone, Default)]
pub(crate) struct Functions {
    list: Vec<Func>,
    ids: FxHashMap<(&'static str, &'static str), FuncId>,
}

impl Functions {
    /// Returns the ID of a function, and adds the function if it is new.
    pub(crate) fn id(&mut self, function: Func) -> FuncId {
        let key = (function.package, function.name);
        *self.ids.entry(key).or_insert_with(|| {
            self.list.push(function);
            FuncId(self.list.len() as u32 - 1)
        })
    }

    pub(crate) fn get(&self, id: FuncId) -> Func {
        self.list[id.0 as usize]
    }
}
