//! Custom serde formats for the fields of a plan file.

/// Deserialises a value for which null differs from a missing field.
pub(crate) fn present<'de, D: serde::Deserializer<'de>>(
    from: D,
) -> Result<Option<pravo_model::Data>, D::Error> {
    serde::Deserialize::deserialize(from).map(Some)
}

/// Private bytes of a provider, as base64.
pub(crate) mod bytes {
    use pravo_model::PrivateData;
    use serde::{Deserialize, Deserializer, Serializer};

    pub(crate) fn serialize<S: Serializer>(bytes: &[u8], to: S) -> Result<S::Ok, S::Error> {
        match PrivateData::new(bytes.to_vec()) {
            Some(bytes) => to.collect_str(&bytes),
            None => to.serialize_str(""),
        }
    }

    pub(crate) fn deserialize<'de, D: Deserializer<'de>>(from: D) -> Result<Box<[u8]>, D::Error> {
        Ok(PrivateData::deserialize(from)?.bytes().into())
    }
}
