//! Executes the effects of the consensus machine, in their order: see [`ReplicaEffect`] for what each promises.

use raft::{ControlRecord, OffsetAndEpoch, ReplicaEffect};
use types::{LeaderEpoch, Offset};

use crate::metadata_log::MetadataLogError;
use crate::raft_driver::{AppendFailure, QuorumError, RaftDriver};

impl RaftDriver {
    /// Executes effects until the machine waits for an event.
    pub(crate) async fn perform_effects(&mut self) -> Result<(), QuorumError> {
        loop {
            while let Some(effect) = self.replica.poll_effect() {
                self.perform(effect).await?;
            }
            self.tell(|replica, moment| replica.handle_ready(moment));
            match self.replica.poll_effect() {
                Some(effect) => self.perform(effect).await?,
                None => break,
            }
        }
        self.publish();
        Ok(())
    }

    /// Executes the effects of a start, on a thread that may block: those of the only voter, which leads at once.
    pub(crate) fn perform_first_effects(&mut self) -> Result<(), QuorumError> {
        while let Some(effect) = self.replica.poll_effect() {
            match effect {
                ReplicaEffect::PersistElection { state, kraft_version } => {
                    let voters = self.replica.control_records().voters();
                    self.election_file.write(&state, voters, kraft_version)?;
                }
                ReplicaEffect::BecameLeader { epoch, opening } => self.begin_epoch(epoch, &opening)?,
                other => {
                    unreachable!("a start only elects the only voter, and {other:?} does not belong to it")
                }
            }
        }
        Ok(())
    }

    async fn perform(&mut self, effect: ReplicaEffect) -> Result<(), QuorumError> {
        let now_ms = self.clock.now_ms();
        match effect {
            ReplicaEffect::PersistElection { state, kraft_version } => {
                let voters = self.replica.control_records().voters().clone();
                let file = self.election_file.clone();
                self.blocking.run(move || file.write(&state, &voters, kraft_version)).await?;
            }
            ReplicaEffect::Send { id, to, request } => self.calls.send(id, to, request),
            ReplicaEffect::CheckLeader { to, epoch } => self.calls.check_leader(&to, epoch),
            ReplicaEffect::Respond { to, response } => self.callers.respond(to, response),
            ReplicaEffect::BecameLeader { epoch, opening } => self.begin_epoch(epoch, &opening)?,
            ReplicaEffect::LeadershipEnded { epoch } => {
                tracing::info!(%epoch, "no longer leading the metadata quorum");
                self.as_leader.clear();
                self.activity.note_end_of_leadership();
                self.replica.handle_staged_dropped(self.log.end().offset);
                // Before the log changes, no reader may take it for the leader's.
                self.publish();
                let appender = self.log.appender();
                self.blocking.run(move || appender.flush()).await?;
            }
            ReplicaEffect::Append { records, epoch } => {
                let before = self.log.end().offset;
                match self.as_follower.append(self.log.appender(), records, epoch, now_ms).await {
                    Ok(control_records) => {
                        for (offset, record) in control_records {
                            self.replica.handle_control_record(offset, &record)?;
                        }
                        let (now, end) = (self.started_at.elapsed(), self.log.end().offset);
                        self.activity.note_fetched(end.0 - before.0);
                        self.replica.handle_log_appended(now, end);
                    }
                    Err(AppendFailure::Received(error)) => {
                        tracing::warn!(%error, "records of the metadata log arrived corrupted; they are fetched again");
                        self.replica.handle_damaged_records(self.started_at.elapsed());
                    }
                    Err(AppendFailure::Log(error)) => return Err(error.into()),
                }
            }
            ReplicaEffect::Truncate { offset } => {
                tracing::info!(%offset, "truncating the metadata log, which differs from the leader's");
                let appender = self.log.appender();
                self.blocking.run(move || appender.truncate_to(offset, now_ms)).await?;
            }
            ReplicaEffect::BeginSnapshot { id } => {
                tracing::info!(snapshot = %id, "fetching a snapshot of the metadata");
                self.as_follower.begin_snapshot(self.log.directory(), id)?;
            }
            ReplicaEffect::AppendSnapshot { position, part } => {
                self.as_follower.append_snapshot(position, &part)?;
            }
            ReplicaEffect::InstallSnapshot { id } => self.install_snapshot(id, now_ms).await?,
            ReplicaEffect::HighWatermarkAdvanced { offset } => {
                self.log.advance_high_watermark(offset);
                self.activity.note_commit(offset);
            }
            ReplicaEffect::Refused { from, error } => self.problems.refused(&from, error),
            ReplicaEffect::Fail(failure) => return Err(failure.into()),
            ReplicaEffect::AppendControl { records } => self.stage_control(&records)?,
            ReplicaEffect::VoterChangeEnded { to, result } => self.callers.end_voter_change(to, result),
        }
        Ok(())
    }

    async fn install_snapshot(&mut self, id: OffsetAndEpoch, now_ms: i64) -> Result<(), QuorumError> {
        let now = self.started_at.elapsed();
        match self.as_follower.complete_snapshot(self.log.appender(), id, now_ms).await {
            Ok(None) => {}
            Ok(Some(snapshot)) => {
                self.log.replace_snapshots(id, now_ms)?;
                self.replica.handle_snapshot_installed(now, id, &snapshot.control_records)?;
            }
            Err(MetadataLogError::Snapshot(error)) => {
                tracing::warn!(%error, "a snapshot of the metadata arrived corrupted; it is fetched again");
                self.replica.handle_damaged_records(now);
            }
            Err(error) => return Err(error.into()),
        }
        Ok(())
    }

    /// Stages the first records of `epoch`, which begins at the log's end. Control records take effect at once.
    fn begin_epoch(&mut self, epoch: LeaderEpoch, opening: &[ControlRecord]) -> Result<(), QuorumError> {
        let start = self.log.end().offset;
        tracing::info!(%epoch, start_offset = %start, "leading the metadata quorum");
        self.activity.note_leadership(start);
        self.log.begin_epoch(epoch)?;
        self.as_leader.begin_epoch(epoch, start, opening, self.clock.now_ms())?;
        self.replay_staged(start, opening)
    }

    /// Stages control records at the offsets after the staged records.
    pub(crate) fn stage_control(&mut self, records: &[ControlRecord]) -> Result<(), QuorumError> {
        let base_offset = self.as_leader.stage_control(records, self.clock.now_ms())?;
        self.replay_staged(base_offset, records)?;
        let control_records = self.replica.control_records();
        let kraft_version = control_records.kraft_version().level();
        tracing::info!(voters = %control_records.voters(), kraft_version, "changing the metadata quorum");
        Ok(())
    }

    /// Control records take effect as soon as they have an offset.
    fn replay_staged(&mut self, base_offset: Offset, records: &[ControlRecord]) -> Result<(), QuorumError> {
        for (index, record) in (0..).zip(records) {
            self.replica.handle_control_record(base_offset.plus(index), record)?;
        }
        Ok(())
    }
}
