//! What the settings do with a record that is not written.

use connect_model::DataError;
use connector::{Feedback, SinkRecord};

#[derive(Clone, Copy)]
pub(crate) enum Treatment {
    Reject,
    Ignore,
    /// With the number of records so far.
    Warn(u64),
}

impl Treatment {
    /// Dedupe has to let the correction of a bad record pass, but not the copy of an outdated one.
    pub(crate) fn apply_to_bad(&mut self, record: &SinkRecord, error: DataError, feedback: &mut Feedback) {
        if !matches!(self, Self::Reject) {
            feedback.dropped.push(record.origin.clone());
        }
        self.apply(record, error, feedback);
    }

    pub(crate) fn apply(
        &mut self,
        SinkRecord { origin, .. }: &SinkRecord,
        error: DataError,
        feedback: &mut Feedback,
    ) {
        match self {
            Self::Reject => feedback.rejected.push((origin.clone(), error)),
            Self::Ignore => {}
            Self::Warn(count) => {
                *count += 1;
                if count.is_power_of_two() {
                    tracing::warn!(partition = %origin.partition, offset = %origin.offset, %error, count, "a record is not indexed");
                }
            }
        }
    }
}
