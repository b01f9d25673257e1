//! The functions on lists and tuples.

use super::{ANY, Call, Collection, MOVED, Marking, NUMBER, Parameter, Table, Unknowns};
use crate::convert::{common_type, convert};
use crate::error::{Error, Result};
use crate::limits::check_elements;
use crate::types::{self, list};
use crate::value::{Data, Marks, Range, Value, equals, identity};
use pravo_model::Type::{self, Dynamic};
use std::collections::HashSet;
use unicode_segmentation::UnicodeSegmentation;

/// A value whose unknown elements need not make the result unknown.
const PARTLY_KNOWN: Parameter = ANY.unknowns(Unknowns::Elements);

/// One of several values, of which the first that is not empty counts.
const CANDIDATE: Parameter = ANY.nullable().unknowns(Unknowns::Any);

pub(super) fn define(table: &mut Table) {
    let any_list = || Parameter::list(Dynamic);
    let strings = [Parameter::list(Type::String)];
    let flags = [Parameter::list(Type::Bool).unknowns(Unknowns::Elements)];
    let moved_list = any_list()
        .unknowns(Unknowns::Elements)
        .marks(Marking::Outer);

    let ordered = || MOVED.collection(Collection::Ordered);
    let sequence = |parameter: Parameter| parameter.collection(Collection::Sequence);

    let same_type = |call: &Call<'_>| Some(call[0].kind());
    let element_type = |call: &Call<'_>| call[0].element_type().cloned();
    let list_type = |call: &Call<'_>| call[0].element_type().cloned().map(list);

    table.add("alltrue", &flags, Type::Bool, all_true);
    table.add("anytrue", &flags, Type::Bool, |call| {
        Ok(has(call.items(0)?, &true.into()))
    });
    table
        .add("chunklist", &[moved_list, NUMBER], Dynamic, chunks)
        .inferred(|call| Some(list(call[0].kind())));
    table
        .add("coalesce", &[CANDIDATE], Dynamic, coalesce)
        .variadic(CANDIDATE);
    table
        .add("coalescelist", &[CANDIDATE], Dynamic, coalesce_lists)
        .variadic(CANDIDATE);
    table.add("compact", &strings, list(Type::String), compact);
    table
        .add("concat", &[ordered()], Dynamic, concat)
        .variadic(MOVED)
        .inferred(common_list_type);
    table.add(
        "contains",
        &[
            PARTLY_KNOWN.unknowns(Unknowns::Any),
            PARTLY_KNOWN.nullable(),
        ],
        Type::Bool,
        contains,
    );
    table
        .add("distinct", &[any_list()], Dynamic, distinct)
        .inferred(same_type);
    table
        .add("element", &[ordered(), NUMBER], Dynamic, element)
        .nullable()
        .inferred(element_type);
    table.add("flatten", &[MOVED], Dynamic, flatten);
    table.add("index", &[PARTLY_KNOWN, PARTLY_KNOWN], Type::Number, index);
    table.add(
        "length",
        &[MOVED.unknowns(Unknowns::Any)],
        Type::Number,
        length,
    );
    table
        .add(
            "matchkeys",
            &[any_list(), any_list(), any_list()],
            Dynamic,
            match_keys,
        )
        .inferred(same_type);
    table
        .add("one", &[sequence(PARTLY_KNOWN)], Dynamic, one)
        .nullable()
        .inferred(element_type);
    table
        .add("reverse", &[sequence(MOVED)], Dynamic, reverse)
        .inferred(list_type);
    table
        .add("slice", &[ordered(), NUMBER, NUMBER], Dynamic, slice)
        .inferred(list_type);
    table
        .add("sort", &strings, list(Type::String), sort)
        .refined(|call| {
            let (least, most) = call[0].bounds()?;
            Some(
                Value::unknown(list(Type::String))
                    .not_null()
                    .within(Range::Between(least, most)),
            )
        });
}

