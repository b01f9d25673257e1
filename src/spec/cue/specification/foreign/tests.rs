//! Tests for which strings count as references.

use super::*;

fn reported(text: &str) -> Vec<(String, Option<String>)> {
    let inner = Data::Map([("b".to_owned(), Data::List(vec![text.into()]))].into());
    let config = Data::Map([("a".to_owned(), inner)].into());
    let is_node = |address: &Address| ["web", "users.ann"].contains(&address.as_str());
    let found = foreign_references(&config, &is_node).into_iter();
    found.map(|w| (w.summary, w.attribute)).collect()
}

#[test]
fn a_text_that_names_a_node_as_terraform_does_is_told_with_the_right_form() {
    for (text, reference) in [
        ("${web.id}", "web.id"),
        ("${aws_instance.web.id}", "web.id"),
        ("${var.env}", "env"),
        ("${upper(web.id)}", "…"),
        ("http://${ web.id }/x", "web.id"),
        ("${HOME}/${users.ann.name}", "users.ann.name"),
        ("${web.list[0]}", "web.list[0]"),
    ] {
        let found = reported(text);
        assert_eq!(found.len(), 1, "{text}");
        assert!(
            found[0].0.contains(&format!("\"\\({reference})\"")),
            "{found:?}"
        );
        assert_eq!(found[0].1.as_deref(), Some("a.b"));
    }
}

#[test]
fn what_a_shell_or_a_template_puts_in_braces_is_left_alone() {
    for text in [
        "${HOME}",
        "${}",
        "${web.id",
        "$web.id",
        "{web.id}",
        "${users.bob}",
        "${Date.now()}",
        "${AWS::Region}",
        "${web:-x}",
    ] {
        assert_eq!(reported(text), [], "{text}");
    }
}
