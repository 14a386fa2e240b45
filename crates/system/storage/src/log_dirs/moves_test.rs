//! Moves between data directories: with writers, crashes and disks that fail.

use std::path::Path;
use std::sync::Arc;

use ::io::disk::SimulatedDisk;
use ::io::{Disk, Entropy};
use config::TopicConfig;
use record::{BatchBuilder, BatchOptions};
use types::{LeaderEpoch, Offset, TopicPartition, Uuid};

use super::log_dirs_test::{NOW_MS, start_with};
use super::{DirectoryKind, LogDirs, MoveError};
use crate::{AppendContext, Log, ReadRequest, ReadUpTo};

const TOPIC_ID: Uuid = Uuid::from_halves(1, 2);

/// A node with the directories `/a` and `/b`, and one log.
struct Node {
    disk: SimulatedDisk,
    dirs: LogDirs,
    log: Arc<Log>,
}

fn partition() -> TopicPartition {
    TopicPartition::new("t", 0)
}

fn config() -> Arc<TopicConfig> {
    Arc::new(TopicConfig { segment_bytes: 1_000, index_interval_bytes: 100, ..TopicConfig::default() })
}

impl Node {
    fn new() -> Self {
        let disk = SimulatedDisk::default();
        let dirs = start_with(&Disk::Simulated(disk.clone()), &["/a", "/b"]);
        Disk::Simulated(disk.clone()).sync_directory(Path::new("/")).expect("synced");
        let log = dirs.create(&partition(), TOPIC_ID, config(), NOW_MS).expect("made");
        Self { disk, dirs, log }
    }

    /// Starts again after a crash, with or without a loss of power.
    fn restart(self, power_cut: Option<&Entropy>) -> Self {
        let disk = self.disk.clone();
        drop(self);
        disk.set_name_changes_left(None);
        disk.set_syncs_left(None);
        power_cut.inspect(|entropy| disk.crash(entropy));
        disk.release_locks();
        let dirs = start_with(&Disk::Simulated(disk.clone()), &["/a", "/b"]);
        let found = dirs.find().expect("listed");
        let of_kind = |kind| found.iter().filter(move |found| found.name.kind == kind);
        let [current] = of_kind(DirectoryKind::Current).collect::<Vec<_>>()[..] else { panic!("{found:?}") };
        let log = dirs.open(current, config(), NOW_MS).expect("opened");
        of_kind(DirectoryKind::Future).for_each(|found| dirs.resume_move(found));
        Self { disk, dirs, log }
    }

    /// Appends batches of about 170 bytes, which differ by `mark`.
    fn append(&self, batches: usize, mark: u8) {
        for _ in 0..batches {
            let mut builder = BatchBuilder::new(BatchOptions::default()).expect("no options are wrong");
            builder.append(NOW_MS, None, Some(&[mark; 100]), &[]).expect("fits");
            let batch = builder.build().expect("built").expect("not empty");
            self.log
                .append_as_leader(batch, AppendContext::client(LeaderEpoch(0), NOW_MS))
                .expect("appended");
        }
        self.log.maybe_increment_high_watermark(self.log.log_end_offset());
    }

    fn begin(&self, to: &str) -> Result<(), MoveError> {
        self.dirs.begin_move(&partition(), TOPIC_ID, Path::new(to))
    }

    /// One step of the move; returns the bytes that it has copied.
    fn step(&self, bytes: u64) -> Result<u64, MoveError> {
        let Some(moving) = self.dirs.moves().pop() else { return Ok(0) };
        let progress = self.dirs.continue_move(&moving, bytes)?.unwrap_or_default();
        if progress.is_caught_up {
            self.dirs.finish_move(&moving, NOW_MS)?;
        }
        Ok(progress.step_bytes)
    }

    /// All steps; returns the bytes that they have copied.
    fn finish(&self) -> Result<u64, MoveError> {
        let mut copied = 0;
        while !self.dirs.moves().is_empty() {
            copied += self.step(400)?;
        }
        Ok(copied)
    }

    fn batches(&self) -> Vec<Vec<u8>> {
        let read = |from| {
            let request =
                ReadRequest { from, bytes_max: 1, up_to: ReadUpTo::LogEnd, whole_first_batch: true };
            self.log.read(request).expect("read").region.expect("a batch").read().expect("read").to_vec()
        };
        (self.log.log_start_offset().0..self.log.log_end_offset().0).map(Offset).map(read).collect()
    }

    /// The kinds of the partition's directories in a data directory, after the removal of old ones.
    fn kinds_in(&self, data: &str) -> Vec<DirectoryKind> {
        self.dirs.remove_deleted(i64::MAX).expect("removed");
        let entries = Disk::Simulated(self.disk.clone()).read_directory(Path::new(data)).expect("listed");
        entries.iter().filter_map(|entry| Some(super::DirectoryName::parse(&entry.name)?.kind)).collect()
    }
}

