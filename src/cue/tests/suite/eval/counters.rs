//! Checks with counters that small queries on a large value are cheap.

use std::fmt::Write;
use std::sync::Arc;

use super::{load, load_with};
use pravo_cue::builtin::StandardLibrary;
use pravo_cue::eval::validate::Config;
use pravo_cue::eval::value::{Data, Val};

/// Zones of ten: a network, three subnets that read it, six machines that read a subnet.
pub(super) fn estate(zones: usize) -> String {
    let mut out = String::from(
        "package p\n#R: {\n\t$kind: \"resource\"\n\t$type: \"null\"\n\t$depends_on?: [...]\n\t\
         triggers?: {[string]: string | null}\n\tid: string | null\n}\n",
    );
    for z in 0..zones {
        let _ = writeln!(out, "net_{z}: #R & {{triggers: cidr: \"{z}\"}}");
        for s in 0..3 {
            let _ = writeln!(out, "sub_{z}_{s}: #R & {{triggers: net: net_{z}.id}}");
        }
        for m in 0..6 {
            let _ = writeln!(
                out,
                "vm_{z}_{m}: #R & {{triggers: sub: sub_{z}_{}.id}}",
                m % 3
            );
        }
    }
    out
}

#[test]
fn one_path_begins_few_vertices() {
    let (mut e, p) = load(&[&estate(300)]);
    let root = e.root(p);
    let path = ["vm_150_4", "triggers", "sub"].map(|n| e.string_label(n));
    let before = e.counters().begun;
    let v = e.eval_path(root, &path).expect("the path is there");
    assert_eq!(e.compact(Val::bare(Data::Vertex(v))), "string | null");
    let begun = e.counters().begun - before;
    assert!(begun < 100, "{begun} vertices");
}

#[test]
fn a_sort_leaves_none_of_its_comparisons() {
    let text = "import \"list\"\nimport \"strings\"\n\
                l: [for i in list.Range(0, 400, 1) {n: \"k\\(mod(i*397, 400))\"}]\n\
                s: list.Sort(l, {x: _, y: _, less: strings.ToUpper(x.n) < strings.ToUpper(y.n)})\n";
    let (mut e, p) = load_with(Arc::new(StandardLibrary), &[text]);
    let root = e.root(p);
    e.finalize(root);
    assert!(!e.validate(root, Config::default()).is_some());
    let counters = e.counters();
    assert!(counters.vertices < 400 * 8, "{counters:?}");
    assert!(counters.working < 10, "{counters:?}");
}

#[test]
fn embeddings_of_own_fields_do_not_take_exponential_time() {
    let rounds = "0, ".repeat(60);
    let text = format!("x: {{for _ in [{rounds}] {{_part: a: 1, _part}}}}");
    let (mut e, p) = load_with(Arc::new(StandardLibrary), &[&text]);
    let root = e.root(p);
    e.finalize(root);

    let path = ["x", "a"].map(|name| e.string_label(name));
    let v = e.eval_path(root, &path).expect("the path is there");
    assert_eq!(e.compact(Val::bare(Data::Vertex(v))), "1");
}
