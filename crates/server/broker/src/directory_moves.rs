//! Moves of replicas between the data directories of this broker (KIP-113), and the task that copies them.
//!
//! The moves take turns, a step each, within `replica.alter.log.dirs.io.max.bytes.per.second`. `storage::log_dirs` has their files.
//!
//! *Order:* before a log changes its directory, the metadata names none for it; afterwards, the new one. So it never names a directory
//! that a start would find without the log, and replace by an empty one.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use metadata::DirectoryId;
use storage::log_dirs::Move;
use tokio::sync::{Notify, watch};
use tokio::time::{Instant, sleep_until};
use types::{TopicIdPartition, TopicPartition, Uuid};

use crate::directory_assignments_driver::DirectoryAssignments;
use crate::partitions::Partitions;
use crate::replication_quotas::ReplicationQuotas;

pub use storage::log_dirs::MoveError;

/// The bytes of a step at most: each ends with a sync.
const STEP_BYTES_MAX: u64 = 8 << 20;
/// The same at least, however low the quota is.
const STEP_BYTES_MIN: u64 = 16 << 10;
/// The pause if all moves wait, for the controller or for the end of a cleaning.
const PAUSE: Duration = Duration::from_millis(50);

/// Moves replicas between directories.
#[derive(Debug)]
pub struct DirectoryMoves {
    partitions: Arc<Partitions>,
    assignments: Arc<DirectoryAssignments>,
    quotas: Arc<ReplicationQuotas>,
    begun: Notify,
}

/// Why a replica is not moved.
#[derive(Debug, thiserror::Error)]
pub enum AlterDirectoryError {
    /// No topic has this partition.
    #[error("there is no such partition")]
    UnknownPartition,
    /// Its log is in a directory that has failed.
    #[error("the partition's data directory is offline")]
    Offline,
    /// See [`MoveError`].
    #[error(transparent)]
    Refused(#[from] MoveError),
}

impl DirectoryMoves {
    pub(crate) fn new(
        partitions: Arc<Partitions>,
        assignments: Arc<DirectoryAssignments>,
        quotas: Arc<ReplicationQuotas>,
    ) -> Self {
        Self { partitions, assignments, quotas, begun: Notify::new() }
    }

    /// Begins to move a replica to the directory `to`; if it is there, a move of it is cancelled. One that this broker gets later is
    /// created there. Blocks on the disk.
    ///
    /// # Errors
    /// See [`AlterDirectoryError`].
    pub fn alter(&self, name: &TopicPartition, to: &Path) -> Result<(), AlterDirectoryError> {
        let id = self.id_of(name);
        let dirs = self.partitions.log_dirs();
        let was_moving = dirs.is_moving(name);
        match (dirs.begin_move(name, id.map_or(Uuid::ZERO, |id| id.topic_id), to), id) {
            (Ok(()), _) => {}
            (Err(MoveError::NoLog), None) => return Err(AlterDirectoryError::UnknownPartition),
            (Err(MoveError::NoLog), Some(id)) if self.partitions.unopened_logs().is_offline(&id) => {
                return Err(AlterDirectoryError::Offline);
            }
            (Err(refusal), _) => return Err(refusal.into()),
        }
        if !was_moving && dirs.is_moving(name) {
            tracing::info!(partition = %name, to = %to.display(), "moving a log to another data directory");
        }
        self.begun.notify_one();
        Ok(())
    }

    /// Runs work that may wait for a disk.
    pub fn blocking(&self) -> io::Blocking {
        self.partitions.blocking()
    }

    fn id_of(&self, name: &TopicPartition) -> Option<TopicIdPartition> {
        let image = self.partitions.metadata().image();
        let topic = image.topics.by_name(&name.topic)?;
        topic.partition(name.partition)?;
        Some(TopicIdPartition { topic_id: topic.id, partition: name.partition })
    }