#[test]
fn a_log_continues_in_its_new_directory_with_its_offsets() {
    let node = Node::new();
    node.append(30, 1);
    node.log.maybe_increment_log_start(Offset(3)).expect("below the end");
    node.begin("/b").expect("begun");
    node.finish().expect("moved");
    node.append(3, 2);
    assert_eq!(
        (node.log.path().as_path(), node.dirs.directory_of(&partition())),
        (Path::new("/b/t-0"), Some(1))
    );
    assert_eq!((node.kinds_in("/a"), node.kinds_in("/b")), (vec![], vec![DirectoryKind::Current]));
    node.log.flush().expect("flushed");
    let before = node.batches();
    let node = node.restart(Some(&Entropy::from_seed(1)));
    assert_eq!((node.log.log_start_offset(), node.log.high_watermark()), (Offset(3), Offset(30)));
    assert_eq!(node.batches(), before);
}

#[test]
fn whatever_happens_to_a_log_while_it_moves_the_copy_has_the_same_batches() {
    for seed in 0..300 {
        let (entropy, mut node) = (Entropy::from_seed(seed), Node::new());
        let any_offset = |log: &Log| {
            let offsets = log.offsets();
            offsets.log_start.plus(entropy.below((offsets.log_end.0 - offsets.log_start.0) as u64 + 1) as i64)
        };
        for round in 0..60 {
            node.disk.set_now_ms(NOW_MS + i64::from(round));
            let before = node.batches();
            match entropy.below(12) {
                0..3 => node.append(entropy.below(12) as usize, round),
                3 => _ = node.dirs.truncate_to(&partition(), any_offset(&node.log), NOW_MS).expect("cut"),
                4 => {
                    node.append(0, round);
                    node.log.maybe_increment_log_start(any_offset(&node.log)).expect("below the end");
                    node.dirs.checkpoint_deletions(&[partition()]).expect("written");
                    node.log.delete_old_segments(NOW_MS).expect("deleted");
                }
                5 | 6 => node.begin(["/a", "/b"][entropy.below(2) as usize]).expect("begun"),
                7 => {
                    node.log.flush().expect("flushed");
                    node = node.restart((entropy.below(2) == 0).then_some(&entropy));
                    assert_eq!(node.batches(), before, "seed {seed}, round {round}");
                }
                _ => {
                    node.step(entropy.below(3_000_000).saturating_sub(2_000_000) + 300).expect("copied");
                    assert_eq!(node.batches(), before, "seed {seed}, round {round}");
                }
            }
        }
    }
}

#[test]
fn a_disk_that_fails_at_any_point_of_a_move_loses_nothing() {
    let faults: [fn(&SimulatedDisk, Option<u64>); 2] =
        [SimulatedDisk::set_name_changes_left, SimulatedDisk::set_syncs_left];
    for (fault, has_power_cut) in faults.into_iter().flat_map(|fault| [(fault, false), (fault, true)]) {
        for left in 0.. {
            let node = Node::new();
            node.append(14, 1);
            node.log.flush().expect("flushed");
            let before = node.batches();
            fault(&node.disk, Some(left));
            let has_moved = node.begin("/b").and_then(|()| node.finish()).is_ok();
            let node = node.restart(has_power_cut.then_some(&Entropy::from_seed(left)));
            assert_eq!(node.batches(), before, "after {left} operations");
            node.begin("/b").and_then(|()| node.finish()).expect("moved");
            assert_eq!((node.batches(), node.dirs.directory_of(&partition())), (before, Some(1)));
            if has_moved {
                break;
            }
        }
    }
}

#[test]
fn a_move_continues_after_a_restart_with_the_segments_that_it_has() {
    let node = Node::new();
    node.append(30, 1);
    node.begin("/b").expect("begun");
    let copied: u64 = (0..7).map(|_| node.step(400).expect("copied")).sum();
    let node = node.restart(None);
    let size = node.log.size();
    assert!((size - copied..size - 1_000).contains(&node.finish().expect("moved")), "{copied} of {size}");
}

#[test]
fn the_copy_is_removed_if_the_move_is_cancelled_or_the_log_deleted_or_there_is_no_room() {
    let ends: [fn(&Node); 3] = [
        |node| node.begin("/a").expect("cancelled"),
        |node| assert!(node.dirs.delete(&partition(), NOW_MS).expect("deleted")),
        |node| {
            node.disk.set_full(Path::new("/b"), true);
            node.step(400).expect_err("no room");
        },
    ];
    for end in ends {
        let node = Node::new();
        node.append(30, 1);
        node.begin("/b").expect("begun");
        node.step(400).expect("copied");
        assert!(!node.log.cleaner.is_free(), "a log that moves is not cleaned");
        end(&node);
        assert_eq!((node.dirs.moves().len(), node.kinds_in("/b")), (0, vec![]));
        assert!(node.log.cleaner.is_free());
    }
}

