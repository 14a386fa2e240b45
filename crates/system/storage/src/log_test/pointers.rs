//! A log with pointers, beside a log that has the same batches whole.

use ::io::Entropy;
use bytes::Bytes;
use config::StorageMode;
use record::{BatchHeader, BatchOptions, Batches, ControlRecordType, Pointer};
use types::{LeaderEpoch, Offset};

use super::fixture::*;
use super::transactions::end;
use crate::{
    AppendContext, AppendError, Log, LogError, OffsetQuery, ReadError, ReadRequest, ReadUpTo, SegmentCopy,
    Unfilled,
};

/// Each batch is an object, whose generation is its number.
struct Pair {
    diskless: Log,
    plain: Log,
    objects: Vec<Bytes>,
}

fn unfilled(log: &Log) -> Vec<Unfilled> {
    log.unfilled(Offset(0)..Offset(i64::MAX), usize::MAX, u64::MAX).unwrap().unfilled
}

fn read(log: &Log, from: i64, bytes_max: usize) -> Result<Vec<Bytes>, ReadError> {
    let slice = log.read(ReadRequest {
        from: Offset(from),
        bytes_max,
        up_to: ReadUpTo::LastStable,
        whole_first_batch: true,
    })?;
    Ok(Batches::new(slice.region.unwrap().read().unwrap())
        .map(|batch| batch.unwrap().bytes().clone())
        .collect())
}

fn copy(log: &Log) -> Result<SegmentCopy, LogError> {
    log.segment_copy(log.segments_to_copy()?[0]).map(Option::unwrap)
}

impl Pair {
    /// One closed segment with 100 batches of two records. Every fifth batch is followed by an abort, and every seventh is whole.
    fn new(place: &mut Place, entropy: &Entropy) -> Self {
        let mut pair =
            Self { diskless: diskless(place), plain: diskless(&mut simulated()), objects: Vec::new() };
        for number in 0..100 {
            let options = BatchOptions { transactional: true, ..producer(7, 2 * number) };
            let batch = records(options, NOW_MS - entropy.below(500) as i64, 2, entropy.below(300) as usize);
            let append = |log: &Log| {
                _ = log
                    .append_as_leader(batch.clone(), AppendContext::client(LeaderEpoch(0), NOW_MS))
                    .unwrap()
            };
            append(&pair.plain);
            if number % 7 == 6 {
                append(&pair.diskless)
            } else {
                point(&pair.diskless, &batch, number.into()).unwrap()
            }
            if number % 5 == 4 {
                [&pair.diskless, &pair.plain]
                    .into_iter()
                    .for_each(|log| end(log, 7, ControlRecordType::Abort));
            }
            pair.objects.push(batch);
        }
        for log in [&pair.diskless, &pair.plain] {
            log.maybe_increment_high_watermark(log.roll(NOW_MS).unwrap());
        }
        pair
    }

    fn fill(&self, unfilled: &Unfilled) {
        assert!(unfilled.fill(self.objects[unfilled.pointer.object.generation as usize].clone()).unwrap());
    }
}

#[test]
fn fills_in_any_order_give_the_reads_and_the_copy_of_a_plain_log() {
    on_both(|place| {
        let entropy = Entropy::from_seed(3);
        let mut pair = Pair::new(place, &entropy);
        for round in 0..3 {
            let mut left = unfilled(&pair.diskless);
            assert_eq!((left.len(), pair.diskless.data_bytes()), (86, pair.plain.size()));
            while !left.is_empty() {
                assert!(matches!(copy(&pair.diskless), Err(LogError::NotFilled(_))));
                pair.fill(&left.swap_remove(entropy.below(left.len() as u64) as usize));
                let (from, bytes_max) = (entropy.below(220) as i64, entropy.below(3000) as usize);
                match read(&pair.diskless, from, bytes_max) {
                    Ok(batches) => assert!(
                        !batches.is_empty()
                            && read(&pair.plain, from, bytes_max).unwrap().starts_with(&batches)
                    ),
                    Err(_) => assert!(left.iter().any(|it| it.offsets().contains(&Offset(from)))),
                }
            }
            for query in
                (NOW_MS - 50..NOW_MS + 5).map(OffsetQuery::AtOrAfter).chain([OffsetQuery::MaxTimestamp])
            {
                assert_eq!(pair.diskless.find_offset(query).unwrap(), pair.plain.find_offset(query).unwrap());
            }
            let content = |log| {
                copy(log)
                    .map(|it| (it.offsets, it.max_timestamp_ms, it.indexes, it.batches.read().unwrap()))
                    .unwrap()
            };
            assert_eq!(content(&pair.diskless), content(&pair.plain));
            if round == 0 {
                pair.diskless.drop_scratch();
            } else {
                pair.diskless = place.recover(Offset(0));
                pair.diskless.maybe_increment_high_watermark(Offset(220));
            }
        }
    });
}

