//! ListOffsets (key 2), versions 1–11: the offset at a timestamp, or a named one.
//!
//! v2 (KIP-98) isolation; v4 (KIP-320) leader epochs; v6 flexible; v7 (KIP-734) −3; v8 (KIP-405) −4; v9 (KIP-1005) −5;
//! v10 (KIP-1075) timeout; v11 (KIP-1023) −6. Broker listeners. Needs DESCRIBE on the topic.
//!
//! Timestamps: −1 the end (by isolation), −2 the start, −3 the record with the largest timestamp, −4 the start on local disk, −5
//! and −6 the last offset in remote storage and the one after it. Nothing at or beyond the high watermark (read_committed: the last stable
//! offset) is returned. A partition listed twice is INVALID_REQUEST; a named timestamp that the version does not know is
//! UNSUPPORTED_VERSION. Only the leader answers, except to debugging tools (replica
//! −2).
//!
//! A search by time or for the largest timestamp also looks in remote storage, for as long as the request or
//! `remote.list.offsets.request.timeout.ms` allows: then REQUEST_TIMED_OUT.
//!
//! Other brokers, which need CLUSTER_ACTION for it, may also ask when records were written ([`record_times`]).

use std::cell::LazyCell;
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use broker::partition::{FoundOffset, Isolation, OffsetQuery, OffsetsRequest, Partition, ReadFrom};
use broker::tiered_storage::{ColdReads, TieredStorage};
use broker::{Partitions, TopicKey, record_times};
use net::{Answer, Request};
use protocol::messages::list_offsets_request::{ListOffsetsPartition, ListOffsetsRequest};
use protocol::messages::list_offsets_response::{
    ListOffsetsPartitionResponse, ListOffsetsResponse, ListOffsetsTopicResponse,
};
use types::{ErrorCode, LeaderEpoch, Offset, PartitionIndex};

use crate::authorizer::{Authorizer, Operation, Resource};
use crate::broker::common::doubled;
use crate::broker::common::errors;
use crate::exchange::{self, Handled};

/// Answers at once, unless a log has to be searched: that may wait for a disk, which is not this thread's to do.
pub(crate) fn handle(
    partitions: &Partitions,
    tier: Option<&Arc<TieredStorage>>,
    authorizer: &Authorizer,
    request: &Request,
) -> Handled {
    let body: ListOffsetsRequest = exchange::decode(request)?;
    let version = request.header.api_version;
    let from = match body.replica_id {
        DEBUGGING_REPLICA => ReadFrom::AnyReplica,
        _ => ReadFrom::Leader,
    };
    let isolation = match (body.replica_id, body.isolation_level) {
        (replica, _) if replica >= 0 || replica == DEBUGGING_REPLICA => Isolation::LogEnd,
        (_, 1) => Isolation::ReadCommitted,
        _ => Isolation::ReadUncommitted,
    };
    let topics = doubled::merge(
        body.topics,
        |topic| topic.name.clone(),
        |topic, later| topic.partitions.extend(later.partitions),
    );
    let is_broker = LazyCell::new(|| {
        authorizer.would_allow(&request.connection, Operation::ClusterAction, Resource::Cluster)
    });
    let mut call = Call { version, response: ListOffsetsResponse::default(), searches: Vec::new() };
    for topic in topics.iter().filter(|topic| !topic.partitions.is_empty()) {
        let is_allowed = authorizer.allows(request, Operation::Describe, Resource::Topic(&topic.name));
        let doubled = doubled_partitions(&topic.partitions);
        let name = topic.name.clone();
        call.response.topics.push(ListOffsetsTopicResponse { name, ..Default::default() });
        // A partition that was requested twice is answered once.
        let mut answered = BTreeSet::new();
        for asked in topic.partitions.iter().filter(|asked| answered.insert(asked.partition_index)) {
            let search = if !is_allowed {
                Err(ErrorCode::TopicAuthorizationFailed)
            } else if doubled.contains(&asked.partition_index) {
                Err(ErrorCode::InvalidRequest)
            } else {
                search(partitions, &topic.name, asked, (isolation, from), version)
            };
            let search = search.map(|mut search| {
                search.times_of.retain(|_| *is_broker);
                search
            });
            call.add(asked.partition_index, search);
        }
    }
    if call.searches.is_empty() {
        return exchange::answer(&request.header, &call.response);
    }
    let (blocking, header) = (partitions.blocking(), request.header.clone());
    let timeout = u64::try_from(body.timeout_ms).ok().filter(|ms| *ms > 0).map(Duration::from_millis);
    let tier = tier.cloned();
    Ok(Answer::Later(Box::pin(async move {
        if let Some(tier) = &tier {
            let fills: Vec<_> = call
                .searches
                .iter()
                .map(|(_, it)| tier.shared.fill_for_search(&it.partition, it.request.query))
                .collect();
            _ = tokio::time::timeout(
                timeout.unwrap_or(tier.config().list_offsets_timeout),
                futures_util::future::join_all(fills),
            )
            .await;
        }
        let for_times = tier.clone();
        let mut call = blocking.run(move || call.searched(for_times.as_deref())).await;
        if let Some(tier) = tier {
            call.search_tier(&tier, timeout).await;
        }
        exchange::respond(&header, &call.response, Vec::new()).unwrap_or_else(|error| {
            tracing::error!(code = "program-error", %error, "a ListOffsets response could not be encoded");
            net::Response::default()
        })
    })))
}

