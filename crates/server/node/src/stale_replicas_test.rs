//! Replicas that are behind: one that starts from a backup does not pass for complete, and one that is away misses no tombstone.

use std::path::Path;
use std::time::Duration;

use io::Disk;
use io::disk::SimulatedDisk;
use record::{BatchBuilder, BatchOptions, Batches, Limits};
use storage::{AppendContext, Log, ReadRequest, ReadUpTo};
use tokio::time::sleep;
use types::{NodeId, PartitionIndex};

use crate::followers_test::Leader;
use crate::node_test::{NOW_MS, start, time_passes_until};
use crate::replica_fetcher_test::partition;

fn append(log: &Log, key: &str, value: Option<&str>) {
    let mut builder = BatchBuilder::new(BatchOptions::default()).expect("no options are wrong");
    builder.append(NOW_MS, Some(key.as_bytes()), value.map(str::as_bytes), &[]).expect("fits");
    let batch = builder.build().expect("built").expect("not empty");
    let epoch = log.latest_epoch().unwrap_or(types::LeaderEpoch(0));
    log.append_as_leader(batch, AppendContext::client(epoch, NOW_MS)).expect("appended");
    log.flush().expect("synced");
}

/// The leader runs without its follower for so long that the follower leaves the ISR.
async fn leader_alone(disk: &SimulatedDisk, configs: &[(&str, &str)]) -> Leader {
    let leader = Leader::start(disk, configs).await;
    append(partition(&leader.node).log(), "deleted", Some("value"));
    sleep(Duration::from_secs(70)).await;
    assert_eq!(leader.isr(), [1]);
    leader
}

/// Whether a broker is still eligible after a crash, with its own directory or with the progress mark of two minutes before.
async fn is_eligible_after_crash(is_restored: bool) -> bool {
    let (simulated, path) = (SimulatedDisk::default(), Path::new("/data/milena-progress"));
    let disk = Disk::Simulated(simulated.clone());
    let leader = leader_alone(&simulated, &[]).await;
    let backup = disk.read(path).expect("the log has grown");
    sleep(Duration::from_secs(60)).await;
    assert_eq!(disk.read(path).expect("it stays"), backup, "an idle broker writes nothing");
    append(partition(&leader.node).log(), "later", Some("value"));
    sleep(Duration::from_secs(60)).await;
    if is_restored {
        disk.write_atomically(path, &backup).expect("written");
    }
    drop(leader);
    let node = start(&simulated.hand_over()).await;
    let image = node.controller().expect("its controller is here").image();
    let state = image.topics.by_name("t").and_then(|it| it.partition(PartitionIndex(0)));
    state.expect("the topic stays").eligible_leader_replicas.contains(&NodeId(1))
}

#[tokio::test(start_paused = true)]
async fn a_broker_that_starts_from_a_backup_is_not_eligible() {
    assert!(is_eligible_after_crash(false).await);
    assert!(!is_eligible_after_crash(true).await);
}

#[tokio::test(start_paused = true)]
async fn a_crash_during_the_start_after_a_clean_stop_is_no_start_from_a_backup() {
    let simulated = SimulatedDisk::default();
    let leader = leader_alone(&simulated, &[]).await;
    leader.node.stop().await.expect("it stops cleanly");
    // A start removes this marker before it registers.
    Disk::Simulated(simulated.clone())
        .remove_file(Path::new("/data/.kafka_cleanshutdown"))
        .expect("the stop was clean");
    let node = start(&simulated.hand_over()).await;
    let image = node.controller().expect("its controller is here").image();
    let state = image.topics.by_name("t").and_then(|it| it.partition(PartitionIndex(0)));
    assert!(state.expect("the topic stays").eligible_leader_replicas.contains(&NodeId(1)));
}

fn tombstones(log: &Log) -> usize {
    let (mut from, mut count) = (log.log_start_offset(), 0);
    loop {
        let request =
            ReadRequest { from, bytes_max: 1 << 20, up_to: ReadUpTo::LogEnd, whole_first_batch: true };
        let Some(region) = log.read(request).expect("in range").region else { return count };
        for batch in Batches::new(region.read().expect("read")) {
            let batch = batch.expect("a batch");
            let mut records = batch.records(Limits::default()).expect("records");
            while let Some(record) = records.next().expect("a record") {
                count += usize::from(record.value.is_none());
            }
            from = batch.last_offset().plus(1);
        }
    }
}

/// Adds a segment, and waits until the cleaner has been through the log.
async fn clean(log: &Log) {
    append(log, "other", Some("value"));
    log.maybe_increment_high_watermark(log.log_end_offset());
    log.roll(NOW_MS).expect("rolled");
    sleep(Duration::from_secs(16)).await;
    assert_eq!(log.first_dirty_offset(), Some(log.log_end_offset()));
}

#[tokio::test(start_paused = true)]
async fn a_tombstone_stays_until_every_replica_has_it() {
    let configs =
        [("cleanup.policy", "compact"), ("delete.retention.ms", "0"), ("min.cleanable.dirty.ratio", "0")];
    let leader = leader_alone(&SimulatedDisk::default(), &configs).await;
    let log = partition(&leader.node).log().clone();
    append(&log, "deleted", None);
    clean(&log).await;
    clean(&log).await;
    assert_eq!(tombstones(&log), 1);
    time_passes_until(async || {
        leader.follow(log.log_end_offset().0).await;
        leader.isr() == [1, 2]
    })
    .await;
    clean(&log).await;
    assert_eq!(tombstones(&log), 0);
}
