//! What a subscription has done with the messages of one partition.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use super::correlations::Correlations;
use super::ranges::Ranges;
use super::records::{PAGE_OFFSETS, PageRecord, PositionRecord};

/// How far the stored bound is ahead of the deliveries, so that few of them wait for a commit.
const BOUND_STEP: i64 = 20_000;

#[derive(Clone, Default)]
pub(crate) struct Progress {
    /// Acknowledged, expired, not meant for the subscription, or without a message.
    pub(crate) done: Ranges,
    /// With a consumer, or in a transaction.
    pub(crate) taken: Ranges,
    /// A consumer may have seen these, but nothing says that they have failed there.
    marked: Ranges,
    failures: BTreeMap<i64, u32>,
    /// Messages that a view has read, by a time at which they have expired.
    expiring: BTreeMap<i64, Ranges>,
    /// Only in a queue whose consumers select by correlation id.
    pub(crate) correlations: Option<Box<Correlations>>,
    /// A successor marks the open messages before this offset.
    bound: i64,
    /// What the last commit has stored; its bound is never above the present one.
    pub(crate) stored: PositionRecord,
    changed_pages: BTreeSet<i64>,
    stored_pages: BTreeSet<i64>,
    /// What the last commit that has begun stores.
    written: Option<PositionRecord>,
}

impl Progress {
    /// The first offset that is not done.
    pub(crate) fn first_open(&self) -> i64 {
        self.done.end_of(0).unwrap_or(0)
    }

    /// The end of the offsets from this one on that are done or taken.
    pub(crate) fn end_of_unavailable(&self, offset: i64) -> Option<i64> {
        self.done.end_of(offset).or_else(|| self.taken.end_of(offset))
    }

    /// Starts the index of correlation ids, or keeps it.
    pub(crate) fn use_correlations(&mut self, now_ms: i64) {
        self.correlations.get_or_insert_with(|| Box::new(Correlations::new(&self.done))).used_ms = now_ms;
    }

    /// Drops what the index of correlation ids no longer needs, and returns the number of its messages.
    pub(crate) fn tend_correlations(&mut self, now_ms: i64) -> usize {
        let count = self.correlations.as_mut().and_then(|it| it.tend(&self.done, now_ms));
        self.correlations.take_if(|_| count.is_none());
        count.unwrap_or(0)
    }

    /// Ends a delivery. Any view reads the message again, because it may have expired in the meantime.
    pub(crate) fn give_back(&mut self, offsets: Range<i64>) {
        self.correlations.iter_mut().for_each(|it| it.forget(offsets.clone()));
        self.taken.remove(offsets);
    }

    pub(crate) fn failures(&self, offset: i64) -> u32 {
        self.failures.get(&offset).copied().unwrap_or(0)
    }

    /// The `delivery-count` of the next delivery.
    pub(crate) fn delivery_count(&self, offset: i64) -> u32 {
        self.failures(offset).max(self.marked.contains(offset).into())
    }

    /// Notes a delivery. Returns whether it has to wait for the next commit.
    pub(crate) fn take(&mut self, offsets: Range<i64>) -> bool {
        if offsets.end + BOUND_STEP / 2 > self.bound {
            self.bound = offsets.end + BOUND_STEP;
        }
        self.taken.add(offsets.clone());
        offsets.start >= self.stored.bound
    }

    /// While nobody receives, a crash should mark no further message. What is taken keeps its doubt.
    pub(crate) fn clear_bound(&mut self) {
        Vec::from_iter(self.taken.within(0..i64::MAX)).into_iter().for_each(|taken| self.mark(taken));
        (self.bound, self.stored.bound) = (0, 0);
    }

    /// Counts these offsets as done in the next commit. [`Self::finish`] or [`Self::take_back`] follows.
    pub(crate) fn finish_on_trial(&mut self, offsets: Range<i64>) {
        self.done.add(offsets.clone());
        self.correlations.iter_mut().for_each(|it| it.finish(offsets.clone()));
        self.change(offsets);
    }

    pub(crate) fn take_back(&mut self, offsets: Range<i64>) {
        // Pages before the first open offset were not stored.
        let end = offsets.end.max(self.first_open());
        self.done.remove(offsets.clone());
        self.correlations.iter_mut().for_each(|it| it.forget(offsets.clone()));
        self.change(offsets.start..end);
    }

    pub(crate) fn finish(&mut self, offsets: Range<i64>) {
        self.finish_on_trial(offsets.clone());
        self.taken.remove(offsets.clone());
        self.marked.remove(offsets.clone());
        while let Some((&offset, _)) = self.failures.range(offsets.clone()).next() {
            self.failures.remove(&offset);
        }
    }

    /// Finishes these offsets, except those that are with a consumer. Returns how many were open.
    pub(crate) fn finish_untaken(&mut self, offsets: Range<i64>) -> i64 {
        let (before, mut start) = (self.done.count(), offsets.start);
        let end = std::iter::once(offsets.end..offsets.end);
        for taken in Vec::from_iter(self.taken.within(offsets).chain(end)) {
            self.finish(start..taken.start);
            start = taken.end;
        }
        self.done.count() - before
    }

