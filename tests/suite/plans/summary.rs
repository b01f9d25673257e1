//! The summary of a plan: its groups, its causes, and what it never shows.

use super::folder::{applied_folder, hand_to_terraform, write};
use crate::support::estate::Estate;
use crate::support::things::{applied, edit};
use crate::support::world::{Dice, has};
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};

/// The number of resources of a random folder.
const SIZE: usize = 8;

/// Returns the text between the progress and the closing lines.
fn summary(estate: &Estate, flags: &str) -> String {
    let words = Vec::from_iter(
        ["plan", "-summary", "-quiet"]
            .into_iter()
            .chain(flags.split_whitespace()),
    );
    let text = estate.ok(&words);
    text[..text.find("Plan: ").unwrap()].trim().to_owned()
}

/// Returns the causes of each change of a plan that shows.
fn causes(plan: &Value) -> BTreeMap<String, Vec<String>> {
    let name = |it: &Value| it["addr"].as_str().unwrap().to_owned();
    let changes = plan["changes"].as_array().unwrap().iter();
    let links = |it: &Value| {
        it["caused_by"]
            .as_array()
            .into_iter()
            .flatten()
            .map(name)
            .collect()
    };
    changes
        .filter(|it| it["action"] != "no-op")
        .map(|it| (name(it), links(it)))
        .collect()
}

/// Adds up the lines that have a sign, as the `Plan:` line does.
fn counts(summary: &str) -> [u64; 3] {
    let mut counts = [0; 3];
    for line in summary.lines() {
        let mut words = line.split_whitespace().skip_while(|it| *it == "affects");
        let places: &[usize] = match words.next() {
            Some("+") => &[0],
            Some("~") => &[1],
            Some("-") => &[2],
            Some("-/+" | "+/-") => &[0, 2],
            _ => &[],
        };
        let count = words.next().and_then(|it| it.parse().ok()).unwrap_or(1);
        places.iter().for_each(|place| counts[*place] += count);
    }
    counts
}

/// One edit of a random folder.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Edit {
    Note,
    Name,
    Secret,
}

/// Resources that read each other in different ways, or only depend on each other.
struct Folder {
    /// The further arguments of each resource.
    arguments: Vec<String>,
}

impl Folder {
    fn draw(dice: &mut Dice) -> Self {
        let arguments = (0..SIZE).map(|own| {
            let mut lines = String::new();
            let mut read = Vec::new();
            for _ in 0..(2 + dice.index(3)).min(own) {
                let other = format!("test_thing.r{}", dice.index(own));
                read.push(match dice.index(5) {
                    0 => format!("{other}.id"),
                    1 => format!("upper({other}.note)"),
                    2 => format!("local.all{}.name", &other["test_thing.".len()..]),
                    3 => format!("length({other}.note) > 0"),
                    _ => format!("{other}.size"),
                });
            }
            lines += &format!("any = [{}];", read.join(", "));
            if own > 0 && dice.index(3) == 0 {
                lines += &format!("depends_on = [test_thing.r{}];", dice.index(own));
            }
            lines
        });
        Self {
            arguments: arguments.collect(),
        }
    }

    fn text(&self, edits: &[(usize, Edit)]) -> String {
        let block = |(own, arguments): (usize, &String)| {
            let version = |edit| {
                if edits.contains(&(own, edit)) {
                    "new"
                } else {
                    "old"
                }
            };
            format!(
                "locals {{ allr{own} = test_thing.r{own} }};resource \"test_thing\" \"r{own}\" {{;\
                 name = \"r{own}{}\";note = \"{}\";size = 1;token = \"hush-{}\";{arguments}}};",
                version(Edit::Name),
                version(Edit::Note),
                version(Edit::Secret),
            )
        };
        self.arguments.iter().enumerate().map(block).collect()
    }
}

