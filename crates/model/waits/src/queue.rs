//! What only the leaders of partitions know about a share group: its records in flight, and what holds them back.

use std::ops::Range;

use types::TopicPartition;

use super::Explanation;

/// A share group in the partitions that one broker leads.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct QueueReport {
    /// The records that were delivered and are not done with. Of very many, the first of each partition.
    pub in_flight: Vec<RecordsInFlight>,
    /// The number of the others.
    pub unlisted_records: i64,
    /// What holds deliveries back.
    pub waits: Vec<Explanation>,
}

/// Adjacent records in the same state.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RecordsInFlight {
    /// Their partition.
    pub partition: TopicPartition,
    /// Their offsets.
    pub offsets: Range<i64>,
    /// How often they were delivered, including a delivery that is under way.
    pub delivery_count: i16,
    /// What they wait for.
    pub state: FlightState,
}

/// The state of a record that was delivered and is not done with.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum FlightState {
    /// A member works on it.
    Locked {
        /// The member.
        member_id: String,
        /// The time until the lock expires, unless it is renewed.
        left_ms: i64,
    },
    /// It waits for its next delivery.
    Released,
    /// It waits for its dead letter.
    GivenUp,
}

/// What holds a share group back in one partition.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum QueueWait {
    /// New records are too far after the first open one, which is locked.
    WindowIsFull {
        /// The offset of the first open record.
        offset: i64,
        /// The member that has it.
        member_id: String,
        /// The time until its lock expires.
        left_ms: i64,
        /// The number of new records.
        waiting: i64,
    },
    /// The share coordinator has not returned the state, or has not written acknowledgements that would make room.
    ShareCoordinator,
    /// Records are given up, and their letters are not written.
    LettersNotWritten {
        /// The offset of the first.
        offset: i64,
    },
    /// The group has a topic for dead letters that cannot take them.
    LettersAreRejected {
        /// What is wrong with it.
        reason: &'static str,
    },
}

impl From<&QueueWait> for Explanation {
    fn from(wait: &QueueWait) -> Self {
        match wait {
            QueueWait::WindowIsFull { offset, member_id, left_ms, waiting } => Self::of(
                "group.window-is-full",
                "new records are more than share.partition.max.record.locks after the first open one",
                format!(
                    "member {member_id} has locked offset {offset} for another {left_ms} ms; records that wait: {waiting}"
                ),
                "the acceptance or rejection of that record, or the end of its last delivery",
            ),
            QueueWait::ShareCoordinator => Self::of(
                "group.share-state-is-behind",
                "deliveries wait for the share coordinator",
                "its state is not read or not written yet".to_owned(),
                "a response from the leader of its partition of __share_group_state",
            ),
            QueueWait::LettersNotWritten { offset } => Self::of(
                "group.dead-letters-not-written",
                "records that are given up stay open until their dead letters are written",
                format!("the first has offset {offset}"),
                "a write to the group's dead-letter topic",
            ),
            QueueWait::LettersAreRejected { reason } => Self::of(
                "group.dead-letters-are-rejected",
                "failed records stay open and block the queue, because the group's dead-letter topic cannot be written",
                (*reason).to_owned(),
                "a usable topic in errors.deadletterqueue.topic.name; an empty value discards failed records",
            ),
        }
    }
}
