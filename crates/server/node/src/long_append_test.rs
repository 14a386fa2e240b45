//! Batches that take long to validate or to recompress: other threads do this, and the order of the connection is kept.

use std::sync::Arc;

use broker::partition::Partition;
use broker::produce::Appending;
use broker::produce::{ProduceEntry, ProduceOutcome};
use bytes::Bytes;
use io::Blocking;
use io::disk::SimulatedDisk;
use record::{BatchBuilder, BatchOptions, Codec, Compression};
use types::Offset;

use crate::assembly::Silent;
use crate::node_test::{NOW_MS, create_with, environment, start_in};
use crate::{Environment, Node};

/// A node with the topic `t`, and its partition.
async fn node_with(settings: &[(&str, &str)]) -> (Node, Arc<Partition>) {
    let disk = SimulatedDisk::default();
    let threads = Environment { blocking: Blocking::Threads, ..environment(&disk) };
    let (mut node, _) = start_in(threads, &[]).await;
    node.open(Silent).await.expect("opened");
    create_with(&node, "t", 1, settings).await;
    let partition = node.broker().partitions().all().pop().expect("the topic's only partition");
    (node, partition)
}

/// One record of `size` zeros.
fn batch(codec: Codec, size: usize) -> Bytes {
    let options = BatchOptions { compression: Compression::of(codec), ..BatchOptions::default() };
    let mut builder = BatchBuilder::new(options).expect("a level");
    builder.append(NOW_MS, None, Some(&vec![0; size]), &[]).expect("fits");
    builder.build().expect("built").expect("not empty")
}

fn entry(partition: &Arc<Partition>, records: Bytes) -> ProduceEntry {
    ProduceEntry::new(partition.clone(), records, None)
}

#[tokio::test(start_paused = true)]
async fn a_batch_that_inflates_to_much_is_checked_by_another_thread() {
    let (node, partition) = node_with(&[]).await;
    let small = node.broker().produce().append(vec![entry(&partition, batch(Codec::Zstd, 1000))], 1);
    assert!(matches!(small, Appending::Done(_)), "a small one is not worth the change of threads");

    // The short ones before it are appended at once, those after it later.
    let entries = [1000, 50_000_000, 1000].map(|size| entry(&partition, batch(Codec::Zstd, size)));
    let under_way = node.broker().produce().append(entries.into(), 1);
    assert!(matches!(under_way, Appending::UnderWay(_)));
    assert_eq!(partition.log().log_end_offset(), Offset(2));
    let offsets = under_way.finished().await.outcomes.into_iter().map(|outcome| match outcome {
        ProduceOutcome::Appended(appended) => appended.info.first_offset,
        ProduceOutcome::Refused { error, .. } => panic!("{error}"),
        ProduceOutcome::Checked(..) => panic!("the entry is not buffered"),
    });
    assert_eq!(offsets.collect::<Vec<_>>(), [1, 2, 3].map(Offset));
}

#[tokio::test(start_paused = true)]
async fn records_are_compressed_at_a_high_level_by_another_thread() {
    let settings = [("compression.type", "zstd"), ("compression.zstd.level", "22")];
    let (node, partition) = node_with(&settings).await;
    let under_way = node.broker().produce().append(vec![entry(&partition, batch(Codec::None, 900_000))], 1);
    assert!(matches!(under_way, Appending::UnderWay(_)));
    assert!(matches!(under_way.finished().await.outcomes[..], [ProduceOutcome::Appended(_)]));
    assert_eq!(partition.log().log_end_offset(), Offset(1));
}

#[tokio::test(start_paused = true)]
async fn what_is_dropped_before_its_turn_is_not_appended() {
    let (node, partition) = node_with(&[]).await;
    drop(node.broker().produce().append(vec![entry(&partition, batch(Codec::Zstd, 50_000_000))], 1));
    let next = node.broker().produce().append(vec![entry(&partition, batch(Codec::Zstd, 50_000_000))], 1);
    assert!(matches!(next.finished().await.outcomes[..], [ProduceOutcome::Appended(_)]));
    assert_eq!(partition.log().log_end_offset(), Offset(1));
}
