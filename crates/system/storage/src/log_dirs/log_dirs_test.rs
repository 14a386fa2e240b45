//! Data directories across restarts.

use std::path::Path;
use std::sync::Arc;

use ::io::disk::SimulatedDisk;
use ::io::{Disk, Entropy};
use bytes::Bytes;
use config::TopicConfig;
use record::{BatchBuilder, BatchOptions};
use types::{BrokerEpoch, LeaderEpoch, NodeId, Offset, TopicPartition, Uuid};

use super::*;
use crate::AppendContext;
use crate::checkpoint::{MetaProperties, OffsetCheckpointKind};
use crate::cleaner::CleanerSettings;

pub(super) const NOW_MS: i64 = 1_000_000;

fn start(disk: &Disk) -> LogDirs {
    start_with(disk, &["/data"])
}

pub(super) fn start_with(disk: &Disk, paths: &[&str]) -> LogDirs {
    let lock = |(at, path): (usize, &&str)| {
        let mut directory = DataDirectory::lock(disk.clone(), Path::new(path)).expect("free");
        let meta = MetaProperties::new("c".to_owned(), NodeId(1), Some(Uuid::from_halves(7, 7 + at as u64)));
        directory.set_meta(meta).expect("written");
        directory
    };
    let directories = paths.iter().enumerate().map(lock).collect();
    LogDirs::begin(disk.clone(), Entropy::from_seed(1), LogSettings::default(), directories).expect("begun")
}

fn config() -> Arc<TopicConfig> {
    Arc::new(TopicConfig { file_delete_delay_ms: 1_000, ..TopicConfig::default() })
}

fn batch() -> Bytes {
    let mut builder = BatchBuilder::new(BatchOptions::default()).expect("no options are wrong");
    builder.append(NOW_MS, Some(b"k"), Some(b"value"), &[]).expect("fits");
    builder.build().expect("built").expect("not empty")
}

fn append(log: &Log) {
    log.append_as_leader(batch(), AppendContext::client(LeaderEpoch(0), NOW_MS)).expect("appended");
}

#[test]
fn a_clean_stop_keeps_logs_ids_and_offsets() {
    let simulated = SimulatedDisk::default();
    let disk = Disk::Simulated(simulated.clone());
    let partition = TopicPartition::new("t", 0);
    let topic_id = Uuid::from_halves(1, 2);
    let dirs = start(&disk);
    let log = dirs.create(&partition, topic_id, config(), NOW_MS).expect("made");
    assert_eq!(dirs.directory_id(&partition), Some(Uuid::from_halves(7, 7)));
    append(&log);
    log.maybe_increment_high_watermark(Offset(1));
    dirs.close(BrokerEpoch(5));
    drop((dirs, log));
    simulated.release_locks();

    let dirs = start(&disk);
    assert!(dirs.had_clean_shutdown());
    assert_eq!(dirs.clean_shutdown_epoch(), Some(BrokerEpoch(5)));
    let found = dirs.find().expect("listed");
    assert_eq!(found.len(), 1);
    assert_eq!((&found[0].name.partition, found[0].topic_id), (&partition, Some(topic_id)));
    let log = dirs.open(&found[0], config(), NOW_MS).expect("opened");
    assert_eq!((log.log_end_offset(), log.high_watermark()), (Offset(1), Offset(1)));
}

#[test]
fn a_log_whose_topic_has_records_in_remote_storage_is_left_as_it_is() {
    let disk = SimulatedDisk::default();
    let dirs = start(&Disk::Simulated(disk.clone()));
    let (partition, new) = (TopicPartition::new("t", 0), TopicPartition::new("t", 1));
    dirs.create(&partition, Uuid::from_halves(1, 2), config(), NOW_MS).expect("made");
    let starts = dirs.directories()[0].checkpoint(OffsetCheckpointKind::LogStart);
    starts.write(&BTreeMap::from([(partition.clone(), Offset(0))])).expect("as Kafka writes it");
    drop(dirs);
    disk.release_locks();
    let dirs = start(&Disk::Simulated(disk));
    let found = dirs.find().expect("listed").remove(0);
    let remote = Arc::new(TopicConfig { remote_storage_enable: true, ..TopicConfig::default() });
    let refused = [
        dirs.open(&found, remote.clone(), NOW_MS).expect_err("refused"),
        dirs.create(&new, Uuid::from_halves(1, 2), remote, NOW_MS).expect_err("refused"),
    ];
    assert!(refused.iter().all(|error| matches!(error, OpenLogError::RemoteRecords) && error.is_temporary()));
    assert!(dirs.has_log_of(&partition) && !dirs.has_log_of(&new));
    dirs.open(&found, config(), NOW_MS).expect("remote storage was switched off");
}

#[test]
fn a_log_whose_topic_became_diskless_needs_a_store() {
    let disk = SimulatedDisk::default();
    let dirs = start(&Disk::Simulated(disk.clone()));
    dirs.create(&TopicPartition::new("t", 0), Uuid::from_halves(1, 2), config(), NOW_MS).expect("made");
    drop(dirs);
    disk.release_locks();
    let dirs = start(&Disk::Simulated(disk));
    let storage_mode = config::StorageMode::Diskless;
    let diskless = TopicConfig { remote_storage_enable: true, storage_mode, ..TopicConfig::default() };
    let opened = dirs.open(&dirs.find().expect("listed")[0], Arc::new(diskless), NOW_MS);
    assert!(matches!(opened, Err(OpenLogError::RemoteRecords)));
}

