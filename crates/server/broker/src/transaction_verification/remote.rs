//! The coordinator of a transaction on another broker: AddPartitionsToTxn as brokers send it to each other, version 4 and
//! above.

use std::collections::BTreeMap;

use coordinator::Unavailable;
use metadata::MetadataImage;
use net::client::CallError;
use protocol::messages::add_partitions_to_txn_request::{
    AddPartitionsToTxnRequest, AddPartitionsToTxnTopic, AddPartitionsToTxnTransaction,
};
use protocol::messages::add_partitions_to_txn_response::AddPartitionsToTxnResponse;
use transaction_coordinator::{Producer, TransactionError};
use types::{ErrorCode, NodeId, TopicPartition};

use super::{Joining, TransactionVerifier, VerificationError};

const VERSION_OF_BROKERS: i16 = 4;

impl TransactionVerifier {
    /// Asks the broker `coordinator` whether each of the partitions is in the transaction, or makes them join it.
    pub(super) async fn ask_other_coordinator(
        &self,
        image: &MetadataImage,
        coordinator: NodeId,
        transactional_id: &str,
        producer: Producer,
        names: &[TopicPartition],
        joining: Joining,
    ) -> Result<Vec<bool>, VerificationError> {
        let request = request(transactional_id, producer, names, joining);
        match self.peers.call_since(VERSION_OF_BROKERS, image, coordinator, &request).await {
            Ok(response) => verified(&response, transactional_id, names),
            // Before Kafka 3.6 a coordinator cannot be asked, and no broker verifies (KIP-890).
            Err(CallError::UnsupportedApi { .. }) if joining == Joining::Never => Ok(vec![true; names.len()]),
            Err(error) => {
                tracing::debug!(transactional_id, %coordinator, %error, "a transaction is not verified now");
                Err(Unavailable::NotAvailable.into())
            }
        }
    }
}

fn request(
    transactional_id: &str,
    producer: Producer,
    names: &[TopicPartition],
    joining: Joining,
) -> AddPartitionsToTxnRequest {
    let mut topics = BTreeMap::<&str, Vec<i32>>::new();
    for name in names {
        topics.entry(&name.topic).or_default().push(name.partition.0);
    }
    let topic = |(name, partitions): (&str, Vec<i32>)| AddPartitionsToTxnTopic {
        name: name.to_owned(),
        partitions,
        ..Default::default()
    };
    let transaction = AddPartitionsToTxnTransaction {
        transactional_id: transactional_id.to_owned(),
        producer_id: producer.id.0,
        producer_epoch: producer.epoch.0,
        verify_only: joining == Joining::Never,
        topics: topics.into_iter().map(topic).collect(),
        ..Default::default()
    };
    AddPartitionsToTxnRequest { transactions: vec![transaction], ..Default::default() }
}

/// The coordinator's answer for each partition, in their order.
fn verified(
    response: &AddPartitionsToTxnResponse,
    transactional_id: &str,
    names: &[TopicPartition],
) -> Result<Vec<bool>, VerificationError> {
    if response.error_code != ErrorCode::None.code() {
        // Kafka's brokers do not report that they are not authorized to ask each other.
        return refusal(response.error_code).map(|is_in| vec![is_in; names.len()]);
    }
    let ours =
        response.results_by_transaction.iter().filter(|result| result.transactional_id == transactional_id);
    let mut codes = BTreeMap::new();
    for topic in ours.flat_map(|result| &result.topic_results) {
        for partition in &topic.results_by_partition {
            codes.insert((&*topic.name, partition.partition_index), partition.partition_error_code);
        }
    }
    let code = |name: &TopicPartition| codes.get(&(&*name.topic, name.partition.0)).copied();
    names.iter().map(|name| code(name).map_or(Err(Unavailable::NotAvailable.into()), refusal)).collect()
}