/// The request's answer as it grows.
struct Call {
    version: i16,
    response: ListOffsetsResponse,
    /// What has to be searched for, and for what place in the response: topic and partition.
    searches: Vec<((usize, usize), Search)>,
}

/// One partition's question.
struct Search {
    partition: Arc<Partition>,
    request: OffsetsRequest,
    /// Another broker wants to know when the records at these offsets were written.
    times_of: Vec<Offset>,
}

impl Search {
    /// Whether the answer may have to wait for a disk.
    fn reads_the_log(&self) -> bool {
        matches!(self.request.query, OffsetQuery::AtOrAfter(_) | OffsetQuery::MaxTimestamp)
            || !self.times_of.is_empty()
    }
}

impl Call {
    /// Adds a partition of the topic that came last.
    fn add(&mut self, partition_index: i32, search: Result<Search, ErrorCode>) {
        let topic = self.response.topics.len() - 1;
        let partitions = &mut self.response.topics[topic].partitions;
        let place = (topic, partitions.len());
        partitions.push(ListOffsetsPartitionResponse {
            partition_index,
            timestamp: -1,
            offset: -1,
            leader_epoch: -1,
            ..Default::default()
        });
        match search {
            Err(error) => partitions[place.1].error_code = error.code(),
            Ok(search) if search.reads_the_log() => self.searches.push((place, search)),
            Ok(search) => self.answer(place, &search, None),
        }
    }

    fn answer(&mut self, (topic, partition): (usize, usize), search: &Search, tier: Option<&TieredStorage>) {
        let response = &mut self.response.topics[topic].partitions[partition];
        match search.partition.find_offset(&search.request) {
            Ok(Some(found)) => {
                set(response, Some(found), self.version);
                let times_ms =
                    search.times_of.iter().map(|offset| search.partition.written_ms(*offset, tier));
                response.unknown_tagged_fields = record_times::answer(times_ms);
            }
            Ok(None) => {}
            Err(error) => response.error_code = errors::list_offsets_error(&error, self.version).code(),
        }
    }

    /// With the answers of the local logs. May wait for a disk.
    fn searched(mut self, tier: Option<&TieredStorage>) -> Self {
        let searches = std::mem::take(&mut self.searches);
        searches.iter().for_each(|(place, search)| self.answer(*place, search, tier));
        Self { searches, ..self }
    }

