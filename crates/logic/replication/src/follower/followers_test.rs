//! Followers from one answer to the next.

use std::time::Duration;

use types::{LeaderEpoch, Offset, PartitionIndex, TopicIdPartition, Uuid};

use super::{FetchPlan, Followers, LocalLog, Next};

const EPOCH: LeaderEpoch = LeaderEpoch(7);

fn id(index: i32) -> TopicIdPartition {
    TopicIdPartition { topic_id: Uuid::from_halves(0, 1), partition: PartitionIndex(index) }
}

/// A log with this end. If it has records, they have epoch 3.
fn log(end: i64) -> LocalLog {
    let last_epoch = (end > 0).then_some(LeaderEpoch(3));
    let (log_start, log_end, high_watermark) = (Offset(0), Offset(end), Offset(end / 2));
    LocalLog { log_start, replicated_end: log_end, log_end, high_watermark, last_epoch }
}

fn seconds(seconds: u64) -> Duration {
    Duration::from_secs(seconds)
}

fn following(partitions: i32) -> Followers {
    let mut followers = Followers::default();
    (0..partitions).for_each(|index| followers.follow(id(index), EPOCH, log(10)));
    followers
}

/// The partitions of the next fetch with their offsets, and those that leave the session.
fn fetch(followers: &mut Followers, now: u64) -> (Vec<(i32, i64)>, Vec<i32>) {
    let next = followers.next(seconds(now));
    let Next::Fetch(FetchPlan { partitions, forgotten, .. }) = next else { panic!("{next:?}") };
    followers.answered(5);
    let offsets = partitions.iter().map(|(id, at)| (id.partition.0, at.fetch_offset.0)).collect();
    (offsets, forgotten.iter().map(|id| id.partition.0).collect())
}

#[test]
fn a_partition_is_fetched_from_its_end_on_and_only_changes_are_told() {
    let mut followers = following(2);
    assert_eq!(fetch(&mut followers, 0), (vec![(0, 10), (1, 10)], vec![]));
    followers.advance(id(1), log(25));
    assert_eq!(fetch(&mut followers, 0), (vec![(1, 25)], vec![]));
    assert_eq!(fetch(&mut followers, 0), (vec![], vec![]), "the leader waits for records");
    followers.leave(&id(0));
    assert_eq!(fetch(&mut followers, 0), (vec![], vec![0]));
}

#[test]
fn an_error_delays_its_own_partition_alone() {
    let mut followers = following(2);
    fetch(&mut followers, 0);
    followers.delay(id(0), seconds(1), log(10));
    assert_eq!(fetch(&mut followers, 0), (vec![], vec![0]));
    assert!(!followers.is_fetching(&id(0)), "an answer for it comes too late");
    assert_eq!(fetch(&mut followers, 1), (vec![(0, 10)], vec![]));
    followers.delay(id(0), seconds(9), log(10));
    followers.delay(id(1), seconds(4), log(10));
    assert_eq!(followers.next(seconds(2)), Next::Wait(Some(seconds(4))));
    followers.leave(&id(0));
    followers.leave(&id(1));
    assert_eq!(followers.next(seconds(2)), Next::Wait(None));
}

#[test]
fn a_log_outside_of_the_leaders_is_repaired_before_the_next_fetch() {
    let mut followers = following(2);
    fetch(&mut followers, 0);
    followers.out_of_range(id(1));
    assert_eq!(followers.next(seconds(0)), Next::AskForRanges(vec![(id(1), EPOCH)]));
    followers.delay(id(1), seconds(1), log(10));
    assert_eq!(fetch(&mut followers, 0), (vec![], vec![1]), "the leader did not say");
    assert_eq!(followers.next(seconds(1)), Next::AskForRanges(vec![(id(1), EPOCH)]), "it is asked again");
    followers.resume(id(1), log(4));
    assert_eq!(fetch(&mut followers, 1), (vec![(1, 4)], vec![]));
}

#[test]
fn a_log_without_epochs_is_cut_to_its_high_watermark_first() {
    let mut followers = Followers::default();
    let old = LocalLog { last_epoch: None, ..log(10) };
    followers.follow(id(0), EPOCH, old);
    followers.follow(id(1), EPOCH, log(0));
    assert_eq!(followers.next(seconds(0)), Next::Truncate(vec![(id(0), Offset(5))]));
    followers.resume(id(0), LocalLog { last_epoch: None, ..log(5) });
    assert_eq!(fetch(&mut followers, 0), (vec![(0, 5), (1, 0)], vec![]));
}

