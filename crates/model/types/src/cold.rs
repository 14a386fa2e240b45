//! Sorting and collecting for code that runs seldom, and should be small.
//!
//! The standard library compiles about 5 kB of sorting code for each type and each comparison, and again for each `collect()` into a
//! `BTreeMap` or `BTreeSet`, which sorts first. These methods share one sort. They are slower, so paths of requests and records do not
//! use them.

use std::cmp::Ordering;

/// Stable sorts of a slice. Each needs memory for one index per element.
pub trait ColdSort<T> {
    /// As [`slice::sort_by`].
    fn cold_sort_by(&mut self, compare: impl FnMut(&T, &T) -> Ordering);

    /// As [`slice::sort`].
    fn cold_sort(&mut self)
    where
        T: Ord,
    {
        self.cold_sort_by(T::cmp);
    }

    /// As [`slice::sort_by_key`].
    fn cold_sort_by_key<K: Ord>(&mut self, mut key: impl FnMut(&T) -> K) {
        self.cold_sort_by(|first, second| key(first).cmp(&key(second)));
    }
}

impl<T> ColdSort<T> for [T] {
    fn cold_sort_by(&mut self, mut compare: impl FnMut(&T, &T) -> Ordering) {
        let order = sorted_indexes(self.len(), &mut |first, second| compare(&self[first], &self[second]));
        arrange(order, &mut |first, second| self.swap(first, second));
    }
}

/// Collecting into a `BTreeMap` or `BTreeSet` by inserting one item after the other.
///
/// The bound `FromIterator` only lets the compiler infer types as it does for `collect`.
pub trait ColdCollect: Iterator + Sized {
    /// As [`Iterator::collect`]. Of several values with the same key, the last one stays.
    fn cold_collect<C: Default + Extend<Self::Item> + FromIterator<Self::Item>>(self) -> C {
        let mut collection = C::default();
        collection.extend(self);
        collection
    }

    /// As [`Iterator::collect`] into a `Result`.
    ///
    /// # Errors
    /// The first error among the items. No item after it is taken.
    fn try_cold_collect<C: Default + Extend<T> + FromIterator<T>, T, E>(self) -> Result<C, E>
    where
        Self: Iterator<Item = Result<T, E>>,
    {
        let mut collection = C::default();
        for item in self {
            collection.extend([item?]);
        }
        Ok(collection)
    }
}

impl<I: Iterator> ColdCollect for I {}

#[inline(never)]
fn sorted_indexes(length: usize, compare: &mut dyn FnMut(usize, usize) -> Ordering) -> Vec<usize> {
    let mut order: Vec<usize> = (0..length).collect();
    order.sort_by(|first, second| compare(*first, *second));
    order
}

/// Moves the element at `order[place]` to `place`, one cycle of the permutation after the other.
#[inline(never)]
fn arrange(mut order: Vec<usize>, swap: &mut dyn FnMut(usize, usize)) {
    for start in 0..order.len() {
        let mut place = start;
        loop {
            // A place that points at itself is done.
            let source = std::mem::replace(&mut order[place], place);
            if source == start {
                break;
            }
            swap(place, source);
            place = source;
        }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;

    #[test]
    fn every_short_list_is_sorted_as_by_the_standard_library() {
        for length in 0..=6 {
            for digits in 0..5_usize.pow(length) {
                let numbered = (0..length).map(|place| (digits / 5_usize.pow(place) % 5, place));
                let mut cold: Vec<_> = numbered.collect();
                let mut expected = cold.clone();
                cold.cold_sort_by_key(|(digit, _)| *digit);
                expected.sort_by_key(|(digit, _)| *digit);
                assert_eq!(cold, expected);
            }
        }
    }

    #[test]
    fn a_map_keeps_the_last_value_of_a_key() {
        let pairs = [(2, 'a'), (1, 'b'), (2, 'c')];
        assert_eq!(pairs.into_iter().cold_collect::<BTreeMap<_, _>>(), BTreeMap::from(pairs));
    }

    #[test]
    fn the_first_error_ends_the_collection() {
        let mut items = [Ok((1, 1)), Err("first"), Err("second")].into_iter();
        let collected: Result<BTreeMap<u8, u8>, _> = items.by_ref().try_cold_collect();
        assert_eq!((collected, items.next()), (Err("first"), Some(Err("second"))));
    }
}