#[test]
fn logs_that_are_made_at_the_same_time_are_spread_over_the_directories() {
    let dirs = start_with(&Disk::Simulated(SimulatedDisk::default()), &["/data", "/more"]);
    std::thread::scope(|scope| {
        for first in 0..8 {
            let dirs = &dirs;
            scope.spawn(move || {
                for partition in (first..64).step_by(8) {
                    let partition = TopicPartition::new("t", partition);
                    dirs.create(&partition, Uuid::from_halves(1, 2), config(), NOW_MS).expect("made");
                }
            });
        }
    });
    let in_first = dirs.all().iter().filter(|(partition, _)| dirs.directory_of(partition) == Some(0)).count();
    assert_eq!((dirs.all().len(), in_first), (64, 32));
}

#[test]
fn a_kill_keeps_what_was_appended() {
    let simulated = SimulatedDisk::default();
    let disk = Disk::Simulated(simulated.clone());
    let partition = TopicPartition::new("t", 0);
    let dirs = start(&disk);
    let log = dirs.create(&partition, Uuid::from_halves(1, 2), config(), NOW_MS).expect("made");
    append(&log);
    append(&log);
    drop((dirs, log));
    simulated.release_locks();

    let dirs = start(&disk);
    assert!(!dirs.had_clean_shutdown());
    let found = dirs.find().expect("listed");
    let log = dirs.open(&found[0], config(), NOW_MS).expect("opened");
    assert_eq!(log.log_end_offset(), Offset(2));
}

#[test]
fn a_deleted_log_is_out_of_sight_at_once_and_off_the_disk_later() {
    let disk = Disk::Simulated(SimulatedDisk::default());
    let partition = TopicPartition::new("t", 0);
    let dirs = start(&disk);
    let log = dirs.create(&partition, Uuid::from_halves(1, 2), config(), NOW_MS).expect("made");
    append(&log);
    let slice = log.read(crate::ReadRequest {
        from: Offset(0),
        bytes_max: 1_000,
        up_to: crate::ReadUpTo::LogEnd,
        whole_first_batch: true,
    });
    let region = slice.expect("read").region.expect("a batch");
    assert!(dirs.delete(&partition, NOW_MS).expect("renamed"));
    assert!(dirs.get(&partition).is_none());
    assert!(!dirs.delete(&partition, NOW_MS).expect("nothing to rename"));
    let names: Vec<_> = dirs.find().expect("listed").into_iter().map(|found| found.name.kind).collect();
    assert_eq!(names, [DirectoryKind::Delete]);
    assert_eq!(dirs.remove_deleted(NOW_MS + 999).expect("nothing to do"), 0);
    assert_eq!(dirs.remove_deleted(NOW_MS + 1_000).expect("removed"), 1);
    assert!(dirs.find().expect("listed").is_empty());
    assert!(!region.read().expect("a reader that holds the file goes on").is_empty());
}

#[test]
fn a_deleted_log_is_in_the_way_of_a_new_one_only_until_its_directory_can_be_renamed() {
    let simulated = SimulatedDisk::default();
    let dirs = start(&Disk::Simulated(simulated.clone()));
    let partition = TopicPartition::new("t", 0);
    let make = |topic_id| dirs.create(&partition, Uuid::from_halves(1, topic_id), config(), NOW_MS);
    append(&make(2).expect("made"));
    simulated.set_name_changes_left(Some(0));
    dirs.delete(&partition, NOW_MS).expect_err("the disk refuses");
    assert!(!dirs.has_log_of(&partition), "it is nobody's");
    make(3).expect_err("the old one is in the way");
    simulated.set_name_changes_left(None);
    assert_eq!(make(3).expect("made").log_end_offset(), Offset(0));
    assert_eq!(dirs.remove_deleted(NOW_MS + 1_000).expect("removed"), 1);
    assert!(dirs.has_log_of(&partition), "the new one stays");
}

#[test]
fn a_deleted_log_goes_although_its_directory_could_not_be_renamed_at_first() {
    let simulated = SimulatedDisk::default();
    let disk = Disk::Simulated(simulated.clone());
    let dirs = start(&disk);
    let partition = TopicPartition::new("t", 0);
    dirs.create(&partition, Uuid::from_halves(1, 2), config(), NOW_MS).expect("made");
    simulated.set_name_changes_left(Some(0));
    dirs.delete(&partition, NOW_MS).expect_err("the disk refuses");
    assert_eq!(dirs.remove_deleted(NOW_MS + 1_000).expect("nothing is marked"), 0);
    simulated.set_name_changes_left(None);
    assert_eq!(dirs.remove_deleted(NOW_MS + 1_000).expect("removed"), 1);
    assert!(dirs.find().expect("listed").is_empty());
}

