//! The state after a stop, and the result of opening it.

use std::io::IoSlice;
use std::path::Path;

use ::io::disk::{OpenMode, SimulatedDisk};
use ::io::{Disk, Entropy};
use record::{BatchBuilder, BatchOptions};
use types::{LeaderEpoch, Offset};

use super::cleaning::plain;
use super::fixture::*;
use crate::{AppendContext, Log, OpenOptions, RecoveryProgress};

#[test]
fn a_clean_stop_needs_no_check() {
    on_both(|place| {
        place.configure(|config| config.segment_bytes = 1500);
        let log = place.open();
        for number in 0..20 {
            produce(&log, 1, producer(3, number * 2), 2);
        }
        log.close().expect("closed");
        assert_eq!(log.recovery_point(), Offset(40));
        let before = contents(&place.disk, &place.path, &["index", ".log"]);
        let again = place.open();
        assert_eq!((again.log_end_offset(), again.recovery_point()), (Offset(40), Offset(40)));
        assert_eq!(offsets_from(&again, 0), (0..40).collect::<Vec<_>>());
        assert!(produce(&again, 1, producer(3, 38), 2).is_duplicate, "the producer is remembered");
        assert_eq!(contents(&place.disk, &place.path, &["index", ".log"]), before);
    });
}

#[test]
fn the_indexes_of_a_clean_stop_outlast_a_power_cut() {
    for seed in 0..16 {
        let place = simulated();
        let mut log = place.open();
        place.disk.sync_directory(Path::new("/")).expect("synced");
        place.disk.sync_directory(Path::new("/data")).expect("synced");
        for _ in 0..20 {
            append(&log, 2);
        }
        if seed % 2 == 1 {
            // The entries are those of a process that died.
            log.flush().expect("flushed");
            drop(log);
            log = place.recover(Offset(40));
        }
        log.close().expect("closed");
        drop(log);
        let before = contents(&place.disk, &place.path, &["index"]);
        simulated_disk(&place).crash(&Entropy::from_seed(seed));
        assert_eq!(contents(&place.disk, &place.path, &["index"]), before, "seed {seed}");
        assert_eq!(offsets_from(&place.open(), 0), (0..40).collect::<Vec<_>>());
    }
}

#[test]
fn a_log_that_was_only_read_closes_without_a_sync() {
    let place = simulated();
    let log = place.open();
    for _ in 0..20 {
        append(&log, 2);
    }
    log.close().expect("closed");
    let again = place.open();
    assert_eq!(offsets_from(&again, 0).len(), 40);
    simulated_disk(&place).set_syncs_left(Some(0));
    again.close().expect("nothing has changed");
}

#[test]
fn the_death_of_the_process_loses_nothing() {
    on_both(|place| {
        place.configure(|config| config.segment_bytes = 1500);
        let log = place.open();
        for number in 0..20 {
            produce(&log, 1, producer(3, number * 2), 2);
            if number == 11 {
                log.flush().expect("flushed");
            }
        }
        let recovery_point = log.recovery_point();
        drop(log);
        for recovery_point in [recovery_point, Offset(0), recovery_point] {
            let log = place.recover(recovery_point);
            assert_eq!((log.log_end_offset(), log.recovery_point()), (Offset(40), recovery_point));
            assert_eq!(offsets_from(&log, 0), (0..40).collect::<Vec<_>>());
            assert!(produce(&log, 1, producer(3, 38), 2).is_duplicate);
        }
    });
}

#[test]
fn a_torn_end_is_cut_and_later_segments_go() {
    on_both(|place| {
        place.configure(|config| config.segment_bytes = 400);
        let log = place.open();
        for _ in 0..8 {
            append(&log, 2);
        }
        drop(log);
        // A byte of the batch with offsets 6 and 7, in the second of four segments.
        let path = place.file("00000000000000000004.log");
        let mut content = place.disk.read(&path).expect("read");
        let at = content.len() - 10;
        content[at] ^= 1;
        let file = place.disk.open(&path, OpenMode::ReadWrite).expect("opens");
        file.append(&mut [IoSlice::new(&content)], 0).expect("written");
        let log = place.recover(Offset(0));
        assert_eq!((log.log_end_offset(), log.segment_count()), (Offset(6), 2));
        assert_eq!(offsets_from(&log, 0), (0..6).collect::<Vec<_>>());
        assert_eq!(append(&log, 1).first_offset, Offset(6));
        drop(log);
        assert_eq!(place.recover(Offset(0)).log_end_offset(), Offset(7));
    });
}

