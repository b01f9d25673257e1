//! Sorting on the fast path gives the same result as evaluating the comparing struct.

use std::sync::Arc;

use super::load_with;
use pravo_cue::builtin::StandardLibrary;
use pravo_cue::eval::validate::Config;
use pravo_cue::eval::value::{Data, Val};

/// Returns the sorted list or its error, and how many vertices were evaluated.
fn sorted(list: &str, by: &str) -> (String, u64) {
    let text = format!("import \"list\"\na: list.Sort({list}, {by})\n");
    let (mut e, p) = load_with(Arc::new(StandardLibrary), &[&text]);
    let root = e.root(p);
    e.finalize(root);
    let count = e.counters().begun;
    let config = Config {
        concrete: true,
        ..Config::default()
    };
    let err = e.validate(root, config);
    let text = if err.is_some() {
        e.error_text(err)
    } else {
        e.compact(Val::bare(Data::Vertex(root)))
    };
    (text, count)
}

#[test]
fn settled_comparisons() {
    let lists = [
        "[3, 1.5, 2, 1]",
        "[\"b\", \"a\", \"c\"]",
        "[\"b\", 1]",
        "[{k: 2, n: \"b\"}, {k: 1, n: \"c\"}, {k: 2, n: \"a\"}]",
        "[{k: 2, n: *\"b\" | string}, {k: 1, n: \"a\"}]",
        "[{k: \"2\", n: 1}, {k: 1, n: 2}]",
        "[{k: 2}, {n: 1}, {k: 3}]",
        "[{k: 1 + 1, n: int}, {k: 1, n: 4}]",
        "[true, false]",
    ];
    let ways = [
        "x < y",
        "x > y",
        "x.k < y.k",
        "x.k < y.k || x.k == y.k && x.n < y.n",
        "x.k != y.k && x.k >= y.k",
        "y.n.z < x.n.z",
        "x == y",
        "1 < 2",
    ];
    let heads = [
        "x: _, y: _",
        "x: {}, y: {}",
        "x: number, y: number",
        "x: {k: int}, y: _",
    ];
    let mut read_off = 0;
    for list in lists {
        for way in ways {
            for head in heads {
                let (short, few) = sorted(list, &format!("{{{head}, less: {way}}}"));
                let (long, many) = sorted(list, &format!("{{{head}, less: [{way}][0]}}"));
                // Errors show the expressions, which are not the same.
                if short.starts_with('{') || long.starts_with('{') {
                    assert_eq!(short, long, "{list} {head} {way}");
                }
                read_off += usize::from(few + 4 < many);
            }
        }
    }
    assert!(read_off > 30, "{read_off}");
}

/// Memory grows with the list, and not with the number of comparisons.
#[test]
fn sorting_makes_no_copies() {
    let numbers: Vec<String> = (0..500u32).map(|i| (i * 7919 % 1009).to_string()).collect();
    let (_, count) = sorted(&format!("[{}]", numbers.join(", ")), "list.Ascending");
    assert!(count < 4000, "{count}");
}
