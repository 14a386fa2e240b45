//! A hundred short runs of one node. The nightly workflow runs new seeds.
//!
//! Bugs that were inserted into the coordinator for a test, and the invariant that found each within a hundred seeds: a
//! reply before its records are committed, an append that is dropped, a batch that is lost in replay
//! (`acknowledged_commits_stay`); a group's record lost in replay (`generations_never_fall`); an assignment given to
//! another member (`members_get_what_the_leader_assigned`). In consumer groups: partitions that are assigned before
//! they are revoked (`partitions_have_one_owner`), sessions that end in half the time
//! (`members_stay_for_their_session`), members that stay when they have left (`groups_become_stable`). In transactions:
//! commit markers for aborted transactions (`aborted_records_are_not_seen`), the marker of one partition left out,
//! ignored decisions of an earlier life (`last_stable_offsets_move_on`), a commit that groups treat as an abort, groups
//! that get no marker (`offsets_go_with_their_transaction`). After power failures: commits that are not
//! synced (`acknowledged_commits_stay`), transactions that their coordinator lost and that never end
//! (`last_stable_offsets_move_on`).

use sim::{Counts, Size, run};

#[test]
fn every_promise_is_kept() {
    let mut counts = Counts::default();
    for seed in 0..100 {
        match run(seed, Size::Short) {
            Ok(report) => counts.add(&report.counts),
            Err(failure) => panic!("{failure}"),
        }
    }
    // Events that did not happen prove nothing.
    assert!(counts.shares > 40 && counts.commits > 40 && counts.stable_groups > 20, "{counts:?}");
    assert!(counts.consumer_group_shares > 40 && counts.stable_consumer_groups > 20, "{counts:?}");
    assert!(counts.transactions_committed > 40 && counts.transactions_aborted > 12, "{counts:?}");
    assert!(counts.starts_on_failing_disks > 0, "{counts:?}");
}

/// A member that still reads a deleted topic commits by its name, after a member that reads the new topic of that name.
#[test]
fn a_late_commit_by_name_is_no_loss() {
    run(2376, Size::Short).unwrap_or_else(|failure| panic!("{failure}"));
}

#[test]
fn different_seeds_are_different_runs() {
    let digest = |seed| run(seed, Size::Short).unwrap_or_else(|failure| panic!("{failure}")).trace_digest;
    assert_ne!(digest(1), digest(2));
}
