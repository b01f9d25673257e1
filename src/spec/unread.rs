//! Refuses a root with a file that is plainly meant for pravo, under a name that it does not read.
//!
//! A plan would destroy the resources of such a file, or go on without its policies and settings.
//! The words of a file mostly tell. Otherwise the root is evaluated with and without it.

use crate::terraform::{CUE_FILE, SETTINGS_FILE};
use crate::{LoadOptions, SpecErrors, Specification, decode};
use pravo_model::diagnostic::tokens::{Kind, tokens};
use pravo_model::{Diagnostic, Syntax};

/// The words with which a field declares something for pravo, in a folder and in a root in CUE.
const OF_FOLDER: [&str; 2] = ["#Policy", "$settings"];
const OF_CUE: [&str; 5] = ["#Resource", "#Data", "#Module", "#Output", "$lifecycle"];

/// What the words of a file say about it.
#[derive(Debug, PartialEq)]
enum Reading {
    Harmless,
    Declares,
    /// It has visible fields, which a definition or a pattern may turn into resources.
    MayDeclare,
}

/// Fails if a root has resources, policies or settings in a file that is not read.
///
/// # Errors
/// Names each such file, with the way to have it read.
pub fn refuse_unread_files(options: &LoadOptions, syntax: Syntax) -> Result<(), SpecErrors> {
    // Whatever loads the root reports a directory that can't be read.
    let files = &options.files;
    let mut names = files.names(&options.root).unwrap_or_default();
    names.sort();

    let mut errors = Vec::new();
    for name in names {
        let path = options.root.join(&name);
        let Some(advice) = advice_for(&name, syntax) else {
            continue;
        };

        // `-policy` may name a file of the root.
        if files.has_read(&path) || path.is_dir() {
            continue;
        }
        let summary = match files.live().read(&path) {
            Ok(bytes) if !has_declarations(options, &name, &bytes, syntax) => continue,
            Ok(_) => format!("{name} would have no effect, because no file of that name is read"),
            Err(error) => format!("cannot read {name}: {error}"),
        };
        let help = format!("{advice}; if it is not meant for this root, move it elsewhere");
        errors.push(Diagnostic::error(summary).with_help(help));
    }
    SpecErrors::from(errors).into_result()
}

fn has_declarations(options: &LoadOptions, name: &str, bytes: &[u8], syntax: Syntax) -> bool {
    match reading_of(name, &decode(bytes).text, syntax) {
        Reading::Harmless => false,
        Reading::Declares => true,
        Reading::MayDeclare => adds_declarations(options, bytes),
    }
}

/// Returns true if the root declares more when a text is one of its sources. A text that does not
/// evaluate with the root is no part of it.
fn adds_declarations(options: &LoadOptions, bytes: &[u8]) -> bool {
    let mut options = options.clone();
    options.environment = options.environment.without_outputs();
    options.files = options.files.live().frozen();
    let count = |options: &LoadOptions| {
        let root = Specification::load(options).ok()?;
        let declared = root.summary();
        Some(
            declared.nodes.len()
                + declared.outputs.len()
                + declared.rules.len()
                + declared.open.len(),
        )
    };

    let without = count(&options);
    options
        .files
        .note_written(&options.root.join("unread file.cue"), bytes);
    without.is_some() && count(&options) > without
}

/// Says what to do with a file whose name is like one that pravo reads. Returns `None` for a file
/// that is read, and for one that is nothing like it.
fn advice_for(name: &str, syntax: Syntax) -> Option<String> {
    match syntax {
        Syntax::Terraform if name == SETTINGS_FILE || name == CUE_FILE => None,
        Syntax::Terraform if is_like(name, SETTINGS_FILE) => {
            Some(format!("write the settings in {SETTINGS_FILE}"))
        }
        Syntax::Terraform => is_unread_cue(name).then(|| format!("write it in {CUE_FILE}")),
        Syntax::Cue if name == CUE_FILE || is_like(name, SETTINGS_FILE) => Some(
            "only a Terraform folder reads it, which has .tf files and no other .cue file; in CUE, \
             write $settings and policies in any source file"
                .to_owned(),
        ),
        Syntax::Cue => is_unread_cue(name).then(|| {
            "give it a name that ends in .cue, but not in _test.cue or _tool.cue, and that begins \
             with a letter"
                .to_owned()
        }),
    }
}

/// Returns true if a name differs from another only as people and their editors get it wrong.
fn is_like(name: &str, wanted: &str) -> bool {
    let lower = name.to_lowercase();
    let bare = lower.trim_start_matches(['.', '_']);
    bare.trim_end_matches(".txt").trim_end_matches(".json") == wanted
}