#[test]
fn a_fenced_follower_waits_for_the_metadata() {
    let mut followers = following(1);
    fetch(&mut followers, 0);
    followers.fenced(id(0));
    assert_eq!(followers.next(seconds(99)), Next::Wait(None));
    followers.follow(id(0), LeaderEpoch(8), log(10));
    let next = followers.next(seconds(99));
    let Next::Fetch(plan) = next else { panic!("{next:?}") };
    assert_eq!(plan.partitions[0].1.leader_epoch, LeaderEpoch(8));
    assert_eq!((plan.session_id, plan.session_epoch), (5, 0), "the old session is closed");
}

#[test]
fn what_is_reported_of_a_partition_that_has_left_changes_nothing() {
    let mut followers = following(1);
    followers.leave(&id(0));
    followers.advance(id(0), log(20));
    followers.delay(id(0), seconds(1), log(20));
    followers.out_of_range(id(0));
    assert!(followers.is_empty());
    assert_eq!(followers.next(seconds(0)), Next::Wait(None));
}

#[test]
fn while_a_quota_is_exceeded_throttled_partitions_that_are_behind_are_left_out() {
    let mut followers = following(3);
    for index in 0..3 {
        // The last one has all that is acknowledged.
        followers.note_high_watermark(&id(index), Offset(if index < 2 { 20 } else { 10 }));
    }
    assert_eq!(fetch(&mut followers, 0), (vec![(0, 10), (1, 10), (2, 10)], vec![]));
    let is_throttled = |it: &TopicIdPartition| *it != id(1);
    assert!(followers.hold_back(Some(&is_throttled)));
    assert_eq!(fetch(&mut followers, 0), (vec![], vec![0]), "one is throttled and behind");
    assert!(!followers.is_fetching(&id(0)));
    assert!(followers.hold_back(Some(&is_throttled)));
    assert_eq!(fetch(&mut followers, 0), (vec![], vec![]));
    assert!(!followers.hold_back(None));
    assert_eq!(fetch(&mut followers, 0), (vec![(0, 10)], vec![]));
    // In another epoch nothing is known of the leader.
    followers.follow(id(2), LeaderEpoch(8), log(10));
    assert!(followers.hold_back(Some(&|_| true)));
    assert_eq!(followers.next(seconds(0)), Next::Wait(None));
}

#[test]
fn a_partition_that_syncs_is_left_out_if_that_takes_long_and_the_others_go_on() {
    let ms = Duration::from_millis;
    let unsynced = |end: i64| LocalLog { replicated_end: Offset(10), ..log(end) };
    let mut followers = following(2);
    fetch(&mut followers, 0);
    followers.advance(id(0), unsynced(20));
    assert_eq!(followers.next(ms(1)), Next::Wait(Some(ms(21))), "most syncs are over soon");
    followers.synced(id(0), log(20));
    assert_eq!(fetch(&mut followers, 1), (vec![(0, 20)], vec![]), "the leader has not noticed");

    followers.advance(id(0), LocalLog { replicated_end: Offset(20), ..log(30) });
    followers.next(ms(2_000));
    let next = followers.next(ms(2_020));
    let Next::Fetch(plan) = next else { panic!("{next:?}") };
    assert_eq!((plan.forgotten, plan.wait_max), (vec![id(0)], Some(ms(5))));
    followers.answered(5);
    assert!(!followers.is_fetching(&id(0)));
    followers.synced(id(0), log(30));
    assert_eq!(fetch(&mut followers, 3), (vec![(0, 30)], vec![]));

    (0..2).for_each(|index| followers.advance(id(index), unsynced(40)));
    assert_eq!(followers.next(seconds(9)), Next::Wait(None), "there is nothing else to fetch");
    followers.synced(id(1), log(40));
    followers.next(ms(9_000));
    assert_eq!(fetch(&mut followers, 10), (vec![(1, 40)], vec![0]));
}

#[test]
fn a_log_that_was_not_synced_when_its_node_ended_is_fetched_after_a_sync() {
    let mut followers = Followers::default();
    followers.follow(id(0), EPOCH, LocalLog { replicated_end: Offset(4), ..log(10) });
    assert_eq!(followers.next(seconds(0)), Next::Wait(None));
    followers.synced(id(0), log(10));
    assert_eq!(fetch(&mut followers, 0), (vec![(0, 10)], vec![]));
}

#[test]
fn a_replica_that_catches_up_syncs_each_eighth_append_and_before_it_reports_the_high_watermark() {
    let mut followers = following(1);
    let mut synced = vec![10];
    for end in 11..=31 {
        assert_eq!(fetch(&mut followers, 0).0, [(0, end - 1)]);
        followers.note_high_watermark(&id(0), Offset(30));
        followers.advance(id(0), LocalLog { replicated_end: Offset(synced[synced.len() - 1]), ..log(end) });
        if followers.awaits_sync(&id(0)) {
            assert_eq!(followers.next(seconds(0)), Next::Wait(None));
            followers.synced(id(0), log(end));
            synced.push(end);
        }
    }
    assert_eq!(synced, [10, 18, 26, 30, 31]);
}