#[test]
fn each_change_stands_under_an_edit_that_causes_it() {
    let mut links = 0;
    for seed in 0..pravo_trials::rounds(6, 60) {
        let mut dice = Dice(seed.into());
        let folder = Folder::draw(&mut dice);
        let estate = applied_folder(&folder.text(&[]));

        let places = BTreeSet::from_iter((0..4).map(|_| dice.index(SIZE)));
        let kinds = [Edit::Note, Edit::Note, Edit::Name, Edit::Secret];
        let edits = Vec::from_iter(places.into_iter().map(|it| (it, kinds[dice.index(4)])));

        // What each edit changes by itself.
        let mut reach = BTreeMap::new();
        for edit in &edits {
            write(&estate, &folder.text(&[*edit]));
            reach.insert(
                format!("test_thing.r{}", edit.0),
                causes(&estate.json("plan")),
            );
        }

        write(&estate, &folder.text(&edits));
        let plan = estate.json("plan -out all.plan");
        let all = causes(&plan);
        for (change, found) in &all {
            let alone = reach.values().filter_map(|it| it.get(change));
            let expected = BTreeSet::from_iter(alone.flatten());
            assert_eq!(
                BTreeSet::from_iter(found),
                expected,
                "seed {seed}: {change}"
            );
            assert!(
                reach.contains_key(change) || !found.is_empty(),
                "seed {seed}: {change}"
            );
            links += found.len();
        }

        let text = estate.ok(&["show", "-summary", "all.plan"]);
        let expected = ["add", "change", "destroy"].map(|it| plan["summary"][it].as_u64().unwrap());
        assert_eq!(counts(&text), expected, "seed {seed}:\n{text}");
        assert!(!text.contains("hush"), "seed {seed}:\n{text}");
        for (place, _) in edits.iter().filter(|(_, edit)| *edit == Edit::Name) {
            has(&text, &format!("\n  -/+ test_thing.r{place}\n"));
        }
    }
    assert!(links > 5, "only {links} links were tried");
}

const APP: &str = r#"
    variable "after" {}
    data "test_lookup" "image" { name = "image" }
    resource "test_thing" "web" { name = data.test_lookup.image.answer }"#;

fn above_depends_on(note: &str) -> String {
    format!(
        r#"resource "test_thing" "net" {{; name = "net"; note = "{note}"; }}
        module "app" {{; source = "./app"; after = 1; depends_on = [test_thing.net]; }}"#
    )
}

#[test]
fn a_replacement_is_explained_through_the_data_source_that_had_to_wait() {
    let estate = applied_folder("");
    estate.world.write("app/main.tf", APP);
    estate.world.write(
        "app/provider.tf",
        estate
            .world
            .read("provider.tf")
            .split("provider \"")
            .next()
            .unwrap(),
    );
    write(&estate, &above_depends_on("old"));
    estate.ends(0, "init");
    estate.apply();
    write(&estate, &above_depends_on("new"));

    let expected = r#"Destroys 1 resource:
  -/+ module.app.test_thing.web
      name forces the replacement: known after apply
      because name reads module.app.data.test_lookup.image
          which waits, through depends_on, for test_thing.net
          which changes note

Updates 1 resource:
  ~ test_thing.net
      note: "old" -> "new"
      affects <= module.app.data.test_lookup.image, read during the apply because of depends_on"#;
    assert_eq!(summary(&estate, ""), expected);
    has(
        &estate.ends(0, "why module.app.test_thing.web"),
        "  - because name reads module.app.data.test_lookup.image\n      which waits, through \
         depends_on, for test_thing.net\n      which changes note\n",
    );

    // The first try has no hashes, and is explained alike.
    hand_to_terraform(&estate);
    assert_eq!(summary(&estate, ""), expected);
}

#[test]
fn in_cue_a_change_stands_under_the_attribute_that_it_reads() {
    let text = |note: &str| {
        format!(
            "a: T & {{note: \"{note}\", size: 1}}; b: T & {{note: \"of \\(a.note)\"}}; \
             c: T & {{note: \"{note}\", size: a.size}}; d: T & {{note: \"{note}\", $depends_on: [a]}}; \
             e: L & {{name: \"e\", $depends_on: [a]}}"
        )
    };
    let estate = applied(&text("old"));
    edit(&estate, &text("new"));

    let plan = estate.json("plan");
    let linked = causes(&plan).into_iter().filter(|(_, it)| !it.is_empty());
    assert_eq!(
        json!(BTreeMap::from_iter(linked)),
        json!({"b": ["a"], "e": ["a"]})
    );
    let text = summary(&estate, "");
    has(&text, "      affects ~ b in note\n");
    has(&text, "read during the apply because of $depends_on");
}

