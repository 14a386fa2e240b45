//! TxnOffsetCommit: offsets that a group commits in a transaction. Both coordinators take part.

use coordinator::Unavailable;
use group_coordinator::offsets::{CommitOffsetsInTransaction, CommittedPartition};
use group_coordinator::{GroupError, GroupRequest};
use transaction_coordinator::Producer;

use super::{Joining, ToVerify, TransactionVerifier, VerificationError};
use crate::coordinators::Asked;
use crate::coordinators::groups::GroupCoordinator;
use crate::partition::ProducerStateError;
use crate::{OFFSETS_TOPIC, TopicKey};

/// Why the offsets were not passed to the group.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum TransactionalCommitError {
    /// The group's partition is not in the transaction.
    #[error(transparent)]
    Verification(#[from] VerificationError),
    /// The group's log refuses records of this producer.
    #[error(transparent)]
    Producer(#[from] ProducerStateError),
    /// This broker does not coordinate the group, or is still loading it.
    #[error(transparent)]
    Unavailable(#[from] Unavailable),
}

impl GroupCoordinator {
    /// Commits offsets in a transaction, after `verifier` has confirmed that the group's partition is in the transaction.
    ///
    /// # Errors
    /// See [`TransactionalCommitError`]. The group is unchanged.
    pub async fn commit_in_transaction(
        &self,
        verifier: &TransactionVerifier,
        transactional_id: &str,
        producer: Producer,
        joining: Joining,
        request: CommitOffsetsInTransaction,
    ) -> Result<Asked<Result<Vec<CommittedPartition>, GroupError>>, TransactionalCommitError> {
        let image = self.metadata.image();
        let index = self.shards.partition_of(&image, &request.group_id);
        let Ok(partition) = self.partitions.find(&TopicKey::Name(OFFSETS_TOPIC.into()), index) else {
            let is_soon = self.metadata.is_led_here(&image, OFFSETS_TOPIC, index);
            return Err(if is_soon { Unavailable::Loading } else { Unavailable::NotCoordinator }.into());
        };
        let to_verify = [ToVerify { partition, sequence: -1 }];
        let verified = verifier.verify(transactional_id, producer, &to_verify, joining).await;
        let guard = verified.into_iter().next().unwrap_or(Ok(None))?;
        let producer_and_epoch = request.producer;
        let request = GroupRequest::CommitOffsetsInTransaction(request);
        Ok(self
            .shards
            .call_in_transaction(index, producer_and_epoch, guard, request)?
            .typed::<CommitOffsetsInTransaction>())
    }
}
