//! The tables of an evaluator. Each owns its data and knows nothing about evaluation.

pub(crate) mod budget;
pub(crate) mod caches;
pub(crate) mod errors;
pub(crate) mod frames;
mod paged;
pub(crate) mod stack;
pub(crate) mod values;
pub(crate) mod vertices;

/// Lets a table be indexed by the ID type of one of its lists.
macro_rules! index_by {
    ($table:ty, $list:ident, $id:ty, $entry:ty) => {
        impl std::ops::Index<$id> for $table {
            type Output = $entry;

            #[inline]
            fn index(&self, id: $id) -> &$entry {
                &self.$list[id.i()]
            }
        }
    };
    (mut $table:ty, $list:ident, $id:ty, $entry:ty) => {
        index_by!($table, $list, $id, $entry);

        impl std::ops::IndexMut<$id> for $table {
            #[inline]
            fn index_mut(&mut self, id: $id) -> &mut $entry {
                &mut self.$list[id.i()]
            }
        }
    };
}
use index_by;
