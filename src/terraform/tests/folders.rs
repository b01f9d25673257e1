//! Tests for loading, for files, and for what is refused.

use super::Memory;

#[test]
fn a_mistake_has_a_code_and_a_position() {
    for (text, wanted) in [
        ("locals {\n  a = [1 2]\n}", "syntax at main.tf:2:10"),
        (
            "locals {\n  a = \"é${upper([])}\"\n}",
            "wrong-type at main.tf:2:18",
        ),
        (
            "locals {\n  a = try(var.b, 1)\n}",
            "unknown-name at main.tf:2:11",
        ),
        (
            "locals {\n  a = try(local.b, 1)\n  b = [][0]\n}",
            "undefined-field at main.tf:3:7",
        ),
        (
            "locals {\n  a = local.b\n  b = local.a\n}",
            "cycle at main.tf:2:7",
        ),
        (
            "locals { a = 1 }\nlocals { a = 2 }",
            "invalid at main.tf:2:10",
        ),
        ("# note\rlocals { a = 1 }\r", "invalid at main.tf:1:7"),
        ("variable \"a\" { typ = string }", "invalid at main.tf:1:16"),
        ("variable \"a\" { type = strin }", "invalid at main.tf:1:23"),
        (
            "locals { a = base65gzip(1) }",
            "unknown-name at main.tf:1:14",
        ),
    ] {
        assert_eq!(
            Memory::new(&[("main.tf", text)]).ask("local.a"),
            wanted,
            "{text}"
        );
    }
}

#[test]
fn each_source_of_a_variable_wins_over_those_before_it() {
    let sources = [
        ("main.tf", "variable \"a\" { default = [0] }"),
        (
            "main.tofu",
            "variable \"a\" {\n type = any\n default = [1]\n}",
        ),
        ("$TF_VAR_a", "[2]"),
        ("terraform.tfvars", "\u{feff}a = [3]\r\n"),
        ("terraform.tfvars.json", "{\"a\": [4]}"),
        ("a.auto.tfvars.json", "{\"a\": [5]}"),
        ("b.auto.tfvars", "a = [6]"),
    ];
    for last in 0..sources.len() {
        assert_eq!(
            Memory::new(&sources[..=last]).ask("var.a[0]"),
            last.to_string()
        );
    }
}

#[test]
fn a_variable_is_validated_once_it_is_known() {
    let text =
        "variable \"a\" {\nvalidation {\ncondition = var.a > 1\nerror_message = \"low\"\n}\n}";
    let ask = |values| Memory::new(&[("main.tf", text), ("terraform.tfvars", values)]).ask("var.a");

    assert_eq!(ask(""), "(known after apply)");
    assert_eq!(ask("a = 2"), "2");
    assert_eq!(ask("a = 1"), "condition at main.tf:3:13");
}

#[test]
fn an_error_that_an_unknown_may_remove_leaves_try_and_can_unknown() {
    let host = Memory::new(&[("main.tf", "variable \"a\" {}")]);
    for expression in ["can([][0] || var.a)", "try([][0] && var.a, 1)"] {
        assert_eq!(host.ask(expression), "(known after apply)");
    }
}

#[test]
fn functions_reach_the_world_through_the_host() {
    let host = Memory::new(&[
        ("web/a.txt", "Hi ${who}"),
        ("web/css/b.css", ""),
        ("$HOME", "/home/a"),
    ]);
    for (expression, wanted) in [
        (r#"templatefile("./web/a.txt", {who = 1})"#, r#""Hi 1""#),
        (
            r#"templatefile("web/a.txt", {})"#,
            "unknown-name at web/a.txt:1:6",
        ),
        (r#"fileset("web", "*")"#, r#"toset([ "a.txt", ])"#),
        (r#"fileset("w*", "*")"#, r#"toset([ "../web/a.txt", ])"#),
        (r#"fileset("web", "../web/a*")"#, r#"toset([ "a.txt", ])"#),
        (
            r#"fileset(".", "web/**/?.{css,js}")"#,
            r#"toset([ "web/css/b.css", ])"#,
        ),
        (r#"filemd5("web/a.txt") == md5(file("web/a.txt"))"#, "true"),
        (r#"fileexists("web/b.txt")"#, "false"),
        (
            r#"[abspath("a/.."), pathexpand("~/b")]"#,
            r#"[ "/root", "/home/a/b", ]"#,
        ),
        ("timestamp()", r#""2030-01-02T03:04:05Z""#),
    ] {
        assert_eq!(host.ask(expression), wanted, "{expression}");
    }
}

/// Returns locals from `v0` on, each made from the one before it, which stands for `@`.
fn chain(count: usize, step: &str) -> Memory {
    let lines = (1..=count).map(|n| {
        format!(
            "v{n} = {}\n",
            step.replace('@', &format!("local.v{}", n - 1))
        )
    });
    Memory::new(&[(
        "main.tf",
        &format!("locals {{\nv0 = 1\n{}}}", String::from_iter(lines)),
    )])
}

#[test]
fn a_long_chain_of_locals_is_computed_once_and_fits_the_stack() {
    assert_eq!(chain(10_000, "max(@, @) + 1").ask("local.v10000"), "10001");
}

#[test]
fn a_value_past_a_limit_is_refused_even_inside_try() {
    for step in ["[@]", "[@, @]", "\"${@}${@}\"", "(@ + 1) * @"] {
        assert!(
            chain(200, step).ask("local.v200").starts_with("limit"),
            "{step}"
        );
    }

    let aliases = String::from_iter((1..40).map(|n| format!("- &a{n} [*a{0}, *a{0}]\n", n - 1)));
    let host = Memory::new(&[
        ("aliases", &format!("- &a0 x\n{aliases}")),
        ("again", "${templatefile(\"again\", {})}"),
    ]);
    for expression in [
        "1e999999999",
        "setproduct(range(1000), range(1000), range(1000))",
        r#"format("%9999999999d", 1)"#,
        r#"format("%.9999999999f", 1)"#,
        r#"indent(1e12, "\n")"#,
        r#"yamldecode(file("aliases"))"#,
        r#"templatefile("again", {})"#,
    ] {
        assert!(
            host.ask(&format!("try({expression}, 0)"))
                .starts_with("limit"),
            "{expression}"
        );
    }
}

#[test]
fn an_argument_that_is_written_as_blocks_is_unset_without_any() {
    let text = r#"
        resource "t" "a" {
          count = 2
          dynamic "route" {
            for_each = range(count.index)
            content { to = route.value }
          }
        }
    "#;
    let mut evaluation = Memory::new(&[("main.tf", text)]).console().unwrap();

    let is_unset = [0, 1].map(|node| {
        evaluation
            .config(node)
            .unwrap()
            .data
            .get("route")
            .unwrap()
            .is_null()
    });
    assert_eq!(is_unset, [true, false]);
}
