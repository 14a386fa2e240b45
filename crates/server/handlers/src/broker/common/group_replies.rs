//! What a group shard replied.

use broker::coordinators::Unavailable;
use group_coordinator::GroupError;
use group_coordinator::streams::Refusal;
use types::ErrorCode;

use crate::broker::common::errors;
pub(crate) use crate::broker::common::shard_replies::{answer, answer_all};

/// What a group answered, or that its shard is not there to answer.
pub(crate) type Reply<T> = Result<Result<T, GroupError>, Unavailable>;

/// The answer, or Kafka's code for its absence.
pub(crate) fn group_reply<T>(reply: Reply<T>) -> Result<T, ErrorCode> {
    reply.map_err(|error| errors::unavailable(&error))?.map_err(|error| errors::group_error(&error))
}

/// The answer of a streams group, or Kafka's code with the reason.
pub(crate) fn streams_reply<T>(
    reply: Result<Result<T, Refusal>, Unavailable>,
) -> Result<T, (ErrorCode, Option<String>)> {
    reply
        .map_err(|error| {
            (errors::unavailable(&error), (error == Unavailable::TooLarge).then(|| error.to_string()))
        })?
        .map_err(|it| (errors::group_error(&it.error), Some(it.reason)))
}

/// The error code, for responses without other fields.
pub(crate) fn code<T>(result: &Result<T, ErrorCode>) -> i16 {
    result.as_ref().err().map_or(0, |error| error.code())
}
