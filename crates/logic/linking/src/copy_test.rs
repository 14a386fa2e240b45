use bytes::Bytes;
use record::{Attributes, BatchHeader, HEADER_SIZE};
use types::{LeaderEpoch, Offset, ProducerEpoch, ProducerId, Sequence};

use crate::Fault;
use crate::copy::{Fit, MirrorEnd, Taken, Terms, check_epoch_end, fit, take};

const TERMS: Terms = Terms { leader_epoch: LeaderEpoch(10), may_miss_deletions: false };

/// A batch of ten records.
fn batch(offset: i64, epoch: i32) -> BatchHeader {
    BatchHeader {
        base_offset: Offset(offset),
        length: HEADER_SIZE as i32 - 12,
        partition_leader_epoch: LeaderEpoch(epoch),
        crc: 1,
        attributes: Attributes(0),
        last_offset_delta: 9,
        base_timestamp: offset,
        max_timestamp: offset,
        producer_id: ProducerId(-1),
        producer_epoch: ProducerEpoch(-1),
        base_sequence: Sequence(-1),
        count: 10,
    }
}

fn bytes(batches: &[BatchHeader]) -> Bytes {
    batches.iter().flat_map(BatchHeader::to_bytes).collect()
}

/// A mirror that ends with `batch(10, 2)`.
fn end(is_confirmed: bool) -> MirrorEnd {
    MirrorEnd {
        offset: Offset(20),
        last_epoch: Some(LeaderEpoch(2)),
        unconfirmed: (!is_confirmed).then(|| batch(10, 2)),
    }
}

#[test]
fn the_last_batch_is_compared_and_not_appended_again() {
    let answer = bytes(&[batch(10, 2), batch(20, 3), batch(30, 3)]);
    let taken = take(&answer.slice(..answer.len() - 1), &end(false), TERMS).unwrap();
    assert_eq!((taken.batches, taken.confirms, taken.newest_ms), (bytes(&[batch(20, 3)]), true, Some(20)));
    assert!(!take(&Bytes::new(), &end(false), TERMS).unwrap().confirms);
    let compacted = BatchHeader { crc: 2, count: 4, ..batch(10, 2) };
    assert!(take(&bytes(&[compacted]), &end(false), TERMS).unwrap().confirms);
    for other in [BatchHeader { crc: 2, ..batch(10, 2) }, batch(10, 3), batch(15, 2), batch(20, 1)] {
        assert!(
            matches!(take(&bytes(&[other]), &end(false), TERMS), Err(Fault::Diverged { .. })),
            "{other:?}"
        );
    }
}

#[test]
fn a_batch_of_a_later_epoch_than_the_leaders_waits() {
    let taken = take(&bytes(&[batch(20, 10), batch(30, 11)]), &end(true), TERMS).unwrap();
    assert_eq!((taken.batches, taken.held_epoch), (bytes(&[batch(20, 10)]), Some(LeaderEpoch(11))));
}

#[test]
fn a_gap_is_a_fault_only_if_deletions_may_have_been_missed() {
    let late = Terms { may_miss_deletions: true, ..TERMS };
    assert_eq!(take(&bytes(&[batch(20, 2)]), &end(true), late).unwrap().batches.len(), HEADER_SIZE);
    for compacted in [batch(30, 2), BatchHeader { count: 9, ..batch(20, 2) }] {
        assert_eq!(take(&bytes(&[compacted]), &end(true), TERMS).unwrap().batches.len(), HEADER_SIZE);
        assert_eq!(
            take(&bytes(&[compacted]), &end(true), late),
            Err(Fault::MissedDeletions { offset: Offset(20) })
        );
    }
}

#[test]
fn foreign_bytes_are_refused_after_the_batches_before_them() {
    let pointer = BatchHeader { attributes: Attributes(7), ..batch(30, 2) };
    for wrong in [pointer, batch(30, -1), batch(30, i32::MAX), batch(i64::MAX - 20, 2), batch(-30, 2)] {
        assert!(take(&bytes(&[wrong]), &end(true), TERMS).is_err(), "{wrong:?}");
        assert_eq!(
            take(&bytes(&[batch(20, 2), wrong]), &end(true), TERMS).unwrap().batches.len(),
            HEADER_SIZE
        );
    }
    let mut old = bytes(&[batch(20, 2)]).to_vec();
    (old[16], old[17]) = (1, 0);
    assert_eq!(take(&old.into(), &end(true), TERMS), Err(Fault::OldFormat { offset: Offset(20), magic: 1 }));
    let far = bytes(&[batch(20, 2), batch(1 << 32, 2)]);
    assert_eq!(take(&far, &end(true), TERMS).unwrap().batches.len(), HEADER_SIZE);
}

#[test]
fn a_mirror_is_never_cut_or_emptied() {
    let fits = |start, source_end| fit(&end(false), Offset(start), Offset(source_end));
    assert!(
        matches!(fits(21, 30), Err(Fault::Overtaken { .. }))
            && matches!(fits(0, 19), Err(Fault::Truncated { .. }))
    );
    assert_eq!([fits(20, 30), fits(0, 30)], [Ok(Fit::Confirmed), Ok(Fit::Again)]);
    let new = MirrorEnd { offset: Offset(0), last_epoch: None, unconfirmed: None };
    assert_eq!(fit(&new, Offset(21), Offset(30)), Ok(Fit::StartAt(Offset(21))));

    let ends = |epoch, offset, is_compacted| {
        check_epoch_end(&end(false), (LeaderEpoch(epoch), Offset(offset)), is_compacted).is_ok()
    };
    assert!(ends(2, 20, false) && ends(-1, -1, false) && ends(1, 25, true));
    assert!(!ends(2, 19, true) && !ends(1, 25, false));
}

#[test]
fn taking_a_wrong_batch_breaks_an_invariant() {
    let goes_back = Some("a mirror's offsets and epochs never go back");
    let mut old = bytes(&[batch(20, 2)]).to_vec();
    (old[16], old[17]) = (1, 0);
    for (batches, breach) in [
        (bytes(&[batch(20, 2), batch(30, 3)]), None),
        (bytes(&[batch(10, 2)]), goes_back),
        (bytes(&[batch(20, 3), batch(30, 2)]), goes_back),
        (bytes(&[batch(20, 11)]), Some("no batch has a later epoch than the mirror's leader")),
        (bytes(&[batch(30, 2)]), Some("a mirror skips no offsets that may have had tombstones")),
        (old.into(), Some("a mirror takes only whole batches in the current format")),
    ] {
        let terms = Terms { may_miss_deletions: true, ..TERMS };
        assert_eq!(Taken { batches, ..Taken::default() }.breach(&end(true), terms), breach);
    }
}
