//! Shares the state machine between the sender, which sends its requests, and the calls of the application,
//! which wait for results.

use tokio::sync::watch;
use types::Mutex;

use super::TransactionMachine;

/// The state machine and its lock. No other lock is taken while this one is held. `append` of the accumulator
/// takes it while it holds the lock of the queues.
pub(in crate::producer) struct Transactions {
    machine: Mutex<TransactionMachine>,
    /// Notified after each change of the state machine.
    changes: watch::Sender<()>,
}

impl Transactions {
    pub(in crate::producer) fn new(machine: TransactionMachine) -> Self {
        Self { machine: Mutex::new(machine), changes: watch::Sender::new(()) }
    }

    /// Reads or changes the state machine without waking the waiting calls.
    pub(in crate::producer) fn look<T>(&self, look: impl FnOnce(&mut TransactionMachine) -> T) -> T {
        look(&mut self.machine.lock())
    }

    /// Changes the state machine and wakes the waiting calls.
    pub(in crate::producer) fn change<T>(&self, change: impl FnOnce(&mut TransactionMachine) -> T) -> T {
        let changed = self.look(change);
        self.changes.send_replace(());
        changed
    }

    /// Waits until `look` returns a value.
    pub(super) async fn until<T>(&self, look: impl Fn(&TransactionMachine) -> Option<T>) -> T {
        let mut changes = self.changes.subscribe();
        loop {
            if let Some(seen) = self.look(|machine| look(machine)) {
                return seen;
            }
            // The channel cannot be closed, because `self` owns its sender.
            drop(changes.changed().await);
        }
    }
}
