//! A set of offsets.

use std::collections::BTreeMap;
use std::ops::Range;

/// The start of each range by its end. No two ranges touch.
#[derive(Clone, Debug, Default)]
pub(crate) struct Ranges {
    starts: BTreeMap<i64, i64>,
    count: i64,
}

impl Ranges {
    /// The number of offsets.
    pub(crate) fn count(&self) -> i64 {
        self.count
    }

    /// Its memory, in bytes.
    pub(crate) fn weight(&self) -> usize {
        self.starts.len() * size_of::<Range<i64>>()
    }

    /// The first range that has this offset or a later one.
    pub(crate) fn from(&self, offset: i64) -> Option<Range<i64>> {
        self.starts.range(offset.saturating_add(1)..).next().map(|(end, start)| *start..*end)
    }

    /// The end of the range with this offset.
    pub(crate) fn end_of(&self, offset: i64) -> Option<i64> {
        self.from(offset).filter(|range| range.start <= offset).map(|range| range.end)
    }

    pub(crate) fn contains(&self, offset: i64) -> bool {
        self.end_of(offset).is_some()
    }

    /// The parts within these offsets.
    pub(crate) fn within(
        &self,
        Range { start: from, end: to }: Range<i64>,
    ) -> impl Iterator<Item = Range<i64>> {
        let parts = self
            .starts
            .range(from.saturating_add(1)..)
            .map(move |(end, start)| from.max(*start)..to.min(*end));
        parts.take_while(|part| !part.is_empty())
    }

    pub(crate) fn add(&mut self, Range { mut start, mut end }: Range<i64>) {
        if start >= end {
            return;
        }
        while let Some(touched) = self.from(start - 1).filter(|it| it.start <= end) {
            self.starts.remove(&touched.end);
            self.count -= touched.end - touched.start;
            (start, end) = (start.min(touched.start), end.max(touched.end));
        }
        self.starts.insert(end, start);
        self.count += end - start;
    }

    pub(crate) fn remove(&mut self, Range { start, end }: Range<i64>) {
        while let Some(cut) = self.from(start).filter(|it| it.start < end && start < end) {
            match cut.end > end {
                true => self.starts.insert(cut.end, end),
                false => self.starts.remove(&cut.end),
            };
            if cut.start < start {
                self.starts.insert(start, cut.start);
            }
            self.count -= cut.end.min(end) - cut.start.max(start);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ranges_equal_a_set_of_bits() {
        let (mut ranges, mut bits, mut seed) = (Ranges::default(), [false; 64], 1_u64);
        for _ in 0..5000 {
            seed = seed.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
            let (start, is_added) = ((seed >> 58) as usize, seed >> 40 & 1 == 0);
            let end = 64.min(start + (seed >> 50 & 7) as usize);
            bits[start..end].fill(is_added);
            (if is_added { Ranges::add } else { Ranges::remove })(&mut ranges, start as i64..end as i64);
            assert_eq!(bits, std::array::from_fn(|at| ranges.contains(at as i64)));
            assert_eq!(ranges.count(), bits.iter().filter(|it| **it).count() as i64);
            assert_eq!(
                ranges.within(0..64).count(),
                bits.split(|it| !it).filter(|it| !it.is_empty()).count()
            );
        }
    }
}
