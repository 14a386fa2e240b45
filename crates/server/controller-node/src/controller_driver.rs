//! The controller's one task: makes decisions, appends and replays them, and replies after the commit.
//!
//! *Order:* a decision reads the state after all earlier decisions, committed or not. Its records are staged and
//! replayed before the next decision, and its reply is held until the high watermark has passed its last record.
//! Requests that wait in the queue during a flush are decided together afterwards and share the next flush. The image
//! is published before the replies are sent.
//!
//! *Leadership:* decisions are made only while this node leads the quorum. Otherwise the same task follows the leader and
//! publishes what is committed. A new leader continues with everything in its log, committed or not: it will be committed
//! with the first record of its epoch, or never.
//!
//! *Failure:* if the log cannot be written, its content is unknown and the state in memory is newer. This replica
//! resigns, all waiting callers must retry, and the task ends with the error: the node must stop and load its log
//! again.

use std::collections::VecDeque;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use controller::Controller;
use controller::brokers::heartbeat::Heartbeat;
use controller::brokers::liveness::BrokerStart;
use controller::invariants::breaches_of_decision;
use io::{Clock, Entropy};
use metadata::{MetadataImage, MetadataRecord};
use quorum::{
    ImageError, ImagePublisher, MetadataLogError, MetadataRefusal, ObserverError, QuorumError, QuorumOptions,
    RaftDriver, SnapshotTaker, Standby, UpgradeRefusal,
};
use tokio::sync::{mpsc, oneshot};
use tokio::time::Instant;
use types::{LeaderEpoch, NodeId, Offset};

use crate::broker_contacts::BrokerContacts;
use crate::controller_handle::CallError;
use crate::controller_node::{ControllerOptions, activate};
use crate::decision_batches::{UnwritableDecision, decision_batches};
use crate::idle_records::IdleRecords;
use crate::timers::Timers;

