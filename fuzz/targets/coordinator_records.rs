//! A log of `__consumer_offsets`, replayed into the shard of the group coordinator; then the shard is asked about all that
//! is there, and its deadlines pass.
//!
//! An input is a log as in [`fuzz::logs`], with more choices (2: of a transaction, 4: its marker follows, 8: which commits).
#![no_main]

use coordinator::{Shard, Token, Written};
use fuzz::shards::{NOW, group_shard, share_group_life, streams_group_life};
use group_coordinator::assignors::Assignment;
use group_coordinator::consumer::ConsumerHeartbeat;
use group_coordinator::offsets::FetchOffsets;
use group_coordinator::{DescribeConsumerGroup, DescribeGroup, GroupRequest, GroupShard};
use libfuzzer_sys::fuzz_target;
use types::{LeaderEpoch, Offset, ProducerEpoch, ProducerId, Uuid};

const PRODUCER: (ProducerId, ProducerEpoch) = (ProducerId(5), ProducerEpoch(0));
/// Times that pass.
const DEADLINES: usize = 20;

fuzz_target!(|input: &[u8]| {
    let mut shard = group_shard();
    for (offset, choices, record) in fuzz::logs::records(input) {
        let transaction = (choices & 2 != 0).then_some(PRODUCER);
        // A malformed record ends the loading of its shard; here the next one has its turn.
        let _ = shard.replay(Written { offset, transaction }, &record);
        if choices & 4 != 0 {
            shard.replay_end_of_transaction(PRODUCER, choices & 8 != 0);
        }
    }
    outlive(shard);
});

/// A member that comes to the group, whatever it is.
fn joining(group_id: String) -> ConsumerHeartbeat {
    ConsumerHeartbeat {
        group_id,
        member_id: "comes".to_owned(),
        member_epoch: 0,
        group_instance_id: None,
        rack_id: None,
        rebalance_timeout_ms: Some(1_000),
        subscribed_topics: Some(vec!["t".into()]),
        subscribed_regex: None,
        is_regex_valid: true,
        server_assignor: None,
        owned: Some(Assignment::default()),
        client_id: "client".to_owned(),
        client_host: "/127.0.0.1".to_owned(),
        fresh_id: Uuid::ZERO,
    }
}

fn outlive(mut shard: GroupShard) {
    let mut now = NOW;
    let _ = shard.loaded(LeaderEpoch(0), now);
    for group_id in shard.groups().ids() {
        let group_id = group_id.to_string();
        let fetch =
            FetchOffsets { group_id: group_id.clone(), member: None, partitions: None, require_stable: true };
        let describe = GroupRequest::Describe(DescribeGroup(group_id.clone()));
        let describe_consumer = GroupRequest::ConsumerDescribe(DescribeConsumerGroup(group_id.clone()));
        let join = GroupRequest::ConsumerHeartbeat(Box::new(joining(group_id.clone())));
        for request in share_group_life(&group_id).into_iter().chain(streams_group_life(&group_id)) {
            assert_eq!(shard.handle(Token(1), request, now).replies.len(), 1);
        }
        for request in [GroupRequest::FetchOffsets(fetch), describe, describe_consumer, join] {
            let step = shard.handle(Token(1), request, now);
            assert_eq!(step.replies.len(), 1);
            for (offset, record) in (1 << 32..).map(Offset).zip(&step.records) {
                let written = Written { offset, transaction: None };
                shard.replay(written, record).expect("what the shard writes it can read");
            }
        }
        let _ = shard.why(&group_id, now);
    }
    for _ in 0..DEADLINES {
        let Some(deadline_ms) = shard.next_deadline_ms() else { break };
        now.clock_ms = now.clock_ms.saturating_add(deadline_ms.saturating_sub(now.uptime_ms).max(0));
        now.uptime_ms = now.uptime_ms.max(deadline_ms);
        let _ = shard.handle_timeout(now);
    }
}