#[test]
fn a_deleted_log_whose_directory_can_be_renamed_only_at_the_stop_is_no_stray_to_the_next_start() {
    let simulated = SimulatedDisk::default();
    let dirs = start(&Disk::Simulated(simulated.clone()));
    let partition = TopicPartition::new("t", 0);
    dirs.create(&partition, Uuid::from_halves(1, 2), config(), NOW_MS).expect("made");
    simulated.set_name_changes_left(Some(0));
    dirs.delete(&partition, NOW_MS).expect_err("the disk refuses");
    simulated.set_name_changes_left(None);
    dirs.close(BrokerEpoch(5));
    let kinds: Vec<_> = dirs.find().expect("listed").into_iter().map(|found| found.name.kind).collect();
    assert_eq!(kinds, [DirectoryKind::Delete]);
}

#[test]
fn unflushed_bytes_stay_below_the_bound() {
    let disk = Disk::Simulated(SimulatedDisk::default());
    let dirs = start(&disk);
    for partition in 0..3 {
        let name = TopicPartition::new("t", partition);
        let log = dirs.create(&name, Uuid::from_halves(1, 2), config(), NOW_MS).expect("made");
        for _ in 0..=partition {
            append(&log);
        }
    }
    let size = batch().len() as u64;
    assert_eq!(dirs.flush_beyond(6 * size).expect("enough room"), 0);
    assert_eq!(dirs.flush_beyond(4 * size).expect("flushed"), 1, "the largest goes first and is enough");
    dirs.checkpoint_recovery_points().expect("written");
    let recovery_points =
        dirs.directories()[0].checkpoint(OffsetCheckpointKind::RecoveryPoint).read().expect("read");
    assert_eq!(recovery_points[&TopicPartition::new("t", 2)], Offset(3));
    assert_eq!(recovery_points[&TopicPartition::new("t", 0)], Offset(0));
}

#[test]
fn a_log_that_failed_keeps_the_others_from_nothing() {
    let simulated = SimulatedDisk::default();
    let dirs = start(&Disk::Simulated(simulated.clone()));
    let mut config = TopicConfig::clone(&config());
    config.cleanup_policy.compact = true;
    config.min_cleanable_dirty_ratio = 0.0;
    config.retention_ms = 1;
    let config = Arc::new(config);
    let logs = ["a", "b", "c"].map(|topic| {
        let name = TopicPartition::new(topic, 0);
        let log = dirs.create(&name, Uuid::from_halves(1, 2), config.clone(), NOW_MS).expect("made");
        append(&log);
        log.roll(NOW_MS).expect("rolled");
        append(&log);
        log.maybe_increment_high_watermark(Offset(2));
        log
    });
    simulated.set_syncs_left(Some(0));
    logs[0].flush().expect_err("the disk refuses");
    simulated.set_syncs_left(None);
    assert!(logs[0].has_failed());

    let flushed = dirs.flush_beyond(0).expect("the others are flushed");
    assert_eq!((flushed, logs[1].recovery_point(), logs[2].recovery_point()), (2, Offset(2), Offset(2)));
    let next = dirs.next_to_clean(NOW_MS).expect("two need it");
    assert_ne!(next.partition, TopicPartition::new("a", 0));
    assert!(dirs.apply_retention(NOW_MS + 100, |_| true).is_err(), "somebody has to hear of it");
    assert_eq!((logs[1].log_start_offset(), logs[2].log_start_offset()), (Offset(2), Offset(2)));
}

#[test]
fn a_log_that_cannot_be_cleaned_now_lets_another_go_first() {
    let simulated = SimulatedDisk::default();
    let dirs = start(&Disk::Simulated(simulated.clone()));
    let mut config = TopicConfig::clone(&config());
    config.cleanup_policy.compact = true;
    config.min_cleanable_dirty_ratio = 0.0;
    let config = Arc::new(config);
    for topic in ["a", "b"] {
        let name = TopicPartition::new(topic, 0);
        let log = dirs.create(&name, Uuid::from_halves(1, 2), config.clone(), NOW_MS).expect("made");
        append(&log);
        log.maybe_increment_high_watermark(Offset(1));
        log.roll(NOW_MS).expect("rolled");
    }
    let next = || dirs.next_to_clean(NOW_MS).expect("both need it");
    let first = next();
    simulated.set_bytes_left(Some(0));
    dirs.begin_cleaning(&first, CleanerSettings::default(), NOW_MS).expect_err("there is no room");
    assert_ne!(next().partition, first.partition);
    assert_eq!(next().partition, first.partition, "it has its turn again");
}

#[test]
fn a_directory_that_cannot_be_removed_keeps_no_other() {
    let simulated = SimulatedDisk::default();
    let disk = Disk::Simulated(simulated.clone());
    let dirs = start(&disk);
    for partition in 0..3 {
        let name = TopicPartition::new("t", partition);
        dirs.create(&name, Uuid::from_halves(1, 2), config(), NOW_MS).expect("made");
        dirs.delete(&name, NOW_MS).expect("renamed");
    }
    simulated.set_name_changes_left(Some(0));
    dirs.remove_deleted(NOW_MS + 1_000).expect_err("the disk refuses");
    simulated.set_name_changes_left(None);
    assert_eq!(dirs.remove_deleted(NOW_MS + 1_000).expect("removed"), 3);
}

