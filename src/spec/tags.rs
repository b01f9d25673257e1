//! Finds the tags that the text of a root declares, even if that text does not load.

use crate::settings::words;
use std::collections::BTreeSet;

/// The tags that `-t` may give to a root.
#[derive(Default)]
pub struct DeclaredTags {
    /// The tags that take a value.
    valued: BTreeSet<String>,
    /// The tags that stand alone: short forms, and the conditions of `@if`.
    bare: BTreeSet<String>,
}

impl DeclaredTags {
    /// Returns true if a tag is declared. It is given as for `-t`.
    pub fn contains(&self, tag: &str) -> bool {
        match tag.split_once('=') {
            Some((name, _)) => self.valued.contains(name),
            None => self.bare.contains(tag),
        }
    }

    /// Returns true if no tag is declared.
    pub fn is_empty(&self) -> bool {
        self.valued.is_empty() && self.bare.is_empty()
    }

    /// Returns each tag as a flag, such as `-t env=VALUE`.
    pub fn flags(&self) -> Vec<String> {
        let valued = self.valued.iter().map(|name| format!("-t {name}=VALUE"));
        let bare = self.bare.iter().map(|name| format!("-t {name}"));
        valued.chain(bare).collect()
    }

    /// Adds the tags of a file of the root's own package. Its text has no comments.
    pub(crate) fn add_file(&mut self, code: &str) {
        for line in lines_after("@tag(", code) {
            let arguments = line.split(')').next().unwrap_or_default();
            let mut arguments = arguments.split(',').map(|it| it.replace([' ', '"'], ""));
            self.valued.extend(arguments.next());

            for argument in arguments {
                let forms = argument.strip_prefix("short=").into_iter();
                self.bare
                    .extend(forms.flat_map(|it| it.split('|')).map(str::to_owned));
            }
        }
        self.add_conditions(code);
    }

    /// Adds only the conditions of a file. Those count in every package of the root's module.
    pub(crate) fn add_conditions(&mut self, code: &str) {
        for condition in lines_after("@if(", code) {
            self.bare.extend(words(condition).map(str::to_owned));
        }
    }
}

/// Returns the rest of the line after each use of an attribute.
fn lines_after<'a>(attribute: &'a str, code: &'a str) -> impl Iterator<Item = &'a str> {
    let uses = code.split(attribute).skip(1);
    uses.filter_map(|it| it.lines().next())
}