#[test]
fn the_groups_do_not_tell_which_secrets_are_equal() {
    let text = |secrets: [&str; 4]| {
        format!(
            r#"resource "test_thing" "t" {{
              count = 4; name = "t${{count.index}}"; token = {secrets:?}[count.index]
              tags = {{ key = sensitive({secrets:?}[count.index]) }}
              b_set {{ value = sensitive({secrets:?}[count.index]) }}
            }}"#
        )
    };
    let estate = applied_folder(&text(["hush-a", "hush-b", "hush-b", "hush-c"]));

    write(&estate, &text(["hush-x"; 4]));
    let equal = summary(&estate, "");
    write(&estate, &text(["hush-w", "hush-x", "hush-y", "hush-z"]));
    assert_eq!(summary(&estate, ""), equal);
    assert!(!equal.contains("hush"), "{equal}");
    has(&equal, "~ 4 test_thing\n");
}

#[test]
fn a_change_with_two_causes_names_both() {
    let text = |version: &str| {
        format!(
            r#"resource "test_thing" "a" {{ name = "a{version}" }}
            resource "test_thing" "b" {{; name = "b"; note = "{version}"; }}
            resource "test_thing" "c" {{; name = "c"; names = [test_thing.a.id, test_thing.b.note]; }}
            resource "test_thing" "d" {{; name = "d"; names = [test_thing.b.note, "{version}"]; }}"#
        )
    };
    let estate = applied_folder(&text("1"));
    write(&estate, &text("2"));

    let text = summary(&estate, "");
    has(
        &text,
        "names: adds (known after apply), \"2\"\n          also affected by test_thing.b\n",
    );
    has(
        &text,
        "names: adds \"2\", \"2\"\n          also edited itself",
    );
}

#[test]
fn only_what_forces_a_replacement_is_its_cause() {
    let text = |version: &str| {
        format!(
            r#"resource "test_thing" "a" {{; name = "a"; note = "{version}"; }}
            resource "test_thing" "b" {{; name = "b{version}"; note = test_thing.a.note; }}"#
        )
    };
    let mut estate = applied_folder(&text("1"));
    estate.rules = json!([{"call": "read", "name": "b1", "set": {"mode": "moved"}}]);
    write(&estate, &text("2"));

    has(
        &summary(&estate, ""),
        "  -/+ test_thing.b\n      name forces the replacement: \"b1\" -> \"b2\"\n      \
         note: \"1\" -> \"2\"\n      also affected by test_thing.a\n\n",
    );
    assert!(!estate.plan().contains("drifted"));
}

#[test]
fn drift_is_a_cause_and_its_report_has_the_values() {
    let mut estate = applied_folder(
        r#"resource "test_thing" "a" {; name = "a"; size = 7; token = "hush-a"; }
        resource "test_thing" "b" { name = "b" }
        resource "test_thing" "c" {; name = "c"; note = test_thing.b.mode; }"#,
    );
    estate.rules = json!([
        {"call": "read", "name": "a", "set": {"size": 1, "token": "hush-b"}},
        {"call": "read", "name": "b", "set": {"mode": "moved"}},
    ]);

    // The second report has only the records that the first has written.
    for _ in 0..2 {
        has(
            &estate.ends(2, "drift"),
            "  test_thing.a has changed; an apply would update it\n      size: 7 -> 1\n      \
             token: a sensitive value\n",
        );
        let text = summary(&estate, "");
        has(
            &text,
            "test_thing.b has changed outside pravo: mode\n      affects ~ test_thing.c in note",
        );
        has(&text, "      because it was changed outside pravo");
    }
}

