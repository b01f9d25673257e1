//! `$settings` and providers are found whatever else is wrong.

use super::*;
use crate::{Settings, StateLocation};
use std::fs;

/// Errors beside `$settings`, in the same file and in other files.
const FAULTS: [(&str, &[(&str, &str)]); 9] = [
    ("net: {\n\tname: \"a\"\n", &[]),
    ("net: name: \"a\n", &[]),
    ("net: undefined.name", &[]),
    ("net: 1 & 2", &[]),
    (
        "<<<<<<< HEAD\nnet: 1\n=======\nnet: 2\n>>>>>>> other\n",
        &[],
    ),
    (
        "",
        &[(
            "net.cue",
            "package root\nimport \"example.com/none\"\nnet: none.x",
        )],
    ),
    ("", &[("net.cue", "package other\nnet: 1")]),
    ("", &[("net.cue", "net: 1")]),
    (
        "",
        &[(
            "net.cue",
            "package root\nnet: }{ // $settings: see root.cue",
        )],
    ),
];

/// Forms of `$settings` that put the state into `kept`, given `-t env=kept`.
const FORMS: [&str; 7] = [
    "$settings: state: path: \"kept\"",
    "\"$settings\": {state: {path: \"kept\"}}",
    "$settings: pravo.#Settings & {refresh: \"1h\", state: path: place}\nplace: \"kept\"",
    "$settings: state: path: \"\\(env)\"\nenv: string @tag(env)",
    "#Common: {$settings: state: path: \"kept\"}\n#Common",
    "$settings: _common.settings\n_common: settings: state: path: \"kept\"",
    "let where = \"kept\"\nif true {$settings: state: path: where}",
];

fn load(
    files: &[(&str, &str)],
    tags: &[&str],
    part: LoadScope,
) -> (tempfile::TempDir, Result<Specification, SpecErrors>) {
    let directory = tempfile::tempdir().unwrap();
    let root = directory.path().canonicalize().unwrap();
    let module = "module: \"pravo.local/root\"\nlanguage: version: \"v0.17.0\"\n";
    for (name, text) in files.iter().chain(&[("cue.mod/module.cue", module)]) {
        let path = root.join(name);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, text).unwrap();
    }
    let options = LoadOptions {
        root,
        tags: tags.iter().map(|tag| (*tag).to_owned()).collect(),
        ..LoadOptions::default()
    };
    (directory, Specification::load_part(&options, part))
}

fn place(loaded: Result<Specification, SpecErrors>) -> Result<String, String> {
    match loaded {
        Ok(specification) => {
            let StateLocation::Local(path) = &specification.settings().state else {
                panic!("the state is in a bucket")
            };
            Ok(path.display().to_string())
        }
        Err(errors) => Err(format!("{:?}", errors.0)),
    }
}

#[test]
fn settings_are_read_whatever_is_wrong_elsewhere() {
    for form in FORMS {
        for (beside, others) in FAULTS {
            let import = if form.contains("pravo.") {
                "import \"pravo.dev/pravo\"\n"
            } else {
                ""
            };
            for text in [format!("{beside}\n{form}\n"), format!("{form}\n{beside}\n")] {
                let text = format!("package root\n{import}{text}");
                let mut files = vec![("root.cue", text.as_str()), ("x.cue", "package root\nx: 1")];
                files.extend(others);
                let (_directory, loaded) =
                    load(&files, &["env=kept", "size=3"], LoadScope::Settings);
                assert_eq!(place(loaded), Ok("kept".to_owned()), "{text}\n{others:?}");
            }
        }
    }
}

#[test]
fn settings_are_read_however_the_imports_of_the_rest_are_written() {
    for imports in [
        "import (LIST, MATH, PRAVO)",
        "import (PRAVO, LIST , MATH,)",
        "import (\n\tLIST, // sorts\n\tPRAVO,\n\tMATH,\n)",
        "import (\r\n\tLIST\r\n\tMATH\r\n\tPRAVO\r\n)",
        "import LIST, import PRAVO, import MATH",
        "import (LIST, MATH), import PRAVO",
    ] {
        let imports = imports
            .replace("LIST", "\"list\"")
            .replace("MATH", "m \"math\"")
            .replace("PRAVO", "\"pravo.dev/pravo\"");
        let (form, rest) = (FORMS[2], "net: list.Sum([m.Pi]) & 1");
        let text = format!("package root\n{imports}\n{form}\n{rest}\n");
        let (_directory, loaded) = load(&[("root.cue", &text)], &[], LoadScope::Settings);
        assert_eq!(place(loaded), Ok("kept".to_owned()), "{text}");
    }
}

#[test]
fn a_fault_in_what_settings_need_is_an_error_and_never_another_place() {
    for text in [
        "$settings: state: path: \"kept\nnet: 1",
        "$settings: state: path: place\nplace: {",
        "$settings: state: path: place",
        "#Common: {$settings: state: path: \"kept\"\n#Common",
        "<<<<<<< HEAD\n$settings: state: path: \"a\"\n=======\n$settings: state: path: \"b\"\n>>>>>>> x",
    ] {
        let text = format!("package root\n{text}\n");
        let (_directory, loaded) = load(&[("root.cue", &text)], &[], LoadScope::Settings);
        assert!(loaded.is_err(), "{text}: {:?}", place(loaded));
    }
}

