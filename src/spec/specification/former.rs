//! Reads `$from`: the addresses that a node had before.

use crate::SpecErrors;
use crate::discover::Found;
use crate::view::{Shape, View};
use pravo_cue::eval::label::Label;
use pravo_state::Address;

/// The former addresses of a node: by its own `$from`, then by that of each struct around it.
pub(super) fn addresses(view: &mut View, node: &Found) -> Result<Vec<Address>, SpecErrors> {
    let mut all = Vec::new();
    for length in (1..=node.path.len()).rev() {
        for former in named_at(view, &node.path[..length])? {
            let mut steps = former.steps();
            steps.extend(node.address.steps().into_iter().skip(length));
            all.push(Address::from_steps(&steps));
        }
    }
    Ok(all)
}

/// What `$from` of the struct at a path names: one address, or a list of them.
fn named_at(view: &mut View, path: &[Label]) -> Result<Vec<Address>, SpecErrors> {
    let inner = view.vertex(path).and_then(|v| view.composite(v));
    let Some(field) = inner.and_then(|inner| view.named(inner, "$from")) else {
        return Ok(Vec::new());
    };
    let items = match view.shape(field) {
        Shape::List(_) => view.children(field),
        _ => vec![field],
    };
    let read = |item| {
        let address = match view.shape(item) {
            Shape::String(text) => Address::parse(&text),
            _ => Err("want the former address as a text that is known before a plan".to_owned()),
        };
        address.map_err(|problem| {
            let text = format!("{}.$from: {problem}", view.text(path));
            SpecErrors::at(text, view.position(field).as_ref())
        })
    };
    items.into_iter().map(read).collect()
}
