//! Recovery where other controllers have the metadata: this node copies it from them again. A log that is made of what is left here
//! would lack records for good, and the others would take it for complete.

use std::collections::BTreeSet;
use std::path::Path;

use io::Disk;
use raft::snapshot::{SnapshotFileName, SnapshotFileState};
use raft::{
    ControlRecord, ElectionState, Endpoints, Forgotten, KRaftVersion, OffsetAndEpoch, ReplicaKey, VoterNode,
    VoterSet,
};
use types::{NodeId, Uuid};

use super::kept::Kept;
use super::rewrite::{QUORUM_STATE, is_replaced};
use super::taken::Taken;
use super::{RecoveryError, StoppedNode};
use crate::METADATA_LOG_DIRECTORY;
use crate::quorum_state_file::QuorumStateFile;
use crate::snapshot_file::{Snapshot, SnapshotHead, SnapshotWriter};

/// Takes the metadata log away, except the voters: they are needed to find the leader. The vote of this replica helps only those who
/// lack no records until it has everything again.
pub(super) fn take_log_away(node: &StoppedNode, kept: &Kept, now_ms: i64) -> Result<(), RecoveryError> {
    let disk = &node.disk;
    let directory = node.metadata_directory.join(METADATA_LOG_DIRECTORY);
    let made = disk.create_directory(&directory).and_then(|()| disk.sync_directory(&node.metadata_directory));
    made.map_err(RecoveryError::io(&directory))?;
    let voters = kept.quorum.voters.as_ref().filter(|voters| voters.len() > 1);
    let kraft_version =
        if kept.quorum.voters.is_some() { KRaftVersion::Dynamic } else { KRaftVersion::Static };
    let election_file = QuorumStateFile::new(disk.clone(), &directory);
    let known = election_file.read().ok().flatten();
    let election = known.unwrap_or_else(|| without_vote(kept, node.key()));
    let is_repeated = election.forgotten == Some(Forgotten::Surely);
    let before = if is_repeated { Taken::read(disk, &directory)? } else { None };
    let taken = match before {
        Some(taken) => taken,
        None => Taken::nothing_yet(&files(disk, &directory)?),
    };
    taken.write(disk, &directory)?;
    let named: VoterSet = kept.quorum.static_voters.iter().map(|id| named(*id)).collect();
    // It comes first: without it, a log that is taken away in part would count as a new one.
    election_file.write(
        &ElectionState { forgotten: Some(Forgotten::Surely), ..election },
        &named,
        kraft_version,
    )?;
    if let Some(voters) = voters {
        keep_voters(disk, &directory, voters, taken, now_ms)?;
    }
    let mut names = files(disk, &directory)?;
    names.retain(|name| is_of_log(name) && (voters.is_none() || *name != first_snapshot()));
    // The end of the log last: after an interruption, it still has the last voters.
    names.sort_unstable();
    for name in names {
        taken.set_aside(disk, &directory.join(name))?;
    }
    disk.sync_directory(&directory).map_err(RecoveryError::io(&directory))?;
    taken.whole(true).write(disk, &directory)
}

/// Has the first snapshot contain the voters. That of formatting has the first ones.
fn keep_voters(
    disk: &Disk,
    directory: &Path,
    voters: &VoterSet,
    taken: Taken,
    now_ms: i64,
) -> Result<(), RecoveryError> {
    let id = OffsetAndEpoch::default();
    let record = ControlRecord::Voters(voters.to_record());
    if Snapshot::read(disk, directory, id).is_ok_and(|first| first.control_records.contains(&record)) {
        return Ok(());
    }
    let path = directory.join(first_snapshot());
    if disk.exists(&path) {
        // It is the original unless that was renamed before.
        taken.whole(false).set_aside(disk, &path)?;
    }
    let head = SnapshotHead {
        last_contained_log_timestamp_ms: now_ms,
        kraft_version: KRaftVersion::Dynamic,
        voters: Some(voters.clone()),
    };
    let written = SnapshotWriter::create(disk, directory, id, &head, now_ms)
        .and_then(|writer| writer.freeze(now_ms))
        .and_then(|_| disk.sync_directory(directory));
    written.map_err(RecoveryError::io(directory))
}

