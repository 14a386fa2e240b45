//! Which files a log keeps open, and users of a file that is renamed, removed or closed.

use std::sync::Arc;

use ::io::Disk;
use ::io::disk::SimulatedDisk;
use record::BatchOptions;
use types::{LeaderEpoch, Offset};

use super::cleaning::{clean, plain};
use super::fixture::*;
use crate::read::read;
use crate::timestamps::find_at_or_after;
use crate::{AppendContext, AppendError, IoMode, Log, OffsetQuery, OpenFiles, ReadRequest, ReadUpTo};

/// With segments of one batch of two records each.
fn place_with(open_files: &OpenFiles, mut place: Place) -> Place {
    place.options.settings.open_files = open_files.clone();
    place.configure(|config| config.segment_bytes = 200);
    place
}

fn fill(log: &Log, batches: i64) {
    for _ in 0..batches {
        append(log, 2);
    }
    log.maybe_increment_high_watermark(log.log_end_offset());
}

#[test]
fn a_log_that_nobody_uses_has_no_file_open() {
    for place in [real(), simulated()] {
        let files = OpenFiles::default();
        let place = place_with(&files, place);
        let log = place.open();
        assert_eq!(files.count(), 0, "a new one");
        fill(&log, 3);
        log.flush().expect("flushed");
        files.close_unused();
        files.close_unused();
        assert_eq!(files.count(), 0, "one that was written to");
        assert_eq!(append(&log, 1).first_offset, Offset(6));
        assert_eq!(offsets_from(&log, 0), [0, 1, 2, 3, 4, 5, 6]);
        log.close().expect("closed");
        drop(log);
        assert_eq!(files.count(), 0, "one that is gone");
        assert_eq!(place.open().log_end_offset(), Offset(7));
        assert_eq!(files.count(), 0);
    }
}

#[test]
fn a_file_stays_open_until_its_bytes_are_flushed() {
    let files = OpenFiles::at_most(0);
    let disk = SimulatedDisk::default();
    let log = place_with(&files, Place::on(Disk::Simulated(disk.clone()))).open();
    fill(&log, 1);
    files.close_unused();
    files.close_unused();
    assert_eq!(files.count(), 1);
    assert!(files.is_exceeded());
    disk.set_syncs_left(Some(0));
    log.flush().expect_err("the disk refuses");
    disk.set_syncs_left(None);
    files.close_unused();
    assert_eq!(files.count(), 1, "nobody may take its bytes for durable");
}

#[test]
fn descriptors_of_others_are_left_alone_and_a_flush_makes_room() {
    let files = OpenFiles::bounded(2, 6);
    let place = place_with(&files, real());
    let log = place.open();
    let mut refused = 0;
    for _ in 0..30 {
        let batch = records(BatchOptions::default(), NOW_MS, 2, 50);
        match log.append_as_leader(batch, AppendContext::client(LeaderEpoch(0), NOW_MS)) {
            Ok(_) => {}
            Err(AppendError::Log(error)) if error.is_no_descriptor() => {
                refused += 1;
                log.flush().expect("flushed");
            }
            Err(other) => panic!("{other}"),
        }
        assert!(files.count() <= 6, "{} are open", files.count());
    }
    assert!(refused > 2 && log.log_end_offset() == Offset(2 * (30 - refused)), "{refused} refused");
    assert_eq!(offsets_from(&log, 0).len() as i64, log.log_end_offset().0);
}

#[test]
fn reading_an_old_log_opens_no_more_files_than_there_may_be() {
    let files = OpenFiles::at_most(5);
    let place = place_with(&files, real());
    let log = place.open();
    fill(&log, 40);
    log.flush().expect("flushed");
    assert_eq!(log.segment_count(), 40);
    let held: Vec<_> = [0, 20].map(|from| read_from(&log, from).expect("in range").region).into();
    assert_eq!(offsets_from(&log, 0).len(), 80);
    assert!(files.count() <= 5, "{} are open", files.count());
    for region in held {
        region.expect("bytes").read().expect("who holds a file can read it");
    }
}

#[test]
fn looking_for_times_leaves_no_file_open() {
    let files = OpenFiles::default();
    let place = place_with(&files, real());
    let log = place.open();
    for number in 0..20 {
        let batch = records(BatchOptions::default(), NOW_MS + number * 100, 2, 50);
        log.append_as_leader(batch, AppendContext::client(LeaderEpoch(0), NOW_MS)).expect("appended");
    }
    log.close().expect("closed");
    drop(log);
    let log = place.open();
    for number in 0..19 {
        let query = OffsetQuery::AtOrAfter(NOW_MS + number * 100);
        assert_eq!(log.find_offset(query).expect("answered").expect("found").offset, Offset(2 * number));
    }
    assert_eq!(files.count(), 0);
}

#[test]
fn readers_go_on_in_segments_whose_files_were_renamed() {
    for is_compacted in [false, true] {
        on_both(|place| {
            place.configure(|config| {
                config.segment_bytes = 200;
                config.cleanup_policy.compact = is_compacted;
            });
            let log = Arc::new(place.open());
            let value = "v".repeat(50);
            for _ in 0..6 {
                plain(&log, &[("a", Some(&value)), ("b", Some(&value))]);
            }
            log.flush().expect("flushed");
            let before = log.view();
            if is_compacted {
                clean(&log);
            } else {
                log.maybe_increment_log_start(Offset(10)).expect("in range");
                assert_eq!(log.delete_old_segments(NOW_MS).expect("deleted"), 5);
            }
            let found = find_at_or_after(&before, NOW_MS).expect("answered").expect("found");
            assert_eq!(found.offset, Offset(0));
            let request = ReadRequest {
                from: Offset(4),
                bytes_max: 1,
                up_to: ReadUpTo::LogEnd,
                whole_first_batch: true,
            };
            let slice = read(&before, request, IoMode::Blocking).expect("in range");
            let batch = slice.region.expect("bytes").read().expect("read");
            assert_eq!(
                record::Batches::new(batch).next().expect("one").expect("whole").last_offset(),
                Offset(5)
            );
        });
    }
}

#[test]
fn a_reader_whose_segment_is_gone_looks_again() {
    let disk = SimulatedDisk::default();
    let place = place_with(&OpenFiles::default(), Place::on(Disk::Simulated(disk.clone())));
    let log = place.open();
    fill(&log, 6);
    let held = disk.hold_reads();
    std::thread::scope(|scope| {
        let reader = scope.spawn(|| log.find_offset(OffsetQuery::AtOrAfter(NOW_MS)));
        held.wait_for_one();
        log.maybe_increment_log_start(Offset(10)).expect("in range");
        assert_eq!(log.delete_old_segments(NOW_MS).expect("deleted"), 5);
        assert!(log.remove_expired_files(i64::MAX).expect("removed") > 0);
        drop(held);
        let found = reader.join().expect("no panic").expect("answered").expect("found");
        assert_eq!(found.offset, Offset(10));
    });
}
