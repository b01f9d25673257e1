//! Tests the table of verdicts, and what counts as done.

use super::*;

const EFFECTS: [Effect; 5] = [
    Effect::Keeps,
    Effect::Replaces,
    Effect::Renews,
    Effect::Clears,
    Effect::Deletes,
];

const KINDS: [TieKind; 9] = [
    TieKind::Uses,
    TieKind::UsesIndirectly,
    TieKind::UsesWhileProtected,
    TieKind::Reads,
    TieKind::SameObject,
    TieKind::AlikeObject,
    TieKind::Trigger,
    TieKind::SharedEphemeral,
    TieKind::UnknownInput,
];

const REASONS: [Outside; 6] = [
    Outside::Unselected,
    Outside::LaterRound,
    Outside::OtherBranch,
    Outside::LaterPart,
    Outside::AwaitsProvider,
    Outside::NewSincePlan,
];

/// A column for each of the `REASONS`, with a letter for each of the `EFFECTS`.
///
/// `.` allows, `k` keeps the old object, and `R` refuses. The others wait, and if they can't, `w`
/// allows, `m` makes up for it, and `W` refuses.
const TABLE: &str = "\
Uses                ..kkR  .wkkW  .WWkW  .....  .....  .RR.R
UsesIndirectly      .....  .....  .WW..  .....  .....  .RR.R
UsesWhileProtected  .....  .W...  .....  .....  .....  .....
Reads               .....  .....  WWWWW  .....  .....  .....
SameObject          RRRRR  WWWWW  WWWWW  .....  .....  .....
AlikeObject         .....  wwwww  .....  .....  .....  .....
Trigger             .....  mmmmm  .....  .....  .....  .....
SharedEphemeral     .....  mmmmm  .....  .....  .....  .....
UnknownInput        .....  .....  .....  .....  RRRRR  .....
";

fn letter(verdict: Verdict) -> char {
    match verdict {
        Verdict::Allow => '.',
        Verdict::KeepOld => 'k',
        Verdict::Refuse => 'R',
        Verdict::Wait(Otherwise::Allow) => 'w',
        Verdict::Wait(Otherwise::MakeUp) => 'm',
        Verdict::Wait(Otherwise::Refuse) => 'W',
    }
}

#[test]
fn each_cell_has_its_verdict() {
    let row = |kind: TieKind| {
        let cell =
            |outside| String::from_iter(EFFECTS.map(|it| letter(verdict(kind, outside, it))));
        format!(
            "{:20}{}\n",
            format!("{kind:?}"),
            REASONS.map(cell).join("  ")
        )
    };
    assert_eq!(KINDS.map(row).concat(), TABLE);
}

#[test]
fn only_work_that_pravo_has_put_off_is_unfinished() {
    let address = Address::parse("db").unwrap();
    let is_unfinished = |why: &Outside| {
        let mut coverage = Coverage::default();
        coverage.leave_out([&address], *why);
        assert!(!coverage.is_whole());
        coverage.is_unfinished()
    };

    let unfinished = Vec::from_iter(REASONS.into_iter().filter(is_unfinished));
    assert_eq!(unfinished, [Outside::LaterRound, Outside::AwaitsProvider]);
}

#[test]
fn a_held_node_that_is_not_selected_counts_as_done() {
    let address = Address::parse("db").unwrap();
    let mut coverage = Coverage::default();
    coverage.leave_out([&address], Outside::Unselected);
    coverage.leave_out([&address], Outside::LaterRound);
    assert!(!coverage.is_unfinished());
}
