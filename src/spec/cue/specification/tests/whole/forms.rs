//! Random specifications in which answers travel through defaults, modules, lets, conditions and
//! loops.
//!
//! A specification is a list of steps. Each step takes a form, fills it with expressions that
//! earlier steps made, and may make a new one.

use proptest::prelude::*;

/// The type of the expression that a form makes.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Makes {
    Text,
    Number,
    Flag,
    Texts,
    Nothing,
}

/// Declarations, and the expression that they make. `@` stands for a new name, `PET` for the type
/// of a resource, and `<t>`, `<u>`, `<n>`, `<f>` and `<l>` for two texts, a number, a flag and a
/// list of texts from earlier steps.
struct Form(Makes, &'static str, &'static str);

#[rustfmt::skip]
const FORMS: &[Form] = {
    use Makes::{Flag, Nothing, Number, Text, Texts};
    &[
        // Defaults and alternatives.
        Form(Text, r#"@: (string | *"unset") & <t>"#, "@"),
        Form(Number, "@: int | *1\n@: <n>", "@"),
        Form(Flag, "_@: bool | *true\n_@: <f>", "_@"),
        Form(Texts, "@: [...string] | *[\"none\"]\n@: <l>", "@"),
        Form(Text, r#"_@: {"1": "one", "2": <t>}"#, r#"[*_@["\(<n>)"] | "many"][0]"#),
        Form(Text, "@: *{size: <3, tier: \"s\"} | {size: >=3, tier: <t>}\n@: size: <n>", "@.tier"),
        Form(Text, "", r#""<\((string | *"unset") & strings.ToLower(<t>))>""#),
        // Modules and functions.
        Form(Text, "#@: {n: string | *\"x\", tag: \"t-\\(n)\"}\n@: #@ & {n: <t>}", "@.tag"),
        Form(Number, "#@: {n: int | *0, _twice: n * 2}", "(#@ & {n: <n>})._twice"),
        Form(Text, "#@: {p: string, pet: PET & {prefix: p}, id: pet.id}\n@: #@ & {p: <t>}", "@.id"),
        Form(Text, "_@: {prefix: <t>}\n@: PET & _@", "@.id"),
        Form(Text, "@base: {prefix: <t>}\n@: PET & @base", "@.id"),
        Form(Text, "@: {pet: PET & {prefix: <t>}, note: <u>}\n_@: @", "(_@.note + _@.pet.id)"),
        Form(Number, "#@: {of: [...string], n: len(of)}", "(#@ & {of: <l>}).n"),
        // Lets.
        Form(Text, "let @ = <t> + \"-\" + <u>", "@"),
        Form(Flag, "let @ = {limit: int | *0} & {limit: <n>}", "(@.limit > 2)"),
        Form(Text, "@: {let inner = <t>, outer: strings.ToUpper(inner)}", "@.outer"),
        // Conditions and tests.
        Form(Text, "", "[if <f> {<t>}, <u>][0]"),
        Form(Text, "@: mode: string | *\"off\"\nif <f> {@: mode: <t>}", r#""\(@.mode)""#),
        Form(Number, "@: {base: 1, if <f> {extra: 2}}", "len(@)"),
        Form(Flag, "_@: base: 1\nif <f> {_@: extra: 2}", "(_@.extra != _|_)"),
        Form(Flag, "", "((<n> & >=2) != _|_)"),
        Form(Text, "@: {a: <n>, if <f> {b: <t>}}", "json.Marshal(@)"),
        Form(Flag, "", "(len(<t>) > <n>)"),
        Form(Flag, "", "list.Contains(<l>, <t>)"),
        // Loops.
        Form(Texts, "", "[for x in <l> if x != <t> {x + \"'\"}]"),
        Form(Texts, "", "[for i in list.Range(0, mod(<n>, 3), 1) {\"i\\(i)\"}]"),
        Form(Texts, "_@: {for x in <l> {(x): true}}", "list.SortStrings([for k, _ in _@ {k}])"),
        Form(Texts, "", "list.Sort([<t>, <u>], list.Ascending)"),
        Form(Text, "", "strings.Join(<l>, \"+\")"),
        // Resources.
        Form(Text, "@: PET & {prefix: <t>}", "@.id"),
        Form(Texts, "@: $random.#Resource.random_shuffle & {input: <l>}", "@.result"),
        Form(Text, "@: PET & {prefix: string | *\"p\", if <f> {prefix: <t>}}", "@.id"),
        Form(Text, "@: [if <f> {PET & {prefix: <t>}}, PET & {prefix: <u>}][0]", "@.id"),
        // Resources that answers bring or take away.
        Form(Nothing, "if <f> {@: PET & {prefix: <t>}}", ""),
        Form(Nothing, "#@: {a: bool | *false, if a {p: PET & {prefix: <t>}}}\n@: #@ & {a: <f>}",
            ""),
        Form(Nothing, "@: *{on: true, pet: PET & {prefix: <t>}} | {on: false}\n@: on: <f>", ""),
        Form(Nothing, "@: [for x in <l> {PET & {prefix: x}}]", ""),
        Form(Nothing, "@: [for i, x in <l> {PET & {prefix: [if i > 0 {@[i-1].id}, x][0]}}]", ""),
        Form(Flag, "@: {if <f> {pet: PET & {prefix: <t>}}}", "(@.pet != _|_)"),
        Form(Texts, "@: {for x in <l> {(x): PET & {prefix: x}}}",
            "list.SortStrings([for p in @ {p.id}])"),
        Form(Nothing, "@: {for x in json.Unmarshal(json.Marshal(<l>)) {(x): PET & {prefix: x}}}", ""),
        // Clauses beside a loop that could write anything.
        Form(Nothing, "_@: a: 1\nfor k, _ in _@ {\"@\\(k)\": PET & {prefix: k}}\nif <f> {_@: b: 1}", ""),
        Form(Nothing, "_@: a: 1\nif _@.b == _|_ {(\"@\"): PET & {prefix: <t>}}\nif <f> {_@: b: 1}", ""),
        Form(Nothing, "_@: *\"a\" | string\n\"@\\(_@)\": PET & {prefix: <t>}\nif <f> {_@: \"b\"}", ""),
        // Resources whose type the waiting clause does not show.
        Form(Nothing, "@: [K=string]: PET & {prefix: K}\n@: {for x in <l> {(x): {}}}", ""),
        Form(Nothing, "@: [K=string]: PET & {prefix: K}\n@: (<t>): {}", ""),
        Form(Nothing, "@: [...PET]\n@: [for x in <l> {prefix: x}]", ""),
        Form(Nothing, "@: {pet?: PET, if <f> {pet: prefix: <t>}}", ""),
        Form(Nothing, "@: list.Concat([[PET & {prefix: <t>}], [if <f> {PET & {prefix: <u>}}]])",
            ""),
    ]
};

/// The resources whose answers a test chooses, and a use of each import.
const START: &str = r#"n0: $random.#Resource.random_integer & {min: 0, max: 4}
n1: $random.#Resource.random_integer & {min: 0, max: 4}
_imports: strings.Join(list.Repeat(["a"], 1), json.Marshal(1))
"#;

/// One step: its form, and which earlier expressions it takes.
#[derive(Clone, Debug)]
pub(super) struct Step {
    form: usize,
    operands: [usize; 5],
}

/// Returns a strategy for the steps of a specification.
pub(super) fn steps() -> impl Strategy<Value = Vec<Step>> {
    let step = (0..FORMS.len(), proptest::array::uniform5(0..3usize));
    let step = step.prop_map(|(form, operands)| Step { form, operands });
    proptest::collection::vec(step, 1..9)
}

/// Returns the declarations of a specification. A resource reads each expression that was made.
pub(super) fn text(steps: &[Step]) -> String {
    let first = [
        (Makes::Text, r#""fixed""#),
        (Makes::Text, r#""n\(n1.result)""#),
        (Makes::Number, "n1.result"),
        (Makes::Number, "n0.result"),
        (Makes::Flag, "(n1.result > 2)"),
        (Makes::Flag, "(n0.result > 1)"),
        (Makes::Texts, r#"["a", "n\(n0.result)"]"#),
    ];
    let mut made: Vec<(Makes, String)> = first.map(|(kind, x)| (kind, x.to_owned())).into();
    let mut text = String::new();
    for (number, step) in steps.iter().enumerate() {
        let Form(makes, declarations, expression) = FORMS[step.form];
        let fill = |form: &str| filled(form, &format!("v{number}"), step, &made);
        let (declarations, expression) = (fill(declarations), fill(expression));
        text += &format!("{declarations}\n");
        if makes != Makes::Nothing {
            let prefix = format!("json.Marshal({expression})");
            text += &format!("r{number}: PET & {{prefix: {prefix}}}\n");
            made.push((makes, expression));
        }
    }
    with_start(&text)
}

/// Returns a whole specification with these declarations.
pub(super) fn with_start(declarations: &str) -> String {
    START.to_owned() + &declarations.replace("PET", "$random.#Resource.random_pet")
}

/// Puts a name and expressions into a form. Low operands take the latest expressions.
fn filled(form: &str, name: &str, step: &Step, made: &[(Makes, String)]) -> String {
    let holes = [
        ("<t>", Makes::Text),
        ("<u>", Makes::Text),
        ("<n>", Makes::Number),
        ("<f>", Makes::Flag),
        ("<l>", Makes::Texts),
    ];
    let mut text = form.replace('@', name);
    for ((hole, kind), operand) in holes.into_iter().zip(step.operands) {
        let fitting = made.iter().rev().filter(|(other, _)| *other == kind);
        let (_, expression) = fitting.cycle().nth(operand).unwrap();
        text = text.replace(hole, expression);
    }
    text
}
