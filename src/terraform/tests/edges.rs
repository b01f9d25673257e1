//! Tests for the edges between instances.

use super::Memory;
use crate::evaluation::Outline;

const PASSING_MODULE: &str = r#"
    variable "in" {}
    output "out" { value = var.in }
"#;

/// Declares `t.a` and `t.b` for the same keys, with `argument` in the second, beside `more`.
fn outline(count: usize, more: &str, argument: &str) -> Outline {
    let text = format!(
        r#"
        locals {{ keys = toset([for i in range({count}) : "k${{i}}"]) }}
        resource "t" "a" {{ for_each = local.keys }}
        resource "t" "b" {{
          for_each = local.keys
          {argument}
        }}
        {more}
        "#
    );
    let host = Memory::new(&[("main.tf", &text), ("m/main.tf", PASSING_MODULE)]);
    host.load().unwrap().declare().unwrap()
}

#[test]
fn two_chained_loops_have_one_edge_for_each_key() {
    for (more, value) in [
        ("", "t.a[each.key].id"),
        ("", "zipmap(keys(t.a), values(t.a)[*].id)[each.key]"),
        (
            "locals { ids = {for k, v in t.a : k => upper(v.id)} }",
            "local.ids[each.key]",
        ),
        (
            "module \"m\" {\n source = \"./m\"\n in = t.a\n}",
            "module.m.out[each.key].id",
        ),
        (
            "module \"m\" {\n source = \"./m\"\n for_each = t.a\n in = each.value.id\n}",
            "module.m[each.key].out",
        ),
    ] {
        let nodes = outline(1000, more, &format!("name = {value}")).nodes;
        assert_eq!(nodes.len(), 2000);
        for (index, reader) in nodes[1000..].iter().enumerate() {
            assert_eq!(*reader.edges.nodes, [index], "{value}");
        }
    }
}

#[test]
fn an_edge_stays_unless_no_plan_can_need_it() {
    let other = r#"
        resource "t" "c" {}
        resource "t" "none" {
          count = 0
          name = t.c.id
        }
        locals { both = {a = t.a["k0"].id, c = t.c.id} }
    "#;
    for (argument, wanted) in [
        ("depends_on = [t.a]", "t.a.k0 t.a.k1"),
        ("depends_on = [t.none]", "t.c"),
        ("name = local.both.a", "t.a.k0 t.c"),
        ("name = true ? 1 : t.c.id", "t.c"),
        ("name = t.a[t.c.name].id", "t.a.k0 t.a.k1 t.c"),
        (
            r#"name = t.a["k0"].id == "" ? t.a["k1"].id : """#,
            "t.a.k0 t.a.k1",
        ),
        (
            r#"name = try(t.a["k0"].tags.x, t.a["k1"].id)"#,
            "t.a.k0 t.a.k1",
        ),
        (
            r#"tags = {for k, v in t.a["k0"].tags : k => t.a[v].id}"#,
            "t.a.k0 t.a.k1",
        ),
        (
            "dynamic \"rule\" {\n for_each = t.a[\"k0\"].tags\n content { name = t.a[\"k1\"].id }\n}",
            "t.a.k0 t.a.k1",
        ),
    ] {
        let nodes = outline(2, other, argument).nodes;
        let reader = nodes
            .iter()
            .find(|it| it.address.as_str() == "t.b.k0")
            .unwrap();
        let read = Vec::from_iter(
            reader
                .edges
                .nodes
                .iter()
                .map(|it| nodes[*it].address.as_str()),
        );
        assert_eq!(read.join(" "), wanted, "{argument}");
    }
}

#[test]
fn an_argument_reaches_into_another_call_of_the_same_module() {
    let root = r#"
        module "one" { source = "./m" }
        module "two" {
          source = "./m"
          in = true ? "" : module.one.out
        }
    "#;
    let module = r#"
        variable "in" { default = "" }
        resource "t" "a" { name = var.in }
        output "out" { value = t.a.id }
    "#;

    let host = Memory::new(&[("main.tf", root), ("m/main.tf", module)]);
    let nodes = host.load().unwrap().declare().unwrap().nodes;
    assert_eq!(*nodes[1].edges.nodes, [0]);
}

const NETWORK: &str = r#"
    variable "name" {}
    resource "t" "net" { name = var.name }
    resource "t" "route" { name = t.net.id }
    output "id" { value = t.net.id }
    output "name" { value = var.name }
    output "ready" {
      value = var.name
      depends_on = [t.route]
    }
"#;

const FIREWALL: &str = r#"
    variable "net" {}
    resource "t" "group" { name = var.net }
    resource "t" "spare" {
      count = 0
      name = var.net
    }
    resource "t" "rule" { name = concat([t.group.id], t.spare[*].id)[0] }
"#;

/// Returns the dependencies of a resource in the first of twenty firewalls, without the common
/// parts of their addresses. Those that it does not read are in parentheses.
fn edges_in_firewall(arguments: &str, resource: &str) -> String {
    let root = format!(
        r#"
        locals {{
          teams = toset([for i in range(20) : "k${{i}}"])
          ids = {{for k, v in module.n : k => v.id}}
          names = {{for k, v in module.n : k => v.name}}
        }}
        module "n" {{
          source = "./n"
          for_each = local.teams
          name = each.key
        }}
        module "f" {{
          source = "./f"
          for_each = local.teams
          {arguments}
        }}
        "#
    );
    let host = Memory::new(&[
        ("main.tf", &root),
        ("n/main.tf", NETWORK),
        ("f/main.tf", FIREWALL),
    ]);
    let nodes = host.load().unwrap().declare().unwrap().nodes;

    let address = format!("module.f.k0.t.{resource}");
    let edges = &nodes
        .iter()
        .find(|it| it.address.as_str() == address)
        .unwrap()
        .edges;
    let named = edges.nodes.iter().map(|node| match &edges.read {
        Some(read) if !read.contains(node) => format!("({})", nodes[*node].address),
        _ => nodes[*node].address.to_string(),
    });
    let all = Vec::from_iter(named.chain(edges.groups.iter().map(ToString::to_string)));
    all.join(" ").replace("module.", "").replace(".t.", ".")
}

#[test]
fn a_call_depends_only_on_the_instances_that_its_arguments_select() {
    let own = "(n.k0.net) (n.k0.route)";
    let all = "n[*].net[*] n[*].route[*]";
    for (arguments, resource, wanted) in [
        (
            "net = module.n[each.key].id",
            "group",
            "n.k0.net (n.k0.route)",
        ),
        (
            "net = module.n[each.key].id",
            "rule",
            &format!("{own} f.k0.group"),
        ),
        // The local reaches all outputs, and no value narrows the `depends_on` of one.
        (
            "net = lookup(local.ids, each.key)",
            "rule",
            &format!("{own} f.k0.group n[*].route[*]"),
        ),
        ("net = module.n[each.key].name", "group", own),
        ("net = module.n[each.key].ready", "group", own),
        (
            r#"net = "${module.n["k0"].id}${module.n["k1"].ready}""#,
            "group",
            "n.k0.net (n.k1.route)",
        ),
        ("net = local.names[each.key]", "group", all),
        (
            r#"net = [for each in [{key = "k1"}] : module.n[each.key].name][0]"#,
            "group",
            all,
        ),
        ("net = 1\ndepends_on = [module.n]", "group", "n[*]"),
        ("net = 1\ndepends_on = [module.n[\"k0\"]]", "group", "n[*]"),
    ] {
        assert_eq!(
            edges_in_firewall(arguments, resource),
            wanted,
            "{arguments}"
        );
    }
}
