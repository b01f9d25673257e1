//! The allocator of the binary: mimalloc, asked for an alignment only where a block needs one.
//!
//! The `mimalloc` crate always asks for one. That takes a slow path for most sizes, and a larger
//! block.

#![expect(unsafe_code, reason = "an allocator is an unsafe trait")]

use libmimalloc_sys::{
    mi_free, mi_malloc, mi_malloc_aligned, mi_realloc, mi_realloc_aligned, mi_zalloc,
    mi_zalloc_aligned,
};
use std::alloc::{GlobalAlloc, Layout};

/// The alignment that every block of mimalloc has.
const WORD: usize = align_of::<usize>();

struct Mimalloc;

#[global_allocator]
static ALLOCATOR: Mimalloc = Mimalloc;

// SAFETY: each call answers null or a block of at least that size, aligned to a word or as asked.
// Callers hand back only blocks that these calls gave.
unsafe impl GlobalAlloc for Mimalloc {
    #[inline]
    unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
        match layout.align() {
            ..=WORD => unsafe { mi_malloc(layout.size()) }.cast(),
            align => unsafe { mi_malloc_aligned(layout.size(), align) }.cast(),
        }
    }

    #[inline]
    unsafe fn alloc_zeroed(&self, layout: Layout) -> *mut u8 {
        match layout.align() {
            ..=WORD => unsafe { mi_zalloc(layout.size()) }.cast(),
            align => unsafe { mi_zalloc_aligned(layout.size(), align) }.cast(),
        }
    }

    #[inline]
    unsafe fn realloc(&self, block: *mut u8, layout: Layout, size: usize) -> *mut u8 {
        match layout.align() {
            ..=WORD => unsafe { mi_realloc(block.cast(), size) }.cast(),
            align => unsafe { mi_realloc_aligned(block.cast(), size, align) }.cast(),
        }
    }

    #[inline]
    unsafe fn dealloc(&self, block: *mut u8, _: Layout) {
        unsafe { mi_free(block.cast()) }
    }
}
