//! What the settings do with a record that is not written.

use connect_model::DataError;
use connector::{Feedback, Notices, SinkRecord};

#[derive(Clone, Copy)]
pub(crate) enum Treatment {
    Reject,
    /// With the key of the setting, under which the record is counted.
    Skip(&'static str),
}

impl Treatment {
    /// Dedupe has to let the correction of a bad record pass, but not the copy of an outdated one.
    pub(crate) fn apply_to_bad(
        self,
        record: &SinkRecord,
        error: DataError,
        feedback: &mut Feedback,
        notices: &Notices,
    ) {
        if !matches!(self, Self::Reject) {
            feedback.dropped.push(record.origin.clone());
        }
        self.apply(record, error, feedback, notices);
    }

    pub(crate) fn apply(
        self,
        record: &SinkRecord,
        error: DataError,
        feedback: &mut Feedback,
        notices: &Notices,
    ) {
        match self {
            Self::Reject => feedback.rejected.push((record.origin.clone(), error)),
            Self::Skip(key) => notices.dropped(key, 1, format_args!("{}: {error}", place_of(record))),
        }
    }
}

pub(crate) fn place_of(SinkRecord { origin, .. }: &SinkRecord) -> String {
    format!("offset {} of {}", origin.offset, origin.partition)
}
