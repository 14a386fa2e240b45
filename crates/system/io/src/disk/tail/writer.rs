//! The task that writes tails to their files, with one thread at a time for each disk.
//!
//! A tail is written when it is long enough for an efficient write, when it is among the longest of a crowded pool, or when it is idle or
//! old. Tails that begin together would get old together, and a burst of writes delays the journal. So ripe tails are written earlier, at
//! the rate of the appends. A failed write keeps its bytes, and the file's next append or sync reports the error.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::atomic::Ordering;
use std::sync::{Arc, Weak};
use std::time::Duration;

use tokio::time::{Instant, sleep_until, timeout};

use super::memory::Age;
use super::pool::TICK;
use super::{Tail, TailPool, Write};
use crate::{Blocking, TaskSet};

/// An unused pool keeps its memory so long, because new pages are expensive.
const KEPT_FOR: Duration = Duration::from_secs(30);
/// The length at which a tail is written.
const WRITE_BYTES_MAX: usize = 1 << 20;

/// The writes for one disk, in order.
pub(super) type Writes = Vec<(Weak<Tail>, Write)>;

impl TailPool {
    /// Writes tails as they become due, until it is dropped. Without it, only syncs write them.
    ///
    /// # Panics
    /// If a write does.
    #[boxed::boxed]
    pub async fn run(self, blocking: Blocking) {
        let (mut writers, mut busy) = (TaskSet::<Arc<Path>>::new(), BTreeSet::new());
        let mut tick_at = Instant::now();
        loop {
            if writers.is_empty() && self.is_unused() {
                if timeout(KEPT_FOR, self.work()).await.is_err() {
                    self.free_memory();
                    self.work().await;
                }
                tick_at = Instant::now() + TICK;
            }
            tokio::select! {
                biased;
                Some(ended) = writers.join_next() => {
                    busy.remove(&ended.expect("a write does not panic"));
                }
                () = self.work() => {}
                () = sleep_until(tick_at) => {}
            }
            let is_tick = Instant::now() >= tick_at;
            if is_tick {
                tick_at = Instant::now() + TICK;
            }
            for (disk, writes) in self.plan(is_tick).into_iter().filter(|(disk, _)| busy.insert(disk.clone()))
            {
                writers.spawn(blocking.run(move || {
                    perform(writes);
                    disk
                }));
            }
        }
    }

    /// What is due on each disk. It stays due until it is written.
    pub(super) fn plan(&self, is_tick: bool) -> BTreeMap<Arc<Path>, Writes> {
        let mut looks = Vec::new();
        let mut appended = self.visit(|tail| {
            let mut memory = tail.memory.lock();
            tail.is_watched.store(memory.is_some(), Ordering::Relaxed);
            let Some(memory) = memory.as_mut() else { return false };
            if is_tick {
                memory.tick();
            }
            if is_tick || !memory.has_write_failed {
                looks.push(((memory.unwritten_chunk_bytes(), memory.age()), tail.clone()));
            }
            true
        });
        looks.sort_by_key(|((length, _), _)| *length);
        // The open chunks count, too.
        let mut unwritten = looks.iter().map(|((length, _), _)| length + self.chunk_bytes()).sum::<usize>();
        let (long, crowded) = (WRITE_BYTES_MAX.min(self.bytes() / 8), self.bytes() / 4 * 3);
        let mut plan = BTreeMap::<_, Writes>::new();
        for ((length, age), tail) in looks.into_iter().rev() {
            let write = match age {
                Age::Idle => Write::Last,
                Age::Old => Write::All,
                _ if length >= long || length > 0 && unwritten > crowded => Write::Chunks,
                Age::Ripe if length > 0 && appended > 0 => Write::Chunks,
                Age::Young | Age::Ripe => continue,
            };
            (unwritten, appended) = (unwritten - length, appended.saturating_sub(length));
            plan.entry(tail.disk.clone()).or_default().push((Arc::downgrade(&tail), write));
        }
        plan
    }
}

pub(super) fn perform(writes: Writes) {
    for (tail, write) in writes {
        _ = tail.upgrade().map(|tail| tail.write(write));
    }
}
