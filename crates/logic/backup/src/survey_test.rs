//! Surveys of an archive, with single pieces and with stretches.

use std::ops::Range;

use protocol::private_messages::catalog::CatalogPartition;
use protocol::private_messages::tail_index::{TailEpoch, TailPiece};
use types::Offset;

use crate::history::epoch_before;
use crate::{AtGap, Goal, Stretch, Survey};

const ALL: Goal = Goal { until_ms: i64::MAX, limit: i64::MAX, at_gap: AtGap::KeepNewer, is_check: false };

/// The place of a piece is the piece itself.
type Stretches = Vec<Stretch<(), TailPiece>>;

/// Pieces of ten offsets. The leader's own records begin at `own_from`, after those of epoch 1.
fn pieces(leader_epoch: i32, own_from: i64, offsets: Range<i64>) -> Vec<TailPiece> {
    let entry = |epoch, offset| TailEpoch { epoch, offset, ..Default::default() };
    let piece = |start_offset: i64| {
        let end_offset = start_offset + 10;
        let before = (start_offset - 1).max(0);
        let inherited = (before < own_from).then(|| entry(1, before));
        let own = (own_from < end_offset).then(|| entry(leader_epoch, own_from.max(before)));
        TailPiece {
            chain_id: 1,
            leader_epoch,
            start_offset,
            end_offset,
            epochs: inherited.into_iter().chain(own).collect(),
            saved_ms: 1000 * i64::from(leader_epoch) + end_offset,
            ..Default::default()
        }
    };
    offsets.step_by(10).map(piece).collect()
}

fn single(pieces: &[TailPiece]) -> Stretches {
    pieces.iter().map(|it| Stretch::new(it.clone(), (), Some(it.clone()))).collect()
}

/// Every second piece comes first, as those of a merged pack come before the large packs between them.
fn joined(pieces: &[TailPiece], goal: &Goal) -> Stretches {
    let mut stretches = Vec::new();
    for first in 0..2 {
        stretches.extend(single(pieces).into_iter().skip(first).step_by(2));
        Stretch::join(&mut stretches, goal);
    }
    Stretch::cut_at_forks(&mut stretches);
    stretches
}

fn survey(stretches: &Stretches, saved_end: i64, goal: &Goal) -> Survey {
    let known = CatalogPartition { saved_end, ..Default::default() };
    let pieces: Vec<_> = stretches.iter().map(|it| &it.piece).collect();
    Survey::of(&known, Vec::new(), Default::default(), &pieces, goal)
}

/// The offsets that a restore reads from the places, with their epochs.
fn records(stretches: &Stretches, survey: &Survey) -> Vec<(i64, Option<i32>)> {
    let mut records = Vec::new();
    for (index, from) in &survey.tail {
        let end = stretches[*index].piece.end_offset.min(survey.end.0);
        for place in stretches[*index].places_from(from.0).filter(|it| !it.is_damaged) {
            let offsets = place.start_offset.max(from.0)..place.end_offset.min(end);
            records.extend(offsets.map(|offset| (offset, epoch_before(place, offset + 1))));
        }
    }
    records
}

fn assert_same_log(pieces: &[TailPiece]) {
    for until_ms in [0, 1025, 1060, 2055, i64::MAX] {
        for limit in [20, 45, i64::MAX] {
            for at_gap in [AtGap::KeepOlder, AtGap::KeepNewer] {
                let goal = Goal { until_ms, limit, at_gap, ..ALL };
                let [expected, found] = [single(pieces), joined(pieces, &goal)].map(|stretches| {
                    let survey = survey(&stretches, 0, &goal);
                    let damaged: Vec<_> = survey.damaged_below(survey.end).collect();
                    (records(&stretches, &survey), damaged, survey.end, survey.gaps, survey.source_offsets)
                });
                assert_eq!(found, expected, "{goal:?} {pieces:?}");
            }
        }
    }
}

#[test]
fn joined_and_single_pieces_give_the_same_log() {
    // The second leader repeats three pieces. Below 60, its election was unclean.
    for own_from in [30, 45, 60] {
        let whole = [pieces(1, 0, 0..60), pieces(2, own_from, 30..100)].concat();
        assert_same_log(&whole);
        for index in 0..whole.len() {
            let changed = |change: &dyn Fn(&mut Vec<TailPiece>)| {
                let mut pieces = whole.clone();
                change(&mut pieces);
                pieces
            };
            assert_same_log(&changed(&|it| it[index].is_damaged = true));
            assert_same_log(&changed(&|it| it[index].log_start = 15));
            assert_same_log(&changed(&|it| it.push(whole[index].clone())));
            if own_from == 60 {
                assert_same_log(&changed(&|it| drop(it.remove(index))));
            }
        }
    }
}

#[test]
fn the_pieces_of_a_day_are_one_stretch() {
    assert_eq!(joined(&pieces(1, 0, 0..43_200), &ALL).len(), 1);
}

#[test]
fn a_diverged_log_without_its_first_piece_is_behind_a_gap() {
    let pieces = [pieces(1, 0, 0..60), pieces(2, 30, 40..100)].concat();
    for stretches in [single(&pieces), joined(&pieces, &ALL)] {
        let survey = survey(&stretches, 0, &ALL);
        assert_eq!((survey.gaps[0].start, survey.end), (Offset(60), Offset(100)));
    }
}

#[test]
fn a_lost_end_is_a_gap_and_a_gap_after_the_wanted_time_is_none() {
    let first = pieces(1, 0, 0..20);
    assert_eq!(survey(&single(&first), 30, &ALL).gaps, [Offset(20)..Offset(30)]);
    let stretches = single(&[first, pieces(1, 0, 30..40)].concat());
    assert_eq!(survey(&stretches, 20, &ALL).gaps, [Offset(20)..Offset(30)]);
    assert_eq!(survey(&stretches, 20, &Goal { until_ms: 1020, ..ALL }).gaps, []);
}

#[test]
fn damaged_offsets_are_lost_unless_a_piece_of_the_same_log_has_them() {
    for (own_from, first_lost) in [(20, 20), (10, 10)] {
        let mut later = pieces(2, own_from, 10..40);
        later[..2].iter_mut().for_each(|it| it.is_damaged = true);
        let survey = survey(&joined(&[pieces(1, 0, 0..20), later].concat(), &ALL), 40, &ALL);
        assert!(survey.gaps.is_empty() && survey.end == Offset(40));
        assert!(survey.damaged_below(Offset(25)).flatten().eq(first_lost..25));
    }
}
