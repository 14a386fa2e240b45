//! Serves the metadata log to replicas that follow this node: records after their log's end, and snapshots in parts.
//!
//! It reads independently of the task that appends, so that decisions of the controller never wait for a follower. Only
//! what voters have is reported to that task first, because their copies count for the high watermark.

use std::sync::{Arc, MutexGuard};
use std::time::Duration;

use bytes::Bytes;
use io::{Clock, FileRegion};
use raft::{
    FetchPosition, FetchRefusal, FollowerState, Followers, OffsetAndEpoch, QuorumRequest, QuorumResponse,
    ReplicaKey, ReplicaLog,
};
use tokio::sync::{mpsc, oneshot, watch};
use tokio::time::{Instant, timeout_at};
use types::{LeaderEpoch, Mutex, NodeId, Offset};

use crate::metadata_log::MetadataLogError;
use crate::metadata_reader::MetadataReader;
use crate::quorum_info::QuorumInfo;
use crate::quorum_message::QuorumMessage;
use crate::snapshot_file::SnapshotError;

/// Serves followers; cheap to clone.
#[derive(Clone, Debug)]
pub struct FollowerService {
    node_id: NodeId,
    cluster_id: Arc<str>,
    log: MetadataReader,
    quorum: watch::Receiver<QuorumInfo>,
    followers: Arc<Mutex<Followers>>,
    clock: Clock,
    /// To the task with the consensus machine.
    replica: mpsc::Sender<QuorumMessage>,
}

/// A follower's request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FollowerFetch {
    /// The replica; `None` for a reader that is not a replica.
    pub replica: Option<ReplicaKey>,
    /// Its current epoch.
    pub epoch: LeaderEpoch,
    /// Its log's end: the records after it are requested.
    pub log_end: OffsetAndEpoch,
    /// Its high watermark, −1 if it knows none. If the leader's is larger, the response is sent at once (KIP-1166).
    pub high_watermark: Offset,
    /// Maximum bytes of records; a larger first batch is sent anyway.
    pub bytes_max: usize,
}

/// The response to a follower.
#[derive(Clone, Debug)]
pub enum FollowerAnswer {
    /// The records after its log's end; `None` if there are none.
    Records(Option<FileRegion>),
    /// The same, already read.
    Copied(Bytes),
    /// It has records that the leader does not have: where the logs diverge.
    Diverging(OffsetAndEpoch),
    /// The leader no longer has the next records: the snapshot to fetch.
    Snapshot(OffsetAndEpoch),
}

/// A part of a snapshot.
#[derive(Clone, Debug)]
pub struct SnapshotPart {
    /// Its bytes.
    pub region: FileRegion,
    /// The length of the whole snapshot.
    pub size: u64,
}

/// Why a follower's request is refused.
#[derive(Debug, thiserror::Error)]
pub enum FollowerRefusal {
    /// This node is not the leader of the quorum.
    #[error("this node does not lead the metadata quorum")]
    NotLeader,
    /// The follower knows an older epoch.
    #[error("epoch {asked} is over: the current one is {current}")]
    FencedEpoch {
        /// The follower's epoch.
        asked: LeaderEpoch,
        /// This node's epoch.
        current: LeaderEpoch,
    },
    /// The follower knows a newer epoch.
    #[error("epoch {asked} is not known: the current one is {current}")]
    UnknownEpoch {
        /// The follower's epoch.
        asked: LeaderEpoch,
        /// This node's epoch.
        current: LeaderEpoch,
    },
    /// The controller is stopping.
    #[error("the controller stops")]
    Stopping,
    /// There is no such snapshot.
    #[error("snapshot {0} does not exist")]
    UnknownSnapshot(OffsetAndEpoch),
    /// The snapshot ends before this position.
    #[error("position {position} of a snapshot that has {size} bytes")]
    PositionOutOfRange {
        /// The requested position.
        position: i64,
        /// The snapshot's length.
        size: u64,
    },
    /// The log cannot be read.
    #[error(transparent)]
    Log(#[from] MetadataLogError),
}

impl FollowerService {
    /// Serves the log of the replica `node_id`, whose progress and commits are published through `quorum`.
    pub(crate) fn new(
        node_id: NodeId,
        cluster_id: &str,
        log: MetadataReader,
        quorum: watch::Receiver<QuorumInfo>,
        clock: Clock,
        replica: mpsc::Sender<QuorumMessage>,
    ) -> Self {
        let followers = Arc::default();
        Self { node_id, cluster_id: cluster_id.into(), log, quorum, followers, clock, replica }
    }

