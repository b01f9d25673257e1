//! The `store` block of `terraform_data`, which keeps a value that may be ephemeral.
//!
//! A new value is unknown in the plan, so no plan file has it. The apply stores what it sees.

use crate::kit::{Draft, Field, Object, Presence};
use pravo_model::{AttributePath, Data, Type};

const BLOCK: &str = "store";

pub(super) fn field() -> Field {
    let any = |name, presence| Field::of_type(name, Type::Dynamic, presence);
    let input = Field {
        write_only: true,
        ..any("input", Presence::Optional)
    };
    let fields = vec![
        input.about("The value to keep."),
        any("version", Presence::Optional).about("If set, only a new version stores a new input."),
        Field::flag("sensitive", Presence::Optional).about("Puts the value into sensitive_output."),
        Field::flag("replace", Presence::Optional).about("Makes a new value a replacement."),
        any("output", Presence::Computed).about("The stored value, unless it is sensitive."),
        any("sensitive_output", Presence::Computed)
            .sensitive()
            .about("The stored value, if it is sensitive."),
    ];
    Field::single_block(BLOCK, fields).about("Keeps a value, which may be ephemeral.")
}

pub(super) fn plan(draft: &mut Draft<'_>) {
    let Some(config) = Object::of(draft.config.get(BLOCK)) else {
        return;
    };
    let prior = draft.prior.and_then(|it| Object::of(it.get(BLOCK)));

    let kept = prior.as_ref().and_then(|it| kept_value(it, &config));
    if kept.is_none()
        && draft.prior.is_some()
        && matches!(config.get("replace"), Data::Bool(true) | Data::Unknown)
    {
        draft.requires_replace.push(AttributePath::attribute(BLOCK));
    }

    let mut planned = config.with("input", Data::Null);
    if *planned.get("sensitive") == Data::Unknown {
        planned.set("output", Data::Unknown);
        planned.set("sensitive_output", Data::Unknown);
    } else {
        planned.set(output_name(&planned), kept.unwrap_or(Data::Unknown));
    }
    draft.planned.set(BLOCK, planned);
}

/// Returns the stored value, unless the configuration asks for a new one.
fn kept_value(prior: &Object, config: &Object) -> Option<Data> {
    let stored = prior.get(output_name(prior));
    let stays = match config.get("version") {
        version if is_same(version, &Data::Null) => is_same(config.get("input"), stored),
        version => is_same(version, prior.get("version")),
    };
    stays.then(|| stored.clone())
}

/// A null is the same whatever type it has.
fn is_same(one: &Data, other: &Data) -> bool {
    let is_null = |value: &Data| match value {
        Data::Dynamic(_, inner) => inner.is_null(),
        value => value.is_null(),
    };
    one == other || is_null(one) && is_null(other)
}

/// Stores the input of the apply, if the plan has left the value open.
pub(super) fn fill(config: &Data, planned: &mut Data) {
    if let Some(input) = config.get(BLOCK).and_then(|it| it.get("input"))
        && let Some(whole) = Object::of(planned)
        && let Some(mut block) = Object::of(whole.get(BLOCK))
        && !block.get(output_name(&block)).is_wholly_known()
    {
        block.set(output_name(&block), input.clone());
        *planned = whole.with(BLOCK, block).into();
    }
}

fn output_name(block: &Object) -> &'static str {
    if block.flag("sensitive") == Some(true) {
        "sensitive_output"
    } else {
        "output"
    }
}