    /// One step of a move, and the switch if it is due. Returns whether it has done anything. Blocks on the disks.
    fn advance(&self, moving: &Arc<Move>, unassigned: &mut Vec<Arc<Move>>) -> Result<bool, MoveError> {
        let (dirs, quota) = (self.partitions.log_dirs(), &self.quotas.between_directories);
        let step_bytes = (quota.bound() / 4).clamp(STEP_BYTES_MIN, STEP_BYTES_MAX);
        let Some(progress) = dirs.continue_move(moving, step_bytes)? else { return Ok(false) };
        quota.record(progress.step_bytes as usize);
        let Some(id) = self.id_of(moving.partition()).filter(|_| progress.is_caught_up) else {
            return Ok(true);
        };
        if !unassigned.iter().any(|known| Arc::ptr_eq(known, moving)) {
            unassigned.push(moving.clone());
        }
        if self.has_named_directory(id) {
            self.assignments.report(&self.partitions, id, DirectoryId::UNASSIGNED);
            return Ok(false);
        }
        if dirs.finish_move(moving, self.partitions.clock().now_ms())? {
            tracing::info!(partition = %moving.partition(), bytes = progress.bytes, "a log has moved to another data directory");
        }
        Ok(true)
    }

    fn has_named_directory(&self, id: TopicIdPartition) -> bool {
        let image = self.partitions.metadata().image();
        let partition = image.topics.partition(id.topic_id, id.partition);
        let directory =
            partition.and_then(|partition| partition.directory(self.partitions.metadata().node_id()));
        image.metadata_version().has_directory_assignment() && directory != Some(DirectoryId::UNASSIGNED)
    }

    /// Reports the directories of those whose moves have ended, in whatever way. A log that was lost since is offline.
    fn assign_again(&self, unassigned: &mut Vec<Arc<Move>>) {
        let dirs = self.partitions.log_dirs();
        for ended in unassigned.extract_if(.., |moving| !dirs.is_under_way(moving)) {
            let directory = dirs.directory_id(ended.partition()).or_else(|| dirs.failed_ids().pop());
            if let Some((id, directory)) = self.id_of(ended.partition()).zip(directory) {
                self.assignments.report(&self.partitions, id, directory);
            }
        }
    }
}

/// Copies logs until `stop` is true. A step is always completed.
#[io::boxed]
pub async fn run(moves: Arc<DirectoryMoves>, mut stop: watch::Receiver<bool>) {
    // The moves for which the metadata may name no directory.
    let mut unassigned = Vec::new();
    loop {
        let under_way = moves.partitions.log_dirs().moves();
        let mut has_worked = false;
        for moving in &under_way {
            // The quota may be raised in the meantime.
            while let Some(until) = moves.quotas.between_directories.exceeded_until() {
                if is_stopped_before(until.min(Instant::now() + PAUSE), &mut stop).await {
                    return;
                }
            }
            if *stop.borrow() {
                return;
            }
            let (own, moving) = (moves.clone(), moving.clone());
            let step = move || {
                let advanced = own.advance(&moving, &mut unassigned).unwrap_or_else(|error| {
                    tracing::error!(code = "move-failed", partition = %moving.partition(), %error, "a log stays where it is");
                    true
                });
                own.assign_again(&mut unassigned);
                (advanced, unassigned)
            };
            let advanced;
            (advanced, unassigned) = moves.blocking().run(step).await;
            has_worked |= advanced;
        }
        if under_way.is_empty() {
            moves.assign_again(&mut unassigned);
            tokio::select! {
                biased;
                _ = stop.wait_for(|stop| *stop) => return,
                () = moves.begun.notified() => {}
            }
        } else if !has_worked && is_stopped_before(Instant::now() + PAUSE, &mut stop).await {
            return;
        }
    }
}

async fn is_stopped_before(deadline: Instant, stop: &mut watch::Receiver<bool>) -> bool {
    tokio::select! {
        biased;
        _ = stop.wait_for(|stop| *stop) => true,
        () = sleep_until(deadline) => false,
    }
}
