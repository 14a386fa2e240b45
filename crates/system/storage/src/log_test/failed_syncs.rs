//! Opening a log after a sync has failed.

use std::collections::BTreeSet;
use std::io::IoSlice;
use std::path::Path;
use std::sync::Arc;

use io::disk::OpenMode;
use record::BatchOptions;
use types::Offset;

use super::cleaning::{clean, compacted, plain};
use super::fixture::*;
use crate::future_log::FutureLog;
use crate::{Log, OpenOptions};

fn markers(place: &Place) -> BTreeSet<String> {
    let entries = place.disk.read_directory(&place.path).expect("listed");
    entries.into_iter().map(|entry| entry.name).filter(|name| name.ends_with(".unsynced")).collect()
}

fn fail_to_flush(place: &Place, log: Log) {
    simulated_disk(place).set_syncs_left(Some(0));
    assert!(log.flush().is_err());
    simulated_disk(place).set_syncs_left(None);
    assert_eq!(
        markers(place),
        [format!("00000000000000000000.log.{}.unsynced", log.recovery_point())].into()
    );
}

fn lose_page(place: &Place, position: u64) {
    let file = place.disk.open(&place.file("00000000000000000000.log"), OpenMode::ReadWrite).expect("opened");
    file.append(&mut [IoSlice::new(&[0; 4096])], position).expect("written");
}

/// Whether the log opens on a disk that takes only so many bytes. The marker stays until the last byte is written.
fn opens_with(place: &Place, bytes: u64, had_clean_shutdown: bool, recovery_point: Offset) -> bool {
    simulated_disk(place).set_bytes_left(Some(bytes));
    let options = OpenOptions { had_clean_shutdown, recovery_point, ..place.options.clone() };
    let opens = Log::open(place.disk.clone(), place.path.clone(), options, &mut |_| {}).is_ok();
    assert_eq!(markers(place).is_empty(), opens);
    opens
}

#[test]
fn batches_are_written_again_from_the_recovery_point_of_the_failed_sync() {
    let place = simulated();
    let batches = || contents(&place.disk, &place.path, &[".log"]).remove(0).1;
    let log = place.open();
    (0..5).for_each(|_| _ = append(&log, 5_000));
    log.flush().expect("flushed");
    (0..5).for_each(|_| _ = append(&log, 5_000));
    fail_to_flush(&place, log);
    let before = batches();
    let all = before.len() as u64;
    // Apache Kafka may have run since, and moved the checkpoint to the end.
    for (had_clean_shutdown, checkpoint) in [(false, 25_000), (false, 50_000), (true, 50_000)] {
        assert!(!opens_with(&place, all / 2 - 1, had_clean_shutdown, Offset(checkpoint)));
    }
    assert!(opens_with(&place, all * 2 / 3, false, Offset(0)));
    assert!(batches() == before);
}

#[test]
fn lost_pages_are_cut_off_above_the_checkpoint_and_keep_the_log_closed_below_it() {
    for checkpoint in [5_000, 10_000] {
        let place = simulated();
        let batches = || contents(&place.disk, &place.path, &[".log"]).remove(0).1;
        let log = place.open();
        append(&log, 5_000);
        log.flush().expect("flushed");
        (0..3).for_each(|_| _ = append(&log, 5_000));
        fail_to_flush(&place, log);
        let in_third_batch = batches().len() as u64 * 5 / 8;
        lose_page(&place, in_third_batch);
        let before = batches();
        assert!(!opens_with(&place, u64::MAX, false, Offset(15_000)));
        assert!(!opens_with(&place, u64::MAX, true, Offset(0)));
        assert!(batches() == before);
        assert_eq!(place.recover(Offset(checkpoint)).log_end_offset(), Offset(10_000));
    }
}

#[test]
fn damage_from_before_the_failed_sync_does_not_keep_the_log_closed() {
    for had_clean_shutdown in [false, true] {
        let place = simulated();
        let log = place.open();
        append(&log, 5_000);
        log.flush().expect("flushed");
        (0..2).for_each(|_| _ = append(&log, 5_000));
        fail_to_flush(&place, log);
        lose_page(&place, 4096);
        assert!(opens_with(&place, u64::MAX, had_clean_shutdown, Offset(15_000)));
    }
}