#[test]
fn a_new_leader_needs_and_copies_only_the_pointers_that_the_tier_lacks() {
    let pair = Pair::new(&mut simulated(), &Entropy::from_seed(1));
    let log = &pair.diskless;
    let cover = |end| {
        log.update_tiered_end(|_, _| Some(Offset(end)));
        log.update_superseded_end(None);
    };
    assert_eq!(log.pointer_floor(500), 0);
    cover(110);
    assert!(
        (1..=50).contains(&log.pointer_floor(500)) && matches!(read(log, 109, 1), Err(ReadError::InTier))
    );
    assert_eq!(unfilled(log)[0].pointer.object.generation, 50);
    unfilled(log).iter().for_each(|it| pair.fill(it));
    let rest = copy(log).unwrap();
    assert_eq!(
        (rest.offsets, rest.batches.read().unwrap()),
        (Offset(110)..Offset(220), read(&pair.plain, 110, 1 << 20).unwrap().concat().into())
    );
    cover(220);
    assert_eq!(
        (log.pointer_floor(500), log.delete_old_segments(NOW_MS).unwrap(), log.pointers_start()),
        (500, 1, None)
    );
    let batch = records(BatchOptions::default(), NOW_MS, 1, 1);
    assert!(
        matches!(point(log, &batch, 499), Err(AppendError::PointerRefused))
            && point(log, &batch, 500).is_ok()
    );
}

#[test]
fn a_follower_begins_a_segment_at_its_first_pointer_and_a_truncation_voids_its_fills() {
    let (pair, follower) = (Pair::new(&mut simulated(), &Entropy::from_seed(1)), diskless(&mut simulated()));
    // Offset 10 is a marker.
    follower
        .append_as_follower(
            read_from(&pair.diskless, 10).unwrap().region.unwrap().read().unwrap(),
            LeaderEpoch(0),
            NOW_MS,
        )
        .unwrap();
    assert_eq!((follower.pointers_start(), follower.log_end_offset()), (Some(Offset(11)), Offset(220)));
    let planned = unfilled(&follower);
    follower.truncate_to(Offset(22), NOW_MS).unwrap();
    point(&follower, &records(BatchOptions::default(), NOW_MS, 1, 1), 0).unwrap();
    follower.maybe_increment_high_watermark(Offset(23));
    planned.iter().for_each(|it| pair.fill(it));
    assert!(matches!(read(&follower, 22, 1), Err(ReadError::Log(LogError::NotFilled(Offset(22))))));
}

#[test]
fn a_skipped_batch_keeps_its_offsets_and_a_producer_cannot_send_a_pointer() {
    let pair = Pair::new(&mut simulated(), &Entropy::from_seed(1));
    unfilled(&pair.diskless)[1].skip().unwrap();
    unfilled(&pair.diskless).iter().for_each(|it| pair.fill(it));
    let mut expected = read(&pair.plain, 0, 1 << 20).unwrap();
    expected[1] = read(&pair.diskless, 2, 1 << 20).unwrap().concat().into();
    assert_eq!(BatchHeader::parse(&expected[1]).map(|it| (it.count, it.next_offset())), Ok((0, Offset(4))));
    assert_eq!(copy(&pair.diskless).unwrap().batches.read().unwrap(), expected.concat());

    let forged = read_from(&pair.diskless, 0).unwrap().region.unwrap().read().unwrap().slice(..Pointer::SIZE);
    let appended =
        diskless(&mut simulated()).append_as_leader(forged, AppendContext::client(LeaderEpoch(0), NOW_MS));
    assert!(matches!(appended, Err(AppendError::Invalid(_))));
}

#[test]
fn a_node_without_a_store_serves_no_pointer_of_a_topic_that_became_local() {
    let mut place = simulated();
    drop(Pair::new(&mut place, &Entropy::from_seed(1)));
    place.options.settings.has_remote_storage = false;
    place.configure(|config| {
        (config.remote_storage_enable, config.storage_mode) = (false, StorageMode::Local)
    });
    let log = place.recover(Offset(0));
    log.update_high_watermark(log.offsets().log_end);
    assert_eq!(log.pointers_start(), Some(Offset(0)));
    assert!(matches!(read(&log, 0, 1000), Err(ReadError::Log(LogError::NotFilled(_)))));
}
