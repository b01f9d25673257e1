//! Compares generated packages with golden files that the real `cue` accepts.

use super::*;
use crate::testing::schema;
use pravo_archive::Archive;

/// Each is `NAME.json`, a schema as the peers print it, beside `NAME.txtar`, the texts it gives.
const CASES: [&str; 9] = [
    "archive",
    "demo",
    "http",
    "kubernetes-functions",
    "local",
    "null",
    "random",
    "time",
    "tls",
];

fn generated(name: &str) -> Vec<GeneratedFile> {
    let (source, schema) = schema(name);
    generate(&source, Some("1.2.3"), &schema).unwrap()
}

/// After regenerating the golden files, check them with the real `cue` before committing.
#[test]
fn packages_are_the_golden_ones() {
    for name in CASES {
        let directory = crate::testing::directory().join("generate");
        let mut golden = Archive::read(directory.join(name).with_extension("txtar"));
        let mut files = generated(name);
        files.pop().unwrap();
        let files = files.into_iter().map(|file| {
            let name = file.path.rsplit('/').next().unwrap();
            (name.to_owned(), String::from_utf8(file.bytes).unwrap())
        });
        let files: Vec<_> = files.collect();
        let wrong = (golden.sections != files).then(|| format!("{name}: {files:#?}"));
        golden.sections = files;
        golden.settle(wrong.as_slice());
    }
}

#[test]
fn a_stored_schema_reads_back() {
    for name in CASES {
        let (source, schema) = schema(name);
        let file = generated(name).pop().unwrap();
        assert_eq!(
            file.path,
            schema_path(std::path::Path::new(super::DIRECTORY), &source).unwrap()
        );
        let stored = read_schema(&file.bytes).unwrap();
        assert_eq!(stored.source, source);
        assert_eq!(stored.version.as_deref(), Some("1.2.3"));
        assert_eq!(stored.schema, schema);
    }
}

#[test]
fn a_schema_of_a_newer_form_is_refused() {
    let error = read_schema(br#"{"format": 2, "schema": 7}"#).unwrap_err();
    assert!(error.contains("format 2"), "{error}");
    assert!(
        read_schema(b"{")
            .unwrap_err()
            .contains("not a provider schema")
    );
}

#[test]
fn import_paths_lead_to_sources_and_back() {
    for (source, path) in [
        (
            "registry.opentofu.org/hashicorp/null",
            "pravo.dev/providers/hashicorp/null",
        ),
        (
            "registry.example.com/acme/demo",
            "pravo.dev/providers/registry.example.com/acme/demo",
        ),
    ] {
        assert_eq!(import_path(source).as_deref(), Ok(path));
        assert_eq!(source_of_import(path).as_deref(), Some(source));
    }
    let qualified = "pravo.dev/providers/hashicorp/null:null_";
    let source = "registry.opentofu.org/hashicorp/null";
    assert_eq!(source_of_import(qualified).as_deref(), Some(source));
    for path in [
        "pravo.dev/pravo",
        "strings",
        "pravo.dev/providers/null",
        "pravo.dev/providers/../x/y",
    ] {
        assert_eq!(source_of_import(path), None, "{path}");
    }
    for source in ["null", "a/b", "h/../t", "h/n/", "h/n/t/x", "h:x/n/t"] {
        assert!(import_path(source).is_err(), "{source}");
    }

    // A Terraform folder may name a registry with a port, and keeps its schemas under this path.
    assert_eq!(
        import_path("h:1/n/t").unwrap(),
        "pravo.dev/providers/h:1/n/t"
    );
}

#[test]
fn package_clauses_are_usable_names() {
    for (kind, name) in [
        ("random", "random"),
        ("google-beta", "google_beta"),
        ("null", "null_"),
        ("time", "time"),
        ("in", "in_"),
        ("1password", "p1password"),
    ] {
        assert_eq!(package_name(kind), name);
    }
}

#[test]
fn types_whose_names_are_no_good_file_names_stand_with_the_provider() {
    let mut schema = ProviderSchema::default();
    for name in ["a_test", "Big", "b.c", "_d"] {
        schema.resources.insert(name.to_owned(), Schema::default());
    }
    let files = generate("registry.opentofu.org/x/y", None, &schema).unwrap();
    let names: Vec<&str> = files
        .iter()
        .map(|file| file.path.rsplit('/').next().unwrap())
        .collect();
    assert_eq!(names, ["y.cue", "a_test.resource.cue", "schema.pravo"]);
    assert!(is_part(names[1]) && !is_part(names[0]) && !is_part(names[2]));
    let main = String::from_utf8(files[0].bytes.clone()).unwrap();
    for label in ["Big", "\"b.c\"", "\"_d\""] {
        assert!(main.contains(&format!("#Resource: {label}: {{")), "{main}");
    }
}

#[test]
fn the_schema_of_one_type_is_the_one_in_the_whole() {
    let (_, schema) = schema("random");
    let file = generated("random").pop().unwrap();
    let types = StoredTypes::read(&file.bytes).unwrap();
    for (name, schema) in &schema.resources {
        assert_eq!(
            types.get(Mode::Managed, name).as_ref(),
            Ok(&Some(schema.clone()))
        );
    }
    assert_eq!(types.get(Mode::Data, "random_pet"), Ok(None));
}
