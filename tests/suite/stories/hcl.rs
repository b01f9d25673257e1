//! Writes a root in Terraform's language.

use super::root::{Resource, Root};
use super::script::{Lifecycle, Shape, Via};
use crate::support::estate::PROVIDER_BLOCKS;

/// Returns the text of the root module.
pub(super) fn root_module(root: &Root) -> String {
    let mut lines = vec![PROVIDER_BLOCKS.to_owned()];
    if root.has_inner_provider {
        let token = format!("token = test_thing.{}.mode", root.at(0).label);
        let body = [r#"alias = "inner""#, r#"endpoint = "inner""#, &token];
        lines.push(block(r#"provider "test""#, &body));
    }
    if root.any(|it| it.has(Via::Ephemeral)) {
        let header = r#"ephemeral "test_lookup" "password""#;
        lines.push(block(header, &[r#"name = "password""#]));
    }
    if root.has_module {
        lines.push(module_call(root));
    }

    for resource in root.resources.values() {
        if !root.is_in_module(resource.number) {
            lines.extend(declarations(root, resource));
        }
        lines.push(output(root, resource.number, false));
    }
    lines.join("\n")
}

/// Returns the text of the module `site`.
pub(super) fn site_module(root: &Root) -> String {
    let providers = block(
        "required_providers",
        &[r#"test = { source = "acme/test" }"#],
    );
    let mut lines = vec![block("terraform", &[providers])];
    for name in ["key", "b0", "b1"] {
        lines.push(block(&format!(r#"variable "{name}""#), &["default = null"]));
    }

    for resource in root.resources.values() {
        if root.is_in_module(resource.number) {
            lines.extend(declarations(root, resource));
            lines.push(output(root, resource.number, true));
        }
    }
    lines.join("\n")
}

/// Passes in only what the module reads, so that it needs nothing else.
fn module_call(root: &Root) -> String {
    let mut body = vec![
        r#"source = "./site""#.to_owned(),
        format!("for_each = toset({:?})", root.module_keys()),
        "key = each.key".to_owned(),
    ];
    for number in root.with_needs([2, 3].into()).range(..2) {
        body.push(format!("b{number} = {}", ids(root, *number, false)));
    }
    block(r#"module "site""#, &body)
}

fn output(root: &Root, number: usize, is_inside: bool) -> String {
    let value = format!("value = {}", ids(root, number, is_inside));
    block(&format!(r#"output "o{number}""#), &[value])
}

/// Returns a resource with its data sources and `moved` blocks.
fn declarations(root: &Root, resource: &Resource) -> Vec<String> {
    let number = resource.number;
    let is_inside = root.is_in_module(number);
    let mut blocks = Vec::new();
    let mut body = Vec::new();

    let (repetition, key) = match resource.shape {
        Shape::Single => (String::new(), ""),
        Shape::Count => (
            format!("count = {}", resource.keys().len()),
            "${count.index}",
        ),
        Shape::ForEach => (
            format!("for_each = toset({:?})", resource.keys()),
            "${each.key}",
        ),
        Shape::Loop => (
            format!("for_each = toset({})", ids(root, 0, is_inside)),
            "${each.key}",
        ),
    };
    body.push(repetition);

    let module_key = if is_inside { "${var.key}" } else { "" };
    let mut name = format!("b{number}/{module_key}{key}/g{}/", resource.generation);
    let joined = |number| format!(r#"join("+", {})"#, ids(root, number, is_inside));
    if resource.has_lookup {
        let name = resource.looked_up().map_or(r#""fixed""#.to_owned(), joined);
        let header = format!(r#"data "test_lookup" "d{number}""#);
        blocks.push(block(&header, &[format!("name = {name}")]));
    }
    if resource.has(Via::DataOfProvider) {
        let header = format!(r#"data "test_lookup" "zone{number}""#);
        blocks.push(block(
            &header,
            &["provider = test.inner", r#"name = "zone""#],
        ));
    }

    let mut values = Vec::new();
    for edge in &resource.edges {
        let value = match edge.via {
            Via::Reference => joined(edge.to),
            Via::DataSource => format!("data.test_lookup.d{number}.answer"),
            Via::DataOfProvider => format!("data.test_lookup.zone{number}.answer"),
            Via::DependsOn | Via::Trigger | Via::Provider | Via::Ephemeral => continue,
        };
        if edge.is_in_name {
            name += &format!("${{{value}}}");
        }
        values.push(value);
    }

    body.push(format!(r#"name = "{name}""#));
    body.push(format!("names = [{}]", values.join(", ")));
    body.push(format!(r#"note = "n{}""#, resource.note));
    body.push(r#"token = "hush-token""#.to_owned());
    body.push(format!(
        "depends_on = [{}]",
        listed(root, resource, Via::DependsOn)
    ));
    if resource.has(Via::Provider) {
        body.push("provider = test.inner".to_owned());
    }
    if resource.has(Via::Ephemeral) {
        body.push("secret = ephemeral.test_lookup.password.answer".to_owned());
    }
    body.push(lifecycle(root, resource));

    let header = format!(r#"resource "test_thing" "{}""#, resource.label);
    blocks.push(block(&header, &body));
    blocks.extend(moves(resource));
    blocks.extend(resource.import.iter().map(|id| {
        let to = format!("to = test_thing.{}", resource.label);
        block("import", &[to, format!("id = {id:?}")])
    }));
    blocks
}

fn lifecycle(root: &Root, resource: &Resource) -> String {
    let setting = match resource.lifecycle {
        Lifecycle::Plain => "",
        Lifecycle::CreateBeforeDestroy => "create_before_destroy = true",
        Lifecycle::PreventDestroy => "prevent_destroy = true",
        Lifecycle::IgnoreChanges => "ignore_changes = [note]",
    };
    let triggers = listed(root, resource, Via::Trigger);
    let triggers = format!("replace_triggered_by = [{triggers}]");
    block("lifecycle", &[setting, &triggers])
}

fn moves(resource: &Resource) -> Vec<String> {
    let labels = resource.former_labels.iter().chain([&resource.label]);
    let moved = |(from, to)| {
        let body = [
            format!("from = test_thing.{from}"),
            format!("to = test_thing.{to}"),
        ];
        block("moved", &body)
    };
    labels.clone().zip(labels.skip(1)).map(moved).collect()
}

/// Returns the addresses at the end of the edges of one kind.
fn listed(root: &Root, resource: &Resource, via: Via) -> String {
    let edges = resource.edges.iter().filter(|it| it.via == via);
    let addresses = edges.map(|it| format!("test_thing.{}", root.at(it.to).label));
    Vec::from_iter(addresses).join(", ")
}

/// Returns an expression for the list of the `id`s of a block.
fn ids(root: &Root, number: usize, is_inside: bool) -> String {
    let resource = root.at(number);
    let address = format!("test_thing.{}", resource.label);
    match (is_inside, root.is_in_module(number), resource.shape) {
        (true, false, _) => format!("var.b{number}"),
        (false, true, _) => format!("flatten([for it in module.site : it.o{number}])"),
        (_, _, Shape::Single) => format!("[{address}.id]"),
        (_, _, Shape::Count) => format!("{address}[*].id"),
        (_, _, Shape::ForEach | Shape::Loop) => format!("[for it in {address} : it.id]"),
    }
}

fn block(header: &str, body: &[impl AsRef<str>]) -> String {
    let lines = body.iter().flat_map(|it| it.as_ref().lines());
    let body: String = lines.map(|it| format!("  {it}\n")).collect();
    format!("{header} {{\n{body}}}")
}
