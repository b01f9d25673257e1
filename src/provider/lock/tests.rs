//! Lock files: what is read, what is written, what is kept.

use super::*;

const WRITTEN: &str = r#"# Written by "pravo init": the chosen version of each provider and the checksums of
# its package. Keep it in version control; "pravo init -upgrade" chooses again.

provider "example.com/acme/thing" {
  version = "1.0.0"
}

provider "registry.opentofu.org/hashicorp/aws" {
  version     = "5.1.0"
  constraints = ">= 5.0.0, ~> 5.1"
  hashes = [
    "h1:AbC=",
    "zh:00ff",
  ]
}
"#;

#[test]
fn a_lock_file_is_read_as_it_was_written() {
    assert_eq!(Lock::parse(WRITTEN).unwrap().to_string(), WRITTEN);
    assert!(Lock::parse("").unwrap().is_empty());
}

#[test]
fn a_broken_lock_file_says_where() {
    for (text, problem) in [
        ("provider \"a/b\" {", "line 1: expected }"),
        ("provider \"a/b\" {}", "a/b: the version is missing"),
        (
            "provider \"a/b\" { version = \"x\" }",
            "a/b: \"x\" is not a version",
        ),
        (
            "provider \"a_b\" { version = \"1\" }",
            "\"a_b\" in the source \"a_b\" is not a name",
        ),
        (
            "provider \"a/b\" { size = 1 }",
            "a/b: size is not known here",
        ),
        (
            "module \"a\" {}",
            "\"module a\" is not known; want provider \"SOURCE\" {…}",
        ),
        (
            "provider \"b\" { version = \"1\" }\nprovider \"hashicorp/b\" { version = \"1\" }",
            "hashicorp/b is there twice",
        ),
    ] {
        assert_eq!(Lock::parse(text).unwrap_err(), problem, "{text}");
    }
}

#[test]
fn checksums_are_kept_for_as_long_as_the_version_is() {
    let mut lock = Lock::parse(WRITTEN).unwrap();
    let aws = Source::parse("registry.opentofu.org/hashicorp/aws").unwrap();
    let entry = |version: &str, hash: &str| Locked {
        version: Version::parse(version).unwrap(),
        constraint: Constraint::default(),
        hashes: [hash.to_owned()].into(),
    };
    let hashes = |lock: &Lock| {
        lock.get(&aws)
            .unwrap()
            .hashes
            .iter()
            .cloned()
            .collect::<Vec<_>>()
    };
    lock.set(&aws, entry("5.1.0", "h1:other="));
    assert_eq!(hashes(&lock), ["h1:AbC=", "h1:other=", "zh:00ff"]);
    assert_eq!(lock.to_string().matches("hashicorp/aws").count(), 1);
    lock.set(&aws, entry("5.2.0", "h1:new="));
    assert_eq!(hashes(&lock), ["h1:new="]);

    // Another registry has other builds of that version.
    let of_other_host = Source::parse("registry.terraform.io/hashicorp/aws").unwrap();
    lock.set(&of_other_host, entry("5.2.0", "h1:theirs="));
    assert_eq!(hashes(&lock), ["h1:theirs="]);
    assert_eq!(lock.to_string().matches("hashicorp/aws").count(), 1);
}

#[test]
fn constraints_have_one_form() {
    for (text, form) in [
        ("~> 1.0, >= 1.0.0", ">= 1.0.0, ~> 1.0"),
        ("= 1.2, 1.2.0", "1.2.0"),
        ("~>1", "~> 1.0"),
        (
            "< 3,!= 2.5, > 1, ~> 2.0.1",
            "> 1.0.0, ~> 2.0.1, != 2.5.0, < 3.0.0",
        ),
        ("", ""),
    ] {
        assert_eq!(Constraint::parse(text).unwrap().to_string(), form, "{text}");
    }
}
