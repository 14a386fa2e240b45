//! Ordered maps and sets in sorted vectors, with the methods of `BTreeMap` and `BTreeSet`.
//!
//! The compiler generates a B-tree again for each pair of types, and these need a fraction of that code
//! (docs/decisions/0043-build-times.md). The public types of the libraries have the standard library's B-trees.

mod chunks;
mod entry;
mod map;
mod map_traits;
#[cfg(test)]
mod model_test;
mod set;
mod walk;

pub use entry::{Entry, OccupiedEntry, VacantEntry};
pub use map::SortedMap;
pub use set::SortedSet;
