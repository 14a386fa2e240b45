//! The records of `__remote_log_metadata`, and the partition that each record goes to.

use bytes::Bytes;
use protocol::TaggedFields;
use protocol::records::remote_log_segment_metadata_record as started;
use protocol::records::remote_log_segment_metadata_update_record as changed;
use protocol::{DecodeError, Reader, Writer};
use types::{LeaderEpoch, NodeId, Offset, PartitionIndex, TopicIdPartition, murmur2};

use crate::segment::Cleaned;
use crate::segment::{RemoteSegment, SegmentId, SegmentState};

const FRAME_VERSION: u32 = 1;
const STARTED: u32 = 0;
const CHANGED: u32 = 1;
/// The tagged field for [`Cleaned`] and [`Remark`]. Apache Kafka skips the field.
const TAG: u32 = 22_000;

/// An event of the ledger: the value of a record.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Event {
    /// The copy of a segment begins.
    Started(RemoteSegment),
    /// A segment gets another state.
    Changed(Change),
}

/// A new state of a segment.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Change {
    /// The segment.
    pub id: SegmentId,
    /// The segment's state from now on.
    pub state: SegmentState,
    /// Data that the storage plug-in keeps about the segment. Replaces the data of earlier changes.
    pub custom_metadata: Option<Bytes>,
    /// The broker that writes the change.
    pub broker: NodeId,
    /// The time of the change, in milliseconds since 1970.
    pub at_ms: i64,
    /// Written only with the feature `milena.tiering`.
    pub remark: Option<Remark>,
}

/// What Milena adds to a [`Change`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Remark {
    /// The change is ignored if the copy has finished meanwhile: the segments that the copy replaces may be deleted by then.
    OnlyIfUnfinished,
    /// The change is about no segment. It says that the records from this offset on list all segments.
    CompleteFrom(Offset),
}

fn tagged(numbers: &[i64]) -> TaggedFields {
    TaggedFields::of(TAG, &numbers.iter().flat_map(|number| number.to_be_bytes()).collect::<Vec<_>>())
}

fn tagged_numbers(fields: &TaggedFields) -> Vec<i64> {
    let value = fields.iter().find(|(tag, _)| *tag == TAG).unwrap_or_default().1;
    value.as_chunks().0.iter().map(|bytes| i64::from_be_bytes(*bytes)).collect()
}

/// A value that no broker of Apache Kafka 4.4 writes.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct UnknownRecord(String);

impl From<DecodeError> for UnknownRecord {
    fn from(error: DecodeError) -> Self {
        Self(error.to_string())
    }
}

/// The partition of `__remote_log_metadata` that has the events of the partition `of`. `partitions` is the partition count of
/// `__remote_log_metadata`, and must not be 0.
pub fn ledger_partition(of: TopicIdPartition, partitions: usize) -> PartitionIndex {
    // Java's hash of two longs and an int.
    let id = u128::from_be_bytes(*of.topic_id.as_bytes());
    let fold = |half: u64| (half ^ half >> 32) as i32;
    let fields = [fold(id as u64), fold((id >> 64) as u64), of.partition.0];
    let hash = fields.into_iter().fold(1_i32, |hash, field| hash.wrapping_mul(31).wrapping_add(field));
    PartitionIndex(((murmur2(&hash.to_be_bytes()) & 0x7fff_ffff) as usize % partitions) as i32)
}

/// Converts segment ids for one record type. The two record types have separate generated types with the same fields.
macro_rules! ids_of {
    ($record:ident) => {
        impl From<&SegmentId> for $record::RemoteLogSegmentIdEntry {
            fn from(id: &SegmentId) -> Self {
                let topic_id_partition = $record::TopicIdPartitionEntry {
                    name: id.topic.to_string(),
                    id: id.partition.topic_id,
                    partition: id.partition.partition.0,
                    ..Default::default()
                };
                Self { topic_id_partition, id: id.id, ..Default::default() }
            }
        }

        impl From<$record::RemoteLogSegmentIdEntry> for SegmentId {
            fn from(entry: $record::RemoteLogSegmentIdEntry) -> Self {
                let of = entry.topic_id_partition;
                let partition = TopicIdPartition { topic_id: of.id, partition: PartitionIndex(of.partition) };
                Self { topic: of.name.into(), partition, id: entry.id }
            }
        }
    };
}
ids_of!(started);
ids_of!(changed);

impl Event {
    /// The segment that the event is about.
    pub fn id(&self) -> &SegmentId {
        match self {
            Self::Started(RemoteSegment { id, .. }) | Self::Changed(Change { id, .. }) => id,
        }
    }

