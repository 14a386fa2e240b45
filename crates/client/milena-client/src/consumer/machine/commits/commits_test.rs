//! Automatic commits of a consumer with manually assigned partitions.

use std::sync::Arc;
use std::time::Duration;

use protocol::messages::find_coordinator_response::{Coordinator, FindCoordinatorResponse};
use protocol::messages::offset_commit_request::OffsetCommitRequest;
use protocol::messages::offset_commit_response::OffsetCommitResponse;
use tokio::time::Instant;
use types::{Offset, TopicPartition};

use super::super::{ConsumerMachine, Effect, Event, Now, Position};
use super::*;
use crate::config::ClientConfig;
use crate::consumer::ConsumerConfig;
use crate::metadata::ClusterMetadata;

struct Play {
    machine: ConsumerMachine,
    now: Instant,
}

impl Play {
    /// A consumer that has read t-0 up to offset 7, and commits every 5 seconds.
    fn new() -> Self {
        let now = Instant::now();
        let client = ClientConfig::new(Vec::new(), "test").punctual();
        let mut machine = ConsumerMachine::new(Arc::new(ConsumerConfig::of_group("g")), client, now);
        let partition = TopicPartition::new("t", 0);
        machine.assign(std::slice::from_ref(&partition)).expect("nothing is subscribed to");
        machine.seek(&partition, Position::at(Offset(7))).expect("it is assigned");
        Self { machine, now }
    }

    /// The commit that is sent after this time, if the coordinator is known.
    fn commit_after(&mut self, wait: Duration) -> Option<(u64, OffsetCommitRequest)> {
        self.now += wait;
        loop {
            self.machine.advance(Now { at: self.now, wall_ms: 0 }, &ClusterMetadata::default());
            let effects = std::iter::from_fn(|| self.machine.poll_effect()).collect::<Vec<_>>();
            let mut is_found = false;
            for effect in effects {
                match effect {
                    Effect::FindCoordinator(_) => {
                        let coordinators = vec![Coordinator::default()];
                        let found = FindCoordinatorResponse { coordinators, ..Default::default() };
                        self.machine.handle(Event::Coordinator(Ok(found)), self.now);
                        is_found = true;
                    }
                    Effect::Coordinator { call: CoordinatorCall::Commit { id, request }, .. } => {
                        return Some((id, request));
                    }
                    _ => {}
                }
            }
            if !is_found {
                return None;
            }
        }
    }

    fn is_answered(&mut self, id: u64, answer: Result<OffsetCommitResponse, ClientError>) {
        self.machine.handle(Event::Committed { id, answer }, self.now);
    }
}

fn offset((_, request): &(u64, OffsetCommitRequest)) -> i64 {
    request.topics[0].partitions[0].committed_offset
}

#[tokio::test]
async fn positions_are_committed_while_a_poll_waits() {
    let mut play = Play::new();
    play.machine.poll_began(play.now);
    assert!(play.commit_after(Duration::from_secs(4)).is_none());
    let woken = play.machine.advance(Now { at: play.now, wall_ms: 0 }, &ClusterMetadata::default());
    assert!(woken.is_some_and(|at| at <= play.now + Duration::from_secs(1)));
    let commit = play.commit_after(Duration::from_secs(1)).expect("the interval has passed");
    assert_eq!(offset(&commit), 7);
}

#[tokio::test]
async fn an_automatic_commit_that_fails_is_repeated_after_the_backoff() {
    let mut play = Play::new();
    play.machine.poll_began(play.now);
    let (id, _) = play.commit_after(Duration::from_secs(5)).expect("the interval has passed");
    let lost = ClientError::disconnected("one:1".to_owned(), "closed".to_owned());
    play.is_answered(id, Err(lost));
    assert!(play.commit_after(Duration::ZERO).is_none());
    assert!(play.commit_after(Duration::from_millis(99)).is_none());
    let repeated = play.commit_after(Duration::from_millis(1)).expect("retry.backoff.ms has passed");
    assert_eq!(offset(&repeated), 7);
    play.is_answered(repeated.0, Ok(OffsetCommitResponse::default()));
    assert!(play.commit_after(Duration::from_secs(4)).is_none(), "the next one is due after the interval");
}

#[tokio::test]
async fn what_is_due_is_committed_before_other_partitions_are_assigned() {
    let other = [TopicPartition::new("t", 1)];
    for (waited, is_due) in [(4, false), (5, true)] {
        let mut play = Play::new();
        play.now += Duration::from_secs(waited);
        play.machine.commit_before_assignment(play.now);
        play.machine.assign(&other).expect("nothing is subscribed to");
        let commit = play.commit_after(Duration::ZERO);
        assert_eq!(commit.as_ref().map(offset), is_due.then_some(7));
    }
}

#[tokio::test]
async fn another_try_does_not_set_back_what_a_later_commit_has_set() {
    let mut play = Play::new();
    let until = play.now + Duration::from_secs(60);
    let partition = |index| TopicPartition::new("t", index);
    let at = |index, offset| (partition(index), OffsetAndMetadata::at(Offset(offset)));
    play.machine.commit([at(0, 10), at(1, 10)].into(), Some(until), None);
    let (first, _) = play.commit_after(Duration::ZERO).expect("it is sent");
    play.machine.commit([at(0, 20)].into(), Some(until), None);
    let (second, _) = play.commit_after(Duration::ZERO).expect("it does not wait");
    let lost = ClientError::disconnected("one:1".to_owned(), "closed".to_owned());
    play.is_answered(first, Err(lost));
    assert!(play.commit_after(Duration::from_secs(1)).is_none(), "the later one may still be set");
    play.is_answered(second, Ok(OffsetCommitResponse::default()));
    let (again, request) = play.commit_after(Duration::ZERO).expect("it is tried again");
    let sent: Vec<_> = request.topics[0].partitions.iter().map(|it| it.partition_index).collect();
    assert_eq!((again, sent), (first, vec![1]));
}
