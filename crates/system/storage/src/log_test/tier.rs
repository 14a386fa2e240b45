//! A log whose old records are in remote storage.

use ::io::disk::SimulatedDisk;
use ::io::{Disk, Entropy};
use replication::LeaderEpochs;
use types::{LeaderEpoch, Offset};

use super::fixture::*;
use crate::{IoMode, Log, LogError, ReadError, TierStart};

fn tiered(place: &mut Place) {
    place.options.settings.has_remote_storage = true;
    place.configure(|config| {
        (config.remote_storage_enable, config.segment_bytes, config.local_retention_bytes) = (true, 400, 1)
    });
}

/// Five segments of four records; the epoch is 1 from offset 10 on.
fn filled(place: &mut Place) -> Log {
    tiered(place);
    let log = place.open();
    for batch in 0..10 {
        let (batches, epoch) = (records(producer(7, 2 * batch), NOW_MS, 2, 50), LeaderEpoch(batch / 5));
        log.append_as_leader(batches, crate::AppendContext::client(epoch, NOW_MS)).expect("appended");
    }
    log.maybe_increment_high_watermark(log.log_end_offset());
    log
}

fn starts(log: &Log) -> (i64, i64) {
    (log.offsets().log_start.0, log.offsets().local_start.0)
}

#[test]
fn only_what_is_copied_leaves_the_disk_and_the_log_starts_where_it_did() {
    on_both(|place| {
        let log = filled(place);
        assert_eq!(
            log.delete_old_segments(NOW_MS + (1 << 40)).expect("looked at"),
            0,
            "nothing is copied, whatever its age"
        );
        // It ends within the third segment.
        log.update_tiered_end(|_, _| Some(Offset(10)));
        assert_eq!(log.delete_old_segments(NOW_MS).expect("deleted"), 2);
        assert_eq!((starts(&log), log.epoch_entries()[0].start_offset), ((0, 8), Offset(0)));
        assert!(matches!(read_from(&log, 7), Err(ReadError::InTier)));
        assert_eq!(log.segments_to_copy().expect("listed")[0].start, Offset(8));
        log.flush().expect("flushed");
        drop(log);
        assert_eq!(starts(&place.recover(Offset(0))), (0, 8), "without a checkpoint, the epochs tell it");
        place.options.log_start = Some(Offset(3));
        assert_eq!(starts(&place.open()), (3, 8));
        place.configure(|config| config.remote_storage_enable = false);
        assert_eq!(starts(&place.open()), (8, 8));
    });
}

#[test]
fn epochs_and_producers_outlive_their_segments_and_a_crash() {
    for power_cut in [None].into_iter().chain((0..20).map(Some)) {
        let disk = SimulatedDisk::default();
        let mut place = Place::on(Disk::Simulated(disk.clone()));
        let log = filled(&mut place);
        for directory in ["/", "/data"] {
            place.disk.sync_directory(std::path::Path::new(directory)).expect("synced");
        }
        let epochs = log.epoch_entries();
        log.roll(NOW_MS).expect("rolled");
        produce(&log, 1, record::BatchOptions::default(), 1);
        log.update_tiered_end(|_, _| Some(Offset(20)));
        assert_eq!(log.delete_old_segments(NOW_MS).expect("deleted"), 5);
        place.disk.sync_directory(&place.path).expect("synced");
        drop(log);
        power_cut.into_iter().for_each(|seed| disk.crash(&Entropy::from_seed(seed)));
        let log = place.recover(Offset(0));
        assert_eq!((starts(&log), log.epoch_entries()), ((0, 20), epochs), "{power_cut:?}");
        assert!(produce(&log, 1, producer(7, 18), 2).is_duplicate, "{power_cut:?}");
    }
}

