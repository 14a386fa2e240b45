//! ShareFetch (key 78), versions 1–2: a member of a share group gets locked records, and acknowledges earlier records (KIP-932).
//!
//! v2 adds the mode `record_limit` (KIP-1206), and renews locks in a request that fetches nothing (KIP-1222). Broker listeners. Needs READ
//! on the group and on each topic. The answer waits until the share coordinator has written the acknowledgements, and then for records.
//! `ShareGroups::acknowledge_and_fetch` decides the order of these steps.
//!
//! Errors of the whole request: UNSUPPORTED_VERSION (where `share.version` is 0), INVALID_REQUEST, SHARE_SESSION_NOT_FOUND,
//! INVALID_SHARE_SESSION_EPOCH, SHARE_SESSION_LIMIT_REACHED, GROUP_AUTHORIZATION_FAILED. Errors of each partition: UNKNOWN_TOPIC_ID,
//! UNKNOWN_TOPIC_OR_PARTITION, NOT_LEADER_OR_FOLLOWER, KAFKA_STORAGE_ERROR, TOPIC_AUTHORIZATION_FAILED; UNKNOWN_SERVER_ERROR if the group
//! has no state for the partition. Acknowledgements have the same errors as in ShareAcknowledge.

mod answer;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use broker::share_groups::{ChargeQuota, ShareFetch};
use broker::teams::TeamLimits;
use broker::{ClientQuotas, FetchDecision, TopicKey};
use net::Answer;
use protocol::messages::share_fetch_request::ShareFetchRequest;
use protocol::messages::share_fetch_response::ShareFetchResponse;
use share_coordinator::partition::AcquireRequest;
use share_coordinator::sessions::{OPEN_EPOCH, SessionError, ShareMember};
use types::{PartitionIndex, TopicIdPartition};

use self::answer::Outcomes;
use crate::broker::common::consumer_quota::ConsumerQuota;
use crate::broker::common::share_members::{Batch, Refusal, ShareCall, invalid, merge_results};
use crate::broker::common::team_reads::TeamReads;
use crate::broker::common::{errors, shard_replies};
use crate::exchange::{self, Handled};

const BATCH_OPTIMIZED: i8 = 0;
const RECORD_LIMIT: i8 = 1;

/// Validates and authorizes the request, passes the request to the service, and builds the response.
pub(crate) fn handle(call: ShareCall<'_>, quotas: &Arc<ClientQuotas>, limits: &Arc<TeamLimits>) -> Handled {
    let ShareCall { share_groups, request, .. } = call;
    let mut body: ShareFetchRequest = exchange::decode(request)?;
    let (named, batches) = take_partitions(&mut body);
    let member = call.member(body.group_id.take(), body.member_id.take());
    let member = match member.and_then(|member| validate(&body, !batches.is_empty()).map(|()| member)) {
        Ok(member) => member,
        Err(refusal) => return exchange::answer(&request.header, &refused(refusal)),
    };
    let max_wait = Duration::from_millis(u64::try_from(body.max_wait_ms).unwrap_or(0));
    let session = (body.share_session_epoch, &request.connection);
    let in_session = match share_groups.continue_fetching(&member, session, &named, &forgotten(&body)) {
        Ok(_) if body.is_renew_ack => Vec::new(),
        Ok(in_session) => in_session,
        Err(error) => {
            // The refusal for too many sessions is delayed, because a client repeats its request at once.
            let wait = if error == SessionError::LimitReached { max_wait } else { Duration::ZERO };
            return shard_replies::answer_later(&request.header, async move {
                tokio::time::sleep(wait).await;
                refused((errors::session_error(&error), Some(error.to_string())))
            });
        }
    };
    let (acknowledge, refused_acknowledgements) =
        call.admit_acknowledgements(member.clone(), body.share_session_epoch, batches, body.is_renew_ack);
    let quota = ConsumerQuota::of(quotas, request).map(Arc::new);
    let mut outcomes = Outcomes::new(share_groups.lock_duration_ms(&member.group_id));
    let mut fetch = to_fetch(&body, member, max_wait, quota.as_deref().and_then(ConsumerQuota::bytes_max));
    for id in in_session {
        let find = || {
            call.partitions
                .find(&TopicKey::Id(id.topic_id), id.partition)
                .map_err(|error| (errors::lookup_error(&error), None))
        };
        match call.admit(id).and_then(|()| find()) {
            Ok(partition) => fetch.partitions.push(partition),
            Err(refusal) => outcomes.refused(id, refusal),
        }
    }
    let (mut team, partitions) = (TeamReads::of(limits, request), Arc::clone(call.partitions));
    if let Some(bytes_max) = team.bytes_max(fetch.partitions.iter()) {
        (fetch.max_bytes, fetch.min_bytes) = (fetch.max_bytes.min(bytes_max), fetch.min_bytes.min(bytes_max));
    }
    let served = share_groups.acknowledge_and_fetch(&acknowledge, fetch, charge(quota.clone()));
    let metadata = call.partitions.metadata().clone();
    let header = request.header.clone();
    let listener = request.connection.listener.clone();
    Ok(Answer::Later(Box::pin(async move {
        let served = served.await;
        outcomes.acknowledged(merge_results(refused_acknowledgements, served.acknowledged));
        let sent = served
            .fetched
            .iter()
            .filter_map(|(id, read)| Some((partitions.get(id)?, read.as_ref().ok()?.records.length)));
        team.note_sent(Vec::from_iter(sent).iter().map(|(partition, bytes)| (&**partition, *bytes)));
        for (id, result) in served.fetched {
            match result {
                Ok(read) => outcomes.read(id, read),
                Err(error) => {
                    outcomes.refused(id, (errors::share_fetch_error(&error), Some(error.to_string())))
                }
            }
        }
        let response = outcomes.into_response(&header, &metadata, &listener, acknowledge.zone.as_ref());
        let response = team.held(response).await;
        match quota {
            Some(quota) => quota.delayed(response, served.throttle_time, Duration::ZERO),
            None => response,
        }
    })))
}