#[test]
fn only_a_start_inside_a_segment_is_checkpointed() {
    let disk = Disk::Simulated(SimulatedDisk::default());
    let dirs = start(&disk);
    for partition in 0..2 {
        let name = TopicPartition::new("t", partition);
        let log = dirs.create(&name, Uuid::from_halves(1, 2), config(), NOW_MS).expect("made");
        append(&log);
        append(&log);
        log.maybe_increment_high_watermark(Offset(2));
        if partition == 1 {
            log.maybe_increment_log_start(Offset(1)).expect("below the high watermark");
        }
    }
    dirs.checkpoint_log_starts().expect("written");
    let starts = dirs.directories()[0].checkpoint(OffsetCheckpointKind::LogStart).read().expect("read");
    assert_eq!(starts.into_iter().collect::<Vec<_>>(), [(TopicPartition::new("t", 1), Offset(1))]);
}

#[test]
fn a_checkpoint_is_written_only_if_it_has_changed_or_is_gone() {
    let disk = Disk::Simulated(SimulatedDisk::default());
    let dirs = start(&disk);
    let partition = TopicPartition::new("t", 0);
    let log = dirs.create(&partition, Uuid::from_halves(1, 2), config(), NOW_MS).expect("made");
    let path = Path::new("/data/replication-offset-checkpoint");
    let checkpointed = || {
        dirs.checkpoint_high_watermarks().expect("written");
        let known = dirs.directories()[0].checkpoint(OffsetCheckpointKind::Replication).read().expect("read");
        known.get(&partition).copied()
    };
    assert_eq!(checkpointed(), Some(Offset(0)));
    disk.write_atomically(path, b"0\n0\n").expect("written");
    assert_eq!(checkpointed(), None, "the offsets are the same, so the file is left alone");
    disk.remove_file(path).expect("removed");
    assert_eq!(checkpointed(), Some(Offset(0)));
    append(&log);
    log.maybe_increment_high_watermark(Offset(1));
    assert_eq!(checkpointed(), Some(Offset(1)));
}

/// Two logs whose starts were moved, closed cleanly.
fn two_logs_with_moved_starts(simulated: &SimulatedDisk) -> Disk {
    let disk = Disk::Simulated(simulated.clone());
    let dirs = start(&disk);
    for partition in 0..2 {
        let name = TopicPartition::new("t", partition);
        let log = dirs.create(&name, Uuid::from_halves(1, 2), config(), NOW_MS).expect("made");
        append(&log);
        append(&log);
        append(&log);
        log.maybe_increment_high_watermark(Offset(2));
        log.maybe_increment_log_start(Offset(1)).expect("below the high watermark");
    }
    dirs.close(BrokerEpoch(5));
    simulated.release_locks();
    disk
}

/// Opens the logs of [`two_logs_with_moved_starts`]; no checkpointed offset of them is lost.
fn check_moved_starts(dirs: &LogDirs) {
    let found = dirs.find().expect("listed");
    assert_eq!(found.len(), 2);
    for found in found {
        let log = dirs.open(&found, config(), NOW_MS).expect("opened");
        let offsets = (log.log_start_offset(), log.recovery_point(), log.high_watermark());
        assert_eq!(offsets, (Offset(1), Offset(3), Offset(2)), "{}", found.name.partition);
    }
}

fn write_all_checkpoints(dirs: &LogDirs) {
    dirs.checkpoint_recovery_points().expect("written");
    dirs.checkpoint_log_starts().expect("written");
    dirs.checkpoint_high_watermarks().expect("written");
}

#[test]
fn a_crash_while_logs_are_being_opened_forgets_nothing_of_those_that_are_not() {
    let simulated = SimulatedDisk::default();
    let disk = two_logs_with_moved_starts(&simulated);
    for opened_before_the_crash in [0, 1] {
        let dirs = start(&disk);
        write_all_checkpoints(&dirs);
        let found = dirs.find().expect("listed");
        assert_eq!(found.len(), 2);
        write_all_checkpoints(&dirs);
        for found in &found[..opened_before_the_crash] {
            dirs.open(found, config(), NOW_MS).expect("opened");
        }
        // A new topic writes them, too, if one with the same name existed before.
        write_all_checkpoints(&dirs);
        drop(dirs);
        simulated.crash(&Entropy::from_seed(3));
    }
    let dirs = start(&disk);
    assert!(!dirs.had_clean_shutdown());
    check_moved_starts(&dirs);
}

#[test]
fn a_clean_stop_forgets_nothing_of_logs_that_were_not_opened() {
    let simulated = SimulatedDisk::default();
    let disk = two_logs_with_moved_starts(&simulated);
    let dirs = start(&disk);
    let found = dirs.find().expect("listed");
    dirs.open(&found[0], config(), NOW_MS).expect("opened");
    dirs.close(BrokerEpoch(6));
    drop(dirs);
    simulated.release_locks();

    let dirs = start(&disk);
    assert!(dirs.had_clean_shutdown());
    check_moved_starts(&dirs);
}

