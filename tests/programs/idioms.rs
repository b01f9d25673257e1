//! Small programs in the ways that people write libraries. Each puts its data into `result`.

use crate::dice::Dice;

/// Makes the program of a seed.
pub type Generator = fn(u64) -> String;

/// The generators, by name.
pub const ALL: [(&str, Generator); 3] = [
    ("merges", merge),
    ("recursion", recursion),
    ("defaults", defaults),
];

const KEYS: [&str; 8] = ["a", "b", "c", "d", "e", "f", "g", "h"];

/// The ways to name a map `M` that stands elsewhere. `N` is a new name.
const NAMED: [(&str, &str); 6] = [
    ("_N: M", "_N"),
    ("_N: M", "_N"),
    ("_N: env: M", "_N.env"),
    ("let N = M", "N"),
    ("_N: {[string]: int}\n_N: M", "_N"),
    ("_N: M\n_NN: _N", "_NN"),
];

/// The ways to combine the maps `X` and `Y`, or `X` and the fields `F`, in one expression.
const COMBINED: [&str; 10] = [
    "X & Y",
    "X & Y",
    "{X, Y}",
    "{X, F}",
    "{F, X}",
    "{for k, v in X {(k): v}, F}",
    "{F, for k, v in X {(k): v}}",
    "{for m in [X, Y] for k, v in m {(k): v}}",
    "{X, if true {F}}",
    "{F, if true {X}}",
];

/// The ways to give the maps `X` and `Y` to the field `_app.env`.
const MERGED: [&str; 11] = [
    "_app: env: X & Y",
    "_app: env: X\n_app: env: Y",
    "_app: {env: X} & {env: Y}",
    "#App: {env: [string]: int, env: X}\n_app: #App & {env: Y}",
    "#App: {env: {[string]: int} & X}\n_app: #App & {env: Y}",
    "_app: #App & {env: Y}\n#App: {env: [string]: int, env: X}",
    "_base: env: X\n_app: _base & {env: Y}",
    "_base: env: X\n_app: {_base, env: Y}",
    "_base: env: X\n_app: _base\n_app: env: Y",
    "_app: [string]: X\n_app: env: Y",
    "_app: {env: X, if true {env: Y}}",
];

/// Merges two to four maps, and turns their order into data.
pub fn merge(seed: u64) -> String {
    let dice = &mut Dice::new(seed);
    let mut named = Vec::new();
    let [x, y] = [(); 2].map(|()| combined_map(dice, &mut named));

    let merged = dice.pick(&MERGED).replace('X', &x).replace('Y', &y);
    named.insert(dice.below(named.len() + 1), merged);
    format!(
        "import (\"encoding/json\", \"encoding/yaml\")\n{}\n\
         result: [json.Marshal(_app.env), yaml.Marshal(_app.env), [for k, _ in _app.env {{k}}]]\n",
        named.join("\n")
    )
}

fn combined_map(dice: &mut Dice, named: &mut Vec<String>) -> String {
    let x = map(dice, named);
    if dice.percent(55) {
        return x;
    }

    let mut text = dice.pick(&COMBINED).replace('F', &fields(dice));
    if text.contains('Y') {
        text = text.replace('Y', &map(dice, named));
    }
    text.replace('X', &x)
}

fn map(dice: &mut Dice, named: &mut Vec<String>) -> String {
    let literal = format!("{{{}}}", fields(dice));
    if dice.percent(40) {
        return literal;
    }

    let name = format!("m{}", named.len());
    let (declaration, reference) = dice.pick(&NAMED);
    named.push(declaration.replace('N', &name).replace('M', &literal));
    reference.replace('N', &name)
}

fn fields(dice: &mut Dice) -> String {
    let mut keys = KEYS.to_vec();
    let count = 1 + dice.below(3);
    let field = |_| format!("{}: 1", keys.remove(dice.below(keys.len())));
    Vec::from_iter((0..count).map(field)).join(", ")
}

/// The results of functions of a tree `T`. `CALL` is the result for the branch `v`.
const OF_TREES: [&str; 9] = [
    "{for k, v in T {(k): true, for r, _ in CALL {\"\\(k)-\\(r)\": true}}}",
    "{for k, v in T {(k): true, let B = CALL, if B != _|_ for r, _ in B {\"\\(k)-\\(r)\": true}}}",
    "{for k, v in T {\"\\(k)x\": CALL}}",
    "{for k, v in T {(k): *CALL | \"cut\"}}",
    "1 + list.Sum([for v in T {CALL}])",
    "list.Max([0, for v in T {1 + CALL}])",
    "list.Concat([for k, v in T {[k, for r in CALL {k + r}]}])",
    "[for k, v in T let B = CALL {name: k, below: B}]",
    "{for k, v in T {if len(v) > 0 {(k): CALL}, if len(v) == 0 {(k): null}}}",
];

