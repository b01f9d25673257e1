//! Programs whose clauses feed each other: in any order they have the same data, or they fail.

use std::collections::BTreeMap;
use std::fmt::Write;

use pravo_cue::builtin::Data as Json;
use pravo_cue::eval::validate::Config;
use pravo_cue::eval::value::{Data, Val};
use pravo_cue::print::{DataStyle, to_data};
use pravo_programs::dice::Dice;

use super::load;

/// A struct and a label in it.
type Field = (&'static str, &'static str);

/// The fields of all structs.
type Fields = BTreeMap<(String, String), Json>;

#[derive(Clone, Copy)]
enum Condition {
    Present(Field),
    Absent(Field),
    Equal(Field, Field),
}

#[derive(Clone, Copy)]
enum Clause {
    If(Condition, Field, &'static str),
    /// A loop at the top that copies the fields of the first struct into the second.
    CopyFromAbove(&'static str, &'static str),
    /// The same loop, written in the second struct.
    Copy(&'static str, &'static str),
}

const GIVEN: [&str; 3] = ["s: a: *1 | int", "t: b: 1", "u: {}"];

fn field(dice: &mut Dice) -> Field {
    (*dice.pick(&["s", "t"]), *dice.pick(&["a", "b", "c"]))
}

fn clause(dice: &mut Dice) -> Clause {
    let (from, to) = *dice.pick(&[("s", "t"), ("t", "u")]);
    let condition = match dice.below(6) {
        0 => return Clause::CopyFromAbove(from, to),
        1 => return Clause::Copy(from, to),
        2 => Condition::Absent(field(dice)),
        3 => Condition::Equal(("s", "a"), ("t", "b")),
        _ => Condition::Present(field(dice)),
    };
    let value = *dice.pick(&["1", "1", "*1 | int", "*2 | int", "t.b"]);
    Clause::If(condition, field(dice), value)
}

impl Clause {
    fn text(self) -> String {
        let path = |(holder, label): Field| format!("{holder}.{label}");
        match self {
            Clause::CopyFromAbove(from, to) => format!("for k, v in {from} {{{to}: (k): v}}"),
            Clause::Copy(from, to) => format!("{to}: {{for k, v in {from} {{(k): v}}}}"),
            Clause::If(condition, (holder, label), value) => {
                let condition = match condition {
                    Condition::Present(field) => format!("{} != _|_", path(field)),
                    Condition::Absent(field) => format!("{} == _|_", path(field)),
                    Condition::Equal(a, b) => format!("{} == {}", path(a), path(b)),
                };
                format!("if {condition} {{{holder}: {label}: {value}}}")
            }
        }
    }

    /// Returns true if the data has every field that the clause asks for.
    fn is_honoured(self, fields: &Fields) -> bool {
        let get = |(holder, label): (&str, &str)| fields.get(&(holder.into(), label.into()));
        match self {
            Clause::CopyFromAbove(from, to) | Clause::Copy(from, to) => fields
                .keys()
                .all(|(holder, label)| holder != from || get((to, label)).is_some()),
            Clause::If(condition, written, _) => {
                let holds = match condition {
                    Condition::Present(field) => get(field).is_some(),
                    Condition::Absent(field) => get(field).is_none(),
                    Condition::Equal(a, b) => get(a) == get(b),
                };
                !holds || get(written).is_some()
            }
        }
    }
}

fn export(text: &str, has_fast_paths: bool) -> Option<Fields> {
    let (mut ev, package) = load(&[text]);
    ev.has_fast_paths = has_fast_paths;
    let root = ev.root(package);
    ev.finalize(root);

    let data = to_data(&ev, Val::bare(Data::Vertex(root)), DataStyle::default()).ok()?;
    let members = |data| match data {
        Json::Struct(members) => members,
        other => panic!("{other:?} is no struct"),
    };

    let mut fields = Fields::new();
    for (holder, inner) in members(data) {
        for (label, value) in members(inner) {
            fields.insert((holder.clone(), label), value);
        }
    }
    Some(fields)
}

#[test]
fn no_order_changes_the_data_or_leaves_a_field_out() {
    const PROGRAMS: u64 = 3000;

    let mut exported = 0;
    for seed in 0..PROGRAMS {
        let mut dice = Dice::new(seed);
        let clauses: Vec<Clause> = (0..3 + seed % 3).map(|_| clause(&mut dice)).collect();
        let mut lines: Vec<String> = clauses.iter().map(|clause| clause.text()).collect();
        lines.extend(GIVEN.map(String::from));

        let mut first = None;
        for round in 0..6 {
            lines.sort_by_cached_key(|_| dice.bits());
            let text = lines.join("\n");
            let Some(fields) = export(&text, round % 2 == 0) else {
                continue;
            };

            assert!(
                clauses.iter().all(|clause| clause.is_honoured(&fields)),
                "{text}\ngives {fields:?}"
            );
            let (first_text, first_fields) = first.get_or_insert((text.clone(), fields.clone()));
            assert_eq!(*first_fields, fields, "\n{first_text}\n-- beside\n{text}");
        }
        exported += u64::from(first.is_some());
    }
    assert!(
        exported * 2 > PROGRAMS,
        "only {exported} programs have data"
    );
}

#[test]
fn loops_with_computed_labels_cost_no_more_beside_each_other() {
    let steps = |loops: usize| {
        let mut text = String::new();
        for n in 0..loops {
            writeln!(text, "l{n}: [1, 2]\nfor i in l{n} {{\"r{n}-\\(i)\": i}}").unwrap();
        }

        let (mut ev, package) = load(&[&text]);
        let root = ev.root(package);
        ev.finalize(root);
        assert!(!ev.validate(root, Config::default()).is_some());
        ev.counters().steps
    };

    assert!(steps(2000) < 11 * steps(200));
}
