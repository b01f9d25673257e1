//! Writes a root in Terraform's language.

use super::root::{Labels, Removal, Resource, Root};
use super::script::{Layout, Setting, Shape, Via};
use crate::support::estate::PROVIDER_BLOCKS;

/// The variables of the modules.
const INPUTS: [&str; 4] = ["key", "password", "b0", "b1"];

/// Returns the path and the text of each file.
pub(super) fn files(root: &Root) -> Vec<(&'static str, String)> {
    let mut files = vec![("main.tf", root_module(root))];
    match root.layout {
        Layout::Flat => {}
        Layout::Module => files.push(("site/main.tf", module_with_blocks(root))),
        Layout::NestedModule => {
            files.push(("site/main.tf", module_between(root)));
            files.push(("site/rack/main.tf", module_with_blocks(root)));
        }
    }
    files
}

fn root_module(root: &Root) -> String {
    let mut lines = vec![PROVIDER_BLOCKS.to_owned()];
    if root.has_inner_provider {
        let token = format!("token = test_thing.{}.mode", root.at(0).labels.present);
        let body = [r#"alias = "inner""#, r#"endpoint = "inner""#, &token];
        lines.push(block(r#"provider "test""#, &body));
    }
    if root.has_far_provider {
        let body = [r#"alias = "far""#, r#"endpoint = "far""#];
        lines.push(block(r#"provider "test""#, &body));
    }
    if root.any(|it| it.has(Via::Ephemeral)) {
        let header = r#"ephemeral "test_lookup" "pass""#;
        lines.push(block(header, &[r#"name = "pass""#]));
    }
    if root.any(|it| it.has(Via::Password)) {
        let default = format!("default = {:?}", root.password.text());
        let sensitive = format!("sensitive = {}", root.password.is_sensitive);
        lines.push(block(r#"variable "password""#, &[default, sensitive]));
    }
    if root.has_module() {
        lines.push(module_call(root));
        lines.extend(moves("module", &root.module));
    }

    lines.extend(blocks_of_side(root, false));
    lines.extend(root.resources.keys().map(|it| output(root, *it, false)));
    let sizes = serde_json::to_string(&root.sizes()).unwrap();
    lines.push(block(r#"output "sizes""#, &[format!("value = {sizes}")]));
    lines.join("\n")
}

fn module_with_blocks(root: &Root) -> String {
    let providers = block(
        "required_providers",
        &[r#"test = { source = "acme/test" }"#],
    );
    let mut lines = vec![block("terraform", &[providers])];
    lines.extend(variables());
    lines.extend(blocks_of_side(root, true));
    lines.extend(numbers_in_module(root).map(|it| output(root, it, true)));
    lines.join("\n")
}

/// Returns a module that passes its variables to `rack`, and the outputs of that back.
fn module_between(root: &Root) -> String {
    let mut call = vec![r#"source = "./rack""#.to_owned()];
    call.extend(INPUTS.map(|it| format!("{it} = var.{it}")));

    let mut lines = Vec::from(variables());
    lines.push(block(r#"module "rack""#, &call));
    for number in numbers_in_module(root) {
        let value = format!("value = module.rack.o{number}");
        lines.push(block(&format!(r#"output "o{number}""#), &[value]));
    }
    lines.join("\n")
}

fn variables() -> [String; 4] {
    INPUTS.map(|it| block(&format!(r#"variable "{it}""#), &["default = null"]))
}

fn numbers_in_module(root: &Root) -> impl Iterator<Item = usize> {
    let numbers = root.resources.keys().copied();
    numbers.filter(|it| root.is_in_module(*it))
}

/// Passes in only what the module reads, so that it needs nothing else.
fn module_call(root: &Root) -> String {
    let mut body = vec![
        r#"source = "./site""#.to_owned(),
        format!("for_each = toset({:?})", root.module_keys()),
        "key = each.key".to_owned(),
    ];
    if numbers_in_module(root).any(|it| root.at(it).has(Via::Password)) {
        body.push("password = var.password".to_owned());
    }
    for number in root.with_needs([2, 3].into()).range(..2) {
        body.push(format!("b{number} = {}", ids(root, *number, false)));
    }
    block(&format!(r#"module "{}""#, root.module.present), &body)
}

/// Returns the resources and `removed` blocks inside of the module, or those outside.
fn blocks_of_side(root: &Root, is_inside: bool) -> Vec<String> {
    let is_here = |number| root.is_in_module(number) == is_inside;
    let resources = root.resources.values().filter(|it| is_here(it.number));
    let removals = root.removals.iter().filter(|it| is_here(it.number));

    let declared = resources.flat_map(|it| declarations(root, it));
    declared.chain(removals.flat_map(removed_blocks)).collect()
}

fn removed_blocks(removal: &Removal) -> impl Iterator<Item = String> {
    removal.labels.all().map(|label| {
        let lifecycle = block("lifecycle", &[format!("destroy = {}", removal.destroys)]);
        block(
            "removed",
            &[format!("from = test_thing.{label}"), lifecycle],
        )
    })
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
        Shape::Count => {
            let default = format!("default = {}", resource.keys().len());
            blocks.push(block(&format!(r#"variable "size{number}""#), &[default]));
            (format!("count = var.size{number}"), "${count.index}")
        }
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
            _ => continue,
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
    if resource.is_far {
        body.push("provider = test.far".to_owned());
    }
    if resource.has(Via::Ephemeral) {
        body.push("secret = ephemeral.test_lookup.pass.answer".to_owned());
    }
    if resource.has(Via::Password) {
        body.push(r#"tags = { login = "user:${var.password}@host" }"#.to_owned());
    }
    body.push(lifecycle(root, resource));

    let header = format!(r#"resource "test_thing" "{}""#, resource.labels.present);
    blocks.push(block(&header, &body));
    blocks.extend(moves("test_thing", &resource.labels));
    blocks.extend(resource.import.iter().map(|id| {
        let to = format!("to = test_thing.{}", resource.labels.present);
        block("import", &[to, format!("id = {id:?}")])
    }));
    blocks
}

fn lifecycle(root: &Root, resource: &Resource) -> String {
    let mut body = Vec::from_iter(resource.lifecycle.iter().map(|it| match it {
        Setting::CreateBeforeDestroy => "create_before_destroy = true",
        Setting::PreventDestroy => "prevent_destroy = true",
        Setting::IgnoreChanges => "ignore_changes = [note]",
    }));
    let triggers = listed(root, resource, Via::Trigger);
    let triggers = format!("replace_triggered_by = [{triggers}]");
    body.push(&triggers);
    block("lifecycle", &body)
}

fn moves(kind: &str, labels: &Labels) -> Vec<String> {
    let moved = |(from, to)| {
        let body = [format!("from = {kind}.{from}"), format!("to = {kind}.{to}")];
        block("moved", &body)
    };
    labels.all().zip(labels.all().skip(1)).map(moved).collect()
}

/// Returns the addresses at the end of the edges of one kind.
fn listed(root: &Root, resource: &Resource, via: Via) -> String {
    let edges = resource.edges.iter().filter(|it| it.via == via);
    let addresses = edges.map(|it| format!("test_thing.{}", root.at(it.to).labels.present));
    Vec::from_iter(addresses).join(", ")
}

/// Returns an expression for the list of the `id`s of a block.
fn ids(root: &Root, number: usize, is_inside: bool) -> String {
    let resource = root.at(number);
    let address = format!("test_thing.{}", resource.labels.present);
    let module = &root.module.present;
    match (is_inside, root.is_in_module(number), resource.shape) {
        (true, false, _) => format!("var.b{number}"),
        (false, true, _) => format!("flatten([for it in module.{module} : it.o{number}])"),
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
