//! The steps of ShareAcknowledge and ShareFetch, in order. They begin after the request was checked against its share session.
//!
//! 1. The acknowledgements are applied, before the call returns.
//! 2. If the request closes the session, the records that the member still holds are released, also before the call returns.
//! 3. The returned future waits until the acknowledgements are durable. ShareAcknowledge ends here.
//! 4. Records are read and locked. This step follows step 3 so that the lock timeouts start as late as possible, and so that acknowledged
//!    records no longer count against the limit on records in flight.
//! 5. If the records are not sent because the client has exceeded its quota, the records are unlocked again.
//!
//! If the client disconnects, the future is dropped. Steps 1 and 2 stay in effect.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::BoxFuture;
use share_coordinator::partition::Acknowledgement;
use share_coordinator::sessions::ShareMember;
use types::TopicIdPartition;

use super::ShareGroups;
use super::fetch::{ShareFetch, ShareFetchError, ShareRead};
use super::sessions::AcknowledgeFailure;
use crate::FetchDecision;
use crate::diskless::ClientZone;

/// The acknowledgements of a ShareAcknowledge or ShareFetch request.
#[derive(Clone, Debug)]
pub struct ShareAcknowledge {
    /// The member that has sent the request.
    pub member: ShareMember,
    /// The acknowledgements of each partition, in the order of their offsets.
    pub partitions: Vec<(TopicIdPartition, Vec<Acknowledgement>)>,
    /// Whether the request closes the member's share session.
    pub closes_session: bool,
    /// Where the member is, for diskless partitions.
    pub zone: Option<ClientZone>,
}

/// For each partition of a [`ShareAcknowledge`], whether the partition's acknowledgements are durable.
pub type AcknowledgeResults = Vec<(TopicIdPartition, Result<(), AcknowledgeFailure>)>;

/// A callback that charges the number of fetched bytes to the client's quota, and decides whether the records are sent. Its second
/// argument says whether they may be withheld.
pub type ChargeQuota = Box<dyn FnOnce(usize, bool) -> FetchDecision + Send>;

/// The result of a ShareFetch request.
#[derive(Debug)]
pub struct ShareFetchOutcome {
    /// The results of the acknowledgements.
    pub acknowledged: AcknowledgeResults,
    /// The records to send, or the error, for each partition. Partitions with neither records nor an error are omitted.
    pub fetched: Vec<(TopicIdPartition, Result<ShareRead, ShareFetchError>)>,
    /// How long the quota makes the client wait before its next request.
    pub throttle_time: Duration,
}

impl ShareGroups {
    /// ShareAcknowledge: applies the acknowledgements before returning. The returned future waits until the acknowledgements are durable.
    pub fn acknowledge(&self, request: &ShareAcknowledge) -> BoxFuture<'static, AcknowledgeResults> {
        let (mut applied, mut of_leaders) = (Vec::new(), BTreeMap::<_, Vec<_>>::new());
        for partition @ (id, acknowledgements) in &request.partitions {
            match request.zone.as_ref().and_then(|zone| zone.leader_of(*id)) {
                Some(leader) => of_leaders.entry(leader).or_default().push(partition),
                None => {
                    applied.push((*id, self.acknowledge_partition(&request.member, *id, acknowledgements)))
                }
            }
        }
        let passed_on: Vec<_> = of_leaders
            .iter()
            .map(|(leader, all)| self.acknowledge_at(*leader, &request.member, all))
            .collect();
        if request.closes_session {
            self.close_session(&request.member);
        }
        Box::pin(async move {
            let mut results = Vec::new();
            for (id, durable) in applied {
                results.push((id, durable.await));
            }
            for answered in passed_on {
                results.extend(answered.await);
            }
            results
        })
    }

    /// Locks the records that are available now, for a member to which another broker sends them.
    pub fn lock(
        self: &Arc<Self>,
        fetch: ShareFetch,
    ) -> BoxFuture<'static, Vec<(TopicIdPartition, Result<ShareRead, ShareFetchError>)>> {
        Box::pin(self.clone().fetch(fetch))
    }

    /// ShareFetch: applies the acknowledgements before returning. The returned future waits until the acknowledgements are durable, and
    /// then fetches records. `charge_quota` is called even if no records were fetched.
    pub fn acknowledge_and_fetch(
        self: &Arc<Self>,
        acknowledge: &ShareAcknowledge,
        fetch: ShareFetch,
        charge_quota: ChargeQuota,
    ) -> BoxFuture<'static, ShareFetchOutcome> {
        let durable = self.acknowledge(acknowledge);
        let service = self.clone();
        let zone = acknowledge
            .zone
            .clone()
            .filter(|zone| fetch.partitions.iter().any(|partition| zone.stands_in(partition)));
        Box::pin(async move {
            let acknowledged = durable.await;
            let member = fetch.member.clone();
            let asks_for_records =
                !fetch.partitions.is_empty() && fetch.acquire.records_max > 0 && fetch.max_bytes > 0;
            let mut fetched = match zone {
                _ if !asks_for_records => Vec::new(),
                Some(zone) => service.clone().fetch_standing_in(fetch, zone).await,
                None => service.clone().fetch(fetch).await,
            };
            let reads = || fetched.iter().flat_map(|(_, result)| result);
            // Records that another broker has locked cannot be given back.
            let may_withhold = reads().all(|read| read.share_partition.is_some());
            let throttle_time =
                match charge_quota(reads().map(|read| read.records.length).sum(), may_withhold) {
                    FetchDecision::Send { wait } => {
                        reads().for_each(|read| service.note_sent(read));
                        wait
                    }
                    FetchDecision::Withhold { wait } => {
                        reads().for_each(|read| service.give_back(&member, read));
                        fetched.retain(|(_, result)| result.is_err());
                        wait
                    }
                };
            ShareFetchOutcome { acknowledged, fetched, throttle_time }
        })
    }
}
