//! Finds `prevent_destroy` and `destroy: false` in text that can't be evaluated.

use super::CachedConfig;
use crate::Specification;
use pravo_cue_load::{Disk, Question, decode};
use std::path::Path;

/// A protection whose resource is not known.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UnreadProtection {
    /// Its file and line.
    pub place: String,
    /// True if the specification has errors, so it may belong to any resource. Otherwise it may
    /// belong to one in an open container.
    pub is_broken: bool,
}

pub(super) fn find(root: &CachedConfig) -> Option<UnreadProtection> {
    // The `lifecycle` of a Terraform block is known even if its instances are not.
    if root.options.terraform.is_some() || !root.is_part && root.open_containers().is_empty() {
        return None;
    }
    // These two calls only show which files are read. A load ends at the first syntax error.
    let (disk, directory) = (root.options.disk().watching(), &root.options.root);
    let directory = std::path::absolute(directory).unwrap_or_else(|_| directory.clone());
    root.options.imports(&disk);
    drop(Specification::load_from(&disk, &root.options));
    let place = match disk.seen() {
        Some(seen) => seen.keys().find_map(|question| match question {
            Question::Bytes(path) => path_in(&disk, &directory, path.as_ref()),
            _ => None,
        })?,
        None => "a file that is being edited".to_owned(),
    };
    Some(UnreadProtection {
        place,
        is_broken: root.is_part,
    })
}

fn path_in(disk: &Disk, root: &Path, path: &Path) -> Option<String> {
    if path
        .ancestors()
        .any(|directory| directory.ends_with("cue.mod/gen"))
    {
        return None;
    }
    let text = decode(disk.bytes(path).ok()?).text;
    let line = text.lines().position(protects)? + 1;
    let shown = path.strip_prefix(root).unwrap_or(path).display();
    Some(format!("{shown}:{line}"))
}

/// Returns true if a line gives `prevent_destroy` any value but `false`, or `destroy` any but
/// `true`. The error may be a misspelt name, so the start of the longer one is enough.
fn protects(line: &str) -> bool {
    let line = line.trim_start();
    let is_in_name = |c: char| c.is_alphanumeric() || c == '_';
    let is_protection = |(colon, _): (usize, &str)| {
        let label = line[..colon].trim_end_matches([' ', '"']);
        let name = label.rsplit(|c| !is_in_name(c)).next().unwrap_or_default();
        let value = line[colon + 1..].split([',', '}', '/']).next();
        match name.replace('_', "").to_lowercase().as_str() {
            "destroy" => value.map(str::trim) != Some("true"),
            name => name.starts_with("preventde") && value.map(str::trim) != Some("false"),
        }
    };
    !line.starts_with("//") && line.match_indices(':').any(is_protection)
}

#[cfg(test)]
mod tests {
    use super::protects;

    #[test]
    fn a_line_protects_unless_it_plainly_says_the_opposite() {
        for line in [
            "a: #F & {$lifecycle: prevent_destroy: true}",
            "\tprevent_destroy: env == \"prod\"",
            "prevent_destroy: false || locked",
            "\"destroy\": false,",
            "$lifecycle: prevent_destory: true",
            "url: \"http://x\", $lifecycle: {destroy: false}",
        ] {
            assert!(protects(line), "{line}");
        }
        for line in [
            "$lifecycle: {prevent_destroy: false, destroy: true} // lifted",
            "  // prevent_destroy: true",
            "force_destroy: false, create_before_destroy: false",
            "prevent_destroy?: bool",
        ] {
            assert!(!protects(line), "{line}");
        }
    }
}
