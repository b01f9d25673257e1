//! The functions that change the type or the marks of a value.

use super::{AS_IT_IS, MOVED, Marking, Table};
use crate::convert::convert;
use crate::types::{list, map, set};
use crate::value::{Marks, Value};
use pravo_model::Type::{self, Dynamic};

pub(super) fn define(table: &mut Table) {
    for (name, kind) in [
        ("tobool", Type::Bool),
        ("tonumber", Type::Number),
        ("tostring", Type::String),
        ("tolist", list(Dynamic)),
        ("toset", set(Dynamic)),
        ("tomap", map(Dynamic)),
    ] {
        table.add(name, &[AS_IT_IS], Dynamic, move |call| {
            let converted = convert(&call[0], &kind).map_err(|error| error.in_argument(0))?;
            if call[0].is_unknown() {
                return Ok(converted.retyped(kind.clone()));
            }
            Ok(converted)
        });
    }

    for (name, sensitive) in [("sensitive", true), ("nonsensitive", false)] {
        table.add(name, &[AS_IT_IS], Dynamic, move |call| {
            Ok(call[0].clone().with_marks(Marks {
                sensitive,
                suspected: false,
                ..call[0].marks()
            }))
        });
    }

    table.add(
        "issensitive",
        &[MOVED.nullable().marks(Marking::None)],
        Type::Bool,
        |call| Ok(call[0].marks().sensitive.into()),
    );
    table.add("ephemeralasnull", &[AS_IT_IS], Dynamic, |call| {
        Ok(without_ephemeral(&call[0]))
    });
}

fn without_ephemeral(value: &Value) -> Value {
    if !value.marks().ephemeral {
        return value.map_elements(without_ephemeral);
    }
    Value::null(value.kind()).marked(Marks {
        ephemeral: false,
        ..value.marks()
    })
}
