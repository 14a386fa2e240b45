//! Makes the producers of a crowded partition queue at that partition, so that requests for other partitions overtake them.
//!
//! Tokio runs ready connections in the order of their arrival. Without this queue, each request would wait for the whole crowd.

use std::sync::atomic::AtomicU32;
use std::sync::atomic::Ordering::Relaxed;

/// A partition is crowded when the producing connection has changed this often in one millisecond.
const CHANGES_MAX: u32 = 4;

/// This many connections leave the queue before the thread serves other sockets.
const PASSES_PER_TURN: u8 = 8;

/// The queue of one partition. Its count of changes is an estimate, because threads update it without a lock.
#[derive(Debug, Default)]
pub(crate) struct Turnstile {
    /// The passes left in this turn. Tokio's lock is the queue: it is fair.
    passes_left: tokio::sync::Mutex<u8>,
    /// The low bits of the last connection's id.
    connection: AtomicU32,
    /// The low bits of the time at which `changes` was zero.
    millisecond: AtomicU32,
    changes: AtomicU32,
}

impl Turnstile {
    /// Counts a request of a connection, and returns whether the request has to [`pass`](Self::pass) before it appends.
    pub(crate) fn arrive(&self, connection: u64, now_ms: impl FnOnce() -> i64) -> bool {
        if self.connection.swap(connection as u32, Relaxed) == connection as u32 {
            return false;
        }
        let now = now_ms() as u32;
        if self.millisecond.swap(now, Relaxed) != now {
            self.changes.store(0, Relaxed);
        }
        self.changes.fetch_add(1, Relaxed) >= CHANGES_MAX || self.passes_left.try_lock().is_err()
    }

    /// Waits behind the connections that came earlier. The queue does not wait for their appends, so a slow append delays nobody here.
    pub(crate) async fn pass(&self) {
        let mut passes_left = self.passes_left.lock().await;
        if *passes_left == 0 {
            tokio::task::yield_now().await;
            *passes_left = PASSES_PER_TURN;
        }
        *passes_left -= 1;
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use types::Mutex;

    use super::*;

    #[test]
    fn neither_one_fast_producer_nor_many_slow_ones_are_a_crowd() {
        let turnstile = Turnstile::default();
        assert!(!(0..100).any(|_| turnstile.arrive(1, || 1)));
        assert!(!(2..100).any(|id| turnstile.arrive(id, || id as i64)));
        assert!((100..110).any(|id| turnstile.arrive(id, || 100)));
    }

    #[tokio::test]
    async fn a_request_for_another_partition_overtakes_a_crowd_which_keeps_its_order() {
        let (crowded, appended) = (Arc::<Turnstile>::default(), Arc::new(Mutex::new(Vec::new())));
        let produce = |id| {
            let turnstile = if id == 50 { Arc::default() } else { crowded.clone() };
            let appended = appended.clone();
            io::spawn(async move {
                if turnstile.arrive(id, || 1) {
                    turnstile.pass().await;
                }
                appended.lock().push(id);
            })
        };
        for task in (1..=50).map(produce).collect::<Vec<_>>() {
            task.await.expect("the task ends");
        }
        assert_eq!(*appended.lock(), (1..=4).chain([50]).chain(5..50).collect::<Vec<_>>());
    }
}
