//! The declarations that the names of a file refer to.

use crate::syntax::names::Name;
use crate::syntax::source::Pos;
use crate::syntax::tree::{DeclId, ExprId, SpecId};
use rustc_hash::{FxHashMap, FxHashSet};

/// The thing that a name is declared as.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Declared {
    /// A field, or the variable of a clause.
    Field,
    Import(SpecId),
    Let(DeclId),
    /// `X` in `X=a: 1` or `a~X: 1`.
    FieldAlias(DeclId),
    /// `K` in `[K=string]: 1` or `a~(K,_): 1`.
    LabelAlias(DeclId),
    /// `V` in `a: V={…}`.
    ValueAlias(DeclId),
}

impl Declared {
    /// Returns the declaration of a `let` or an alias.
    pub(super) fn alias(self) -> Option<DeclId> {
        match self {
            Self::Field | Self::Import(_) => None,
            Self::Let(id) | Self::FieldAlias(id) | Self::LabelAlias(id) | Self::ValueAlias(id) => {
                Some(id)
            }
        }
    }
}

/// One use of a name.
#[derive(Clone, Copy, Default)]
pub(crate) struct Reference {
    /// This is `None` if the file does not declare the name.
    pub(crate) target: Option<Declared>,
    /// The number of structs, lists and clauses between the use and the declaration, or else the
    /// top.
    pub(crate) frames: u32,
    /// The number of all such frames around the use.
    pub(crate) depth: u32,
}

/// A name in a struct. If several patterns there declare it, one use counts for all.
type AliasName = (Option<ExprId>, Name);

#[derive(Default)]
pub(crate) struct Resolution {
    pub(crate) references: FxHashMap<ExprId, Reference>,
    /// The references with a `?` that stand in a `try`.
    pub(crate) caught: FxHashSet<ExprId>,
    /// The aliases and `let`s that have to be used, by their declarations.
    pub(super) aliases: FxHashMap<DeclId, Vec<(AliasName, Pos)>>,
    pub(super) used_aliases: FxHashSet<AliasName>,
    /// For each `let` and computed label, the others that it names or contains.
    pub(super) let_uses: FxHashMap<DeclId, Vec<DeclId>>,
}

impl Resolution {
    /// Returns the names of a declaration that nothing refers to.
    pub(crate) fn unused(&self, id: DeclId) -> Vec<(Name, Pos)> {
        let declared = self.aliases.get(&id).into_iter().flatten();
        declared
            .filter(|(it, _)| !self.used_aliases.contains(it))
            .map(|((_, name), pos)| (*name, *pos))
            .collect()
    }
    /// Returns one declaration of each cycle.
    pub(crate) fn cyclic_lets(&self) -> FxHashSet<DeclId> {
        let mut cyclic = FxHashSet::default();
        let mut is_on_path = FxHashMap::default();

        // The flag is true when the search comes back to a `let`.
        let mut stack = Vec::from_iter(self.let_uses.keys().map(|id| (*id, false)));
        stack.sort_by(|a, b| b.cmp(a));
        while let Some((id, is_leaving)) = stack.pop() {
            match is_on_path.get_mut(&id) {
                Some(state) if is_leaving => *state = false,
                Some(state) => cyclic.extend(state.then_some(id)),
                None => {
                    is_on_path.insert(id, true);
                    stack.push((id, true));
                    stack.extend(
                        self.let_uses
                            .get(&id)
                            .into_iter()
                            .flatten()
                            .map(|it| (*it, false)),
                    );
                }
            }
        }
        cyclic
    }
}
