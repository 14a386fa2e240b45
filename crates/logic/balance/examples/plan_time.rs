//! Measures the planning time for 10,000 partitions on 100 brokers:
//! `cargo run --release --features measuring -p balance --example plan_time`.

#![allow(clippy::disallowed_methods, reason = "it measures time")]

use std::time::Instant;

use balance::{Availability, Broker, ClusterLoad, Health, Partition};
use types::load::Rates;
use types::{NodeId, TopicPartition};

const BROKERS: u64 = 100;
const PARTITIONS: u64 = 10_000;

/// A cluster with three racks. `used` is the number of brokers that hold replicas: each partition has three replicas among the first `used`
/// brokers. Some partitions are 100 times as large, or as busy, as a typical partition.
fn cluster(used: u64) -> ClusterLoad {
    let mut state = 1_u64;
    let mut below = |bound: u64| {
        state = state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        (state >> 33) % bound
    };
    let broker = |id: u64| Broker {
        id: NodeId(id as i32),
        rack: Some(format!("rack-{}", id % 3)),
        availability: Availability::Serving,
        room: u64::MAX,
        lacks_store: false,
    };
    let partition = |number: u64| {
        let replicas = (0..3).map(|at| NodeId((3 * below(used / 3) + (number + at) % 3) as i32)).collect();
        let mut skewed =
            |unit: u64| unit * [1, 1, 1, 1, 1, 1, 10, 10, 10, 100][below(10) as usize] * below(1000);
        let bytes = skewed(100_000);
        let rates = Rates { bytes_in: skewed(100), bytes_out: skewed(200) };
        let name = TopicPartition::new(format!("topic-{}", number / 20), (number % 20) as i32);
        let cpu = (rates.bytes_in + rates.bytes_out) as f64 / 1e8;
        Partition { bytes, rates, cpu, ..Partition::new(name, replicas, Health::InSync) }
    };
    ClusterLoad {
        brokers: (0..BROKERS).map(broker).collect(),
        partitions: (0..PARTITIONS).map(partition).collect(),
    }
}

fn measure(title: &str, plan: impl FnOnce() -> balance::Plan) {
    let began = Instant::now();
    let moves = plan().moves.len();
    println!("{title}: {moves} moves in {:.0?}", began.elapsed());
}

fn main() {
    let half = cluster(BROKERS / 2);
    let all = cluster(BROKERS);
    let leaving: Vec<NodeId> = (0..10).map(NodeId).collect();
    measure("half of the brokers are new", || balance::even_out(&half));
    measure("one broker is new", || balance::even_out(&all));
    measure("ten brokers are drained", || balance::drain(&all, &leaving).expect("the others have room"));
}
