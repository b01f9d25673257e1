//! Stores rarely used fields in a separate allocation, so that they take little space.

use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::fmt;
use std::ops::{Deref, DerefMut};

/// A group of fields that nearly always has the same value.
pub trait Usual: Clone + PartialEq + 'static {
    /// The value that [`Rare`] keeps without an allocation.
    const USUAL: &'static Self;
}

/// A value that takes one word while it is the usual one. It is read, written, compared and
/// serialised as the value itself. A mutable borrow allocates it.
#[derive(Clone)]
pub struct Rare<T>(Option<Box<T>>);

impl<T> Default for Rare<T> {
    fn default() -> Self {
        Self(None)
    }
}

impl<T: Usual> From<T> for Rare<T> {
    fn from(value: T) -> Self {
        Self((value != *T::USUAL).then(|| Box::new(value)))
    }
}

impl<T: Usual> Deref for Rare<T> {
    type Target = T;

    fn deref(&self) -> &T {
        self.0.as_deref().unwrap_or(T::USUAL)
    }
}

impl<T: Usual> DerefMut for Rare<T> {
    fn deref_mut(&mut self) -> &mut T {
        self.0.get_or_insert_with(|| Box::new(T::USUAL.clone()))
    }
}

impl<T: Usual> PartialEq for Rare<T> {
    fn eq(&self, other: &Self) -> bool {
        **self == **other
    }
}

impl<T: Usual + Eq> Eq for Rare<T> {}

impl<T: Usual + fmt::Debug> fmt::Debug for Rare<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        T::fmt(self, f)
    }
}

impl<T: Usual + Serialize> Serialize for Rare<T> {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        T::serialize(self, to)
    }
}

impl<'de, T: Usual + Deserialize<'de>> Deserialize<'de> for Rare<T> {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Self, D::Error> {
        T::deserialize(from).map(Self::from)
    }
}

#[cfg(test)]
mod tests {
    use super::{Rare, Usual};

    impl Usual for Vec<u8> {
        const USUAL: &'static Self = &Vec::new();
    }

    #[test]
    fn the_usual_value_takes_no_allocation() {
        assert!(Rare::from(Vec::new()).0.is_none());
        let read: Rare<Vec<u8>> = serde_json::from_str("[]").unwrap();
        assert!(read.0.is_none());
    }

    #[test]
    fn values_are_equal_however_they_are_kept() {
        let mut written = Rare::<Vec<u8>>::default();
        written.push(1);
        assert_eq!(written, Rare::from(vec![1]));
        assert_ne!(written, Rare::default());
        assert_eq!(serde_json::to_string(&written).unwrap(), "[1]");
        written.clear();
        assert_eq!(written, Rare::default());
    }
}
