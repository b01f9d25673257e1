//! Tests that a cached evaluation is used exactly while it is valid.

use super::{Cache, CachedConfig, Subject};
use crate::Specified;
use crate::cue::specification::{Environment, LoadOptions};
use std::fs;
use std::path::Path;

struct Root {
    directory: tempfile::TempDir,
    stamp: &'static str,
}

impl Root {
    fn new() -> Self {
        let directory = tempfile::tempdir().unwrap();
        let root = Self {
            directory,
            stamp: "one",
        };
        root.write(
            "root/a.cue",
            "package root\n\n$settings: refresh: *\"1h\" | string @tag(age)\n",
        );
        root
    }

    fn at(&self, name: &str) -> std::path::PathBuf {
        self.directory.path().join(name)
    }

    fn write(&self, name: &str, text: &str) {
        let path = self.at(name);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, text).unwrap();
    }

    fn options(&self, tags: &[&str]) -> LoadOptions {
        LoadOptions {
            files: Default::default(),
            terraform: None,
            test: None,
            called: None,
            command_hints: Default::default(),
            root: self.at("root"),
            tags: tags.iter().map(|tag| (*tag).to_owned()).collect(),
            variables: None,
            modules: Some(self.at("modules")),
            environment: Environment::default(),
            optional_tags: Vec::new(),
            unfinished: false,
        }
    }

    fn load(&self, tags: &[&str]) -> CachedConfig {
        let cache = Cache::new(self.at("cache/evaluations"), self.stamp);
        CachedConfig::load(self.options(tags), Some(cache)).unwrap()
    }

    /// Loads a root, caches a digest and saves it. Returns the digest that was cached before.
    fn visit(&self, tags: &[&str]) -> Option<u8> {
        let mut loaded = self.load(tags);
        let known = loaded
            .cached_digest(Subject::Output("o"))
            .map(|digest| digest[0]);
        assert_eq!(known.is_some(), loaded.language.is_none());
        loaded.cache_digest(Subject::Output("o"), [known.unwrap_or(0) + 1; 32]);
        loaded.save().unwrap();
        known
    }

    fn saved(&self) -> Vec<std::path::PathBuf> {
        let files = fs::read_dir(self.at("cache/evaluations")).unwrap();
        files.map(|file| file.unwrap().path()).collect()
    }
}

fn mode(path: &Path) -> u32 {
    use std::os::unix::fs::PermissionsExt;
    fs::metadata(path).unwrap().permissions().mode() & 0o777
}

#[test]
fn it_holds_until_something_that_was_read_changes() {
    let root = Root::new();
    assert_eq!(root.visit(&[]), None);
    assert_eq!(root.visit(&[]), Some(1));
    assert_eq!(root.visit(&[]), Some(2));
    root.write("root/a.cue", "package root\n\n$settings: refresh: \"2h\"\n");
    assert_eq!(root.visit(&[]), None);
    assert_eq!(root.visit(&[]), Some(1));
    root.write("root/b.cue", "package root\n");
    assert_eq!(root.visit(&[]), None, "a file that was not there");
    fs::remove_file(root.at("root/b.cue")).unwrap();
    assert_eq!(root.visit(&[]), None, "a file that is gone");
    root.write(
        "root/cue.mod/module.cue",
        "module: \"a.example\"\nlanguage: version: \"v0.17.0\"\n",
    );
    assert_eq!(root.visit(&[]), None, "a module that was not there");
    root.write("root/notes.txt", "not of the language");
    root.write("cue.mod/module.cue", "above the module");
    assert_eq!(root.visit(&[]), None, "the names in the root are read");
    assert_eq!(root.visit(&[]), Some(1));
}

#[test]
fn it_holds_until_a_module_it_depends_on_changes() {
    let root = Root::new();
    root.write(
        "root/cue.mod/module.cue",
        "module: \"a.example@v0\"\nlanguage: version: \"v0.17.0\"\ndeps: \"b.example@v0\": v: \"v0.1.0\"\n",
    );
    root.write(
        "root/a.cue",
        "package root\n\nimport \"b.example:b\"\n\n$settings: refresh: b.age\n",
    );
    let module = "modules/mod/extract/b.example@v0.1.0/b.cue";
    root.write(module, "package b\n\nage: \"1h\"\n");
    assert_eq!(root.visit(&[]), None);
    assert_eq!(root.visit(&[]), Some(1));
    root.write(module, "package b\n\nage: \"2h\"\n");
    assert_eq!(root.visit(&[]), None);
    assert_eq!(root.load(&[]).settings().refresh.as_str(), "2h");
}

#[test]
fn it_belongs_to_its_tags_and_its_program() {
    let mut root = Root::new();
    assert_eq!(root.visit(&[]), None);
    assert_eq!(root.visit(&["age=2h"]), None);
    assert_eq!(root.load(&["age=2h"]).settings().refresh.as_str(), "2h");
    assert_eq!(root.load(&[]).settings().refresh.as_str(), "1h");
    root.stamp = "two";
    assert_eq!(root.visit(&[]), None);
}

#[test]
fn a_damaged_file_is_no_file() {
    let root = Root::new();
    for damage in 0..5 {
        root.visit(&[]);
        assert_eq!(root.visit(&[]), Some(1));
        let file = root.saved().remove(0);
        assert_eq!((mode(&file), mode(file.parent().unwrap())), (0o600, 0o700));
        let mut bytes = fs::read(&file).unwrap();
        match damage {
            0 => bytes.clear(),
            1 => bytes.truncate(bytes.len() / 2),
            2 => bytes.truncate(30),
            3 => *bytes.last_mut().unwrap() ^= 1,
            _ => bytes[2] ^= 1,
        }
        fs::write(&file, bytes).unwrap();
        assert_eq!(root.visit(&[]), None);
        fs::remove_file(file).unwrap();
    }
}

#[test]
fn an_edit_during_the_run_does_not_reach_a_late_evaluation() {
    let root = Root::new();
    root.visit(&[]);
    let mut loaded = root.load(&[]);
    let fingerprint = loaded.declarations().fingerprint().to_owned();
    root.write("root/a.cue", "package root\n\n$settings: refresh: \"3h\"\n");
    let specification = loaded.language().unwrap().as_cue().unwrap();
    assert_eq!(specification.settings().refresh.as_str(), "1h");
    assert_eq!(specification.fingerprint(), fingerprint);
}

#[test]
fn old_files_go() {
    let root = Root::new();
    for n in 0..70 {
        root.visit(&[&format!("age={n}h")]);
    }
    assert_eq!(root.saved().len(), 64);
    assert_eq!(root.visit(&["age=69h"]), Some(1));
}
