//! The limits of an evaluation. An operation whose result can be much larger than its input checks
//! them before it allocates.

use crate::error::{Error, Result};

/// The maximum number of bytes of text in one value, and in a file that is read.
pub const MAX_BYTES: usize = 64 << 20;

/// The maximum number of elements in one value, at all levels together.
pub(crate) const MAX_ELEMENTS: usize = 1_000_000;

/// The maximum depth of nested collections.
pub(crate) const MAX_DEPTH: usize = 100;

/// The maximum depth of nested `templatefile` and `templatestring` calls.
pub(crate) const MAX_TEMPLATES: usize = 32;

/// The maximum depth of nested module calls.
pub(crate) const MAX_MODULE_DEPTH: usize = 32;
/// The maximum number of module calls. The calls in a module count once for each call of that
/// module.
pub(crate) const MAX_CALLS: usize = 20_000;
/// The maximum number of instances of resources and modules.
pub(crate) const MAX_INSTANCES: usize = 1_000_000;
/// The maximum number of loop iterations in one expression or body.
pub(crate) const MAX_TURNS: usize = 20_000_000;
/// The greatest decimal exponent of a number, in both directions.
pub(crate) const MAX_EXPONENT: u64 = 5000;

/// The size of a value. A part that is shared counts each time it appears.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Size {
    pub(crate) bytes: usize,
    pub(crate) elements: usize,
    pub(crate) depth: usize,
}

impl Size {
    /// Counts one more element of a collection.
    pub(crate) fn add(&mut self, element: Self) {
        self.bytes = self.bytes.saturating_add(element.bytes);
        self.elements = self
            .elements
            .saturating_add(element.elements)
            .saturating_add(1);
        self.depth = self.depth.max(element.depth + 1);
    }

    pub(crate) fn check(self) -> Result<()> {
        check_bytes(self.bytes)?;
        check_elements(self.elements)?;
        check_depth(self.depth)
    }
}

pub(crate) fn check_bytes(bytes: usize) -> Result<()> {
    if bytes > MAX_BYTES {
        return Err(Error::limit(format!(
            "a value may have at most {} MiB",
            MAX_BYTES >> 20
        )));
    }
    Ok(())
}

pub(crate) fn check_elements(count: usize) -> Result<()> {
    if count > MAX_ELEMENTS {
        return Err(too_many_elements());
    }
    Ok(())
}

pub(crate) fn too_many_elements() -> Error {
    Error::limit(format!("a value may have at most {MAX_ELEMENTS} elements"))
}

pub(crate) fn check_depth(depth: usize) -> Result<()> {
    if depth > MAX_DEPTH {
        return Err(Error::limit(format!(
            "a value may have at most {MAX_DEPTH} levels"
        )));
    }
    Ok(())
}

/// Runs a step of a recursion with enough stack for a value of any allowed depth.
pub(crate) fn with_stack<T>(step: impl FnOnce() -> T) -> T {
    stacker::maybe_grow(1 << 20, 16 << 20, step)
}
