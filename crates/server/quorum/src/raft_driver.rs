//! This node's replica of the metadata log: the consensus machine with its log, its file and its connections.
//!
//! *Order:* effects are executed one after the other, in the order in which the machine returns them. As leader, records are
//! staged with their offsets while further decisions are made, then appended and flushed together on a thread that may
//! block: decisions that wait at the same time share one flush.

mod callers;
mod follower_records;
mod leader_records;
mod logged_problems;

use std::path::Path;
use std::sync::Arc;

use bytes::Bytes;
use config::MetadataLogConfig;
use io::{Blocking, Clock, Disk, Entropy};
use net::client::{Connector, SaslLogin};
use raft::{
    ControlRecord, ControlRecordsState, LocalReplica, Moment, OffsetAndEpoch, Replica, RoleName, StartError,
    UnsupportedKRaftVersion, VoterSet,
};
use record::BuildError;
use tokio::sync::{mpsc, watch};
use tokio::time::Instant;
use types::{LeaderEpoch, Offset};

use crate::activity::QuorumActivity;
use crate::follower_service::FollowerService;
use crate::metadata_batch::{BatchContent, MetadataBatch};
use crate::metadata_log::{MetadataLog, MetadataLogError};
use crate::peer_calls::PeerCalls;
use crate::quorum_info::QuorumInfo;
use crate::quorum_message::{MESSAGES_MAX, QuorumMessage};
use crate::quorum_state_file::{QuorumStateError, QuorumStateFile};
use crate::snapshot_file::{Snapshot, SnapshotError};
use callers::Callers;
pub(crate) use follower_records::AppendFailure;
use follower_records::FollowerRecords;
use leader_records::LeaderRecords;
use logged_problems::LoggedProblems;

