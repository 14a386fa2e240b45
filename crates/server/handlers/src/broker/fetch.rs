//! Fetch (key 1), versions 4–18: reads record batches, for consumers and replicas.
//!
//! v4 (KIP-98) isolation; v5 log start offset; v7 (KIP-227) sessions; v9 (KIP-320) leader epoch; v11 (KIP-392) rack;
//! v12 (KIP-595) flexible, last fetched epoch, cluster id; v13 (KIP-516) topic ids; v15 (KIP-903) replica state; v16
//! (KIP-951) node endpoints; v17 (KIP-853) replica directory; v18 (KIP-1166) high watermark of the replica. Broker
//! listeners. Consumers need READ on the topic, replicas CLUSTER_ACTION.
//!
//! Errors of the whole answer: FETCH_SESSION_ID_NOT_FOUND, INVALID_FETCH_SESSION_EPOCH, FETCH_SESSION_TOPIC_ID_ERROR.
//! Per partition: UNKNOWN_TOPIC_ID, UNKNOWN_TOPIC_OR_PARTITION, INCONSISTENT_TOPIC_ID, NOT_LEADER_OR_FOLLOWER,
//! FENCED_LEADER_EPOCH, UNKNOWN_LEADER_EPOCH, OFFSET_OUT_OF_RANGE, TOPIC_AUTHORIZATION_FAILED, KAFKA_STORAGE_ERROR. An
//! error, or news of a diverging epoch, answers at once. The decisions are `broker::fetch`'s and `fetch_sessions`'.
//!
//! Below the local start of a tiered partition (KIP-405), a replica gets OFFSET_MOVED_TO_TIERED_STORAGE. A consumer waits for the download,
//! and at the end of its wait gets REPLICA_NOT_AVAILABLE if the list of remote segments cannot be read, or UNKNOWN_SERVER_ERROR if the store fails.
//!
//! Since v11 a follower answers consumers, up to the high watermark that it knows. With `replica.selector.class`, the leader sends
//! a consumer to the follower in its rack, at once and without records. For a diskless partition it does so without that setting.
//!
//! A replica reads up to the end of the log, and its fetch offset reports its position: see `broker::partition`. A replica that
//! the leader does not know yet receives UNKNOWN_LEADER_EPOCH, and one whose broker has restarted since receives
//! NOT_LEADER_OR_FOLLOWER.

mod admission;
mod answer;
mod bounds;
mod outcome;
mod session;
mod stand_in;

use std::sync::Arc;
use std::time::Duration;

use broker::delayed::FetchEntry;
use broker::diskless::{Diskless, ReaderMeter};
use broker::fetch::FetchService;
use broker::fetch_sessions::FetchContext;
use broker::partition::ReadFrom;
use broker::teams::TeamLimits;
use broker::{ClientQuotas, Partitions};
use net::{Answer, Request};
use protocol::messages::fetch_request::FetchRequest;
use tokio::time::Instant;
use types::NodeId;

use self::admission::{Refusal, admit, is_refused_unread};
use crate::authorizer::{Authorizer, Operation, Resource};
use crate::broker::common::consumer_quota::ConsumerQuota;
use crate::broker::common::peer;
use crate::broker::common::team_reads::TeamReads;
use crate::exchange::{self, Handled};

/// Partitions that are not read, and that a Fetch may name and still wait, and have a session. Both hold memory for each of
/// them, and their number is the client's alone: those that are here bound themselves.
const UNREAD_MAX: usize = 10_000;

