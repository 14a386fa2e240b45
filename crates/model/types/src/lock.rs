//! Locks that stay usable after a thread has panicked with them.
//!
//! A panic closes one connection, or ends the node where the task is joined. With the poisoned locks of `std`, the panic would spread to
//! every other user of the lock, including the code that closes the logs. The guards are those of `std`.

use std::sync::{self, LockResult, MutexGuard, PoisonError, RwLockReadGuard, RwLockWriteGuard};
use std::sync::{TryLockError, TryLockResult};
use std::time::Duration;

/// [`std::sync::Mutex`] without poisoning.
#[derive(Debug, Default)]
pub struct Mutex<T>(sync::Mutex<T>);

impl<T> Mutex<T> {
    /// An unlocked mutex.
    pub const fn new(value: T) -> Self {
        Self(sync::Mutex::new(value))
    }

    /// Blocks the thread until it has the mutex.
    pub fn lock(&self) -> MutexGuard<'_, T> {
        unpoisoned(self.0.lock())
    }

    /// `None` if the mutex is locked.
    pub fn try_lock(&self) -> Option<MutexGuard<'_, T>> {
        if_free(self.0.try_lock())
    }
}

/// [`std::sync::RwLock`] without poisoning.
#[derive(Debug, Default)]
pub struct RwLock<T>(sync::RwLock<T>);

impl<T> RwLock<T> {
    /// An unlocked lock.
    pub const fn new(value: T) -> Self {
        Self(sync::RwLock::new(value))
    }

    /// Blocks the thread until no writer has the lock.
    pub fn read(&self) -> RwLockReadGuard<'_, T> {
        unpoisoned(self.0.read())
    }

    /// `None` if [`Self::read`] would block.
    pub fn try_read(&self) -> Option<RwLockReadGuard<'_, T>> {
        if_free(self.0.try_read())
    }

    /// Blocks the thread until it has the lock alone.
    pub fn write(&self) -> RwLockWriteGuard<'_, T> {
        unpoisoned(self.0.write())
    }

    /// `None` if [`Self::write`] would block.
    pub fn try_write(&self) -> Option<RwLockWriteGuard<'_, T>> {
        if_free(self.0.try_write())
    }

    /// The value, without locking.
    pub fn get_mut(&mut self) -> &mut T {
        unpoisoned(self.0.get_mut())
    }
}

/// [`std::sync::Condvar`] without poisoning.
#[derive(Debug, Default)]
pub struct Condvar(sync::Condvar);

impl Condvar {
    /// Wakes all threads that wait.
    pub fn notify_all(&self) {
        self.0.notify_all();
    }

    /// Unlocks the mutex until a notification. May return without one.
    pub fn wait<'a, T>(&self, guard: MutexGuard<'a, T>) -> MutexGuard<'a, T> {
        unpoisoned(self.0.wait(guard))
    }

    /// Waits as long as `condition` holds, and at most for `timeout`.
    pub fn wait_timeout_while<'a, T>(
        &self,
        guard: MutexGuard<'a, T>,
        timeout: Duration,
        condition: impl FnMut(&mut T) -> bool,
    ) -> MutexGuard<'a, T> {
        unpoisoned(self.0.wait_timeout_while(guard, timeout, condition)).0
    }
}

fn unpoisoned<G>(locked: LockResult<G>) -> G {
    locked.unwrap_or_else(PoisonError::into_inner)
}

fn if_free<G>(locked: TryLockResult<G>) -> Option<G> {
    match locked {
        Ok(guard) => Some(guard),
        Err(TryLockError::Poisoned(poisoned)) => Some(poisoned.into_inner()),
        Err(TryLockError::WouldBlock) => None,
    }
}

#[cfg(test)]
mod tests {
    use std::panic::catch_unwind;

    use super::*;

    #[test]
    fn a_panic_leaves_locks_usable() {
        let mutex = Mutex::new(1);
        let lock = RwLock::new(2);
        let panicked = catch_unwind(|| {
            let _guards = (mutex.lock(), lock.write());
            assert!(mutex.try_lock().is_none() && lock.try_read().is_none());
            std::panic::resume_unwind(Box::new("with both locks"));
        });
        assert!(panicked.is_err_and(|payload| payload.downcast_ref() == Some(&"with both locks")));
        assert_eq!((*mutex.lock(), *lock.read()), (1, 2));
        assert!(mutex.try_lock().is_some() && lock.try_read().is_some());
    }
}
