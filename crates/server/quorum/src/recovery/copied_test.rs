//! A damaged metadata log, of which other controllers have more than this one.

use std::collections::BTreeSet;

use io::Disk;
use io::disk::OpenMode;
use raft::{ElectionState, Forgotten, KRaftVersion, ReplicaLog, VoterSet};
use types::{NodeId, Offset};

use super::only_voter_test::{of_dynamic_quorum, plan_for, start, stopped, write_voters};
use super::{Recovery, StoppedNode, is_taken_away, put_back};
use crate::METADATA_LOG_DIRECTORY;
use crate::fixture::{NOW_MS, Node};
use crate::quorum_state_file::QuorumStateFile;

/// Destroys the first batch of the log, which has more.
async fn damaged() -> Node {
    let node = of_dynamic_quorum().await;
    write_voters(&node);
    let path = node.data_directory.join(METADATA_LOG_DIRECTORY).join("00000000000000000000.log");
    let file = node.options.disk.open(&path, OpenMode::ReadWrite).expect("opens");
    file.append(&mut [std::io::IoSlice::new(&[0xff; 40])], 20).expect("written");
    node
}

#[tokio::test]
async fn a_voter_of_several_copies_a_damaged_log_from_the_others_and_is_careful_until_then() {
    let node = damaged().await;
    let recovery = plan_for(&node, false);
    assert!(recovery.is_copied() == Some(true) && recovery.refusal().is_some());
    let recovery = recovery.repaired(&node.options.entropy, NOW_MS).expect("taken away");
    assert!(!recovery.is_needed());
    let driver = start(&node);
    assert_eq!((driver.leads(), driver.followers().log_start()), (false, Offset(0)));
    assert_eq!(driver.info().voters.ids().collect::<Vec<_>>(), [1, 2, 3].map(NodeId));
    let election = QuorumStateFile::new(node.options.disk.clone(), driver.directory()).read();
    assert_eq!(election.expect("readable").expect("there").forgotten, Some(Forgotten::Surely));
    assert_eq!(driver.log.reader().end().offset, Offset(0), "nothing is made up");
}

#[tokio::test]
async fn the_last_voter_keeps_what_is_left() {
    let node = damaged().await;
    let recovery = plan_for(&node, true);
    assert_eq!(recovery.is_copied(), Some(false));
    let recovery = recovery.repaired(&node.options.entropy, NOW_MS).expect("restored");
    assert!(recovery.refusal().is_none() && recovery.quorum().committed > Offset(0));
}

#[tokio::test]
async fn a_log_that_was_taken_away_is_put_back_if_the_others_are_lost_after_all() {
    let node = damaged().await;
    let recovery = plan_for(&node, false);
    recovery.perform(&node.options.entropy, NOW_MS).expect("taken away");
    let stopped = stopped(&node, true);
    assert!(is_taken_away(&stopped));
    put_back(&stopped).expect("put back");
    assert!(!is_taken_away(&stopped));
    let again = plan_for(&node, true);
    assert!(again.refusal().is_some() && again.quorum().end == recovery.quorum().end);
}

/// What `put_back` finds after the log was damaged, taken away, copied in part, and taken away again.
#[tokio::test]
async fn of_a_copy_and_the_original_the_original_is_put_back() {
    let node = damaged().await;
    let recovery = plan_for(&node, false);
    recovery.perform(&node.options.entropy, NOW_MS).expect("taken away");
    write_voters(&node);
    plan_for(&node, false).perform(&node.options.entropy, NOW_MS).expect("taken away, too");
    put_back(&stopped(&node, true)).expect("put back");
    assert_eq!(plan_for(&node, true).quorum().end, recovery.quorum().end);
}

#[tokio::test]
async fn what_was_copied_stays_where_there_was_no_log() {
    let node = damaged().await;
    let directory = node.data_directory.join(METADATA_LOG_DIRECTORY);
    for entry in node.options.disk.read_directory(&directory).expect("there") {
        node.options.disk.remove_file(&directory.join(entry.name)).expect("removed");
    }
    let of_several = StoppedNode { names_others: Some(true), ..stopped(&node, false) };
    let recovery = Recovery::plan(of_several).expect("readable");
    recovery.perform(&node.options.entropy, NOW_MS).expect("nothing is there to be taken away");
    write_voters(&node);
    let stopped = stopped(&node, true);
    assert!(is_taken_away(&stopped));
    let copied = plan_for(&node, true).quorum().end;
    put_back(&stopped).expect("nothing is there to be put back");
    assert!(!is_taken_away(&stopped) && copied.offset > Offset(0));
    assert_eq!(plan_for(&node, true).quorum().end, copied);
}

