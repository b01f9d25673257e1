//! Says which resources a test mocks, and with which values.
//!
//! Each mocked node gets a provider instance of its own, whose key says that it is a mock. That key
//! goes into the record, so a mocked object can always be told from a real one.

use crate::{Address, Data, Groups, Mode, Position};
use std::collections::BTreeMap;

/// The start of the key of a mocked provider instance. No declared instance has a space there.
const KEY_PREFIX: &str = "mock ";

/// The source of the provider of `terraform_data`, which has no objects outside of the state.
pub const BUILT_IN: &str = "terraform.io/builtin/terraform";

/// The mocks of one run. The first that fits a node serves it.
#[derive(Clone, Debug, Default)]
pub struct Mocks(pub Vec<Mock>);

/// A mocked provider, or an override.
#[derive(Clone, Debug, Default)]
pub struct Mock {
    /// The provider instances whose nodes it serves.
    pub providers: Providers,
    /// For an override, the group of the nodes that it serves.
    pub target: Option<Address>,
    /// The values of a type that `by_type` does not have.
    pub values: Values,
    /// The values of each type. That of an ephemeral resource has no mode.
    pub by_type: BTreeMap<(Option<Mode>, String), Values>,
}

/// A choice of provider instances.
#[derive(Clone, Debug, Default)]
pub enum Providers {
    /// All instances.
    #[default]
    All,
    /// The instance with this key, or those of its `for_each`.
    One(String),
    /// All but the built-in provider, and those with one of these keys or names.
    Except(Vec<String>),
}

/// The values that a test gives to computed attributes.
#[derive(Clone, Debug, Default)]
pub struct Values {
    /// A map by attribute, or null.
    pub given: Data,
    /// True if the computed attributes of a new object are known only after apply.
    pub wait_for_apply: bool,
    /// True if a name that the schema lacks is an error, and not a warning.
    pub are_strict: bool,
    /// The place where they are written.
    pub position: Option<Position>,
}

impl Mocks {
    /// Returns the mocks in a form that finds the overrides of an address without trying each.
    pub fn by_target(&self) -> MocksByTarget<'_> {
        let mut indexes = BTreeMap::<_, Vec<_>>::new();
        for (index, mock) in self.0.iter().enumerate() {
            indexes.entry(mock.target.as_ref()).or_default().push(index);
        }
        MocksByTarget {
            mocks: &self.0,
            groups: Groups::among(indexes.keys().copied().flatten()),
            indexes,
        }
    }

    /// Returns the mock that a key stands for, and the address of its node. A key of an earlier run
    /// may give another mock or none, which is enough to delete its object.
    pub fn find<'k>(&self, key: &'k str) -> Option<(&Mock, &'k str)> {
        let (index, address) = key.strip_prefix(KEY_PREFIX)?.split_once(' ')?;
        Some((self.0.get(index.parse::<usize>().ok()?)?, address))
    }
}

/// The result of [`Mocks::by_target`].
pub struct MocksByTarget<'a> {
    mocks: &'a [Mock],
    groups: Groups<'a>,
    /// The indexes of the mocks with each target, and of those without any.
    indexes: BTreeMap<Option<&'a Address>, Vec<usize>>,
}

impl MocksByTarget<'_> {
    /// Returns the key of the mocked instance that takes the place of a node's provider.
    pub fn key_for(&self, address: &Address, source: &str, provider_key: &str) -> Option<String> {
        let targets = self.groups.of(address).into_iter().map(Some).chain([None]);
        let candidates = targets.filter_map(|it| self.indexes.get(&it)).flatten();
        let serves = |index: &&usize| self.mocks[**index].providers.include(source, provider_key);
        let index = candidates.filter(serves).min()?;
        Some(format!("{KEY_PREFIX}{index} {address}"))
    }
}

impl Providers {
    /// Returns true if they include an instance.
    pub fn include(&self, source: &str, key: &str) -> bool {
        match self {
            Self::All => true,
            Self::One(own) => Address::restored(key).is_in(own),
            Self::Except(real) => {
                let name = source.rsplit('/').next().unwrap_or(source);
                source != BUILT_IN && !real.iter().any(|it| it == key || it == name)
            }
        }
    }
}

/// Returns true if a provider key is that of a mock.
pub fn is_mock(provider_key: &str) -> bool {
    provider_key.starts_with(KEY_PREFIX)
}