fn first_snapshot() -> String {
    SnapshotFileName::new(OffsetAndEpoch::default(), SnapshotFileState::Complete).to_string()
}

/// Whether an earlier recovery has taken the metadata log away, and the node has not copied it from the others since.
pub fn is_taken_away(node: &StoppedNode) -> bool {
    has_surely_forgotten(&node.disk, &node.metadata_directory.join(METADATA_LOG_DIRECTORY))
}

/// Whether the metadata log was being taken away, or put back, when this was interrupted.
pub(crate) fn is_taken_in_part(disk: &Disk, directory: &Path) -> bool {
    let taken = Taken::read(disk, directory).ok().flatten();
    taken.is_some_and(|taken| !taken.is_whole) && has_surely_forgotten(disk, directory)
}

fn has_surely_forgotten(disk: &Disk, directory: &Path) -> bool {
    let election = QuorumStateFile::new(disk.clone(), directory).read().ok().flatten();
    election.is_some_and(|election| election.forgotten == Some(Forgotten::Surely))
}

/// Puts the metadata log back that [`is_taken_away`], because the others are lost after all. What was copied since is set aside, unless
/// there was no log.
///
/// # Errors
/// Errors of the file system; after an interruption it can be repeated.
pub fn put_back(node: &StoppedNode) -> Result<(), RecoveryError> {
    let disk = &node.disk;
    let directory = node.metadata_directory.join(METADATA_LOG_DIRECTORY);
    if let Some(taken) = Taken::read(disk, &directory)? {
        let names = files(disk, &directory)?;
        let originals: BTreeSet<&str> = names.iter().filter_map(|name| taken.original(name)).collect();
        let has_records = |name: &str| [".log", ".checkpoint"].iter().any(|suffix| name.ends_with(suffix));
        if !taken.is_whole || originals.iter().any(|name| has_records(name) && *name != first_snapshot()) {
            // The first snapshot was not taken away if it contained the last voters.
            let is_copy =
                |name: &str| originals.contains(name) || (taken.is_whole && name != first_snapshot());
            for name in names.iter().filter(|name| is_of_log(name) && is_copy(name)) {
                taken.set_copy_aside(disk, &directory.join(name))?;
            }
            taken.whole(false).write(disk, &directory)?;
            for name in originals {
                taken.put_back(disk, &directory.join(name))?;
            }
        }
    }
    let election_file = QuorumStateFile::new(disk.clone(), &directory);
    if let Some(election) = election_file.read()? {
        let dynamic = election_file.static_voters().is_none();
        let kraft_version = if dynamic { KRaftVersion::Dynamic } else { KRaftVersion::Static };
        let voters = election_file.static_voters().unwrap_or_default().into_iter().map(named).collect();
        election_file.write(&ElectionState { forgotten: None, ..election }, &voters, kraft_version)?;
    }
    disk.sync_directory(&directory).map_err(RecoveryError::io(&directory))
}

fn files(disk: &Disk, directory: &Path) -> Result<Vec<String>, RecoveryError> {
    let entries = disk.read_directory(directory).map_err(RecoveryError::io(directory))?;
    Ok(entries.into_iter().filter(|entry| !entry.is_directory).map(|entry| entry.name).collect())
}

/// Whether it is a file of the log that is in use. The election is continued by every log.
fn is_of_log(name: &str) -> bool {
    !is_replaced(name) && name != QUORUM_STATE
}

/// A voter of which the file has only the id.
fn named(id: NodeId) -> VoterNode {
    VoterNode {
        key: ReplicaKey::new(id, Uuid::ZERO),
        endpoints: Endpoints::default(),
        kraft_versions: (0, 0),
    }
}

/// Nobody knows any more for whom this replica has voted in its last epoch: it has no vote left there.
fn without_vote(kept: &Kept, key: ReplicaKey) -> ElectionState {
    ElectionState { voted_key: Some(key), ..ElectionState::unknown_leader(kept.quorum.epoch) }
}
