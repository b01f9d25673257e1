//! Compares the output for whole sources with that in `tests/cue/library` and `tests/cue/print`.

use pravo_archive::Archive;
use pravo_cue::builtin::StandardLibrary;
use pravo_cue::eval::Evaluator;
use pravo_cue::eval::package::PackageSource;
use pravo_cue::eval::validate::Config;
use pravo_cue::eval::value::{Data, Val};
use pravo_cue::eval::vertex::VId;
use pravo_cue::print::{Profile, Report, ReportStyle, print_value, sort_reports, write_reports};
use pravo_cue::syntax::format::Style;
use pravo_cue::syntax::parser::{Options, parse_file};
use std::path::Path;
use std::sync::Arc;

fn told(ev: &Evaluator, mut reports: Vec<Report>) -> String {
    sort_reports(&mut reports, &ev.sources);
    let style = ReportStyle {
        directory: Some("/dir"),
        group: None,
    };
    write_reports(&reports, &ev.sources, style)
}

/// Returns the root of a source, or what is wrong with it.
pub(super) fn evaluated(text: &str) -> Result<(Evaluator, VId), String> {
    let mut ev = Evaluator::new(Arc::new(StandardLibrary));
    let file = ev.sources.add("/dir/t.cue", text).expect("a short source");
    let parsed = parse_file(&ev.sources, file, &mut ev.names, &Options::default());
    if !parsed.errors.is_empty() {
        let reports = parsed.errors.iter().map(Report::of_syntax).collect();
        return Err(told(&ev, reports));
    }
    let added = ev.add_package(PackageSource {
        id: "_".into(),
        files: vec![Arc::new(parsed.tree)],
        ..PackageSource::default()
    });
    let root = match added {
        Ok(package) => ev.root(package),
        Err(messages) => return Err(told(&ev, ev.message_reports(&messages))),
    };
    ev.finalize(root);
    Ok((ev, root))
}

/// Returns what `eval` prints for a source, or its errors.
pub(super) fn shown(text: &str) -> String {
    let (mut ev, root) = match evaluated(text) {
        Ok(root) => root,
        Err(told) => return told,
    };
    if ev.error_of_value(root).is_some() {
        let config = Config {
            all: true,
            required: true,
            ..Config::default()
        };
        let error = ev.validate(root, config);
        if error.is_some() {
            return told(&ev, ev.reports_of(root, error));
        }
    }
    let style = Style {
        simplify: false,
        spaces: true,
    };
    let value = Val::bare(Data::Vertex(root));
    match print_value(&mut ev, value, &Profile::eval("_"), style) {
        Ok(text) => text,
        Err(error) => told(&ev, ev.reports(error)),
    }
}

fn check(folder: &str, at_least: usize) {
    let dir = Path::new(env!("CARGO_MANIFEST_DIR"))
        .join("../../tests/cue")
        .join(folder);
    let mut count = 0;
    for file in std::fs::read_dir(&dir).expect("the folder is there") {
        let file = file.expect("the folder can be read").path();
        if file.extension().is_none_or(|e| e != "txtar") {
            continue;
        }
        let mut archive = Archive::read(&file);
        let mut wrong = Vec::new();
        for pair in archive.sections.chunks_mut(2) {
            let [(name, source), (_, want)] = pair else {
                panic!("{} has an odd part", file.display());
            };
            count += 1;
            let got = shown(source);
            if got != *want {
                wrong.push(format!("{name}\nwant\n{want}got\n{got}\n"));
                *want = got;
            }
        }
        archive.settle(&wrong);
    }
    assert!(count >= at_least, "{count} cases are read");
}

#[test]
fn functions_answer_as_recorded() {
    check("library", 50);
}

#[test]
fn values_are_printed_as_recorded() {
    check("print", 10);
}
