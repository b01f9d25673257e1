//! Converts evaluated values to concrete data for the encoders, with defaults selected and fields
//! in printed order.

use super::deeper;
use super::order::{Around, Orders};
use crate::data::Data;
use crate::eval::Evaluator;
use crate::eval::error::ErrId;
use crate::eval::kind::ArcType;
use crate::eval::limit::PART_BYTES;
use crate::eval::model::program::XId;
use crate::eval::value::{Data as Of, Val};
use crate::eval::vertex::VId;
use crate::number::Number;
use crate::syntax::literal::unquote_string;
use crate::text::quote::quote_go;

/// The options for converting a value to data.
#[derive(Clone, Copy, Debug, Default)]
pub struct DataStyle {
    /// True for YAML. Numbers in lists then keep the text of their literal, fields get the tags of
    /// their attributes, and a chosen alternative keeps its own order of fields.
    pub literals: bool,
}

/// The reason why a value can't be converted to data.
#[derive(Clone, Debug, PartialEq)]
pub enum DataError {
    /// The value is or contains an error.
    Error(ErrId),
    /// The value or a part of it is not concrete.
    NotData(NotData),
}

/// The start of the text for a value that exceeds the limit.
const TOO_LARGE: &str = "value of more than";

impl NotData {
    /// Returns true if the value is data, but too large.
    pub(crate) fn is_over_limit(&self) -> bool {
        self.text.starts_with(TOO_LARGE)
    }
}

/// A value that can't be converted to data.
#[derive(Clone, Debug, PartialEq)]
pub struct NotData {
    /// The description of the problem.
    pub text: String,
    /// The value.
    pub value: Val,
    /// The vertex that holds it, or none.
    pub vertex: VId,
    /// True if more information could make it concrete.
    pub incomplete: bool,
}

/// Converts an evaluated value to data.
///
/// # Errors
/// Fails if the value has an error or is not concrete. Shared values are copied, so it also fails
/// if the result is too large.
pub fn to_data(ev: &Evaluator, v: Val, style: DataStyle) -> Result<Data, DataError> {
    let reader = &mut Converter {
        ev,
        style,
        orders: Orders::default(),
        copy: None,
        depth: 0,
        left: ev.view().most_parts(),
    };
    reader.data(v)
}

/// A shared value that is printed as if a reference had copied it.
#[derive(Clone, Copy)]
struct Copied {
    value: VId,
    reference: XId,
}

struct Converter<'a> {
    ev: &'a Evaluator,
    style: DataStyle,
    orders: Orders,
    /// The copy that the current value is a part of.
    copy: Option<Copied>,
    depth: usize,
    /// The number of parts that may still be added.
    left: usize,
}