/// Answers immediately if there is enough to read, else waits.
pub(crate) fn handle(
    partitions: &Arc<Partitions>,
    fetch: &Arc<FetchService>,
    (quotas, limits): (&Arc<ClientQuotas>, &Arc<TeamLimits>),
    diskless: Option<&Arc<Diskless>>,
    authorizer: &Authorizer,
    request: &Request,
) -> Handled {
    let started_at = quotas.is_limited().then(Instant::now);
    let mut body: FetchRequest = exchange::decode(request)?;
    let version = request.header.api_version;
    let replica = bounds::replica(&body, version);
    if replica.is_some() {
        request.connection.set_follower();
    }
    let mut bounds = bounds::bounds(fetch.max_bytes(), &body, version, replica);
    let rack = Some(std::mem::take(&mut body.rack_id)).filter(|rack| !rack.is_empty());
    let rack = rack.filter(|_| replica.is_none());
    let zone = diskless.filter(|_| replica.is_none()).and_then(|diskless| diskless.client_zone(request));
    if zone.is_some() {
        bounds.from = ReadFrom::AnyReplica;
    }
    let may_follow = replica.map(|_| authorizer.allows(request, Operation::ClusterAction, Resource::Cluster));
    let watching = (may_follow == Some(true)).then(|| fetch.watching(bounds.max_wait));
    let context = session::begin(partitions.metadata(), fetch, body, version, replica.is_some(), watching);
    let quota = ConsumerQuota::of(quotas, request).filter(|_| replica.is_none());
    let mut call = Call {
        follower: replica.map(|replica| replica.id),
        has_zone: zone.is_some(),
        meter: None,
        context,
        quota,
        team: replica.is_none().then(|| TeamReads::of(limits, request)),
        occupied: Duration::ZERO,
        refusals: Vec::new(),
        entries: Vec::new(),
    };
    let mut last = may_follow.map(|is_allowed| (Resource::Cluster, is_allowed));
    for partition in call.context.partitions() {
        let mut admitted = admit(partitions, authorizer, request, partition, replica.is_some(), &mut last);
        // A leader may have sent a consumer with a rack here.
        if let Some(zone) = zone.as_ref().filter(|_| rack.is_none()) {
            admitted = admitted.and_then(|entry| stand_in::admit(zone, entry));
        }
        match admitted {
            Ok(entry) => {
                call.entries.push(entry);
                call.refusals.push(None);
            }
            Err(refusal) => call.refusals.push(Some(refusal)),
        }
    }
    let of_team =
        call.team.as_ref().and_then(|it| it.bytes_max(call.entries.iter().map(|entry| &entry.partition)));
    if let Some(bytes_max) =
        call.quota.as_ref().and_then(ConsumerQuota::bytes_max).into_iter().chain(of_team).min()
    {
        bounds.max_bytes = bounds.max_bytes.min(bytes_max);
        bounds.min_bytes = bounds.min_bytes.min(bytes_max);
    }
    let changes = call.context.changes().cloned();
    let may_be_diskless = || changes.is_some() || call.entries.iter().any(|it| it.partition.is_diskless());
    if let Some(diskless) = diskless.filter(|_| may_be_diskless()) {
        call.meter = diskless.reader_meter(&request.connection, call.follower, rack.as_deref());
    }
    if let Some(rack) = rack {
        let (image, place) = (partitions.metadata().image(), (rack.as_str(), &*request.connection.listener));
        for entry in call.entries.iter_mut().filter(|it| fetch.has_selector() || it.partition.is_diskless()) {
            entry.nearest = entry.partition.nearest_follower(&image, place, entry.request.fetch_offset);
        }
    }
    if call.refusals.len() - call.entries.len() > UNREAD_MAX {
        bounds.max_wait = Duration::ZERO;
        fetch.sessions().decline(&mut call.context);
    }
    // Of the partitions that are refused here, those that Apache Kafka does not read answer no earlier than the others.
    let is_refused_read = |(error, _): &Refusal| !is_refused_unread(*error);
    if (call.entries.is_empty() && changes.is_none()) || call.refusals.iter().flatten().any(is_refused_read) {
        bounds.max_wait = Duration::ZERO;
    }
    let seen = fetch.read_now(&call.entries, &bounds);
    let header = request.header.clone();
    let listener = request.connection.listener.clone();
    call.occupied = started_at.map_or(Duration::ZERO, |started_at| started_at.elapsed());
    let is_in_doubt = call.has_zone
        && call.entries.iter().zip(seen.iter().flatten()).any(|(entry, it)| stand_in::is_ahead(entry, it));
    match seen {
        Some(results) if FetchService::is_answer(&results, &bounds) && !is_in_doubt => {
            let entries = std::mem::take(&mut call.entries);
            let response =
                call.respond(partitions.metadata(), fetch, &header, &listener, (&entries, results));
            Ok(match call.team {
                Some(team) => team.answer(response),
                None => Answer::Now(response),
            })
        }
        seen if let Some(changes) = changes => {
            let (partitions, fetch) = (partitions.clone(), fetch.clone());
            Ok(Answer::Later(Box::pin(async move {
                let read = (std::mem::take(&mut call.entries), seen);
                let widen = |entries: &mut _| call.widen(&partitions, &fetch, entries);
                let (entries, results) = fetch.read_changes(read, bounds, &changes, widen).await;
                call.respond(partitions.metadata(), &fetch, &header, &listener, (&entries, results))
            })))
        }
        seen => {
            let client = peer::waiting_client(request);
            let diskless = diskless.filter(|_| call.has_zone).cloned();
            let (metadata, fetch) = (partitions.metadata().clone(), fetch.clone());
            Ok(Answer::Later(Box::pin(async move {
                let entries = std::mem::take(&mut call.entries);
                let (entries, mut results) = fetch.clone().read_later(entries, bounds, seen, client).await;
                if let Some(diskless) = diskless {
                    Box::pin(stand_in::confirm(&diskless, &entries, &mut results)).await;
                }
                let response = call.respond(&metadata, &fetch, &header, &listener, (&entries, results));
                match call.team.take() {
                    Some(team) => team.held(response).await,
                    None => response,
                }
            })))
        }
    }
}

/// One fetch on its way to an answer.
struct Call {
    /// `None` for a consumer. Replicas know the leader's endpoint from the metadata, and receive only its id.
    follower: Option<NodeId>,
    /// Such a consumer is not told the leader: it asks for metadata, which may name a follower.
    has_zone: bool,
    meter: Option<ReaderMeter>,
    context: FetchContext,
    /// That of a consumer, if there are quotas.
    quota: Option<ConsumerQuota>,
    /// `None` for a replica.
    team: Option<TeamReads>,
    /// How long it has occupied a thread before its answer was known.
    occupied: Duration,
    /// For each partition of the context: why it is not read; those without are the entries, in order.
    refusals: Vec<Option<Refusal>>,
    entries: Vec<FetchEntry>,
}

impl Call {
    /// Adds the partitions of a follower that have changed. Returns false if one is refused, which is answered at once.
    fn widen(
        &mut self,
        partitions: &Partitions,
        fetch: &FetchService,
        entries: &mut Vec<FetchEntry>,
    ) -> bool {
        let known = self.refusals.len();
        for partition in fetch.sessions().widen(&mut self.context) {
            self.refusals.push(admission::find(partitions, partition).map(|entry| entries.push(entry)).err());
        }
        self.refusals[known..].iter().all(Option::is_none)
    }
}
