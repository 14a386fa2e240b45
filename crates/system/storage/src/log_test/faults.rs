//! Disks that are full or broken.

use record::control_batch::{self, MarkerOwner};
use record::{BatchOptions, ControlRecordType};
use types::{LeaderEpoch, Offset, ProducerEpoch, ProducerId};

use super::fixture::*;
use crate::{AppendContext, AppendError, AppendOrigin, Log, LogError, OffsetQuery, ReadRequest, ReadUpTo};

#[test]
fn a_batch_that_did_not_fit_is_cut_back() {
    let place = simulated();
    let disk = simulated_disk(&place);
    let log = place.open();
    append(&log, 2);
    let batch = records(BatchOptions::default(), NOW_MS, 5, 100);
    for bytes_left in [0, 1, 60, 61, 62, batch.len() as u64 - 1] {
        disk.set_bytes_left(Some(bytes_left));
        let refused = log.append_as_leader(batch.clone(), AppendContext::client(LeaderEpoch(0), NOW_MS));
        assert!(matches!(refused, Err(AppendError::Log(LogError::Io { .. }))), "{refused:?}");
        assert_eq!(log.log_end_offset(), Offset(2));
        let content = place.disk.read(&place.file("00000000000000000000.log")).expect("read");
        assert_eq!(content.len() as u64, log.size(), "nothing half-written stays");
    }
    disk.set_bytes_left(None);
    assert_eq!(append(&log, 1).first_offset, Offset(2), "the log goes on once there is room");
    assert_eq!(offsets_from(&log, 0), [0, 1, 2]);
}

#[test]
fn a_failed_sync_ends_writing_and_moves_no_recovery_point() {
    let place = simulated();
    let disk = simulated_disk(&place);
    let log = place.open();
    append(&log, 2);
    disk.set_syncs_left(Some(0));
    assert!(matches!(log.flush(), Err(LogError::Io { .. })));
    disk.set_syncs_left(None);
    assert_eq!(log.recovery_point(), Offset(0));
    assert!(matches!(log.flush(), Err(LogError::Failed { .. })), "a second sync would prove nothing");
    let batch = records(BatchOptions::default(), NOW_MS, 1, 10);
    let refused = log.append_as_leader(batch, AppendContext::client(LeaderEpoch(0), NOW_MS));
    assert!(matches!(refused, Err(AppendError::Log(LogError::Failed { .. }))), "{refused:?}");
    assert_eq!(offsets_from(&log, 0), [0, 1], "reads go on");
}

#[test]
fn a_directory_that_cannot_be_synced_for_epochs_ends_writing_too() {
    let place = simulated();
    let disk = simulated_disk(&place);
    let log = place.open();
    append(&log, 1);
    // The content of the checkpoint, not its name.
    disk.set_syncs_left(Some(1));
    assert!(log.write_epochs().is_err());
    disk.set_syncs_left(None);
    assert!(matches!(log.flush(), Err(LogError::Failed { .. })), "the segment's name may be lost, too");
}

#[test]
fn a_lack_of_file_descriptors_ends_no_log() {
    let place = simulated();
    let disk = simulated_disk(&place);
    let log = place.open();
    for opens_left in 0..8 {
        append(&log, 1);
        log.roll(NOW_MS).expect("rolled");
        append(&log, 1);
        disk.set_opens_left(Some(opens_left));
        let flushed = log.flush();
        assert!(opens_left > 0 || flushed.is_err(), "the directory has to be opened");
        assert_eq!(log.unflushed_ms(NOW_MS).is_some(), flushed.is_err(), "it stays due");
        disk.set_opens_left(None);
        log.flush().expect("no sync has failed");
        assert_eq!(log.recovery_point(), log.log_end_offset());
    }
}

#[test]
fn an_epoch_that_cannot_be_written_down_is_looked_for_by_the_next_recovery() {
    let place = simulated();
    let disk = simulated_disk(&place);
    let log = place.open();
    produce(&log, 0, BatchOptions::default(), 1);
    log.flush().expect("flushed");
    produce(&log, 1, BatchOptions::default(), 2);
    disk.set_bytes_left(Some(0));
    log.flush().expect("what is synced takes no room");
    assert_eq!((log.recovery_point(), log.recovery_start()), (Offset(3), Offset(1)));
    disk.set_bytes_left(None);
    let recovered = place.recover(log.recovery_start());
    assert_eq!(recovered.epoch_entries(), log.epoch_entries());
    log.close().expect("closed");
    assert_eq!(log.recovery_start(), Offset(3));
}

