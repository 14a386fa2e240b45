use std::time::Duration;

use config::{Extent, Prices};
use replication::LeaderEpochs;
use types::{LeaderEpoch, NodeId, Offset, PartitionIndex, TopicIdPartition, Uuid};

use crate::SegmentState::{CopyFinished, CopyStarted, DeleteFinished, DeleteStarted};
use crate::*;

const FOREVER: Extent = Extent { bytes: -1, ms: -1 };

fn partition() -> TopicIdPartition {
    TopicIdPartition {
        topic_id: "lZ6vvmajTWKDBUTV6SQAtQ".parse().expect("an id"),
        partition: PartitionIndex(42),
    }
}

fn epochs_of(epochs: &[(i32, i64)]) -> impl Iterator<Item = (LeaderEpoch, Offset)> {
    epochs.iter().map(|(epoch, start)| (LeaderEpoch(*epoch), Offset(*start)))
}

/// A segment of 100 bytes whose largest timestamp equals its end offset.
fn segment(number: u8, end: i64, epochs: &[(i32, i64)]) -> RemoteSegment {
    RemoteSegment {
        cleaned: None,
        id: SegmentId { topic: "t".into(), partition: partition(), id: Uuid::from_bytes([number; 16]) },
        start: Offset(epochs[0].1),
        end: Offset(end),
        bytes: 100,
        max_timestamp_ms: end,
        epochs: epochs_of(epochs).collect(),
        has_no_aborts: true,
        broker: NodeId(1),
        started_ms: 5,
    }
}

fn change(number: u8, state: SegmentState) -> Event {
    let id = segment(number, 1, &[(0, 0)]).id;
    Event::Changed(Change { id, state, custom_metadata: None, broker: NodeId(1), at_ms: 6, remark: None })
}

/// A ledger, and a log that ends at 1,000.
struct World(Ledger, LeaderEpochs);

impl World {
    /// The segments are numbered from 1 on, and their copies have finished.
    fn of(epochs: &[(i32, i64)], segments: &[(i64, &[(i32, i64)])]) -> Self {
        let mut ledger = Ledger::default();
        for (number, (end, epochs)) in (1..).zip(segments) {
            ledger.apply(Event::Started(segment(number, *end, epochs)));
            ledger.apply(change(number, CopyFinished));
        }
        Self(ledger, LeaderEpochs::from_entries(epochs_of(epochs)))
    }

    fn three() -> Self {
        Self::of(&[(0, 0)], &[(10, &[(0, 0)]), (20, &[(0, 10)]), (30, &[(0, 20)])])
    }

    fn lineage(&self) -> Lineage<'_> {
        Lineage { tier: self.0.tier(&partition()), epochs: &self.1, log_end: Offset(1000) }
    }

    fn found(&self, offset: i64) -> Option<(u8, i64)> {
        self.lineage().find(Offset(offset)).map(|span| (span.segment.id.id.as_bytes()[0], span.end.0))
    }

    /// The new log start and the numbers of the expired segments, at the time 100, for a log with 50 bytes that are only local.
    fn expiry(&self, [log_start, local_start]: [i64; 2], retention: Extent) -> (i64, Vec<u8>) {
        let log = LeaderLog {
            leader_epoch: LeaderEpoch(5),
            log_start: Offset(log_start),
            local_start: Offset(local_start),
            high_watermark: Offset(1000),
            only_local_bytes: 50,
            retention,
        };
        let expiry = self.lineage().expiry(&log, true, 100);
        (expiry.log_start.0, expiry.segments.iter().map(|segment| segment.id.id.as_bytes()[0]).collect())
    }
}

