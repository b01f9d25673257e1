//! Writes a root in CUE.

use super::root::{Resource, Root};
use super::script::{Layout, Setting, Shape, Via};

const HEAD: &str = r#"package main

import "list"
import "strings"
import "pravo.dev/pravo"
import "pravo.dev/providers/acme/test"

_join: strings.Join
_range: list.Range
$test: test.#Provider & {endpoint: "here", token: "t"}"#;

const CALL: &str = r#"package main

import "pravo.dev/pravo"
import "pravo.dev/modules/folder"

$settings: modules: folder: source: "./app"
app: folder.#Module"#;

/// Returns a root that calls the folder `app`, and passes its outputs on.
pub(super) fn caller(root: &Root) -> String {
    let mut lines = vec![CALL.to_owned()];
    for number in root.resources.keys() {
        lines.push(output(
            &format!("o{number}"),
            &format!("app.outputs.o{number}"),
        ));
    }
    lines.push(output("sizes", "app.outputs.sizes"));
    lines.join("\n")
}

/// Returns a root that declares everything itself. A struct takes the place of the module.
pub(super) fn whole(root: &Root) -> String {
    let mut lines = vec![HEAD.to_owned()];
    if root.has_inner_provider {
        lines.push(format!(
            r#"$inner: test.#Provider & {{endpoint: "inner", token: {}.mode}}"#,
            root.at(0).labels.present
        ));
    }
    if root.has_far_provider {
        lines.push(r#"$far: test.#Provider & {endpoint: "far"}"#.to_owned());
    }
    if root.any(|it| it.has(Via::Password)) {
        lines.push(format!(
            r#"password: pravo.#Env & {{name: "{}", sensitive: {}}}"#,
            root.password.variable(),
            root.password.is_sensitive
        ));
    }
    if root.any(|it| it.has(Via::Ephemeral)) {
        lines.push(r#"pass: $test.#Ephemeral.test_lookup & {name: "pass"}"#.to_owned());
    }

    let mut site = Vec::new();
    for resource in root.resources.values() {
        let number = resource.number;
        if root.is_in_module(number) {
            site.extend(declarations(root, resource));
        } else {
            lines.extend(declarations(root, resource));
        }
        let value = format!("[{}]", ids(root, number, false));
        lines.push(output(&format!("o{number}"), &value));
    }
    let sizes = serde_json::to_string(&root.sizes()).unwrap();
    lines.push(output("sizes", &sizes));

    let nested = if is_nested(root) { "rack: " } else { "" };
    lines.push(format!(
        "{}: {{for m in {:?} {{(m): {nested}{{\n{}\n}}}}}}",
        root.module.present,
        root.module_keys(),
        site.join("\n")
    ));
    lines.join("\n")
}

fn is_nested(root: &Root) -> bool {
    root.layout == Layout::NestedModule
}

fn output(name: &str, value: &str) -> String {
    format!("{name}: pravo.#Output & {{value: {value}}}")
}

/// Returns a resource with its data sources.
fn declarations(root: &Root, resource: &Resource) -> Vec<String> {
    let number = resource.number;
    let is_inside = root.is_in_module(number);
    let mut lines = Vec::new();

    let module_key = if is_inside { r"\(m)" } else { "" };
    let key = match resource.shape {
        Shape::Single => "",
        _ => r"\(k)",
    };
    let mut name = format!("b{number}/{module_key}{key}/g{}/", resource.generation);
    let joined = |number| format!(r#"strings.Join([{}], "+")"#, ids(root, number, is_inside));
    if resource.has_lookup {
        let name = resource.looked_up().map_or(r#""fixed""#.to_owned(), joined);
        lines.push(format!(
            "d{number}: $test.#Data.test_lookup & {{name: {name}}}"
        ));
    }
    if resource.has(Via::DataOfProvider) {
        lines.push(format!(
            r#"zone{number}: $inner.#Data.test_lookup & {{name: "zone"}}"#
        ));
    }

    let mut values = Vec::new();
    for edge in &resource.edges {
        let value = match edge.via {
            Via::Reference => joined(edge.to),
            Via::DataSource => format!("d{number}.answer"),
            Via::DataOfProvider => format!("zone{number}.answer"),
            _ => continue,
        };
        if edge.is_in_name {
            name += &format!(r"\({value})");
        }
        values.push(value);
    }

    let mut fields = vec![
        format!(r#"name: "{name}""#),
        format!("names: [{}]", values.join(", ")),
        format!(r#"note: "n{}""#, resource.note),
        r#"token: "hush-token""#.to_owned(),
    ];
    if resource.has(Via::Ephemeral) {
        fields.push("secret: pass.answer".to_owned());
    }
    if resource.has(Via::Password) {
        fields.push(r#"tags: login: "user:\(password.value)@host""#.to_owned());
    }
    fields.extend(own_fields(root, resource));

    let provider = if resource.has(Via::Provider) {
        "$inner"
    } else if resource.is_far {
        "$far"
    } else {
        "$test"
    };
    let thing = format!(
        "{provider}.#Resource.test_thing & {{\n\t{}\n}}",
        fields.join("\n\t")
    );
    let instances = match resource.shape {
        Shape::Single => thing,
        Shape::Count => {
            lines.push(format!("_size{number}: {}", resource.keys().len()));
            format!("[for k in list.Range(0, _size{number}, 1) {{{thing}}}]")
        }
        Shape::ForEach => format!("{{for k in {:?} {{(k): {thing}}}}}", resource.keys()),
        Shape::Loop => format!("{{for k in [{}] {{(k): {thing}}}}}", ids(root, 0, false)),
    };
    lines.push(format!("{}: {instances}", resource.labels.present));
    lines
}

/// Returns the fields that begin with `$`.
fn own_fields(root: &Root, resource: &Resource) -> Vec<String> {
    let settings = Vec::from_iter(resource.lifecycle.iter().map(|it| match it {
        Setting::CreateBeforeDestroy => "create_before_destroy: true",
        Setting::PreventDestroy => "prevent_destroy: true",
        Setting::IgnoreChanges => r#"ignore_changes: ["note"]"#,
    }));
    let mut fields = vec![format!("$lifecycle: {{{}}}", settings.join(", "))];

    let lists = [
        (Via::DependsOn, "$depends_on"),
        (Via::Trigger, "$lifecycle: replace_triggered_by"),
    ];
    for (via, field) in lists.into_iter().filter(|(via, _)| resource.has(*via)) {
        let edges = resource.edges.iter().filter(|it| it.via == via);
        let listed = Vec::from_iter(edges.map(|it| elements(root.at(it.to), "", "")));
        fields.push(format!("{field}: [{}]", listed.join(", ")));
    }

    let former = former_addresses(root, resource);
    if !former.is_empty() {
        fields.push(format!("$from: [{}]", former.join(", ")));
    }
    fields.extend(resource.import.iter().map(|id| format!("$import: {id:?}")));
    fields
}

/// Returns each address that an instance may have had, in quotes.
fn former_addresses(root: &Root, resource: &Resource) -> Vec<String> {
    let nested = if is_nested(root) { "rack." } else { "" };
    let parents = if root.is_in_module(resource.number) {
        Vec::from_iter(root.module.all().map(|it| format!(r"{it}.\(m).{nested}")))
    } else {
        vec![String::new()]
    };
    let key = match resource.shape {
        Shape::Single => "",
        Shape::Count => r"[\(k)]",
        Shape::ForEach | Shape::Loop => r".\(k)",
    };

    let mut addresses = Vec::new();
    for parent in parents {
        let labels = resource.labels.all();
        addresses.extend(labels.map(|it| format!(r#""{parent}{it}{key}""#)));
    }

    // The last one is the present address.
    addresses.pop();
    addresses
}

/// Returns the `id`s of a block, as elements of a list.
fn ids(root: &Root, number: usize, is_inside: bool) -> String {
    let resource = root.at(number);
    if is_inside || !root.is_in_module(number) {
        return elements(resource, "", ".id");
    }
    let parent = if is_nested(root) { "s.rack." } else { "s." };
    let elements = elements(resource, parent, ".id");
    format!("for s in {} {elements}", root.module.present)
}

/// Returns the instances of a block, or an attribute of each, as elements of a list.
fn elements(resource: &Resource, parent: &str, attribute: &str) -> String {
    let label = &resource.labels.present;
    match (resource.shape, parent) {
        (Shape::Single, "") => format!("{label}{attribute}"),
        (Shape::Single, _) => format!("{{{parent}{label}{attribute}}}"),
        _ => format!("for it in {parent}{label} {{it{attribute}}}"),
    }
}
