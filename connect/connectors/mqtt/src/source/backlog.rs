//! A subscription puts all retained messages into the server's queue for the session, and a full queue drops new messages. So a
//! task that finds its session first takes the messages that wait there.
//!
//! It subscribes afterwards all the same, because a session can lack filters after a crash of a task or of the server.

/// Tells when the server's queue is empty. MQTT shows that only by a ping that is answered before any further message.
pub(super) struct Backlog {
    /// The most messages that can still be from before the connection. A busy queue is never empty.
    left: usize,
    unanswered_pings: usize,
    /// Whether all messages were acknowledged before the last ping.
    is_quiet: bool,
}

impl Backlog {
    pub(super) fn new(messages_max: usize) -> Self {
        Self { left: messages_max, unanswered_pings: 0, is_quiet: false }
    }

    pub(super) fn is_over(&self) -> bool {
        self.left == 0 || self.is_quiet && self.unanswered_pings == 0
    }

    pub(super) fn wants_ping(&self, unacknowledged: usize) -> bool {
        unacknowledged == 0 && !self.is_quiet
    }

    pub(super) fn handle_ping(&mut self, unacknowledged: usize) {
        (self.unanswered_pings, self.is_quiet) = (self.unanswered_pings + 1, unacknowledged == 0);
    }

    pub(super) fn handle_answer(&mut self) {
        self.unanswered_pings = self.unanswered_pings.saturating_sub(1);
    }

    pub(super) fn handle_message(&mut self) {
        (self.left, self.is_quiet) = (self.left.saturating_sub(1), false);
    }

    /// With QoS 2, the server sends further messages only after this last step.
    pub(super) fn handle_release(&mut self) {
        self.is_quiet = false;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_answer_to_a_ping_after_all_acknowledgements_counts() {
        let mut backlog = Backlog::new(9);
        backlog.handle_ping(0);
        backlog.handle_message();
        assert!(!backlog.wants_ping(1) && backlog.wants_ping(0));
        backlog.handle_ping(0);
        backlog.handle_answer();
        assert!(!backlog.is_over() && !backlog.wants_ping(0));
        backlog.handle_answer();
        assert!(backlog.is_over());
    }

    #[test]
    fn a_busy_session_does_not_delay_the_subscription_for_ever() {
        let mut backlog = Backlog::new(1);
        assert!(!backlog.is_over());
        backlog.handle_message();
        assert!(backlog.is_over());
    }
}