/// Invalid settings, with their expected errors. The mistake is always in line 4.
const MISTAKES: [(&str, &[&str]); 10] = [
    (
        "{state: pth: \"kept\"}",
        &["$settings.state has no field \"pth\"", "path"],
    ),
    (
        "{stat: path: \"kept\"}",
        &["$settings has no field \"stat\"", "did you mean state?"],
    ),
    ("{path: \"kept\"}", &["$settings has no field \"path\""]),
    ("{refersh: \"1h\"}", &["$settings has no field \"refersh\""]),
    (
        "{stat: path: \"kept\", refersh: \"1h\"}",
        &["\"stat\"", "\"refersh\""],
    ),
    ("{state: \"kept\"}", &["$settings.state: ", "path"]),
    ("{state: path: 5}", &["$settings.state", "path"]),
    ("{state: path: \"\"}", &["$settings.state"]),
    ("{refresh: 5}", &["$settings.refresh", "\"always\""]),
    ("{refresh: \"soon\"}", &["$settings.refresh", "\"always\""]),
];

#[test]
fn what_settings_do_not_take_is_refused_with_its_line() {
    for (settings, parts) in MISTAKES {
        for definition in ["", "pravo.#Settings & "] {
            let import = if definition.is_empty() {
                ""
            } else {
                "import \"pravo.dev/pravo\""
            };
            let text =
                format!("package root\n{import}\n$settings: {definition}{{}} &\n{settings}\n");
            let (_directory, loaded) = load(&[("root.cue", &text)], &[], LoadScope::Settings);
            let error = loaded.map(|_| ()).unwrap_err().to_string();
            for part in parts.iter().chain(&["root.cue:4:"]) {
                assert!(error.contains(part), "{text}\nwants {part}:\n{error}");
            }
        }
    }
}

#[test]
fn a_file_that_is_no_text_counts_only_where_it_is_needed() {
    let directory = tempfile::tempdir().unwrap();
    let root = directory.path().canonicalize().unwrap();
    let options = LoadOptions {
        root: root.clone(),
        ..LoadOptions::default()
    };
    fs::write(root.join("a.cue"), b"package root\nname: \"caf\xe9\"\n").unwrap();
    let loaded = Specification::load_part(&options, LoadScope::Settings);
    assert_eq!(place(loaded), Ok("pravo.state".to_owned()));
    let text = b"package root\n$settings: state: path: \"caf\xe9\"\n";
    fs::write(root.join("a.cue"), text).unwrap();
    assert!(Specification::load_part(&options, LoadScope::Settings).is_err());
    std::os::unix::fs::symlink("/nowhere/at/all", root.join("b.cue")).unwrap();
    fs::write(root.join("a.cue"), "package root\n").unwrap();
    assert!(Specification::load_part(&options, LoadScope::Settings).is_err());
}

#[test]
fn a_root_without_settings_keeps_its_state_in_the_usual_place() {
    let text = "package root\nnet: }{";
    let (_directory, loaded) = load(&[("root.cue", text)], &[], LoadScope::Settings);
    assert_eq!(loaded.unwrap().settings(), &Settings::default());
}

#[test]
fn files_of_the_directories_above_count_as_in_a_whole_load() {
    let directory = tempfile::tempdir().unwrap();
    let top = directory.path().canonicalize().unwrap();
    let module = "module: \"pravo.local/root\"\nlanguage: version: \"v0.17.0\"\n";
    for (name, text) in [
        ("cue.mod/module.cue", module),
        (
            "common.cue",
            "package root\n$settings: state: path: \"kept\"\nbad: 1 & 2",
        ),
        ("prod/main.cue", "package root\nnet: {"),
    ] {
        let path = top.join(name);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, text).unwrap();
    }
    let options = LoadOptions {
        root: top.join("prod"),
        ..LoadOptions::default()
    };
    let loaded = Specification::load_part(&options, LoadScope::Settings);
    assert_eq!(place(loaded), Ok("kept".to_owned()));
}

#[test]
fn providers_are_found_without_what_they_build() {
    let provider = "package demo\n#Provider: {$kind: \"provider\", $source: \"a.b/c/demo\", region?: \
                    string, #Resource: thing: {$kind: \"resource\", $type: \"thing\", $source: \
                    \"a.b/c/demo\", name!: string}}";
    let text = "package root\nimport demo \"pravo.dev/providers/a.b/c/demo\"\n\
                $east: demo.#Provider & {region: place}\nplace: \"east\"\n\
                web: $east.#Resource.thing & {nmae: \"x\"}\nbad: {";
    let files = [
        (
            "cue.mod/gen/pravo.dev/providers/a.b/c/demo/demo.cue",
            provider,
        ),
        ("root.cue", text),
    ];
    let (_directory, loaded) = load(&files, &[], LoadScope::Providers);
    let loaded = loaded.unwrap_or_else(|errors| panic!("{:?}", errors.0));
    let keys: Vec<&str> = loaded.providers().iter().map(|p| p.key.as_str()).collect();
    assert_eq!((keys, loaded.nodes().len()), (vec!["east"], 0));
}