#[test]
fn a_stop_is_clean_after_a_kill_once_every_log_was_opened() {
    let simulated = SimulatedDisk::default();
    let disk = two_logs_with_moved_starts(&simulated);
    drop(start(&disk));
    simulated.release_locks();
    for opened in [1, 2] {
        let dirs = start(&disk);
        assert!(!dirs.had_clean_shutdown(), "before {opened} logs were opened");
        for found in &dirs.find().expect("listed")[..opened] {
            dirs.open(found, config(), NOW_MS).expect("opened");
        }
        dirs.close(BrokerEpoch(6));
        drop(dirs);
        simulated.release_locks();
    }
    assert!(start(&disk).had_clean_shutdown());
}

#[test]
fn a_directory_that_takes_no_checkpoints_keeps_no_other_from_a_clean_stop() {
    let simulated = SimulatedDisk::default();
    let disk = Disk::Simulated(simulated.clone());
    let begin = || {
        let lock = |path: &str| DataDirectory::lock(disk.clone(), Path::new(path)).expect("free");
        let directories = ["/a", "/b", "/c"].map(lock).into();
        LogDirs::begin(disk.clone(), Entropy::from_seed(1), LogSettings::default(), directories)
            .expect("begun")
    };
    let dirs = begin();
    // It blocks the temporary file of the checkpoint.
    let in_the_way = Path::new("/b/recovery-point-offset-checkpoint.tmp");
    disk.create_directory(in_the_way).expect("made");
    dirs.close(BrokerEpoch(5));
    drop(dirs);
    simulated.release_locks();
    assert_eq!(begin().had_clean_shutdown, [true, false, true]);
}

#[test]
fn a_log_made_anew_is_not_held_to_what_was_said_of_the_one_before() {
    let simulated = SimulatedDisk::default();
    let disk = two_logs_with_moved_starts(&simulated);
    let dirs = start(&disk);
    let found = dirs.find().expect("listed");
    dirs.set_aside(&found[0]).expect("renamed");
    let again = found[0].name.partition.clone();
    let log = dirs.create(&again, Uuid::from_halves(3, 4), config(), NOW_MS).expect("made");
    append(&log);
    drop((dirs, log));
    simulated.release_locks();

    let dirs = start(&disk);
    let starts: Vec<Offset> = (dirs.find().expect("listed").iter())
        .filter(|found| found.name.kind == DirectoryKind::Current)
        .map(|found| dirs.open(found, config(), NOW_MS).expect("opened").log_start_offset())
        .collect();
    assert_eq!(starts, [Offset(0), Offset(1)], "the other log, not yet open then, kept its start");
}

#[test]
fn what_replaces_records_that_were_cut_off_is_neither_flushed_nor_compacted_after_a_crash() {
    let simulated = SimulatedDisk::default();
    let disk = Disk::Simulated(simulated.clone());
    let partition = TopicPartition::new("t", 0);
    let open = |dirs: &LogDirs| {
        let found = dirs.find().expect("listed");
        dirs.open(&found[0], config(), NOW_MS).expect("opened")
    };
    let dirs = start(&disk);
    let log = dirs.create(&partition, Uuid::from_halves(1, 2), config(), NOW_MS).expect("made");
    (0..3).for_each(|_| append(&log));
    dirs.close(BrokerEpoch(5));
    let compacted = dirs.directories()[0].checkpoint(OffsetCheckpointKind::Cleaner);
    compacted.write(&BTreeMap::from([(partition.clone(), Offset(3))])).expect("written");
    drop((dirs, log));
    simulated.release_locks();

    let dirs = start(&disk);
    let log = open(&dirs);
    assert_eq!((log.recovery_point(), log.first_dirty_offset()), (Offset(3), Some(Offset(3))));
    assert!(dirs.truncate_to(&partition, Offset(1), NOW_MS).expect("cut"));
    (0..3).for_each(|_| append(&log));
    drop((dirs, log));
    simulated.release_locks();

    let log = open(&start(&disk));
    assert_eq!(log.log_end_offset(), Offset(4));
    assert_eq!((log.recovery_point(), log.first_dirty_offset()), (Offset(1), Some(Offset(1))));
}

#[test]
fn a_truncation_that_the_checkpoints_do_not_know_is_told_after_a_restart() {
    let simulated = SimulatedDisk::default();
    let disk = Disk::Simulated(simulated.clone());
    let partition = TopicPartition::new("t", 0);
    let dirs = start(&disk);
    let log = dirs.create(&partition, Uuid::from_halves(1, 2), config(), NOW_MS).expect("made");
    (0..3).for_each(|_| append(&log));
    log.flush().expect("flushed");
    dirs.checkpoint_recovery_points().expect("written");
    simulated.set_bytes_left(Some(0));
    dirs.truncate_to(&partition, Offset(1), NOW_MS).expect_err("there is no room for the checkpoints");
    simulated.set_bytes_left(None);
    drop((dirs, log));
    simulated.release_locks();

    let dirs = start(&disk);
    let log = dirs.open(&dirs.find().expect("listed")[0], config(), NOW_MS).expect("opened");
    assert!(log.is_below_checkpoints());
    dirs.complete_truncation(&partition).expect("there is room");
    let points = dirs.directories()[0].checkpoint(OffsetCheckpointKind::RecoveryPoint).read().expect("read");
    assert_eq!(points[&partition], Offset(1));
    drop((dirs, log));
    simulated.release_locks();

    let dirs = start(&disk);
    let log = dirs.open(&dirs.find().expect("listed")[0], config(), NOW_MS).expect("opened");
    assert!(!log.is_below_checkpoints());
}

