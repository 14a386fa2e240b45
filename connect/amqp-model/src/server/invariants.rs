//! The invariants of subscriptions. Debug builds check each subscription that a step has touched, and all builds check the offsets that
//! are offered for trimming.
//!
//! Clients, brokers and the stored state may say anything, so each invariant holds for any input. A check returns the name of the first one
//! that is broken.

use std::ops::Range;

use super::Server;
use crate::store::{Destination, SubscriptionId};

fn first_breach<const N: usize>(rules: [(bool, &'static str); N]) -> Option<&'static str> {
    rules.into_iter().find(|(holds, _)| !holds).map(|(_, name)| name)
}

impl Server {
    /// Checks a subscription, if it still exists. The time grows only with the number of its partitions.
    pub(super) fn breach(&self, id: SubscriptionId) -> Option<&'static str> {
        let subscription = self.subscriptions.get(&id)?;
        let destination = self.destinations.get(&subscription.destination)?;
        first_breach([
            // Trimming would overlook it.
            (destination.subscriptions.contains(&id), "a destination lists all its subscriptions"),
            (destination.answered <= destination.sent, "only a message that was sent is acknowledged"),
            // A delivery below the stored bound does not wait for a commit, so a successor must mark it as a possible duplicate.
            (
                subscription.partitions.iter().all(|it| it.stored.bound <= it.position().bound),
                "no commit lowers the bound on which deliveries rely",
            ),
        ])
    }

    /// Checks the offsets that may be deleted from each partition of a destination.
    pub(super) fn breach_of_trim(
        &self,
        destination: &Destination,
        finished: &[Range<i64>],
    ) -> Option<&'static str> {
        let limits = || {
            let subscriptions = destination.subscriptions.iter().map(|id| &self.subscriptions[id]);
            subscriptions.flat_map(|it| it.partitions.iter().zip(finished).map(|pair| (it.is_stored, pair)))
        };
        first_breach([
            (destination.record.is_own || finished.is_empty(), "only the server's own topics are trimmed"),
            (
                limits().all(|(_, (progress, offsets))| offsets.end <= progress.first_open()),
                "a message is trimmed only after every subscription has finished it",
            ),
            (
                limits().all(|(is_stored, (progress, offsets))| {
                    !is_stored || offsets.end <= progress.stored.first_open
                }),
                "a message is trimmed only after its acknowledgement is stored",
            ),
        ])
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Limits;
    use crate::store::records::{DestinationRecord, PositionRecord};
    use crate::store::{Log, Progress};

    /// A server whose one queue has 20 messages. The first 10 are finished, and that is stored.
    struct Queue(Server, SubscriptionId);

    impl Queue {
        fn new() -> Self {
            let limits = Limits {
                has_logins: false,
                message_bytes: 1,
                held_bytes: 1,
                queue_messages: 100,
                deliveries: 1,
                destinations: 1,
            };
            let mut server = Server::new(limits, String::new(), Box::new(String::new));
            let id = server
                .add_destination("q".into(), Some(DestinationRecord { is_own: true, ..Default::default() }));
            server.destinations.get_mut(&id).unwrap().logs.push(Log { end: 20, ..Log::default() });
            let subscription = server.queue(id);
            let mut queue = Self(server, subscription);
            queue.progress().load_position(PositionRecord { first_open: 10, bound: 0 });
            queue
        }

        fn progress(&mut self) -> &mut Progress {
            &mut self.0.subscriptions.get_mut(&self.1).unwrap().partitions[0]
        }

        fn destination(&mut self) -> &mut Destination {
            self.0.destinations.values_mut().next().unwrap()
        }

        fn breach_of_trim(&self, end: i64) -> Option<&'static str> {
            self.0
                .breach_of_trim(self.0.destinations.values().next().unwrap(), std::slice::from_ref(&(0..end)))
        }
    }

    #[test]
    fn a_wrong_state_breaks_an_invariant() {
        let breach = |bug: fn(&mut Queue)| {
            let mut queue = Queue::new();
            bug(&mut queue);
            queue.0.breach(queue.1)
        };
        assert_eq!(breach(|_| {}), None);
        assert_eq!(
            breach(|it| it.destination().subscriptions.clear()),
            Some("a destination lists all its subscriptions")
        );
        assert_eq!(
            breach(|it| it.destination().answered = 1),
            Some("only a message that was sent is acknowledged")
        );
        assert_eq!(
            breach(|it| it.progress().stored.bound = 1),
            Some("no commit lowers the bound on which deliveries rely")
        );
    }

    #[test]
    fn trimming_too_much_breaks_an_invariant() {
        let mut queue = Queue::new();
        queue.progress().finish(10..12);
        assert_eq!(queue.breach_of_trim(10), None);
        assert_eq!(
            queue.breach_of_trim(12),
            Some("a message is trimmed only after its acknowledgement is stored")
        );
        assert_eq!(
            queue.breach_of_trim(13),
            Some("a message is trimmed only after every subscription has finished it")
        );
        queue.destination().record.is_own = false;
        assert_eq!(queue.breach_of_trim(10), Some("only the server's own topics are trimmed"));
    }

    #[test]
    fn new_messages_in_a_truncated_partition_are_not_trimmed_below_the_old_position() {
        let mut queue = Queue::new();
        assert!(queue.progress().take_over(4));
        assert_eq!(queue.0.positions()[0].finished[0], 0..4);
    }
}