    /// The progress of a voter, according to its last Fetch.
    pub fn voter(&self, voter: &ReplicaKey) -> Option<FollowerState> {
        self.followers().voter(voter, self.clock.now_ms())
    }

    /// Answers a request about an election, which came through `listener`.
    ///
    /// # Errors
    /// [`FollowerRefusal::Stopping`].
    pub async fn elect(
        &self,
        listener: &str,
        request: QuorumRequest,
    ) -> Result<QuorumResponse, FollowerRefusal> {
        let listener = listener.to_owned();
        self.ask(|reply| QuorumMessage::Request { listener, request, reply }).await
    }

    /// The quorum from this node's point of view.
    pub fn quorum(&self) -> QuorumInfo {
        self.quorum.borrow().clone()
    }

    /// The id of the log's cluster.
    pub fn cluster_id(&self) -> &str {
        &self.cluster_id
    }

    /// Whether this node is the leader of the quorum.
    pub fn is_leader(&self) -> bool {
        self.quorum.borrow().leader_id == Some(self.node_id)
    }

    /// Wall-clock time, as in the times of [`Self::observers`].
    pub fn now_ms(&self) -> i64 {
        self.clock.now_ms()
    }

    /// First offset of the log.
    pub fn log_start(&self) -> Offset {
        self.log.start_offset()
    }

    /// The replicas that have fetched recently and are not voters.
    pub fn observers(&self) -> Vec<(ReplicaKey, FollowerState)> {
        let voters = &self.quorum.borrow().voters;
        let mut followers = self.followers();
        let active = followers.active(self.clock.now_ms());
        active.filter(|(key, _)| !voters.is_voter(key)).map(|(key, state)| (*key, *state)).collect()
    }

    /// Whether this Fetch may commit records, because it comes from another voter: only [`Self::fetch_later`] serves it.
    pub fn may_commit(&self, fetch: &FollowerFetch) -> bool {
        self.other_voter(fetch.replica).is_some()
    }

    /// The current response for a follower. [`Self::fetch_later`] waits if there is nothing new.
    ///
    /// # Errors
    /// See [`FollowerRefusal`].
    pub fn fetch(&self, fetch: &FollowerFetch) -> Result<FollowerAnswer, FollowerRefusal> {
        self.check_leads(fetch.epoch)?;
        match FetchPosition::of(fetch.log_end, &self.log) {
            FetchPosition::Diverging(end) => return Ok(FollowerAnswer::Diverging(end)),
            FetchPosition::BeforeLog(snapshot) => return Ok(FollowerAnswer::Snapshot(snapshot)),
            FetchPosition::InLog => {}
        }
        let offset = fetch.log_end.offset;
        if let Some(replica) = fetch.replica {
            let leader_end = self.log.end().offset;
            self.followers().fetched(replica, offset, leader_end, self.clock.now_ms());
        }
        let region = self.log.read(offset, fetch.bytes_max)?;
        match region {
            Some(region) if self.quorum.borrow().voters.len() > 1 => {
                let path = || self.log.directory().to_owned();
                let records =
                    region.read().map_err(|source| MetadataLogError::Io { path: path(), source })?;
                // If another replica leads meanwhile, this log may have been truncated, and have other records there.
                self.check_leads(fetch.epoch)?;
                Ok(FollowerAnswer::Copied(records))
            }
            region => Ok(FollowerAnswer::Records(region)),
        }
    }

    /// Whether a response must be sent before the maximum wait time of the follower.
    pub fn is_news(&self, fetch: &FollowerFetch, answer: &Result<FollowerAnswer, FollowerRefusal>) -> bool {
        let is_empty = matches!(answer, Ok(FollowerAnswer::Records(None)));
        !is_empty
            || self.quorum.borrow().high_watermark.is_some_and(|committed| committed > fetch.high_watermark)
    }