#[test]
fn what_lies_below_the_recovery_point_is_not_read() {
    let mut place = simulated();
    place.configure(|config| config.segment_bytes = 100_000);
    let log = place.open();
    for _ in 0..100 {
        append(&log, 2);
    }
    drop(log);
    let mut checked = Vec::new();
    for recovery_point in [0, 100, 190, 200] {
        // Indexes are in memory until a flush: the first recovery writes them.
        let options = OpenOptions {
            recovery_point: Offset(recovery_point),
            had_clean_shutdown: false,
            ..place.options.clone()
        };
        let mut last = RecoveryProgress::default();
        let log = Log::open(place.disk.clone(), place.path.clone(), options, &mut |progress| last = progress);
        let log = log.expect("opens");
        assert_eq!((last.segments, last.segments_checked), (1, 1));
        assert_eq!((log.recovery_point(), log.log_end_offset()), (Offset(recovery_point), Offset(200)));
        checked.push(last.bytes_checked);
    }
    assert!(checked[0] > checked[1] && checked[1] > checked[2] && checked[2] > checked[3], "{checked:?}");
    assert!(checked[3] < 1000, "{checked:?}");
}

#[test]
fn an_index_entry_that_points_into_a_record_is_not_trusted() {
    let place = simulated();
    let log = place.open();
    // The value of the first record looks like a batch, but for its checksum.
    let mut value = records(BatchOptions::default(), -1, 1, 300).to_vec();
    *value.last_mut().expect("not empty") ^= 1;
    let mut batch = BatchBuilder::new(BatchOptions::default()).expect("the codec exists");
    batch.append(NOW_MS, None, Some(&value), &[]).expect("appended");
    let batch = batch.build().expect("built").expect("not empty");
    let position = batch.windows(value.len()).position(|bytes| bytes == value).expect("uncompressed") as u32;
    log.append_as_leader(batch, AppendContext::client(LeaderEpoch(0), NOW_MS)).expect("appended");
    (0..3).for_each(|_| _ = append(&log, 2));
    log.flush().expect("flushed");
    drop(log);
    let index =
        place.disk.open(&place.file("00000000000000000000.index"), OpenMode::ReadWrite).expect("opens");
    index.set_len(0).expect("emptied");
    index.append(&mut [IoSlice::new(&[2_u32, position].map(u32::to_be_bytes).concat())], 0).expect("written");
    assert_eq!(offsets_from(&place.recover(Offset(7)), 0), (0..7).collect::<Vec<_>>());
}

#[test]
fn opening_never_moves_the_recovery_point_of_an_unclean_log() {
    let place = simulated();
    let log = place.open();
    append(&log, 10);
    drop(log);
    for _ in 0..3 {
        assert_eq!(place.recover(Offset(4)).recovery_point(), Offset(4));
    }
    assert_eq!(place.recover(Offset(99)).recovery_point(), Offset(10), "nor past the end");
}

#[test]
fn epochs_past_the_end_are_forgotten() {
    let mut place = simulated();
    place.configure(|config| config.segment_bytes = 400);
    let log = place.open();
    for epoch in 0..6 {
        produce(&log, epoch, BatchOptions::default(), 2);
    }
    log.flush().expect("flushed");
    drop(log);
    for kind in ["log", "index", "timeindex"] {
        place.disk.remove_file(&place.file(&format!("00000000000000000008.{kind}"))).expect("removed");
    }
    let log = place.recover(Offset(12));
    assert_eq!((log.log_end_offset(), log.latest_epoch()), (Offset(8), Some(LeaderEpoch(3))));
    let checkpoint = place.disk.read(&place.file("leader-epoch-checkpoint")).expect("read");
    assert_eq!(checkpoint, b"0\n4\n0 0\n1 2\n2 4\n3 6\n");
}

#[test]
fn a_log_that_ends_before_its_start_begins_anew() {
    let mut place = simulated();
    let log = place.open();
    append(&log, 5);
    log.close().expect("closed");
    place.options.log_start = Some(Offset(70));
    for had_clean_shutdown in [true, false] {
        place.options.had_clean_shutdown = had_clean_shutdown;
        let log = place.open();
        assert_eq!((log.log_start_offset(), log.log_end_offset()), (Offset(70), Offset(70)));
        assert_eq!(log.latest_epoch(), None);
    }
}

