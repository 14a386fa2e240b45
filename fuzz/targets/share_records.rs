//! A log of `__share_group_state`, replayed into the shard of the share coordinator. Then a leader reads the state of a share partition,
//! delivers records, ends their locks in every way, and writes that.
//!
//! An input is a log as in [`fuzz::logs`].
#![no_main]

use coordinator::{Ask, Shard, Token, Written};
use fuzz::shards::{NOW, of_partition, share_shard};
use libfuzzer_sys::fuzz_target;
use share_coordinator::partition::{
    AcknowledgeType, Acknowledgement, AcquireRequest, Limits, LogBatch, SharePartition,
};
use share_coordinator::{DeleteState, Maintain, ReadState, ReadSummary, ShareShard, WriteState};
use types::{LeaderEpoch, Offset};

const LIMITS: Limits =
    Limits { deliveries_max: 5, locks_max: 100, lock_ms: 1_000, may_renew: true, has_dead_letters: true };
const LEADER: LeaderEpoch = LeaderEpoch(i32::MAX);

fuzz_target!(|input: &[u8]| {
    let mut shard = share_shard();
    for (offset, _, record) in fuzz::logs::records(input) {
        // A malformed record ends the loading of its shard; here the next one has its turn.
        let _ = shard.replay(Written { offset, transaction: None }, &record);
    }
    let _ = shard.loaded(LeaderEpoch(0), NOW);
    ask(&mut shard, Maintain::default());
    let _ = ask(&mut shard, of_partition(ReadSummary)).expect("the partition exists").lag(Offset(1_000));
    if let Ok(state) = ask(&mut shard, of_partition(ReadState(LEADER)))
        && state.start_offset.0 >= 0
    {
        let mut partition = SharePartition::new(state, LEADER, &LIMITS);
        for kind in AcknowledgeType::ALL {
            deliver(&mut partition, kind);
            while let Some((change, ticket)) = partition.next_write() {
                partition.written(change.start_offset, ticket);
                // It is refused if the log has a negative state epoch.
                let _ = ask(&mut shard, of_partition(WriteState(change)));
            }
        }
    }
    assert_eq!(ask(&mut shard, of_partition(DeleteState)), Ok(()));
    let deleted_topics = shard.topics();
    ask(&mut shard, Maintain { deleted_topics });
});

fn ask<R: Ask<ShareShard>>(shard: &mut ShareShard, request: R) -> R::Answer {
    let mut step = shard.handle(Token(1), request.request(), NOW);
    for record in &step.records {
        let written = Written { offset: Offset(0), transaction: None };
        share_shard().replay(written, record).expect("what the shard writes it can read");
    }
    R::answer(step.replies.pop().expect("it answers at once").1)
}

fn deliver(partition: &mut SharePartition, kind: AcknowledgeType) {
    if let Some(from) = partition.next_offset(&LIMITS) {
        let is_empty = from.0 % 5 == 4;
        let batch = LogBatch { offsets: from.0..from.0.saturating_add(20), is_aborted: false, is_empty };
        let request = AcquireRequest {
            member: "m".into(),
            records_max: 10,
            batch_records: 5,
            is_exact: from.0 % 2 == 0,
        };
        let acquired = partition.acquire(from, &[batch], &request, &LIMITS, 0);
        assert_eq!(acquired.is_empty(), is_empty, "the next record is delivered, but no empty batch alone");
        let all: Vec<_> = acquired
            .iter()
            .map(|it| Acknowledgement { offsets: it.offsets.start..=it.offsets.end - 1, kind })
            .collect();
        assert_eq!(partition.acknowledge("m", &all, &LIMITS, 0), Ok(()));
    }
    partition.expire(&LIMITS, LIMITS.lock_ms);
    while let Some(letters) = partition.dead_letters() {
        partition.archive(letters.offsets);
    }
}
