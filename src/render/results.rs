//! Renders the results of `pravo test`: as text, as OpenTofu's messages, as JUnit and as lcov.

use crate::diagnostic::{ReadSource, for_terminal, quoted_lines};
use crate::paint::Paint;
use crate::text::counted;
use pravo_model::results::{Cleanup, Coverage, FileResult, PointKind, Report, RunResult, Status};
use pravo_model::{Diagnostic, Severity};
use quick_xml::escape::escape;
use serde_json::{Value, json};
use std::collections::BTreeMap;

/// The maximum number of errors of one run that a JUnit report shows with their source.
const MAX_EXCERPTS: usize = 10;

/// Returns the word for an outcome in text, where an error is a failure too.
fn word(status: Status) -> &'static str {
    status.min(Status::Fail).as_str()
}

/// Returns the message that lists the files and their runs. Each `@message` is the line for people.
pub fn found(files: &BTreeMap<String, Vec<String>>) -> Value {
    let runs = counted(files.values().map(Vec::len).sum(), "run block");
    message(
        "test_abstract",
        &format!("Found {} and {runs}", counted(files.len(), "file")),
        json!(files),
    )
}

/// Returns the message for the end of a run.
pub fn run(path: &str, run: &RunResult) -> Value {
    let body = json!({"path": path, "run": run.name, "status": run.status.as_str()});
    message(
        "test_run",
        &format!("  run {:?}... {}", run.name, word(run.status)),
        body,
    )
}

/// Returns the `snippet` of a run's diagnostic, which has the text of its assertion.
pub fn snippet(mistake: &Diagnostic, read: &ReadSource<'_>) -> Option<Value> {
    let (code, span) = quoted_lines(mistake, read)?;
    Some(json!({
        "context": null,
        "code": code,
        "start_line": mistake.labels().first()?.start.line,
        "highlight_start_offset": span.start,
        "highlight_end_offset": span.end,
        "values": [],
    }))
}

/// Returns the message for the end of a file.
pub fn file(file: &FileResult) -> Value {
    let body = json!({"path": file.path, "status": file.status().as_str()});
    message(
        "test_file",
        &format!("{}... {}", file.path, word(file.status())),
        body,
    )
}

/// Returns the message about the objects that a cleanup has left, if there are any.
pub fn left(cleanup: &Cleanup) -> Option<Value> {
    let resources = Value::from_iter(cleanup.left.iter().map(|it| json!({"instance": it})));
    let text = format!(
        "The cleanup has left these objects:\n  - {}",
        cleanup.left.join("\n  - ")
    );
    (!cleanup.left.is_empty()).then(|| {
        message(
            "test_cleanup",
            &text,
            json!({"failed_resources": resources}),
        )
    })
}

/// Returns the last message.
pub fn summary(report: &Report) -> Value {
    let [passed, failed, errored, skipped] =
        [Status::Pass, Status::Fail, Status::Error, Status::Skip].map(|it| report.count(it));
    let heading = match report.status() {
        _ if report.is_interrupted => "Interrupted!",
        Status::Pass => "Success!",
        _ => "Failure!",
    };

    let mut text = format!("{heading} {passed} passed, {} failed", failed + errored);
    if skipped > 0 {
        text += &format!(", {skipped} skipped");
    }
    let status = report.status().as_str();
    let body = json!({"status": status, "passed": passed, "failed": failed, "errored": errored, "skipped": skipped});
    message("test_summary", &format!("{text}."), body)
}

/// Returns the message that lists what no test has exercised.
pub fn coverage(coverage: &Coverage) -> Value {
    let mut lines = String::new();
    let mut missed = Vec::new();
    for (point, _) in coverage
        .0
        .iter()
        .filter(|(_, is_exercised)| !**is_exercised)
    {
        let name = &point.name;
        let text = match point.kind {
            PointKind::Block => format!("{name} had no instance"),
            PointKind::Condition => format!("a condition of {name} never failed"),
            PointKind::Policy => format!("the policy {name} never refused a plan"),
        };
        lines += &format!("\n  {}: {text}", point.position);
        missed.push(json!({"position": point.position, "summary": text}));
    }

    let total = coverage.0.len();
    let text = format!(
        "Coverage: {} of {total} blocks, conditions and policies.{lines}",
        total - missed.len()
    );
    message(
        "test_coverage",
        &text,
        json!({"total": total, "missed": missed}),
    )
}