    /// Schedules a message for [`Self::expire`], up to an eighth of its remaining time late. That keeps the schedule small.
    pub(crate) fn expire_later(&mut self, offset: i64, expires_ms: i64, now_ms: i64) {
        let step_ms = 1 << (expires_ms.saturating_sub(now_ms) / 8).max(1).ilog2();
        self.expiring.entry(expires_ms | (step_ms - 1)).or_default().add(offset..offset + 1);
    }

    /// Finishes the scheduled messages that have expired, and returns their number. One that is with a consumer expires if it returns.
    pub(crate) fn expire(&mut self, now_ms: i64) -> i64 {
        let (finished, mut due) = (0..self.first_open(), Vec::new());
        self.expiring.retain(|time_ms, offsets| {
            offsets.remove(finished.clone());
            if *time_ms <= now_ms {
                due.extend(offsets.within(0..i64::MAX));
            }
            *time_ms > now_ms && offsets.count() > 0
        });
        due.into_iter().map(|offsets| self.finish_untaken(offsets)).sum()
    }

    pub(crate) fn mark(&mut self, offsets: Range<i64>) {
        self.marked.add(offsets.clone());
        self.change(offsets);
    }

    pub(crate) fn set_failures(&mut self, offset: i64, count: u32) {
        self.failures.insert(offset, count);
        self.change(offset..offset + 1);
    }

    fn change(&mut self, offsets: Range<i64>) {
        let start = offsets.start.max(self.first_open());
        if start < offsets.end {
            self.changed_pages.extend(start / PAGE_OFFSETS..=(offsets.end - 1) / PAGE_OFFSETS);
        }
    }

    pub(crate) fn change_all(&mut self) {
        self.changed_pages.extend(self.stored_pages.iter().copied());
        self.written = None;
    }

    /// For a subscription that is not stored.
    pub(crate) fn forget_changes(&mut self) {
        self.changed_pages.clear();
    }

    pub(crate) fn position(&self) -> PositionRecord {
        PositionRecord { first_open: self.first_open(), bound: self.bound }
    }

    pub(crate) fn has_changes(&self) -> bool {
        self.written != Some(self.position()) || !self.changed_pages.is_empty()
    }

    /// The position and the pages for the next commit; `None` deletes a page.
    pub(crate) fn take_changes(&mut self) -> (PositionRecord, Vec<(i64, Option<PageRecord>)>) {
        let first_open = self.first_open();
        let mut numbers = std::mem::take(&mut self.changed_pages);
        numbers.extend(self.stored_pages.range(..first_open / PAGE_OFFSETS).copied());
        let mut pages = Vec::new();
        for number in numbers {
            let offsets = first_open.max(number * PAGE_OFFSETS)..first_open.max((number + 1) * PAGE_OFFSETS);
            let pairs = |ranges: &Ranges| {
                Vec::from_iter(
                    ranges.within(offsets.clone()).map(|it| (it.start % PAGE_OFFSETS, it.end - it.start)),
                )
            };
            let failures =
                self.failures.range(offsets.clone()).map(|(at, count)| (at % PAGE_OFFSETS, *count));
            let page = PageRecord {
                done: pairs(&self.done),
                marked: pairs(&self.marked),
                failures: failures.collect(),
            };
            if page != PageRecord::default() {
                self.stored_pages.insert(number);
                pages.push((number, Some(page)));
            } else if self.stored_pages.remove(&number) {
                pages.push((number, None));
            }
        }
        (*self.written.insert(self.position()), pages)
    }

    pub(crate) fn confirm(&mut self, position: PositionRecord) {
        self.stored = PositionRecord { bound: position.bound.min(self.bound), ..position };
    }

    pub(crate) fn stored_pages(&self) -> impl Iterator<Item = i64> {
        self.stored_pages.iter().copied()
    }

    pub(crate) fn load_position(&mut self, position: PositionRecord) {
        self.done.add(0..position.first_open);
        (self.bound, self.stored, self.written) = (position.bound, position, Some(position));
    }

    pub(crate) fn load_page(&mut self, number: i64, page: PageRecord) {
        let first = number * PAGE_OFFSETS;
        page.done.iter().for_each(|(at, count)| self.done.add(first + at..first + at + count));
        page.marked.iter().for_each(|(at, count)| self.marked.add(first + at..first + at + count));
        self.failures.extend(page.failures.iter().map(|(at, count)| (first + at, *count)));
        self.stored_pages.insert(number);
    }

    /// Continues the work of a predecessor in a log that ends here. Returns whether the log is shorter than the finished offsets.
    pub(crate) fn take_over(&mut self, log_end: i64) -> bool {
        let is_cut = self.done.from(log_end).is_some();
        self.stored.first_open = self.stored.first_open.min(log_end);
        self.done.remove(log_end..i64::MAX);
        self.marked.remove(log_end..i64::MAX);
        self.failures.split_off(&log_end);
        self.expiring.clear();
        self.correlations = None;
        if is_cut {
            self.change_all();
        }
        self.finish(0..self.first_open());
        // Once the marks are stored, the bound has done its work.
        self.mark(self.first_open()..self.bound.min(log_end));
        self.clear_bound();
        is_cut
    }
}
