//! Hands the logs that wait for a journal to the thread that writes it, and decides when its next round begins.

use std::time::Duration;

use io::Blocking;
use types::{Condvar, Mutex};

/// How long the thread waits for more logs. Giving it back after each round would cost two more wake-ups.
const LINGER: Duration = Duration::from_millis(20);
const PAUSE_MAX: Duration = Duration::from_millis(1);

/// What waits for the journal of one data directory.
#[derive(Debug)]
pub(crate) struct JournalQueue<T> {
    state: Mutex<State<T>>,
    added: Condvar,
    blocking: Blocking,
}

#[derive(Debug)]
struct State<T> {
    due: Vec<T>,
    /// The thread waits for the first one. Waking it costs a system call even if it does not.
    is_awaited: bool,
}

impl<T> JournalQueue<T> {
    /// With [`Blocking::Inline`], nothing ever waits.
    pub(crate) fn new(blocking: Blocking) -> Self {
        Self {
            state: Mutex::new(State { due: Vec::new(), is_awaited: false }),
            added: Condvar::default(),
            blocking,
        }
    }

    /// The thread may not see it before [`Self::announce`].
    pub(crate) fn push(&self, item: T) {
        self.state.lock().due.push(item);
    }

    /// Wakes the thread if it has work. Returns whether the queue has any.
    pub(crate) fn announce(&self) -> bool {
        let mut state = self.state.lock();
        let has_work = !state.due.is_empty();
        if has_work && std::mem::take(&mut state.is_awaited) {
            drop(state);
            self.added.notify_all();
        }
        has_work
    }

    /// The next round, after one that has taken `last_round`. It is empty if nothing comes for a while.
    ///
    /// If the journal is busy, the round waits a little for those that the last one has released. Else two fetchers would take turns, and
    /// each would wait for the other's sync as well as for its own.
    pub(crate) fn take(&self, last_round: Duration) -> Vec<T> {
        let mut state = self.state.lock();
        if self.blocking == Blocking::Threads {
            let is_idle = state.due.is_empty();
            let wait = if is_idle { LINGER } else { PAUSE_MAX.min(last_round / 2) };
            state.is_awaited = is_idle;
            state = self.added.wait_timeout_while(state, wait, |it| !is_idle || it.due.is_empty());
            state.is_awaited = false;
        }
        std::mem::take(&mut state.due)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_item_is_taken_once_and_in_order_or_is_announced_after_the_thread_has_left() {
        let queue = JournalQueue::new(Blocking::Threads);
        let until_empty = || {
            std::iter::repeat_with(|| queue.take(PAUSE_MAX))
                .take_while(|it| !it.is_empty())
                .flatten()
                .collect()
        };
        let mut taken: Vec<u32> = std::thread::scope(|scope| {
            let thread = scope.spawn(until_empty);
            for item in 0..10_000 {
                queue.push(item);
                queue.announce();
            }
            thread.join().expect("it does not panic")
        });
        assert_eq!(queue.announce(), taken.len() < 10_000);
        taken.extend(queue.take(Duration::ZERO));
        assert_eq!(taken, Vec::from_iter(0..10_000));
    }
}
