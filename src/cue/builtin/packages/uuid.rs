//! `uuid`.
//!
//! The schemas are those of CUE (Apache-2.0). See `NOTICE`.

pub(super) static PACKAGE: Package = Package {
    path: "uuid",
    members: MEMBERS,
    source: r#"{
    ns: {
        DNS:  "6ba7b810-9dad-11d1-80b4-00c04fd430c8"
        URL:  "6ba7b811-9dad-11d1-80b4-00c04fd430c8"
        OID:  "6ba7b812-9dad-11d1-80b4-00c04fd430c8"
        X500: "6ba7b814-9dad-11d1-80b4-00c04fd430c8"
        Nil:  "00000000-0000-0000-0000-000000000000"
    }
    variants: Invalid: 0
    variants: RFC4122: 1
    variants: Reserved: 2
    variants: Microsoft: 3
    variants: Future: 4
}"#,
};

use md5::Md5;
use num_bigint::{BigInt, Sign};
use sha1::Sha1;
use sha2::Digest;

use crate::builtin::call::Call;
use crate::builtin::host::{Failure, Outcome};
use crate::builtin::kind::Kind;
use crate::builtin::registry::{BYTES, INT, Member, Package, STRING, function};
use crate::text::quote::quote_go;

static MEMBERS: &[Member] = &[
    function("Valid", &[STRING], Kind::BOTTOM, |c| {
        match parse(&c.string(0)?, true) {
            Ok(_) => Ok(true.into()),
            Err(text) => Failure::fatal(text),
        }
    }),
    function("Parse", &[STRING], Kind::STRING, |c| {
        Ok(text(&uuid(c)?).into())
    }),
    function("URN", &[STRING], Kind::STRING, |c| {
        Ok(format!("urn:uuid:{}", text(&uuid(c)?)).into())
    }),
    function("FromInt", &[INT], Kind::STRING, from_int),
    function("ToInt", &[STRING], Kind::INT, |c| {
        Ok(BigInt::from_bytes_be(Sign::Plus, c.string(0)?.as_bytes()).into())
    }),
    function("Variant", &[STRING], Kind::INT, |c| {
        let variant: i64 = match uuid::Uuid::from_bytes(uuid(c)?).get_variant() {
            uuid::Variant::RFC4122 => 1,
            uuid::Variant::NCS => 2,
            uuid::Variant::Microsoft => 3,
            _ => 4,
        };
        Ok(variant.into())
    }),
    function("Version", &[STRING], Kind::INT, |c| {
        Ok(i64::from(uuid(c)?[6] >> 4).into())
    }),
    function("SHA1", &[STRING, BYTES], Kind::STRING, |c| {
        hashed::<Sha1>(c, 5)
    }),
    function("MD5", &[STRING, BYTES], Kind::STRING, |c| {
        hashed::<Md5>(c, 3)
    }),
];

fn uuid(c: &mut Call<'_>) -> Result<[u8; 16], Failure> {
    parse(&c.string(0)?, false).map_err(Failure::Fatal)
}

/// Reads a UUID in any of its four forms. Unless `strict`, any two bytes may stand for the braces.
fn parse(name: &str, strict: bool) -> Result<[u8; 16], String> {
    let lower = name.to_ascii_lowercase();
    let form = match lower.as_bytes() {
        [_, inner @ .., _] if !strict && inner.len() == uuid::fmt::Hyphenated::LENGTH => inner,
        all => all,
    };
    let parsed = uuid::Uuid::try_parse_ascii(form).map(uuid::Uuid::into_bytes);
    parsed.map_err(|_| format!("{} is not a UUID", quote_go(name)))
}

fn text(uuid: &[u8; 16]) -> String {
    uuid::Uuid::from_bytes(*uuid).to_string()
}

fn from_int(c: &mut Call<'_>) -> Outcome {
    let (_, bytes) = c.bigint(0)?.to_bytes_be();
    if bytes.len() > 16 {
        return Failure::fatal(format!("invalid UUID (got {} bytes)", bytes.len()));
    }
    let mut uuid = [0; 16];
    uuid[16 - bytes.len()..].copy_from_slice(&bytes);
    Ok(text(&uuid).into())
}

fn hashed<D: Digest>(c: &mut Call<'_>, version: u8) -> Outcome {
    let (space, data) = (uuid(c)?, c.bytes(1)?);
    let digest = D::new().chain_update(space).chain_update(data).finalize();
    let mut out = [0; 16];
    out.copy_from_slice(&digest[..16]);
    out[6] = out[6] & 0x0f | version << 4;
    out[8] = out[8] & 0x3f | 0x80;
    Ok(text(&out).into())
}
