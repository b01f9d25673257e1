//! Large sets are compared in few steps, and unknown elements stand for any.

use super::match_up;
use pravo_model::Data;
use proptest::prelude::*;

/// Unknown values may be anything; everything else is what it is.
fn may_be(planned: &Data, actual: &Data) -> bool {
    match (planned, actual) {
        (Data::Unknown, _) => true,
        (Data::Map(a), Data::Map(b)) => a.iter().all(|(k, v)| may_be(v, &b[k])),
        (Data::List(a), Data::List(b)) => {
            a.len() == b.len() && a.iter().zip(b).all(|(a, b)| may_be(a, b))
        }
        (planned, actual) => planned == actual,
    }
}

fn compare_all(planned: &[Data], actual: &[Data]) -> bool {
    planned.iter().all(|p| actual.iter().any(|a| may_be(p, a)))
        && actual.iter().all(|a| planned.iter().any(|p| may_be(p, a)))
}

fn value() -> impl Strategy<Value = Data> {
    prop_oneof![
        2 => (0..3_i64).prop_map(Data::from),
        1 => Just(Data::Null),
        1 => Just(Data::Unknown),
        1 => prop::collection::vec(prop_oneof![Just(Data::Unknown), Just(1.into())], 0..2)
            .prop_map(Data::List),
    ]
}

/// Two sets of the same kind of elements.
fn sets() -> impl Strategy<Value = [Vec<Data>; 2]> {
    let object = || {
        let parts = (value(), value());
        parts.prop_map(|(a, b)| Data::Map([("a".to_owned(), a), ("b".to_owned(), b)].into()))
    };
    let objects = || prop::collection::vec(object(), 0..4);
    let values = || prop::collection::vec(value(), 0..4);
    prop_oneof![[objects(), objects()], [values(), values()]]
}

proptest! {
    #![proptest_config(ProptestConfig {
        cases: 2000,
        failure_persistence: None,
        ..ProptestConfig::default()
    })]

    #[test]
    fn the_short_way_finds_what_comparing_all_finds([planned, actual] in sets()) {
        prop_assert_eq!(
            match_up(&planned, &actual, may_be),
            compare_all(&planned, &actual)
        );
    }
}

#[test]
fn a_large_set_is_compared_in_few_steps() {
    let element = |id: Data, name: i64| {
        Data::Map([("id".to_owned(), id), ("name".to_owned(), name.into())].into())
    };
    let count = 3000;
    let planned: Vec<Data> = (0..count).map(|n| element(Data::Unknown, n)).collect();
    let actual: Vec<Data> = (0..count)
        .map(|n| element("x".into(), count - 1 - n))
        .collect();
    let steps = std::cell::Cell::new(0);
    let counted = |p: &Data, a: &Data| {
        steps.set(steps.get() + 1);
        may_be(p, a)
    };
    assert!(match_up(&planned, &actual, counted));
    assert!(steps.get() <= 2 * count, "{}", steps.get());
}
