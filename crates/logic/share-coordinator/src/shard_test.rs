use std::collections::{BTreeMap, BTreeSet};

use coordinator::Ask;
use io::Entropy;
use testkit::coordinator::FaultyCoordinator;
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
    let leader_epoch = LeaderEpoch(leader_epoch);
    let batches = vec![batch];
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

type Coordinator = FaultyCoordinator<ShareShard>;

fn leading() -> Coordinator {
    let mut coordinator = Coordinator::new(Vec::new());
    coordinator.reload(new_shard);
    coordinator
}

fn state(coordinator: &mut Coordinator, index: i32) -> Result<ShareState, StateError> {
    coordinator.ask(of(index, ReadState(LeaderEpoch(0))))
}

#[test]
fn earlier_leaders_and_earlier_states_are_fenced() {
    let mut coordinator = leading();
    assert_eq!(coordinator.ask(accept(0, (1, 0), 5)), Err(StateError::NotInitialized));
    coordinator.ask(initialize(0, 2)).unwrap();
    coordinator.ask(of(0, ReadState(LeaderEpoch(4)))).unwrap();
    for _ in 0..2 {
        assert_eq!(coordinator.ask(accept(0, (2, 3), 5)), Err(StateError::FencedLeaderEpoch));
        assert_eq!(coordinator.ask(accept(0, (1, 4), 5)), Err(StateError::FencedStateEpoch));
        assert_eq!(coordinator.ask(initialize(0, 1)), Err(StateError::FencedStateEpoch));
        assert_eq!(coordinator.ask(accept(0, (2, 4), 5)), Ok(()));
        coordinator.reload(new_shard);
    }
}

#[test]
fn the_pruned_log_has_the_same_state() {
    let mut coordinator = leading();
    let from = |offset| Maintained::NeededFrom(Offset(offset));
    (0..2).for_each(|index| coordinator.ask(initialize(index, 1)).unwrap());
    (1..10).for_each(|offset| coordinator.ask(accept(1, (1, 0), offset * 2)).unwrap());
    assert_eq!(coordinator.ask(Maintain::default()), from(0), "the idle partition holds the log");
    while coordinator.advance(COLD_MS) {}
    assert_eq!(coordinator.ask(Maintain::default()), from(11));
    while coordinator.advance(2 * COLD_MS) {}
    assert_eq!(coordinator.ask(Maintain::default()), from(11), "an idle shard writes nothing");

    let before = [0, 1].map(|index| state(&mut coordinator, index).unwrap());
    assert_eq!(before[1].batches.len(), 9);
    coordinator.prune(Offset(11));
    coordinator.reload(new_shard);
    assert_eq!([0, 1].map(|index| state(&mut coordinator, index).unwrap()), before);

    assert_eq!(coordinator.ask(Maintain { deleted_topics: BTreeSet::from([TOPIC]) }), from(13));
    assert_eq!(state(&mut coordinator, 0), Err(StateError::NotInitialized));
}

/// What the callers know of one share partition. Each offset is accepted once, in one state epoch.
#[derive(Default)]
struct Known {
    /// The last state epoch whose initialization was answered.
    epoch: i32,
    asked: BTreeSet<(i32, i64)>,
    answered: BTreeSet<(i32, i64)>,
}

impl Known {
    fn check(&self, state: &ShareState) {
        assert!(state.state_epoch >= self.epoch, "an initialization is lost: {state:?}");
        let offsets = state.batches.iter().flat_map(|it| it.first_offset..=it.last_offset);
        let stored: BTreeSet<_> = offsets.map(|offset| (state.state_epoch, offset)).collect();
        assert!(stored.is_subset(&self.asked), "a write of another epoch is in {state:?}");
        let lost = self.answered.difference(&stored).find(|(epoch, _)| *epoch == state.state_epoch);
        assert_eq!(lost, None, "an answered write is not in {state:?}");
    }
}

#[test]
fn what_was_answered_survives_failed_appends_lost_leaders_and_pruning() {
    testkit::seeds::each(30, |seed| {
        let dice = Entropy::from_seed(seed);
        let mut coordinator = leading();
        let mut known = <[Known; 3]>::default();
        let mut waiting = BTreeMap::new();
        let mut pruned = Offset(0);
        (0..3).for_each(|index| coordinator.ask(initialize(index, 0)).unwrap());
        for step in 1..=500 {
            // The last partition is seldom written, so that its snapshot becomes cold.
            let index = dice.below(21) as i32 / 10;
            let epoch = known[index as usize].epoch;
            let mut request = None;
            match dice.below(40) {
                0 => {
                    coordinator.lose_uncommitted(&dice);
                    coordinator.reload(new_shard);
                    (0..)
                        .zip(&known)
                        .for_each(|(index, it)| it.check(&state(&mut coordinator, index).unwrap()));
                }
                1 => request = Some(initialize(index, step).request()),
                2..5 => request = Some(Maintain::default().request()),
                5..8 => _ = coordinator.advance(coordinator.now_ms() + COLD_MS / 2),
                8..18 => coordinator.commit(),
                _ => {
                    known[index as usize].asked.insert((epoch, step.into()));
                    request = Some(accept(index, (epoch, 0), step.into()).request());
                }
            }
            waiting
                .extend(request.map(|request| (coordinator.request(request), (index as usize, epoch, step))));
            while let Some((token, reply)) = coordinator.next_reply(Some(&dice), new_shard) {
                let (index, epoch, step) = waiting.remove(&token).expect("a request has one reply");
                match reply {
                    Some(ShareReply::Initialize(Ok(()))) => known[index].epoch = step,
                    Some(ShareReply::Write(Ok(()))) => _ = known[index].answered.insert((epoch, step.into())),
                    Some(ShareReply::Maintain(Maintained::NeededFrom(offset))) => pruned = pruned.max(offset),
                    Some(ShareReply::Write(Err(StateError::FencedStateEpoch))) | None => {}
                    Some(other) => panic!("{other:?}"),
                }
                coordinator.prune(pruned);
            }
        }
        coordinator.commit();
        while coordinator.next_reply(None, new_shard).is_some() {}
        let in_memory = [0, 1, 2].map(|index| state(&mut coordinator, index).unwrap());
        coordinator.reload(new_shard);
        assert_eq!([0, 1, 2].map(|index| state(&mut coordinator, index).unwrap()), in_memory);
        known.iter().zip(&in_memory).for_each(|(known, state)| known.check(state));
        let answered: usize = known.iter().map(|it| it.answered.len()).sum();
        assert!(answered > 50 && pruned > Offset(50), "{answered} writes, pruned to {pruned}");
    });
}
