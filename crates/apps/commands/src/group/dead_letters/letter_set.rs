//! Sets of dead letters. A letter is named by its place in its topic: `0:17` is offset 17 of partition 0.

use std::collections::BTreeMap;
use std::fmt;
use std::str::FromStr;

use serde::{Deserialize, Serialize};

/// Adjacent letters: `0:17`, `0:17-20`, or `0:17-` for all from there on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LetterRange {
    pub(super) partition: i32,
    pub(super) first: i64,
    pub(super) last: i64,
}

impl FromStr for LetterRange {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let parse = || {
            let (partition, offsets) = text.split_once(':')?;
            let (first, last) = offsets.split_once('-').unwrap_or((offsets, offsets));
            let last = if last.is_empty() { i64::MAX } else { last.parse().ok()? };
            Some(Self { partition: partition.parse().ok()?, first: first.parse().ok()?, last })
        };
        parse().filter(|it| it.partition >= 0 && it.first <= it.last).ok_or(
            "expected a partition and offsets in the topic of dead letters, such as 0:17, 0:17-20 or 0:17-",
        )
    }
}

impl fmt::Display for LetterRange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}", self.partition, self.first)?;
        match self.last {
            last if last == self.first => Ok(()),
            i64::MAX => write!(f, "-"),
            last => write!(f, "-{last}"),
        }
    }
}

/// Ranges that do not touch each other: the last offset of each, by its partition and its first offset.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "Vec<String>", into = "Vec<String>")]
pub(super) struct LetterSet(BTreeMap<(i32, i64), i64>);

impl LetterSet {
    pub(super) fn insert(&mut self, mut new: LetterRange) {
        while let Some(old) =
            self.overlap(LetterRange { first: new.first - 1, last: new.last.saturating_add(1), ..new })
        {
            self.0.remove(&(old.partition, old.first));
            (new.first, new.last) = (new.first.min(old.first), new.last.max(old.last));
        }
        self.0.insert((new.partition, new.first), new.last);
    }

    pub(super) fn add(&mut self, other: &Self) {
        other.ranges().for_each(|range| self.insert(range));
    }

    pub(super) fn subtract(&mut self, other: &Self) {
        for gone in other.ranges() {
            while let Some(old) = self.overlap(gone) {
                self.0.remove(&(old.partition, old.first));
                if old.first < gone.first {
                    self.0.insert((old.partition, old.first), gone.first - 1);
                }
                if old.last > gone.last {
                    self.0.insert((old.partition, gone.last + 1), old.last);
                }
            }
        }
    }

    pub(super) fn intersection(&self, other: &Self) -> Self {
        let (mut only_here, mut both) = (self.clone(), self.clone());
        only_here.subtract(other);
        both.subtract(&only_here);
        both
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Its last range that has a letter of `wanted`.
    pub(super) fn overlap(&self, wanted: LetterRange) -> Option<LetterRange> {
        let (&(partition, first), &last) = self.0.range(..=(wanted.partition, wanted.last)).next_back()?;
        (partition == wanted.partition && last >= wanted.first).then_some(LetterRange {
            partition,
            first,
            last,
        })
    }

    pub(super) fn ranges(&self) -> impl Iterator<Item = LetterRange> {
        self.0.iter().map(|(&(partition, first), &last)| LetterRange { partition, first, last })
    }

    pub(super) fn names(&self) -> Vec<String> {
        self.ranges().map(|range| range.to_string()).collect()
    }
}

impl FromIterator<LetterRange> for LetterSet {
    fn from_iter<T: IntoIterator<Item = LetterRange>>(ranges: T) -> Self {
        let mut set = Self::default();
        ranges.into_iter().for_each(|range| set.insert(range));
        set
    }
}

/// Invalid names are ignored.
impl From<Vec<String>> for LetterSet {
    fn from(names: Vec<String>) -> Self {
        names.iter().filter_map(|name| name.parse().ok()).collect()
    }
}

impl From<LetterSet> for Vec<String> {
    fn from(set: LetterSet) -> Self {
        set.names()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ranges_that_touch_become_one() {
        for (given, expected) in [
            ("0:2 0:0 0:1 0:4", "0:0-2 0:4"),
            ("1:1 0:0 0:0", "0:0 1:1"),
            ("0:3 0:5 0:9-12 0:2-10", "0:2-12"),
            ("0:7- 0:9 0:6 1:0", "0:6- 1:0"),
        ] {
            let set: LetterSet = given.split(' ').map(|range| range.parse().expect("a range")).collect();
            assert_eq!(set.names().join(" "), expected);
        }
    }

    #[test]
    fn an_intersection_cuts_ranges_at_both_ends() {
        let set = |names: &str| LetterSet::from(Vec::from_iter(names.split(' ').map(str::to_owned)));
        assert_eq!(
            set("0:0-9 0:20- 1:5").intersection(&set("0:0 0:3-4 0:9-21 0:30-")),
            set("0:0 0:3-4 0:9 0:20-21 0:30-")
        );
    }

    #[test]
    fn other_names_are_refused() {
        for name in ["", "7", "0:", ":7", "-1:7", "0:-7", "0:7-6", "0:7--8", "0:x", "0:9223372036854775808"] {
            assert!(name.parse::<LetterRange>().is_err(), "{name}");
        }
    }
}
