//! Decides which offset ranges to read next, and which records go on a page. This module does no IO.
//!
//! For the order "oldest first", the search reads a partition forward from its beginning. For "newest first", the search steps backward
//! from the partition's end, in growing ranges of offsets called windows.
//!
//! The records of all partitions are merged by timestamp, but the records of one partition always keep their offset order. So once a
//! matching record does not fit on the page, no further record of its partition can be on the page, and the search stops reading that
//! partition. The next page continues with the record that did not fit, so no record is missed or repeated.

use std::collections::{BTreeMap, VecDeque};
use std::ops::Range;

use super::{Found, PARTITIONS_MAX, Ranges, length};

/// The target size in bytes of a window (the range of offsets that is read in one step). If a window has fewer bytes, the next window
/// covers more offsets. If a window has at least four times as many bytes, the next window covers fewer offsets.
const WINDOW_BYTES: u64 = 16 << 20;

/// Which records come first.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Order {
    /// Rising offsets.
    Oldest,
    /// Falling offsets.
    Newest,
}

/// The state of the search that fills one page of records.
#[derive(Debug)]
pub struct Search {
    order: Order,
    limit: usize,
    partitions: BTreeMap<i32, PartitionSearch>,
    /// The records of the page so far, in the order in which the page shows them. The map's key is `(rank, partition, offset)`, where the
    /// rank ([`PartitionSearch::rank`]) comes from the timestamp. The offset is negated if the newest records come first.
    best: BTreeMap<(i64, i32, i64), Found>,
    /// The number of offsets in all ranges when the search began.
    offsets: u64,
    /// The number of records that were read, and the bytes of their keys and values.
    pub read: (u64, u64),
}

#[derive(Debug)]
/// The state of a search in one partition.
struct PartitionSearch {
    /// The offsets that are left to search. Records that are on the page, or are known not to match, are outside this range.
    left: Range<i64>,
    /// The end of the partition's range when the search began.
    end: i64,
    /// Whether the search has stopped reading this partition, because the partition's next matching record did not fit on the page.
    is_closed: bool,
    /// How many offsets the search reads from this partition in its next step (the next window).
    width: i64,
    /// The sort key of the partition's last matching record: the record's timestamp, negated if the newest records come first. If
    /// timestamps are out of order, the key stays at its highest value so far, so that the partition's records keep their offset order. For
    /// example, with the oldest records first, the timestamps 10, 30, 20 get the keys 10, 30, 30.
    rank: i64,
    /// The matching records of the current window, in offset order; used only if the newest records come first. A page holds at most
    /// `limit` records, so only the last `limit + 1` matches are kept. The extra match does not fit on the page, and thereby stops the
    /// search in this partition.
    matched: VecDeque<Found>,
    window_bytes: u64,
    /// Whether a record of the current window has been read; used only if the newest records come first.
    is_begun: bool,
}

impl Search {
    /// A search in `ranges` for a page of at most `limit` records.
    pub fn new(ranges: Ranges, order: Order, limit: usize) -> Self {
        let offsets = length(&ranges);
        let width = limit as i64 + 1;
        let state = |left: Range<i64>| PartitionSearch {
            end: left.end,
            left,
            is_closed: false,
            width,
            rank: i64::MIN,
            matched: VecDeque::new(),
            window_bytes: 0,
            is_begun: false,
        };
        let partitions = ranges.into_iter().map(|(partition, range)| (partition, state(range))).collect();
        Self { order, limit, partitions, best: BTreeMap::new(), offsets, read: (0, 0) }
    }

    /// The offset ranges (windows) to read next; empty if the page is complete. The partitions with the narrowest windows are read first.
    pub fn windows(&self) -> Ranges {
        let mut open: Vec<_> = self.partitions.iter().filter(|(_, state)| state.is_open()).collect();
        open.sort_by_key(|(_, state)| state.width);
        open.iter()
            .take(PARTITIONS_MAX)
            .map(|(partition, state)| (**partition, state.window(self.order)))
            .collect()
    }

    /// Processes the next record of a window. `bytes` is the size of the record's key and value. `matched` is a copy of the record if the
    /// record matches the filter. Returns whether the search needs the rest of the window.
    pub(super) fn take(&mut self, partition: i32, offset: i64, bytes: usize, matched: Option<Found>) -> bool {
        self.read = (self.read.0 + 1, self.read.1 + bytes as u64);
        let Some(state) = self.partitions.get_mut(&partition).filter(|state| !state.is_closed) else {
            return false;
        };
        match self.order {
            Order::Oldest => {
                state.left.start = offset + 1;
                matched.into_iter().for_each(|found| self.offer(found));
            }
            Order::Newest => {
                state.window_bytes += bytes as u64;
                state.is_begun = true;
                state.matched.extend(matched);
                if state.matched.len() > self.limit + 1 {
                    state.matched.pop_front();
                }
            }
        }
        true
    }

    /// Call this when the reader has reached the end of the current window (range of offsets) of `partition`. Offers the window's matching
    /// records to the page, and chooses the width of the next window.
    pub(super) fn finish(&mut self, partition: i32) {
        let Some(state) = self.partitions.get_mut(&partition).filter(|state| !state.is_closed) else {
            return;
        };
        state.left.end = state.window(self.order).start;
        state.is_begun = false;
        state.width = match std::mem::take(&mut state.window_bytes) / WINDOW_BYTES {
            0 => state.width.saturating_mul(4),
            1..4 => state.width,
            _ => state.width / 4 + 1,
        };
        std::mem::take(&mut state.matched).into_iter().rev().for_each(|found| self.offer(found));
    }

