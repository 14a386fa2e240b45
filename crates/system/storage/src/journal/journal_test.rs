//! Journals across power cuts, changes of their logs and failures of the disk.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use ::io::disk::{BLOCK_BYTES, SimulatedDisk, TailPool};
use ::io::{Disk, Entropy};
use config::TopicConfig;
use record::{BatchBuilder, BatchOptions};
use types::{BrokerEpoch, LeaderEpoch, NodeId, Offset, TopicPartition, Uuid};

use super::format::{Lap, Place, Round, entries};
use crate::checkpoint::MetaProperties;
use crate::cleaner::CleanerSettings;
use crate::log_dirs::{
    DataDirectory, DataDirectoryError, DirectoryKind, JournalState, LogDirs, OpenLogError,
};
use crate::{AppendContext, Log, LogSettings, OpenFiles, ReadRequest, ReadUpTo};

const NOW_MS: i64 = 1_000_000;
const TOPIC_ID: Uuid = Uuid::from_halves(1, 2);
const EPOCH: BrokerEpoch = BrokerEpoch(7);
const JOURNAL_BYTES: u64 = 64 << 10;
const FILES: [&str; 2] = ["/a/milena-journal-0", "/a/milena-journal-1"];
const SEGMENT: &str = "/a/t-0/00000000000000000000.log";

/// A broker's data directories, with the logs of one topic.
struct Node {
    simulated: SimulatedDisk,
    paths: &'static [&'static str],
    config: Arc<TopicConfig>,
    dirs: LogDirs,
    /// What the start found, before it wrote the epoch.
    synced_epoch: Option<BrokerEpoch>,
}

fn partition(index: usize) -> TopicPartition {
    TopicPartition::new("t", index as i32)
}

impl Node {
    fn new(logs: usize) -> Self {
        Self::with(&["/a"], TopicConfig::default(), logs)
    }

    /// Each log has a flushed batch with the mark 0.
    fn with(paths: &'static [&'static str], config: TopicConfig, logs: usize) -> Self {
        let node = Self::start(formatted(paths), paths, Arc::new(config), None);
        (0..logs).for_each(|index| node.create(index, 0));
        node
    }

    fn start(
        simulated: SimulatedDisk,
        paths: &'static [&'static str],
        config: Arc<TopicConfig>,
        is_enabled: Option<bool>,
    ) -> Self {
        let disk = Disk::Simulated(simulated.clone());
        let lock = |path: &&str| DataDirectory::lock(disk.clone(), Path::new(path)).expect("free");
        let directories = paths.iter().map(lock).collect();
        let open_files = OpenFiles::default().with_tails(TailPool::new(16 << 10));
        let settings = LogSettings { open_files, ..LogSettings::default() };
        let dirs = LogDirs::begin(disk, Entropy::from_seed(1), settings, directories);
        let mut dirs = dirs.expect("begun");
        let synced_epoch = dirs.synced_epoch();
        dirs.set_synced_epoch(EPOCH).expect("written");
        dirs.use_journals(is_enabled, JOURNAL_BYTES);
        for found in dirs.find().expect("listed").iter().filter(|it| it.name.kind == DirectoryKind::Current) {
            let opened = dirs.open(found, config.clone(), NOW_MS);
            assert!(matches!(opened, Ok(_) | Err(OpenLogError::NotReplayed(_))), "{opened:?}");
        }
        Self { simulated, paths, config, dirs, synced_epoch }
    }

    /// Starts again after `stop` has happened to the disk.
    fn restart(self, stop: impl FnOnce(&SimulatedDisk)) -> Self {
        let Self { simulated, paths, config, dirs, .. } = self;
        drop(dirs);
        simulated.set_syncs_left(None);
        simulated.set_bytes_left(None);
        stop(&simulated);
        simulated.release_locks();
        Self::start(simulated, paths, config, None)
    }

    fn cut_power(self, seed: u64) -> Self {
        self.restart(|disk| disk.crash(&Entropy::from_seed(seed)))
    }

    fn disk(&self) -> Disk {
        Disk::Simulated(self.simulated.clone())
    }

    fn log(&self, index: usize) -> Arc<Log> {
        self.dirs.get(&partition(index)).expect("open")
    }

    fn create(&self, index: usize, mark: u8) {
        self.dirs.create(&partition(index), TOPIC_ID, self.config.clone(), NOW_MS).expect("made");
        self.append(index, mark);
        assert_eq!(self.commit(&[index]), [false], "a replay creates no file");
        self.log(index).flush().expect("flushed");
    }

    fn append(&self, index: usize, mark: u8) {
        self.append_bytes(index, &[mark; 300]);
    }

    fn append_bytes(&self, index: usize, value: &[u8]) {
        let mut builder = BatchBuilder::new(BatchOptions::default()).expect("no options are wrong");
        builder.append(NOW_MS, Some(b"key"), Some(value), &[]).expect("fits");
        let batch = builder.build().expect("built").expect("not empty");
        self.log(index)
            .append_as_leader(batch, AppendContext::client(LeaderEpoch(0), NOW_MS))
            .expect("appended");
    }

    /// The logs are in one directory.
    fn commit(&self, indexes: &[usize]) -> Vec<bool> {
        let logs: Vec<_> = indexes.iter().map(|index| self.log(*index)).collect();
        let directory = self.dirs.directory_of(&partition(indexes[0])).expect("open");
        self.dirs.journal(directory).expect("it has one").commit(&Vec::from_iter(&logs))
    }

    /// Appends a batch that only the journal makes durable.
    fn journal(&self, index: usize, mark: u8) {
        self.append(index, mark);
        assert_eq!(self.commit(&[index]), [true]);
    }

    /// The mark of each batch.
    fn marks(&self, index: usize) -> Vec<u8> {
        let (log, mut marks) = (self.log(index), Vec::new());
        let mut from = log.log_start_offset();
        while from < log.log_end_offset() {
            let request =
                ReadRequest { from, bytes_max: 1, up_to: ReadUpTo::LogEnd, whole_first_batch: true };
            let batch = log.read(request).expect("read").region.expect("a batch").read().expect("read");
            assert!(crate::segment::are_intact(&batch));
            marks.push(batch[batch.len() - 2]);
            from = Offset(i64::from_be_bytes(*batch.first_chunk().expect("a header")) + 1);
        }
        marks
    }

    fn is_guarded(&self) -> bool {
        let text = self.disk().read(Path::new("/a/meta.properties")).expect("read");
        !String::from_utf8_lossy(&text).lines().any(|line| line == "version=1")
    }

    fn has_files(&self) -> bool {
        FILES.iter().any(|path| self.disk().exists(Path::new(path)))
    }
}

