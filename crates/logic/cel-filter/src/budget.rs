//! The steps and the memory that one evaluation may use. Work is charged before it is done.
//!
//! A step is about a nanosecond of a release build. Steps are counted instead of time, so that a filter has the same
//! result on every machine.

use crate::errors::{EvaluationError, Outcome};

/// The cost of visiting a node of the expression or an item of a list.
pub(crate) const ITEM_STEPS: usize = 32;

const STEPS_BASE: usize = 16_000_000;
const STEPS_PER_RECORD_BYTE: usize = 32;
const MEMORY_BYTES_BASE: usize = 6 << 20;
const MEMORY_PER_RECORD_BYTE: usize = 2;

pub(crate) struct Budget {
    steps_left: usize,
    memory_bytes: usize,
    memory_bytes_max: usize,
}

/// The memory that was in use at some point.
#[derive(Clone, Copy)]
pub(crate) struct Mark(usize);

impl Budget {
    pub(crate) fn for_record(size_bytes: usize) -> Self {
        Self {
            steps_left: size_bytes.saturating_mul(STEPS_PER_RECORD_BYTE).saturating_add(STEPS_BASE),
            memory_bytes: 0,
            memory_bytes_max: size_bytes
                .saturating_mul(MEMORY_PER_RECORD_BYTE)
                .saturating_add(MEMORY_BYTES_BASE),
        }
    }

    /// For compiling all literal patterns of a filter.
    pub(crate) fn for_parsing() -> Self {
        Self { steps_left: 4 * STEPS_BASE, memory_bytes: 0, memory_bytes_max: 0 }
    }

    pub(crate) fn spend(&mut self, steps: usize) -> Outcome<()> {
        self.steps_left = self.steps_left.checked_sub(steps).ok_or(EvaluationError::TooCostly)?;
        Ok(())
    }

    /// Charges one pass over a text.
    pub(crate) fn scan(&mut self, bytes: usize) -> Outcome<()> {
        self.spend(bytes.saturating_mul(2))
    }

    /// Fails if there is no room for `bytes`. Guards a buffer that is charged when it becomes a value.
    pub(crate) fn check(&self, bytes: usize) -> Outcome<()> {
        if self.memory_bytes.saturating_add(bytes) > self.memory_bytes_max {
            return Err(EvaluationError::TooCostly);
        }
        Ok(())
    }

    /// Charges memory, and the steps to fill it.
    pub(crate) fn allocate(&mut self, bytes: usize) -> Outcome<()> {
        self.check(bytes)?;
        self.memory_bytes += bytes;
        self.spend(bytes)
    }

    /// Appends to `items` and charges the memory of the item.
    pub(crate) fn push<T>(&mut self, items: &mut Vec<T>, item: T) -> Outcome<()> {
        self.allocate(size_of::<T>())?;
        items.push(item);
        Ok(())
    }

    pub(crate) fn mark(&self) -> Mark {
        Mark(self.memory_bytes)
    }

    /// Refunds the memory that was charged since `mark`. The values must have been dropped.
    pub(crate) fn release(&mut self, mark: Mark) {
        self.memory_bytes = mark.0;
    }

    /// Exempts the memory that was charged since `mark` from all later refunds.
    pub(crate) fn keep(&mut self, mark: Mark) {
        self.memory_bytes_max = self.memory_bytes_max.saturating_sub(self.memory_bytes - mark.0);
        self.memory_bytes = mark.0;
    }
}