#[test]
fn flushes_record_the_producers_so_that_little_is_replayed() {
    let mut place = simulated();
    place.configure(|config| config.max_message_bytes = 10 << 20);
    let log = place.open();
    for number in 0..5 {
        let batch = records(producer(9, number), NOW_MS, 1, 5 << 20);
        log.append_as_leader(batch, AppendContext::client(LeaderEpoch(0), NOW_MS)).expect("appended");
        log.flush().expect("flushed");
    }
    let snapshots = || contents(&place.disk, &place.path, &[".snapshot"]).into_iter().map(|(name, _)| name);
    assert_eq!(snapshots().collect::<Vec<_>>(), ["00000000000000000004.snapshot"], "every 16 MiB");
    drop(log);
    let log = place.recover(Offset(5));
    assert_eq!(log.producers()[0].last_sequence(), 4);
}

#[test]
fn few_flushes_write_the_indexes_and_a_recovery_completes_them() {
    let (crashed, closed) = (simulated(), simulated());
    let indexes = |place: &Place| contents(&place.disk, &place.path, &[".index", ".timeindex"]);
    let logs = [crashed.open(), closed.open()];
    let mut writes = Vec::new();
    for number in 0..200 {
        let before = indexes(&crashed);
        for log in &logs {
            let batch = records(BatchOptions::default(), NOW_MS + number, 1, 16 << 10);
            log.append_as_leader(batch, AppendContext::client(LeaderEpoch(0), NOW_MS)).expect("appended");
            log.flush().expect("flushed");
        }
        writes.extend((indexes(&crashed) != before).then_some(number));
    }
    assert!(writes.len() < 30 && writes.windows(2).all(|pair| pair[1] - pair[0] <= 16), "{writes:?}");
    logs[1].close().expect("closed");
    drop(logs);
    assert_ne!(indexes(&crashed), indexes(&closed));
    assert_eq!(crashed.recover(Offset(200)).log_end_offset(), Offset(200));
    assert_eq!(indexes(&crashed), indexes(&closed));
}

#[test]
fn a_power_cut_after_a_roll_leaves_no_gap_in_a_compacted_log() {
    for seed in 0..20 {
        let disk = SimulatedDisk::default();
        let mut place = Place::on(Disk::Simulated(disk.clone()));
        place.configure(|config| config.cleanup_policy.compact = true);
        let log = place.open();
        plain(&log, &[("a", None)]);
        log.flush().expect("flushed");
        plain(&log, &[("b", None), ("c", None)]);
        log.roll(NOW_MS).expect("rolled");
        // As any sync of another file does on some file systems.
        for directory in ["/", "/data", "/data/t-0"] {
            place.disk.sync_directory(Path::new(directory)).expect("synced");
        }
        disk.crash(&Entropy::from_seed(seed));
        let log = place.recover(Offset(1));
        assert_eq!((log.log_end_offset(), offsets_from(&log, 0)), (Offset(3), vec![0, 1, 2]), "seed {seed}");
    }
}

#[test]
fn all_five_batches_in_flight_are_deduplicated_after_restarts() {
    let place = simulated();
    let mut log = place.open();
    let batches = || (0..7).flat_map(|number| [1, 2].map(|id| producer(id, number * 2)));
    let offsets = Vec::from_iter(batches().map(|batch| produce(&log, 0, batch, 2).first_offset));
    for is_clean in [true, false, true] {
        log.close().expect("closed");
        log = if is_clean { place.open() } else { place.recover(Offset(28)) };
        for (batch, offset) in batches().zip(&offsets).skip(4) {
            let retried = produce(&log, 0, batch, 2);
            assert_eq!((retried.is_duplicate, retried.first_offset), (true, *offset));
        }
    }
}

#[test]
fn recovered_batches_survive_a_power_cut_once_they_count_as_durable() {
    for seed in 0..50 {
        let place = simulated();
        let (disk, log) = (simulated_disk(&place), place.open());
        plain(&log, &[("a", None)]);
        log.flush().expect("flushed");
        plain(&log, &[("b", None)]);
        log.roll(NOW_MS).expect("rolled");
        plain(&log, &[("c", None)]);
        for directory in ["/", "/data"] {
            place.disk.sync_directory(Path::new(directory)).expect("synced");
        }
        let log = place.recover(Offset(1));
        assert_eq!(log.durable_end(), Offset(1));
        log.sync_recovered().expect("synced");
        assert_eq!((log.recovery_point(), log.durable_end()), (Offset(1), Offset(3)));
        disk.crash(&Entropy::from_seed(seed));
        assert_eq!(offsets_from(&place.recover(Offset(1)), 0), [0, 1, 2], "seed {seed}");
    }
}
