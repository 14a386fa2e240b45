//! A follower and its disk: flushed records, failed writes, and a directory that fails.

use std::path::Path;
use std::time::Duration;

use io::disk::SimulatedDisk;
use tokio::time::sleep;
use types::Offset;

use crate::node_test::{NOW_MS, time_passes_until};
use crate::replica_fetcher_test::{
    FOLLOWER, LEADER, Leader, Setup, batch, elect_leader, follows, open, partition, start_with,
};

const FLUSHES: &[(&str, &str)] = &[("flush.messages", "1")];

#[tokio::test(start_paused = true)]
async fn a_follower_tells_its_leader_of_records_after_it_has_synced_them() {
    for configs in [FLUSHES, &[]] {
        let leader = Leader::new();
        let disk = SimulatedDisk::default();
        let node = start_with(&disk, &leader, Setup { configs, ..Setup::default() }).await;
        *leader.0.flushing.lock() = Some(partition(&node));
        for _ in 0..5 {
            leader.append(0, 3);
            follows(&node, &leader).await;
        }
        let told = || leader.0.asked.lock().values().next().map(|asked| asked.fetch_offset);
        time_passes_until(async || told() == Some(15)).await;
    }
}

#[tokio::test(start_paused = true)]
async fn a_retired_replica_tells_only_of_synced_records() {
    let setup = Setup { replicas: [FOLLOWER, LEADER], ..Setup::default() };
    let node = start_with(&SimulatedDisk::default(), &Leader::new(), setup).await;
    let copy = partition(&node);
    copy.append(batch(0, 3), 1, None, NOW_MS).expect("it leads");
    copy.retire(None);
    assert_eq!((copy.local_log().replicated_end, copy.local_log().log_end), (Offset(0), Offset(3)));
}

#[tokio::test(start_paused = true)]
async fn a_follower_that_counts_written_records_does_not_sync_them() {
    let leader = Leader::new();
    let disk = SimulatedDisk::default();
    let settings = &[("milena.replica.durability", "page-cache")];
    let node = start_with(&disk, &leader, Setup { settings, ..Setup::default() }).await;
    leader.append(0, 3);
    follows(&node, &leader).await;
    let told = || leader.0.asked.lock().values().next().map(|asked| asked.fetch_offset);
    time_passes_until(async || told() == Some(3)).await;
    assert_eq!(partition(&node).log().recovery_point(), Offset(0));
}

#[tokio::test(start_paused = true)]
async fn a_follower_whose_flush_failed_tells_of_nothing_more_until_it_has_recovered() {
    for configs in [FLUSHES, &[]] {
        let leader = Leader::new();
        let disk = SimulatedDisk::default();
        let node = start_with(&disk, &leader, Setup { configs, ..Setup::default() }).await;
        leader.append(0, 3);
        follows(&node, &leader).await;
        let copy = partition(&node);
        time_passes_until(async || copy.log().recovery_point() == Offset(3)).await;
        *leader.0.flushing.lock() = Some(copy.clone());
        disk.set_syncs_left(Some(0));
        leader.append(0, 3);
        while !copy.log().has_failed() {
            sleep(Duration::from_millis(1)).await;
        }
        disk.set_syncs_left(None);
        sleep(Duration::from_secs(5)).await;
        assert_eq!(copy.log().recovery_point(), Offset(3));
        *leader.0.flushing.lock() = None;
        drop((node, copy));
        disk.release_locks();
        let node = open(&disk, &leader, &[]).await;
        follows(&node, &leader).await;
    }
}

#[tokio::test(start_paused = true)]
async fn a_follower_without_a_file_descriptor_for_its_flush_continues_when_there_is_one() {
    // The flush needs one after the other; at each of them there may be none.
    for opens in 0..10 {
        let leader = Leader::new();
        let disk = SimulatedDisk::default();
        let node = start_with(&disk, &leader, Setup { configs: FLUSHES, ..Setup::default() }).await;
        *leader.0.flushing.lock() = Some(partition(&node));
        disk.set_opens_left(Some(opens));
        leader.append(0, 3);
        sleep(Duration::from_secs(3)).await;
        disk.set_opens_left(None);
        follows(&node, &leader).await;
        let told = || leader.0.asked.lock().values().next().map(|asked| asked.fetch_offset);
        time_passes_until(async || told() == Some(3)).await;
    }
}

#[tokio::test(start_paused = true)]
async fn nothing_is_appended_to_a_log_whose_cut_is_not_written_down() {
    let leader = Leader::new();
    let disk = SimulatedDisk::default();
    let node = start_with(&disk, &leader, Setup { replicas: [FOLLOWER, LEADER], ..Setup::default() }).await;
    let copy = partition(&node);
    for _ in 0..4 {
        copy.append(batch(0, 3), 1, None, NOW_MS).expect("it leads");
    }
    // Everything is durable, and the checkpoints are written.
    copy.log().flush().expect("flushed");
    node.broker().partitions().log_dirs().checkpoint_recovery_points().expect("written");
    leader.append(0, 3);
    leader.append(0, 3);
    leader.append(1, 2);
    disk.set_name_changes_left(Some(0));
    elect_leader(&node).await;
    // Time for many attempts, none of which says that the directory has failed.
    sleep(Duration::from_secs(8)).await;
    assert_eq!(copy.log().log_end_offset(), Offset(6), "it is cut, and takes nothing");
    disk.set_name_changes_left(None);
    follows(&node, &leader).await;
}

#[tokio::test(start_paused = true)]
async fn a_directory_that_fails_takes_only_its_own_replicas_with_it() {
    let leader = Leader::new();
    let disk = SimulatedDisk::default();
    let settings = &[("log.dirs", "/one,/two")];
    let node = start_with(&disk, &leader, Setup { partitions: 4, settings, ..Setup::default() }).await;
    let copies = || node.broker().partitions().all();
    let all_follow = || copies().iter().all(|copy| copy.log().offsets() == leader.0.log.offsets());
    leader.append(0, 5);
    time_passes_until(async || all_follow()).await;
    assert_eq!(copies().len(), 4);

    disk.lose(Path::new("/two"));
    leader.append(0, 5);
    time_passes_until(async || copies().len() == 2 && all_follow()).await;
    leader.append(0, 5);
    time_passes_until(async || all_follow()).await;
    assert!(copies().iter().all(|copy| copy.log().path().starts_with("/one")));
}
