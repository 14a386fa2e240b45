//! The records of `__share_group_state`. A snapshot (key type 0) has the whole state of a share partition, and a tombstone with that key
//! deletes the state. An update (key type 1) has a change. The log is not compacted; instead, the records before the oldest snapshot that
//! is still needed are deleted.

use bytes::Bytes;
use coordinator::{CoordinatorRecord, MalformedRecord};
use protocol::records::share_snapshot_key::ShareSnapshotKey;
use protocol::records::share_snapshot_value::{ShareSnapshotValue, StateBatch as SnapshotBatch};
use protocol::records::share_update_value::{ShareUpdateValue, StateBatch as UpdateBatch};
use protocol::{DecodeError, Message, Reader, Writer};
use types::{LeaderEpoch, Offset, PartitionIndex, TopicIdPartition};

use crate::{SharePartitionKey, ShareState, state_batches};

const SNAPSHOT: i16 = 0;
const UPDATE: i16 = 1;

/// The content of a snapshot.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Snapshot {
    pub(crate) state: ShareState,
    /// The snapshot epoch, which rises with each snapshot of the share partition.
    pub(crate) epoch: i32,
    /// The wall-clock time of the first snapshot with this state. A snapshot that is only repeated keeps this time.
    pub(crate) created_at_ms: i64,
    pub(crate) written_at_ms: i64,
}

/// A record about a share partition.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum StateRecord {
    Snapshot(Snapshot),
    /// A change: its batches are added to the state, and its other fields replace the state's fields. An update has no state epoch.
    Update {
        snapshot_epoch: i32,
        change: ShareState,
    },
    Tombstone,
}

impl StateRecord {
    pub(crate) fn encode(&self, key: &SharePartitionKey) -> CoordinatorRecord {
        let (number, value) = match self {
            Self::Tombstone => (SNAPSHOT, None),
            Self::Snapshot(Snapshot { state, epoch, created_at_ms, written_at_ms }) => {
                let value = ShareSnapshotValue {
                    snapshot_epoch: *epoch,
                    state_epoch: state.state_epoch,
                    leader_epoch: state.leader_epoch.0,
                    start_offset: state.start_offset.0,
                    delivery_complete_count: state.delivery_complete_count,
                    create_timestamp: *created_at_ms,
                    write_timestamp: *written_at_ms,
                    state_batches: state_batches!(state.batches => SnapshotBatch),
                    ..Default::default()
                };
                (SNAPSHOT, Some(encode(0, &value)))
            }
            Self::Update { snapshot_epoch, change } => {
                let value = ShareUpdateValue {
                    snapshot_epoch: *snapshot_epoch,
                    leader_epoch: change.leader_epoch.0,
                    start_offset: change.start_offset.0,
                    delivery_complete_count: change.delivery_complete_count,
                    state_batches: state_batches!(change.batches => UpdateBatch),
                    ..Default::default()
                };
                (UPDATE, Some(encode(0, &value)))
            }
        };
        // The keys of snapshots and updates have the same fields.
        let group_id = key.group_id.to_string();
        let TopicIdPartition { topic_id, partition } = key.partition;
        CoordinatorRecord {
            key: encode(number, &ShareSnapshotKey { group_id, topic_id, partition: partition.0 }),
            value,
        }
    }

    /// Decodes a record of the log; `None` for a record type that Kafka 4.4 does not know.
    pub(crate) fn read(
        record: &CoordinatorRecord,
    ) -> Result<Option<(SharePartitionKey, Self)>, MalformedRecord> {
        Self::decode(record)
            .map_err(|error| MalformedRecord { kind: "share state", reason: error.to_string() })
    }

    fn decode(record: &CoordinatorRecord) -> Result<Option<(SharePartitionKey, Self)>, DecodeError> {
        let mut key = Reader::new(record.key.clone());
        let read = match (key.i16()?, &record.value) {
            (SNAPSHOT, None) => Self::Tombstone,
            (SNAPSHOT, Some(value)) => {
                let value: ShareSnapshotValue = decode(value)?;
                let state = ShareState {
                    state_epoch: value.state_epoch,
                    leader_epoch: LeaderEpoch(value.leader_epoch),
                    start_offset: Offset(value.start_offset),
                    delivery_complete_count: value.delivery_complete_count,
                    batches: state_batches!(value.state_batches),
                };
                let created_at_ms = value.create_timestamp;
                let written_at_ms = value.write_timestamp;
                Self::Snapshot(Snapshot { state, epoch: value.snapshot_epoch, created_at_ms, written_at_ms })
            }
            (UPDATE, Some(value)) => {
                let value: ShareUpdateValue = decode(value)?;
                let change = ShareState {
                    leader_epoch: LeaderEpoch(value.leader_epoch),
                    start_offset: Offset(value.start_offset),
                    delivery_complete_count: value.delivery_complete_count,
                    batches: state_batches!(value.state_batches),
                    ..ShareState::NONE
                };
                Self::Update { snapshot_epoch: value.snapshot_epoch, change }
            }
            _ => return Ok(None),
        };
        let ShareSnapshotKey { group_id, topic_id, partition, .. } = ShareSnapshotKey::decode(&mut key, 0)?;
        let partition = TopicIdPartition { topic_id, partition: PartitionIndex(partition) };
        Ok(Some((SharePartitionKey { group_id: group_id.into(), partition }, read)))
    }
}

/// Encodes a key or a value in version 0, after the number `first`: the record type for a key, the version for a value.
fn encode(first: i16, message: &impl Message) -> Bytes {
    let mut writer = Writer::new();
    writer.i16(first);
    message.encode(&mut writer, 0).expect("strings from requests are short enough for records");
    writer.into_bytes()
}

fn decode<V: Message>(value: &Bytes) -> Result<V, DecodeError> {
    let mut reader = Reader::new(value.clone());
    let version = reader.i16()?;
    V::decode(&mut reader, version)
}