/// The same for other data: the argument, the smaller one, and the result.
const OF_OTHERS: [(&str, &str, &str); 5] = [
    ("SIZE", "T - 1", "[if T > 1 {T * CALL}, 1][0]"),
    ("SIZE", "T - 1", "{if T > 0 {next: CALL}}"),
    ("SIZE", "T + 1", "{if T < 7 {next: CALL}}"),
    (
        "list.Range(0, SIZE, 1)",
        "T[1:]",
        "[if len(T) > 0 {T[0] + CALL}, 0][0]",
    ),
    (
        "list.Range(0, SIZE, 1)",
        "list.Drop(T, 1)",
        "[if len(T) > 0 for r in CALL {r}, len(T)]",
    ),
];

/// Calls a function that calls itself, on a tree, a list or a number.
pub fn recursion(seed: u64) -> String {
    let dice = &mut Dice::new(seed);
    let size = 1 + dice.below(6);
    let (argument, smaller, body) = if dice.percent(70) {
        (tree(dice, size), "v", *dice.pick(&OF_TREES))
    } else {
        let (argument, smaller, body) = dice.pick(&OF_OTHERS);
        (argument.replace("SIZE", &size.to_string()), *smaller, *body)
    };

    let (name, other) = *dice.pick(&[("#F", "#F"), ("_f", "_f"), ("#F", "#G")]);
    let parameter = dice.pick(&["T=in: _", "in: _, let T = in", "T=in!: _"]);
    let call = dice.pick(&[
        "(F & {in: A}).out",
        "(F & {in: A}).out",
        "{F, in: A}.out",
        "{r: F & {in: A}}.r.out",
    ]);
    let define = |name: &str, called: &str| {
        let call = call.replace('F', called).replace('A', smaller);
        format!(
            "{name}: {{{parameter}, out: {}}}\n",
            body.replace("CALL", &call)
        )
    };

    let mut text = format!(
        "import \"list\"\n_used: list.Sum([])\n{}",
        define(name, other)
    );
    if other != name {
        text += &define(other, name);
    }
    let start = dice.pick(&[
        "result: (F & {in: A}).out",
        "_data: A\n_call: F & {in: _data}\nresult: _call.out",
    ]);
    text + &start.replace('F', name).replace('A', &argument) + "\n"
}

fn tree(dice: &mut Dice, depth: usize) -> String {
    let mut branches = Vec::new();
    if depth > 0 {
        branches.push(format!("a: {}", tree(dice, depth - 1)));
        if dice.percent(40) {
            let depth = dice.below(depth);
            branches.push(format!("b: {}", tree(dice, depth)));
        }
    }
    format!("{{{}}}", branches.join(", "))
}

/// Sets of alternatives that may well meet. The last is the type of the others.
const ALTERNATIVES: [[&str; 4]; 4] = [
    ["1", "2", "3", "int"],
    ["1", "2", "null", "int"],
    ["[]", "[1]", "[2]", "[...int]"],
    ["{a: 1}", "{a: 2}", "null", "{[string]: int}"],
];

/// Gives one field several disjunctions, some of them many times.
pub fn defaults(seed: u64) -> String {
    let dice = &mut Dice::new(seed);
    let values = dice.pick(&ALTERNATIVES);

    let mut text = format!("_a: {}\n", disjunction(dice, values, false));
    for _ in 0..=dice.below(4) {
        let form = dice.pick(&["result: D", "result: D", "for _ in [1, 2, 3] {result: D}"]);
        text += &form.replace('D', &disjunction(dice, values, true));
        text.push('\n');
    }
    text
}

fn disjunction(dice: &mut Dice, values: &[&str; 4], may_nest: bool) -> String {
    let count = 2 + dice.below(2);
    let marked = dice.below(count + 1);
    let mut unused = values[..3].to_vec();
    let alternative = |index| {
        let mark = if index == marked { "*" } else { "" };
        match dice.below(8) {
            _ if index == count - 1 && index != marked && dice.percent(50) => values[3].to_owned(),
            0 if may_nest => format!("{mark}_a"),
            1 if may_nest => format!("{mark}({})", disjunction(dice, values, false)),
            _ => format!("{mark}{}", unused.remove(dice.below(unused.len()))),
        }
    };
    Vec::from_iter((0..count).map(alternative)).join(" | ")
}
