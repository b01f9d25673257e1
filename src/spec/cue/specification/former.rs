//! Reads `$from` and `$import`: what a node was before.

use super::Specification;
use crate::SpecErrors;
use crate::cue::discover::KindStruct;
use crate::cue::lifecycle::IMPORT;
use crate::cue::view::{Shape, View};
use pravo_cue::eval::label::Label;
use pravo_cue::eval::program::{Elem, Expr, XId};
use pravo_model::{Address, Step};

/// The records that a `$from` may name, as far as its source text shows.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum FormerName {
    /// A literal: the record at this address, and those below it.
    Address(Address),
    /// A computed name: all records whose first label starts with this, which may be empty.
    StartsWith(String),
}

impl FormerName {
    /// Returns true if the `$from` may name this address or a struct around it.
    pub fn may_be(&self, address: &Address) -> bool {
        match (self, address.steps().first()) {
            (Self::Address(former), _) => address.is_in(former.as_str()),
            (Self::StartsWith(start), Some(Step::Field(label))) => label.starts_with(start),
            (Self::StartsWith(_), _) => true,
        }
    }
}

impl Specification {
    /// Returns what each `$from` in the text may name. An open container can use any of them, as
    /// its members may be built from any definition, and patterns may add to them.
    pub fn former_names(&self) -> Vec<FormerName> {
        let ev = &self.view.ev;
        let fields = ev.program.regular_fields();
        let former = fields.filter(|(label, _)| ev.names.get(label.name()) == "$from");
        let mut names = Vec::new();
        for (_, value) in former {
            match ev.program.expr(value) {
                Expr::List(elements) => {
                    let name = |element: &Elem| match element {
                        Elem::Expr(x) => former_name(&self.view, *x),
                        _ => FormerName::StartsWith(String::new()),
                    };
                    names.extend(ev.program.elem_list(elements).iter().map(name));
                }
                _ => names.push(former_name(&self.view, value)),
            }
        }
        names
    }

    /// Returns the ID of each `$import` in the text, or `None` for one that is computed.
    pub fn import_ids(&self) -> Vec<Option<String>> {
        let ev = &self.view.ev;
        let fields = ev.program.regular_fields();
        let imports = fields.filter(|(label, _)| ev.names.get(label.name()) == IMPORT);
        let id = |(_, value)| match ev.program.expr(value) {
            Expr::Val(value) => ev.str(value).map(str::to_owned),
            _ => None,
        };
        imports.map(id).collect()
    }
}

fn former_name(view: &View, x: XId) -> FormerName {
    let program = &view.ev.program;
    let literal = |x: XId| match program.expr(x) {
        Expr::Val(value) => view.ev.str(value),
        _ => None,
    };
    if let Some(address) = literal(x).and_then(|text| Address::parse(text).ok()) {
        return FormerName::Address(address);
    }
    let start = match program.expr(x) {
        Expr::Interpolation(_, parts) => program.arg_list(parts).first().copied().and_then(literal),
        _ => None,
    };
    let label = start.unwrap_or_default().split(['.', '[', '"']).next();
    FormerName::StartsWith(label.unwrap_or_default().to_owned())
}

/// Returns the former addresses of a node: by its own `$from`, then by that of each struct around
/// it.
pub(super) fn addresses(view: &mut View, node: &KindStruct) -> Result<Vec<Address>, SpecErrors> {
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

/// Returns the addresses in the `$from` of the struct at a path.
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
            _ => Err("want the former address as a string that is known before a plan".to_owned()),
        };
        address.map_err(|problem| {
            let text = format!("{}.$from: {problem}", view.text(path));
            SpecErrors::at(text, view.position(field).as_ref())
        })
    };
    items.into_iter().map(read).collect()
}