fn formatted(paths: &[&str]) -> SimulatedDisk {
    let simulated = SimulatedDisk::default();
    let disk = Disk::Simulated(simulated.clone());
    for (at, path) in paths.iter().enumerate() {
        let meta = MetaProperties::new("c".to_owned(), NodeId(1), Some(Uuid::from_halves(7, 7 + at as u64)));
        DataDirectory::lock(disk.clone(), Path::new(path)).expect("free").set_meta(meta).expect("written");
    }
    disk.sync_directory(Path::new("/")).expect("synced");
    simulated.release_locks();
    simulated
}

fn change_file(simulated: &SimulatedDisk, path: &str, change: impl FnOnce(&mut Vec<u8>)) {
    let disk = Disk::Simulated(simulated.clone());
    let mut bytes = disk.read(Path::new(path)).expect("read").to_vec();
    change(&mut bytes);
    disk.write_atomically(Path::new(path), &bytes).expect("written");
}

#[test]
fn one_sync_makes_many_logs_durable() {
    for seed in 0..8 {
        let node = Node::new(5);
        node.journal(0, 1);
        (0..5).for_each(|index| node.append(index, 2));
        node.simulated.set_syncs_left(Some(1));
        assert_eq!(node.commit(&[0, 1, 2, 3, 4]), [true; 5]);
        assert_eq!((node.log(4).recovery_point(), node.log(4).durable_end()), (Offset(1), Offset(2)));
        assert!(node.is_guarded());
        let node = node.cut_power(seed);
        assert_eq!(node.marks(0), [0, 1, 2]);
        (1..5).for_each(|index| assert_eq!(node.marks(index), [0, 2]));
        assert_eq!(node.synced_epoch, Some(EPOCH));
        assert!(!node.is_guarded() && !node.has_files());
    }
}

#[test]
fn the_journal_has_the_batches_of_a_tail_that_ended_with_the_process() {
    let node = Node::new(1);
    let flushed = node.disk().read(Path::new(SEGMENT)).expect("read");
    (1..4).for_each(|mark| node.journal(0, mark));
    node.append(0, 4);
    assert_eq!(node.marks(0), [0, 1, 2, 3, 4]);
    assert_eq!(node.disk().read(Path::new(SEGMENT)).expect("read"), flushed);
    let node = node.restart(|_| ());
    assert_eq!((node.marks(0), node.synced_epoch), (vec![0, 1, 2, 3], Some(EPOCH)));
}

