//! The real filter in seeded runs. Tasks take turns at each message, and each commit is checked for a lost id.

mod world;

use std::collections::VecDeque;
use std::ops::Range;
use std::sync::Arc;
use std::task::{Context, Waker};
use std::time::Duration;

use connector::{Feedback, Flush, Positions, Sink, SinkRecord};
use io::Entropy;
use types::{Mutex, Offset, TopicPartition};

use super::filter::Filter;
use super::ledger::Ledger;
use crate::id::{Ids, Source};
use world::{Files, IDS, PARTITIONS, RECORDS, World, good_id, lower};

/// The partitions of the two tasks.
const SHARES: [Range<usize>; 2] = [0..1, 1..PARTITIONS];
/// A turn takes 1 ms.
const TURNS_MAX: i64 = 20_000;

#[test]
fn no_commit_passes_an_id_that_is_not_delivered() {
    let repeats = |seed: &u64| play(*seed, 600).state.lock().delivered.iter().any(|count| *count > 1);
    let threads = [0..250, 250..500, 500..750, 750..1000]
        .map(|seeds| std::thread::spawn(move || seeds.filter(repeats).count()));
    let repeating: usize = threads.into_iter().map(|it| it.join().expect("no seed fails")).sum();
    assert!(repeating > 100, "the faults cause doubt");
}

#[test]
fn without_faults_each_id_is_delivered_once_although_files_stay_open() {
    for seed in 0..200 {
        let (world, mut expected) = (play(seed, 0), [0; IDS]);
        world.log.iter().flatten().filter_map(good_id).for_each(|id| expected[id] = 1);
        assert_eq!(world.state.lock().delivered, expected, "seed {seed}");
    }
}

/// Runs until all records are committed. Without faults no lease ends, so tasks that block each other are noticed.
fn play(seed: u64, faulty_turns: i64) -> Arc<World> {
    let world = World::new(seed);
    let lease = if faulty_turns == 0 { Duration::MAX } else { Duration::from_millis(40) };
    let start = |task: usize| Box::pin(Task::new(&world, seed, SHARES[task].clone(), lease).run());
    let (mut tasks, mut replica) = (vec![start(0), start(1)], Default::default());
    for turn in 0..TURNS_MAX {
        world.state.lock().has_faults = turn < faulty_turns;
        world.state.lock().now_ms += 1;
        if world.has_fault(30) {
            let task = world.below(2);
            match world.below(7) {
                0 => tasks[task] = start(task),
                // The replaced task goes on, as after a pause.
                1 => {
                    tasks.push(start(task));
                    let last = tasks.len() - 1;
                    tasks.swap(task, last);
                }
                // A user moves the offset, or retention does.
                2 => {
                    world.state.lock().committed[SHARES[task].start] = world.below(RECORDS);
                    tasks[task] = start(task);
                }
                3 => world.state.lock().keys.clear(),
                4 => world.state.lock().keys.retain(|_, _| world.below(3) > 0),
                5 => replica = world.state.lock().keys.clone(),
                _ => world.state.lock().keys.clone_from(&replica),
            }
        }
        let task = world.below(if world.has_fault(2) { tasks.len() } else { 2 });
        _ = tasks[task].as_mut().poll(&mut Context::from_waker(Waker::noop()));
        if world.state.lock().committed == [RECORDS; PARTITIONS] {
            return world.clone();
        }
    }
    panic!("seed {seed}: the tasks do not finish");
}

/// What the worker does with a sink.
struct Task {
    world: Arc<World>,
    seed: u64,
    member: u64,
    filter: Filter,
    read: Positions,
    pending: VecDeque<SinkRecord>,
    written: Arc<Mutex<Vec<SinkRecord>>>,
}

impl Task {
    fn new(world: &Arc<World>, seed: u64, share: Range<usize>, lease: Duration) -> Self {
        let (member, written, mut state) = (world.chance.next_u64(), Arc::default(), world.state.lock());
        state.members[share.clone()].fill(member);
        let read = share.map(|at| (TopicPartition::new("t", at as i32), Offset(state.committed[at] as i64)));
        let filter = Filter::new(
            Box::new(Files { world: world.clone(), open: Vec::new(), written: Arc::clone(&written) }),
            Ledger::with_store(Box::new(world.clone()), lease),
            Ids::new(Source::Key, Duration::MAX),
            Entropy::from_seed(member),
        );
        Self {
            world: world.clone(),
            seed,
            member,
            filter,
            read: read.collect(),
            pending: VecDeque::new(),
            written,
        }
    }

    async fn run(mut self) {
        loop {
            if self.pending.is_empty() {
                let chosen = self.world.below(self.read.len());
                let (partition, next) = self.read.iter_mut().nth(chosen).unwrap();
                let unread = &self.world.log[partition.partition.0 as usize][next.0 as usize..];
                self.pending.extend(unread.iter().take(self.world.below(8)).cloned());
                next.0 += self.pending.len() as i64;
            }
            if self.pending.is_empty() || self.world.below(3) == 0 {
                self.flush().await;
            } else {
                let mut feedback = Feedback::default();
                _ = self.filter.put(&mut self.pending, &mut feedback).await;
                self.seek(feedback.seeks);
            }
        }
    }

    fn seek(&mut self, seeks: Positions) {
        self.pending.retain(|each| !seeks.contains_key(&each.origin.partition));
        self.read.extend(seeks);
    }

    async fn flush(&mut self) {
        let (mut positions, mut feedback) = (self.read.clone(), Feedback::default());
        self.pending
            .iter()
            .for_each(|each| lower(&mut positions, &each.origin.partition, each.origin.offset));
        let why = if positions.values().all(|at| at.0 == RECORDS as i64) { Flush::Final } else { Flush::Due };
        let flushed = self.filter.flush(why, &mut positions, &mut feedback).await;
        feedback.seeks.iter().for_each(|(partition, at)| lower(&mut positions, partition, *at));
        self.seek(feedback.seeks);
        if flushed.is_ok()
            && positions.iter().all(|(partition, at)| self.commit(partition, *at))
            && self.world.travel().await.is_ok()
        {
            _ = self.filter.committed(&positions).await;
        }
    }

    /// Returns whether the group accepts the commit.
    fn commit(&self, partition: &TopicPartition, end: Offset) -> bool {
        let (mut state, index) = (self.world.state.lock(), partition.partition.0 as usize);
        if state.members[index] != self.member {
            return false;
        }
        let is_passed =
            |each: &mut SinkRecord| each.origin.partition == *partition && each.origin.offset < end;
        for each in self.written.lock().extract_if(.., is_passed) {
            state.delivered[good_id(&each).unwrap()] += 1;
        }
        let start = std::mem::replace(&mut state.committed[index], end.0 as usize);
        for id in self.world.log[index][start..end.0 as usize].iter().filter_map(good_id) {
            assert!(
                state.delivered[id] > 0,
                "seed {}: the commit {partition}@{end} loses the id {id}",
                self.seed
            );
        }
        true
    }
}