#[test]
fn a_replica_that_skips_the_tier_does_so_wholly_or_not_at_all() {
    let epochs = LeaderEpochs::from_entries([
        (LeaderEpoch(0), Offset(0)),
        (LeaderEpoch(1), Offset(10)),
        (LeaderEpoch(2), Offset(30)),
    ]);
    let start = TierStart { log_start: Offset(0), local_start: Offset(20), epochs, producers: Vec::new() };
    let mut outcomes = std::collections::BTreeSet::new();
    for (syncs, seed) in (0..12).flat_map(|syncs| (0..8).map(move |seed| (syncs, seed))) {
        let disk = SimulatedDisk::default();
        let mut place = Place::on(Disk::Simulated(disk.clone()));
        tiered(&mut place);
        let log = place.open();
        place.disk.sync_directory(place.path.parent().expect("it has one")).expect("synced");
        disk.set_syncs_left(Some(syncs));
        let is_done = log.skip_tier(&start, NOW_MS).is_ok();
        drop(log);
        disk.set_syncs_left(None);
        disk.crash(&Entropy::from_seed(seed));
        let log = place.recover(Offset(0));
        let found = (starts(&log), log.log_end_offset().0, log.epoch_entries().len());
        assert!(
            found == ((0, 20), 20, 2) || !is_done && found == ((0, 0), 0, 0),
            "{found:?} after {syncs} syncs, seed {seed}"
        );
        outcomes.insert(found);
    }
    assert_eq!(outcomes.len(), 2);
}

#[test]
fn a_window_serves_whole_batches_and_notices_any_changed_bit() {
    let log = filled(&mut simulated());
    let copy =
        log.segment_copy(log.segments_to_copy().expect("listed")[0]).expect("read").expect("it is there");
    let bytes = copy.batches.read().expect("read");
    let window = |bytes: &[u8]| {
        let mut file = log.window_file(50)?;
        file.append(&[bytes[30..40].to_vec().into(), bytes[40..].to_vec().into()])?;
        assert!(!file.prepend(&bytes[..51])? && file.prepend(&bytes[..30])?);
        file.verify(Offset(0), |_| Some(LeaderEpoch(0)))
    };
    let cut = window(&bytes[..bytes.len() - 1]).expect("intact");
    assert_eq!((cut.offsets(), cut.whole_bytes()), (Offset(0)..Offset(2), bytes.len() as u64 / 2));
    let second = window(&bytes)
        .expect("intact")
        .read(Offset(3)..Offset(9), (1, true), IoMode::Blocking)
        .expect("read");
    assert_eq!(second.expect("it is there").read().expect("read"), bytes[bytes.len() / 2..]);
    for bit in 0..8 * bytes.len() {
        let mut wrong = bytes.to_vec();
        wrong[bit / 8] ^= 1 << (bit % 8);
        match window(&wrong) {
            Ok(window) => {
                assert!(window.surprises().is_some() || window.offsets().end < Offset(4), "bit {bit}")
            }
            Err(error) => assert!(matches!(error, LogError::Corrupt { .. }), "bit {bit}: {error}"),
        }
    }
}

#[test]
fn a_segment_with_a_timestamp_in_the_future_leaves_the_disk_only_if_it_is_copied() {
    for (is_tiered, deleted) in [(true, 2), (false, 0)] {
        let disk = SimulatedDisk::default();
        let written_ms = NOW_MS - 60_000;
        disk.set_now_ms(written_ms);
        let mut place = Place::on(Disk::Simulated(disk));
        let log = filled(&mut place);
        let mut config = config::TopicConfig::clone(&log.config());
        (config.remote_storage_enable, config.local_retention_bytes, config.retention_ms) =
            (is_tiered, -2, 1000);
        log.update_config(config.into());
        log.update_tiered_end(|_, _| Some(Offset(10)));
        assert_eq!(log.delete_old_segments(written_ms + 1000).expect("looked at"), 0);
        assert_eq!(log.delete_old_segments(written_ms + 1001).expect("looked at"), deleted);
        assert_eq!(log.log_start_offset(), Offset(0));
    }
}
