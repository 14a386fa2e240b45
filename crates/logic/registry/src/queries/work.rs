//! Counts the work of a request. Each parse and comparison has limits of its own, but a short request can need one for
//! each of thousands of versions. A loop over versions asks before each round, so its first round always runs.

use std::cell::Cell;

/// The steps so far. A step is a parsed byte, or a step of a comparison.
#[derive(Default)]
pub(crate) struct Work(Cell<usize>);

impl Work {
    pub fn add(&self, steps: usize) {
        self.0.set(self.0.get().saturating_add(steps));
    }

    pub fn steps(&self) -> usize {
        self.0.get()
    }

    pub fn exceeds(&self, steps_max: usize) -> bool {
        self.0.get() > steps_max
    }
}