#[test]
fn recovery_is_not_misled_by_room_for_one_index_only() {
    let stops: [fn(&Log) -> bool; 2] = [|log| log.roll(NOW_MS).is_ok(), |log| log.close().is_ok()];
    for stop in stops {
        let mut place = simulated();
        place.configure(|config| config.index_interval_bytes = 0);
        let disk = simulated_disk(&place);
        let log = place.open();
        let append_at = |ms: i64| {
            let batch = records(BatchOptions::default(), NOW_MS + ms, 1, 50);
            log.append_as_leader(batch, AppendContext::client(LeaderEpoch(0), NOW_MS)).expect("appended");
        };
        append_at(50);
        append_at(50);
        log.flush().expect("flushed");
        append_at(100);
        append_at(20);
        disk.set_bytes_left(Some(0));
        log.flush().expect("what is synced takes no room");
        // As much as the offset index needs.
        disk.set_bytes_left(Some(16));
        assert!(!stop(&log));
        disk.set_bytes_left(None);
        let recovered = place.recover(log.recovery_start());
        let latest = recovered.find_offset(OffsetQuery::MaxTimestamp).expect("answered").expect("found");
        assert_eq!((latest.timestamp_ms, latest.offset), (NOW_MS + 100, Offset(2)));
    }
}

#[test]
fn indexes_that_did_not_fit_are_made_anew_when_there_is_room() {
    for bytes_left in 0..60 {
        let mut place = simulated();
        place.configure(|config| config.index_interval_bytes = 0);
        let disk = simulated_disk(&place);
        let log = place.open();
        for ms in [10, 20, 30, 40] {
            let batch = records(BatchOptions::default(), NOW_MS + ms, 1, 50);
            log.append_as_leader(batch, AppendContext::client(LeaderEpoch(0), NOW_MS)).expect("appended");
        }
        log.close().expect("closed");
        drop(log);
        place.disk.remove_file(&place.file("00000000000000000000.timeindex")).expect("removed");
        disk.set_bytes_left(Some(bytes_left));
        let _ = Log::open(place.disk.clone(), place.path.clone(), place.options.clone(), &mut |_| {});
        disk.set_bytes_left(None);
        let latest = place.open().find_offset(OffsetQuery::MaxTimestamp).expect("answered").expect("found");
        assert_eq!(latest.timestamp_ms, NOW_MS + 40, "with room for {bytes_left} bytes");
    }
}

#[test]
fn batches_larger_than_a_segment_are_refused() {
    let mut place = simulated();
    place.configure(|config| config.segment_bytes = 300);
    let log = place.open();
    let batch = records(BatchOptions::default(), NOW_MS, 5, 100);
    let size = batch.len() as u64;
    match log.append_as_leader(batch, AppendContext::client(LeaderEpoch(0), NOW_MS)) {
        Err(AppendError::SegmentTooSmall { size: told, limit: 300 }) => assert_eq!(told, size),
        other => panic!("{other:?}"),
    }
}

#[test]
fn a_roll_that_did_not_fit_hides_no_record() {
    for bytes_left in 0..60 {
        let place = simulated();
        let disk = simulated_disk(&place);
        let log = place.open();
        append(&log, 1);
        disk.set_bytes_left(Some(bytes_left));
        let has_rolled = log.roll(NOW_MS).is_ok();
        disk.set_bytes_left(None);
        assert_eq!(log.segment_count(), 1 + usize::from(has_rolled), "with room for {bytes_left} bytes");
        assert_eq!(append(&log, 1).first_offset, Offset(1));
        log.close().expect("closed");
        drop(log);
        let log = place.open();
        assert_eq!(offsets_from(&log, 0), [0, 1], "with room for {bytes_left} bytes");
        drop(log);
        assert_eq!(offsets_from(&place.recover(Offset(0)), 0), [0, 1], "with room for {bytes_left} bytes");
    }
}

#[test]
fn a_full_disk_ends_no_log() {
    let mut place = simulated();
    place.configure(|config| config.index_interval_bytes = 0);
    let disk = simulated_disk(&place);
    let log = place.open();
    append(&log, 1);
    append(&log, 1);
    disk.set_bytes_left(Some(0));
    log.flush().expect("what is synced takes no room");
    assert_eq!(log.recovery_point(), Offset(2));
    assert!(log.roll(NOW_MS).is_err());
    disk.set_bytes_left(None);
    assert_eq!(append(&log, 1).first_offset, Offset(2));
    log.roll(NOW_MS).expect("there is room");
    log.close().expect("closed");
    drop(log);
    assert_eq!(offsets_from(&place.recover(Offset(2)), 0), [0, 1, 2]);
}