#[test]
fn drift_is_not_blamed_for_an_argument_that_was_edited_too() {
    let text = |size: u8| format!(r#"resource "test_thing" "a" {{; name = "a"; size = {size}; }}"#);
    let mut estate = applied_folder(&text(7));
    estate.rules = json!([{"call": "read", "name": "a", "set": {"size": 1}}]);
    write(&estate, &text(9));

    let text = summary(&estate, "");
    has(
        &text,
        "size: 1 -> 9\n      also changed outside pravo: size",
    );
    assert!(!text.contains("because"), "{text}");
}

#[test]
fn a_new_key_is_not_blamed_for_a_replacement_that_an_edit_forces() {
    let estate = applied_folder(r#"resource "test_thing" "db" { name = "old" }"#);
    write(
        &estate,
        r#"resource "test_thing" "key" { name = "key" }
        locals { key = test_thing.key.id }
        resource "test_thing" "db" {; name = "new"; note = local.key; }"#,
    );

    let text = summary(&estate, "");
    assert!(!text.contains("because"), "{text}");
    has(
        &text,
        "Creates 2 resources, 1 of them under another heading:",
    );
    has(&text, "The values of new resources are not shown");
}

#[test]
fn an_edited_resource_stands_before_those_that_it_replaces() {
    let text = |version: &str| {
        format!(
            r#"resource "test_thing" "a" {{; count = 2; name = "${{count.index}}${{test_thing.z.id}}"; }}
            resource "test_thing" "z" {{ name = "z{version}" }}"#
        )
    };
    let estate = applied_folder(&text("1"));
    write(&estate, &text("2"));
    has(
        &summary(&estate, ""),
        "Destroys 3 resources:\n  -/+ test_thing.z\n",
    );
}

#[test]
fn a_resource_under_a_new_name_stands_with_its_destroy() {
    let text = |label: &str| format!(r#"resource "test_thing" "{label}" {{ name = "db" }}"#);
    let estate = applied_folder(&text("old"));
    write(&estate, &text("new"));

    let expected = "Destroys 1 resource:
  - test_thing.old
      + test_thing.new takes its place
      because it is not in the configuration
      if that is only a new name, keep the object with a moved block";
    assert_eq!(summary(&estate, ""), expected);
    hand_to_terraform(&estate);
    assert_eq!(summary(&estate, ""), expected);
}

#[test]
fn a_long_plan_repeats_its_destroys_at_its_end() {
    let text = |version: &str, count: usize| {
        format!(
            r#"resource "test_thing" "db" {{ name = "db{version}" }}
            resource "test_thing" "t" {{; count = {count}; name = "t${{count.index}}"; }}"#
        )
    };
    let estate = applied_folder(&text("1", 0));
    let repeated = "Destroys 1 resource:\n  -/+ test_thing.db\n      name forces the replacement: \
                    \"db1\" -> \"db2\"\n\nPlan: ";

    write(&estate, &text("2", 1));
    assert!(!estate.plan().contains("Destroys"));
    write(&estate, &text("2", 30));
    has(&estate.plan(), repeated);
    has(
        &summary(&estate, ""),
        "Creates 31 resources, 1 of them under another heading:\n  + 30 of test_thing.t[*]",
    );
    has(
        &estate.ends(0, "apply -summary -auto-approve"),
        "without -summary.\n\nPlan: ",
    );
}

#[test]
fn names_and_values_stay_text() {
    let text = |version: &str| {
        format!(
            r#"resource "test_thing" "t" {{
              for_each = toset(["`x` @all\n# y"]); name = "t"
              tags = {{ "<b>\u001b[2J" = "{version}`\n- [a](b)\u202e" }}
            }}"#
        )
    };
    let estate = applied_folder(&text("1"));
    write(&estate, &text("2"));

    let terminal = summary(&estate, "");
    assert_eq!(terminal.lines().count(), 3, "{terminal}");
    assert!(!terminal.contains(['\u{1b}', '\u{202e}']), "{terminal}");
    has(
        &estate.ok(&["plan", "-format", "markdown"]),
        "- `~` `` test_thing.t[\"`x` @all\\n# y\"] ``\n  - `tags.\"<b>\\u001b[2J\"`: \
         `` \"1`\\n- [a](b)\\u202e\" -> \"2`\\n- [a](b)\\u202e\" ``\n",
    );
}
