//! The modes of `-refresh`.

use std::fmt;
use std::str::FromStr;

/// The value of `-refresh`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Refresh {
    /// Reads the records that the plan uses, if they are older than their refresh age.
    #[default]
    Age,
    /// Reads every record that is older than its refresh age.
    Expired,
    /// Reads nothing, even if a record is likely to be wrong.
    Nothing,
    /// Reads every record, and starts every provider.
    All,
}

impl Refresh {
    /// Returns its name on the command line and in documents.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Age => "age",
            Self::Expired => "expired",
            Self::Nothing => "false",
            Self::All => "all",
        }
    }
}

/// The error for an invalid value of `-refresh`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UnknownRefresh(String);

impl fmt::Display for UnknownRefresh {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let word = &self.0;
        write!(
            f,
            "invalid -refresh value {word:?}: want age, expired, false or all"
        )
    }
}

impl std::error::Error for UnknownRefresh {}

impl FromStr for Refresh {
    type Err = UnknownRefresh;

    fn from_str(word: &str) -> Result<Self, UnknownRefresh> {
        let all = [Self::Age, Self::Expired, Self::Nothing, Self::All];
        let found = all.into_iter().find(|value| value.as_str() == word);
        found.ok_or_else(|| UnknownRefresh(word.to_owned()))
    }
}