#[test]
fn a_journal_that_cannot_be_written_any_more_does_not_block_a_new_log_with_an_old_name() {
    let node = Node::new(2);
    (0..2).for_each(|index| node.journal(index, 1));
    node.dirs.delete(&partition(0), NOW_MS).expect("deleted");
    FILES.iter().for_each(|path| node.simulated.fail_writes(Path::new(path)));
    node.create(0, 7);
    assert!(!node.is_guarded() && !node.has_files());
    let node = node.cut_power(0);
    assert_eq!((node.marks(0), node.marks(1), node.synced_epoch), (vec![7], vec![0, 1], Some(EPOCH)));
}

#[test]
fn a_truncation_writes_only_the_checkpoints_that_it_makes_wrong() {
    let node = Node::new(2);
    (1..4).for_each(|mark| node.append(0, mark));
    node.dirs.truncate_to(&partition(0), Offset(3), NOW_MS).expect("cut");
    let checkpoints = ["recovery-point", "log-start", "replication", "cleaner"];
    checkpoints
        .iter()
        .for_each(|it| node.simulated.fail_writes(Path::new(&format!("/a/{it}-offset-checkpoint.tmp"))));
    node.dirs.truncate_to(&partition(0), Offset(2), NOW_MS).expect("it is above the recovery point");
    node.dirs.start_over_at(&partition(1), Offset(50), NOW_MS).expect("the segment's name has the start");
    node.dirs.truncate_to(&partition(0), Offset(0), NOW_MS).expect_err("the recovery point is too high");
    let node = node.cut_power(0);
    assert_eq!(node.log(1).offsets().log_start, Offset(50));
}

#[test]
fn a_clean_stop_leaves_nothing_of_the_journal() {
    let node = Node::new(1);
    assert!(!node.is_guarded() && !node.has_files(), "nothing was entered");
    node.journal(0, 1);
    assert_eq!(node.dirs.close(EPOCH), Vec::<PathBuf>::new());
    node.simulated.crash(&Entropy::from_seed(0));
    assert!(!node.is_guarded());
    assert_eq!(node.restart(|_| ()).marks(0), [0, 1]);
}

#[test]
fn a_directory_of_another_program_gets_a_journal_only_by_the_setting() {
    let node = Node::new(1);
    node.dirs.close(EPOCH);
    let node = node.restart(|disk| {
        change_file(disk, "/a/meta.properties", |text| {
            *text = b"cluster.id=c\nnode.id=1\nversion=1\n".into()
        });
    });
    assert_eq!(node.dirs.journal_states()[0].1, JournalState::Unset);
    let mut node = node.cut_power(0);
    assert!(node.dirs.journal(0).is_none(), "nor at the second start");
    node.dirs.use_journals(Some(true), JOURNAL_BYTES);
    assert!(node.dirs.journal(0).is_some());
    let new = Node::start(formatted(&["/a"]), &["/a"], Arc::default(), Some(false));
    assert!(new.dirs.journal(0).is_none());
}

#[test]
fn a_full_journal_refuses_until_its_logs_are_flushed() {
    let node = Node::new(2);
    node.journal(1, 1);
    let taken = (1..100).take_while(|mark| {
        node.append(0, *mark);
        node.commit(&[0]) == [true]
    });
    let refused = taken.count() as u8 + 1;
    assert_eq!(refused, 12, "each file has room for six rounds");
    let journal = node.dirs.journal(0).expect("it has one");
    assert!(journal.take_release_due() && !journal.take_release_due());
    journal.release();
    assert_eq!(node.log(1).recovery_point(), Offset(2));
    node.journal(0, 100);
    let node = node.cut_power(0);
    assert_eq!(node.marks(0), Vec::from_iter((0..=refused).chain([100])));
    assert_eq!(node.marks(1), [0, 1]);
}

#[test]
fn large_appends_and_topics_that_flush_each_record_are_refused() {
    let node = Node::new(1);
    node.append_bytes(0, &[1; 20_000]);
    assert_eq!(node.commit(&[0]), [false]);
    let node = Node::with(&["/a"], TopicConfig { flush_messages: 1, ..TopicConfig::default() }, 1);
    node.append(0, 1);
    assert_eq!((node.commit(&[0]), node.has_files()), (vec![false], false));
}

#[test]
fn truncated_batches_do_not_return() {
    for seed in 0..8 {
        let node = Node::new(1);
        (1..4).for_each(|mark| node.journal(0, mark));
        node.dirs.truncate_to(&partition(0), Offset(2), NOW_MS).expect("cut");
        assert_eq!(node.log(0).durable_end(), Offset(2));
        let node = node.cut_power(seed);
        assert_eq!((node.marks(0), node.synced_epoch), (vec![0, 1], Some(EPOCH)));
    }
}

