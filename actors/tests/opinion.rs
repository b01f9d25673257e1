//! The second opinion. The sketch stands for an evaluation that is wrong about its text.

use super::{actions, texts};
use crate::testing::World;
use crate::testing::estate::{Sketch, Sketched, of, text};
use tempfile::TempDir;

const DISAGREES: &str = "the second opinion disagrees";

/// Gives a sketch a text, in which `#Thing` is a resource.
fn with_text(mut sketch: Sketch, root: &TempDir, text: &str) -> Sketch {
    let head = r#"package site
        #Thing: {$kind: "resource", name: string, id: string, echo: string | null, ...}
        [Name=("a" | "b" | "c")]: {name: Name}"#;
    std::fs::write(root.path().join("main.cue"), format!("{head}\n{text}\n")).unwrap();
    sketch.text = Some(root.path().to_owned());
    sketch
}

fn things(names: &[&str]) -> Sketch {
    Sketch::new(names.iter().copied().map(Sketched::thing))
}

#[test]
fn it_stops_the_delete_of_a_resource_that_the_text_declares() {
    let (world, root) = (World::new(), TempDir::new().unwrap());
    world.apply(&things(&["a", "b"])).unwrap();
    let plan = |text| texts(&world, &with_text(things(&["a"]), &root, text));
    for wrong in [
        "a: #Thing, b: #Thing",
        r#"a: #Thing, _id: *"" | string, _id: a.id, if _id != "" {b: #Thing}"#,
        r#"a: #Thing, env: string, if env == "prod" {b: #Thing}"#,
        r#"a: #Thing, on: bool, _x: y: {n: *1 | 2, if on {n: 2}}, if _x.y.n > 1 {b: #Thing}"#,
        r#"a: #Thing, env: string, _n: *1 | int, if env == "prod" {_n: 2}, if _n > 1 {b: #Thing}"#,
    ] {
        let error = plan(wrong);
        assert!(error.contains(DISAGREES), "{wrong}: {error}");
        assert!(error.contains("b would be destroyed"), "{wrong}: {error}");
    }
    assert_eq!(world.cloud.names(), ["a", "b"]);
    for right in [
        "a: #Thing",
        r#"a: #Thing, if a.id == "" {b: #Thing}"#,
        r#"a: #Thing, env: string, if env == "prod" {note: "data"}"#,
    ] {
        assert_eq!(plan(right), "delete b", "{right}");
    }
}

#[test]
fn it_stops_a_replacement_with_another_configuration() {
    let (world, root) = (World::new(), TempDir::new().unwrap());
    let sketch = |force| {
        Sketch::new([
            Sketched::thing("a"),
            Sketched::thing("b").with("force", force),
        ])
    };
    world.apply(&sketch(of("a", "id"))).unwrap();
    let plan = |source| world.plan(&with_text(sketch(text("default")), &root, source));
    let wrong = plan(r#"a: #Thing, b: #Thing & {force: (*"default" | string) & a.id}"#);
    let error = wrong.unwrap_err().to_string();
    assert!(
        error.contains(DISAGREES) && error.contains("b would be replaced"),
        "{error}"
    );
    let right = plan(r#"a: #Thing, b: #Thing & {force: *"default" | string}"#);
    assert_eq!(actions(&right.unwrap()), ["replace b"]);
}

#[test]
fn an_apply_fails_and_names_the_work_that_it_left_behind() {
    let (world, root) = (World::new(), TempDir::new().unwrap());
    let sketch = things(&["a", "b"]).output("out", text("default"));
    let source = r#"
        a: #Thing
        b: #Thing & {input: (*null | string) & a.id}
        c: #Thing
        out: {$kind: "output", value: (*"default" | string) & a.id}"#;
    let running = world
        .start(&with_text(sketch, &root, source), None)
        .unwrap();
    let applied = running.session.apply(running.session.plan().unwrap());
    let error = applied.unwrap().error.unwrap().diagnostics.remove(0);
    assert!(error.summary.contains(DISAGREES), "{error:?}");
    let named = error
        .detail
        .lines()
        .filter_map(|line| line.split_whitespace().next());
    assert_eq!(Vec::from_iter(named), ["b", "out", "c"]);
}
