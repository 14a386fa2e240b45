//! The intact content of snapshots and log.

use metadata::{ConfigResource, ImageLoader, MetadataImage, MetadataRecord, Provenance, decode_record};
use protocol::records::abort_transaction_record::AbortTransactionRecord;
use protocol::records::config_record::ConfigRecord;
use raft::snapshot::{SnapshotFileName, SnapshotFileState};
use raft::{ControlRecordsState, KRaftVersion, OffsetAndEpoch, VoterSet};
use record::{AnyBatch, RecordBatch};
use storage::checkpoint::LeaderEpochCheckpoint;
use types::{LeaderEpoch, NodeId, Offset};

use super::only_voter::FoundQuorum;
use super::{RecoveryError, StoppedNode};
use crate::inspection::log_scan::{self, Found};
use crate::inspection::{Damage, KnownTopics};
use crate::metadata_batch::{BatchContent, MetadataBatch, data_values};
use crate::quorum_state_file::QuorumStateFile;
use crate::snapshot_file::{Snapshot, SnapshotHead};
use crate::{METADATA_LOG_DIRECTORY, bootstrap_file};

/// The intact metadata.
#[derive(Debug)]
pub(super) struct Kept {
    pub(super) image: MetadataImage,
    pub(super) head: SnapshotHead,
    /// An offset above all that were ever written.
    pub(super) next: OffsetAndEpoch,
    pub(super) damages: Vec<Damage>,
    pub(super) records_without_context: usize,
    pub(super) topics: usize,
    pub(super) deleted: KnownTopics,
    pub(super) quorum: FoundQuorum,
    /// Whether there are voters on other nodes; `None` if nothing that is left tells it.
    pub(super) has_others: Option<bool>,
    /// Whether another node was a controller once. It may still be one: the record that added it may be the lost one.
    pub(super) has_had_others: bool,
}

/// The state while reading, starting from a snapshot.
struct Reader {
    loader: ImageLoader,
    controls: ControlRecordsState,
    from: Offset,
    last_timestamp_ms: i64,
    damages: Vec<Damage>,
    records_without_context: usize,
    deleted: KnownTopics,
    next: OffsetAndEpoch,
}

impl Kept {
    pub(super) fn load(node: &StoppedNode) -> Result<Self, RecoveryError> {
        let directory = node.metadata_directory.join(METADATA_LOG_DIRECTORY);
        let mut reader = Reader::from_snapshot(node)?;
        let io = |path, source| RecoveryError::Io { path, source };
        let segments =
            log_scan::segments(&node.disk, &directory).map_err(|error| io(directory.clone(), error))?;
        log_scan::scan(&node.disk, &segments, &mut |found| match found {
            Found::Batch(batch) => reader.add(batch),
            Found::Damage(damage) => reader.skip(damage),
        })
        .map_err(|(path, error)| io(path, error))?;
        // Which topics were deleted before an earlier recovery, is only in the log of that time.
        let replaced = log_scan::replaced_segments(&node.disk, &directory);
        for segment in replaced.map_err(RecoveryError::io(&directory))? {
            log_scan::scan(&node.disk, &[segment], &mut |found| {
                if let Found::Batch(batch) = found {
                    data_values(&batch).for_each(|value| reader.deleted.add(&value));
                }
            })
            .map_err(|(path, error)| io(path, error))?;
        }
        let epochs = LeaderEpochCheckpoint::new(node.disk.clone(), &directory).read();
        let last_epoch = epochs.unwrap_or_default().last().copied();
        let end = reader.next;
        let mut next = end;
        next.offset = next.offset.max(last_epoch.map_or(Offset(0), |last| last.start_offset)).plus(1);
        next.epoch = next.epoch.max(last_epoch.map_or(LeaderEpoch(0), |last| last.epoch));
        let mut image = reader.loader.image().as_ref().clone();
        if image.features.metadata_version().is_none() {
            begin_anew(node, &mut image);
        }
        let election_file = QuorumStateFile::new(node.disk.clone(), &directory);
        let static_voters = election_file.static_voters();
        let is_other = |id: NodeId| id != node.id;
        let named = static_voters.as_ref().filter(|ids| !ids.is_empty());
        let has_others = match reader.controls.voters_offset() {
            Some(_) => Some(reader.controls.voters().ids().any(is_other)),
            None => named.map(|ids| ids.iter().copied().any(is_other)),
        };
        let has_others = if election_file.is_of_newcomer() { Some(true) } else { has_others };
        let election = election_file.read().ok().flatten();
        let elected = election.iter().flat_map(|it| [it.leader_id, it.voted_key.as_ref().map(|key| key.id)]);
        let registered = image.cluster.controllers().map(|controller| controller.id);
        let has_had_others = elected.flatten().chain(registered).any(is_other);
        let voters = match reader.controls.voters_offset() {
            Some(_) => Some(reader.controls.voters().clone()),
            None if static_voters.is_some() => None,
            // No remaining record contains them.
            None => node.as_only_voter(),
        };
        let head = SnapshotHead {
            last_contained_log_timestamp_ms: reader.last_timestamp_ms,
            kraft_version: if voters.is_some() { KRaftVersion::Dynamic } else { KRaftVersion::Static },
            voters,
        };
        let election_epoch = election.map_or(LeaderEpoch(0), |it| it.epoch);
        let quorum = FoundQuorum {
            image: image.clone(),
            end,
            committed: reader.from,
            last_record_ms: reader.last_timestamp_ms,
            epoch: next.epoch.max(election_epoch),
            static_voters: static_voters.unwrap_or_default(),
            voters: head.voters.clone(),
        };
        Ok(Self {
            quorum,
            topics: image.topics.len(),
            image,
            head,
            next,
            damages: reader.damages,
            records_without_context: reader.records_without_context,
            deleted: reader.deleted,
            has_others,
            has_had_others,
        })
    }
}

