//! Segments that come from remote storage: their cleaning, and their recall.

use std::sync::Arc;

use ::io::Entropy;
use record::{BatchBuilder, BatchOptions, ControlRecordType};
use types::{LeaderEpoch, Offset};

use super::fixture::*;
use super::transactions::end;
use crate::cleaner::{CleanerSettings, RecalledSegment, TierCleaning};
use crate::{AbortedTransaction, AppendContext, Log, SegmentCopy, Switch, Window, copied};

/// One closed segment of transactions, with few keys and some tombstones.
fn written(place: &mut Place, seed: u64) -> Arc<Log> {
    place.options.settings.transaction_verification = Switch::new(false);
    let (log, entropy) = (place.open(), Entropy::from_seed(seed));
    for number in 0..60 {
        let mut batch =
            BatchBuilder::new(BatchOptions { transactional: true, ..producer(7, 3 * number) }).unwrap();
        for _ in 0..3 {
            batch
                .append(
                    NOW_MS,
                    Some(&[entropy.below(40) as u8]),
                    (entropy.below(4) > 0).then_some(&b"value"[..]),
                    &[],
                )
                .unwrap();
        }
        log.append_as_leader(batch.build().unwrap().unwrap(), AppendContext::client(LeaderEpoch(0), NOW_MS))
            .unwrap();
        end(
            &log,
            7,
            if entropy.below(3) == 0 { ControlRecordType::Abort } else { ControlRecordType::Commit },
        );
    }
    log.maybe_increment_high_watermark(log.roll(NOW_MS).unwrap());
    Arc::new(log)
}

fn downloaded(log: &Log) -> (SegmentCopy, Window, Vec<AbortedTransaction>) {
    let copy = log.segment_copy(log.segments_to_copy().unwrap()[0]).unwrap().unwrap();
    let mut file = log.window_file(0).unwrap();
    file.append(&[copy.batches.read().unwrap()]).unwrap();
    let aborted =
        copied::aborted_transactions(copy.indexes.transactions.as_deref().unwrap_or_default()).unwrap();
    (copy, file.verify(Offset(0), |_| None).unwrap(), aborted)
}

#[test]
fn a_cleaning_in_the_tier_writes_what_the_local_cleaner_writes() {
    for seed in 0..10 {
        let mut place = simulated();
        place.configure(|config| config.cleanup_policy.compact = true);
        let log = written(&mut place, seed);
        let (source, window, aborted) = downloaded(&log);
        let mut cleaning =
            TierCleaning::new(log.clone(), source.offsets.clone(), CleanerSettings::default(), NOW_MS);
        cleaning.expect_aborted(&aborted, Offset(0));
        assert!(cleaning.read_keys(&window, source.offsets.clone()).unwrap());
        assert_eq!(cleaning.end_keys().unwrap(), source.offsets.end);
        let mut segment = cleaning.begin_segment(log.segments_to_copy().unwrap()[0]).unwrap();
        cleaning.expect_aborted(&aborted, Offset(0));
        cleaning.copy(&mut segment, &window, source.offsets).unwrap();
        let remote = cleaning.end_segment(segment, source.indexes.producers).unwrap();

        log.begin_cleaning(log.cleanable(NOW_MS).unwrap(), CleanerSettings::default(), NOW_MS)
            .unwrap()
            .run()
            .unwrap();
        let local = downloaded(&log).0;
        assert!(remote.batches.length < source.batches.length);
        assert_eq!(
            (remote.batches.read().unwrap(), remote.indexes),
            (local.batches.read().unwrap(), local.indexes),
            "seed {seed}"
        );
    }
}

#[test]
fn a_recalled_segment_has_its_former_files_and_an_unfinished_one_has_none() {
    on_both(|place| {
        place.options.settings.has_remote_storage = true;
        place.configure(|config| (config.remote_storage_enable, config.local_retention_bytes) = (true, 0));
        let log = written(place, 1);
        let files = || contents(&place.disk, &place.path, &[".log", "index", ".cleaned", ".swap"]);
        let ((copy, window, aborted), whole) = (downloaded(&log), files());
        log.update_tiered_end(|_, _| Some(copy.offsets.end));
        assert_eq!(log.delete_old_segments(NOW_MS).unwrap(), 1);
        let without = files();
        let recalled = || {
            let mut segment = RecalledSegment::begin(log.clone(), copy.offsets.clone(), NOW_MS).unwrap();
            segment.add(&window, copy.offsets.clone()).map(|()| segment).unwrap()
        };
        drop(recalled());
        assert_eq!(files(), without);
        recalled().complete(&aborted, None, NOW_MS).unwrap();
        assert!(recalled().complete(&aborted, None, NOW_MS).is_err());
        assert_eq!((files(), log.offsets().local_start), (whole, Offset(0)));
        assert_eq!(offsets_from(&place.recover(copy.offsets.end), 0), Vec::from_iter(0..240));
    });
}
