//! Aggregates of streams and tables by key.

mod change_codec;
mod cogroup;
mod fold;
mod grouped;
mod grouped_table;

pub use cogroup::Cogrouped;
pub(crate) use fold::{Addend, Fold, Inputs};
pub use grouped::Grouped;
pub use grouped_table::GroupedTable;
