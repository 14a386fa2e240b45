//! The nodes of a cluster, as the metadata log of one of them tells while it is stopped. Nothing is changed.

use std::path::Path;

use bytes::Bytes;
use io::Disk;
use metadata::{ClusterImage, Endpoint, MetadataImage, decode_record};
use raft::snapshot::{SnapshotFileName, SnapshotFileState};
use raft::{ControlRecord, VoterSet};
use record::AnyBatch;
use types::{NodeId, Offset};

use super::log_scan::{self, Found};
use crate::METADATA_LOG_DIRECTORY;
use crate::metadata_batch::{BatchContent, MetadataBatch};
use crate::quorum_state_file::QuorumStateFile;
use crate::snapshot_file::Snapshot;

/// The registered nodes, the voters and the ACLs.
#[derive(Clone, Debug, Default)]
pub struct KnownNodes {
    /// The voters in the log; `None` if the settings of the nodes contain them (`kraft.version` 0).
    pub voters: Option<VoterSet>,
    /// The voters' ids.
    pub voter_ids: Vec<NodeId>,
    pub(super) image: MetadataImage,
    /// The types of the records in the image.
    types: &'static [u8],
}

/// The types of RegisterBrokerRecord, UnregisterBrokerRecord, the two records of ACLs and RegisterControllerRecord, which are the second
/// byte of a value: no other record has to be decoded.
const TYPES: [u8; 5] = [0, 1, 18, 19, 27];
/// The types of TopicRecord, PartitionRecord, PartitionChangeRecord and RemoveTopicRecord.
const PARTITION_TYPES: [u8; 4] = [2, 3, 5, 9];

impl KnownNodes {
    /// Reads the metadata log of a data directory. What is damaged is left out: a start will report it.
    ///
    /// # Errors
    /// Errors of the file system.
    pub fn read(disk: &Disk, data_directory: &Path) -> std::io::Result<Self> {
        Self::read_types(disk, data_directory, &TYPES)
    }

    /// As [`Self::read`], but only the voters and the partitions.
    pub(super) fn read_partitions(disk: &Disk, data_directory: &Path) -> std::io::Result<Self> {
        Self::read_types(disk, data_directory, &PARTITION_TYPES)
    }

    fn read_types(disk: &Disk, data_directory: &Path, types: &'static [u8]) -> std::io::Result<Self> {
        let directory = data_directory.join(METADATA_LOG_DIRECTORY);
        let mut known = Self { types, ..Self::default() };
        let from = known.read_snapshot(disk, &directory)?;
        let segments = log_scan::segments(disk, &directory)?;
        let scanned = log_scan::scan(disk, &segments, &mut |found| {
            if let Found::Batch(batch) = found
                && let Ok(batch) = MetadataBatch::read(&AnyBatch::Batch(batch))
            {
                known.add(batch.content, from);
            }
        });
        scanned.map_err(|(_, error)| error)?;
        if let Some(voters) = &known.voters {
            known.voter_ids = voters.ids().collect();
        } else if known.voter_ids.is_empty() {
            known.voter_ids =
                QuorumStateFile::new(disk.clone(), &directory).static_voters().unwrap_or_default();
        }
        Ok(known)
    }

    /// The registered brokers and controllers.
    pub fn cluster(&self) -> &ClusterImage {
        &self.image.cluster
    }

    /// The ACLs.
    pub fn acls(&self) -> &metadata::AclsImage {
        &self.image.acls
    }

    /// The listener of a controller on which others reach it, and its address; `None` if the log does not tell.
    pub fn controller(&self, id: NodeId) -> Option<(String, Endpoint)> {
        let registered = self.cluster().controller(id);
        let voter = self.voters.as_ref().and_then(|voters| voters.get(id));
        let Some((name, address)) = voter.and_then(|voter| voter.endpoints.iter().next()) else {
            let (name, endpoint) = registered?.listeners.first_key_value()?;
            return Some((name.clone(), endpoint.clone()));
        };
        let security_protocol = registered.and_then(|controller| controller.listeners.get(name));
        let security_protocol =
            security_protocol.map_or(metadata::SecurityProtocol::Plaintext, |it| it.security_protocol);
        Some((
            name.to_owned(),
            Endpoint { host: address.host.clone(), port: address.port, security_protocol },
        ))
    }

    /// Reads the newest intact snapshot. Returns the offset at which the log continues.
    fn read_snapshot(&mut self, disk: &Disk, directory: &Path) -> std::io::Result<Offset> {
        let entries = match disk.read_directory(directory) {
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => return Ok(Offset(0)),
            entries => entries?,
        };
        let names = entries.iter().filter_map(|entry| SnapshotFileName::parse(&entry.name));
        let complete = names.filter(|name| name.state == SnapshotFileState::Complete);
        let mut ids: Vec<_> = complete.map(|name| name.id).collect();
        ids.sort();
        let mut newest_first = ids.into_iter().rev();
        let intact = newest_first.find_map(|id| Some((id, Snapshot::read(disk, directory, id).ok()?)));
        let Some((id, snapshot)) = intact else { return Ok(Offset(0)) };
        snapshot.control_records.iter().for_each(|record| self.add_control(record));
        snapshot.values.iter().for_each(|value| self.add_value(value));
        Ok(id.offset)
    }

    fn add(&mut self, content: BatchContent, from: Offset) {
        match content {
            BatchContent::Data(values) => {
                let new = values.iter().filter(|(offset, _)| *offset >= from);
                new.for_each(|(_, value)| self.add_value(value));
            }
            BatchContent::Control(records) => {
                for (offset, record) in &records {
                    // A snapshot does not tell which voters the last leader knew.
                    if *offset >= from || matches!(record, ControlRecord::LeaderChange(_)) {
                        self.add_control(record);
                    }
                }
            }
        }
    }

    fn add_control(&mut self, record: &ControlRecord) {
        match record {
            ControlRecord::Voters(record) => self.voters = Some(VoterSet::from_record(record)),
            ControlRecord::LeaderChange(record) => {
                self.voter_ids = record.voters.iter().map(|voter| NodeId(voter.voter_id)).collect();
            }
            _ => {}
        }
    }

    fn add_value(&mut self, value: &Bytes) {
        if value.get(1).is_some_and(|record_type| self.types.contains(record_type))
            && let Ok(record) = decode_record(value.clone())
        {
            // One that cannot be replayed is from a newer version, which the start refuses.
            let _ = self.image.replay(&record);
        }
    }
}