/// Why the quorum cannot start, or had to stop.
#[derive(Debug, thiserror::Error)]
pub enum QuorumError {
    /// The metadata log cannot be used.
    #[error(transparent)]
    Log(#[from] MetadataLogError),
    /// A snapshot cannot be read.
    #[error(transparent)]
    Snapshot(#[from] SnapshotError),
    /// The election state cannot be read or written.
    #[error(transparent)]
    Election(#[from] QuorumStateError),
    /// Nobody could ever lead the quorum.
    #[error(transparent)]
    Start(#[from] StartError),
    /// The log was written by a newer version.
    #[error(transparent)]
    KRaftVersion(#[from] UnsupportedKRaftVersion),
    /// Records do not fit into a batch.
    #[error(transparent)]
    Batch(#[from] BuildError),
    /// The other controllers cannot be followed.
    #[error(transparent)]
    Controllers(#[from] raft::ObserverFailure),
}

/// The options of a quorum and its log.
#[derive(Clone, Debug)]
pub struct QuorumOptions {
    /// The file system.
    pub disk: Disk,
    /// Settings of the log.
    pub log: MetadataLogConfig,
    /// This replica.
    pub local: LocalReplica,
    /// The voters in the configuration; empty for a dynamic quorum.
    pub static_voters: VoterSet,
    /// How connections to other controllers are opened.
    pub connector: Connector,
    /// How this node authenticates there.
    pub login: Option<SaslLogin>,
    /// The wall clock.
    pub clock: Clock,
    /// For jitter.
    pub entropy: Entropy,
    /// The executor of flushes.
    pub blocking: Blocking,
}

/// A part of the log's content, passed on in order while it is loaded.
#[derive(Clone, Copy, Debug)]
pub enum Loaded<'a> {
    /// The newest snapshot, first if there is one.
    Snapshot(OffsetAndEpoch, &'a Snapshot),
    /// Then every batch after it, including control batches.
    Batch(&'a MetadataBatch),
}

/// The consensus machine with everything that it needs.
#[derive(Debug)]
pub struct RaftDriver {
    pub(crate) replica: Replica,
    pub(crate) log: MetadataLog,
    pub(crate) election_file: QuorumStateFile,
    pub(crate) clock: Clock,
    pub(crate) blocking: Blocking,
    /// Origin of the machine's time.
    pub(crate) started_at: Instant,
    pub(crate) entropy: Entropy,
    pub(crate) as_leader: LeaderRecords,
    pub(crate) as_follower: FollowerRecords,
    pub(crate) calls: PeerCalls,
    pub(crate) messages: mpsc::Receiver<QuorumMessage>,
    pub(crate) callers: Callers,
    pub(crate) problems: LoggedProblems,
    pub(crate) info: watch::Sender<QuorumInfo>,
    pub(crate) activity: Arc<QuorumActivity>,
    pub(crate) followers: FollowerService,
}

impl RaftDriver {
    /// Opens the metadata log of `data_directory`, passes on its content and takes part in the quorum; blocks while it
    /// reads. In a quorum of one, this node is leader when this returns, and has staged the records that open its
    /// epoch. Otherwise, [`Self::run`] finds or elects a leader.
    ///
    /// # Errors
    /// If files cannot be used or nobody could ever be leader; and the errors of `on_loaded`.
    pub fn open<E: From<QuorumError> + From<MetadataLogError>>(
        options: &QuorumOptions,
        data_directory: &Path,
        on_loaded: &mut dyn FnMut(Loaded<'_>) -> Result<(), E>,
    ) -> Result<Self, E> {
        let now_ms = options.clock.now_ms();
        let log = MetadataLog::open(&options.disk, data_directory, &options.log, &options.entropy, now_ms)?;
        let control_records = load(&log, options.static_voters.clone(), on_loaded)?;
        let voters = control_records.voters();
        let election_file = QuorumStateFile::new(options.disk.clone(), log.directory());
        let may_vote = !options.local.endpoints.is_empty();
        let election = match election_file.read() {
            // The only voter cannot have voted for another one, nor can a replica without a vote, and the epoch is in the log.
            Err(error @ QuorumStateError::Malformed { .. }) if voters.len() == 1 || !may_vote => {
                tracing::warn!(%error, "the election state is rebuilt from the metadata log");
                None
            }
            election => election.map_err(QuorumError::from)?,
        };
        options.local.check_voters(&control_records, election.as_ref()).map_err(QuorumError::from)?;
        let (local, end) = (options.local.clone(), log.end());
        let (sender, messages) = mpsc::channel(MESSAGES_MAX);
        let info = watch::Sender::default();
        let followers = FollowerService::new(
            local.key.id,
            &local.cluster_id,
            log.reader().clone(),
            info.subscribe(),
            options.clock.clone(),
            sender,
        );
        let activity = Arc::new(QuorumActivity::new(Instant::now()));
        let calls = PeerCalls::new(
            local.key.id,
            options.connector.clone(),
            options.login.clone(),
            local.timeouts.request,
            activity.clone(),
        );
        let moment =
            Moment { now: Default::default(), random: options.entropy.next_u64(), log: log.reader() };
        let replica = Replica::new(local, control_records, election, &moment);
        let batch_bytes_max = usize::try_from(options.log.max_batch_bytes).unwrap_or(usize::MAX);
        let mut driver = Self {
            replica,
            log,
            election_file,
            clock: options.clock.clone(),
            blocking: options.blocking,
            started_at: Instant::now(),
            entropy: options.entropy.clone(),
            as_leader: LeaderRecords::new(batch_bytes_max, end),
            as_follower: FollowerRecords::new(options.disk.clone(), options.blocking, may_vote),
            calls,
            messages,
            callers: Callers::default(),
            problems: LoggedProblems::default(),
            info,
            activity,
            followers,
        };
        driver.perform_first_effects()?;
        driver.publish();
        Ok(driver)
    }

    /// Assigns offsets to records and stages them for the next flush. Returns the offset of the first.
    pub fn stage(&mut self, values: &[Bytes], now_ms: i64) -> Offset {
        self.as_leader.stage(values, now_ms)
    }

    /// Whether staged records wait for a flush.
    pub fn has_staged(&self) -> bool {
        !self.as_leader.staged().is_empty()
    }

    /// Whether the last staged records change the voters, and are no metadata.
    pub fn ends_with_control_records(&self) -> bool {
        self.as_leader.staged().ends_with_control()
    }

    /// Bytes of staged records.
    pub fn staged_bytes(&self) -> usize {
        self.as_leader.staged().bytes()
    }

    /// Appends the staged records and makes them durable. Returns the high watermark.
    ///
    /// # Errors
    /// If the disk fails: this replica has resigned, and it is unknown which batches are in the log.
    pub async fn flush(&mut self) -> Result<Option<Offset>, QuorumError> {
        let flushes = self.as_leader.take()?;
        self.activity.note_append(self.next_offset());
        let (appender, epoch, now_ms) = (self.log.appender(), self.epoch(), self.clock.now_ms());
        let flushed = self.blocking.run(move || appender.append_and_flush(flushes, epoch, now_ms)).await;
        match flushed {
            Ok(durable_end) => self.replica.handle_log_durable(durable_end),
            Err(error) => {
                self.resign();
                return Err(error.into());
            }
        }
        self.perform_effects().await?;
        Ok(self.replica.high_watermark())
    }

    /// Steps down; nothing more is committed in this epoch.
    pub fn resign(&mut self) {
        self.tell(|replica, moment| replica.handle_resign(moment));
        self.publish();
    }

    /// The quorum from this replica's point of view.
    pub fn info(&self) -> QuorumInfo {
        let election = self.replica.election();
        let control_records = self.replica.control_records();
        // A leader that has resigned is called so until there is another epoch.
        let leader_id = election.leader_id.filter(|_| self.replica.role() != RoleName::Resigned);
        QuorumInfo {
            leader_id,
            epoch: election.epoch,
            high_watermark: self.replica.high_watermark(),
            log_end: if self.leads() { self.next_offset() } else { self.log.end().offset },
            voters: control_records.voters().clone(),
            kraft_version: control_records.kraft_version().level(),
            is_purging: self.log.lowering_end().is_some(),
            leader: self.replica.leader_endpoint().filter(|_| leader_id.is_some()).cloned(),
        }
    }

    /// [`Self::info`], whenever it changes.
    pub fn infos(&self) -> watch::Receiver<QuorumInfo> {
        self.info.subscribe()
    }

    /// Elections, commits and requests in numbers.
    pub fn activity(&self) -> &Arc<QuorumActivity> {
        &self.activity
    }

    /// Serves the log to other replicas.
    pub fn followers(&self) -> &FollowerService {
        &self.followers
    }

    /// Whether this replica is leader of the quorum.
    pub fn leads(&self) -> bool {
        self.replica.role() == RoleName::Leader
    }

    /// Whether a follower has all records that its leader had committed when it answered last.
    pub fn is_caught_up(&self) -> bool {
        self.replica.is_caught_up()
    }

    /// First offset that is not committed.
    pub fn high_watermark(&self) -> Option<Offset> {
        self.replica.high_watermark()
    }

    /// The last epoch in which this replica was leader.
    pub fn epoch(&self) -> LeaderEpoch {
        self.as_leader.epoch()
    }

    /// As leader, the offset of the next record.
    pub fn next_offset(&self) -> Offset {
        self.as_leader.next_offset()
    }

    /// The directory of the log and its snapshots.
    pub fn directory(&self) -> &Path {
        self.log.directory()
    }

    /// Makes everything durable for a clean stop.
    ///
    /// # Errors
    /// If the disk fails.
    pub async fn close(&mut self) -> Result<(), QuorumError> {
        self.resign();
        let appender = self.log.appender();
        Ok(self.blocking.run(move || appender.close()).await?)
    }

    /// The log, for snapshots and cleaning.
    pub fn log(&mut self) -> &mut MetadataLog {
        &mut self.log
    }

    /// Voters and `kraft.version` at the offsets of the log.
    pub fn control_records(&self) -> &ControlRecordsState {
        self.replica.control_records()
    }

    /// The log now begins at `offset`.
    pub fn log_start_advanced(&mut self, offset: Offset) {
        self.replica.handle_log_start_advanced(offset);
    }

    /// Tells other parts of the node what has changed in the quorum.
    pub(crate) fn publish(&self) {
        let info = self.info();
        let log_end_epoch = if self.leads() { self.epoch() } else { self.log.end().epoch };
        self.activity.note_standing(&self.replica, log_end_epoch);
        self.info.send_if_modified(|known| {
            let is_news = *known != info;
            match info.leader_id {
                leader_id if leader_id == known.leader_id => {}
                Some(leader_id) if !self.leads() => {
                    tracing::info!(%leader_id, epoch = %info.epoch, "following the metadata quorum's leader");
                }
                Some(_) => {}
                None => tracing::info!(epoch = %info.epoch, "the metadata quorum has no leader"),
            }
            *known = info;
            is_news
        });
    }
}

/// Reads the newest snapshot and the log after it.
fn load<E: From<QuorumError> + From<MetadataLogError>>(
    log: &MetadataLog,
    static_voters: VoterSet,
    on_loaded: &mut dyn FnMut(Loaded<'_>) -> Result<(), E>,
) -> Result<ControlRecordsState, E> {
    let mut control_records = ControlRecordsState::new(static_voters);
    let mut from = log.start_offset();
    if let Some(id) = log.newest_snapshot() {
        let snapshot = log.reader().read_snapshot(id).map_err(QuorumError::from)?;
        for record in &snapshot.control_records {
            control_records.replay(id.offset.plus(-1), record).map_err(QuorumError::from)?;
        }
        on_loaded(Loaded::Snapshot(id, &snapshot))?;
        from = id.offset;
        // A snapshot does not tell which voters the last leader knew.
        let opening = log.reader().opening_of_last_epoch()?.map(|batch| batch.content);
        if let Some(BatchContent::Control(records)) = opening {
            for (offset, record) in &records {
                if matches!(record, ControlRecord::LeaderChange(_)) && *offset < from {
                    control_records.replay(*offset, record).map_err(QuorumError::from)?;
                }
            }
        }
    }
    let reader = log.reader();
    reader.visit_batches(from, log.end().offset, |batch| -> Result<(), E> {
        if let BatchContent::Control(records) = &batch.content {
            for (offset, record) in records {
                control_records.replay(*offset, record).map_err(QuorumError::from)?;
            }
        }
        log.lowering.search_parsed(&batch);
        on_loaded(Loaded::Batch(&batch))
    })?;
    Ok(control_records)
}
