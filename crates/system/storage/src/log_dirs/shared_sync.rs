//! One sync for all that wait for it.

use std::sync::atomic::{AtomicU64, Ordering};

use types::Mutex;

/// Syncs the same thing for many changes, of any threads: all that were noted before a sync began share it.
#[derive(Debug, Default)]
pub(super) struct SharedSync {
    changes: AtomicU64,
    /// The changes before the last successful sync. Locked during a sync.
    synced: Mutex<u64>,
}

impl SharedSync {
    /// Notes a change. Returns its number.
    pub(super) fn changed(&self) -> u64 {
        self.changes.fetch_add(1, Ordering::SeqCst) + 1
    }

    /// Returns when the change with this number is synced: by this `sync`, or by an earlier one.
    ///
    /// # Errors
    /// Those of `sync`. Others that wait try again themselves.
    pub(super) fn perform<E>(&self, change: u64, sync: impl FnOnce() -> Result<(), E>) -> Result<(), E> {
        let mut synced = self.synced.lock();
        if *synced < change {
            let changes = self.changes.load(Ordering::SeqCst);
            sync()?;
            *synced = changes;
        }
        Ok(())
    }
}

#[test]
fn changes_before_a_sync_share_it() {
    let (shared, syncs) = (SharedSync::default(), AtomicU64::new(0));
    let sync = || {
        syncs.fetch_add(1, Ordering::SeqCst);
        Ok::<(), ()>(())
    };
    let [first, second] = [shared.changed(), shared.changed()];
    assert_eq!(shared.perform(first, || Err("refused")), Err("refused"));
    assert_eq!((shared.perform(second, sync), shared.perform(first, sync)), (Ok(()), Ok(())));
    assert_eq!(syncs.load(Ordering::SeqCst), 1);
    let during = || {
        let third = shared.changed();
        assert_eq!((sync(), third), (Ok(()), 4));
        Ok(())
    };
    assert_eq!(shared.perform(shared.changed(), during), Ok::<_, ()>(()));
    assert_eq!(shared.perform(4, sync), Ok(()), "the sync may have begun before this change");
    assert_eq!(syncs.load(Ordering::SeqCst), 3);
}
