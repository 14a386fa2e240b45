//! Bounds the time and the stack of a walk through types. Names let a short text describe a very deep or very large tree.

const STEPS_MAX: usize = 2_000_000;

/// More than any walk needs that follows the nesting of one text.
const LEVELS_MAX: usize = 400;

/// The work that a walk has done.
#[derive(Default)]
pub(super) struct Budget {
    steps: usize,
}

/// The walk is too long or too deep.
pub(super) struct Exhausted;

impl Budget {
    /// Counts `steps` that are made `depth` levels below the start of the walk.
    pub fn spend(&mut self, steps: usize, depth: usize) -> Result<(), Exhausted> {
        self.steps = self.steps.saturating_add(steps);
        if self.steps > STEPS_MAX || depth > LEVELS_MAX { Err(Exhausted) } else { Ok(()) }
    }
}
