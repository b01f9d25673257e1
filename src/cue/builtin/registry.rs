//! The table of packages: functions with their signatures, constants, and definitions in CUE.

use super::call::Call;
use super::host::Outcome;
use super::kind::Kind;
use super::packages;
use crate::eval::library::Param;

/// A function of a package.
#[derive(Debug)]
pub struct Function {
    /// Name in the package.
    pub name: &'static str,
    /// Parameters in order.
    pub parameters: &'static [Param],
    /// The kinds of the result. It is [`Kind::BOTTOM`] for a function that only succeeds or fails.
    pub result: Kind,
    /// If true, arguments are passed without selecting defaults, and may be incomplete.
    pub non_concrete: bool,
    /// The function itself.
    pub run: fn(&mut Call<'_>) -> Outcome,
}

/// A member of a package that is not written in CUE.
#[derive(Debug)]
pub enum Member {
    /// A function.
    Function(Function),
    /// A constant: its name, and the literal it is.
    Constant(&'static str, &'static str),
}

/// A standard package.
#[derive(Debug)]
pub struct Package {
    /// Import path.
    pub path: &'static str,
    /// Functions and constants, in the order in which the package shows them.
    pub members: &'static [Member],
    /// A CUE struct literal that is unified with the other members. It may be empty.
    pub source: &'static str,
}

/// Returns the standard package of an import path.
pub fn package(path: &str) -> Option<&'static Package> {
    packages::ALL.iter().copied().find(|p| p.path == path)
}

/// Returns the standard package that the short name may mean: `json` is `encoding/json`.
pub fn by_short_name(short: &str) -> Option<&'static Package> {
    packages::ALL
        .iter()
        .copied()
        .find(|p| p.path.rsplit('/').next() == Some(short))
}

pub(super) const ANY: Param = Param::of(Kind::TOP);
pub(super) const STRING: Param = Param::of(Kind::STRING);
pub(super) const BYTES: Param = Param::of(Kind(Kind::BYTES.0 | Kind::STRING.0));
pub(super) const INT: Param = Param::of(Kind::INT);
pub(super) const NUMBER: Param = Param::of(Kind::NUMBER);
pub(super) const BOOL: Param = Param::of(Kind::BOOL);
pub(super) const LIST: Param = Param::of(Kind::LIST);
pub(super) const STRUCT: Param = Param::of(Kind::STRUCT);

/// Result kind of functions that return bytes.
pub(super) const TO_BYTES: Kind = Kind(Kind::BYTES.0 | Kind::STRING.0);

/// Returns a function with ordinary arguments.
pub(super) const fn function(
    name: &'static str,
    parameters: &'static [Param],
    result: Kind,
    run: fn(&mut Call<'_>) -> Outcome,
) -> Member {
    Member::Function(Function {
        name,
        parameters,
        result,
        non_concrete: false,
        run,
    })
}

/// Returns a function whose arguments may be incomplete.
pub(super) const fn schema_function(
    name: &'static str,
    parameters: &'static [Param],
    result: Kind,
    run: fn(&mut Call<'_>) -> Outcome,
) -> Member {
    Member::Function(Function {
        name,
        parameters,
        result,
        non_concrete: true,
        run,
    })
}

/// Returns a constant.
pub(super) const fn constant(name: &'static str, literal: &'static str) -> Member {
    Member::Constant(name, literal)
}
