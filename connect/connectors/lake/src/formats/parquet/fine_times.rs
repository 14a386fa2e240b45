//! What becomes of a `ZonedTimestamp` that is finer than the microseconds of its column.

use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::Relaxed;

use connect_model::DataError;
use connect_model::settings::Rounding;

/// The columns of a task have clones, through which the task learns of a cut without a second walk through each record.
#[derive(Clone)]
pub(crate) struct FineTimes {
    rounding: Rounding,
    has_cut: Arc<AtomicBool>,
}

impl FineTimes {
    pub(crate) fn new(rounding: Rounding) -> Self {
        Self { rounding, has_cut: Arc::default() }
    }

    /// Notes that a time is cut, or refuses that.
    pub(super) fn cut(&self) -> Result<(), DataError> {
        if self.rounding == Rounding::None {
            return Err(DataError::new(
                "the time is finer than microseconds; milena.rounding=approximate truncates it",
            ));
        }
        self.has_cut.store(true, Relaxed);
        Ok(())
    }

    /// Whether a time was cut since the last call.
    pub(crate) fn take_cut(&self) -> bool {
        self.has_cut.swap(false, Relaxed)
    }
}