    fn offer(&mut self, found: Found) {
        let Some(state) = self.partitions.get_mut(&found.partition).filter(|state| !state.is_closed) else {
            return;
        };
        let sign = if self.order == Order::Oldest { 1 } else { -1 };
        state.rank = state.rank.max(found.timestamp.saturating_mul(sign));
        self.best.insert((state.rank, found.partition, found.offset * sign), found);
        if self.best.len() > self.limit
            && let Some((_, last)) = self.best.pop_last()
            && let Some(state) = self.partitions.get_mut(&last.partition)
        {
            state.is_closed = true;
            state.matched = VecDeque::new();
            match self.order {
                Order::Oldest => state.left = last.offset..state.end,
                Order::Newest => state.left.end = last.offset + 1,
            }
        }
    }

    /// The records of the page so far.
    pub fn found(&self) -> impl ExactSizeIterator<Item = &Found> {
        self.best.values()
    }

    /// Whether no further record can be on the page.
    pub fn is_complete(&self) -> bool {
        !self.partitions.values().any(PartitionSearch::is_open)
    }

    /// Whether the next page would read records again if the search stopped now. With the newest records first, a window counts only when
    /// it has been read to its end.
    pub fn is_within_window(&self) -> bool {
        self.partitions.values().any(|state| state.is_open() && state.is_begun)
    }

    /// The ranges that are left for further pages.
    pub fn rest(&self) -> Ranges {
        let left = self.partitions.iter().map(|(partition, state)| (*partition, state.left.clone()));
        left.filter(|(_, range)| !range.is_empty()).collect()
    }

    /// The fraction of the offsets that have been searched, from 0 to 1.
    pub fn progress(&self) -> f64 {
        1.0 - length(&self.rest()) as f64 / self.offsets.max(1) as f64
    }
}

impl PartitionSearch {
    fn is_open(&self) -> bool {
        !self.is_closed && !self.left.is_empty()
    }

    fn window(&self, order: Order) -> Range<i64> {
        let Range { start, end } = self.left;
        match order {
            Order::Oldest => start..end,
            Order::Newest => start.max(end.saturating_sub(self.width))..end,
        }
    }
}

#[cfg(test)]
mod tests {
    use proptest::collection::vec;
    use proptest::prelude::*;

    use super::*;

    /// A test topic, indexed by partition and offset. An entry is `Some(timestamp)` for a matching record, and `None` for any other record.
    type Topic = Vec<Vec<Option<i64>>>;

    /// All pages of a search. The search for each page stops after `windows_max` windows.
    fn pages(topic: &Topic, order: Order, limit: usize, windows_max: usize) -> Vec<Vec<Found>> {
        let mut ranges: Ranges = (0..).zip(topic).map(|(index, log)| (index, 0..log.len() as i64)).collect();
        let mut pages = Vec::new();
        while !ranges.is_empty() {
            let mut search = Search::new(ranges, order, limit);
            let mut windows_left = windows_max;
            while !search.is_complete() && windows_left > 0 {
                for (partition, window) in search.windows().into_iter().take(windows_left) {
                    for offset in window {
                        let time = topic[partition as usize][offset as usize];
                        let found = |timestamp| Found { partition, offset, timestamp, ..Found::default() };
                        search.take(partition, offset, 1, time.map(found));
                    }
                    search.finish(partition);
                    windows_left -= 1;
                }
            }
            pages.push(search.found().cloned().collect());
            ranges = search.rest();
        }
        pages
    }

    #[test]
    fn pages_that_stop_between_windows_read_each_record_once() {
        for order in [Order::Oldest, Order::Newest] {
            let (mut ranges, mut read) = (Ranges::from([(0, 0..30_000), (1, 0..20_000)]), 0);
            while !ranges.is_empty() {
                let mut search = Search::new(ranges, order, 50);
                let goes_on = |search: &Search| search.read.0 < 1000 || search.is_within_window();
                'page: while !search.is_complete() {
                    for (partition, window) in search.windows() {
                        for offset in window {
                            if !goes_on(&search) {
                                break 'page;
                            }
                            search.take(partition, offset, 1, None);
                        }
                        search.finish(partition);
                    }
                }
                (ranges, read) = (search.rest(), read + search.read.0);
            }
            assert_eq!(read, 50_000, "{order:?}");
        }
    }

    proptest! {
        #[test]
        fn the_pages_have_each_wanted_record_once_in_the_order_of_its_partition(
            topic in vec(vec(proptest::option::of(-5..50_i64), 0..40), 1..20),
            order in prop_oneof![Just(Order::Oldest), Just(Order::Newest)],
            limit in 1..12_usize,
            windows_max in 1..60_usize,
        ) {
            let pages = pages(&topic, order, limit, windows_max);
            prop_assert!(pages.iter().all(|page| page.len() <= limit));
            for (partition, log) in (0..).zip(&topic) {
                let mut expected: Vec<i64> = (0..).zip(log).filter_map(|(offset, time)| time.and(Some(offset))).collect();
                if order == Order::Newest {
                    expected.reverse();
                }
                let found = pages.iter().flatten().filter(|found| found.partition == partition);
                prop_assert_eq!(found.map(|found| found.offset).collect::<Vec<_>>(), expected);
            }
        }

        #[test]
        fn times_that_rise_in_each_partition_are_sorted_over_all_pages(mut topic in vec(vec(0..500_i64, 0..40), 1..20)) {
            topic.iter_mut().for_each(|log| log.sort_unstable());
            let topic = topic.into_iter().map(|log| log.into_iter().map(Some).collect()).collect();
            prop_assert!(pages(&topic, Order::Oldest, 7, usize::MAX).concat().is_sorted_by_key(|it| it.timestamp));
            prop_assert!(pages(&topic, Order::Newest, 7, usize::MAX).concat().is_sorted_by_key(|it| -it.timestamp));
        }
    }
}