impl Converter<'_> {
    fn data(&mut self, v: Val) -> Result<Data, DataError> {
        let ev = self.ev;
        self.take(v, 1 + self.depth / PART_BYTES as usize)?;
        if let Of::Vertex(x) = v.data
            && let Some(unknown) = ev.noted_unknown(x)
            && !ev.base(ev.deref(x)).is_atom()
        {
            return Err(DataError::Error(unknown));
        }
        deeper(|| {
            let plain = ev.view().plain_default(v);
            match (plain.data, v.data) {
                (Of::Vertex(x), Of::Vertex(field)) => self.field(field, x),
                (Of::Vertex(x), _) => self.vertex(x, Around::own(x)),
                (_, Of::Vertex(owner)) => self.scalar(plain, owner),
                _ => self.scalar(plain, VId::NONE),
            }
        })
    }

    /// Converts a field, whose struct or list is `value`.
    fn field(&mut self, field: VId, value: VId) -> Result<Data, DataError> {
        let ev = self.ev;
        // A disjunct has its own literals, but its owner knows how they were joined.
        let owner = ev.node(field).shared();
        let chosen = matches!(ev.node(owner).base().data, Of::Disj(_));
        let mut joins = (!chosen || !self.style.literals).then_some(owner);

        let outer = self.copy;
        if ev.node(field).prints_as_copy() {
            let mut exprs = ev
                .conjuncts(field)
                .iter()
                .map(|it| ev.program.conjunct_expr(it));
            let reference = exprs.find(|x| x.is_some());
            self.copy = reference.map(|reference| Copied { value, reference });
            joins = None;
        } else if owner != field {
            self.copy = outer.filter(|copy| ev.node(owner).is_below(copy.value));
        }

        let around = Around {
            literals: value,
            joins,
        };
        let data = self.vertex(value, around);
        self.copy = outer;
        data
    }

    /// Counts parts against the limit.
    fn take(&mut self, v: Val, parts: usize) -> Result<(), DataError> {
        let Some(left) = self.left.checked_sub(parts) else {
            let vertex = match v.data {
                Of::Vertex(v) => v,
                _ => VId::NONE,
            };
            return Err(DataError::NotData(NotData {
                text: format!("{TOO_LARGE} {} parts", self.ev.view().most_parts()),
                value: v,
                vertex,
                incomplete: false,
            }));
        };
        self.left = left;
        Ok(())
    }

    fn scalar(&mut self, v: Val, owner: VId) -> Result<Data, DataError> {
        let data = scalar(self.ev, v, owner)?;
        let length = match &data {
            Data::String(text) => text.len(),
            Data::Bytes(bytes) => bytes.len(),
            _ => 0,
        };
        self.take(Val::bare(Of::Vertex(owner)), length / PART_BYTES as usize)?;
        Ok(data)
    }

    fn vertex(&mut self, v: VId, around: Around) -> Result<Data, DataError> {
        self.depth += 1;
        let data = self.members(v, around);
        self.depth -= 1;
        data
    }

    fn members(&mut self, v: VId, around: Around) -> Result<Data, DataError> {
        let ev = self.ev;
        let v = ev.deref(v);
        let x = ev.node(v);
        match x.base().data {
            Of::Struct => {
                let mut fields = Vec::with_capacity(x.arcs().len());
                let copied_by = self.copy.map(|copy| copy.reference);
                for a in self.orders.printed_arcs(ev, v, around, copied_by) {
                    let arc = ev.node(a);
                    if arc.label().is_string() && arc.arc() == ArcType::Member {
                        let name = ev.names.get(arc.label().name()).to_owned();
                        let mut value = self.data(Val::bare(Of::Vertex(a)))?;
                        if self.style.literals
                            && let Some(tag) = yaml_tag(ev, a)
                        {
                            value = Data::Tagged(tag.into(), Box::new(value));
                        }
                        fields.push((name, value));
                    }
                }
                Ok(Data::Struct(fields))
            }
            Of::List(_) => {
                let mut items = Vec::with_capacity(x.arcs().len());
                for a in ev.elements(v) {
                    let item = self.data(Val::bare(Of::Vertex(a)))?;
                    items.push(match (item, ev.origins().basic_literal(a)) {
                        (Data::Number(n), Some((_, text))) if self.style.literals => {
                            Data::Literal(n, text.into())
                        }
                        (item, _) => item,
                    });
                }
                Ok(Data::List(items))
            }
            _ => self.scalar(ev.view().plain_default(x.base()), v),
        }
    }
}

/// Returns the tag that an attribute gives a field: `@yaml(,tag="!x")`.
fn yaml_tag(ev: &Evaluator, v: VId) -> Option<String> {
    let attributes = ev.attributes(v);
    let yaml = attributes.iter().find(|a| a.name() == "yaml")?;
    let mut quoted = false;
    let parts = yaml.body().split(|c| {
        quoted ^= c == '"';
        c == ',' && !quoted
    });
    let tag = parts.skip(1).find_map(|part| {
        let (key, value) = part.split_once('=')?;
        (key.trim() == "tag").then(|| value.trim())
    })?;
    let tag = unquote_string(tag).unwrap_or_else(|_| tag.to_owned());
    (!tag.is_empty()).then_some(tag)
}

fn scalar(ev: &Evaluator, v: Val, vertex: VId) -> Result<Data, DataError> {
    Ok(match v.data {
        Of::Null => Data::Null,
        Of::Bool(b) => Data::Bool(b),
        Of::Int(_) | Of::Num(_) => Data::Number(ev.number(v).unwrap_or_else(|| Number::int(0))),
        Of::Str(_) => Data::String(ev.str(v).unwrap_or_default().to_owned()),
        Of::Bytes(_) => Data::Bytes(ev.bytes_of(v).unwrap_or_default().to_vec()),
        Of::Err(e) => return Err(DataError::Error(e)),
        _ => {
            let text = quote_go(&ev.compact(v));
            let incomplete = !matches!(v.data, Of::Func(_));
            let text = if incomplete {
                format!("cannot convert incomplete value {text} to JSON")
            } else {
                format!("cannot convert value {text} of type *adt.Builtin to JSON")
            };
            return Err(DataError::NotData(NotData {
                text,
                value: v,
                vertex,
                incomplete,
            }));
        }
    })
}
