//! How long a shard is busy, and how long a job beside it takes, while 1,000 members in 250 processes and three zones join a streams
//! group with 10,000 tasks, until all have theirs: `cargo run --release --features measuring -p group-coordinator --example streams_time`.

#[allow(dead_code, reason = "tests use more of it")]
#[path = "../tests/groups/cluster.rs"]
mod cluster;
#[allow(dead_code, reason = "tests use more of it")]
#[path = "../tests/groups/streams/thread.rs"]
mod thread;
mod timing;

use std::sync::Arc;

use coordinator::{Ask, Shard, Token};
use group_coordinator::GroupShard;
use group_coordinator::streams::{InternalTopic, Role, StreamsHeartbeat, Subtopology, Topology};
use testkit::coordinator::at;
use thread::Thread;
use timing::{Longest, SETTINGS, timed};

fn main() {
    for standby_replicas in 0..=2 {
        let mut topics = cluster::Topics::default();
        (topics.streams.standby_replicas, topics.streams.rack_tags) =
            (standby_replicas, vec!["zone".to_owned()]);
        let subtopologies = (0..100).map(|number: i32| {
            let name = Arc::<str>::from(number.to_string());
            topics.change([(&*name, Some(100))].into_iter());
            let changelog = InternalTopic {
                name: name.clone(),
                partitions: 0,
                replication_factor: 0,
                configs: Vec::new(),
            };
            Subtopology {
                id: name.clone(),
                source_topics: vec![name],
                changelog_topics: vec![changelog],
                ..Default::default()
            }
        });
        let topology = Arc::new(Topology { epoch: 0, subtopologies: subtopologies.collect() });
        println!("standby replicas: {standby_replicas}");
        join(GroupShard::with_cluster(SETTINGS, topics.view()), &topology).print();
    }
}

fn join(mut shard: GroupShard, topology: &Arc<Topology>) -> Longest {
    let thread = |number: i32| Thread {
        tags: [("zone".to_owned(), (number / 4 % 3).to_string())].into(),
        lag: Some(0),
        ..Thread::new(format!("member-{number:04}-aaaa-bbbb"), number / 4)
    };
    let (mut threads, mut longest, mut now_ms) =
        (Vec::from_iter((0..1_000).map(thread)), Longest::default(), 0);
    while shard.summaries().first().is_none_or(|group| group.state != "Stable") {
        for thread in &mut threads {
            now_ms += 5;
            let mut ask = |request| shard.handle(Token(1), request, at(now_ms)).replies.remove(0).1;
            let request = Box::new(thread.heartbeat(topology)).request();
            let mut reply = timed(&mut longest.heartbeat, || ask(request));
            if reply.is_job() {
                let (_, result) = timed(&mut longest.job, || reply.run_job());
                reply = timed(&mut longest.result, || ask(result));
            }
            thread.apply_response(Box::<StreamsHeartbeat>::answer(reply));
            thread.running = thread.told.clone();
        }
    }
    assert!(threads.iter().all(|thread| thread.tasks(Role::Active).count() == 10));
    longest
}
