//! The positions of the last sent rows. A row of the table that lies between them was committed late, and is not yet sent.

use std::collections::BTreeMap;
use std::fmt::Write;

use super::place::Position;

/// How many runs an offset has.
const STORED_RUNS_MAX: usize = 100;

/// *Invariant:* it has all sent positions behind its start, and no others.
#[derive(Debug, Default, PartialEq)]
pub(super) struct Trail {
    start: Position,
    /// By their first positions.
    runs: BTreeMap<Position, Run>,
    /// The number of positions.
    length: i64,
}

/// Positions with the same time and consecutive counts.
#[derive(Clone, Copy, Debug, PartialEq)]
struct Run {
    length: i64,
    /// Those at each position.
    rows: u32,
}

impl Trail {
    pub(super) fn behind(start: Position) -> Self {
        Self { start, ..Self::default() }
    }

    pub(super) fn start(&self) -> Position {
        self.start
    }

    pub(super) fn rows_at(&self, position: Position) -> u32 {
        let found = self.runs.range(..=position).next_back();
        found.filter(|(first, run)| position <= run.last(**first)).map_or(0, |(_, run)| run.rows)
    }

    /// Sets the number of sent rows at a position.
    pub(super) fn note(&mut self, position: Position, rows: u32) {
        let is_inside = match self.runs.last_entry() {
            _ if position <= self.start => return,
            Some(last) if position <= last.get().last(*last.key()) => true,
            Some(mut last) if last.get().rows == rows && last.key().plus(last.get().length) == position => {
                last.get_mut().length += 1;
                self.length += 1;
                return;
            }
            _ => false,
        };
        let borders = if is_inside { &[position.plus(1), position][..] } else { &[] };
        borders.iter().for_each(|at| self.split(*at));
        self.length += i64::from(self.runs.insert(position, Run { length: 1, rows }).is_none());
        borders.iter().for_each(|at| self.join(*at));
    }

    /// The start with which at most `length` positions would be left.
    pub(super) fn start_for(&self, length: i64) -> Position {
        let mut start = self.start;
        let mut excess = self.length - length;
        for (first, run) in &self.runs {
            if excess <= 0 {
                break;
            }
            start = first.plus(excess.min(run.length) - 1);
            excess -= run.length;
        }
        start
    }

    /// Moves the start forward, and returns the number of rows that it passes.
    pub(super) fn forget_up_to(&mut self, start: Position) -> u64 {
        self.start = self.start.max(start);
        self.split(start.plus(1));
        let mut rows = 0_u64;
        while let Some(run) = self.runs.first_entry().filter(|it| *it.key() <= start).map(|it| it.remove()) {
            self.length -= run.length;
            rows = rows.saturating_add(run.length.unsigned_abs().saturating_mul(run.rows.into()));
        }
        rows
    }

    /// Follows a feed that goes back to `end`.
    pub(super) fn forget_behind(&mut self, end: Position) {
        self.start = self.start.min(end);
        self.split(end.plus(1));
        while let Some(last) = self.runs.last_entry().filter(|last| *last.key() > end) {
            self.length -= last.remove().length;
        }
    }

    /// The last runs, for an offset at `end`. The start, each run and `end` are words `TIME,COUNT,LENGTH,ROWS`. Times and counts are
    /// differences from the word before, and the last two parts are left out if both are 1.
    pub(super) fn text(&self, end: Position) -> String {
        let mut older = self.runs.iter().rev();
        let stored = Vec::from_iter(older.by_ref().take(STORED_RUNS_MAX));
        let start = older.next().map_or(self.start, |(first, run)| run.last(*first));
        let single = &Run { length: 1, rows: 1 };
        let mut text = String::new();
        let mut former = Position::default();
        for (at, run) in
            [(&start, single)].into_iter().chain(stored.into_iter().rev()).chain([(&end, single)])
        {
            if let Some(time) = at.time {
                _ = write!(text, "{}", time - former.time.unwrap_or(0));
            }
            text.push(',');
            if let Some(count) = at.count {
                _ = write!(text, "{}", count.wrapping_sub(former.count.unwrap_or(0)));
            }
            if run != single {
                _ = write!(text, ",{},{}", run.length, run.rows);
            }
            text.push(' ');
            former = *at;
        }
        text.pop();
        text
    }

    /// `None` unless this is a [`Self::text`] for `end`. A user can have changed only the position of an offset.
    pub(super) fn read(text: &str, end: Position) -> Option<Self> {
        let mut words = Vec::new();
        let mut at = Position::default();
        for word in text.splitn(STORED_RUNS_MAX + 2, ' ') {
            let mut parts = word.split(',').map(|part| part.parse::<i64>().ok());
            at.time = parts.next()?.map(|step| at.time.unwrap_or(0) + i128::from(step));
            at.count = parts.next()?.map(|step| at.count.unwrap_or(0).wrapping_add(step));
            let mut size = || u32::try_from(parts.next().unwrap_or(Some(1))?).ok().filter(|size| *size > 0);
            words.push((at, Run { length: size()?.into(), rows: size()? }));
        }
        let [(start, _), runs @ .., _] = &words[..] else { return None };
        let last =
            runs.iter().try_fold(*start, |last, (first, run)| (last < *first).then(|| run.last(*first)))?;
        let length = runs.iter().map(|(_, run)| run.length).sum();
        let trail = Self { start: *start, runs: runs.iter().copied().collect(), length };
        (last <= end && trail.text(end) == text).then_some(trail)
    }

    /// Lets a run begin at this position, if one passes it.
    fn split(&mut self, at: Position) {
        if let Some((first, run)) = self.runs.range_mut(..at).next_back()
            && at <= run.last(*first)
            && let Some(length) = at.count.zip(first.count).map(|(at, first)| at - first)
        {
            let rest = Run { length: run.length - length, ..*run };
            run.length = length;
            self.runs.insert(at, rest);
        }
    }

    /// Undoes [`Self::split`].
    fn join(&mut self, at: Position) {
        if let Some(rest) = self.runs.get(&at).copied()
            && let Some((first, run)) = self.runs.range_mut(..at).next_back()
            && (first.plus(run.length), run.rows) == (at, rest.rows)
        {
            run.length += rest.length;
            self.runs.remove(&at);
        }
    }
}

impl Run {
    fn last(self, first: Position) -> Position {
        first.plus(self.length - 1)
    }
}
