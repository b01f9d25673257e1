//! The allocator of the binary: mimalloc, and for each thread some small blocks that it just freed.
//!
//! mimalloc hands out a freed block only after the others of its page, when the block has left the
//! processor's cache. Taking the last freed block first saves a tenth of the work of an apply.
//!
//! mimalloc is asked for an alignment only where a block needs one. The `mimalloc` crate always
//! asks, which takes a slow path for most sizes.

#![expect(unsafe_code, reason = "an allocator is an unsafe trait")]

use libmimalloc_sys::{
    mi_free, mi_malloc, mi_malloc_aligned, mi_realloc, mi_realloc_aligned, mi_zalloc,
    mi_zalloc_aligned,
};
use std::alloc::{GlobalAlloc, Layout};
use std::cell::Cell;
use std::ptr::{NonNull, null_mut};

/// The alignment that every block of mimalloc has. Sizes are rounded up to it.
const WORD: usize = align_of::<usize>();

/// The size of the largest block that a thread keeps, in words.
const LARGEST: usize = 512;

/// The most words that a thread keeps in blocks of one size.
const KEPT: usize = 2048;

/// Freed blocks of one size. The first word of each points to the one that was freed before it.
struct Stack {
    top: Cell<*mut u8>,
    words: Cell<usize>,
}

impl Stack {
    const fn new() -> Self {
        Self {
            top: Cell::new(null_mut()),
            words: Cell::new(0),
        }
    }

    /// Keeps a block if there is room; whether it did.
    ///
    /// # Safety
    /// The block is from mimalloc, has the size of this stack, and is not used any more.
    #[inline]
    unsafe fn push(&self, block: *mut u8, words: usize) -> bool {
        let has_room = self.words.get() < KEPT;
        if has_room {
            unsafe { block.cast::<*mut u8>().write(self.top.replace(block)) };
            self.words.set(self.words.get() + words);
        }
        has_room
    }

    #[inline]
    fn pop(&self, words: usize) -> Option<*mut u8> {
        let block = NonNull::new(self.top.get())?;
        // SAFETY: `push` wrote this word, and nobody else has the block.
        self.top.set(unsafe { block.cast::<*mut u8>().read() });
        self.words.set(self.words.get() - words);
        Some(block.as_ptr())
    }
}

/// The stacks of a thread, by the size of their blocks.
struct Freed([Stack; LARGEST + 1]);

impl Drop for Freed {
    fn drop(&mut self) {
        for (words, stack) in self.0.iter().enumerate() {
            while let Some(block) = stack.pop(words) {
                // SAFETY: a stack holds unused blocks of mimalloc.
                unsafe { mi_free(block.cast()) };
            }
        }
    }
}

thread_local! {
    static FREED: Freed = const { Freed([const { Stack::new() }; LARGEST + 1]) };
}

/// The size in words of a block that threads keep; nothing for any other.
#[inline]
fn small(size: usize, align: usize) -> Option<usize> {
    (size <= LARGEST * WORD && align <= WORD).then(|| size.div_ceil(WORD))
}

struct Mimalloc;

#[global_allocator]
static ALLOCATOR: Mimalloc = Mimalloc;

// SAFETY: each call answers null or a block of at least that size, aligned to a word or as asked.
// A small block has whole words, so it fits every size of its stack. Callers hand back only blocks
// that these calls gave, with their layout. Thread-local values never use this allocator.
unsafe impl GlobalAlloc for Mimalloc {
    #[inline]
    unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
        match (small(layout.size(), layout.align()), layout.align()) {
            (Some(words), _) => match FREED.try_with(|freed| freed.0[words].pop(words)) {
                Ok(Some(block)) => block,
                _ => unsafe { mi_malloc(words * WORD) }.cast(),
            },
            (None, ..=WORD) => unsafe { mi_malloc(layout.size()) }.cast(),
            (None, align) => unsafe { mi_malloc_aligned(layout.size(), align) }.cast(),
        }
    }

    #[inline]
    unsafe fn alloc_zeroed(&self, layout: Layout) -> *mut u8 {
        match layout.align() {
            ..=WORD => unsafe { mi_zalloc(layout.size().next_multiple_of(WORD)) }.cast(),
            align => unsafe { mi_zalloc_aligned(layout.size(), align) }.cast(),
        }
    }

    #[inline]
    unsafe fn realloc(&self, block: *mut u8, layout: Layout, size: usize) -> *mut u8 {
        match (small(size, layout.align()), layout.align()) {
            (Some(words), _) if words == layout.size().div_ceil(WORD) => block,
            (Some(_), align) => unsafe {
                let moved = self.alloc(Layout::from_size_align_unchecked(size, align));
                if !moved.is_null() {
                    block.copy_to_nonoverlapping(moved, size.min(layout.size()));
                    self.dealloc(block, layout);
                }
                moved
            },
            (None, ..=WORD) => unsafe { mi_realloc(block.cast(), size) }.cast(),
            (None, align) => unsafe { mi_realloc_aligned(block.cast(), size, align) }.cast(),
        }
    }

    #[inline]
    unsafe fn dealloc(&self, block: *mut u8, layout: Layout) {
        let keep = |words: usize| {
            FREED.try_with(|freed| unsafe { freed.0[words].push(block, words) }) == Ok(true)
        };
        if !small(layout.size(), layout.align()).is_some_and(keep) {
            unsafe { mi_free(block.cast()) }
        }
    }
}

#[test]
fn blocks_keep_their_bytes_across_sizes_and_threads() {
    let sizes = (1..2 * LARGEST * WORD).step_by(7);
    let mut blocks: Vec<Vec<u8>> = sizes.map(|size| vec![size as u8; size]).collect();
    for round in 1..6 {
        let resize = move |mut block: Vec<u8>| {
            let (byte, size) = (block[0], 1 + block.len() * (round + 2) % 3001);
            assert!(vec![0_u8; size].iter().all(|byte| *byte == 0));
            block.reserve_exact(size.saturating_sub(block.len()));
            block.resize(size, byte);
            block.shrink_to_fit();
            block
        };
        let thread = std::thread::spawn(move || blocks.into_iter().map(resize).collect());
        blocks = thread.join().expect("zeroed blocks are zero");
    }
    for (block, size) in blocks.iter().zip((1_usize..).step_by(7)) {
        assert!(block.iter().all(|byte| *byte == size as u8));
    }
}
