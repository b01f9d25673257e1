//! The table of owners.

use super::{Evidence, Owner, Position, Writer, owner};
use crate::evaluator::state::ConfigMatch;
use pravo_model::branch::MergeStatus;

/// Each row has the last writer, the comparisons of the base and of the checkout with the record,
/// and further facts. Then come the owners for a branch that is behind, for one that is up to date,
/// and for main, which edits nothing.
const TABLE: &str = "
base     same    same    -              Nobody Nobody  Nobody
base     unknown unknown -              Nobody Nobody  Nobody
base     same    differs edited         Branch Branch  -
base     differs differs -              Others Base    Nobody
base     differs differs edited         Both   Branch  -
base     differs differs value          Branch Branch  -
base     differs differs value,edited   Branch Branch  -
base     differs differs exists,files   Unclear Branch -
base     same    same    outdated       Others Others  -
base     same    differs outdated,edited Both  Both    -

own      differs differs -              Branch Branch  -
own      differs differs edited         Branch Branch  -
own      unknown unknown -              Branch Branch  -
own      same    same    -              Nobody Nobody  -

outside  differs differs -              Others Others  Nobody
outside  differs differs edited         Both   Both    -
outside  differs differs value          Others Others  -
outside  differs differs value,files    Others Unclear -
outside  differs differs exists,files   Others Unclear -

closed   differs differs -              -      -       Nobody

unnamed  same    same    -              Nobody Nobody  Nobody
unnamed  differs differs -              Others Others  Unclear
unnamed  differs differs edited         Both   Both    -
unnamed  differs differs value,files    Others Others  -
unnamed  differs same    edited         Branch Branch  -

merged   same    same    -              Nobody Nobody  Nobody
merged   same    differs edited         Branch Branch  -
merged   differs differs -              Others Base    Nobody

unmerged differs differs -              Others Others  Others
unmerged unknown unknown -              Others Others  Others
unmerged same    same    -              Others Others  Others
unmerged differs differs edited         Both   Both    -
unmerged unknown unknown edited         Both   Both    -
unmerged differs same    edited         Branch Branch  -
unmerged differs differs value,files    Others Others  -

unclear  differs differs -              Others Others  Unclear
unclear  unknown unknown -              Nobody Nobody  Nobody
unclear  differs differs edited         Both   Both    -
unclear  differs differs value          Others Others  -
unclear  differs differs value,files    Others Unclear -
";

fn writer(word: &str) -> Writer {
    match word {
        "own" => Writer::Own,
        "base" => Writer::Base,
        "outside" => Writer::Outside,
        "closed" => Writer::Closed,
        "unnamed" => Writer::Unnamed,
        "merged" => Writer::Named(MergeStatus::Merged),
        "unmerged" => Writer::Named(MergeStatus::Unmerged),
        "unclear" => Writer::Named(MergeStatus::Unclear),
        other => panic!("no writer: {other}"),
    }
}

fn comparison(word: &str) -> ConfigMatch {
    match word {
        "same" => ConfigMatch::Same,
        "differs" => ConfigMatch::Differs,
        "unknown" => ConfigMatch::Unknown,
        other => panic!("no comparison: {other}"),
    }
}

fn evidence(words: &[&str], position: Position) -> Evidence {
    let has = |fact| words[3].split(',').any(|it| it == fact);
    Evidence {
        position,
        writer: writer(words[0]),
        base: comparison(words[1]),
        own: comparison(words[2]),
        is_edited: has("edited"),
        is_outdated: has("outdated"),
        uses_outside_value: has("value"),
        may_exist_by_value: has("exists"),
        may_edit_values: has("files"),
    }
}

fn rows() -> impl Iterator<Item = Vec<&'static str>> {
    let lines = TABLE.lines().filter(|line| !line.is_empty());
    lines.map(|line| line.split_whitespace().collect())
}

#[test]
fn each_row_has_its_owners() {
    for row in rows() {
        let positions = [Position::Behind, Position::UpToDate, Position::Main];
        for (position, wanted) in positions
            .into_iter()
            .zip(&row[4..])
            .filter(|it| *it.1 != "-")
        {
            let found = owner(evidence(&row, position));
            assert_eq!(format!("{found:?}"), *wanted, "{row:?} for {position:?}");
        }
    }
}

#[test]
fn nobody_else_may_change_the_work_of_an_unmerged_branch() {
    for row in rows().filter(|it| it[2] != "same") {
        for position in [Position::Behind, Position::UpToDate, Position::Main] {
            let found = owner(Evidence {
                writer: Writer::Named(MergeStatus::Unmerged),
                ..evidence(&row, position)
            });
            assert!(
                matches!(found, Owner::Others | Owner::Both),
                "{row:?} for {position:?}"
            );
        }
    }
}