/// The features that the cluster was formatted with, or the defaults.
fn begin_anew(node: &StoppedNode, image: &mut MetadataImage) {
    let values = bootstrap_file::read(&node.disk, &node.metadata_directory).ok().flatten();
    let decoded =
        values.and_then(|values| values.into_iter().map(decode_record).collect::<Result<Vec<_>, _>>().ok());
    for record in decoded.unwrap_or_else(|| node.default_records.clone()) {
        // Records that cannot be replayed are from a newer version, which the next start refuses with its name.
        let _ = image.replay(&record);
    }
    if image.features.has_eligible_leader_replicas() {
        let resource = ConfigResource::broker_defaults();
        let record = ConfigRecord {
            resource_type: resource.resource_type.id(),
            resource_name: resource.name,
            name: "min.insync.replicas".to_owned(),
            value: Some(node.min_insync_replicas.clone()),
            ..Default::default()
        };
        image.replay(&record.into()).expect("a setting contradicts nothing");
    }
}

impl Reader {
    /// Starts with the newest intact snapshot.
    fn from_snapshot(node: &StoppedNode) -> Result<Self, RecoveryError> {
        let directory = node.metadata_directory.join(METADATA_LOG_DIRECTORY);
        let mut reader = Self {
            loader: ImageLoader::default(),
            controls: ControlRecordsState::new(VoterSet::default()),
            from: Offset(0),
            last_timestamp_ms: 0,
            damages: Vec::new(),
            records_without_context: 0,
            deleted: KnownTopics::default(),
            next: OffsetAndEpoch::default(),
        };
        let entries = match node.disk.read_directory(&directory) {
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => return Ok(reader),
            entries => entries.map_err(RecoveryError::io(&directory))?,
        };
        let mut ids: Vec<OffsetAndEpoch> = (entries.iter())
            .filter_map(|entry| SnapshotFileName::parse(&entry.name))
            .filter(|name| name.state == SnapshotFileState::Complete)
            .map(|name| name.id)
            .collect();
        ids.sort();
        let mut is_loaded = false;
        for id in ids.into_iter().rev() {
            reader.next.offset = reader.next.offset.max(id.offset);
            reader.next.epoch = reader.next.epoch.max(id.epoch);
            if is_loaded {
                continue;
            }
            let Ok(snapshot) = Snapshot::read(&node.disk, &directory, id) else { continue };
            let records = snapshot.values.iter().map(|value| decode_record(value.clone()));
            let Ok(records) = records.collect::<Result<Vec<_>, _>>() else { continue };
            let provenance = Provenance { offset: id.offset.plus(-1), ..Provenance::NONE };
            let Ok(loader) = ImageLoader::from_snapshot(records, provenance) else { continue };
            is_loaded = true;
            (reader.loader, reader.from) = (loader, id.offset);
            reader.last_timestamp_ms = snapshot.last_contained_log_timestamp_ms;
            for record in &snapshot.control_records {
                let _ = reader.controls.replay(id.offset.plus(-1), record);
            }
        }
        Ok(reader)
    }

    fn add(&mut self, batch: RecordBatch) {
        let header = *batch.header();
        self.next.offset = self.next.offset.max(header.next_offset());
        self.next.epoch = self.next.epoch.max(header.partition_leader_epoch);
        let Ok(batch) = MetadataBatch::read(&AnyBatch::Batch(batch)) else {
            self.records_without_context += usize::try_from(header.count).unwrap_or(0);
            return;
        };
        match batch.content {
            BatchContent::Control(records) => {
                for (offset, record) in records.iter().filter(|(offset, _)| *offset >= self.from) {
                    let _ = self.controls.replay(*offset, record);
                }
            }
            BatchContent::Data(values) => {
                for (offset, value) in values {
                    self.deleted.add(&value);
                    if offset < self.from {
                        continue;
                    }
                    let replayed =
                        decode_record(value).is_ok_and(|record| self.loader.replay(&record, offset).is_ok());
                    self.records_without_context += usize::from(!replayed);
                    self.last_timestamp_ms = batch.append_timestamp_ms;
                }
            }
        }
    }

    /// Records are missing: an open transaction may have ended among them, and is only applied if its end is known.
    fn skip(&mut self, damage: Damage) {
        if damage.offset < self.from {
            return;
        }
        if self.loader.transaction_began_at().is_some() {
            let abort: MetadataRecord = AbortTransactionRecord::default().into();
            self.loader.replay(&abort, damage.offset).expect("a transaction is open");
        }
        self.damages.push(damage);
    }
}
