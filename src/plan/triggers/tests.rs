//! Literals, and records of earlier releases.

use super::{LastChange, Trigger, TriggerNode, Triggers};
use pravo_model::{Address, Data, Mode, Record, Time};

fn record_of(triggers: &Triggers) -> Record {
    let mut record = Record::new(Address::parse("job").unwrap(), Mode::Managed, "thing");
    record.extras.triggers = triggers.known();
    record.applied_at = Time::from_unix_ms(2000);
    record
}

fn literals(values: &str) -> Triggers {
    let names: Vec<String> = (0..values.len())
        .map(|at| format!("replace_triggered_by[{at}]"))
        .collect();
    let values = values.chars().map(|c| Trigger::Value(c.to_string().into()));
    Triggers::new(names.iter().zip(values))
}

#[test]
fn a_literal_has_changed_only_if_another_took_its_place() {
    let record = record_of(&literals("ab"));
    for same in ["ab", "ba", "wab", "awb", "b", "", "aab"] {
        assert_eq!(literals(same).changed(&record), [""; 0], "{same}");
    }
    for changed in ["ac", "bc", "aa", "c", "wac"] {
        assert!(!literals(changed).changed(&record).is_empty(), "{changed}");
    }
}

#[test]
fn the_values_in_a_record_of_an_earlier_release_count_only_after_a_change() {
    let name = "net".to_owned();
    let values = Trigger::Value(Data::List(vec!["old".into()]));
    let record = record_of(&Triggers::new([(&name, values)]));
    let has_changed = |object: &str, last_change| {
        let node = TriggerNode {
            object: object.into(),
            last_change,
        };
        let triggers = Triggers::new([(&name, Trigger::Nodes(vec![node]))]);
        assert!(!triggers.are_of(&record));
        triggers.changed(&record) == ["net"]
    };
    let at = |ms| LastChange::At(Time::from_unix_ms(ms).unwrap());
    assert!(!has_changed("upgraded", at(1000)));
    assert!(!has_changed("old", at(3000)));
    assert!(has_changed("new", at(3000)));
    assert!(has_changed("new", LastChange::Pending));
}

#[test]
fn an_import_fires_no_trigger_and_hides_no_change_beside_it() {
    let name = "servers".to_owned();
    let triggers = |changes: &[LastChange]| {
        let nodes = changes.iter().map(|&last_change| TriggerNode {
            object: Data::Null,
            last_change,
        });
        Triggers::new([(&name, Trigger::Nodes(nodes.collect()))])
    };
    let at = |ms| LastChange::At(Time::from_unix_ms(ms).unwrap());
    let record = record_of(&triggers(&[at(1000), at(1500)]));

    for (changes, has_changed) in [
        (&[LastChange::Never, at(1500)][..], false),
        (&[at(1000), at(1500), LastChange::Never], false),
        (&[LastChange::Never, at(3000)], true),
        (&[LastChange::Never, LastChange::Pending], true),
    ] {
        let changed = triggers(changes).changed(&record);
        assert_eq!(!changed.is_empty(), has_changed, "{changes:?}");
    }
}

#[test]
fn a_trigger_stays_the_same_when_the_element_of_its_loop_shifts() {
    let triggers =
        |name: &str, value: &str| Triggers::new([(&name.to_owned(), Trigger::Value(value.into()))]);
    let record = record_of(&triggers("vm.b.id and names[0]", "old"));

    for (name, value, has_changed) in [
        ("vm.b.id and names[1]", "new", true),
        ("vm.b.id and names[1]", "old", false),
        ("disk.b.id and names[0]", "new", false),
    ] {
        let changed = triggers(name, value).changed(&record);
        assert_eq!(!changed.is_empty(), has_changed, "{name}, {value}");
    }
}
