//! Requests that only a leader can answer, at a follower that the client takes for the leader of a diskless partition.
//!
//! The request is served as usual. If this broker acts for the leader, the leader's answer replaces NOT_LEADER_OR_FOLLOWER.

use std::collections::BTreeMap;
use std::sync::Arc;

use broker::diskless::{ClientZone, Diskless};
use bytes::Bytes;
use futures_util::future::join_all;
use net::{Answer, Request, Response};
use protocol::frame::decode_response_header;
use protocol::messages::{
    delete_records_response, describe_producers_response, list_offsets_response,
    offset_for_leader_epoch_response, write_txn_markers_response,
};
use protocol::{Message, Reader, api};
use types::{ErrorCode, NodeId, PartitionIndex};

use crate::exchange;

/// A response with a result for each partition.
trait ByPartition: Message {
    type Result;

    /// Each result with its topic, partition and error code. All brokers list them in the same order.
    fn results(&mut self) -> Vec<(&str, i32, i16, &mut Self::Result)>;
}

macro_rules! by_partition {
    ($module:ident, $response:ident, $result:ident, $name:ident, $index:ident, |$it:ident| $topics:expr) => {
        impl ByPartition for $module::$response {
            type Result = $module::$result;

            fn results(&mut self) -> Vec<(&str, i32, i16, &mut Self::Result)> {
                let ($it, mut results) = (self, Vec::new());
                for topic in $topics {
                    for result in &mut topic.partitions {
                        results.push((&*topic.$name, result.$index, result.error_code, result));
                    }
                }
                results
            }
        }
    };
}

by_partition! { list_offsets_response, ListOffsetsResponse, ListOffsetsPartitionResponse, name, partition_index, |it| &mut it.topics }
by_partition! { offset_for_leader_epoch_response, OffsetForLeaderEpochResponse, EpochEndOffset, topic, partition, |it| &mut it.topics }
by_partition! { delete_records_response, DeleteRecordsResponse, DeleteRecordsPartitionResult, name, partition_index, |it| &mut it.topics }
by_partition! { describe_producers_response, DescribeProducersResponse, PartitionResponse, name, partition_index, |it| &mut it.topics }
by_partition! {
    write_txn_markers_response, WriteTxnMarkersResponse, WritableTxnMarkerPartitionResult, name, partition_index,
    |it| it.markers.iter_mut().flat_map(|marker| &mut marker.topics)
}

/// Replaces the refusals in a response with the answers that leaders have given. Adds the leaders without an answer to the map.
type Merge = fn(&Request, &ClientZone, Bytes, &mut BTreeMap<NodeId, Bytes>) -> Option<Response>;

fn merge_of(key: i16) -> Option<Merge> {
    Some(match key {
        api::LIST_OFFSETS => merge::<list_offsets_response::ListOffsetsResponse>,
        api::OFFSET_FOR_LEADER_EPOCH => {
            merge::<offset_for_leader_epoch_response::OffsetForLeaderEpochResponse>
        }
        api::DELETE_RECORDS => merge::<delete_records_response::DeleteRecordsResponse>,
        api::DESCRIBE_PRODUCERS => merge::<describe_producers_response::DescribeProducersResponse>,
        api::WRITE_TXN_MARKERS => merge::<write_txn_markers_response::WriteTxnMarkersResponse>,
        _ => return None,
    })
}

pub(crate) fn is_relayed(key: i16) -> bool {
    merge_of(key).is_some()
}

/// This broker's `answer` to a request, completed with those of the leaders.
pub(crate) fn completed(diskless: &Arc<Diskless>, request: Request, answer: Answer) -> Answer {
    let Some((merge, zone)) =
        merge_of(request.header.api_key).and_then(|merge| Some((merge, diskless.client_zone(&request)?)))
    else {
        return answer;
    };
    let own: net::Waiting = match answer {
        Answer::Now(response) => Box::pin(std::future::ready(response)),
        Answer::Later(response) => response,
        other => return other,
    };
    let diskless = diskless.clone();
    Answer::Later(Box::pin(async move {
        let (own, mut answers) = (own.await.into_bytes().unwrap_or_default(), BTreeMap::new());
        merge(&request, &zone, own.clone(), &mut answers);
        let relayed = join_all(answers.keys().map(|leader| diskless.relay(*leader, &request))).await;
        // Without the leader's answer the refusal stays, and the client asks again.
        answers.values_mut().zip(relayed).for_each(|(answer, relayed)| *answer = relayed.unwrap_or_default());
        merge(&request, &zone, own.clone(), &mut answers).unwrap_or_else(|| own.into())
    }))
}

fn merge<M: ByPartition>(
    request: &Request,
    zone: &ClientZone,
    own: Bytes,
    answers: &mut BTreeMap<NodeId, Bytes>,
) -> Option<Response> {
    let decode = |bytes| {
        let mut reader = Reader::new(bytes);
        decode_response_header(&mut reader, request.header.api_key, request.header.api_version).ok()?;
        M::decode(&mut reader, request.header.api_version).ok()
    };
    let mut response = decode(own)?;
    let mut results = response.results();
    let refused = ErrorCode::NotLeaderOrFollower.code();
    let leaders: Vec<_> = results
        .iter()
        .map(|(topic, index, code, _)| {
            zone.leader_behind(topic, PartitionIndex(*index)).filter(|_| *code == refused)
        })
        .collect();
    leaders.iter().flatten().for_each(|leader| _ = answers.entry(*leader).or_default());
    for (leader, answer) in answers {
        let Some(mut answer) = decode(answer.clone()) else { continue };
        for ((own, behind), theirs) in results.iter_mut().zip(&leaders).zip(answer.results()) {
            if *behind == Some(*leader) && (own.0, own.1) == (theirs.0, theirs.1) {
                std::mem::swap(own.3, theirs.3);
            }
        }
    }
    exchange::respond(&request.header, &response, Vec::new()).ok()
}
