//! Stores rarely used fields in a separate allocation, so that they take little space.

use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::fmt;
use std::ops::{Deref, DerefMut};

/// A group of fields that nearly always has the same value.
pub trait SharedDefault: Clone + PartialEq + 'static {
    /// The value that [`SparseBox`] keeps without an allocation.
    const USUAL: &'static Self;
}

/// A value that takes one word while it is the usual one. It is read, written, compared and
/// serialised as the value itself. A mutable borrow allocates it.
#[derive(Clone)]
pub struct SparseBox<T>(Option<Box<T>>);

impl<T> Default for SparseBox<T> {
    fn default() -> Self {
        Self(None)
    }
}

impl<T: SharedDefault> From<T> for SparseBox<T> {
    fn from(value: T) -> Self {
        Self((value != *T::USUAL).then(|| Box::new(value)))
    }
}

impl<T: SharedDefault> Deref for SparseBox<T> {
    type Target = T;

    fn deref(&self) -> &T {
        self.0.as_deref().unwrap_or(T::USUAL)
    }
}

impl<T: SharedDefault> DerefMut for SparseBox<T> {
    fn deref_mut(&mut self) -> &mut T {
        self.0.get_or_insert_with(|| Box::new(T::USUAL.clone()))
    }
}

impl<T: SharedDefault> PartialEq for SparseBox<T> {
    fn eq(&self, other: &Self) -> bool {
        **self == **other
    }
}

impl<T: SharedDefault + Eq> Eq for SparseBox<T> {}

impl<T: SharedDefault + fmt::Debug> fmt::Debug for SparseBox<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        T::fmt(self, f)
    }
}

impl<T: SharedDefault + Serialize> Serialize for SparseBox<T> {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        T::serialize(self, to)
    }
}

impl<'de, T: SharedDefault + Deserialize<'de>> Deserialize<'de> for SparseBox<T> {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Self, D::Error> {
        T::deserialize(from).map(Self::from)
    }
}

#[cfg(test)]
mod tests {
    use super::{SharedDefault, SparseBox};

    impl SharedDefault for Vec<u8> {
        const USUAL: &'static Self = &Vec::new();
    }

    #[test]
    fn the_usual_value_takes_no_allocation() {
        assert!(SparseBox::from(Vec::new()).0.is_none());
        let read: SparseBox<Vec<u8>> = serde_json::from_str("[]").unwrap();
        assert!(read.0.is_none());
    }

    #[test]
    fn values_are_equal_however_they_are_kept() {
        let mut written = SparseBox::<Vec<u8>>::default();
        written.push(1);
        assert_eq!(written, SparseBox::from(vec![1]));
        assert_ne!(written, SparseBox::default());
        assert_eq!(serde_json::to_string(&written).unwrap(), "[1]");
        written.clear();
        assert_eq!(written, SparseBox::default());
    }
}
