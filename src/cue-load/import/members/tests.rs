//! Tests for which files are read for each way of referring to a member.

use super::{Definition, Member};
use crate::{Disk, Generated, Request, load_with};
use pravo_cue::builtin::StandardLibrary;
use pravo_cue::eval::Evaluator;
use std::fs;
use std::path::Path;
use std::sync::Arc;

const OF: &[Definition] = &[&["#Thing"], &["#Part", "thing"]];
const OTHER: &[Definition] = &[&["#Other"]];

fn member_of(path: &str) -> Option<Member> {
    if path == "x.y/p/two.other.cue" {
        let (name, of) = ("two".to_owned(), OTHER);
        return Some(Member { name, of });
    }
    let name = path.strip_prefix("x.y/p/")?.strip_suffix(".thing.cue")?;
    Some(Member {
        name: name.to_owned(),
        of: OF,
    })
}

/// The names of the members that are read for a file `a.cue`, which imports the package as `p`.
fn read(root: &Path, text: &str) -> Vec<String> {
    fs::write(root.join("a.cue"), format!("package a\n{text}\n")).unwrap();
    let mut ev = Evaluator::new(Arc::new(StandardLibrary));
    let request = Request {
        dir: root.to_owned(),
        ..Request::default()
    };
    let generated = Generated {
        given: vec![("x.y/own".into(), "package own\n#Thing: {...}\n".into())],
        member_of: Some(member_of),
    };
    let mut set = load_with(&mut ev, &request, &generated, &Disk::default()).unwrap();
    let built = set.build(&mut ev, 0);
    built.unwrap_or_else(|error| panic!("{text}: {error:?}"));
    let names = set.files().iter().filter_map(|file| {
        let name = Path::new(file).file_name()?.to_str()?;
        let other = name.ends_with(".other.cue").then_some("other");
        Some(other.or(name.strip_suffix(".thing.cue"))?.to_owned())
    });
    names.collect()
}

fn root() -> tempfile::TempDir {
    let root = tempfile::tempdir().unwrap();
    let write = |path: &str, text: &str| {
        let path = root.path().join(path);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, text).unwrap();
    };
    write(
        "cue.mod/module.cue",
        "module: \"t.u\"\nlanguage: version: \"v0.17.0\"\n",
    );
    write("cue.mod/gen/x.y/p/p.cue", "package p\n#P: q: 1\n");
    write(
        "cue.mod/gen/x.y/p/two.other.cue",
        "package p\n#P: #Other: two: 1\n",
    );
    for name in ["one", "two", "three"] {
        let text = format!(
            "package p\nimport \"x.y/own\"\n#P: #Thing: {name}: own.#Thing & {{a: 1}}\n\
             #Part: thing: {name}: b: 2\n"
        );
        write(&format!("cue.mod/gen/x.y/p/{name}.thing.cue"), &text);
    }
    write(
        "b/b.cue",
        "package b\nimport \"x.y/p\"\n#Two: p.#P.#Thing.two\n",
    );
    root
}

#[test]
fn only_members_that_text_refers_to_are_read() {
    let root = root();
    let all = vec!["one", "three", "other", "two"];
    for (text, expected) in [
        ("x: 1", vec![]),
        ("x: p.#P", vec![]),
        ("x: p.#P.#Thing.two", vec!["two"]),
        (
            "x: p.#P, y: x.#Thing.two & {a: 1}, z: x.#Thing[\"one\"]",
            vec!["one", "two"],
        ),
        ("x: p.#P.#Thing.\"two\".a + 1", vec!["two"]),
        ("x: \"\\(p.#P.#Thing.two.a)\"", vec!["two"]),
        ("x: p.#Part.thing.two", vec!["two"]),
        ("x: p.#Part[\"thing\"].two", vec!["two"]),
        (
            "let R = p.#P.#Thing\nx: R.two, y: R[\"three\"]",
            vec!["three", "two"],
        ),
        ("x: {let R = p.#P.#Thing, y: R.one}", vec!["one"]),
        ("import \"t.u/b\"\nx: b.#Two", vec!["two"]),
        (
            "import \"x.y/own\"\nx: own.#Thing, y: p.#P.#Thing.one",
            vec!["one"],
        ),
        // An error will list the names that exist.
        ("x: p.#P.#Thing.tow", all.clone()),
        // The name comes from elsewhere, or the text goes through all members.
        ("n: \"two\", x: p.#P.#Thing[n]", all.clone()),
        ("x: [for k, _ in p.#P.#Thing {k}]", all.clone()),
        ("let R = p.#P.#Thing\nx: [for k, _ in R {k}]", all.clone()),
        ("x: p.#P.#Thing", all.clone()),
        ("x: p.#P & {#Thing: two: a: 1}", all.clone()),
        ("x: p.#Part", all.clone()),
        (
            "import \"x.y/own\"\nx: {own: p.#P, y: own.#Thing}, z: own.#Thing",
            all.clone(),
        ),
    ] {
        let imports = if text.contains("p.#") {
            "import \"x.y/p\"\n"
        } else {
            ""
        };
        assert_eq!(
            read(root.path(), &format!("{imports}{text}")),
            expected,
            "{text}"
        );
    }
}

#[test]
fn aliases_of_one_name_stand_for_each_of_their_definitions() {
    let root = root();
    for text in [
        "x: {let T = p.#P.#Thing, y: T.two}, z: {let T = p.#P.#Other, y: T.two}",
        "let T = p.#P.#Other\nx: {let T = p.#P.#Thing, y: T.two}, z: T.two",
        "x: {let T = p.#P.#Thing, y: T.two}, z: {let S = T, let T = p.#P.#Other, y: S.two}",
    ] {
        let read = read(root.path(), &format!("import \"x.y/p\"\n{text}"));
        assert_eq!(read, ["other", "two"], "{text}");
    }
}

#[test]
fn what_a_user_adds_to_a_generated_package_may_refer_to_its_members() {
    let root = root();
    let added = root.path().join("cue.mod/usr/x.y/p");
    fs::create_dir_all(&added).unwrap();
    fs::write(added.join("a.cue"), "package p\n#One: #P.#Thing.one\n").unwrap();
    assert_eq!(read(root.path(), "import \"x.y/p\"\nx: p.#One"), ["one"]);
}
