//! What files say of the versions of providers before anything can be evaluated.

use crate::{Disk, heads};

const TEXT: &str = r#"package main

import (
	"pravo.dev/providers/acme/thing"
	nul "pravo.dev/providers/hashicorp/null:null_"
	"pravo.dev/providers/hashicorp/random"
)

$thing: thing.#Provider & {region: "x"} & {$version: "~> 1.0", more: bad.field}
$null:  {$version: ">= 2"} & nul.#Provider
$random: random.#Provider
other: {$version: "3"}
unknown: other.#Provider & {$version: "4"}
if x {
	$again: random.#Provider & {$version: "5"}
}
"#;

#[test]
fn versions_are_read_beside_their_providers() {
    let folder = tempfile::tempdir().unwrap();
    std::fs::write(folder.path().join("a.cue"), TEXT).unwrap();
    std::fs::write(folder.path().join("b.cue"), format!("@if(x)\n\n{TEXT}")).unwrap();
    let found = heads(&Disk::default(), folder.path()).into_iter();
    let found: Vec<(String, String)> = found.flat_map(|head| head.versions).collect();
    let pair = |path: &str, version: &str| (format!("pravo.dev/providers/{path}"), version.into());
    assert_eq!(
        found,
        [
            pair("acme/thing", "~> 1.0"),
            pair("hashicorp/null:null_", ">= 2")
        ]
    );
}

#[test]
fn a_chain_of_any_length_is_read() {
    let folder = tempfile::tempdir().unwrap();
    let text = TEXT.replace("{region: \"x\"} & ", &"{} & ".repeat(200_000));
    std::fs::write(folder.path().join("a.cue"), text).unwrap();
    assert_eq!(heads(&Disk::default(), folder.path())[0].versions.len(), 2);
}
