//! Implements the evaluator's `Library` with the standard packages.

use super::registry::{self, Member};
use crate::eval::library::{Body, Func, Item, Library, Matcher, Package};
use crate::regexp::Regexp;

/// The standard packages.
#[derive(Clone, Copy, Debug, Default)]
pub struct StandardLibrary;

impl Library for StandardLibrary {
    fn package(&self, path: &str) -> Option<Package> {
        let package = registry::package(path)?;
        let items = package.members.iter().map(|it| item(package.path, it));
        Some(Package {
            path: package.path,
            items: items.collect(),
            source: package.source.trim(),
        })
    }

    fn import_path(&self, name: &str) -> Option<&'static str> {
        super::by_short_name(name).map(|package| package.path)
    }

    fn regexp(&self, pattern: &str) -> Result<Matcher, String> {
        let regexp = Regexp::new(pattern).map_err(|e| e.to_string())?;
        Ok(Box::new(move |text| regexp.is_match(text)))
    }
}

/// Returns a member of a package with its name.
fn item(package: &'static str, member: &'static Member) -> (&'static str, Item) {
    match member {
        Member::Constant(name, literal) => (name, Item::Const(literal)),
        Member::Function(function) => {
            let func = Func {
                name: function.name,
                package,
                params: function.parameters,
                result: function.result,
                non_concrete: function.non_concrete,
                raw: false,
                body: Body::Adapted(function),
            };
            (function.name, Item::Func(func))
        }
    }
}