#[test]
fn lost_pages_of_a_sealed_segment_keep_the_log_closed_also_with_pointers() {
    for (has_pointers, is_lost) in [(false, false), (false, true), (true, false), (true, true)] {
        let mut place = simulated();
        let log = if has_pointers { diskless(&mut place) } else { place.open() };
        for number in 0..200 {
            match has_pointers {
                true => {
                    point(&log, &records(BatchOptions::default(), NOW_MS, 1, 50), number).expect("appended")
                }
                false => _ = append(&log, 1),
            }
        }
        log.roll(NOW_MS).expect("rolled");
        append(&log, 1);
        fail_to_flush(&place, log);
        if is_lost {
            lose_page(&place, 4096);
        }
        assert_eq!(opens_with(&place, u64::MAX, false, Offset(201)), !is_lost, "pointers: {has_pointers}");
    }
}

/// Apache Kafka ignores the marker, so it may compact the marked segment.
#[test]
fn gaps_of_compaction_are_not_taken_for_lost_batches() {
    let mut place = simulated();
    compacted(&mut place);
    let log = Arc::new(place.open());
    ["a", "b", "b", "c", "b"].into_iter().for_each(|key| _ = plain(&log, &[(key, Some("value"))]));
    log.roll(NOW_MS).expect("rolled");
    clean(&log);
    drop(log);
    place.disk.replace(&place.file("00000000000000000000.log.1.unsynced"), b"").expect("written");
    assert_eq!(offsets_from(&place.recover(Offset(5)), 0), [0, 3, 4]);
    assert!(markers(&place).is_empty());
}

/// The copy has no marker, and may have read lost pages as zeros.
#[test]
fn a_move_does_not_complete_after_a_failed_sync() {
    for fails in [false, true] {
        let place = simulated();
        let log = Arc::new(place.open());
        append(&log, 1);
        place.disk.create_directory(Path::new("/other/future")).expect("created");
        let mut future = FutureLog::new(log.clone(), "/other/future".into());
        future.step(u64::MAX).expect("copied");
        simulated_disk(&place).set_syncs_left(fails.then_some(0));
        assert_eq!(log.flush().is_err(), fails);
        simulated_disk(&place).set_syncs_left(None);
        let has_moved = future.switch(Path::new("/data/retired"), Path::new("/other/t-0"));
        assert_eq!(has_moved.ok(), (!fails).then_some(true));
    }
}

#[test]
fn a_marker_needs_no_file_descriptor() {
    let place = simulated();
    let log = place.open();
    append(&log, 5_000);
    simulated_disk(&place).set_opens_left(Some(0));
    fail_to_flush(&place, log);
    simulated_disk(&place).set_opens_left(None);
    assert!(!opens_with(&place, 5_000, false, Offset(0)));
    assert!(opens_with(&place, u64::MAX, false, Offset(0)));
}

#[test]
fn only_empty_entries_of_a_file_of_the_log_are_markers() {
    let place = simulated();
    append(&place.open(), 5_000);
    let [note, copy, directory] =
        ["notes.unsynced", "00000000000000000000.log.unsynced", "00000000000000000000.index.unsynced"];
    place.disk.replace(&place.file(note), b"").expect("written");
    place.disk.replace(&place.file(copy), b"a copy").expect("written");
    place.disk.create_directory(&place.file(directory).join("copies")).expect("created");
    place.disk.replace(&place.file("00000000000000099999.log.unsynced"), b"").expect("of a deleted segment");
    // Too few to write the batches again.
    simulated_disk(&place).set_bytes_left(Some(5_000));
    assert_eq!(place.recover(Offset(0)).log_end_offset(), Offset(5_000));
    assert_eq!(markers(&place), [note, copy, directory].map(str::to_owned).into());
}

/// The roll writes indexes and a snapshot at the recovery point. A restart must not take them for synced.
#[test]
fn each_file_of_a_flush_gets_a_marker_also_after_a_restart() {
    for restarts in [false, true] {
        let mut marked = BTreeSet::new();
        for syncs in 0.. {
            let place = simulated();
            let mut log = place.open();
            (0..2).for_each(|_| _ = append(&log, 5_000));
            log.flush().expect("flushed");
            log.roll(NOW_MS).expect("rolled");
            if restarts {
                drop(log);
                log = place.recover(Offset(10_000));
            }
            append(&log, 1);
            simulated_disk(&place).set_syncs_left(Some(syncs));
            if log.flush().is_ok() {
                break;
            }
            drop(log);
            simulated_disk(&place).set_syncs_left(None);
            marked.extend(markers(&place));
            assert_eq!(place.recover(Offset(10_000)).log_end_offset(), Offset(10_001));
            assert!(markers(&place).is_empty());
        }
        for (offset, kind) in [(0, "index"), (0, "timeindex"), (10_000, "log.10000"), (10_000, "snapshot")] {
            assert!(
                marked.contains(&format!("{offset:020}.{kind}.unsynced")),
                "{restarts} {kind}: {marked:?}"
            );
        }
    }
}