/// Editors leave copies whose names begin with a dot, so those do not count.
fn is_unread_cue(name: &str) -> bool {
    let is_skipped = name.starts_with('_') && name.ends_with(".cue")
        || name.ends_with("_test.cue")
        || name.ends_with("_tool.cue");
    let is_misnamed = pravo_cue_load::is_misnamed(name.trim_start_matches('_'));
    (is_skipped || is_misnamed) && !name.starts_with('.') || name == ".pravo.cue"
}

fn reading_of(name: &str, text: &str, syntax: Syntax) -> Reading {
    if is_like(name, SETTINGS_FILE) && !text.trim().is_empty() {
        return Reading::Declares;
    }

    let mut fields = top_level_words(text);
    if name.ends_with("_test.cue") && fields.iter().any(|it| it.contains(&crate::suite::TESTS)) {
        return Reading::Harmless;
    }

    let has_package = fields.iter().any(|it| it[0] == "package");
    let is_visible = |label: &str| {
        let is_task = label == "command" && name.ends_with("_tool.cue");
        !label.starts_with(['#', '_']) && !["package", "import", "let"].contains(&label) && !is_task
    };
    fields.retain(|it| is_visible(it[0]));

    let is_cue = syntax == Syntax::Cue;
    let declares = |word: &&str| OF_FOLDER.contains(word) || is_cue && OF_CUE.contains(word);
    if fields.iter().flatten().any(declares) {
        Reading::Declares
    } else if is_cue && has_package && !fields.is_empty() {
        Reading::MayDeclare
    } else {
        Reading::Harmless
    }
}

/// Returns the names and strings of each declaration at the top of a file. None is empty.
fn top_level_words(text: &str) -> Vec<Vec<&str>> {
    let mut declarations = vec![Vec::new()];
    let mut depth = 0_usize;
    for token in tokens(text) {
        match (token.kind, token.text) {
            (Kind::Sign, "{" | "[" | "(") => depth += 1,
            (Kind::Sign, "}" | "]" | ")") => depth = depth.saturating_sub(1),
            (Kind::LineEnd, _) if depth == 0 => declarations.push(Vec::new()),
            (Kind::Word | Kind::String, word) => {
                declarations
                    .last_mut()
                    .into_iter()
                    .for_each(|it| it.push(word));
            }
            _ => {}
        }
    }
    declarations.retain(|words| !words.is_empty());
    declarations
}

#[cfg(test)]
mod tests {
    use super::*;

    fn is_refused(name: &str, text: &str, syntax: Syntax) -> bool {
        advice_for(name, syntax).is_some() && reading_of(name, text, syntax) == Reading::Declares
    }

    #[test]
    fn a_root_in_cue_refuses_only_files_with_declarations() {
        let resource = "package m\n\ndb: $local.#Resource.local_file & {\n\tcontent: \"\"\n}\n";
        let cases = [
            ("load_test.cue", resource, true),
            ("admin_tool.cue", resource, true),
            ("_db.cue", resource, true),
            ("db.cue.txt", resource, true),
            ("a_test.cue", "for n in [1] {$tests: a: #Output}", false),
            ("_guard.cue", "db: $lifecycle: prevent_destroy: true", true),
            ("pravo.hcl", "state { path = \"x\" }", true),
            ("db.cue", resource, false),
            ("db.cue.bak", resource, false),
            ("._db.cue", resource, false),
            ("a_test.cue", "site: #Site\n$tests: a: pravo.#Test", false),
            ("a_test.cue", "#Case: #Site\n_site: #Site", false),
            ("a_tool.cue", "command: a: {\n\tb: $after: c\n}", false),
            ("_raw.cue", r##""a": #"b."c""#"##, false),
            ("_map.cue", "\"aws_vpc.this[0]\": \"net.main\" // #1", false),
        ];
        for (name, text, expected) in cases {
            assert_eq!(is_refused(name, text, Syntax::Cue), expected, "{name}");
        }
    }

    #[test]
    fn a_folder_refuses_only_policies_and_settings() {
        let policy = "import \"pravo.dev/pravo\"\n\nkeep: pravo.#Policy & {rule: {}}\n";
        let cases = [
            ("_policies.cue", policy, true),
            ("_Pravo.cue", policy, true),
            ("_pravo.cue.txt", "$settings: refresh: \"1h\"", true),
            ("_pravo.hcl", "minimal_refresh = true", true),
            ("_pravo.cue", policy, false),
            ("pravo.hcl", "minimal_refresh = true", false),
            ("_pravo_test.cue", "$tests: a: pravo.#Test", false),
            ("_schema.cue", "port: #Port\n#Port: int", false),
            ("_common.hcl", "locals {}", false),
        ];
        for (name, text, expected) in cases {
            assert_eq!(
                is_refused(name, text, Syntax::Terraform),
                expected,
                "{name}"
            );
        }
    }
}