fn message(kind: &str, text: &str, body: Value) -> Value {
    let mut message = json!({"@message": text, "type": kind});
    message[kind] = body;
    message
}

/// Returns the coverage in the format of lcov, with the first line of each point.
pub fn lcov(coverage: &Coverage) -> String {
    let mut files = BTreeMap::<&str, BTreeMap<u32, bool>>::new();
    for (point, is_exercised) in &coverage.0 {
        let lines = files
            .entry(point.position.file.trim_start_matches("./"))
            .or_default();
        *lines.entry(point.position.line).or_insert(true) &= is_exercised;
    }

    let mut text = String::new();
    for (file, lines) in files {
        text += &format!("SF:{file}\n");
        for (line, is_exercised) in &lines {
            text += &format!("DA:{line},{}\n", u8::from(*is_exercised));
        }
        let exercised = lines.values().filter(|it| **it).count();
        text += &format!("LF:{}\nLH:{exercised}\nend_of_record\n", lines.len());
    }
    text
}

/// Returns a report with one suite for each file and one case for each run. A failed cleanup is a
/// further case.
pub fn junit(report: &Report, read: &ReadSource<'_>) -> String {
    let mut xml = "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<testsuites>\n".to_owned();
    for file in &report.files {
        let mut file = file.clone();
        if file.cleanup.has_failed() {
            let mut cleanup = RunResult::skipped("(cleanup)");
            cleanup.add(Status::Error, file.cleanup.diagnostics.clone());
            file.runs.push(cleanup);
        }

        let path = escaped(&file.path);
        let [failures, errors, skipped] =
            [Status::Fail, Status::Error, Status::Skip].map(|it| file.count(it));
        xml += &format!(
            "  <testsuite name=\"{path}\" tests=\"{}\" skipped=\"{skipped}\" failures=\"{failures}\" errors=\"{errors}\">\n",
            file.runs.len()
        );
        for run in &file.runs {
            xml += &format!(
                "    <testcase name=\"{}\" classname=\"{path}\" time=\"{:.3}\">{}</testcase>\n",
                escaped(&run.name),
                run.took.as_secs_f64(),
                outcome(run, read)
            );
        }
        xml += "  </testsuite>\n";
    }
    xml + "</testsuites>\n"
}

fn outcome(run: &RunResult, read: &ReadSource<'_>) -> String {
    let element = match run.status {
        Status::Pass => return String::new(),
        Status::Skip => return "<skipped/>".to_owned(),
        Status::Fail => "failure",
        _ => "error",
    };

    let errors: Vec<&Diagnostic> = run
        .diagnostics
        .iter()
        .filter(|it| it.severity == Severity::Error)
        .collect();
    let summary = errors.first().map_or("", |it| &it.summary);

    // Each excerpt needs a scan of its file, so only the first errors of a run get one.
    let texts = Vec::from_iter(errors.iter().enumerate().map(|(index, error)| {
        let read = |file: &str| (index < MAX_EXCERPTS).then(|| read(file)).flatten();
        for_terminal(error, Paint::default(), &read)
    }));
    format!(
        "<{element} message=\"{}\">{}</{element}>",
        escaped(summary),
        escaped(&texts.join("\n"))
    )
}

/// Escapes text, and replaces the characters that XML can't hold.
fn escaped(text: &str) -> String {
    let is_forbidden = |it: char| {
        it.is_control() && !matches!(it, '\n' | '\t') || matches!(it, '\u{fffe}' | '\u{ffff}')
    };
    escape(text.replace(is_forbidden, "\u{fffd}")).into_owned()
}