/// Why the controller's task ended, or could not begin.
#[derive(Debug, thiserror::Error)]
pub enum ControllerFailure {
    /// The quorum has failed.
    #[error(transparent)]
    Quorum(#[from] QuorumError),
    /// Committed metadata is missing; nothing was changed.
    #[error("{refusal}")]
    Refused {
        /// Why.
        refusal: MetadataRefusal,
        /// Every data directory, the one with the metadata log first.
        directories: Vec<PathBuf>,
    },
    /// A record for the first start of a cluster cannot be read.
    #[error(transparent)]
    Image(#[from] ImageError),
    /// The metadata in the log cannot be used.
    #[error(transparent)]
    Committed(#[from] ObserverError),
    /// A record of the controller itself cannot be encoded.
    #[error(transparent)]
    Unwritable(#[from] UnwritableDecision),
}

impl From<MetadataLogError> for ControllerFailure {
    fn from(error: MetadataLogError) -> Self {
        Self::Quorum(error.into())
    }
}

/// The input of the task, in order.
pub(crate) enum Message {
    /// A request: makes a decision, and arranges its reply.
    Decide(Box<dyn FnOnce(&mut ControllerContext) + Send>),
    /// Another controller takes over, if there is one. The sender is dropped afterwards.
    HandOver(oneshot::Sender<()>),
    /// No more requests: commit all decisions, close the log, end.
    Stop,
}

/// Called once: when the decision is committed, or if this controller cannot commit it.
pub(crate) type Reply = Box<dyn FnOnce(Result<(), CallError>) + Send>;

/// What decisions read and write: the controller's state, the log, and the waiting callers.
pub(crate) struct ControllerContext {
    controller: Controller,
    raft: RaftDriver,
    /// The epoch in which this controller decides; `None` while another node leads.
    active_epoch: Option<LeaderEpoch>,
    /// Replies by the end offset of the records that they wait for, ascending.
    waiting: VecDeque<(Offset, Reply)>,
    /// Heartbeats whose replies are sent with the next commit.
    heartbeats: Vec<Heartbeat>,
    clock: Clock,
    entropy: Entropy,
    started_at: Instant,
    batch_bytes_max: usize,
    failure: Option<ControllerFailure>,
}

impl ControllerContext {
    pub(crate) fn new(controller: Controller, raft: RaftDriver, options: &QuorumOptions) -> Self {
        Self {
            controller,
            active_epoch: raft.leads().then(|| raft.epoch()),
            raft,
            waiting: VecDeque::new(),
            heartbeats: Vec::new(),
            clock: options.clock.clone(),
            entropy: options.entropy.clone(),
            started_at: Instant::now(),
            batch_bytes_max: usize::try_from(options.log.max_batch_bytes).unwrap_or(usize::MAX),
            failure: None,
        }
    }

    /// The state including uncommitted decisions.
    pub(crate) fn controller(&mut self) -> &mut Controller {
        &mut self.controller
    }

    /// Records a heartbeat whose broker waits for the reply.
    pub(crate) fn note_heartbeat(&mut self, heartbeat: Heartbeat) {
        self.controller.note_heartbeat(&heartbeat, self.now());
        self.heartbeats.push(heartbeat);
    }

    /// Randomness for ids and placement.
    pub(crate) fn entropy(&self) -> &Entropy {
        &self.entropy
    }

    /// Wall-clock time in milliseconds.
    pub(crate) fn now_ms(&self) -> i64 {
        self.clock.now_ms()
    }

    /// Monotonic time since the controller began.
    pub(crate) fn now(&self) -> Duration {
        self.started_at.elapsed()
    }

    /// Offset that the next record will have.
    pub(crate) fn next_offset(&self) -> Offset {
        self.raft.next_offset()
    }

    /// The finalized level of `kraft.version`.
    pub(crate) fn kraft_version(&self) -> i16 {
        self.raft.control_records().kraft_version().level()
    }

    /// Makes a static quorum a dynamic one, or only checks whether that is possible.
    pub(crate) fn upgrade_kraft_version(&mut self, validate_only: bool) -> Result<(), UpgradeRefusal> {
        if validate_only {
            return self.raft.check_kraft_upgrade();
        }
        self.raft.upgrade_kraft_version().unwrap_or_else(|failure| {
            self.failure = Some(failure.into());
            Ok(())
        })
    }

    /// A voter that has not told which features it supports, although the metadata version has such registrations (KIP-919).
    pub(crate) fn unregistered_voter(&self) -> Option<NodeId> {
        let image = self.controller.image();
        let mut voters = self.raft.control_records().voters().ids();
        let missing = voters.find(|id| image.cluster.controller(*id).is_none());
        missing.filter(|_| image.metadata_version().has_controller_registration())
    }

    /// Stages a decision's records, and holds `reply` until they are committed. A decision without records waits for
    /// everything staged before, because it may have read it.
    pub(crate) fn commit(&mut self, records: &[MetadataRecord], atomic: bool, reply: Reply) {
        if self.failure.is_some() {
            return reply(Err(CallError::NoController));
        }
        match self.append(records, atomic) {
            Ok(()) if self.failure.is_none() => self.waiting.push_back((self.raft.next_offset(), reply)),
            Ok(()) => reply(Err(CallError::NoController)),
            Err(too_large @ UnwritableDecision::AtomicTooLarge { .. }) => reply(Err(too_large.into())),
            Err(unwritable) => {
                tracing::error!(code = "program-error", %unwritable, "a decision of the controller cannot be written");
                reply(Err(unwritable.into()));
            }
        }
    }

    /// Stages records and replays them at once. A failure after they are staged is a failure of the controller, which
    /// the next flush reports: its state no longer matches its log.
    pub(crate) fn append(
        &mut self,
        records: &[MetadataRecord],
        atomic: bool,
    ) -> Result<(), UnwritableDecision> {
        let version = self.controller.image().metadata_version();
        // An abort takes earlier records back.
        let is_checked = cfg!(debug_assertions) && self.controller.transaction_began_at().is_none();
        let before = is_checked.then(|| self.controller.image().clone());
        let mut rest = records;
        for values in decision_batches(records, atomic, version, self.batch_bytes_max)? {
            let (batch, later) = rest.split_at(values.len());
            if let Err(failure) = self.append_batch(batch, &values) {
                self.failure = Some(failure);
                return Ok(());
            }
            rest = later;
        }
        if let Some(before) = before {
            let breaches = breaches_of_decision(&before, self.controller.image());
            assert_eq!(breaches.first(), None, "a decision of this controller breaks the metadata");
        }
        Ok(())
    }

    fn append_batch(&mut self, batch: &[MetadataRecord], values: &[Bytes]) -> Result<(), ControllerFailure> {
        let now_ms = self.now_ms();
        let base_offset = self.raft.stage(values, now_ms);
        for (index, record) in batch.iter().enumerate() {
            let offset = base_offset.plus(index as i64);
            let replayed = self.controller.replay(record, offset);
            replayed.map_err(|source| ImageError::Replay { offset, source })?;
        }
        self.controller.set_batch(self.raft.epoch().0, now_ms);
        Ok(())
    }

    /// The epoch in which this node leads the quorum now.
    fn leadership(&self) -> Option<LeaderEpoch> {
        self.raft.leads().then(|| self.raft.epoch())
    }

    /// All waiting callers get an error.
    fn refuse_waiting(&mut self) {
        for (_, reply) in self.waiting.drain(..) {
            reply(Err(CallError::NoController));
        }
    }
}

/// The task.
pub(crate) struct ControllerDriver {
    context: ControllerContext,
    inbox: mpsc::Receiver<Message>,
    publisher: ImagePublisher,
    snapshots: SnapshotTaker,
    timers: Timers,
    idle_records: IdleRecords,
    contacts: BrokerContacts,
    /// The images of decisions that are not committed yet, with the end of their records and the bytes of these.
    uncommitted: VecDeque<(Offset, Arc<MetadataImage>, usize)>,
    standby: Standby,
    options: ControllerOptions,
}

/// How often old snapshots and the log before them are checked for removal (as in Kafka).
const CLEANING_INTERVAL: Duration = Duration::from_secs(60);
/// How long a leader that stops waits until the other voters know it.
const HANDOVER_MAX: Duration = Duration::from_secs(1);

impl ControllerDriver {
    pub(crate) fn new(
        context: ControllerContext,
        inbox: mpsc::Receiver<Message>,
        publisher: ImagePublisher,
        snapshots: SnapshotTaker,
        mut contacts: BrokerContacts,
        options: ControllerOptions,
    ) -> Self {
        let timers = Timers::new(&options);
        let idle_records = IdleRecords::new(options.settings.node_id, &options.quorum.log);
        let standby = Standby::new(options.quorum.blocking);
        let uncommitted = VecDeque::new();
        contacts.set_active(context.active_epoch.is_some());
        Self {
            context,
            inbox,
            publisher,
            snapshots,
            timers,
            idle_records,
            contacts,
            uncommitted,
            standby,
            options,
        }
    }

    /// Runs until it is stopped, or every handle is dropped, or the log fails.
    pub(crate) async fn run(mut self) -> Result<(), ControllerFailure> {
        let result = self.serve().await;
        self.context.refuse_waiting();
        // Callers that are still in the queue notice this because their replies are dropped.
        self.inbox.close();
        match result {
            Ok(()) => {
                self.context.raft.hand_over(HANDOVER_MAX).await?;
                let now = self.context.now();
                self.snapshots.finish_purge(&mut self.context.raft, now).await;
                Ok(self.context.raft.close().await?)
            }
            Err(error) => {
                self.context.raft.resign();
                tracing::error!(code = "metadata-log-failed", %error, "the controller stops: its log cannot be written");
                Err(error)
            }
        }
    }

    async fn serve(&mut self) -> Result<(), ControllerFailure> {
        let mut clean_at = Instant::now() + CLEANING_INTERVAL;
        loop {
            self.follow_leadership().await?;
            self.commit().await?;
            if self.context.leadership() != self.context.active_epoch {
                // It has ended during the flush. What is decided now would be appended in a later epoch.
                continue;
            }
            self.follow_brokers();
            let now = self.context.now();
            self.snapshots.purge(&mut self.context.raft, now);
            let timers_due_at = clean_at.min(self.timers.due_at());
            let wake_at = self.next_decision_at().map_or(timers_due_at, |at| at.min(timers_due_at));
            tokio::select! {
                biased;
                finished = self.snapshots.finished() => self.context.raft.snapshot_finished(finished),
                event = self.context.raft.next_event() => self.context.raft.handle(event).await?,
                dead = self.contacts.next_dead() => self.fence_dead_broker(dead)?,
                message = self.inbox.recv() => match self.decide_what_waits(message) {
                    Some(Message::HandOver(_done)) => {
                        self.commit().await?;
                        self.context.raft.hand_over(HANDOVER_MAX).await?;
                    }
                    Some(Message::Stop) => return self.commit().await,
                    Some(Message::Decide(_)) | None => {}
                },
                () = tokio::time::sleep_until(wake_at) => {
                    if clean_at <= Instant::now() {
                        clean_at = Instant::now() + CLEANING_INTERVAL;
                        self.context.raft.clean();
                    }
                    if self.context.active_epoch.is_some() {
                        self.fence_stale_brokers()?;
                        self.timers.run(&mut self.context)?;
                        self.idle_records.run(&mut self.context)?;
                    } else {
                        self.timers = Timers::new(&self.options);
                    }
                }
            }
        }
    }

    /// Decides on `first` and further requests, as long as there are some and a flush would not become too large. Returns the
    /// message that is no request, if one came; the end of all handles is a stop.
    fn decide_what_waits(&mut self, first: Option<Message>) -> Option<Message> {
        let mut next = Some(first.unwrap_or(Message::Stop));
        while let Some(message) = next {
            match message {
                // The caller gets NOT_CONTROLLER.
                Message::Decide(_) if self.context.active_epoch.is_none() => {}
                Message::Decide(decide) => decide(&mut self.context),
                other => return Some(other),
            }
            let has_room = self.context.raft.staged_bytes() < self.context.batch_bytes_max;
            next = if has_room { self.inbox.try_recv().ok() } else { None };
        }
        None
    }

    /// Begins to decide when this node has become leader, and ends when it no longer is.
    async fn follow_leadership(&mut self) -> Result<(), ControllerFailure> {
        let context = &mut self.context;
        let led = context.leadership();
        if led == context.active_epoch {
            return Ok(());
        }
        context.refuse_waiting();
        context.heartbeats.clear();
        self.uncommitted.clear();
        if led.is_some() {
            let loader = self.standby.take_over(&mut context.raft).await?;
            context.controller = Controller::new(self.options.settings.clone(), loader);
            activate(context, &self.options)?;
            self.timers = Timers::new(&self.options);
        }
        context.active_epoch = led;
        self.follow_brokers();
        self.contacts.set_active(led.is_some());
        Ok(())
    }

    fn follow_brokers(&mut self) {
        match self.context.active_epoch {
            Some(_) => self.contacts.follow(&self.context.controller.image().cluster),
            None => self.contacts.follow(&self.publisher.latest().cluster),
        }
    }

    /// When an active controller has to look at a broker's session, or at its idle log.
    fn next_decision_at(&self) -> Option<Instant> {
        self.context.active_epoch?;
        let controller = &self.context.controller;
        // A session is valid to the end of its last millisecond.
        let of_session = |at| self.context.started_at + at + Duration::from_millis(1);
        let session = controller.next_session_check().map(of_session);
        let idle = self.idle_records.due_at(controller.image());
        session.into_iter().chain(idle).min()
    }

    fn fence_stale_brokers(&mut self) -> Result<(), UnwritableDecision> {
        let now = self.context.now();
        self.context.controller.expect_heartbeats(now);
        while self.context.failure.is_none() {
            let decision = self.context.controller.decide_fence_stale_broker(now);
            let Some(broker) = decision.response else { break };
            tracing::warn!(%broker, "fencing a broker that has sent no heartbeat");
            self.context.append(&decision.records, decision.atomic)?;
        }
        Ok(())
    }

    fn fence_dead_broker(&mut self, dead: BrokerStart) -> Result<(), UnwritableDecision> {
        let decision = self.context.controller.decide_fence_dead_broker(dead);
        if self.context.active_epoch.is_some() && decision.response {
            tracing::warn!(broker = %dead.id, epoch = %dead.epoch, "fencing a broker whose process has ended");
            self.context.controller.note_death(dead.id);
            self.context.append(&decision.records, decision.atomic)?;
        }
        Ok(())
    }

    /// Flushes the staged records, publishes the image, and replies.
    pub(crate) async fn commit(&mut self) -> Result<(), ControllerFailure> {
        if let Some(failure) = self.context.failure.take() {
            return Err(failure);
        }
        if self.context.active_epoch.is_none() {
            if let Some(bytes) = self.standby.publish(&mut self.context.raft, &self.publisher).await? {
                self.take_snapshot(bytes);
            }
            return Ok(());
        }
        if self.context.raft.has_staged() {
            // Brokers tell how much they have applied by the offset of the last metadata record, which would stay behind the
            // high watermark.
            if self.context.raft.ends_with_control_records() {
                self.context.append(&[MetadataRecord::NoOp(Default::default())], false)?;
            }
            let bytes = self.context.raft.staged_bytes();
            self.context.raft.flush().await?;
            let (end, image) = (self.context.raft.next_offset(), self.context.controller.image_to_publish());
            self.uncommitted.push_back((end, image, bytes));
        }
        let high_watermark = self.context.raft.high_watermark();
        let (mut committed, mut committed_bytes) = (None, 0);
        while self.uncommitted.front().is_some_and(|(end, ..)| Some(*end) <= high_watermark) {
            let (_, image, bytes) = self.uncommitted.pop_front().expect("there is a front");
            committed = Some(image);
            committed_bytes += bytes;
        }
        if let Some(image) = committed {
            self.publisher.publish(image);
            self.take_snapshot(committed_bytes);
        }
        while self.context.waiting.front().is_some_and(|(end, _)| Some(*end) <= high_watermark) {
            let (_, reply) = self.context.waiting.pop_front().expect("there is a front");
            reply(Ok(()));
        }
        // A broker does not send another heartbeat before the reply: a slow disk of ours must not end its session.
        let now = self.context.now();
        for heartbeat in std::mem::take(&mut self.context.heartbeats) {
            self.context.controller.note_heartbeat(&heartbeat, now);
        }
        Ok(())
    }

    fn take_snapshot(&mut self, committed_bytes: usize) {
        let now = self.context.now();
        self.snapshots.take_if_due(&self.context.raft, self.publisher.latest(), committed_bytes, now);
    }
}
