//! Folds many resources into few boxes, so that a picture of any size can be read.

use pravo_engine::Address;
use std::collections::HashMap;

/// A box of a picture: one resource, or a group.
pub(super) struct Part<'a> {
    pub(super) members: Vec<&'a Address>,
    /// The path that all members begin with.
    pub(super) under: &'a str,
    /// The type of all members, or its [`family`], if they were grouped by that.
    pub(super) kind: Option<&'a str>,
    /// True if it holds the resources that did not get a box of their own.
    pub(super) is_rest: bool,
}

impl<'a> Part<'a> {
    pub(super) fn new(members: Vec<&'a Address>, under: &'a str) -> Self {
        Self {
            members,
            under,
            kind: None,
            is_rest: false,
        }
    }

    /// Splits a group by the first step in which its addresses differ.
    fn by_path(&mut self) -> Vec<Self> {
        loop {
            let groups = by_next_step(&self.members, self.under.len());
            match groups[..] {
                [(path, _)] if path.len() > self.under.len() => self.under = path,
                _ => {
                    let part = |(path, members)| Self {
                        kind: self.kind,
                        ..Self::new(members, path)
                    };
                    return groups.into_iter().map(part).collect();
                }
            }
        }
    }

    fn by_type(&self, kind_of: &impl Fn(&Address) -> &'a str) -> Vec<Self> {
        let part = |(kind, members)| Self {
            kind: Some(kind),
            ..Self::new(members, self.under)
        };
        group(&self.members, kind_of)
            .into_iter()
            .map(part)
            .collect()
    }
}

/// Returns at most `most` boxes for some resources.
///
/// The resources are grouped by path. If that gives too many groups, they are grouped by type, or
/// else by the family of their type. Then groups are opened for as long as the limit allows, those
/// with the fewest children first. Groups with as many children open together or not at all, so
/// that the instances of a module look alike.
fn fold<'a>(
    members: Vec<&'a Address>,
    most: usize,
    kind_of: &impl Fn(&Address) -> &'a str,
) -> Vec<Part<'a>> {
    let mut all = Part::new(members, "");
    let mut parts = all.by_path();
    let family_of = |address: &Address| family(kind_of(address));
    for key_of in [kind_of as &dyn Fn(&Address) -> &'a str, &family_of] {
        if parts.len() > most {
            let groups = all.by_type(&key_of);
            if groups.len() > 1 && groups.len() < parts.len() {
                parts = groups;
            }
        }
    }
    if parts.len() > most {
        let rest = parts
            .drain(most - 1..)
            .flat_map(|part| part.members)
            .collect();
        parts.push(Part {
            is_rest: true,
            ..Part::new(rest, all.under)
        });
        return parts;
    }
    let with_children = |mut part: Part<'a>| (part.by_path(), part);
    let mut parts = Vec::from_iter(parts.into_iter().map(with_children));
    loop {
        let sizes = parts.iter().map(|(children, _)| children.len());
        let fits = |size: &usize| {
            let groups = sizes.clone().filter(|it| it == size).count();
            parts.len() + groups * (size - 1) <= most
        };
        let Some(size) = sizes.clone().filter(|it| *it > 1).min().filter(fits) else {
            return parts.into_iter().map(|(_, part)| part).collect();
        };

        for (children, part) in std::mem::take(&mut parts) {
            if children.len() == size {
                parts.extend(children.into_iter().map(with_children));
            } else {
                parts.push((children, part));
            }
        }
    }
}

/// Like [`fold`], but if the resources don't all fit, each outermost module
/// call is one box, and the other resources share the boxes that are left.
pub(super) fn fold_by_module<'a>(
    members: Vec<&'a Address>,
    most: usize,
    kind_of: &impl Fn(&Address) -> &'a str,
) -> Vec<Part<'a>> {
    let holds_calls = |path: &str| path == "module" || path.ends_with(".module");
    let mut all = Part::new(members, "");
    let mut calls = Vec::new();
    let mut others = Vec::new();

    for part in all.by_path() {
        if holds_calls(all.under) {
            calls.push(part);
        } else if holds_calls(part.under) {
            let groups = by_next_step(&part.members, part.under.len());
            calls.extend(
                groups
                    .into_iter()
                    .map(|(path, members)| Part::new(members, path)),
            );
        } else {
            others.extend(part.members);
        }
    }

    if all.members.len() <= most || calls.len() + others.len().min(1) > most {
        return fold(all.members, most, kind_of);
    }

    // Beside the calls, one box for a large block says more than some of its instances and a rest.
    let mut parts = fold(others, most - calls.len(), kind_of);
    if let Some(rest) = parts.last().filter(|it| it.is_rest && !it.under.is_empty())
        && !calls.is_empty()
    {
        let under = rest.under;
        let members = parts.into_iter().flat_map(|it| it.members);
        parts = vec![Part::new(members.collect(), under)];
    }
    calls.extend(parts);
    calls
}

/// Returns the first two words of a type, such as `aws_s3`. They usually name a service.
fn family(kind: &str) -> &str {
    kind.match_indices('_')
        .nth(1)
        .map_or(kind, |(end, _)| &kind[..end])
}

/// Returns true if a type passes the filter `wanted`: nothing, a type, or a family and `*`.
pub(super) fn has_type(kind: &str, wanted: &str) -> bool {
    wanted.is_empty() || kind == wanted || wanted.strip_suffix('*') == Some(family(kind))
}