#[test]
fn a_deleted_log_leaves_nothing_in_its_successor() {
    for seed in 0..8 {
        let node = Node::new(2);
        (1..4).for_each(|mark| node.journal(0, mark));
        node.dirs.delete(&partition(0), NOW_MS).expect("deleted");
        node.create(0, 0);
        node.journal(1, 5);
        node.dirs.delete(&partition(1), NOW_MS).expect("deleted");
        node.dirs.remove_deleted(i64::MAX).expect("removed");
        let node = node.cut_power(seed);
        assert_eq!((node.marks(0), node.synced_epoch), (vec![0], Some(EPOCH)));
    }
}

#[test]
fn compacted_batches_do_not_return() {
    let mut config = TopicConfig::default();
    config.cleanup_policy.compact = true;
    let node = Node::with(&["/a"], config, 1);
    (1..4).for_each(|mark| node.journal(0, mark));
    let log = node.log(0);
    log.maybe_increment_high_watermark(Offset(4));
    log.roll(NOW_MS).expect("rolled");
    let dirty = node.dirs.next_to_clean(NOW_MS).expect("dirty");
    let cleaning = node.dirs.begin_cleaning(&dirty, CleanerSettings::default(), NOW_MS).expect("begun");
    cleaning.expect("no other is under way").run().expect("cleaned");
    let node = node.cut_power(0);
    assert_eq!((node.marks(0), node.synced_epoch), (vec![3], Some(EPOCH)));
}

#[test]
fn a_moved_log_changes_journals() {
    let node = Node::with(&["/a", "/b"], TopicConfig::default(), 1);
    for (mark, to) in [(1, "/b"), (3, "/a")] {
        node.journal(0, mark);
        node.dirs.begin_move(&partition(0), TOPIC_ID, Path::new(to)).expect("begun");
        while let Some(moving) = node.dirs.moves().pop() {
            if node.dirs.continue_move(&moving, 1 << 20).expect("copied").is_some_and(|it| it.is_caught_up) {
                node.dirs.finish_move(&moving, NOW_MS).expect("moved");
            }
        }
        node.append(0, mark + 1);
        node.log(0).flush().expect("flushed");
    }
    node.journal(0, 5);
    let node = node.cut_power(0);
    assert_eq!((node.marks(0), node.synced_epoch), (vec![0, 1, 2, 3, 4, 5], Some(EPOCH)));
}

#[test]
fn a_journal_that_fails_acknowledges_nothing_and_goes_away() {
    let failures: [fn(&SimulatedDisk); 2] =
        [|disk| disk.set_syncs_left(Some(0)), |disk| disk.set_bytes_left(Some(100))];
    for fail in failures {
        let node = Node::new(2);
        node.journal(1, 1);
        node.append(0, 1);
        fail(&node.simulated);
        assert_eq!((node.commit(&[0]), node.log(0).durable_end()), (vec![false], Offset(1)));
        node.simulated.set_syncs_left(None);
        node.simulated.set_bytes_left(None);
        assert_eq!(node.commit(&[0]), [false], "a second sync proves nothing");
        node.dirs.truncate_to(&partition(1), Offset(1), NOW_MS).expect_err("its entry cannot be cancelled");
        node.dirs.release_journals();
        assert!(!node.is_guarded() && !node.has_files());
        node.dirs.truncate_to(&partition(0), Offset(1), NOW_MS).expect("cut");
        let node = node.cut_power(0);
        assert_eq!((node.marks(0), node.marks(1)), (vec![0], vec![0, 1]));
    }
}

#[test]
fn entries_stay_if_their_segment_cannot_be_synced() {
    let node = Node::new(1);
    node.journal(0, 1);
    node.simulated.set_syncs_left(Some(0));
    node.log(0).flush().expect_err("the disk refuses");
    node.simulated.set_syncs_left(None);
    assert_eq!(node.dirs.close(EPOCH), [Path::new("/a")]);
    assert!(node.is_guarded());
    assert_eq!(node.cut_power(0).marks(0), [0, 1]);
}

#[test]
fn a_journal_is_stalled_while_it_has_entries_of_a_failed_log() {
    let node = Node::new(2);
    node.journal(0, 1);
    node.simulated.set_syncs_left(Some(0));
    node.log(0).flush().expect_err("the disk refuses");
    node.simulated.set_syncs_left(None);
    (1..9).for_each(|mark| node.journal(1, mark));
    node.dirs.release_journals();
    assert_eq!(node.dirs.journal_states()[0].1, JournalState::Stalled);
    node.dirs.delete(&partition(0), NOW_MS).expect("deleted");
    node.dirs.release_journals();
    assert_eq!(node.dirs.journal_states()[0].1, JournalState::Working);
}

