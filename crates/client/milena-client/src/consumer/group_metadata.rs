//! The identity of a consumer in its group. The coordinator uses it to check that offsets in a transaction
//! come from a current member.

use crate::consumer::Consumer;
use crate::error::ClientError;

/// The identity of a group member at the time of the call (KIP-447).
///
/// Example: [`TransactionalProducer`](crate::producer::TransactionalProducer).
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ConsumerGroupMetadata {
    /// `group.id`.
    pub group_id: String,
    /// The generation in the classic protocol, the member epoch in the consumer protocol; −1 if the consumer
    /// is not a member.
    pub generation_id: i32,
    /// The member id; empty if the consumer is not a member.
    pub member_id: String,
    /// `group.instance.id`.
    pub group_instance_id: Option<String>,
}

impl ConsumerGroupMetadata {
    /// Returns metadata with the group id only. The coordinator does not check the member of commits with it.
    pub fn of_group(group_id: impl Into<String>) -> Self {
        Self {
            group_id: group_id.into(),
            generation_id: -1,
            member_id: String::new(),
            group_instance_id: None,
        }
    }
}

impl Consumer {
    /// Returns the group metadata for
    /// [`Transaction::send_offsets`](crate::producer::Transaction::send_offsets). Call it for each
    /// transaction, because it changes with each rebalance. If the consumer is no longer a member, for
    /// example after `max.poll.interval.ms` without a poll, the transaction fails, because another member may
    /// have read the same records.
    ///
    /// # Errors
    /// `NoGroup` if `group.id` is not set.
    pub fn group_metadata(&self) -> Result<ConsumerGroupMetadata, ClientError> {
        let group_id = self.config.group_id.clone().ok_or(ClientError::NoGroup)?;
        let (generation_id, member_id) = self.shared.machine().assigned_as();
        let group_instance_id = self.config.group_instance_id.clone();
        Ok(ConsumerGroupMetadata { group_id, generation_id, member_id, group_instance_id })
    }
}
