//! `yamldecode` and `yamlencode`.

mod decode;
mod encode;

use super::{ANY, STRING, Table};
use pravo_model::Type;

pub(super) fn define(table: &mut Table) {
    table.add("yamldecode", &[STRING], Type::Dynamic, |call| {
        decode::document(call.string(0)?)
    });
    table.add("yamlencode", &[ANY.nullable()], Type::String, |call| {
        Ok(encode::document(&call[0]).into())
    });
}