#[test]
fn a_copy_without_its_log_counts_only_if_the_metadata_names_its_directory() {
    for is_assigned in [false, true] {
        let node = Node::new();
        node.append(30, 1);
        node.begin("/b").expect("begun");
        let disk = Disk::Simulated(node.disk.clone());
        disk.remove_directory(Path::new("/a/t-0")).expect("removed");
        let found = node.dirs.find_assigned(|_, _| is_assigned).expect("listed");
        let expected = if is_assigned { DirectoryKind::Current } else { DirectoryKind::Future };
        assert_eq!(found.iter().map(|found| found.name.kind).collect::<Vec<_>>(), [expected]);
    }
}

#[test]
fn new_logs_go_where_they_were_asked_for_and_not_to_cordoned_directories() {
    let Node { dirs, .. } = Node::new();
    let create = |index| {
        let partition = TopicPartition::new("t", index);
        dirs.create(&partition, TOPIC_ID, config(), NOW_MS).expect("made");
        dirs.directory_of(&partition)
    };
    let ask = |topic: &str, path| dirs.begin_move(&TopicPartition::new(topic, 1), TOPIC_ID, Path::new(path));
    assert!(matches!(ask("t", "/a"), Err(MoveError::NoLog)));
    assert_eq!(create(1), Some(0));
    dirs.set_cordoned(&["/b".to_owned(), "/gone".to_owned()]);
    assert_eq!((create(2), dirs.cordoned_ids().len()), (Some(0), 1));
    assert!(matches!(ask("t", "/b"), Err(MoveError::Cordoned)));
    assert!(matches!(ask("t", "/c"), Err(MoveError::UnknownDirectory)));
    assert!(matches!(ask(&"t".repeat(220), "/a"), Err(MoveError::NameTooLong)));
    dirs.set_cordoned(&["*".to_owned()]);
    assert_eq!((create(3), dirs.cordoned_ids().len()), (Some(1), 2));
}

/// A node that has copied a part of its log to `/b`.
fn half_moved() -> Node {
    let node = Node::new();
    node.append(30, 1);
    node.begin("/b").expect("begun");
    (0..7).for_each(|_| _ = node.step(400).expect("copied"));
    node
}

#[test]
fn the_copy_outlives_each_failure_of_its_source() {
    let failures: [fn(&Node); 4] = [
        |node| _ = node.dirs.lose(0, "a test".to_owned()),
        |node| {
            node.disk.lose(Path::new("/a"));
            assert!(!node.dirs.look_after().is_empty());
        },
        |node| {
            Disk::Simulated(node.disk.clone()).remove_directory(Path::new("/a/t-0")).expect("removed");
            assert_eq!(node.dirs.look_after().logs, [partition()]);
        },
        |node| {
            node.disk.set_reads_left(Some(0));
            node.step(400).expect_err("unreadable");
            node.disk.set_reads_left(None);
        },
    ];
    let kinds = [DirectoryKind::Future, DirectoryKind::Future, DirectoryKind::Future, DirectoryKind::Stray];
    for (fail, kind) in failures.into_iter().zip(kinds) {
        let node = half_moved();
        fail(&node);
        assert_eq!((node.dirs.moves().len(), node.kinds_in("/b")), (0, vec![kind]));
    }
}

#[test]
fn the_old_files_of_a_moved_log_outlive_the_new_disk_and_an_empty_log() {
    let node = half_moved();
    node.finish().expect("moved");
    node.dirs.lose(1, "a test".to_owned());
    assert_eq!(node.kinds_in("/a"), [DirectoryKind::Delete]);
    node.dirs.create(&partition(), TOPIC_ID, config(), NOW_MS).expect("made");
    assert!(node.kinds_in("/a").contains(&DirectoryKind::Stray));
}

#[test]
fn a_start_sets_a_copy_aside_that_has_more_than_its_log() {
    let node = half_moved();
    node.dirs.truncate_to(&partition(), Offset(2), NOW_MS).expect("cut");
    let node = node.restart(None);
    node.finish().expect("moved");
    assert_eq!(node.dirs.directory_of(&partition()), Some(1));
    assert!(node.kinds_in("/b").contains(&DirectoryKind::Stray));
}

#[test]
fn an_unfinished_copy_is_set_aside_when_its_lost_log_is_given_up() {
    let node = half_moved();
    node.disk.lose(Path::new("/a"));
    node.dirs.look_after();
    node.dirs.find_assigned(|_, _| true).expect("listed");
    assert_eq!(node.kinds_in("/b"), [DirectoryKind::Future]);
    node.dirs.create(&partition(), TOPIC_ID, config(), NOW_MS).expect("made");
    assert!(node.kinds_in("/b").contains(&DirectoryKind::Stray));
}
