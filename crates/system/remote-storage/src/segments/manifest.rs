//! The object `.rsm-manifest` of Aiven's plug-in, whose parser takes no other fields than these.

use std::collections::BTreeMap;
use std::ops::Range;

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use tiering::{Cleaned, RemoteSegment, SegmentId};
use types::{LeaderEpoch, NodeId, Offset};

use super::Index;
use super::chunks::ChunkIndex;

#[derive(Debug, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(super) struct Manifest {
    pub(super) version: Version,
    pub(super) chunk_index: ChunkIndex,
    pub(super) segment_indexes: SegmentIndexes,
    pub(super) compression: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) encryption: Option<Encryption>,
    /// From it, a restore makes the ledger again.
    #[serde(default)]
    pub(super) remote_log_segment_metadata: Value,
}

#[derive(Debug, Serialize, Deserialize)]
pub(super) enum Version {
    #[serde(rename = "1")]
    First,
}

/// The places of the indexes in their object.
#[derive(Debug, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(super) struct SegmentIndexes {
    offset: Place,
    timestamp: Place,
    producer_snapshot: Place,
    leader_epoch: Place,
    transaction: Option<Place>,
}

#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct Place {
    position: u32,
    size: u32,
}

#[derive(Debug, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(super) struct Encryption {
    /// See [`super::keyring::Keyring::encrypt`].
    pub(super) data_key: String,
    /// In Base64.
    pub(super) aad: String,
}

impl SegmentIndexes {
    pub(super) fn new(places: &BTreeMap<Index, Range<usize>>) -> Self {
        let place =
            |index| places.get(&index).map(|it| Place { position: it.start as u32, size: it.len() as u32 });
        Self {
            offset: place(Index::Offsets).unwrap_or_default(),
            timestamp: place(Index::Times).unwrap_or_default(),
            producer_snapshot: place(Index::Producers).unwrap_or_default(),
            leader_epoch: place(Index::Epochs).unwrap_or_default(),
            transaction: place(Index::Transactions),
        }
    }

    fn places(&self) -> [Option<Place>; 5] {
        let Self { offset, timestamp, producer_snapshot, leader_epoch, transaction } = *self;
        [Some(offset), Some(timestamp), Some(producer_snapshot), Some(leader_epoch), transaction]
    }

    pub(super) fn range(&self, index: Index) -> Option<Range<u64>> {
        let Place { position, size } = self.places()[index as usize]?;
        Some(position.into()..u64::from(position) + u64::from(size))
    }

    /// The size of their object.
    pub(super) fn bytes(&self) -> u64 {
        self.places().into_iter().flatten().map(|place| u64::from(place.size)).sum()
    }

    /// Whether each begins where the one before ends, as they are written.
    pub(super) fn are_adjacent(&self) -> bool {
        let follows = |end: u32, place: Place| end.checked_add(place.size).filter(|_| place.position == end);
        self.places().into_iter().flatten().try_fold(0, follows).is_some()
    }
}

/// `remoteLogSegmentMetadata`.
pub(super) fn describe(segment: &RemoteSegment) -> Value {
    let (id, partition) = (&segment.id, segment.id.partition);
    let epochs: BTreeMap<i32, i64> = segment.epochs.iter().map(|(epoch, start)| (epoch.0, start.0)).collect();
    let mut described = json!({
        "remoteLogSegmentId": {
            "topicIdPartition": {
                "topicId": partition.topic_id.to_string(),
                "topicPartition": { "topic": &*id.topic, "partition": partition.partition.0 },
            },
            "id": id.id.to_string(),
        },
        "startOffset": segment.start.0,
        "endOffset": segment.end.0 - 1,
        "maxTimestampMs": segment.max_timestamp_ms,
        "brokerId": segment.broker.0,
        "eventTimestampMs": segment.started_ms,
        "segmentLeaderEpochs": epochs,
    });
    if let Some(cleaned) = segment.cleaned {
        described["milenaCleaned"] = json!({ "leaderEpoch": cleaned.leader_epoch.0, "number": cleaned.number, "firstDirtyOffset": cleaned.first_dirty.0 });
    }
    described
}

impl Manifest {
    /// The size of the object `.log`; `None` if this does not describe a segment of so many bytes.
    pub(super) fn log_bytes(&self, segment_bytes: u64) -> Option<u64> {
        let chunks = self.chunk_index.chunks(segment_bytes)?;
        Some(chunks.position(segment_bytes.div_ceil(chunks.original_bytes)))
    }

    /// The inverse of [`describe`]; `None` unless this is a plausible manifest of the segment `id`.
    pub(super) fn segment(&self, id: &SegmentId) -> Option<RemoteSegment> {
        let described = &self.remote_log_segment_metadata;
        let offset = |value: &Value| value.as_i64().filter(|it| (0..i64::MAX / 4).contains(it)).map(Offset);
        let number = |value: &Value| i32::try_from(value.as_i64()?).ok();
        let epochs = described["segmentLeaderEpochs"].as_object()?.iter();
        let mut epochs = epochs
            .map(|(epoch, start)| Some((LeaderEpoch(epoch.parse().ok()?), offset(start)?)))
            .collect::<Option<Vec<_>>>()?;
        epochs.sort();
        let cleaned = match &described["milenaCleaned"] {
            Value::Null => None,
            it => Some(Cleaned {
                leader_epoch: LeaderEpoch(number(&it["leaderEpoch"])?),
                number: number(&it["number"])?,
                first_dirty: offset(&it["firstDirtyOffset"])?,
            }),
        };
        let (ChunkIndex::Fixed { original_file_size, .. } | ChunkIndex::Variable { original_file_size, .. }) =
            self.chunk_index;
        let (start, end) = (offset(&described["startOffset"])?, offset(&described["endOffset"])?.plus(1));
        let is_plausible = described["remoteLogSegmentId"]["id"] == id.id.to_string()
            && start < end
            && i32::try_from(original_file_size).is_ok()
            && epochs.first()?.0.0 >= 0
            && epochs.is_sorted_by_key(|(_, start)| *start);
        is_plausible.then_some(RemoteSegment {
            id: id.clone(),
            start,
            end,
            bytes: original_file_size.into(),
            max_timestamp_ms: described["maxTimestampMs"].as_i64()?,
            epochs,
            has_no_aborts: self.segment_indexes.transaction.is_none(),
            broker: NodeId(number(&described["brokerId"])?),
            started_ms: described["eventTimestampMs"].as_i64()?,
            cleaned,
        })
    }
}
