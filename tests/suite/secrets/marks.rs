//! In a Terraform folder, an attribute that a provider returns is hidden if it contains a secret,
//! or if its record marks it as sensitive.

use crate::plans::folder::{applied_folder, empty_folder, write};
use crate::support::world::has;
use serde_json::json;

#[test]
fn an_answer_is_searched_for_the_secrets_inside_an_argument() {
    let mut estate = empty_folder();
    write(
        &estate,
        r#"
variable "password" {
  default   = "hush-password"
  sensitive = true
}
resource "test_thing" "release" {
  name = "release"
  note = yamlencode({ database = { password = var.password } })
}"#,
    );
    let in_other_form = r#"{"password":"hush-password"}"#;
    estate.rules = json!([{"call": "apply", "set": {"mode": in_other_form}}]);
    estate.apply();

    let shown = estate.ends(0, "show");
    has(&shown, r#""release""#);
    assert!(!shown.contains("hush"), "{shown}");
}

#[test]
fn a_marked_attribute_stays_hidden_in_its_readers_after_a_rotation() {
    let text = |note: &str| {
        format!(
            r#"
resource "test_thing" "db" {{
  name = "db"
  {note}
  lifecycle {{ ignore_changes = [note] }}
}}
resource "test_thing" "app" {{
  name = "app"
  note = "sql://app:${{test_thing.db.note}}@db"
}}"#
        )
    };
    let mut estate = applied_folder(&text(r#"note = sensitive("hush-first")"#));
    write(&estate, &text(""));
    estate.apply();

    estate.rules = json!([{"call": "read", "name": "db", "set": {"note": "hush-rotated"}}]);
    let plan = estate.ends(0, "plan");
    has(&plan, "test_thing.app will be updated");
    assert!(!plan.contains("hush"), "{plan}");
}