    /// What remote storage has comes before what a local log has.
    async fn search_tier(&mut self, tier: &TieredStorage, timeout: Option<Duration>) {
        let of_tier = |((topic, index), search): &((usize, usize), Search)| {
            let timestamp_ms = match search.request.query {
                OffsetQuery::AtOrAfter(timestamp_ms) => timestamp_ms,
                OffsetQuery::MaxTimestamp => ColdReads::MAX_TIMESTAMP,
                _ => return None,
            };
            let offsets = search.partition.log().offsets();
            let is_searched = self.response.topics[*topic].partitions[*index].error_code == 0;
            let visible_end = search.partition.visible_end(search.request.isolation);
            (is_searched && offsets.log_start < offsets.local_start)
                .then(|| ((*topic, *index, visible_end), (search.partition.clone(), timestamp_ms)))
        };
        let (places, searches): (Vec<_>, Vec<_>) = self.searches.iter().filter_map(of_tier).unzip();
        for ((topic, index, visible_end), found) in
            places.into_iter().zip(tier.cold.find_by_time(searches, timeout).await)
        {
            let response = &mut self.response.topics[topic].partitions[index];
            match found {
                Ok(None) => {}
                Ok(Some(found)) => {
                    set(response, Some(found).filter(|found| found.offset < visible_end), self.version)
                }
                Err(error) => {
                    set(response, None, self.version);
                    response.error_code = errors::tier_error(&error).code();
                }
            }
        }
    }
}

fn set(response: &mut ListOffsetsPartitionResponse, found: Option<FoundOffset>, version: i16) {
    (response.timestamp, response.offset) =
        found.map_or((-1, -1), |found| (found.timestamp_ms, found.offset.0));
    response.leader_epoch =
        found.and_then(|found| found.leader_epoch).filter(|_| version >= 4).map_or(-1, |epoch| epoch.0);
}

/// The `replica_id` of tools that read a log without being a consumer.
const DEBUGGING_REPLICA: i32 = -2;

fn search(
    partitions: &Partitions,
    topic: &str,
    asked: &ListOffsetsPartition,
    (isolation, from): (Isolation, ReadFrom),
    version: i16,
) -> Result<Search, ErrorCode> {
    let query = offset_query(asked.timestamp, version)?;
    let key = TopicKey::Name(topic.into());
    let partition = partitions
        .find(&key, PartitionIndex(asked.partition_index))
        .map_err(|error| errors::lookup_error(&error))?;
    // Only −1 means that there is no epoch. Other negative epochs are older than every epoch.
    let known_epoch = (asked.current_leader_epoch != -1).then_some(LeaderEpoch(asked.current_leader_epoch));
    let request = OffsetsRequest { query, isolation, from, known_epoch };
    Ok(Search { partition, request, times_of: record_times::asked(&asked.unknown_tagged_fields) })
}

fn offset_query(timestamp: i64, version: i16) -> Result<OffsetQuery, ErrorCode> {
    let query = OffsetQuery::from_timestamp(timestamp).ok_or(ErrorCode::UnsupportedVersion)?;
    let since = match query {
        OffsetQuery::MaxTimestamp => 7,
        OffsetQuery::EarliestLocal => 8,
        OffsetQuery::LatestTiered => 9,
        OffsetQuery::EarliestPendingUpload => 11,
        OffsetQuery::Latest | OffsetQuery::Earliest | OffsetQuery::AtOrAfter(_) => 1,
    };
    if version >= since { Ok(query) } else { Err(ErrorCode::UnsupportedVersion) }
}

fn doubled_partitions(asked: &[ListOffsetsPartition]) -> BTreeSet<i32> {
    let mut seen = BTreeSet::new();
    let indices = asked.iter().map(|partition| partition.partition_index);
    indices.filter(|index| !seen.insert(*index)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn named_timestamps_are_known_from_their_version_on() {
        assert_eq!(offset_query(-3, 6), Err(ErrorCode::UnsupportedVersion));
        assert_eq!(offset_query(-3, 7), Ok(OffsetQuery::MaxTimestamp));
        assert_eq!(offset_query(-6, 10), Err(ErrorCode::UnsupportedVersion));
        assert_eq!(offset_query(-7, 11), Err(ErrorCode::UnsupportedVersion));
        assert_eq!(offset_query(0, 1), Ok(OffsetQuery::AtOrAfter(0)));
    }
}