#[test]
fn a_lost_segment_is_deleted_only_when_finished_copies_have_all_its_records() {
    let lost = segment(2, 20, &[(0, 10)]);
    let step = |world: &World, log_start, local_start| {
        world.lineage().repair(&lost, &[lost.id.id].into(), Offset(log_start), Offset(local_start))
    };
    let mut world = World::three();
    assert_eq!(step(&world, 0, 11), None);
    assert_eq!(step(&world, 11, 11), Some(Repair::Copy(Offset(11))));
    for (number, start, end) in [(4, 5, 15), (5, 15, 25)] {
        world.0.apply(Event::Started(segment(number, end, &[(0, start)])));
        assert_eq!(step(&world, 0, 5), Some(Repair::Copy(Offset(start.max(10)))));
        world.0.apply(change(number, CopyFinished));
    }
    assert_eq!(step(&world, 0, 30), Some(Repair::Delete));
    let diverged = World::of(&[(0, 0), (1, 15)], &[(10, &[(0, 0)]), (20, &[(0, 10)])]);
    assert_eq!(step(&diverged, 0, 0), None);
}

#[test]
fn a_follower_may_start_after_a_later_segment_but_not_after_a_gap() {
    let world = World::of(&[(0, 0)], &[(10, &[(0, 0)]), (12, &[(0, 5)]), (20, &[(0, 12)]), (40, &[(0, 30)])]);
    let ends = |last| {
        let (tier, last) = (world.0.tier(&partition()), Offset(last));
        let starts = std::iter::successors(tier.follower_start(last, None), |it| {
            tier.follower_start(last, Some(it.as_ref()))
        });
        Vec::from_iter(starts.map(|it| it.end.0))
    };
    assert_eq!(ends(9), [12, 10, 20, 40]);
    assert!(ends(25).is_empty());
}

#[test]
fn events_are_in_the_partition_that_kafka_chooses() {
    assert_eq!(ledger_partition(partition(), 50), PartitionIndex(33));
}

#[test]
fn events_survive_their_encoding_and_other_values_are_refused() {
    for event in [Event::Started(segment(1, 30, &[(0, 0), (2, 20)])), change(1, DeleteStarted)] {
        let value = event.encode();
        assert_eq!(Event::decode(value.clone()), Ok(event));
        assert!((0..value.len()).all(|length| Event::decode(value.slice(..length)).is_err()));
    }
    assert!(Event::decode(vec![1, 2, 0, 0].into()).is_err());
    assert!(
        Event::decode(Event::Started(segment(1, 5, &[(0, 9)])).encode()).is_err(),
        "it ends before it begins"
    );
}

#[test]
fn only_the_changes_that_a_state_allows_count() {
    for (changes, expected, abandoned) in [
        (&[CopyFinished, CopyFinished][..], Some(CopyFinished), 0),
        (&[CopyFinished, CopyStarted, DeleteFinished], Some(CopyFinished), 0),
        (&[DeleteStarted, CopyFinished], Some(DeleteStarted), 0),
        (&[CopyFinished, DeleteStarted, DeleteFinished, CopyFinished], None, 0),
        (&[DeleteStarted, DeleteFinished], None, 1),
    ] {
        let mut ledger = Ledger::default();
        ledger.apply(Event::Started(segment(1, 10, &[(0, 0)])));
        changes.iter().for_each(|state| ledger.apply(change(1, *state)));
        let tier = ledger.tier(&partition());
        let state = tier.entry(Uuid::from_bytes([1; 16])).map(|entry| entry.state);
        assert_eq!((state, tier.abandoned().count()), (expected, abandoned), "{changes:?}");
        ledger.tidy(i64::MAX);
        assert_eq!(ledger.tiers().count(), usize::from(expected.is_some()));
    }
}

#[test]
fn of_overlapping_segments_the_one_that_reaches_furthest_is_read() {
    let world = World::of(
        &[(5, 10), (7, 15), (9, 100)],
        &[(51, &[(5, 10), (7, 15)]), (151, &[(5, 14), (7, 15), (9, 100)])],
    );
    assert_eq!(
        [9, 13, 14, 150, 151].map(|at| world.found(at)),
        [None, Some((1, 51)), Some((2, 151)), Some((2, 151)), None]
    );
}

