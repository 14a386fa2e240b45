//! Decides what to do with a batch after an error: retry, split or fail.

use types::ErrorCode;

use crate::error::ClientError;

/// An attempt to send a batch that has failed.
#[derive(Clone, Copy, Debug)]
pub(super) struct Failure<'a> {
    pub(super) error: &'a ClientError,
    /// This attempt or an earlier one may have written the batch.
    pub(super) may_be_written: bool,
    /// Earlier records of the same partition and producer are not acknowledged yet.
    pub(super) is_ahead: bool,
    /// `delivery.timeout.ms` has passed.
    pub(super) is_overdue: bool,
    /// The batch has more than one record, so that it can be split.
    pub(super) is_divisible: bool,
    /// The batch is a part of a larger batch that was split.
    pub(super) is_part: bool,
    /// The batch was retried as often as `retries` allows.
    pub(super) is_exhausted: bool,
    /// The batch belongs to a transaction. Such a batch never gets another producer id; the transaction is
    /// aborted instead.
    pub(super) is_transactional: bool,
    /// The transaction must be aborted. Its batches are not retried, because the producer epoch increases
    /// before the next transaction.
    pub(super) is_aborting: bool,
}

/// What to do with the batch.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Verdict {
    /// Send it again.
    Retry,
    /// Split it and send the records in smaller batches.
    Split,
    /// Return the error to the callers.
    Fail,
}

impl Failure<'_> {
    pub(super) fn verdict(&self) -> Verdict {
        if self.is_aborting {
            return Verdict::Fail;
        }
        let is_absent = !self.may_be_written || self.is_refused_as_next();
        let begins_anew = self.lost_its_state() && is_absent && !self.is_transactional;
        let retries = self.error.is_retriable() || self.is_overtaking() || begins_anew;
        if retries && !self.is_overdue && !self.is_exhausted {
            return Verdict::Retry;
        }
        let is_too_large = self.code() == Some(ErrorCode::MessageTooLarge);
        if is_too_large && self.is_divisible && !self.is_overdue { Verdict::Split } else { Verdict::Fail }
    }

    /// Whether the broker has lost its state of this producer.
    pub(super) fn lost_its_state(&self) -> bool {
        let speaks_of_state = matches!(
            self.code(),
            Some(
                ErrorCode::OutOfOrderSequenceNumber
                    | ErrorCode::UnknownProducerId
                    | ErrorCode::InvalidProducerEpoch
            )
        );
        speaks_of_state && !self.is_overtaking()
    }

    /// Whether the leader rejects the sequence number of a batch although all earlier batches are
    /// acknowledged. Then the leader has lost the end of its log, and with it this batch, if an earlier
    /// attempt wrote it. This does not apply to parts of a split batch: leaders recognize a retried batch,
    /// but not its parts.
    pub(super) fn is_refused_as_next(&self) -> bool {
        let refuses =
            matches!(self.code(), Some(ErrorCode::OutOfOrderSequenceNumber | ErrorCode::UnknownProducerId));
        refuses && !self.is_part && !self.is_overtaking()
    }

    /// Whether the broker rejects the batch only because an earlier batch is missing, which would leave a gap
    /// in the sequence numbers.
    fn is_overtaking(&self) -> bool {
        self.code() == Some(ErrorCode::OutOfOrderSequenceNumber) && self.is_ahead
    }

    fn code(&self) -> Option<ErrorCode> {
        match self.error {
            ClientError::Topic { code, .. } => Some(*code),
            _ => None,
        }
    }
}

/// Whether the batch may have been written in spite of the error. This is so for all retriable errors, except
/// if no connection was opened, and for responses that do not say what happened.
pub(super) fn leaves_open_what_was_written(error: &ClientError) -> bool {
    match error {
        ClientError::Unreachable { .. } => false,
        ClientError::Malformed { .. } | ClientError::Topic { code: ErrorCode::UnknownServerError, .. } => {
            true
        }
        error => error.is_retriable(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::network_client::topic_error;

    #[test]
    fn a_verdict_hangs_on_what_may_be_written() {
        let judge = |code, change: fn(&mut Failure<'_>)| {
            let error = topic_error("t-0", code);
            let mut failure = Failure {
                error: &error,
                may_be_written: false,
                is_ahead: false,
                is_overdue: false,
                is_divisible: true,
                is_part: false,
                is_exhausted: false,
                is_transactional: false,
                is_aborting: false,
            };
            change(&mut failure);
            failure.verdict()
        };
        use ErrorCode::{
            InvalidProducerEpoch, InvalidRecord, MessageTooLarge, NotLeaderOrFollower,
            OutOfOrderSequenceNumber, UnknownProducerId,
        };
        assert_eq!(judge(NotLeaderOrFollower, |_| ()), Verdict::Retry);
        assert_eq!(judge(NotLeaderOrFollower, |it| it.is_overdue = true), Verdict::Fail);
        assert_eq!(judge(NotLeaderOrFollower, |it| it.is_exhausted = true), Verdict::Fail);
        assert_eq!(judge(InvalidRecord, |_| ()), Verdict::Fail);
        assert_eq!(judge(MessageTooLarge, |_| ()), Verdict::Split);
        assert_eq!(judge(MessageTooLarge, |it| it.is_exhausted = true), Verdict::Split, "it is no other try");
        assert_eq!(judge(MessageTooLarge, |it| it.is_divisible = false), Verdict::Fail);
        assert_eq!(judge(UnknownProducerId, |_| ()), Verdict::Retry, "under a new producer id");
        let tried = |it: &mut Failure<'_>| it.may_be_written = true;
        assert_eq!(judge(UnknownProducerId, tried), Verdict::Retry, "the leader does not have it");
        assert_eq!(judge(OutOfOrderSequenceNumber, tried), Verdict::Retry);
        let part = |it: &mut Failure<'_>| (it.may_be_written, it.is_part) = (true, true);
        assert_eq!(
            judge(OutOfOrderSequenceNumber, part),
            Verdict::Fail,
            "the leader may have the whole batch"
        );
        assert_eq!(judge(InvalidProducerEpoch, tried), Verdict::Fail);
        assert_eq!(judge(UnknownProducerId, |it| it.is_transactional = true), Verdict::Fail);
        assert_eq!(judge(OutOfOrderSequenceNumber, |it| it.is_ahead = true), Verdict::Retry);
        assert_eq!(judge(NotLeaderOrFollower, |it| it.is_aborting = true), Verdict::Fail);
        let of_transaction = |it: &mut Failure<'_>| (it.is_ahead, it.is_transactional) = (true, true);
        assert_eq!(judge(OutOfOrderSequenceNumber, of_transaction), Verdict::Retry, "behind one that failed");
    }
}