#[test]
fn a_log_that_a_killed_node_did_not_finish_is_a_log_and_gets_its_topics_id() {
    let simulated = SimulatedDisk::default();
    let disk = Disk::Simulated(simulated.clone());
    let topic_id = Uuid::from_halves(1, 2);
    disk.create_directory(Path::new("/data/t-0")).expect("made");
    disk.write_atomically(Path::new("/data/t-0/partition.metadata.tmp"), b"").expect("written");
    let dirs = start(&disk);
    let found = dirs.find().expect("listed").remove(0);
    assert!(found.topic_id.is_none() && !dirs.is_foreign(&found));
    dirs.open(&found, config(), NOW_MS).expect("opened");
    assert!(dirs.complete_topic_id(&found, topic_id).expect("written"));
    assert_eq!(dirs.find().expect("listed")[0].topic_id, Some(topic_id));
    assert!(!dirs.complete_topic_id(&found, Uuid::from_halves(1, 3)).expect("read"), "it is another topic's");
}

#[test]
fn files_of_another_program_are_no_log_and_are_in_the_way_of_one() {
    let disk = Disk::Simulated(SimulatedDisk::default());
    disk.create_directory(Path::new("/data/project-2")).expect("made");
    disk.write_atomically(Path::new("/data/project-2/notes"), b"mine").expect("written");
    let dirs = start(&disk);
    let partition = TopicPartition::new("project", 2);
    assert!(!dirs.has_log_of(&partition));
    let refused = dirs.create(&partition, Uuid::from_halves(1, 2), config(), NOW_MS);
    assert!(matches!(refused, Err(OpenLogError::Io { .. })), "{refused:?}");
    assert_eq!(disk.read(Path::new("/data/project-2/notes")).expect("still there"), b"mine");
}

#[test]
fn records_are_flushed_once_they_have_waited_for_flush_ms() {
    let disk = Disk::Simulated(SimulatedDisk::default());
    let dirs = start(&disk);
    let config = Arc::new(TopicConfig { flush_ms: 1_000, ..TopicConfig::default() });
    let name = TopicPartition::new("t", 0);
    let log = dirs.create(&name, Uuid::from_halves(1, 2), config, NOW_MS).expect("made");
    dirs.flush_overdue(NOW_MS + 5_000).expect("nothing to flush");
    append(&log);
    log.append_as_leader(batch(), AppendContext::client(LeaderEpoch(0), NOW_MS + 900)).expect("appended");
    dirs.flush_overdue(NOW_MS + 999).expect("nothing is overdue");
    assert_eq!((log.recovery_point(), log.unflushed_messages()), (Offset(0), 2));
    dirs.flush_overdue(NOW_MS + 1_000).expect("flushed");
    assert_eq!((log.recovery_point(), log.unflushed_ms(NOW_MS + 1_000)), (Offset(2), None));
    log.append_as_leader(batch(), AppendContext::client(LeaderEpoch(0), NOW_MS + 1_500)).expect("appended");
    dirs.flush_overdue(NOW_MS + 2_499).expect("nothing is overdue");
    assert_eq!(log.unflushed_ms(NOW_MS + 2_499), Some(999), "the age is that of the oldest unflushed record");
}

#[test]
fn a_log_that_cannot_be_flushed_does_not_keep_others_from_it() {
    let dirs = start(&Disk::Simulated(SimulatedDisk::default()));
    let config = Arc::new(TopicConfig { flush_ms: 0, ..TopicConfig::default() });
    let logs = [0, 1].map(|partition| {
        let name = TopicPartition::new("t", partition);
        let log = dirs.create(&name, Uuid::from_halves(1, 2), config.clone(), NOW_MS).expect("made");
        append(&log);
        log
    });
    logs[0].delete().expect("removed");
    dirs.flush_overdue(NOW_MS).expect_err("the first log has failed");
    assert_eq!((logs[0].recovery_point(), logs[1].recovery_point()), (Offset(0), Offset(1)));
}

#[test]
fn a_directory_is_described_with_its_logs_and_its_room() {
    let dirs = start(&Disk::Simulated(SimulatedDisk::default()));
    let partition = TopicPartition::new("t", 3);
    let log = dirs.create(&partition, Uuid::from_halves(1, 2), config(), NOW_MS).expect("made");
    append(&log);
    let described = dirs.describe();
    assert_eq!(described.len(), 1);
    assert_eq!(described[0].path, Path::new("/data"));
    assert!(described[0].space.as_ref().expect("it is there").usable > 0);
    let logs: Vec<_> = described[0].logs.iter().map(|(partition, log)| (partition, log.size())).collect();
    assert_eq!(logs, [(&partition, log.size())]);
}

