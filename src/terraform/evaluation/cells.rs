//! Caches computed values. When a value changes, exactly the values that were computed from it are
//! dropped.

use crate::error::{Error, Result};
use crate::expression::shared::PartId;
use crate::module::names::Item;
use crate::value::Value;
use rustc_hash::{FxHashMap, FxHashSet};
use std::cell::RefCell;

#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(super) enum Cell {
    /// An item in the instance of a module.
    Item(usize, Item),
    /// A part of that item's text, which is the same for all its instances.
    Part(usize, Item, PartId),
    /// The object of a node. The caller fills it in, except for a `terraform_remote_state`, whose
    /// object is computed.
    Object(usize),
}

#[derive(Default)]
pub(super) struct Cells {
    values: RefCell<FxHashMap<Cell, Result<Value, Box<Error>>>>,
    readers: RefCell<FxHashMap<Cell, FxHashSet<Cell>>>,
    /// The cell that is being computed.
    current: std::cell::Cell<Option<Cell>>,
}

impl Cells {
    /// Returns the value of a cell. The program has no cycle, so `compute` never asks for this cell
    /// again.
    pub(super) fn get(&self, cell: Cell, compute: impl FnOnce() -> Result<Value>) -> Result<Value> {
        self.note_read(cell);
        if let Some(known) = self.values.borrow().get(&cell) {
            return known.clone().map_err(|error| *error);
        }

        let reader = self.current.replace(Some(cell));
        let result = compute();
        self.current.set(reader);

        self.values
            .borrow_mut()
            .insert(cell, result.clone().map_err(Box::new));
        result
    }

    pub(super) fn note_read(&self, cell: Cell) {
        if let Some(reader) = self.current.get() {
            self.readers
                .borrow_mut()
                .entry(cell)
                .or_default()
                .insert(reader);
        }
    }

    /// Forgets a cell, and all that have read it directly or not.
    pub(super) fn invalidate(&mut self, cell: Cell) {
        let mut open = vec![cell];
        while let Some(cell) = open.pop() {
            self.values.get_mut().remove(&cell);
            open.extend(self.readers.get_mut().remove(&cell).into_iter().flatten());
        }
    }

    pub(super) fn clear(&mut self) {
        *self = Self::default();
    }
}