/// Returns items of the first argument: as a tuple if that is one, and else as a list.
fn like_first<'a>(call: &Call<'_>, items: impl IntoIterator<Item = &'a Value>) -> Value {
    Value::list_or_tuple(call[0].element_type(), items.into_iter().cloned())
}

fn all_true(call: &Call<'_>) -> Result<Value> {
    Ok(
        match call.items(0)?.iter().find(|it| it.as_bool() != Some(true)) {
            Some(item) if item.is_unknown() => Value::unknown(Type::Bool),
            other => other.is_none().into(),
        },
    )
}

fn has(items: &[Value], wanted: &Value) -> Value {
    let mut answer = Some(false);
    for item in items {
        match equals(item, wanted) {
            Some(true) => return true.into(),
            Some(false) => {}
            None => answer = None,
        }
    }
    Value::maybe(answer)
}

fn contains(call: &Call<'_>) -> Result<Value> {
    if call[1].is_null() && call.site.is_tried && !call.scope.rules().searches_for_null {
        let releases = "OpenTofu 1.13 and Terraform 1.16";
        return Err(crate::later::too_new("a search for null", releases).in_argument(1));
    }
    if call[0].has_unknown_shape() {
        return Ok(Value::maybe(None).not_null());
    }
    Ok(has(call.items(0)?, &call[1]))
}

fn chunks(call: &Call<'_>) -> Result<Value> {
    let size = match call.count(1)? {
        0 => usize::MAX,
        size => size,
    };
    let chunks = call
        .items(0)?
        .chunks(size)
        .map(|chunk| like_first(call, chunk));
    Ok(Value::list(call[0].kind(), chunks))
}

fn coalesce(call: &Call<'_>) -> Result<Value> {
    let kind = common_type(&call.arguments)?;
    match call
        .arguments
        .iter()
        .find(|it| !it.is_null() && it.as_str() != Some(""))
    {
        Some(first) if first.is_unknown() => Ok(Value::unknown(kind).not_null()),
        Some(first) => convert(first, &kind),
        None => Err(Error::invalid("all arguments are null or empty")),
    }
}

fn coalesce_lists(call: &Call<'_>) -> Result<Value> {
    let is_wrong = |it: &Value| !it.is_unknown() && (!it.is_sequence() || it.is_set());
    if let Some(at) = call.arguments.iter().position(is_wrong) {
        return Err(call.wrong(at, "a list"));
    }

    match call
        .arguments
        .iter()
        .find(|it| it.is_unknown() || it.size().elements > 0)
    {
        Some(first) if first.is_unknown() => Ok(Value::unknown(Dynamic)),
        Some(first) => Ok(first.clone()),
        None => Err(Error::invalid("all arguments are null or empty")),
    }
}

fn compact(call: &Call<'_>) -> Result<Value> {
    let has_text = |item: &&Value| item.as_str().is_some_and(|text| !text.is_empty());
    Ok(like_first(call, call.items(0)?.iter().filter(has_text)))
}

/// Returns the type that the arguments have in common, if all are lists.
fn common_list_type(call: &Call<'_>) -> Option<Type> {
    let are_lists = call
        .arguments
        .iter()
        .all(|it| matches!(it.declared(), Some(Type::List(_))));
    if are_lists {
        common_type(&call.arguments).ok()
    } else {
        None
    }
}

fn concat(call: &Call<'_>) -> Result<Value> {
    let mut items = Vec::new();
    for at in 0..call.arguments.len() {
        items.extend_from_slice(call.ordered(at)?);
        check_elements(items.len())?;
    }
    convert(
        &Value::tuple(items),
        &common_list_type(call).unwrap_or(Dynamic),
    )
}

fn distinct(call: &Call<'_>) -> Result<Value> {
    let mut seen = HashSet::new();
    Ok(like_first(
        call,
        call.items(0)?
            .iter()
            .filter(|item| seen.insert(identity(item))),
    ))
}

