//! How fields are written into a plan file where serde has no form for them.

/// An object that several parts of a plan share.
pub(crate) mod shared {
    use pravo_state::Data;
    use serde::{Deserialize, Deserializer, Serialize, Serializer};
    use std::sync::Arc;

    pub(crate) fn serialize<S: Serializer>(
        data: &Option<Arc<Data>>,
        to: S,
    ) -> Result<S::Ok, S::Error> {
        data.as_deref().serialize(to)
    }

    pub(crate) fn deserialize<'de, D: Deserializer<'de>>(
        from: D,
    ) -> Result<Option<Arc<Data>>, D::Error> {
        Ok(Option::<Data>::deserialize(from)?.map(Arc::new))
    }
}

/// A value that may be absent and, apart from that, null: absent is a field that is left out.
pub(crate) fn present<'de, D: serde::Deserializer<'de>>(
    from: D,
) -> Result<Option<pravo_state::Data>, D::Error> {
    serde::Deserialize::deserialize(from).map(Some)
}

/// Private bytes of a provider, as base64.
pub(crate) mod bytes {
    use pravo_state::Opaque;
    use serde::{Deserialize, Deserializer, Serializer};

    pub(crate) fn serialize<S: Serializer>(bytes: &[u8], to: S) -> Result<S::Ok, S::Error> {
        match Opaque::new(bytes.to_vec()) {
            Some(bytes) => to.collect_str(&bytes),
            None => to.serialize_str(""),
        }
    }

    pub(crate) fn deserialize<'de, D: Deserializer<'de>>(from: D) -> Result<Vec<u8>, D::Error> {
        Ok(Opaque::deserialize(from)?.bytes().to_vec())
    }
}
