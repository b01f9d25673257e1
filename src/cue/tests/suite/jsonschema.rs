//! Documents and the files of CUE that they come to: `tests/cue/schemas.txtar`.

use pravo_archive::Archive;
use pravo_cue::builtin::StandardLibrary;
use pravo_cue::decode::jsonschema::{kind_of, read};
use pravo_cue::eval::Evaluator;
use pravo_cue::eval::package::PackageSource;
use pravo_cue::eval::value::{Data, Val};
use pravo_cue::print::{Profile, print_value};
use pravo_cue::syntax::format::Style;
use pravo_cue::syntax::parser::{Options, parse_data};
use std::sync::Arc;

/// Returns what `cue def` prints for a document, or its errors.
fn described(text: &str) -> String {
    let mut ev = Evaluator::new(Arc::new(StandardLibrary));
    let file = ev.sources.add("schema.json", text).unwrap();
    let mut document = parse_data(&ev.sources, file, &mut ev.names, &Options::default()).tree;
    document.enter_keys();
    let Some(kind) = kind_of(&document, &ev.names) else {
        return "data\n".to_owned();
    };
    let tree = match read(&document, &mut ev.names, kind) {
        Ok(tree) => tree,
        Err(errors) => {
            let lines = errors.iter().map(|e| {
                let place = ev.sources.locate(e.pos).unwrap();
                format!("{}:{}: {}\n", place.line, place.column, e.text)
            });
            return lines.collect();
        }
    };
    let package = ev.add_package(PackageSource {
        id: "_".to_owned(),
        files: vec![Arc::new(tree)],
        ..PackageSource::default()
    });
    let root = match package {
        Ok(package) => ev.root(package),
        Err(messages) => {
            let reports = ev.message_reports(&messages);
            return reports.iter().map(|r| r.headline() + "\n").collect();
        }
    };
    ev.finalize(root);
    let style = Style {
        simplify: true,
        spaces: false,
    };
    let value = Val::bare(Data::Vertex(root));
    let text = print_value(&mut ev, value, &Profile::def("_"), style);
    text.unwrap().trim_end().to_owned() + "\n"
}

#[test]
fn documents_come_to_the_files_they_describe() {
    let tests = concat!(env!("CARGO_MANIFEST_DIR"), "/../../tests/cue/schemas.txtar");
    let mut archive = Archive::read(tests);
    let (mut wrong, mut got) = (Vec::new(), String::new());
    for (name, text) in &mut archive.sections {
        if !name.ends_with(".want") {
            got = described(text);
        } else if got != *text {
            wrong.push(format!("{name}:\n{got}"));
            text.clone_from(&got);
        }
    }
    archive.settle(&wrong);
}