/// Three logs with the marks 0 to 2. The first `refusing` ones have refused the replay, and can be written again.
fn after_refused_replay(refusing: usize, seed: u64) -> Node {
    let node = Node::new(3);
    (0..6).for_each(|step| node.journal(step % 3, 1 + step as u8 / 3));
    let set_full = |disk: &SimulatedDisk, is_full| {
        (0..refusing).for_each(|index| disk.set_full(Path::new(&format!("/a/t-{index}")), is_full));
    };
    let node = node.restart(|disk| {
        disk.crash(&Entropy::from_seed(seed));
        // Their reserved blocks are gone, too.
        (0..refusing)
            .for_each(|index| change_file(disk, &SEGMENT.replace("t-0", &format!("t-{index}")), |_| ()));
        set_full(disk, true);
    });
    set_full(&node.simulated, false);
    node
}

#[test]
fn a_log_that_refuses_the_replay_stays_closed_alone_and_keeps_its_entries() {
    for seed in 0..8 {
        let node = after_refused_replay(1, seed);
        assert!(node.dirs.get(&partition(0)).is_none() && node.is_guarded());
        assert_eq!(node.dirs.journal_states()[0].1, JournalState::Stalled);
        node.dirs.create(&partition(0), TOPIC_ID, node.config.clone(), NOW_MS).expect_err("it exists");
        node.dirs.truncate_to(&partition(1), Offset(1), NOW_MS).expect("cut");
        let node = node.cut_power(seed);
        assert_eq!([0, 1, 2].map(|index| node.marks(index)), [&[0, 1, 2][..], &[0], &[0, 1, 2]]);
        assert_eq!((node.synced_epoch, node.is_guarded()), (Some(EPOCH), false));
    }
}

#[test]
fn a_log_that_has_refused_the_replay_leaves_nothing_in_its_successor() {
    for refusing in [1, 2] {
        let node = after_refused_replay(refusing, 0);
        node.disk().remove_directory(Path::new("/a/t-0")).expect("removed");
        node.dirs.create(&partition(0), TOPIC_ID, node.config.clone(), NOW_MS).expect("made");
        node.append(0, 0);
        node.log(0).flush().expect("flushed");
        assert_eq!(node.is_guarded(), refusing == 2);
        let node = node.cut_power(0);
        assert_eq!((node.marks(0), node.marks(1), node.synced_epoch), (vec![0], vec![0, 1, 2], Some(EPOCH)));
    }
}

#[test]
fn a_journal_without_file_descriptors_leaves_the_sync_to_the_log() {
    for opens in 0.. {
        let node = Node::new(1);
        node.append(0, 1);
        node.simulated.set_opens_left(Some(opens));
        let is_taken = node.commit(&[0]) == [true];
        node.simulated.set_opens_left(None);
        if !is_taken {
            node.log(0).flush().expect("flushed");
            node.dirs.release_journals();
            assert!(!node.is_guarded() && !node.has_files(), "{opens}");
        }
        let node = node.cut_power(opens);
        assert_eq!((node.marks(0), node.synced_epoch), (vec![0, 1], Some(EPOCH)), "{opens}");
        if is_taken {
            break;
        }
    }
}

#[test]
fn a_replay_that_is_interrupted_is_repeated() {
    for syncs in 0.. {
        let node = Node::new(2);
        (1..10).for_each(|mark| node.journal(usize::from(mark % 2), mark));
        let mut is_complete = false;
        let node = node.restart(|simulated| {
            simulated.crash(&Entropy::from_seed(syncs));
            let directory = DataDirectory::lock(Disk::Simulated(simulated.clone()), Path::new("/a"));
            simulated.set_syncs_left(Some(syncs));
            is_complete = directory
                .expect("free")
                .replay_journal()
                .is_ok_and(|it| it.guard_error.is_none() && it.refused.is_empty());
            simulated.set_syncs_left(None);
            simulated.crash(&Entropy::from_seed(syncs));
        });
        assert_eq!((node.marks(0), node.marks(1)), (vec![0, 2, 4, 6, 8], vec![0, 1, 3, 5, 7, 9]), "{syncs}");
        assert_eq!(node.synced_epoch, Some(EPOCH), "{syncs}");
        if is_complete {
            break;
        }
    }
}