#[tokio::test]
async fn a_log_that_was_taken_away_in_part_is_put_back_whole() {
    let node = damaged().await;
    let (disk, directory) = (&node.options.disk, node.data_directory.join(METADATA_LOG_DIRECTORY));
    let names = || {
        let entries = disk.read_directory(&directory).expect("there");
        entries.into_iter().map(|entry| entry.name).collect::<BTreeSet<_>>()
    };
    let before = names();
    let recovery = plan_for(&node, false);
    recovery.perform(&node.options.entropy, NOW_MS).expect("taken away");
    // As if it had been interrupted: one file still has its name.
    disk.write_atomically(&directory.join("taken-away.replaced"), b"in-part 1").expect("written");
    let log = "00000000000000000000.log";
    disk.rename(&directory.join(format!("{log}.replaced")), &directory.join(log)).expect("renamed");
    put_back(&stopped(&node, true)).expect("put back");
    assert!(before.is_subset(&names()), "{before:?} and {:?}", names());
    assert_eq!(plan_for(&node, true).quorum().end, recovery.quorum().end);
}

#[tokio::test]
async fn files_that_an_earlier_recovery_has_replaced_are_not_put_back() {
    let node = damaged().await;
    let (disk, directory) = (&node.options.disk, node.data_directory.join(METADATA_LOG_DIRECTORY));
    let earlier = "00000000000000000007.log";
    disk.write_atomically(&directory.join(format!("{earlier}.replaced")), b"old").expect("written");
    let recovery = plan_for(&node, false);
    recovery.perform(&node.options.entropy, NOW_MS).expect("taken away");
    put_back(&stopped(&node, true)).expect("put back");
    assert!(!disk.exists(&directory.join(earlier)));
    assert_eq!(plan_for(&node, true).quorum().end, recovery.quorum().end);
}

#[tokio::test]
async fn an_interruption_anywhere_is_made_good_by_a_repetition() {
    for changes in 0.. {
        let node = damaged().await;
        let Disk::Simulated(disk) = &node.options.disk else { panic!("the fixture has a simulated disk") };
        let recovery = plan_for(&node, false);
        disk.set_name_changes_left(Some(changes));
        let is_complete = recovery.perform(&node.options.entropy, NOW_MS).is_ok();
        disk.set_name_changes_left(None);
        let again = plan_for(&node, false);
        assert!(is_complete || again.is_needed(), "after {changes} changes");
        if !is_complete {
            let again = again.repaired(&node.options.entropy, NOW_MS).expect("taken away");
            assert!(!again.is_needed(), "after {changes} changes");
        }
        for changes in 0.. {
            disk.set_name_changes_left(Some(changes));
            let is_back = put_back(&stopped(&node, true)).is_ok();
            disk.set_name_changes_left(None);
            assert!(is_back || is_taken_away(&stopped(&node, true)));
            if is_back {
                break;
            }
        }
        assert_eq!(plan_for(&node, true).quorum().end, recovery.quorum().end, "after {changes} changes");
        assert_eq!(
            plan_for(&node, true).quorum().voters,
            recovery.quorum().voters,
            "after {changes} changes"
        );
        if is_complete {
            break;
        }
    }
}

#[tokio::test]
async fn a_snapshot_without_a_log_is_put_back_too() {
    let node = damaged().await;
    let (disk, directory) = (&node.options.disk, node.data_directory.join(METADATA_LOG_DIRECTORY));
    disk.remove_file(&directory.join("00000000000000000000.log")).expect("removed");
    let snapshot = "00000000000000000500-0000000003.checkpoint";
    disk.write_atomically(&directory.join(snapshot), b"some").expect("written");
    // The record that added the others is lost, but one of them has led.
    let election_file = QuorumStateFile::new(disk.clone(), &directory);
    let election = election_file.read().expect("readable").expect("there");
    let election = ElectionState { leader_id: Some(NodeId(2)), ..election };
    election_file.write(&election, &VoterSet::default(), KRaftVersion::Dynamic).expect("written");
    assert_eq!(plan_for(&node, false).is_copied(), None, "the settings name nobody");
    let of_several = StoppedNode { names_others: Some(true), ..stopped(&node, false) };
    let recovery = Recovery::plan(of_several).expect("readable");
    recovery.perform(&node.options.entropy, NOW_MS).expect("taken away");
    assert!(!disk.exists(&directory.join(snapshot)));
    put_back(&stopped(&node, true)).expect("put back");
    assert!(disk.exists(&directory.join(snapshot)), "{:?}", disk.read_directory(&directory));
}