    /// Encodes the event as the value of a record.
    pub fn encode(&self) -> Bytes {
        let mut writer = Writer::new();
        let record_type = if matches!(self, Self::Started(_)) { STARTED } else { CHANGED };
        [FRAME_VERSION, record_type, 0].into_iter().for_each(|number| writer.unsigned_varint(number));
        let encoded = match self {
            Self::Started(segment) => record_of_start(segment).encode(&mut writer, 0),
            Self::Changed(change) => changed::RemoteLogSegmentMetadataUpdateRecord {
                remote_log_segment_id: (&change.id).into(),
                broker_id: change.broker.0,
                event_timestamp_ms: change.at_ms,
                custom_metadata: change.custom_metadata.clone(),
                remote_log_segment_state: change.state as i8,
                unknown_tagged_fields: match change.remark {
                    None => TaggedFields::default(),
                    Some(Remark::OnlyIfUnfinished) => tagged(&[0]),
                    Some(Remark::CompleteFrom(offset)) => tagged(&[1, offset.0]),
                },
            }
            .encode(&mut writer, 0),
        };
        encoded.expect("version 0 has every field, and names are short");
        writer.into_bytes()
    }

    /// Decodes the value of a record.
    ///
    /// # Errors
    /// If the type or the version is unknown, or if the fields describe no valid segment.
    pub fn decode(value: Bytes) -> Result<Self, UnknownRecord> {
        let mut reader = Reader::new(value);
        let event = match [reader.unsigned_varint()?, reader.unsigned_varint()?, reader.unsigned_varint()?] {
            [FRAME_VERSION, STARTED, 0] => {
                start_of(started::RemoteLogSegmentMetadataRecord::decode(&mut reader, 0)?)
            }
            [FRAME_VERSION, CHANGED, 0] => {
                change_of(changed::RemoteLogSegmentMetadataUpdateRecord::decode(&mut reader, 0)?)
            }
            [frame, record_type, version] => {
                return Err(UnknownRecord(format!(
                    "type {record_type} in version {version} and frame {frame}"
                )));
            }
        };
        event.ok_or_else(|| UnknownRecord("a state, a size or offsets that no segment has".to_owned()))
    }
}

fn record_of_start(segment: &RemoteSegment) -> started::RemoteLogSegmentMetadataRecord {
    let entry = |(epoch, offset): &(LeaderEpoch, Offset)| started::SegmentLeaderEpochEntry {
        leader_epoch: epoch.0,
        offset: offset.0,
        ..Default::default()
    };
    started::RemoteLogSegmentMetadataRecord {
        remote_log_segment_id: (&segment.id).into(),
        start_offset: segment.start.0,
        end_offset: segment.end.0 - 1,
        broker_id: segment.broker.0,
        max_timestamp_ms: segment.max_timestamp_ms,
        event_timestamp_ms: segment.started_ms,
        segment_leader_epochs: segment.epochs.iter().map(entry).collect(),
        segment_size_in_bytes: i32::try_from(segment.bytes).unwrap_or(i32::MAX),
        remote_log_segment_state: SegmentState::CopyStarted as i8,
        txn_index_empty: segment.has_no_aborts,
        unknown_tagged_fields: segment
            .cleaned
            .map(|it| tagged(&[it.leader_epoch.0.into(), it.number.into(), it.first_dirty.0]))
            .unwrap_or_default(),
        ..Default::default()
    }
}

fn start_of(record: started::RemoteLogSegmentMetadataRecord) -> Option<Event> {
    let epochs =
        record.segment_leader_epochs.iter().map(|it| (LeaderEpoch(it.leader_epoch), Offset(it.offset)));
    let mut epochs: Vec<_> = epochs.collect();
    epochs.sort_unstable();
    let is_valid = record.remote_log_segment_state == SegmentState::CopyStarted as i8
        && (0..=record.end_offset).contains(&record.start_offset)
        && record.start_offset < i64::MAX - i64::from(i32::MAX)
        && !epochs.is_empty();
    let segment = RemoteSegment {
        id: record.remote_log_segment_id.into(),
        start: Offset(record.start_offset),
        end: Offset(record.end_offset.checked_add(1)?),
        bytes: u64::try_from(record.segment_size_in_bytes).ok()?,
        max_timestamp_ms: record.max_timestamp_ms,
        epochs,
        has_no_aborts: record.txn_index_empty,
        broker: NodeId(record.broker_id),
        started_ms: record.event_timestamp_ms,
        cleaned: match tagged_numbers(&record.unknown_tagged_fields)[..] {
            [] => None,
            [epoch, number, first_dirty] => Some(Cleaned {
                leader_epoch: LeaderEpoch(epoch.try_into().ok()?),
                number: number.try_into().ok()?,
                first_dirty: Offset(first_dirty),
            }),
            _ => return None,
        },
    };
    is_valid.then_some(Event::Started(segment))
}

fn change_of(record: changed::RemoteLogSegmentMetadataUpdateRecord) -> Option<Event> {
    Some(Event::Changed(Change {
        id: record.remote_log_segment_id.into(),
        state: SegmentState::of(record.remote_log_segment_state)?,
        // A copy, because a slice would keep the whole Fetch response in memory.
        custom_metadata: record.custom_metadata.as_deref().map(Bytes::copy_from_slice),
        broker: NodeId(record.broker_id),
        at_ms: record.event_timestamp_ms,
        remark: match tagged_numbers(&record.unknown_tagged_fields)[..] {
            [] => None,
            [0] => Some(Remark::OnlyIfUnfinished),
            [1, offset] => Some(Remark::CompleteFrom(Offset(offset))),
            _ => return None,
        },
    }))
}
