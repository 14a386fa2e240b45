//! Logs whose newest batches are in memory.

use ::io::disk::TailPool;
use record::BatchOptions;
use types::{LeaderEpoch, Offset};

use super::fixture::{NOW_MS, Place, append, contents, offsets_from, on_both, records};
use crate::{AppendContext, AppendTarget, Log};

fn open_with_tails(place: &mut Place) -> Log {
    let settings = &mut place.options.settings;
    settings.open_files = settings.open_files.clone().with_tails(TailPool::new(16 << 10));
    place.open()
}

#[test]
fn a_clean_stop_leaves_the_same_files_as_without_tails() {
    on_both(|place| {
        place.configure(|config| config.segment_bytes = 30_000);
        let write = |log: Log, place: &Place| {
            for step in 1..200 {
                append(&log, 1 + step % 9);
                if step % 70 == 0 {
                    log.truncate_to(log.log_end_offset().plus(-(1 + step % 9)), NOW_MS).expect("cut");
                }
            }
            assert_eq!(offsets_from(&log, 0), Vec::from_iter(0..log.log_end_offset().0));
            log.close().expect("closed");
            contents(&place.disk, &place.path, &["log", "index", "timeindex"])
        };
        let without = write(place.open(), place);
        place.path.set_file_name("t-1");
        assert!(write(open_with_tails(place), place) == without);
    });
}

#[test]
fn a_batch_for_the_file_survives_the_process_with_all_earlier_ones() {
    for rolls in [false, true] {
        on_both(|place| {
            let log = open_with_tails(place);
            log.append_as_leader(
                records(BatchOptions::default(), NOW_MS, 2, 500),
                AppendContext::client(LeaderEpoch(0), NOW_MS),
            )
            .expect("appended");
            assert!(place.disk.read(&place.file("00000000000000000000.log")).expect("read").is_empty());
            if rolls {
                log.roll(NOW_MS).expect("rolled");
            }
            let context =
                AppendContext { target: AppendTarget::File, ..AppendContext::client(LeaderEpoch(0), NOW_MS) };
            log.append_as_leader(records(BatchOptions::default(), NOW_MS, 1, 10), context).expect("appended");
            drop(log);
            assert_eq!(offsets_from(&place.recover(Offset(0)), 0), [0, 1, 2]);
        });
    }
}
