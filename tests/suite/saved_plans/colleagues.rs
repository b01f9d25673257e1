//! A stored plan beside the applies of colleagues, in a Terraform folder.

use crate::support::estate::Estate;
use crate::support::folder::{folder, thing, write};
use crate::support::stored_plans::{status, store};
use crate::support::world::{Dice, has};
use serde_json::json;

/// The edits of a network, a subnet in it, and a server that uses the subnet's note.
#[derive(Clone, Copy, Debug, Default)]
struct Text {
    network_note: u64,
    subnet_note: u64,
    server_size: u64,
    has_no_server: bool,
    /// True if one more resource uses the server.
    has_user: bool,
}

impl Text {
    fn write(self, estate: &Estate) {
        let subnet = format!(
            "note = {}; depends_on = [test_thing.network]",
            self.subnet_note
        );
        let server = format!("note = test_thing.subnet.note; size = {}", self.server_size);

        let mut text = thing("network", &format!("note = {}", self.network_note));
        text += &thing("subnet", &subnet);
        if !self.has_no_server {
            text += &thing("server", &server);
        }
        if self.has_user && !self.has_no_server {
            text += &thing("user", "note = test_thing.server.id");
        }
        write(estate, &text);
    }
}

/// Stores the plan of `own`, lets a colleague apply `theirs`, and returns the ID of the plan.
fn overtaken(estate: &Estate, own: (Text, &str), theirs: (Text, &str)) -> String {
    Text::default().write(estate);
    estate.apply();

    own.0.write(estate);
    let id = store(estate, own.1);
    theirs.0.write(estate);
    estate.ends(0, format!("apply -auto-approve {}", theirs.1).trim());
    own.0.write(estate);
    estate.forget();
    id
}

#[test]
fn only_a_value_that_it_uses_makes_a_plan_stale() {
    let resized = Text {
        server_size: 2,
        ..Text::default()
    };
    let [mut unused, mut used] = [Text::default(); 2];
    (unused.network_note, used.subnet_note) = (1, 1);

    let estate = folder();
    let id = overtaken(&estate, (resized, ""), (unused, ""));
    has(
        &estate.ends(0, "plan list"),
        "may be stale: it reads test_thing.network",
    );
    estate.ends(0, &format!("apply {id}"));
    assert_eq!(estate.deeds(), ["update server"]);

    let id = overtaken(&estate, (resized, ""), (used, "-target=test_thing.subnet"));
    has(
        &estate.ends(3, &format!("apply {id}")),
        "other values for test_thing.subnet",
    );
    assert_eq!(estate.deeds(), [""; 0]);
}

#[test]
fn a_listing_calls_a_plan_stale_if_its_apply_does() {
    let draw = |dice: &mut Dice| {
        let mut text = Text::default();
        let flags = match dice.below(7) {
            0 => "-replace=test_thing.network",
            1 => "-replace=test_thing.server",
            number => {
                match number {
                    2 => text.network_note = 1,
                    3 => text.subnet_note = 1,
                    4 => text.server_size = 1,
                    5 => text.has_no_server = true,
                    _ => text.has_user = true,
                }
                ""
            }
        };
        (text, flags)
    };

    let estate = folder();
    let mut codes = std::collections::BTreeSet::new();
    for seed in 1..=pravo_trials::rounds(8, 40) {
        let mut dice = Dice(seed.into());
        let (own, theirs) = (draw(&mut dice), draw(&mut dice));
        let id = overtaken(&estate, own, theirs);

        let is_listed_stale = status(&estate, &id).ends_with("stale");
        let is_in_doubt = estate.ends(0, "plan list").contains("may be stale");
        let code = estate.run(&["apply", &id]).status.code().unwrap();
        let wanted: &[i32] = match (is_listed_stale, is_in_doubt) {
            (true, _) => &[3],
            (false, true) => &[0, 3],
            (false, false) => &[0],
        };
        assert!(wanted.contains(&code), "{own:?} after {theirs:?}: {code}");

        codes.insert(code);
        estate.ends(0, &format!("plan drop {id}"));
    }
    assert_eq!(codes, [0, 3].into());
}

#[test]
fn a_failed_change_keeps_its_reservation() {
    let mut estate = folder();
    write(&estate, &thing("db", "size = 1"));
    estate.apply();
    write(&estate, &thing("db", "size = 2"));
    let id = store(estate.by("ann"), "-reserve 1h -actor ann");

    estate.rules = json!([{"call": "apply", "error": "throttled"}]);
    estate.ends(1, &format!("apply {id} -actor ann"));
    estate.rules = json!([]);

    estate.ends(4, "apply -auto-approve -actor bob");
    estate.ends(0, &format!("apply {id} -actor ann"));
}

#[test]
fn a_data_source_below_an_updated_resource_is_read_again() {
    let text = |version: u64, key: &str| {
        let source = r#"data "test_lookup" "key" { name = test_thing.secret.id };"#;
        let secret = thing("secret", &format!("size = {version}"));
        secret + source + &thing("app", &format!("note = {key}"))
    };
    let answer = |text: &str| json!([{"call": "data", "set": {"answer": text}}]);

    for (later, code, deeds) in [("old", 0, 1), ("rotated", 3, 0)] {
        let mut estate = folder();
        estate.rules = answer("old");
        write(&estate, &text(1, "1"));
        estate.apply();
        write(&estate, &text(1, "data.test_lookup.key.answer"));
        estate.ends(0, "plan -out=next");

        write(&estate, &text(2, "1"));
        estate.ends(0, "apply -auto-approve -target=test_thing.secret");
        estate.rules = answer(later);

        write(&estate, &text(1, "data.test_lookup.key.answer"));
        estate.forget();
        estate.ends(code, "apply next");
        assert_eq!(estate.deeds().len(), deeds);
    }
}

#[test]
fn a_condition_is_checked_with_the_object_that_is_read_again() {
    let text = |size: u64, other: u64| {
        let condition = r#"condition = test_thing.db.mode != "bad"; error_message = "down""#;
        let check = format!("size = {size}; lifecycle {{; postcondition {{; {condition}; }}; }}");
        thing("db", &format!("size = {size}"))
            + &thing("web", &check)
            + &thing("other", &format!("size = {other}"))
    };
    let mut estate = folder();
    write(&estate, &text(1, 1));
    estate.apply();
    write(&estate, &text(2, 1));
    estate.ends(0, "plan -out=next");

    write(&estate, &text(1, 2));
    estate.apply();
    estate.rules = json!([{"call": "read", "name": "db", "set": {"mode": "bad"}}]);

    write(&estate, &text(2, 1));
    estate.forget();
    has(&estate.ends(3, "apply next"), "down");
    assert_eq!(estate.deeds(), [""; 0]);
}
