//! Counts the work of a request. Each parse and comparison has limits of its own, but a short request can need one for
//! each of thousands of versions. A loop over versions asks before each round, so its first round always runs.

use std::cell::Cell;

/// The steps so far. A step is a parsed byte, or a step of a comparison.
#[derive(Default)]
pub(crate) struct Work {
    steps: Cell<usize>,
    /// The steps that filled a cache. They have their own budget, so that a result does not depend on what was cached.
    filling_steps: Cell<usize>,
}

impl Work {
    pub fn add(&self, steps: usize) {
        self.steps.update(|before| before.saturating_add(steps));
    }

    /// Lets `fill` count its steps in the budget for caches.
    pub fn filling<T>(&self, fill: impl FnOnce(&Self) -> T) -> T {
        let work = Self { steps: self.filling_steps.clone(), ..Self::default() };
        let filled = fill(&work);
        self.filling_steps.set(work.steps.get());
        filled
    }

    #[cfg(test)]
    pub fn steps(&self) -> usize {
        self.steps.get() + self.filling_steps.get()
    }

    pub fn exceeds(&self, steps_max: usize) -> bool {
        self.steps.get() > steps_max
    }
}
