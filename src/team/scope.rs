//! The part of a root that a plan and its apply answer for.

use serde::{Deserialize, Serialize};

/// The part of a root that a plan and its apply answer for.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "SavedScope", into = "SavedScope")]
pub enum Scope {
    /// All of it.
    Whole,
    /// The part that the user has selected, as with `-target`.
    #[default]
    Selected,
    /// The edits of a branch, with `-base`.
    Branch,
    /// All but the work of open branches, with `-skip-unmerged`.
    Main,
    /// The part of that which the user has selected.
    SelectedOfMain,
}

impl Scope {
    /// Returns true if nothing of the root is left to any other apply.
    pub fn is_whole(self) -> bool {
        self == Self::Whole
    }

    /// Returns true if the apply stands for its commit, so that older jobs must not follow it.
    pub fn claims_root(self) -> bool {
        match self {
            Self::Whole | Self::Main => true,
            Self::Selected | Self::Branch | Self::SelectedOfMain => false,
        }
    }

    /// Returns true if the work of other branches is left alone.
    pub fn spares_branches(self) -> bool {
        match self {
            Self::Branch | Self::Main | Self::SelectedOfMain => true,
            Self::Whole | Self::Selected => false,
        }
    }

    /// Returns the scope of an apply that takes only a part of a plan with this scope.
    #[must_use]
    pub fn of_part(self) -> Self {
        match self {
            Self::Whole | Self::Selected => Self::Selected,
            Self::Main | Self::SelectedOfMain => Self::SelectedOfMain,
            Self::Branch => Self::Branch,
        }
    }
}

/// The fields in which a plan file has its scope.
#[derive(Clone, Copy, Serialize, Deserialize)]
struct SavedScope {
    is_whole: bool,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    is_selected: bool,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    #[serde(rename = "is_all_merged_work")]
    is_main: bool,
}

impl From<SavedScope> for Scope {
    fn from(saved: SavedScope) -> Self {
        match (saved.is_whole, saved.is_selected, saved.is_main) {
            (true, _, _) => Self::Whole,
            (false, true, false) => Self::Selected,
            (false, false, false) => Self::Branch,
            (false, false, true) => Self::Main,
            (false, true, true) => Self::SelectedOfMain,
        }
    }
}

impl From<Scope> for SavedScope {
    fn from(scope: Scope) -> Self {
        Self {
            is_whole: scope.is_whole(),
            is_selected: matches!(scope, Scope::Selected | Scope::SelectedOfMain),
            is_main: matches!(scope, Scope::Main | Scope::SelectedOfMain),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::Scope::{self, Branch, Main, Selected, SelectedOfMain, Whole};
    use serde_json::json;

    #[test]
    fn each_scope_has_its_duties() {
        let duties = [
            // The scope, and if it is whole, claims the root and spares branches. Then its part.
            (Whole, [true, true, false], Selected),
            (Selected, [false, false, false], Selected),
            (Branch, [false, false, true], Branch),
            (Main, [false, true, true], SelectedOfMain),
            (SelectedOfMain, [false, false, true], SelectedOfMain),
        ];
        for (it, answers, part) in duties {
            let found = [it.is_whole(), it.claims_root(), it.spares_branches()];
            assert_eq!((found, it.of_part()), (answers, part), "{it:?}");
        }
    }

    #[test]
    fn each_scope_has_its_fields_in_a_plan_file() {
        let fields = [
            (Whole, json!({"is_whole": true})),
            (Selected, json!({"is_whole": false, "is_selected": true})),
            (Branch, json!({"is_whole": false})),
            (Main, json!({"is_whole": false, "is_all_merged_work": true})),
            (
                SelectedOfMain,
                json!({"is_whole": false, "is_selected": true, "is_all_merged_work": true}),
            ),
        ];
        for (scope, saved) in fields {
            assert_eq!(json!(scope), saved);
            assert_eq!(serde_json::from_value::<Scope>(saved).unwrap(), scope);
        }
    }
}
