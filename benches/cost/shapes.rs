//! Ways to write a specification in which the number of edges grows linearly with the resources.

/// The start of every specification. `root` is there for others to read, and `edited` is the one
/// resource that an edit changes.
const HEAD: &str = r#"package cost

import (
	"list"
	"pravo.dev/pravo"
	loc "pravo.dev/providers/hashicorp/local"
	nul "pravo.dev/providers/hashicorp/null:null_"
)

$settings: pravo.#Settings & {refresh: "24h"}
$local: loc.#Provider
$null: nul.#Provider

let Thing = $null.#Resource.null_resource
_names: [for i in list.Range(0, COUNT, 1) {"n\(i)"}]

root: Thing
edited: Thing & {triggers: revision: "REVISION"}
"#;

/// One way to write a specification.
#[derive(Clone, Copy)]
pub struct Shape {
    /// Its name on the command line.
    pub name: &'static str,
    /// How many resources and data sources each of `_names`, or each `line`, adds.
    width: usize,
    /// The text that is written once.
    once: &'static str,
    /// The text that is repeated, with a number for `THIS` and the number before it for `LAST`.
    line: &'static str,
}

const fn looped(name: &'static str, width: usize, once: &'static str) -> Shape {
    let line = "";
    Shape {
        name,
        width,
        once,
        line,
    }
}

const fn repeated(name: &'static str, width: usize, line: &'static str) -> Shape {
    let once = "r0: Thing";
    Shape {
        name,
        width,
        once,
        line,
    }
}

/// All shapes.
pub static SHAPES: [Shape; 18] = [
    looped(
        "repeated-default",
        1,
        r#"_team: {}
        for name in _names {_team: {roles: *["read"] | [...string], mode: *"closed" | string}}
        hosts: {for name in _names {(name): Thing & {triggers: (_team.mode): _team.roles[0]}}}"#,
    ),
    looped(
        "shared-base",
        1,
        r#"#A: a: "1", #B: b: "1", #C: {#A, #B}, #D: {#B, #C}, #E: {#C, #D}, #F: {#D, #E}, #G: {#E, #F}
        #H: {#F, #G}, #I: {#G, #H}, #J: {#H, #I}, #K: {#I, #J}, #L: {#J, #K}
        #M: {#K, #L}, #N: {#L, #M}
        hosts: {for name in _names {(name): Thing & {triggers: {#N, host: name}}}}"#,
    ),
    looped(
        "writes-own-source",
        1,
        r#"_sites: {for name in _names {(name): public: true}}
        for name, site in _sites {if site.public {_sites: (name): port: "443"}}
        hosts: {for name, site in _sites {(name): Thing & {triggers: port: site.port}}}"#,
    ),
    repeated(
        "fields",
        2,
        "rTHIS: Thing, sTHIS: Thing & {triggers: up: rTHIS.id}",
    ),
    repeated("chain", 1, "rTHIS: Thing & {triggers: up: rLAST.id}"),
    repeated(
        "chain-of-copies",
        1,
        "r0: triggers: up: root.id, rTHIS: Thing & {triggers: up: rLAST.triggers.up}",
    ),
    repeated("depends-on", 1, "rTHIS: Thing & {$depends_on: [rLAST]}"),
    repeated(
        "conditions",
        2,
        r#"rTHIS: Thing, sTHIS: {if rTHIS.id != "" {inner: Thing}}"#,
    ),
    repeated(
        "triggers",
        2,
        "rTHIS: Thing, sTHIS: Thing & {$lifecycle: replace_triggered_by: [rTHIS]}",
    ),
    looped(
        "loop-over-resources",
        2,
        "nets: {for name in _names {(name): Thing}}
        hosts: {for name, net in nets {(name): Thing & {triggers: up: net.id}}}",
    ),
    looped(
        "loop-with-lookup",
        2,
        "nets: {for name in _names {(name): Thing}}
        ids: {for name, net in nets {(name): net.id}}
        hosts: {for name in _names {(name): Thing & {triggers: up: ids[name]}}}",
    ),
    looped(
        "loop-over-data",
        2,
        r#"files: {for name in _names {(name): $local.#Data.local_file & {filename: "input.txt"}}}
        hosts: {for name, file in files {(name): Thing & {triggers: up: file.content}}}"#,
    ),
    looped(
        "loop-decided-by-data",
        1,
        r#"file: $local.#Data.local_file & {filename: "input.txt"}
        hosts: {for name in _names {"\(file.content)-\(name)": Thing}}"#,
    ),
    looped(
        "loop-at-top",
        2,
        r#"nets: {for name in _names {(name): Thing & {triggers: up: root.id}}}
        for name, net in nets {"host-\(name)": Thing & {triggers: up: net.id}}"#,
    ),
    looped(
        "pattern",
        1,
        "hosts: [Name=string]: Thing & {triggers: {name: Name, up: root.id}}
        hosts: {for name in _names {(name): _}}",
    ),
    looped(
        "modules",
        2,
        r#"#Site: {
            #parent: *"none" | string
            net: Thing & {triggers: up: #parent}
            host: Thing & {triggers: up: net.id}
        }
        sites: {for name in _names {(name): #Site & {#parent: root.id}}}"#,
    ),
    looped(
        "outputs",
        1,
        "hosts: {for name in _names {(name): Thing}}
        ids: {for name, host in hosts {(name): pravo.#Output & {value: host.id}}}",
    ),
    looped(
        "one-reads-all",
        1,
        "hosts: {for name in _names {(name): Thing}}
        index: Thing & {triggers: {for name, host in hosts {(name): host.id}}}
        ids: pravo.#Output & {value: [for host in hosts {host.id}]}",
    ),
];

impl Shape {
    /// Returns a specification with about `size` resources. Revisions differ in one line.
    pub fn text(&self, size: usize, revision: u32) -> String {
        let count = size / self.width;
        let head = HEAD.replace("COUNT", &count.to_string());
        let mut text = head.replace("REVISION", &revision.to_string()) + self.once + "\n";
        for number in (1..=count).filter(|_| !self.line.is_empty()) {
            let line = self.line.replace("THIS", &number.to_string());
            text.push_str(&line.replace("LAST", &(number - 1).to_string()));
            text.push('\n');
        }
        text
    }
}
