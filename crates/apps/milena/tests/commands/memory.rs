//! The memory that a large request needs.

use protocol::api;
use protocol::messages::produce_request::{PartitionProduceData, ProduceRequest, TopicProduceData};
use protocol::messages::produce_response::ProduceResponse;
use record::{BatchBuilder, BatchOptions};

use crate::commands::node::Node;
use crate::commands::wire::Wire;

const MIB: usize = 1 << 20;

fn produce(value: &[u8]) -> ProduceRequest {
    let mut builder = BatchBuilder::new(BatchOptions::default()).expect("no options are wrong");
    builder.append(1_795_253_500_000, None, Some(value), &[]).expect("fits");
    let records = builder.build().expect("built");
    let partition = PartitionProduceData { index: 0, records, ..Default::default() };
    let topic =
        TopicProduceData { name: "large".to_owned(), partition_data: vec![partition], ..Default::default() };
    ProduceRequest { acks: -1, timeout_ms: 30_000, topic_data: vec![topic], ..Default::default() }
}

#[test]
fn a_large_request_is_in_memory_once() {
    const SIZE: usize = 80 * MIB;
    let node = Node::start();
    node.done(&["topic", "create", "large", "-c", "max.message.bytes=100000000"]);
    let before = node.memory_peak_bytes();
    let answer: ProduceResponse = Wire::to(&node.bootstrap).ask(api::PRODUCE, 9, &produce(&vec![7; SIZE]));
    assert_eq!(answer.responses[0].partition_responses[0].error_code, 0);
    let grown = node.memory_peak_bytes() - before;
    assert!((SIZE / 2..SIZE * 5 / 4).contains(&grown), "{} MiB for {}", grown / MIB, SIZE / MIB);
}