/// Whether a partition is in the transaction, from the coordinator's error code.
fn refusal(code: i16) -> Result<bool, VerificationError> {
    let refused = match ErrorCode::from_code(code) {
        Some(ErrorCode::None) => return Ok(true),
        Some(ErrorCode::TransactionAbortable) => return Ok(false),
        Some(ErrorCode::CoordinatorLoadInProgress) => return Err(Unavailable::Loading.into()),
        Some(ErrorCode::NotCoordinator) => return Err(Unavailable::NotCoordinator.into()),
        Some(
            ErrorCode::CoordinatorNotAvailable
            // The coordinator has not heard of a new topic yet, and then takes none of the other partitions either.
            | ErrorCode::UnknownTopicOrPartition
            | ErrorCode::OperationNotAttempted,
        ) => return Err(Unavailable::NotAvailable.into()),
        Some(ErrorCode::ConcurrentTransactions) => TransactionError::ConcurrentTransactions,
        Some(ErrorCode::ProducerFenced | ErrorCode::InvalidProducerEpoch) => TransactionError::ProducerFenced,
        Some(ErrorCode::InvalidProducerIdMapping) => TransactionError::InvalidProducerIdMapping,
        Some(ErrorCode::InvalidRequest) => TransactionError::EmptyTransactionalId,
        Some(ErrorCode::UnsupportedVersion) => TransactionError::UnsupportedVersion,
        other => {
            tracing::warn!(code, error = ?other, "the coordinator of a transaction does not verify it");
            TransactionError::InvalidTransactionState
        }
    };
    Err(refused.into())
}

#[cfg(test)]
mod tests {
    use protocol::messages::add_partitions_to_txn_response::{
        AddPartitionsToTxnPartitionResult, AddPartitionsToTxnResult, AddPartitionsToTxnTopicResult,
    };
    use types::{ProducerEpoch, ProducerId};

    use super::*;

    const ID: &str = "transfers";

    fn names() -> [TopicPartition; 3] {
        [TopicPartition::new("b", 1), TopicPartition::new("a", 0), TopicPartition::new("b", 0)]
    }

    fn response(partitions: &[(&str, i32, ErrorCode)]) -> AddPartitionsToTxnResponse {
        let topic = |(name, partition_index, code): &(&str, i32, ErrorCode)| AddPartitionsToTxnTopicResult {
            name: (*name).to_owned(),
            results_by_partition: vec![AddPartitionsToTxnPartitionResult {
                partition_index: *partition_index,
                partition_error_code: code.code(),
                ..Default::default()
            }],
            ..Default::default()
        };
        let result = AddPartitionsToTxnResult {
            transactional_id: ID.to_owned(),
            topic_results: partitions.iter().map(topic).collect(),
            ..Default::default()
        };
        AddPartitionsToTxnResponse { results_by_transaction: vec![result], ..Default::default() }
    }

    #[test]
    fn only_who_joins_by_writing_asks_for_more_than_a_look() {
        let producer = Producer { id: ProducerId(7), epoch: ProducerEpoch(2) };
        for (joining, verify_only) in [(Joining::Never, true), (Joining::ByWriting, false)] {
            let asked = request(ID, producer, &names(), joining).transactions.remove(0);
            assert_eq!((asked.verify_only, asked.producer_id, asked.producer_epoch), (verify_only, 7, 2));
            let topics = asked.topics.iter().map(|topic| (&*topic.name, &topic.partitions[..]));
            assert_eq!(topics.collect::<Vec<_>>(), [("a", &[0][..]), ("b", &[1, 0])]);
        }
    }

    #[test]
    fn what_is_said_of_each_partition_comes_in_the_order_in_which_it_was_asked() {
        let out = ErrorCode::TransactionAbortable;
        let told = response(&[("a", 0, out), ("b", 0, ErrorCode::None), ("b", 1, ErrorCode::None)]);
        assert_eq!(verified(&told, ID, &names()), Ok(vec![true, false, true]));
    }

    #[test]
    fn a_coordinator_that_says_nothing_or_moves_is_asked_again() {
        for (told, expected) in [
            (response(&[]), Unavailable::NotAvailable),
            (response(&[("b", 1, ErrorCode::NotCoordinator)]), Unavailable::NotCoordinator),
            (response(&[("b", 1, ErrorCode::CoordinatorLoadInProgress)]), Unavailable::Loading),
            (response(&[("b", 1, ErrorCode::UnknownTopicOrPartition)]), Unavailable::NotAvailable),
            (response(&[("b", 1, ErrorCode::OperationNotAttempted)]), Unavailable::NotAvailable),
        ] {
            assert_eq!(verified(&told, ID, &names()), Err(expected.into()));
        }
    }
}