#[test]
fn a_truncation_on_a_full_disk_ends_no_log() {
    let place = simulated();
    let disk = simulated_disk(&place);
    let log = place.open();
    for epoch in [1, 2] {
        let batch = records(producer(1, epoch - 1), NOW_MS, 1, 50);
        log.append_as_leader(batch, AppendContext::client(LeaderEpoch(epoch), NOW_MS)).expect("appended");
    }
    disk.set_bytes_left(Some(0));
    log.truncate_to(Offset(1), NOW_MS).expect_err("there is no room for the epochs");
    assert_eq!((log.log_end_offset(), log.latest_epoch()), (Offset(1), Some(LeaderEpoch(1))));
    assert_eq!(offsets_from(&log, 0), [0], "readers are not sent to bytes that are gone");
    disk.set_bytes_left(None);
    assert!(!log.truncate_to(Offset(1), NOW_MS).expect("there is room"), "the record is gone");
    assert_eq!(append(&log, 1).first_offset, Offset(1));
}

#[test]
fn a_log_that_begins_anew_on_a_full_disk_has_not_ended() {
    let place = simulated();
    let disk = simulated_disk(&place);
    let log = place.open();
    append(&log, 2);
    disk.set_opens_left(Some(0));
    log.truncate_fully_and_start_at(Offset(9), NOW_MS).expect_err("no segment can be created");
    assert_eq!(offsets_from(&log, 0), [0, 1], "nothing has changed");
    disk.set_opens_left(None);
    for start in [9, 5, 5] {
        disk.set_bytes_left(Some(0));
        log.truncate_fully_and_start_at(Offset(start), NOW_MS).expect_err("there is no room for the epochs");
        assert_eq!((log.log_start_offset(), log.log_end_offset()), (Offset(start), Offset(start)));
        disk.set_bytes_left(None);
        assert!(!log.truncate_to(Offset(start), NOW_MS).expect("there is room"), "all is gone");
        assert_eq!(append(&log, 1).first_offset, Offset(start));
    }
    drop(log);
    assert_eq!(offsets_from(&place.recover(Offset(0)), 5), [5]);
}

#[test]
fn a_marker_without_room_for_its_index_can_be_written_again() {
    let place = simulated();
    let disk = simulated_disk(&place);
    let log = place.open();
    let (id, epoch) = (ProducerId(1), ProducerEpoch(0));
    let guard = log.start_transaction_verification(id, epoch, 0, false, NOW_MS);
    let batch = records(BatchOptions { transactional: true, ..producer(1, 0) }, NOW_MS, 2, 50);
    let context = AppendContext { guard, ..AppendContext::client(LeaderEpoch(0), NOW_MS) };
    log.append_as_leader(batch, context).expect("appended");
    let owner = MarkerOwner { producer_id: id, producer_epoch: epoch, coordinator_epoch: 0 };
    let marker = control_batch::end_transaction(ControlRecordType::Abort, owner, NOW_MS).expect("built");
    let context = AppendContext::of(AppendOrigin::Coordinator, LeaderEpoch(0), NOW_MS);
    for bytes_left in 0..marker.len() as u64 + 34 {
        disk.set_bytes_left(Some(bytes_left));
        let refused = log.append_as_leader(marker.clone(), context);
        assert!(refused.is_err(), "with room for {bytes_left} bytes");
        assert!(log.has_ongoing_transaction(id, epoch));
        assert_eq!(log.log_end_offset(), Offset(2));
    }
    disk.set_bytes_left(None);
    log.append_as_leader(marker, context).expect("there is room");
    log.maybe_increment_high_watermark(Offset(3));
    let request =
        ReadRequest { from: Offset(0), bytes_max: 500, up_to: ReadUpTo::LastStable, whole_first_batch: true };
    let aborted = log.read(request).expect("in range").aborted_transactions.expect("asked for");
    assert_eq!(aborted.len(), 1, "{aborted:?}");
}

#[test]
fn a_full_disk_is_emptied_by_retention_and_by_deleting_records() {
    let mut place = simulated();
    place.configure(|config| config.segment_bytes = 400);
    let disk = simulated_disk(&place);
    let log = place.open();
    for _ in 0..10 {
        append(&log, 2);
    }
    log.maybe_increment_high_watermark(log.log_end_offset());
    disk.set_bytes_left(Some(0));
    assert!(log.maybe_increment_log_start(Offset(5)).expect("in range"));
    assert_eq!(log.delete_old_segments(NOW_MS).expect("deleted"), 1);
    assert_eq!(log.epoch_entries()[0].start_offset, Offset(5));
    // All segments have expired, and the last one cannot be replaced by a new one yet.
    assert_eq!(log.delete_old_segments(i64::MAX).expect("deleted"), 3);
    assert_eq!((log.log_start_offset(), log.segment_count()), (Offset(16), 1));
    assert!(log.delete_old_segments(i64::MAX).is_err());
    assert!(log.remove_expired_files(i64::MAX).expect("removed") > 0);
    disk.set_bytes_left(None);
    assert_eq!(log.delete_old_segments(i64::MAX).expect("deleted"), 1);
    assert_eq!(append(&log, 1).first_offset, Offset(20));
}
