//! Each wrong value gets one block, at the position where it was written.

use pravo_cue::builtin::StandardLibrary;
use pravo_cue::eval::Evaluator;
use pravo_cue::eval::package::PackageSource;
use pravo_cue::eval::validate::Config;
use pravo_cue::print::{ReportStyle, write_brief, write_reports};
use pravo_cue::syntax::parser::{Options, parse_file};
use std::sync::Arc;

const GENERATED: &str = "package p
#Net: {
	length?: number | null
	prefix?: string | null
	kind?:   \"a\" | \"b\" | \"c\" | \"d\" | \"e\"
	port?:   >1024
}
";

const OWN: &str = "package p
#App: {name: string, size: *2 | int, net: #Net & {prefix: name, length: size}}
app: #App & {name: 5, size: \"x\"}
one: #Net & {length: \"a\"}
two: #Net & {lenght: 2}
three: #Net & {kind: \"f\"}
four: #Net & {port: 80}
five: 1 + \"a\"
";

#[test]
fn one_block_for_each_wrong_value() {
    let mut ev = Evaluator::new(Arc::new(StandardLibrary));
    let mut source = PackageSource {
        id: ":p".into(),
        ..PackageSource::default()
    };
    for (name, text) in [("/dir/gen/net.cue", GENERATED), ("/dir/own.cue", OWN)] {
        let file = ev.sources.add(name, text).expect("a short source");
        let parsed = parse_file(&ev.sources, file, &mut ev.names, &Options::default());
        assert!(parsed.errors.is_empty());
        source.files.push(Arc::new(parsed.tree));
    }
    let package = ev.add_package(source).expect("all names are known");
    let root = ev.root(package);
    ev.finalize(root);
    let config = Config {
        all: true,
        ..Config::default()
    };
    let error = ev.validate(root, config);
    let style = ReportStyle {
        directory: Some("/dir"),
        group: None,
    };
    let reports = ev.reports(error);
    let is_own = |file: &str| !file.contains("/gen/");
    let (text, hidden) = write_brief(&reports, &ev.sources, style, is_own);
    let want = "\
app.name: conflicting values 5 and string (mismatched types int and string):
    ./own.cue:3:20
    ./own.cue:2:14
    ./own.cue:3:6
app.size: conflicting values \"x\" and 2 (mismatched types string and int)
app.size: conflicting values \"x\" and int (mismatched types string and int):
    ./own.cue:3:29
    ./own.cue:2:29
    ./own.cue:3:6
one.length: conflicting values \"a\" and null (mismatched types string and null)
one.length: conflicting values \"a\" and number (mismatched types string and number):
    ./own.cue:4:22
    ./own.cue:4:6
three.kind: conflicting values \"a\" and \"f\"
three.kind: conflicting values \"b\" and \"f\"
three.kind: conflicting values \"c\" and \"f\"
(and 2 more alternatives):
    ./own.cue:6:22
    ./own.cue:6:8
two.lenght: field not allowed:
    ./own.cue:5:14
four.port: invalid value 80 (out of bound >1024):
    ./own.cue:7:21
five: invalid operands 1 and \"a\" to '+' (type int and string):
    ./own.cue:8:7
    ./own.cue:8:11
";
    let full = write_reports(&reports, &ev.sources, style);
    assert_eq!(text, want, "{full}");
    assert_eq!(hidden, full.lines().count() - text.lines().count());
}