#[test]
fn a_segment_is_read_only_until_the_log_has_diverged_from_it() {
    let log = [(0, 0), (2, 50)];
    for (epochs, common_end) in [
        (&[(0, 0)][..], 50),
        (&[(0, 0), (1, 30)], 30),
        (&[(0, 0), (1, 50)], 50),
        // Both have epoch 2 at offset 50. Compaction has taken the log's earlier records of that epoch.
        (&[(0, 0), (2, 40)], 100),
        (&[(0, 0), (1, 50), (2, 50)], 100),
        (&[(0, 0), (2, 50), (3, 70)], 70),
    ] {
        let world = World::of(&log, &[(100, epochs)]);
        assert_eq!((world.found(0), world.found(common_end)), (Some((1, common_end)), None), "{epochs:?}");
    }
}

#[test]
fn a_log_that_has_lost_its_first_epochs_keeps_its_segments() {
    let world = World::of(&[(3, 20)], &[(10, &[(0, 0)]), (20, &[(1, 10)])]);
    assert_eq!((world.found(5), world.expiry([0, 20], FOREVER)), (Some((1, 10)), (0, vec![])));
}

#[test]
fn the_tier_ends_at_the_first_gap_in_the_local_log() {
    let world = World::of(&[(0, 0)], &[(10, &[(0, 0)]), (30, &[(0, 20)])]);
    let end = |log_start, local_start| world.lineage().tiered_end(Offset(log_start), Offset(local_start));
    assert_eq!(
        [end(0, 0), end(0, 10), end(10, 10), end(0, 25)],
        [Some(10), Some(10), None, Some(30)].map(|it| it.map(Offset))
    );
    assert_eq!(
        world.expiry([0, 5], Extent { ms: 0, bytes: 0 }),
        (10, vec![1]),
        "what is not copied outlives retention"
    );
}

#[test]
fn retention_counts_remote_bytes_and_those_that_are_only_local() {
    let world = World::three();
    let kept = |bytes, ms| Extent { bytes, ms };
    for (retention, expected) in [
        (FOREVER, (0, vec![])),
        (kept(251, -1), (0, vec![])),
        (kept(250, -1), (10, vec![1])),
        (kept(0, -1), (30, vec![1, 2, 3])),
        (kept(-1, 80), (10, vec![1])),
        (kept(-1, 79), (20, vec![1, 2])),
        (kept(150, 90), (20, vec![1, 2])),
    ] {
        assert_eq!(world.expiry([0, 20], retention), expected, "{retention:?}");
    }
}

#[test]
fn the_log_start_deletes_what_is_wholly_below_it_and_follows_what_was_deleted() {
    let mut world = World::three();
    assert_eq!(world.expiry([19, 30], FOREVER), (19, vec![1]));
    world.0.apply(change(1, DeleteStarted));
    assert_eq!(world.expiry([0, 30], FOREVER), (10, vec![1]));
    assert_eq!(world.expiry([0, 4], FOREVER), (4, vec![1]), "local records stay");
}

#[test]
fn an_unfinished_copy_goes_when_another_has_its_records_and_a_finished_one_stays() {
    let mut world = World::of(&[(0, 0)], &[(10, &[(0, 0)])]);
    world.0.apply(Event::Started(segment(7, 20, &[(0, 10)])));
    world.0.apply(Event::Started(segment(8, 25, &[(0, 10)])));
    assert_eq!(world.expiry([0, 0], FOREVER), (0, vec![]));
    world.0.apply(change(8, CopyFinished));
    assert_eq!(world.expiry([0, 0], FOREVER), (0, vec![7]));
    world.0.apply(Event::Started(segment(2, 25, &[(0, 10)])));
    world.0.apply(change(2, CopyFinished));
    assert_eq!((world.expiry([0, 0], FOREVER), world.found(10)), ((0, vec![7]), Some((2, 25))));
}

#[test]
fn a_leader_deletes_nothing_of_later_leaders_and_epochs_before_its_log_only_by_their_age() {
    let world = World::of(&[(2, 50)], &[(90, &[(1, 40)]), (20, &[(6, 10)])]);
    assert_eq!(world.expiry([50, 50], FOREVER), (50, vec![]));
    assert_eq!(world.expiry([50, 50], Extent { ms: 0, bytes: -1 }), (50, vec![1]));
}