/// Without a quota, the records are always sent, and the client does not wait.
fn charge(quota: Option<Arc<ConsumerQuota>>) -> ChargeQuota {
    Box::new(move |bytes, may_withhold| match quota {
        None => FetchDecision::Send { wait: Duration::ZERO },
        Some(quota) if may_withhold => quota.record(bytes),
        Some(quota) => quota.record_sent(bytes),
    })
}

/// Takes the partitions out of the request. Returns all named partitions, and the acknowledgement batches by partition.
fn take_partitions(
    body: &mut ShareFetchRequest,
) -> (Vec<TopicIdPartition>, BTreeMap<TopicIdPartition, Vec<Batch>>) {
    let mut named = Vec::new();
    let mut batches = BTreeMap::<_, Vec<_>>::new();
    for topic in std::mem::take(&mut body.topics) {
        for partition in topic.partitions {
            let id = TopicIdPartition {
                topic_id: topic.topic_id,
                partition: PartitionIndex(partition.partition_index),
            };
            named.push(id);
            for batch in partition.acknowledgement_batches {
                batches.entry(id).or_default().push((
                    batch.first_offset,
                    batch.last_offset,
                    batch.acknowledge_types,
                ));
            }
        }
    }
    (named, batches)
}

fn forgotten(body: &ShareFetchRequest) -> Vec<TopicIdPartition> {
    let topics = body.forgotten_topics_data.iter();
    topics
        .flat_map(|topic| {
            topic
                .partitions
                .iter()
                .map(|index| TopicIdPartition { topic_id: topic.topic_id, partition: PartitionIndex(*index) })
        })
        .collect()
}

fn validate(body: &ShareFetchRequest, has_acknowledgements: bool) -> Result<(), Refusal> {
    if body.is_renew_ack && [body.max_bytes, body.min_bytes, body.max_records, body.max_wait_ms] != [0; 4] {
        Err(invalid("a request that renews locks cannot fetch"))
    } else if body.share_session_epoch == OPEN_EPOCH && has_acknowledgements {
        Err(invalid("a request that opens a session cannot acknowledge"))
    } else if !matches!(body.share_acquire_mode, BATCH_OPTIMIZED | RECORD_LIMIT) {
        Err(invalid("the acquire mode is not known"))
    } else {
        Ok(())
    }
}

/// The fetch with the limits of the request and of the quota. The caller adds the partitions.
fn to_fetch(
    body: &ShareFetchRequest,
    member: ShareMember,
    max_wait: Duration,
    quota_bytes: Option<usize>,
) -> ShareFetch {
    let bytes = |bytes: i32| usize::try_from(bytes).unwrap_or(0);
    let max_bytes = bytes(body.max_bytes).min(quota_bytes.unwrap_or(usize::MAX).max(1));
    let acquire = AcquireRequest {
        member: member.member_id.clone(),
        records_max: body.max_records.into(),
        batch_records: body.batch_size.into(),
        is_exact: body.share_acquire_mode == RECORD_LIMIT,
    };
    ShareFetch {
        member,
        partitions: Vec::new(),
        acquire,
        max_bytes,
        min_bytes: bytes(body.min_bytes).min(max_bytes),
        max_wait,
    }
}

fn refused((error, error_message): Refusal) -> ShareFetchResponse {
    ShareFetchResponse { error_code: error.code(), error_message, ..Default::default() }
}
