//! `encoding/hex` and `encoding/base64`.

pub(super) static HEX: Package = Package {
    path: "encoding/hex",
    members: HEX_MEMBERS,
    source: "",
};

pub(super) static BASE64: Package = Package {
    path: "encoding/base64",
    members: BASE64_MEMBERS,
    source: "",
};

use std::fmt::Write;

use crate::builtin::call::Call;
use crate::builtin::host::{Data, Failure, Outcome, Scalar};
use crate::builtin::kind::Kind;
use crate::builtin::registry::{ANY, BYTES, INT, Member, Package, STRING, TO_BYTES, function};
use crate::text::base64_text;

static HEX_MEMBERS: &[Member] = &[
    function("EncodedLen", &[INT], Kind::INT, |c| {
        Ok(c.int(0)?.wrapping_mul(2).into())
    }),
    function("DecodedLen", &[INT], Kind::INT, |c| {
        Ok((c.int(0)? / 2).into())
    }),
    function("Decode", &[STRING], TO_BYTES, hex_decode),
    function("Dump", &[BYTES], Kind::STRING, |c| {
        Ok(hex_dump(&c.bytes(0)?).into())
    }),
    function("Encode", &[BYTES], Kind::STRING, |c| {
        Ok(hex::encode(c.bytes(0)?).into())
    }),
];

static BASE64_MEMBERS: &[Member] = &[
    function("EncodedLen", &[ANY, INT], Kind::INT, |c| {
        standard(c)?;
        Ok((c.int(1)?.wrapping_add(2) / 3).wrapping_mul(4).into())
    }),
    function("DecodedLen", &[ANY, INT], Kind::INT, |c| {
        standard(c)?;
        Ok((c.int(1)? / 4).wrapping_mul(3).into())
    }),
    function("Encode", &[ANY, BYTES], Kind::STRING, |c| {
        standard(c)?;
        Ok(base64_text::encode(&c.bytes(1)?).into())
    }),
    function("Decode", &[ANY, STRING], TO_BYTES, |c| {
        standard(c)?;
        base64_text::decode(&c.string(1)?)
            .map(Data::Bytes)
            .or_else(|at| Failure::fatal(format!("the text is not base64 from byte {at} on")))
    }),
];

/// Checks the first argument, which chooses the encoding. Only null, the standard encoding, is
/// supported.
fn standard(c: &mut Call<'_>) -> Result<(), Failure> {
    let handle = c.concrete(0)?;
    if matches!(c.host.scalar(handle), Some(Scalar::Null)) {
        return Ok(());
    }
    let (text, kind) = (c.host.text(handle), c.host.kind(handle));
    Failure::fatal(format!(
        "base64: unsupported encoding: cannot use value {text} (type {kind}) as null"
    ))
}

fn hex_decode(c: &mut Call<'_>) -> Outcome {
    let text = c.string(0)?;
    if let Some(byte) = text.bytes().find(|it| !it.is_ascii_hexdigit()) {
        let shown = crate::text::quote::rune_with_number(char::from(byte));
        return Failure::fatal(format!("{shown} is no hexadecimal digit"));
    }
    match hex::decode(text.as_bytes()) {
        Ok(bytes) => Ok(bytes.into()),
        Err(_) => Failure::fatal("want an even number of hexadecimal digits"),
    }
}

fn hex_dump(bytes: &[u8]) -> String {
    let mut out = String::new();
    for (line, chunk) in bytes.chunks(16).enumerate() {
        let _ = write!(out, "{:08x}", line * 16);
        for i in 0..16 {
            out.push_str(if i % 8 == 0 { "  " } else { " " });
            match chunk.get(i) {
                Some(byte) => {
                    let _ = write!(out, "{byte:02x}");
                }
                None => out.push_str("  "),
            }
        }
        out.push_str("  |");
        out.extend(chunk.iter().map(|b| {
            if (32..127).contains(b) {
                char::from(*b)
            } else {
                '.'
            }
        }));
        out.push_str("|\n");
    }
    out
}
