//! Groups, by which one edge stands for all instances of a block or of a module.
//!
//! The address of a group ends in `[*]`, which stands for the path before it and all that lies
//! below. An earlier `[*]` stands for any key of a module: `module.net[*].aws_vpc.main[*]`. A group
//! appears only among dependencies, and never has a record.

use super::{Address, Step, parse_step, push_step};
use std::collections::{BTreeMap, HashMap};

/// The step that stands for any key.
pub(super) const ANY: &str = "[*]";

/// The step that may follow the key of a module in the address of a record.
const END_OF_KEY: &str = ".$";

impl Address {
    /// Returns the group of all that lies at or below a path, in which `None` is any key.
    pub fn group(path: impl IntoIterator<Item = Option<Step>>) -> Self {
        let mut text = String::new();
        for step in path.into_iter().chain([None]) {
            match step {
                Some(step) => push_step(&mut text, &step),
                None => text.push_str(ANY),
            }
        }
        Self(text.into())
    }

    /// Returns true for a dependency such as `module.net[*]`, which stands for all instances of a
    /// block or a module.
    pub fn is_group(&self) -> bool {
        self.0.ends_with(ANY)
    }

    /// Returns this group once for each start of its path that has a new name in `paths`.
    pub(crate) fn renamed_groups(
        &self,
        paths: &BTreeMap<String, String>,
    ) -> impl Iterator<Item = Self> {
        let steps = written_steps(&self.0);
        (1..steps.len()).rev().filter_map(move |end| {
            let start = paths.get(&steps[..end].concat())?;
            Some(Self((start.clone() + &steps[end..].concat()).into()))
        })
    }

    /// Like [`Address::parse`], but also accepts a group.
    ///
    /// # Errors
    /// Fails if the text is neither.
    pub fn parse_dependency(text: &str) -> Result<Self, String> {
        if text.ends_with(ANY) && written_steps(text).concat() == text {
            return Ok(Self(text.into()));
        }
        Self::parse(text)
    }
}

/// Splits an address into the texts of its steps, as far as it is valid.
pub(super) fn written_steps(mut rest: &str) -> Vec<&str> {
    let mut steps = Vec::new();
    loop {
        let after_step = || parse_step(rest, steps.is_empty()).map(|(_, tail)| tail);
        let Some(tail) = rest.strip_prefix(ANY).or_else(after_step) else {
            return steps;
        };
        steps.push(&rest[..rest.len() - tail.len()]);
        rest = tail;
    }
}

/// Returns the steps of an address or a group, in which `None` is any key.
pub(crate) fn pattern(text: &str) -> Vec<Option<Step>> {
    let steps = written_steps(text).into_iter().enumerate();
    steps
        .map(|(at, step)| Some(parse_step(step, at == 0)?.0))
        .collect()
}

/// A set of groups, which finds those of an address without trying each. It is a tree of steps.
#[derive(Default)]
pub struct Groups<'a> {
    /// The group whose path ends here.
    own: Option<&'a Address>,
    below: HashMap<&'a str, Self>,
}

impl<'a> Groups<'a> {
    /// Collects the groups among some dependencies.
    pub fn among(dependencies: impl IntoIterator<Item = &'a Address>) -> Self {
        let mut groups = Self::default();
        for group in dependencies {
            let Some(path) = group.as_str().strip_suffix(ANY) else {
                continue;
            };

            let mut branch = &mut groups;
            for step in written_steps(path) {
                branch = branch.below.entry(step).or_default();
            }
            branch.own = Some(group);
        }
        groups
    }

    /// Returns true if there is no group.
    pub fn is_empty(&self) -> bool {
        self.below.is_empty()
    }

    /// Returns true if an address is in any of the groups.
    pub fn contains(&self, address: &Address) -> bool {
        !self.of(address).is_empty()
    }

    /// Returns the groups that an address is in, sorted.
    pub fn of(&self, address: &Address) -> Vec<&'a Address> {
        let mut found = Vec::new();
        if self.is_empty() {
            return found;
        }

        let steps = written_steps(address.as_str());
        let mut open = vec![(self, &steps[..])];
        while let Some((branch, steps)) = open.pop() {
            found.extend(branch.own);
            let Some((step, rest)) = steps.split_first() else {
                continue;
            };

            for next in [*step, ANY].iter().filter_map(|it| branch.below.get(it)) {
                open.push((next, rest));
                if let [END_OF_KEY, after @ ..] = rest
                    && !after.is_empty()
                {
                    open.push((next, after));
                }
            }
        }

        found.sort();
        found.dedup();
        found
    }

    /// Returns each group that has any of these addresses, with its members in their order.
    pub fn members<'m>(
        &self,
        addresses: impl IntoIterator<Item = &'m Address>,
    ) -> BTreeMap<&'a Address, Vec<&'m Address>> {
        let mut members = BTreeMap::<_, Vec<_>>::new();
        if self.is_empty() {
            return members;
        }

        for address in addresses {
            for group in self.of(address) {
                members.entry(group).or_default().push(address);
            }
        }
        members
    }
}

#[cfg(test)]
mod tests {
    use super::{Address, Groups};

    #[test]
    fn a_group_has_the_addresses_below_its_path() {
        for (group, address, is_member) in [
            ("t.a[*]", "t.a", true),
            ("t.a[*]", "t.a[3]", true),
            ("t.a[*]", "t.a.$", true),
            ("t.a[*]", "t.ab", false),
            ("t.a[*]", "data.t.a", false),
            ("module.m[*]", "module.m.k.module.n.t.a", true),
            ("module.m[*].t.a[*]", "module.m.\"x.y[*]\".t.a", true),
            ("module.m[*].t.a[*]", "module.m.t.$.t.a[0]", true),
            ("module.m[*].t.a[*]", "module.m[0].t.b", false),
            ("module.m.k.t.a[*]", "module.m.l.t.a", false),
        ] {
            let group = Address::parse_dependency(group).unwrap();
            let found = Groups::among([&group]).contains(&Address::parse(address).unwrap());
            assert_eq!(found, is_member, "{group} and {address}");
        }
    }

    #[test]
    fn only_a_dependency_can_be_a_group() {
        assert!(Address::parse("t.a[*]").is_err());
        assert!(Address::parse_dependency("t..a[*]").is_err());
        assert!(Address::parse_dependency("t[*].a").is_err());
        assert!(!Address::parse("t.\"a[*]\"").unwrap().is_group());
    }
}
