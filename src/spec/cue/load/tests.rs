//! Tests for which files of provider packages are read.

use crate::cue::generate::generate;
use crate::cue::specification::{LoadOptions, Specification};
use crate::testing::schema;
use pravo_cue_load::{Disk, Question};
use std::fs;
use std::path::Path;

/// A root that uses one of the types of two providers.
fn root() -> tempfile::TempDir {
    let root = tempfile::tempdir().unwrap();
    let write = |path: &str, bytes: &[u8]| {
        let path = root.path().join(path);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, bytes).unwrap();
    };
    for name in ["local", "random"] {
        let (source, schema) = schema(name);
        for file in generate(&source, None, &schema).unwrap() {
            write(&file.path, &file.bytes);
        }
    }
    let module = "module: \"pravo.local/estate\"\nlanguage: version: \"v0.17.0\"\n";
    write("cue.mod/module.cue", module.as_bytes());
    let text = "package estate\nimport (\n\t\"pravo.dev/providers/hashicorp/local\"\n\t\
                \"pravo.dev/providers/hashicorp/random\"\n)\n$local: local.#Provider\n\
                $random: random.#Provider\npet: $random.#Resource.random_pet\n";
    write("main.cue", text.as_bytes());
    root
}

/// The names of the files of provider packages that loading a root reads.
fn read(root: &Path) -> Vec<String> {
    let disk = Disk::default().watching();
    let options = LoadOptions {
        root: root.to_owned(),
        ..LoadOptions::default()
    };
    let specification = Specification::load_from(&disk, &options).unwrap();
    assert_eq!(specification.counts().managed, 1);
    let seen = disk.seen().unwrap();
    let read = seen.keys().filter_map(|question| match question {
        Question::Bytes(path) if path.contains("/providers/") => path.rsplit('/').next(),
        _ => None,
    });
    read.map(str::to_owned).collect()
}

#[test]
fn types_that_nothing_refers_to_are_not_read() {
    let root = root();
    let expected = ["local.cue", "random.cue", "random_pet.resource.cue"];
    assert_eq!(read(root.path()), expected);
}

#[test]
fn a_package_in_one_file_still_loads() {
    let root = root();
    let directory = root
        .path()
        .join("cue.mod/gen/pravo.dev/providers/hashicorp/random");
    let mut whole = String::from("package random\nimport \"pravo.dev/pravo\"\n");
    for entry in fs::read_dir(&directory).unwrap() {
        let path = entry.unwrap().path();
        if path.extension().is_some_and(|e| e == "cue") {
            let text = fs::read_to_string(&path).unwrap();
            let start = text.find("\n#").unwrap();
            whole.push_str(&text[start..]);
            fs::remove_file(path).unwrap();
        }
    }
    fs::write(directory.join("random.cue"), whole).unwrap();
    let read = read(root.path());
    assert!(read.contains(&"random.cue".to_owned()), "{read:?}");
}
