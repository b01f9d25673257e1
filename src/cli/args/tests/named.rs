//! Tests that every command named in a message, help text or page exists.

use super::take_words;
use std::fs;
use std::path::{Path, PathBuf};

/// The prefixes before `pravo` that mark the start of a command, in text and in source.
const BEFORE: [&str; 9] = [
    "\\\"", "`", "$ ", "\\n  ", "    ", "run ", "run: ", "with ", "use ",
];

fn sources() -> Vec<PathBuf> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
    let mut found = vec![root.join("README.md")];
    let mut folders: Vec<PathBuf> = ["src", "actors", "docs"].map(|f| root.join(f)).into();
    while let Some(folder) = folders.pop() {
        for entry in fs::read_dir(folder).unwrap() {
            let path = entry.unwrap().path();
            let name = path.file_name().unwrap().to_string_lossy().into_owned();
            if path.is_dir() && !matches!(name.as_str(), "tests" | "testing" | "target") {
                folders.push(path);
            } else if name.ends_with(".md") || name.ends_with(".rs") && name != "tests.rs" {
                found.push(path);
            }
        }
    }
    found
}

/// The text of a page or of a source file without its comments and with broken literals joined.
fn text(path: &Path) -> String {
    let text = fs::read_to_string(path).unwrap();
    if path.extension().is_some_and(|e| e == "md") {
        return text;
    }
    let mut joined = String::new();
    let mut continued = false;
    for line in text
        .lines()
        .filter(|line| !line.trim_start().starts_with("//"))
    {
        let line = if continued { line.trim_start() } else { line };
        continued = line.ends_with('\\');
        joined.push_str(line.trim_end_matches('\\'));
        if !continued {
            joined.push('\n');
        }
    }
    joined
}

/// The commands that a text names, without the name of the program.
fn named(text: &str) -> Vec<String> {
    let mut found = Vec::new();
    for (at, _) in text.match_indices("pravo ") {
        let (before, rest) = (&text[..at], &text[at + "pravo ".len()..]);
        if !BEFORE.iter().any(|mark| before.ends_with(mark)) {
            continue;
        }
        let ends = [
            "\\\"", "`", "\\n", "\n", "\"", ";", " |", " &&", " #", " > ", ", ",
        ];
        let end = ends.iter().filter_map(|end| rest.find(end)).min();
        found.push(rest[..end.unwrap_or(rest.len())].to_owned());
    }

    // A suggested command is written without the name of the program.
    for call in [
        "commands.quote(",
        "commands().quote(",
        "quote_command(",
        "graph.command(",
        "context.command(",
        "self.command(",
    ] {
        for (at, _) in text.match_indices(call) {
            let rest = text[at + call.len()..].trim_start_matches("&format!(");
            let literal = rest.trim_start().strip_prefix('"');
            found.extend(
                literal
                    .and_then(|it| it.split('"').next())
                    .map(str::to_owned),
            );
        }
    }
    found
}

/// Splits as a shell does, as far as single quotes go.
fn words(line: &str) -> Vec<String> {
    let mut words = Vec::new();
    for (index, part) in line.split('\'').enumerate() {
        match index % 2 {
            0 => words.extend(part.split_whitespace().map(str::to_owned)),
            _ => words.push(part.to_owned()),
        }
    }
    words
}

/// Returns a command line as it is, and for a Terraform folder, which has further commands.
fn in_both_languages(words: &[String]) -> [Vec<String>; 2] {
    let folder = concat!(
        "-C=",
        env!("CARGO_MANIFEST_DIR"),
        "/../terraform/tests/sample"
    );
    [words.to_vec(), [&[folder.to_owned()], words].concat()]
}

#[test]
fn every_command_that_is_named_exists() {
    let mut count = 0;
    let mut faults = Vec::new();
    for path in sources() {
        for line in named(&text(&path)) {
            let words = words(&line);
            let Some(first) = words
                .first()
                .filter(|w| w.starts_with(|c: char| c.is_ascii_lowercase() || c == '-'))
            else {
                continue;
            };
            // A sentence may go on behind a command that stands in it without quotes.
            let taken = (1..=words.len())
                .rev()
                .flat_map(|length| in_both_languages(&words[..length]))
                .any(|words| match take_words(&words) {
                    Ok(_) => true,
                    Err(text) => text.starts_with("help: ") || text.contains(" needs "),
                });
            count += 1;
            if !taken {
                faults.push(format!("{}: pravo {line} ({first})", path.display()));
            }
        }
    }
    assert!(count > 40, "{count}");
    assert!(faults.is_empty(), "\n{}", faults.join("\n"));
}
