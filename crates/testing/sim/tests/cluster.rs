//! Some short runs of a whole cluster. The nightly workflow runs new seeds.
//!
//! Bugs that were inserted into the program for a test, and the invariants that found them: a high watermark that does
//! not wait for the followers (`offset_keeps_its_record`, in one of five seeds); a broker that stays in the in-sync
//! replicas after a power failure (the controller's own invariants, in even
//! seeds of `last-replica-standing`); replicas that count records before they have synced them (`milena.replica.durability` is
//! `page-cache`, in most seeds of `power-fails-everywhere`). With several controllers: a leader that commits what only it has
//! (`committed_metadata_stays`, in one of ten seeds); controllers that do not sync what they fetch (`nodes_come_up_again` and
//! `committed_metadata_stays`, in one of three).

use sim::{
    Counts, Failure, Report, Scenario, run_backup, run_cluster, run_diskless, run_groups, run_growth,
    run_links, run_quorum, run_scenario, run_tiered,
};

use crate::repetition::twice;

/// Enough to find the bugs above.
const SEEDS: u64 = 20;

fn check(run: fn(u64) -> Result<Report, Box<Failure>>) -> Counts {
    let mut counts = Counts::default();
    for seed in 0..SEEDS {
        match run(seed) {
            Ok(report) => counts.add(&report.counts),
            Err(failure) => panic!("{failure}"),
        }
    }
    // Events that did not happen prove nothing.
    assert!(counts.deaths > 7 && counts.power_cuts > 0 && counts.connections_cut > 7, "{counts:?}");
    assert!(counts.records_acknowledged > 500 && counts.commits > 50, "{counts:?}");
    assert!(counts.transactions_committed > 10 && counts.transactions_aborted > 2, "{counts:?}");
    counts
}

#[test]
fn a_cluster_keeps_every_promise() {
    check(run_cluster);
}

#[test]
fn a_cluster_with_several_controllers_keeps_every_promise() {
    let counts = check(run_quorum);
    assert!(counts.voter_changes > 5 && counts.topics_made_and_deleted > 40, "{counts:?}");
    assert!(counts.power_cuts > 10 && counts.clock_jumps > 2, "{counts:?}");
}

#[test]
fn a_cluster_that_grows_and_shrinks_keeps_every_promise() {
    let counts = twice(0, run_growth, &["--growth"]).counts;
    assert!(counts.moves_between_brokers > 10, "{counts:?}");
}

#[test]
fn a_link_between_two_clusters_keeps_every_promise() {
    let mut counts = twice(0, run_links, &["--links"]).counts;
    (1..4).for_each(|seed| counts.add(&run_links(seed).unwrap_or_else(|failure| panic!("{failure}")).counts));
    assert!(counts.links_stopped > 0 && counts.colliding_batches > 0, "{counts:?}");
}

#[test]
fn a_cluster_with_tiered_storage_keeps_every_promise() {
    let mut counts = Counts::default();
    // 700 has two leaders with equal copies, 942 an entry of an index that was written in part.
    [0, 1, 2, 3, 700, 942]
        .into_iter()
        .for_each(|seed| counts.add(&run_tiered(seed).unwrap_or_else(|failure| panic!("{failure}")).counts));
    assert!(
        counts.store_faults > 10 && counts.segments_copied > 100 && counts.remote_segments_deleted > 30,
        "{counts:?}"
    );
}

#[test]
fn diskless_topics_and_their_restores_keep_every_promise() {
    let mut counts = Counts::default();
    for seed in [14, 24, 28, 30] {
        counts.add(&run_diskless(seed).unwrap_or_else(|failure| panic!("{failure}")).counts);
    }
    assert!(counts.shared_objects_deleted > 50 && counts.batches_at_stand_ins > 5, "{counts:?}");
    assert!(counts.drains_finished > 0 && counts.segments_cleaned > 0, "{counts:?}");
    assert!(counts.batches_filled_again > 0 && counts.records_restored > 0, "{counts:?}");
}

#[test]
fn saved_records_outlast_the_accidents_of_operators() {
    let mut counts = Counts::default();
    // 24 deletes an adopted topic, 30 and 65 take over with an open transaction, 158 has a log start within a batch, and 861
    // a power cut while the store is away. 28 has two histories of a tiered topic, 34 loses a storage mode, and in 729 a
    // stranger gets records before its first look. In 12 and 157 a cleaning and a restore meet two histories, 456 ends just after a
    // take-over, 515 has slightly older metadata, 522 deletes a topic twice, and in 968 a deleted copy returns.
    for seed in (0..4).chain([12, 24, 28, 30, 34, 65, 157, 158, 456, 515, 522, 729, 861, 968]) {
        counts.add(&run_backup(seed).unwrap_or_else(|failure| panic!("{failure}")).counts);
    }
    assert!(counts.backups_complete > 10 && counts.records_restored > 50, "{counts:?}");
    assert!(counts.directories_lost > 0 && counts.strangers_refused > 0, "{counts:?}");
    assert!(counts.restores_in_place > 0 && counts.deletions_undone > 0, "{counts:?}");
    assert!(counts.forgetful_starts > 0 && counts.batches_on_older_disks > 0, "{counts:?}");
}

#[test]
fn share_groups_and_streams_groups_keep_every_promise() {
    let counts = twice(0, run_groups, &["--groups"]).counts;
    assert!(counts.deliveries_confirmed > 1_000 && counts.dead_letters > 20, "{counts:?}");
    assert!(counts.records_never_delivered > 100 && counts.tasks_started > 5, "{counts:?}");
}

/// A follower that had to truncate its log only receives the last high watermark with the next record.
#[test]
fn a_follower_that_cut_its_log_may_know_of_a_lower_high_watermark() {
    run_cluster(664).unwrap_or_else(|failure| panic!("{failure}"));
}

/// The power failed everywhere while a node was stopping, which then had two processes: a mistake of the simulation.
#[test]
fn a_machine_has_one_process() {
    run_quorum(6463).unwrap_or_else(|failure| panic!("{failure}"));
}

#[test]
fn failures_that_others_have_met_break_nothing() {
    for scenario in Scenario::ALL {
        // A run without faults is much longer than the others.
        let seeds = if matches!(scenario, Scenario::NothingFails) { 1 } else { 2 };
        for seed in 0..seeds {
            run_scenario(scenario, seed).unwrap_or_else(|failure| panic!("{failure}"));
        }
    }
}
