//! What happens outside this replica: responses, requests of others, and the passing of time.

use std::time::Duration;

use raft::{Moment, Replica, ReplicaEffect, RoleName, UpgradeRefusal};
use tokio::time::{Instant, sleep_until, timeout_at};

use crate::peer_calls::Answer;
use crate::quorum_message::QuorumMessage;
use crate::raft_driver::{QuorumError, RaftDriver};

/// Something that happened outside.
#[derive(Debug)]
pub struct QuorumEvent(Event);

#[derive(Debug)]
enum Event {
    Answer(Answer),
    Message(QuorumMessage),
    Time,
}

/// As good as never.
const YEAR: Duration = Duration::from_secs(365 * 24 * 3600);

impl RaftDriver {
    /// Waits for the next event, to be passed to [`Self::handle`]. May be dropped and called again.
    pub async fn next_event(&mut self) -> QuorumEvent {
        let deadline = self.started_at + self.replica.next_deadline().min(YEAR);
        tokio::select! {
            biased;
            Some(message) = self.messages.recv() => QuorumEvent(Event::Message(message)),
            answer = self.calls.answered() => QuorumEvent(Event::Answer(answer)),
            () = sleep_until(deadline) => QuorumEvent(Event::Time),
        }
    }

    /// Handles an event. Afterwards this replica may have another role, and more may be committed.
    ///
    /// # Errors
    /// If the disk fails, or the other controllers cannot be followed: then this replica must not continue.
    pub async fn handle(&mut self, event: QuorumEvent) -> Result<(), QuorumError> {
        match event.0 {
            Event::Time => {}
            Event::Answer(Answer::Response(id, Ok(response))) => {
                self.problems.entry_answered(&response);
                self.tell(|replica, moment| replica.handle_response(moment, id, response));
                if self.replica.is_answered() {
                    self.problems.solved();
                }
            }
            Event::Answer(Answer::Response(id, Err(error))) => {
                self.problems.no_response(&error);
                self.tell(|replica, moment| replica.handle_no_response(moment, id));
            }
            Event::Answer(Answer::LeaderRefused(epoch)) => {
                tracing::info!(%epoch, "the leader of the metadata quorum refuses connections: its process has ended");
                self.tell(|replica, moment| replica.handle_leader_refused(moment, epoch));
            }
            Event::Answer(Answer::NoProof) => {}
            Event::Message(message) => return self.serve(message).await,
        }
        self.perform_effects().await
    }

    /// A leader that stops tells the other voters, and votes in the election of the next leader. Waits for that one at most
    /// `timeout`.
    ///
    /// # Errors
    /// If the disk fails.
    pub async fn hand_over(&mut self, timeout: Duration) -> Result<(), QuorumError> {
        if !self.leads() || self.info().voters.len() < 2 {
            return Ok(());
        }
        self.resign();
        self.perform_effects().await?;
        let deadline = Instant::now() + timeout;
        while self.replica.role() != RoleName::Follower {
            match timeout_at(deadline, self.next_event()).await {
                Ok(event) => self.handle(event).await?,
                Err(_) => break,
            }
        }
        Ok(())
    }

    /// The reply to a Fetch is sent after its effects: it may have committed records, which others then know.
    async fn serve(&mut self, message: QuorumMessage) -> Result<(), QuorumError> {
        match message {
            QuorumMessage::Request { listener, request, reply } => {
                let caller = self.callers.add(reply);
                self.tell(|replica, moment| replica.handle_request(moment, caller, &listener, request));
                self.perform_effects().await?;
                // Without an effect for it, the caller learns that there is no answer.
                self.callers.end(caller);
            }
            QuorumMessage::Fetch { replica: key, epoch, log_end, reply } => {
                let position =
                    self.tell(|replica, moment| replica.handle_fetch(moment, Some(key), epoch, log_end));
                self.perform_effects().await?;
                let _ = reply.send(position);
            }
            QuorumMessage::FetchSnapshot { replica: key, epoch, reply } => {
                let allowed = self.tell(|replica, moment| replica.handle_snapshot_fetch(moment, &key, epoch));
                self.perform_effects().await?;
                let _ = reply.send(allowed);
            }
            QuorumMessage::VoterChange { change, reply } => {
                let caller = self.callers.add_voter_change(reply);
                self.tell(|replica, moment| replica.handle_voter_change(moment, caller, change));
                self.perform_effects().await?;
            }
        }
        Ok(())
    }

    /// Whether [`Self::upgrade_kraft_version`] is possible.
    ///
    /// # Errors
    /// See [`UpgradeRefusal`].
    pub fn check_kraft_upgrade(&self) -> Result<(), UpgradeRefusal> {
        self.replica.check_kraft_upgrade().map(drop)
    }

    /// Makes a static quorum a dynamic one. The records are staged: it has happened when everything below
    /// [`Self::next_offset`] is committed.
    ///
    /// # Errors
    /// If the records cannot be staged: this replica must not continue. The inner error: nothing has changed.
    pub fn upgrade_kraft_version(&mut self) -> Result<Result<(), UpgradeRefusal>, QuorumError> {
        if let Err(refusal) = self.replica.handle_kraft_upgrade() {
            return Ok(Err(refusal));
        }
        // All earlier effects are executed, and this event has no other one.
        while let Some(effect) = self.replica.poll_effect() {
            match effect {
                ReplicaEffect::AppendControl { records } => self.stage_control(&records)?,
                other => unreachable!("an upgrade only appends, and {other:?} does not belong to it"),
            }
        }
        self.publish();
        Ok(Ok(()))
    }

    /// Passes an event to the consensus machine.
    pub(crate) fn tell<T>(&mut self, event: impl FnOnce(&mut Replica, &Moment<'_>) -> T) -> T {
        let moment = Moment {
            now: Instant::now() - self.started_at,
            random: self.entropy.next_u64(),
            log: self.log.reader(),
        };
        event(&mut self.replica, &moment)
    }
}
