//! The open transactions of this cluster in topics that a reversal cuts. The other cluster has aborted their first records, or never had
//! them, so a producer that went on after the failback would commit only the rest.

use metadata::MetadataImage;
use protocol::messages::describe_transactions_request::DescribeTransactionsRequest;
use protocol::messages::describe_transactions_response::TransactionState;
use protocol::messages::init_producer_id_request::InitProducerIdRequest;
use protocol::messages::list_transactions_request::ListTransactionsRequest;
use types::{ErrorCode, LeaderEpoch, NodeId, SortedSet};

use crate::Links;
use crate::refusal::Refusal;

const STATE_TOPIC: &str = "__transaction_state";

impl Links {
    /// Fences the producers of the open transactions in these topics. Returns whether there were none, so the caller asks again.
    #[io::boxed]
    pub(crate) async fn abort_transactions(&self, topics: &[&str]) -> Result<bool, Refusal> {
        let open = self.open_transactions(topics).await?;
        for (coordinator, transaction) in &open {
            let request = InitProducerIdRequest {
                transactional_id: Some(transaction.transactional_id.clone()),
                transaction_timeout_ms: transaction.transaction_timeout_ms,
                ..Default::default()
            };
            let code = self.peers.call(&self.image(), *coordinator, &request).await?.error_code;
            // This code means that the abort has begun.
            if code != ErrorCode::ConcurrentTransactions.code() {
                Refusal::check(code)?;
            }
        }
        Ok(open.is_empty())
    }

    /// The open transactions in these topics, each with its coordinator. Fails unless all coordinators answer.
    #[io::boxed]
    pub(crate) async fn open_transactions(
        &self,
        topics: &[&str],
    ) -> Result<Vec<(NodeId, TransactionState)>, Refusal> {
        let (image, mut open) = (self.image(), Vec::new());
        let unled =
            || Refusal::unavailable(format!("a partition of {STATE_TOPIC} has no leader, or a new one"));
        let before = coordinators(&image).ok_or_else(unled)?;
        for node in SortedSet::from_iter(before.iter().map(|(node, _)| *node)) {
            let request =
                ListTransactionsRequest { state_filters: vec!["Ongoing".to_owned()], ..Default::default() };
            let listed = self.peers.call(&image, node, &request).await?;
            Refusal::check(listed.error_code)?;
            let transactional_ids =
                listed.transaction_states.into_iter().map(|it| it.transactional_id).collect();
            let request = DescribeTransactionsRequest { transactional_ids, ..Default::default() };
            for it in self.peers.call(&image, node, &request).await?.transaction_states {
                Refusal::check(it.error_code)?;
                if it.transaction_state == "Ongoing"
                    && it.topics.iter().any(|it| topics.contains(&&*it.topic))
                {
                    open.push((node, it));
                }
            }
        }
        (coordinators(&self.image()) == Some(before)).then_some(open).ok_or_else(unled)
    }
}

/// `None` if a partition has no leader.
fn coordinators(image: &MetadataImage) -> Option<Vec<(NodeId, LeaderEpoch)>> {
    let shards = image.topics.by_name(STATE_TOPIC).into_iter().flat_map(|topic| topic.partitions.values());
    shards.map(|shard| Some((shard.leader?, shard.leader_epoch))).collect()
}
