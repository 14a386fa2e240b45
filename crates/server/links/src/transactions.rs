//! The open transactions of this cluster in topics that a reversal cuts. The other cluster has aborted their first records, or never had
//! them, so a producer that went on after the failback would commit only the rest.
//!
//! Each broker searches its own shards. ListTransactions would leave out, without an error, what the brokers' user may not describe.

use std::collections::BTreeSet;

use broker::coordinators::Unavailable;
use metadata::MetadataImage;
use protocol::private_messages::link_replicas_request::LinkReplicasRequest;
use protocol::private_messages::link_replicas_response::LinkReplicasResponse;
use transaction_coordinator::{
    InitProducerId, ListTransactions, StateFilter, TransactionError, TransactionReply, TransactionRequest,
    TransactionState,
};
use types::{LeaderEpoch, NodeId};

use crate::Links;
use crate::refusal::Refusal;

const STATE_TOPIC: &str = "__transaction_state";

impl Links {
    /// The transactional ids with an open transaction in these topics. Fails unless all shards answer.
    pub(crate) async fn open_transactions(&self, topics: &[&str]) -> Result<Vec<String>, Refusal> {
        self.ask_shards(topics, LinkReplicasRequest::default()).await
    }

    /// Fences the producers of those transactions. Returns whether there were none, so the caller asks again.
    pub(crate) async fn abort_transactions(&self, topics: &[&str]) -> Result<bool, Refusal> {
        let request = LinkReplicasRequest { settles: true, ..Default::default() };
        Ok(self.ask_shards(topics, request).await?.is_empty())
    }

    #[io::boxed]
    async fn ask_shards(
        &self,
        topics: &[&str],
        mut request: LinkReplicasRequest,
    ) -> Result<Vec<String>, Refusal> {
        let (image, mut open) = (self.image(), Vec::new());
        if topics.is_empty() {
            return Ok(open);
        }
        request.metadata_offset = image.provenance.offset.0;
        request.transactions_in = topics.iter().map(|it| (*it).to_owned()).collect();
        let unled =
            || Refusal::unavailable(format!("a partition of {STATE_TOPIC} has no leader, or a new one"));
        let before = coordinators(&image).ok_or_else(unled)?;
        for node in BTreeSet::from_iter(before.iter().map(|(node, _)| *node)) {
            let response = self.peers.call(&image, node, &request).await?;
            Refusal::check(response.error_code)?;
            if response.searched_shards as usize
                != before.iter().filter(|(leader, _)| *leader == node).count()
            {
                return Err(Refusal::unavailable(format!(
                    "broker {node} has not searched all its partitions of {STATE_TOPIC}; it is loading them, or runs an earlier release"
                )));
            }
            open.extend(response.open_transactions);
        }
        (coordinators(&self.image()) == Some(before)).then_some(open).ok_or_else(unled)
    }

    /// The part of the answer to LinkReplicas about the transactions that this broker coordinates. If the request `settles`, they are
    /// aborted. After any failure, no shard counts as searched.
    #[io::boxed]
    pub async fn coordinated_transactions(&self, request: &LinkReplicasRequest) -> LinkReplicasResponse {
        if request.transactions_in.is_empty() {
            return LinkReplicasResponse::default();
        }
        self.search_shards(request).await.unwrap_or_else(|reply| {
            tracing::warn!(
                ?reply,
                "the transactions in the topics of a reversal cannot be listed or aborted yet"
            );
            LinkReplicasResponse::default()
        })
    }

    /// Fails with the reply that was not expected.
    async fn search_shards(
        &self,
        request: &LinkReplicasRequest,
    ) -> Result<LinkReplicasResponse, Result<TransactionReply, Unavailable>> {
        let (transactions, mut response) = (self.broker.transactions(), LinkReplicasResponse::default());
        let filters = ListTransactions {
            states: StateFilter::of([TransactionState::Ongoing.name().to_owned()]),
            producer_ids: BTreeSet::new(),
            longer_than_ms: -1,
        };
        let mut ongoing = Vec::new();
        for call in transactions.call_all(|| TransactionRequest::List(filters.clone())) {
            match call.reply().await {
                Ok(TransactionReply::List(listed)) => {
                    ongoing.extend(listed.into_iter().map(|it| it.transactional_id))
                }
                Err(Unavailable::NotCoordinator) => continue,
                other => return Err(other),
            }
            response.searched_shards += 1;
        }
        for id in ongoing {
            let describe = TransactionRequest::Describe { transactional_id: id.clone() };
            let found = match transactions.call(&id, describe).reply().await {
                Ok(TransactionReply::Describe(Ok(found))) => found,
                other => return Err(other),
            };
            let is_cut = |topic: &str| request.transactions_in.iter().any(|it| it == topic);
            if found.state != TransactionState::Ongoing
                || !found.partitions.iter().any(|it| is_cut(&it.topic))
            {
                continue;
            }
            if request.settles {
                let fence = |fresh_producer_id| {
                    TransactionRequest::InitProducerId(InitProducerId {
                        transactional_id: id.clone(),
                        timeout_ms: found.timeout_ms,
                        is_two_phase_commit: false,
                        keeps_prepared: false,
                        expected: None,
                        fresh_producer_id,
                        server_version: transactions.version(),
                    })
                };
                match transactions.call_with_producer_id(&id, fence).await {
                    // This error means that the abort has begun.
                    Ok(TransactionReply::InitProducerId(
                        Ok(_) | Err(TransactionError::ConcurrentTransactions),
                    )) => {}
                    other => return Err(other),
                }
            }
            response.open_transactions.push(id);
        }
        Ok(response)
    }
}

/// `None` if a partition has no leader.
fn coordinators(image: &MetadataImage) -> Option<Vec<(NodeId, LeaderEpoch)>> {
    let shards = image.topics.by_name(STATE_TOPIC).into_iter().flat_map(|topic| topic.partitions.values());
    shards.map(|shard| Some((shard.leader?, shard.leader_epoch))).collect()
}
