//! Whether a fault stops one topic or the whole task.

use client::ClientError;
use connector::Fault;
use types::ErrorCode;

pub(super) enum Halt {
    /// The log of this topic does not continue at the position of its copy.
    Topic(String, Fault),
    Task(Fault),
}

impl From<ClientError> for Halt {
    fn from(error: ClientError) -> Self {
        if let ClientError::LogTruncated { partition, .. }
        | ClientError::Topic { subject: partition, code: ErrorCode::OffsetOutOfRange, .. } = &error
            && let Some((topic, _)) = partition.rsplit_once('-')
        {
            return Self::Topic(topic.into(), error.into());
        }
        Self::Task(error.into())
    }
}