/// Groups addresses by their path up to the end of the step that begins at byte `from`.
pub(super) fn by_next_step<'a>(
    members: &[&'a Address],
    from: usize,
) -> Vec<(&'a str, Vec<&'a Address>)> {
    group(members, &|address| {
        let text = address.as_str();
        let (mut is_quoted, mut is_escaped) = (false, false);
        let end = text.bytes().enumerate().skip(from).find(|&(at, byte)| {
            is_quoted ^= byte == b'"' && !is_escaped;
            is_escaped = byte == b'\\' && !is_escaped;
            !is_quoted && at > from && matches!(byte, b'.' | b'[')
        });
        &text[..end.map_or(text.len(), |it| it.0)]
    })
}

/// Returns a path without the part `under` that it begins with.
pub(super) fn last_step<'a>(path: &'a str, under: &str) -> &'a str {
    let rest = path.strip_prefix(under).filter(|rest| !rest.is_empty());
    rest.map_or(path, |rest| rest.strip_prefix('.').unwrap_or(rest))
}

/// Groups addresses by a key, in the order in which the keys first occur.
fn group<'a>(
    members: &[&'a Address],
    key_of: &impl Fn(&'a Address) -> &'a str,
) -> Vec<(&'a str, Vec<&'a Address>)> {
    let (mut groups, mut positions) = (Vec::<(_, Vec<_>)>::new(), HashMap::new());
    for address in members {
        let key = key_of(address);
        let at = *positions.entry(key).or_insert(groups.len());
        if at == groups.len() {
            groups.push((key, Vec::new()));
        }
        groups[at].1.push(*address);
    }
    groups
}

#[cfg(test)]
mod tests {
    use super::{by_next_step, fold, has_type};
    use pravo_engine::{Address, Step};
    use proptest::prelude::*;

    fn kind_of(address: &Address) -> &'static str {
        if address.as_str().ends_with('a') {
            "one"
        } else {
            "other"
        }
    }

    fn boxes(names: &[&str], most: usize) -> Vec<String> {
        let addresses = Vec::from_iter(names.iter().map(|name| Address::parse(name).unwrap()));
        let parts = fold(addresses.iter().collect(), most, &|it| kind_of(it)).into_iter();
        let name = |part: super::Part<'_>| match part.members[..] {
            [only] => only.to_string(),
            ref all if part.is_rest => format!("{} more", all.len()),
            ref all => format!("{}/{} {}", part.under, part.kind.unwrap_or(""), all.len()),
        };
        parts.map(name).collect()
    }

    #[test]
    fn groups_are_by_path_then_by_type_and_the_rest_is_counted() {
        let names = ["db", "net.x[0]", "net.x[1]", "net.x[2]", "web.a", "web.b"];
        assert_eq!(boxes(&names, 6), names);
        assert_eq!(boxes(&names, 4), ["db", "net.x/ 3", "web.a", "web.b"]);
        let names = ["s.p.a", "s.p.b", "s.q.a", "s.q.b", "s.r.a", "s.r.b"];
        assert_eq!(boxes(&names, 2), ["s/one 3", "s/other 3"]);
        assert_eq!(boxes(&["b", "c", "d", "e"], 3), ["b", "c", "2 more"]);
    }

    #[test]
    fn a_large_folder_opens_on_its_modules() {
        let names = [
            "t.a",
            "t.b",
            "module.m.t.a",
            "module.m.t.b",
            "module.n.t.a",
            "module.n.u.a",
        ];
        let addresses = names.map(|name| Address::parse(name).unwrap());
        let parts = super::fold_by_module(addresses.iter().collect(), 5, &|it| kind_of(it));
        let paths = Vec::from_iter(parts.iter().map(|part| part.under));
        assert_eq!(paths, ["module.m", "module.n", "t.a", "t.b"]);
    }

    #[test]
    fn too_many_types_are_grouped_by_family() {
        let names = [
            "aws_iam_role",
            "aws_iam_user",
            "aws_s3_bucket",
            "aws_s3_object",
        ];
        let addresses = names.map(|name| Address::parse(name).unwrap());
        let kind_of =
            |address: &Address| *names.iter().find(|it| **it == address.as_str()).unwrap();
        let parts = fold(addresses.iter().collect(), 2, &kind_of);
        let kinds = Vec::from_iter(parts.iter().map(|part| part.kind));
        assert_eq!(kinds, [Some("aws_iam"), Some("aws_s3")]);
        let found = names.map(|name| has_type(name, "aws_s3*"));
        assert_eq!(found, [false, false, true, true]);
    }

    fn address() -> impl Strategy<Value = Address> {
        let field = || r#"[ab."\\\[é]{0,2}"#.prop_map(|name| Step::Field(name.as_str().into()));
        let step = prop_oneof![field(), (0..3_usize).prop_map(Step::Index)];
        let steps = (field(), prop::collection::vec(step, 0..3));
        steps.prop_map(|(first, rest)| Address::from_steps(&[vec![first], rest].concat()))
    }

    proptest! {
        #![proptest_config(ProptestConfig {
            rng_seed: prop::test_runner::RngSeed::Fixed(49),
            failure_persistence: None,
            ..ProptestConfig::default()
        })]

        #[test]
        fn each_resource_is_in_exactly_one_box(
            all in prop::collection::btree_set(address(), 0..60),
            most in 2..20_usize,
        ) {
            let parts = fold(all.iter().collect(), most, &|it| kind_of(it));
            prop_assert!(parts.len() <= most);
            for part in parts.iter().filter(|part| !part.under.is_empty()) {
                prop_assert!(part.members.iter().all(|address| address.is_in(part.under)));
            }
            let mut members = Vec::from_iter(parts.into_iter().flat_map(|part| part.members));
            members.sort();
            prop_assert_eq!(members, Vec::from_iter(&all));
        }

        #[test]
        fn a_quoted_label_is_one_step(address in address()) {
            let first = Address::from_steps(&address.steps()[..1]);
            prop_assert_eq!(by_next_step(&[&address], 0)[0].0, first.as_str());
        }
    }
}