/// The segment of a log with these marks, as another program would write it.
fn other_segment(marks: &[u8]) -> Vec<u8> {
    let other = Node::new(0);
    other.create(0, marks[0]);
    marks[1..].iter().for_each(|mark| other.append(0, *mark));
    other.log(0).flush().expect("flushed");
    other.disk().read(Path::new(SEGMENT)).expect("read").to_vec()
}

#[test]
fn a_journal_is_not_replayed_over_what_another_program_has_written() {
    for marks in [&[0, 8][..], &[0, 1, 8], &[8]] {
        let node = Node::new(1);
        (1..3).for_each(|mark| node.journal(0, mark));
        let node = node.restart(|disk| change_file(disk, SEGMENT, |bytes| *bytes = other_segment(marks)));
        assert_eq!((node.marks(0).as_slice(), node.synced_epoch), (marks, None));
        assert!(!node.has_files());
    }
}

#[test]
fn a_journal_without_its_guard_stays_until_the_operator_decides() {
    for is_stale in [true, false] {
        let node = Node::new(1);
        (1..3).for_each(|mark| node.journal(0, mark));
        let node = node.restart(|simulated| {
            let (disk, path) = (Disk::Simulated(simulated.clone()), Path::new("/a"));
            let set_guard =
                |id| super::files::change_meta(&disk, path, |meta| meta.journal = id).expect("written");
            change_file(simulated, SEGMENT, |bytes| *bytes = other_segment(&[0]));
            set_guard(None);
            simulated.release_locks();
            let refusal = DataDirectory::lock(disk.clone(), path).expect("free").replay_journal();
            let Err(DataDirectoryError::UnguardedJournal { journal, .. }) = refusal else {
                panic!("{refusal:?}")
            };
            match is_stale {
                true => FILES.iter().for_each(|file| disk.remove_file(Path::new(file)).expect("removed")),
                false => set_guard(Some(journal)),
            }
        });
        assert_eq!(
            (node.marks(0), node.synced_epoch),
            (if is_stale { vec![0] } else { vec![0, 1, 2] }, None)
        );
    }
}

#[test]
fn a_journal_that_is_cut_off_anywhere_withdraws_the_promise_of_the_directory() {
    for length in (0..5 * BLOCK_BYTES).step_by(BLOCK_BYTES / 4) {
        let node = Node::new(1);
        (1..4).for_each(|mark| node.journal(0, mark));
        let node = node.restart(|disk| change_file(disk, FILES[0], |bytes| bytes.truncate(length)));
        assert_eq!(node.synced_epoch, None, "{length}");
    }
}

#[test]
fn a_missing_segment_is_a_loss_if_the_log_had_records_and_has_no_later_one() {
    let node = Node::with(&["/a"], TopicConfig { segment_bytes: 1_000, ..TopicConfig::default() }, 4);
    [0, 1, 3].into_iter().for_each(|index| node.journal(index, 1));
    node.append(1, 2);
    node.log(1).flush().expect("flushed");
    let Node { simulated, dirs, .. } = node;
    let disk = Disk::Simulated(simulated.clone());
    drop(dirs);
    let checkpoint = b"0\n2\nt 2 1\nt 4 0\n";
    disk.write_atomically(Path::new("/a/replication-offset-checkpoint"), checkpoint).expect("written");
    for index in 0..3 {
        disk.remove_file(Path::new(&SEGMENT.replace("t-0", &format!("t-{index}")))).expect("removed");
    }
    simulated.release_locks();
    let directory = DataDirectory::lock(disk.clone(), Path::new("/a")).expect("free");
    let dirs =
        LogDirs::begin(disk, Entropy::from_seed(1), LogSettings::default(), vec![directory]).expect("begun");
    let are_lost = [0, 1, 2, 3, 4].map(|index| dirs.has_lost_its_end(&partition(index)));
    assert_eq!(
        are_lost,
        [true, false, true, false, false],
        "journaled, retained, checkpointed, whole, and empty"
    );
}

#[test]
fn a_replay_before_the_start_keeps_the_promise_and_remembers_missing_logs() {
    let node = Node::new(2);
    [0, 1].into_iter().for_each(|index| node.journal(index, 1));
    let Node { simulated, dirs, .. } = node;
    let disk = Disk::Simulated(simulated.clone());
    drop(dirs);
    disk.remove_directory(Path::new("/a/t-0")).expect("removed");
    let lock = || {
        simulated.release_locks();
        DataDirectory::lock(disk.clone(), Path::new("/a")).expect("free")
    };
    let mut directory = lock();
    let absent = directory.replay_journal().expect("replayed").absent;
    directory.checkpoint_absent(&absent).expect("written");
    let dirs = LogDirs::begin(disk.clone(), Entropy::from_seed(1), LogSettings::default(), vec![lock()])
        .expect("begun");
    assert_eq!(dirs.synced_epoch(), Some(EPOCH));
    assert_eq!([0, 1].map(|index| dirs.has_lost_its_end(&partition(index))), [true, false]);
}

