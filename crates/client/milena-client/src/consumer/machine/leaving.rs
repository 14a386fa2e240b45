//! Leaves the group when the application unsubscribes or closes the consumer, and ends the state machine.

use tokio::time::Instant;

use super::ConsumerMachine;
use super::application::CallbackKind;
use super::membership::Rebalance;
use super::reconciliation::Reconciliation;
use super::subscription::Subscription;
use crate::error::ClientError;

impl ConsumerMachine {
    /// Starts to leave the group: creates the callback for the assigned partitions.
    pub(crate) fn begin_leaving(&mut self) {
        self.application.forget_callbacks();
        if !self.subscription.is_of_group() {
            return;
        }
        let is_member = self.member.has_generation() && self.member.fatal().is_none();
        let kind = if is_member { CallbackKind::Revoked } else { CallbackKind::Lost };
        self.application.give_up(kind, self.positions.assignment(), &mut self.positions);
        self.member.begin_leaving();
    }

    /// Leaves the group, and removes the subscription and all partitions.
    pub(crate) fn leave(&mut self, why: &str, now: Instant) {
        // Commits must be sent before the member leaves.
        self.advance_commits(now);
        if self.subscription.is_of_group() {
            self.commits.keep_identity(&self.member);
        }
        self.member.leave(why, &mut self.coordinator, &mut self.output);
        self.member.reset(now);
        self.rebalance = Rebalance::default();
        self.reconciliation = Reconciliation::default();
        self.application.left_group();
        self.subscription = Subscription::Nothing;
        self.positions.assign(&[]);
        self.output.forget_errors();
    }

    /// Whether all requests that the coordinator must get have a response.
    pub(crate) fn has_left(&self) -> bool {
        self.has_ended() || (self.member.has_left() && !self.commits.has_single_tries())
    }

    /// Ends the state machine, because the consumer's task has ended. Returns the callbacks that will not be
    /// called.
    pub(crate) fn end(&mut self) -> Vec<Box<dyn FnOnce() + Send>> {
        self.member.fail(ClientError::Closed);
        self.commits.fail_all(&ClientError::Closed, &mut self.output);
        self.take_outcomes()
    }

    /// Whether [`Self::end`] was called.
    pub(crate) const fn has_ended(&self) -> bool {
        matches!(self.member.fatal(), Some(ClientError::Closed))
    }
}