#[test]
fn either_lag_makes_a_copy_due() {
    let due = |(bytes, ms), age_ms, newer_bytes| is_copy_due(Extent { bytes, ms }, age_ms, newer_bytes);
    assert!(
        due((-1, 0), 0, 0)
            && due((0, 500), 1, 0)
            && due((9, 500), 500, 0)
            && due((9, 500), 0, 9)
            && due((9, 500), -1, 0)
    );
    assert!(!due((9, 500), 499, 8) && !due((-1, -1), i64::MAX, u64::MAX));
}

#[test]
fn a_month_costs_what_is_stored_and_the_requests_of_thirty_days() {
    let requests = Requests { writes: 2000, reads: 1000, uploaded_bytes: 9, downloaded_bytes: 1 << 30 };
    let prices = Prices { storage: 2.0, writes: 0.5, reads: 0.25, download: 4.0, disk: 0.0, zones: 0.0 };
    assert_eq!(requests.monthly_cost(Duration::from_secs(24 * 3600), 3 << 30, prices), 6.0 + 30.0 * 5.25);
}

fn cleaned(number: u8, offsets: std::ops::Range<i64>, epoch: i32, first_dirty: i64) -> Event {
    let cleaned =
        Some(Cleaned { leader_epoch: LeaderEpoch(epoch), number: 0, first_dirty: Offset(first_dirty) });
    let event =
        Event::Started(RemoteSegment { cleaned, ..segment(number, offsets.end, &[(0, offsets.start)]) });
    Event::decode(event.encode()).expect("decoded")
}

#[test]
fn a_cleaned_segment_replaces_its_sources_once_it_is_finished_and_a_former_leader_cannot_take_it_away() {
    let mut world = World::three();
    world.0.apply(cleaned(4, 0..20, 2, 30));
    assert_eq!((world.found(0), world.expiry([0, 30], FOREVER).1), (Some((1, 10)), vec![]));
    world.0.apply(change(4, CopyFinished));
    let Event::Changed(deletion) = change(4, DeleteStarted) else { unreachable!() };
    let deletion = Event::Changed(Change { remark: Some(Remark::OnlyIfUnfinished), ..deletion });
    for late in [
        Event::decode(deletion.encode()).expect("decoded"),
        cleaned(5, 0..10, 1, 10),
        change(5, CopyFinished),
    ] {
        world.0.apply(late);
    }
    assert_eq!((world.found(0), world.expiry([0, 30], FOREVER).1), (Some((4, 20)), vec![1, 5, 2]));
    assert_eq!(
        world.lineage().clean_end(Offset(0)),
        Some(Offset(20)),
        "the cleaning has not reached the third segment"
    );
}

#[test]
fn a_cleaning_takes_stable_segments_that_are_old_enough() {
    let mut config = config::TopicConfig::default();
    config.cleanup_policy.compact = true;
    let groups = |last_stable, min_compaction_lag_ms| {
        let config = config::TopicConfig { min_compaction_lag_ms, ..config.clone() };
        let plan = World::three().lineage().cleaning(Offset(0)..Offset(last_stable), &config, 100)?;
        Some(plan.groups(Offset(30), 200).iter().map(|group| group.len()).collect::<Vec<_>>())
    };
    assert_eq!(
        [groups(30, 0), groups(29, 0), groups(30, 85), groups(30, 95)],
        [Some(vec![2, 1]), Some(vec![2]), Some(vec![1]), None]
    );
}

#[test]
fn old_and_new_readers_agree_after_a_restatement_that_other_events_interrupt() {
    let listed = |ledger: &Ledger| {
        let tier = ledger.tier(&partition());
        let entries: Vec<_> =
            tier.entries().map(|it| (it.segment.clone(), it.state, it.finished.is_some())).collect();
        (entries, tier.abandoned().cloned().collect::<Vec<_>>())
    };
    for interrupted_at in 0..5 {
        let (mut old, mut new) = (World::three().0, Ledger::default());
        for event in [
            cleaned(4, 0..20, 1, 20),
            cleaned(5, 0..20, 1, 20),
            change(5, DeleteStarted),
            change(5, DeleteFinished),
        ] {
            old.apply(event);
        }
        assert_eq!(old.to_restate(100), None);
        for (place, id) in old.to_restate(1000).expect("due").into_iter().enumerate() {
            let mut events = old.restatement(id);
            if place == interrupted_at {
                events.extend([
                    change(4, CopyFinished),
                    change(1, DeleteStarted),
                    change(2, DeleteStarted),
                    change(2, DeleteFinished),
                ]);
            }
            events.iter().for_each(|event| {
                [&mut old, &mut new].into_iter().for_each(|ledger| ledger.apply(event.clone()))
            });
        }
        assert_eq!((listed(&new), listed(&old).0.len()), (listed(&old), 3));
    }
}