/// Lets every disk operation fail in turn while a log is created, and checks the remaining files.
fn check_that_making_heals(refuse_after: impl Fn(&SimulatedDisk, Option<u64>)) {
    let mut refused = 0;
    for left in 0.. {
        let simulated = SimulatedDisk::default();
        let disk = Disk::Simulated(simulated.clone());
        let partition = TopicPartition::new("t", 0);
        let dirs = start(&disk);
        refuse_after(&simulated, Some(left));
        let made = dirs.create(&partition, Uuid::from_halves(1, 2), config(), NOW_MS);
        assert_eq!(dirs.has_log_of(&partition), made.is_ok(), "refused after {left}");
        if made.is_ok() {
            break;
        }
        assert!(!disk.exists(Path::new("/data/t-0")), "refused after {left}");
        refused += 1;
        refuse_after(&simulated, None);
        let log = dirs.create(&partition, Uuid::from_halves(1, 2), config(), NOW_MS).expect("made");
        append(&log);
        drop((dirs, log));
        simulated.release_locks();
        let dirs = start(&disk);
        let found = dirs.find().expect("listed");
        assert_eq!((found.len(), found[0].topic_id), (1, Some(Uuid::from_halves(1, 2))));
    }
    assert!(refused > 1, "the disk was asked at {refused} points");
}

#[test]
fn a_log_that_a_full_disk_did_not_let_be_made_is_made_when_there_is_room() {
    check_that_making_heals(SimulatedDisk::set_bytes_left);
}

#[test]
fn a_log_that_a_failing_disk_did_not_let_be_made_is_made_when_it_works() {
    check_that_making_heals(SimulatedDisk::set_syncs_left);
}

#[test]
fn what_a_failed_attempt_left_and_could_not_remove_is_no_log_and_goes_with_the_next() {
    let simulated = SimulatedDisk::default();
    let disk = Disk::Simulated(simulated.clone());
    let partition = TopicPartition::new("t", 0);
    let dirs = start(&disk);
    simulated.set_bytes_left(Some(10));
    simulated.set_name_changes_left(Some(0));
    let make = || dirs.create(&partition, Uuid::from_halves(1, 2), config(), NOW_MS);
    assert!(make().is_err());
    assert!(disk.exists(Path::new("/data/t-0")), "the disk kept it");
    assert!(!dirs.has_log_of(&partition));
    simulated.set_bytes_left(None);
    assert!(make().is_err(), "it is in the way");
    simulated.set_name_changes_left(None);
    append(&make().expect("made"));
    assert!(dirs.has_log_of(&partition));
    assert!(make().is_err(), "a log that is there is not touched");
    assert_eq!(dirs.get(&partition).expect("open").log_end_offset(), Offset(1));
}

#[test]
fn a_partitions_directory_may_be_a_symbolic_link_and_one_that_leads_nowhere_is_in_the_way() {
    let root = tempfile::tempdir().expect("a temporary directory");
    let path = |name: &str| root.path().join(name);
    let begin = || {
        let directory = DataDirectory::lock(Disk::Real, &path("data")).expect("free");
        LogDirs::begin(Disk::Real, Entropy::from_seed(1), LogSettings::default(), vec![directory])
            .expect("begun")
    };
    let partition = TopicPartition::new("t", 0);
    let dirs = begin();
    append(&dirs.create(&partition, Uuid::from_halves(1, 2), config(), NOW_MS).expect("made"));
    dirs.close(BrokerEpoch(5));
    drop(dirs);
    std::fs::rename(path("data/t-0"), path("moved")).expect("moved");
    std::os::unix::fs::symlink(path("moved"), path("data/t-0")).expect("made");

    let dirs = begin();
    let found = dirs.find().expect("listed");
    let log = dirs.open(&found[0], config(), NOW_MS).expect("opened");
    assert_eq!(log.log_end_offset(), Offset(1));
    drop((dirs, log));
    std::fs::rename(path("moved"), path("not-mounted")).expect("moved");
    let dirs = begin();
    assert_eq!(dirs.find().expect("listed"), []);
    assert!(!dirs.has_log_of(&partition));
    let refused = dirs.create(&partition, Uuid::from_halves(1, 2), config(), NOW_MS);
    assert!(matches!(refused, Err(OpenLogError::NameTaken(_))), "{refused:?}");
    assert!(path("data/t-0").is_symlink(), "it is left alone");
}

#[test]
fn a_lock_file_that_somebody_removed_is_made_and_locked_anew() {
    let disk = Disk::Simulated(SimulatedDisk::default());
    let dirs = start(&disk);
    disk.remove_file(Path::new("/data/.lock")).expect("there");
    assert!(dirs.look_after().is_empty());
    let second = DataDirectory::lock(disk, Path::new("/data"));
    assert!(matches!(second, Err(DataDirectoryError::Locked(_))));
}

