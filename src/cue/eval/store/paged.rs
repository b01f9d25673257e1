//! A list that grows by pages. A `Vec` would copy all entries as it grows, and hold them twice.

use std::ops::{Index, IndexMut};

const PAGE: usize = 256;

#[derive(Clone)]
pub(crate) struct Paged<T> {
    pages: Vec<Box<[T; PAGE]>>,
    len: usize,
    /// Makes the entries that fill the last page.
    blank: fn() -> T,
}

impl<T> Paged<T> {
    pub(crate) fn new(blank: fn() -> T) -> Self {
        Self {
            pages: Vec::new(),
            len: 0,
            blank,
        }
    }

    pub(crate) fn len(&self) -> usize {
        self.len
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = &T> {
        self.pages
            .iter()
            .flat_map(|page| page.iter())
            .take(self.len)
    }

    #[inline]
    pub(crate) fn push(&mut self, entry: T) {
        let index = self.len;
        if index == self.pages.len() * PAGE {
            self.add_page();
        }
        self.len += 1;
        self[index] = entry;
    }

    #[cold]
    fn add_page(&mut self) {
        let page: Box<[T]> = std::iter::repeat_with(self.blank).take(PAGE).collect();
        self.pages.extend(page.try_into().ok());
    }
}

impl<T> Index<usize> for Paged<T> {
    type Output = T;

    #[inline]
    fn index(&self, index: usize) -> &T {
        debug_assert!(index < self.len);
        &self.pages[index / PAGE][index % PAGE]
    }
}

impl<T> IndexMut<usize> for Paged<T> {
    #[inline]
    fn index_mut(&mut self, index: usize) -> &mut T {
        debug_assert!(index < self.len);
        &mut self.pages[index / PAGE][index % PAGE]
    }
}