#[test]
fn a_segment_that_ends_before_a_checkpoint_is_a_loss_in_any_directory() {
    const PATHS: [&str; 2] = ["/a", "/b"];
    let node = Node::with(&PATHS, TopicConfig::default(), 4);
    for index in 0..4 {
        (1..4).for_each(|mark| node.append(index, mark));
        node.log(index).flush().expect("flushed");
    }
    let Node { simulated, dirs, .. } = node;
    let disk = Disk::Simulated(simulated.clone());
    drop(dirs);
    for index in 0..4 {
        let log =
            PATHS.map(|path| format!("{path}/t-{index}")).into_iter().find(|it| disk.exists(Path::new(it)));
        let file = |suffix| format!("{}/{:020}.{suffix}", log.as_ref().expect("it is somewhere"), 0);
        match index {
            0 | 1 => change_file(&simulated, &file("log"), |bytes| bytes.truncate(bytes.len() - 1)),
            2 => change_file(&simulated, &file("index"), |bytes| *bytes = vec![0, 0, 0, 1, 0, 0, 0, 7]),
            _ => {}
        }
    }
    let checkpoint = b"0\n4\nt 0 4\nt 1 4\nt 2 4\nt 3 4\n";
    disk.write_atomically(Path::new("/b/recovery-point-offset-checkpoint"), checkpoint).expect("written");
    simulated.release_locks();
    let directories = PATHS.map(|path| DataDirectory::lock(disk.clone(), Path::new(path)).expect("free"));
    let dirs = LogDirs::begin(disk, Entropy::from_seed(1), LogSettings::default(), directories.into());
    let dirs = dirs.expect("begun");
    let are_lost = [0, 1, 2, 3].map(|index| dirs.has_lost_its_end(&partition(index)));
    assert_eq!(are_lost, [true, true, false, false], "cut, cut, with a wrong index, and whole");
}

#[test]
fn a_lap_is_longer_with_many_logs() {
    for (logs, mebibytes) in [(16, 31), (48, 48)] {
        let mut node = Node::new(logs);
        node.dirs.use_journals(None, 128 << 20);
        let journal = node.dirs.journal(0).expect("it has one");
        // Each has 2 MiB.
        let steps = (0..).take_while(|step| {
            let indexes = Vec::from_iter((0..16).map(|at| (step * 16 + at) % logs));
            indexes.iter().for_each(|index| node.append_bytes(*index, &[1; (128 << 10) - 100]));
            assert_eq!(node.commit(&indexes), [true; 16]);
            !journal.take_release_due()
        });
        assert!((steps.count() * 2).abs_diff(mebibytes) <= 2, "{logs}");
    }
}

/// Eight logs, whose entries are in the former lap. The current lap has one round.
fn after_a_lap() -> Node {
    let mut node = Node::new(8);
    node.dirs.use_journals(None, 512 << 10);
    (0..8).for_each(|index| node.journal(index, 1));
    while !node.dirs.journal(0).expect("it has one").take_release_due() {
        node.journal(7, 2);
    }
    node
}

fn flushed_logs(node: &Node) -> usize {
    (0..8).filter(|index| node.log(*index).recovery_point() > Offset(1)).count()
}

#[test]
fn the_logs_of_a_lap_are_flushed_one_by_one_in_the_first_half_of_the_next() {
    let node = after_a_lap();
    let journal = node.dirs.journal(0).expect("it has one");
    // A file has 64 blocks, and a round takes one.
    let rounds = (0..40).filter(|_| {
        node.journal(7, 3);
        let (before, is_due) = (flushed_logs(&node), journal.take_release_due());
        if is_due {
            journal.release();
        }
        assert_eq!(flushed_logs(&node), before + usize::from(is_due));
        is_due
    });
    assert_eq!(Vec::from_iter(rounds), [0, 2, 6, 10, 14, 18, 22, 26]);
}

#[test]
fn an_idle_journal_is_freed_log_by_log_and_loses_nothing_in_between() {
    for releases in 0..=8 {
        let node = after_a_lap();
        (0..releases).for_each(|_| node.dirs.release_journals());
        assert_eq!(flushed_logs(&node), releases);
        let end = node.log(7).log_end_offset();
        let node = node.cut_power(releases as u64);
        (0..7).for_each(|index| assert_eq!(node.marks(index), [0, 1]));
        assert_eq!(node.log(7).log_end_offset(), end);
    }
}

