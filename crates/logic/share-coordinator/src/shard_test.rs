use std::collections::BTreeSet;

use coordinator::{Ask, CoordinatorRecord, Shard, Token, Written};
use io::Entropy;
use testkit::coordinator::{FaultyCoordinator, at};
use types::{LeaderEpoch, Offset, PartitionIndex, TopicIdPartition, Uuid};

use crate::*;

const TOPIC: Uuid = Uuid::from_halves(1, 1);
const COLD_MS: i64 = 1_000;

fn new_shard() -> ShareShard {
    ShareShard::new(ShareSettings { updates_per_snapshot: 3, cold_ms: COLD_MS })
}

fn of<T>(index: i32, request: T) -> OfPartition<T> {
    let partition = TopicIdPartition { topic_id: TOPIC, partition: PartitionIndex(index) };
    OfPartition { key: SharePartitionKey { group_id: "g".into(), partition }, exists: true, request }
}

fn initialize(index: i32, state_epoch: i32) -> OfPartition<InitializeState> {
    of(index, InitializeState { state_epoch, start_offset: Offset(0) })
}

fn accept(index: i32, (state_epoch, leader_epoch): (i32, i32), offset: i64) -> OfPartition<WriteState> {
    let batch = StateBatch {
        first_offset: offset,
        last_offset: offset,
        delivery_state: StateBatch::ACKNOWLEDGED,
        delivery_count: 1,
    };
    let (leader_epoch, batches) = (LeaderEpoch(leader_epoch), vec![batch]);
    of(
        index,
        WriteState(ShareState {
            state_epoch,
            leader_epoch,
            start_offset: Offset(0),
            delivery_complete_count: 0,
            batches,
        }),
    )
}

/// A shard whose appends succeed, and its log.
struct Fixture {
    shard: ShareShard,
    log: Vec<CoordinatorRecord>,
    now_ms: i64,
}

impl Fixture {
    fn replaying(log: &[CoordinatorRecord]) -> Self {
        let mut shard = new_shard();
        for (offset, record) in (0..).zip(log) {
            shard.replay(Written { offset: Offset(offset), transaction: None }, record).unwrap();
        }
        shard.appended(Offset(log.len() as i64));
        Self { shard, log: log.to_vec(), now_ms: 0 }
    }

    fn ask<R: Ask<ShareShard>>(&mut self, request: R) -> R::Answer {
        let mut step = self.shard.handle(Token(1), request.request(), at(self.now_ms));
        self.log.append(&mut step.records);
        self.shard.appended(Offset(self.log.len() as i64));
        R::answer(step.replies.pop().unwrap().1)
    }

    fn state(&mut self, index: i32) -> Result<ShareState, StateError> {
        self.ask(of(index, ReadState(LeaderEpoch(0))))
    }
}

#[test]
fn earlier_leaders_and_earlier_states_are_fenced() {
    let mut fixture = Fixture::replaying(&[]);
    assert_eq!(fixture.ask(accept(0, (1, 0), 5)), Err(StateError::NotInitialized));
    fixture.ask(initialize(0, 2)).unwrap();
    fixture.ask(of(0, ReadState(LeaderEpoch(4)))).unwrap();
    for mut fixture in [Fixture::replaying(&fixture.log), fixture] {
        assert_eq!(fixture.ask(accept(0, (2, 3), 5)), Err(StateError::FencedLeaderEpoch));
        assert_eq!(fixture.ask(accept(0, (1, 4), 5)), Err(StateError::FencedStateEpoch));
        assert_eq!(fixture.ask(initialize(0, 1)), Err(StateError::FencedStateEpoch));
        assert_eq!(fixture.ask(accept(0, (2, 4), 5)), Ok(()));
    }
}

#[test]
fn the_pruned_log_has_the_same_state() {
    let mut fixture = Fixture::replaying(&[]);
    (0..2).for_each(|index| fixture.ask(initialize(index, 1)).unwrap());
    (1..10).for_each(|offset| fixture.ask(accept(1, (1, 0), offset * 2)).unwrap());
    assert_eq!(
        fixture.ask(Maintain::default()),
        Maintained::NeededFrom(Offset(0)),
        "the idle partition holds the log"
    );
    fixture.now_ms = COLD_MS;
    assert_eq!(fixture.ask(Maintain::default()), Maintained::NeededFrom(Offset(11)));
    let mut pruned = Fixture::replaying(&fixture.log[11..]);
    (0..2).for_each(|index| assert_eq!(pruned.state(index), fixture.state(index)));
    assert_eq!(pruned.state(1).unwrap().batches.len(), 9);

    fixture.now_ms += COLD_MS;
    assert_eq!(
        fixture.ask(Maintain::default()),
        Maintained::NeededFrom(Offset(11)),
        "an idle shard writes nothing"
    );
    assert_eq!(
        fixture.ask(Maintain { deleted_topics: BTreeSet::from([TOPIC]) }),
        Maintained::NeededFrom(Offset(13))
    );
    assert_eq!(fixture.state(0), Err(StateError::NotInitialized));
}

#[test]
fn what_was_answered_survives_failed_appends_and_lost_leaders() {
    testkit::seeds::each(30, |seed| {
        let (dice, mut start) = (Entropy::from_seed(seed), Fixture::replaying(&[]));
        start.ask(initialize(0, 1)).unwrap();
        let mut coordinator = FaultyCoordinator::<ShareShard>::new(start.log);
        let (mut asked, mut answered, mut epoch) = (Vec::new(), Vec::new(), 0);
        coordinator.commit();
        coordinator.runtime.lead(LeaderEpoch(epoch));
        for offset in 1..200 {
            match dice.below(20) {
                0 => {
                    epoch += 1;
                    coordinator.lose_uncommitted(&dice);
                    coordinator.restart();
                    coordinator.runtime.lead(LeaderEpoch(epoch));
                }
                1..6 => coordinator.commit(),
                _ => asked.push((coordinator.request(accept(0, (1, 0), offset).request()), offset)),
            }
            while let Some((token, reply)) = coordinator.next_reply(Some(&dice), new_shard) {
                let is_written = reply == Some(ShareReply::Write(Ok(())));
                answered.extend(
                    asked.iter().filter(|(it, _)| *it == token && is_written).map(|(_, offset)| *offset),
                );
            }
        }
        let state = Fixture::replaying(&coordinator.log()[..coordinator.committed()]).state(0).unwrap();
        let has =
            |offset: &i64| state.batches.iter().any(|it| (it.first_offset..=it.last_offset).contains(offset));
        assert!(answered.len() > 20 && answered.iter().all(has), "{answered:?} in {state:?}");
    });
}