fn element(call: &Call<'_>) -> Result<Value> {
    let items = call.ordered(0)?;
    match call.integer(1)?.checked_rem_euclid(items.len() as i64) {
        Some(at) => Ok(items[at as usize].clone()),
        None => Err(Error::argument(0, "the list is empty")),
    }
}

fn flatten(call: &Call<'_>) -> Result<Value> {
    let mut flat = Vec::new();
    let mut marks = Marks::default();
    let mut open = Vec::from_iter(call.items(0)?.iter().rev());
    while let Some(item) = open.pop() {
        if item.may_be_unknown_sequence() {
            return Ok(Value::unknown(Dynamic).marked(marks).marked(item.marks()));
        }
        if let Some(inner) = item.items() {
            marks = marks.union(item.marks());
            open.extend(inner.iter().rev());
        } else {
            flat.push(item.clone());
        }
    }
    Ok(Value::tuple(flat).marked(marks))
}

fn index(call: &Call<'_>) -> Result<Value> {
    for (at, item) in call.ordered(0)?.iter().enumerate() {
        match equals(item, &call[1]) {
            Some(true) => return Ok(at.into()),
            Some(false) => {}
            None => return Ok(Value::unknown(Type::Number)),
        }
    }
    Err(Error::argument(1, "the list does not have this value"))
}

fn length(call: &Call<'_>) -> Result<Value> {
    let value = call[0].opened();
    let is_scalar = matches!(value.declared(), Some(Type::Bool | Type::Number));
    Ok(match value.data() {
        _ if value.has_unknown_shape() && !is_scalar => {
            let range = value
                .bounds()
                .map_or(Range::Any, |(least, most)| Range::Between(least, most));
            Value::unknown(Type::Number).not_null().within(range)
        }
        Data::String(text) => text.graphemes(true).count().into(),
        Data::Sequence(sequence) => sequence.elements.len().into(),
        Data::Mapping(mapping) => mapping.elements.len().into(),
        _ => return Err(call.wrong(0, "a string or a collection")),
    })
}

fn match_keys(call: &Call<'_>) -> Result<Value> {
    if call.items(0)?.len() != call.items(1)?.len() {
        return Err(Error::argument(
            1,
            "there have to be as many keys as values",
        ));
    }

    let lists = common_type(&call.arguments[1..])?;
    let kind = types::element(&lists).unwrap_or(&Dynamic);
    let identities = |at: usize| -> Result<Vec<_>> {
        call.items(at)?
            .iter()
            .map(|key| Ok(identity(&convert(key, kind)?)))
            .collect()
    };
    let wanted = HashSet::<_>::from_iter(identities(2)?);

    let pairs = call.items(0)?.iter().zip(identities(1)?);
    Ok(like_first(
        call,
        pairs
            .filter(|(_, key)| wanted.contains(key))
            .map(|(value, _)| value),
    ))
}

fn one(call: &Call<'_>) -> Result<Value> {
    match call.items(0)? {
        [] => Ok(Value::null(
            call[0].element_type().cloned().unwrap_or(Dynamic),
        )),
        [only] => Ok(only.clone()),
        _ => Err(Error::argument(0, "want at most one element")),
    }
}

fn reverse(call: &Call<'_>) -> Result<Value> {
    Ok(like_first(call, call.items(0)?.iter().rev()))
}

fn slice(call: &Call<'_>) -> Result<Value> {
    match call.ordered(0)?.get(call.count(1)?..call.count(2)?) {
        Some(items) => Ok(like_first(call, items)),
        None => Err(Error::argument(
            2,
            "want an end between the start and the length of the list",
        )),
    }
}

fn sort(call: &Call<'_>) -> Result<Value> {
    let mut texts = call.strings(0)?;
    texts.sort_unstable();
    Ok(Value::list(
        Type::String,
        texts.into_iter().map(Value::from),
    ))
}