#[test]
fn a_damaged_journal_withdraws_the_promise_of_the_directory() {
    let damages: [fn(&SimulatedDisk); 4] = [
        |disk| Disk::Simulated(disk.clone()).remove_file(Path::new(FILES[0])).expect("removed"),
        |disk| change_file(disk, FILES[0], Vec::clear),
        |disk| change_file(disk, FILES[0], |bytes| bytes[10] ^= 1),
        |disk| change_file(disk, FILES[0], |bytes| bytes[2 * BLOCK_BYTES + 200] ^= 1),
    ];
    for (index, damage) in damages.into_iter().enumerate() {
        let node = Node::new(1);
        (1..4).for_each(|mark| node.journal(0, mark));
        node.log(0).flush().expect("flushed");
        let node = node.restart(damage);
        assert_eq!((node.marks(0), node.synced_epoch), (vec![0, 1, 2, 3], None), "{index}");
    }
}

#[test]
fn a_torn_last_round_is_no_damage() {
    let node = Node::new(1);
    (1..4).for_each(|mark| node.journal(0, mark));
    let node = node.restart(|disk| {
        change_file(disk, FILES[0], |bytes| bytes[3 * BLOCK_BYTES + 200..].fill(0));
        change_file(disk, SEGMENT, |bytes| *bytes = other_segment(&[0]));
    });
    assert_eq!((node.marks(0), node.synced_epoch), (vec![0, 1, 2], Some(EPOCH)));
}

#[test]
fn random_lives_keep_what_was_durable_and_nothing_that_was_removed() {
    for seed in 0..200 {
        let entropy = Entropy::from_seed(seed);
        let mut node = Node::with(&["/a"], TopicConfig { segment_bytes: 4_000, ..TopicConfig::default() }, 3);
        let mut model = vec![vec![0]; 3];
        for mark in 1..150 {
            let index = entropy.below(3) as usize;
            match entropy.below(40) {
                0 => {
                    let durable = [0, 1, 2].map(|index| node.log(index).durable_end().0 as usize);
                    node = node.cut_power(entropy.below(1 << 30));
                    assert_eq!(node.synced_epoch, Some(EPOCH), "seed {seed}");
                    for (index, marks) in model.iter_mut().enumerate() {
                        let found = node.marks(index);
                        assert!(marks.starts_with(&found), "seed {seed}: {found:?} of {marks:?}");
                        assert!(found.len() >= durable[index], "seed {seed}: {found:?} of {marks:?}");
                        *marks = found;
                    }
                }
                1 | 2 => {
                    let end = model[index].len().saturating_sub(entropy.below(4) as usize);
                    node.dirs.truncate_to(&partition(index), Offset(end as i64), NOW_MS).expect("cut");
                    model[index].truncate(end);
                }
                3 => {
                    node.dirs.delete(&partition(index), NOW_MS).expect("deleted");
                    node.create(index, mark);
                    model[index] = vec![mark];
                }
                4..8 => node.dirs.release_journals(),
                8..22 => {
                    for (index, _) in node.commit(&[0, 1, 2]).iter().enumerate().filter(|(_, taken)| !**taken)
                    {
                        node.log(index).flush().expect("flushed");
                    }
                    assert_eq!(node.log(index).durable_end().0 as usize, model[index].len(), "seed {seed}");
                }
                _ => {
                    node.append(index, mark);
                    model[index].push(mark);
                }
            }
        }
    }
}

#[test]
fn a_round_has_these_bytes() {
    let (mut round, lap) = (
        Round::new(BLOCK_BYTES).expect("there is memory"),
        Lap { journal: Uuid::from_halves(1, 2), number: 3 },
    );
    let place = Place { log: "t-0", base_offset: Offset(4), position: 5 };
    assert!(round.add(place, 2, |bytes| {
        bytes.copy_from_slice(b"ab");
        true
    }));
    let (bytes, padding) = round.seal(lap).split_at(59);
    let hex: String = bytes.iter().map(|byte| format!("{byte:02x}")).collect();
    let expected = "472fb580 0000003b 00000000000000010000000000000002 0000000000000003 \
        0003 00000002 0000000000000004 0000000000000005 742d30 6162";
    assert_eq!(hex, expected.replace(' ', ""));
    assert!(padding.iter().all(|byte| *byte == 0));
    assert_eq!(entries(bytes).expect("intact")[0].place, place);
    assert!((0..bytes.len()).all(|length| entries(&bytes[..length]).is_none()));
}