#[test]
fn a_replica_of_a_compacted_log_finds_segments_with_epochs_that_it_has_seen_late_or_never() {
    let segments: [(i64, &[_]); 4] =
        [(20, &[(0, 0), (1, 5), (2, 15)]), (30, &[(2, 20)]), (40, &[(3, 30), (4, 35)]), (50, &[(4, 40)])];
    for epochs in [&[(1, 8), (2, 25), (3, 33), (4, 45)][..], &[(1, 8), (4, 45)], &[(4, 45)]] {
        let world = World::of(epochs, &segments);
        assert_eq!(world.lineage().covered_until(Offset(0)), Offset(50), "{epochs:?}");
        let sources: Vec<_> = world.lineage().spans_from(Offset(6)).collect();
        assert!(epochs_of(&[(1, 6), (2, 15), (3, 30), (4, 35)]).eq(CleaningPlan::epochs_of(&sources)));
    }
    let diverged = World::of(&[(0, 0), (1, 5), (5, 45)], &segments);
    assert_eq!(diverged.lineage().covered_until(Offset(0)), Offset(15));
}

#[test]
fn wide_and_narrow_segments_are_found_in_the_order_of_their_starts() {
    let world = World::of(&[(0, 0)], &[(900, &[(0, 0)]), (12, &[(0, 5)]), (9, &[(0, 8)]), (40, &[(0, 8)])]);
    let tier = world.0.tier(&partition());
    for offset in -1..=900 {
        let found = tier.finished_after(Offset(offset)).map(|it| it.segment.end.0);
        assert!(found.eq([900, 12, 9, 40].into_iter().filter(|end| *end > offset)), "{offset}");
    }
}

#[test]
fn a_wrong_change_of_the_ledger_breaks_an_invariant() {
    let mut tier = World::three().0.tier(&partition()).clone();
    assert_eq!(tier.breach(Some(DeleteStarted), None), None);
    assert_eq!(
        tier.breach(Some(DeleteStarted), Some(CopyFinished)),
        Some("a segment's state never goes back")
    );
    assert_eq!(
        tier.breach(Some(CopyFinished), None),
        Some("a segment leaves the ledger only after its deletion has started")
    );
    tier.starts.pop_first();
    assert_eq!(tier.breach(None, Some(CopyStarted)), Some("every index lists every segment"));
}

#[test]
fn a_wrong_expiry_breaks_an_invariant() {
    let world = World::three();
    let log = LeaderLog {
        leader_epoch: LeaderEpoch(0),
        log_start: Offset(5),
        local_start: Offset(20),
        high_watermark: Offset(40),
        only_local_bytes: 0,
        retention: FOREVER,
    };
    for (log_start, deleted, breach) in [
        (10, segment(1, 10, &[(0, 0)]), None),
        (4, segment(1, 10, &[(0, 0)]), Some("the log start never goes back")),
        (41, segment(1, 10, &[(0, 0)]), Some("retention stops at the high watermark")),
        (31, segment(1, 10, &[(0, 0)]), Some("retention stops at the first record that is not copied")),
        (10, segment(4, 10, &[(1, 0)]), Some("a leader deletes no segment of a later leader")),
        (19, segment(2, 20, &[(0, 10)]), Some("the last copy of a retained record is never deleted")),
    ] {
        let expiry = Expiry { log_start: Offset(log_start), segments: vec![deleted.into()] };
        assert_eq!(world.lineage().breach(&log, &expiry, 100), breach);
    }
}
