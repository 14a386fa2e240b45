//! Bounds the time and the stack of a walk through types. Names let a short text describe a very deep or very large tree.

const STEPS_MAX: usize = 2_000_000;

/// More than any walk needs that follows the nesting of one text.
const LEVELS_MAX: usize = 400;

/// The work that a walk may still do.
pub(super) struct Budget {
    steps: usize,
}

/// The walk is too long or too deep.
pub(super) struct Exhausted;

impl Default for Budget {
    fn default() -> Self {
        Self::of(STEPS_MAX)
    }
}

impl Budget {
    pub fn of(steps: usize) -> Self {
        Self { steps }
    }

    pub fn steps_left(&self) -> usize {
        self.steps
    }

    /// Counts `steps` that are made `depth` levels below the start of the walk.
    pub fn spend(&mut self, steps: usize, depth: usize) -> Result<(), Exhausted> {
        self.steps = self.steps.checked_sub(steps).ok_or(Exhausted)?;
        if depth > LEVELS_MAX { Err(Exhausted) } else { Ok(()) }
    }
}
