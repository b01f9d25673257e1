//! Adds advice to load errors, such as running `pravo init` or using the right name.

use crate::generate::package_name;
use pravo_cue::print::Report;
use pravo_cue::syntax::source::Sources;

/// The messages for an imported package that does not exist.
const MISSING: [&str; 2] = [
    "cannot find package \"",
    "no dependency found for package \"",
];

/// Returns advice for the errors of a load, one line for each kind.
pub(super) fn of(reports: &[Report], sources: &Sources) -> Vec<String> {
    let mut lines: Vec<String> = Vec::new();
    let explain =
        |report: &Report| advice(&report.message).or_else(|| out_of_scope(report, sources));
    for line in reports.iter().filter_map(explain) {
        if !lines.contains(&line) {
            lines.push(line);
        }
    }
    lines
}

/// Names that Terraform users write out of habit, with advice for each.
const HABITS: [(&[&str], &str); 6] = [
    (
        &["var"],
        "a variable is a field with a tag, region: string @tag(region), and read by its name: region",
    ),
    (
        &["local", "locals"],
        "any field can be read by its name, without local",
    ),
    (
        &["data"],
        "a data source is read by the name of its field, as a resource is, without data and its type",
    ),
    (
        &["module"],
        "what a definition made is read by the name of its field, without module",
    ),
    (
        &["each", "count"],
        "a loop names what it goes through: for name, x in … {(name): …}",
    ),
    (
        &["path", "terraform"],
        "file names are relative to the root; what differs between environments comes from a tag",
    ),
];

/// Returns the name in the error about a reference that does not resolve.
fn unresolved(message: &str) -> Option<&str> {
    let rest = message.strip_prefix("reference \"")?;
    rest.strip_suffix("\" not found")
}

/// Explains a reference to a name that its file declares in another scope.
fn out_of_scope(report: &Report, sources: &Sources) -> Option<String> {
    let name = unresolved(&report.message)?;
    let text = sources.get(sources.file_of(report.primary)?).text();
    let label = format!("{name}:");
    let starts_word = |at: usize| text[..at].ends_with([' ', '\t', '\n', '{']);
    let is_declared = text.match_indices(&label).any(|(at, _)| starts_word(at));
    is_declared.then(|| {
        format!(
            "{name} is visible only inside the braces that declare it; refer to it by its path, or \
             declare it outside its loop or condition too: {name}: {{}}"
        )
    })
}

fn advice(message: &str) -> Option<String> {
    if let Some(name) = unresolved(message) {
        let (_, advice) = HABITS.iter().find(|(names, _)| names.contains(&name))?;
        return Some((*advice).to_owned());
    }
    if message.contains("there is no cue.mod/module.cue file") {
        return Some("run \"pravo init\" to make it".to_owned());
    }
    if message.contains("matched no packages") {
        let text =
            "the directory has no .cue file; -C DIR names the directory of the specification";
        return Some(text.to_owned());
    }
    let path = MISSING.iter().find_map(|start| {
        let (_, rest) = message.split_once(start)?;
        Some(rest.split_once('"')?.0)
    })?;
    let kind = path.strip_prefix("pravo.dev/")?.rsplit('/').next()?;
    let package = package_name(kind);
    if path.starts_with("pravo.dev/providers/") && !kind.contains(':') && package != kind {
        return Some(format!(
            "its package is called {package}: write \"{path}:{package}\""
        ));
    }
    Some("run \"pravo init\" to generate it".to_owned())
}

#[cfg(test)]
mod tests {
    use super::advice;

    #[test]
    fn what_is_missing_is_made_or_has_another_name() {
        for (message, want) in [
            (
                r#"import failed: cannot find package "pravo.dev/providers/a/b": gone"#,
                Some("run \"pravo init\" to generate it"),
            ),
            (
                r#"import failed: cannot find package "pravo.dev/providers/hashicorp/null": x"#,
                Some(
                    "its package is called null_: write \"pravo.dev/providers/hashicorp/null:null_\"",
                ),
            ),
            (
                r#"no dependency found for package "pravo.dev/providers/acme/google-beta""#,
                Some(
                    "its package is called google_beta: write \
                     \"pravo.dev/providers/acme/google-beta:google_beta\"",
                ),
            ),
            (
                r#"cannot find package "pravo.dev/providers/hashicorp/null:null_""#,
                Some("run \"pravo init\" to generate it"),
            ),
            (r#"cannot find package "example.com/x""#, None),
            (
                r#"reference "local" not found"#,
                Some("any field can be read by its name, without local"),
            ),
            (r#"reference "vpc" not found"#, None),
        ] {
            assert_eq!(advice(message).as_deref(), want, "{message}");
        }
    }
}
