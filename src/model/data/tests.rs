//! Tests that the type of a null does not affect equivalence.

use super::*;
use crate::Type;

fn any(kind: Type, value: Data) -> Data {
    Data::Dynamic(Box::new(kind), Box::new(value))
}

fn object(kind: Type, value: Data) -> Data {
    any(
        Type::Object([("a".into(), kind)].into(), Vec::new()),
        Data::Map([("a".into(), value)].into()),
    )
}

#[test]
fn nulls_mean_the_same_whatever_their_type() {
    let text = || any(Type::String, Data::Null);
    for (a, b, same) in [
        (Data::Null, text(), true),
        (text(), any(Type::Bool, Data::Null), true),
        (Data::Unknown, any(Type::String, Data::Unknown), true),
        (Data::Unknown, text(), false),
        (Data::Null, Data::Unknown, false),
        (
            object(Type::Dynamic, Data::Null),
            object(Type::String, Data::Null),
            true,
        ),
        (
            object(Type::String, "x".into()),
            object(Type::String, "y".into()),
            false,
        ),
        (
            any(Type::Tuple(vec![Type::Bool]), Data::List(vec![true.into()])),
            any(
                Type::List(Box::new(Type::Bool)),
                Data::List(vec![true.into()]),
            ),
            false,
        ),
        (
            Data::List(vec![Data::Null]),
            Data::List(vec![text(), text()]),
            false,
        ),
    ] {
        assert_eq!(a.means(&b), same, "{a:?} {b:?}");
        assert_eq!(b.means(&a), same, "{b:?} {a:?}");
    }
}