#[test]
fn logs_are_looked_at_when_something_in_their_directory_has_changed() {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let data = directory.path().join("data");
    let locked = DataDirectory::lock(Disk::Real, &data).expect("nobody uses it");
    let dirs = LogDirs::begin(Disk::Real, Entropy::from_seed(1), LogSettings::default(), vec![locked]);
    let dirs = dirs.expect("it is in use");
    let partitions = [0, 1].map(|index| TopicPartition::new("t", index));
    for partition in &partitions {
        dirs.create(partition, Uuid::from_halves(1, 2), config(), NOW_MS).expect("made");
    }
    assert!(dirs.look_after().is_empty());
    std::fs::remove_dir_all(data.join("t-0")).expect("there");
    assert_eq!(dirs.look_after().logs, [partitions[0].clone()]);
    assert!(dirs.look_after().is_empty(), "the look after a change finds nothing more");
    std::fs::remove_file(data.join("t-1/00000000000000000000.log")).expect("there");
    assert!(dirs.look_after().is_empty(), "no name in the data directory has changed");
    // The next change has to get another time than the last one.
    let changed_ms = |path: &Path| Disk::Real.modified_ms(path).expect("it is there");
    let clock = directory.path().join("clock");
    while std::fs::write(&clock, "").is_ok() && changed_ms(&clock) <= changed_ms(&data) {}
    dirs.checkpoint_high_watermarks().expect("written");
    assert_eq!(dirs.look_after().logs, [partitions[1].clone()]);
}

#[test]
fn a_directory_that_refuses_its_checkpoints_has_failed() {
    let simulated = SimulatedDisk::default();
    let dirs = start(&Disk::Simulated(simulated.clone()));
    let partition = TopicPartition::new("t", 0);
    dirs.create(&partition, Uuid::from_halves(1, 2), config(), NOW_MS).expect("made");
    simulated.set_bytes_left(Some(0));
    for _ in 0..5 {
        dirs.checkpoint_high_watermarks().expect_err("there is no room");
    }
    assert!(dirs.look_after().is_empty(), "a full disk is no broken one");
    simulated.set_bytes_left(None);
    simulated.set_syncs_left(Some(0));
    for _ in 0..2 {
        dirs.checkpoint_high_watermarks().expect_err("the disk refuses");
        assert!(dirs.look_after().is_empty(), "it may pass");
    }
    dirs.checkpoint_high_watermarks().expect_err("the disk refuses");
    let losses = dirs.look_after();
    assert_eq!(losses.directories[0].partitions, [partition]);
    assert!(dirs.look_after().is_empty(), "it is told once");
    assert!(!dirs.takes_new_logs());
}

#[test]
fn the_epoch_of_a_broker_that_syncs_is_known_after_a_power_cut_if_all_directories_have_it() {
    let simulated = SimulatedDisk::default();
    let disk = Disk::Simulated(simulated.clone());
    let lock = |path: &str| DataDirectory::lock(disk.clone(), Path::new(path)).expect("free");
    let begin = |paths: &[&str]| {
        let directories = paths.iter().map(|path| lock(path)).collect();
        LogDirs::begin(disk.clone(), Entropy::from_seed(1), LogSettings::default(), directories)
            .expect("begun")
    };
    for path in ["/a", "/b", "/c"] {
        let (cluster_id, node_id) = ("c".to_owned(), NodeId(1));
        let meta = MetaProperties::new(cluster_id, node_id, None);
        lock(path).set_meta(meta).expect("written");
        simulated.release_locks();
    }
    disk.sync_directory(Path::new("/")).expect("synced");
    let mut dirs = begin(&["/a", "/b"]);
    assert_eq!(dirs.synced_epoch(), None);
    dirs.set_synced_epoch(BrokerEpoch(9)).expect("written");
    drop(dirs);
    simulated.release_locks();
    simulated.crash(&Entropy::from_seed(2));
    assert_eq!(begin(&["/a", "/b"]).synced_epoch(), Some(BrokerEpoch(9)));
    simulated.release_locks();
    assert_eq!(begin(&["/a", "/c"]).synced_epoch(), None, "one was not there");
}

#[test]
fn a_new_data_directory_survives_a_power_cut() {
    let simulated = SimulatedDisk::default();
    let (disk, path) = (Disk::Simulated(simulated.clone()), Path::new("/var/lib/data"));
    DataDirectory::lock(disk.clone(), path).expect("free");
    simulated.crash(&Entropy::from_seed(1));
    assert!(disk.is_directory(path));
}

#[test]
fn other_accounts_can_read_neither_new_logs_nor_those_of_earlier_releases() {
    use std::os::unix::fs::PermissionsExt;
    let parent = tempfile::tempdir().expect("made");
    let data = parent.path().join("data");
    let mode = |name: &str| data.join(name).metadata().expect("exists").permissions().mode() & 0o777;
    let start = || start_with(&Disk::Real, &[data.to_str().expect("text")]);
    start().create(&TopicPartition::new("t", 0), Uuid::from_halves(1, 2), config(), NOW_MS).expect("made");
    assert_eq!(mode(""), 0o700);
    assert_eq!(["meta.properties", "t-0", "t-0/00000000000000000000.log"].map(|it| mode(it) & 0o007), [0; 3]);
    std::fs::set_permissions(data.join("t-0"), PermissionsExt::from_mode(0o755)).expect("set");
    let files = ["server.properties", "bootstrap.checkpoint", "cleaner-offset-checkpoint", "notes.txt"];
    for file in files {
        std::fs::write(data.join(file), "").expect("written");
        std::fs::set_permissions(data.join(file), PermissionsExt::from_mode(0o644)).expect("set");
    }
    start();
    assert_eq!(mode("t-0"), 0o750);
    assert_eq!(files.map(mode), [0o640, 0o640, 0o640, 0o644]);
}