    /// As [`Self::fetch`], but waits up to `max_wait` for something new.
    ///
    /// # Errors
    /// See [`FollowerRefusal`].
    pub async fn fetch_later(
        mut self,
        fetch: FollowerFetch,
        max_wait: Duration,
    ) -> Result<FollowerAnswer, FollowerRefusal> {
        let deadline = Instant::now() + max_wait;
        if let Some(replica) = self.other_voter(fetch.replica) {
            let FollowerFetch { epoch, log_end, .. } = fetch;
            let reported = self.ask(|reply| QuorumMessage::Fetch { replica, epoch, log_end, reply }).await?;
            reported.map_err(|refusal| refused(refusal, epoch))?;
        }
        loop {
            self.quorum.mark_unchanged();
            let answer = self.fetch(&fetch);
            if self.is_news(&fetch, &answer) {
                return answer;
            }
            match timeout_at(deadline, self.quorum.changed()).await {
                Ok(Ok(())) => {}
                Ok(Err(_)) => return Err(FollowerRefusal::Stopping),
                Err(_) => return answer,
            }
        }
    }

    /// A replica fetches a snapshot: voters that do so are in contact with the leader.
    ///
    /// # Errors
    /// See [`FollowerRefusal`].
    pub async fn note_snapshot_fetch(
        &self,
        replica: Option<ReplicaKey>,
        epoch: LeaderEpoch,
    ) -> Result<(), FollowerRefusal> {
        let Some(replica) = self.other_voter(replica) else { return Ok(()) };
        let allowed = self.ask(|reply| QuorumMessage::FetchSnapshot { replica, epoch, reply }).await?;
        allowed.map_err(|refusal| refused(refusal, epoch))
    }

    /// Up to `bytes_max` bytes of the snapshot `id`, starting at `position`.
    ///
    /// # Errors
    /// See [`FollowerRefusal`].
    pub fn fetch_snapshot(
        &self,
        epoch: LeaderEpoch,
        id: OffsetAndEpoch,
        position: i64,
        bytes_max: usize,
    ) -> Result<SnapshotPart, FollowerRefusal> {
        self.check_leads(epoch)?;
        // The snapshot that formatting creates contains no metadata.
        let is_known = id != OffsetAndEpoch::default() && self.log.snapshots().contains(&id);
        let file = if is_known { self.log.open_snapshot(id) } else { Ok(None) };
        let (file, size) = file?.ok_or(FollowerRefusal::UnknownSnapshot(id))?;
        let start = u64::try_from(position).ok().filter(|start| *start < size);
        let start = start.ok_or(FollowerRefusal::PositionOutOfRange { position, size })?;
        let length = usize::try_from(size - start).unwrap_or(usize::MAX).min(bytes_max);
        Ok(SnapshotPart { region: FileRegion { file, position: start, length }, size })
    }

    /// Whether this node leads the quorum in the epoch `asked`.
    ///
    /// # Errors
    /// See [`FollowerRefusal`].
    pub fn check_leads(&self, asked: LeaderEpoch) -> Result<(), FollowerRefusal> {
        let quorum = self.quorum.borrow();
        let current = quorum.epoch;
        if asked < current {
            return Err(FollowerRefusal::FencedEpoch { asked, current });
        } else if asked > current {
            return Err(FollowerRefusal::UnknownEpoch { asked, current });
        } else if quorum.leader_id != Some(self.node_id) {
            return Err(FollowerRefusal::NotLeader);
        }
        Ok(())
    }

    /// The replica, if it is a voter on another node.
    fn other_voter(&self, replica: Option<ReplicaKey>) -> Option<ReplicaKey> {
        let quorum = self.quorum.borrow();
        replica.filter(|replica| replica.id != self.node_id && quorum.voters.is_voter(replica))
    }

    pub(crate) async fn ask<T>(
        &self,
        message: impl FnOnce(oneshot::Sender<T>) -> QuorumMessage,
    ) -> Result<T, FollowerRefusal> {
        let (reply, answer) = oneshot::channel();
        self.replica.send(message(reply)).await.map_err(|_| FollowerRefusal::Stopping)?;
        answer.await.map_err(|_| FollowerRefusal::Stopping)
    }

    fn followers(&self) -> MutexGuard<'_, Followers> {
        self.followers.lock()
    }
}

impl From<SnapshotError> for FollowerRefusal {
    fn from(error: SnapshotError) -> Self {
        Self::Log(error.into())
    }
}

fn refused(refusal: FetchRefusal, asked: LeaderEpoch) -> FollowerRefusal {
    match refusal {
        FetchRefusal::FencedEpoch(current) => FollowerRefusal::FencedEpoch { asked, current },
        FetchRefusal::UnknownEpoch(current) => FollowerRefusal::UnknownEpoch { asked, current },
        FetchRefusal::NotLeader => FollowerRefusal::NotLeader,
    }
}
