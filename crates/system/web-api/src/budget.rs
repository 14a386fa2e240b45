//! What all connections share: bytes in flight, and streams. Nobody waits for a budget, so that no holder can block another.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

/// The bytes of each body that no budget counts, so that large bodies do not keep out small ones.
pub(crate) const FREE_BYTES: usize = 16 * 1024;

pub(crate) struct Budget {
    used: AtomicUsize,
    max: usize,
}

/// A part of a budget, which is returned when this is dropped.
pub(crate) struct Share {
    budget: Arc<Budget>,
    amount: usize,
}

impl Budget {
    pub(crate) fn new(max: usize) -> Arc<Self> {
        Arc::new(Self { used: AtomicUsize::new(0), max })
    }

    /// Takes a share even if that exceeds the budget.
    pub(crate) fn take(self: &Arc<Self>, amount: usize) -> Share {
        self.used.fetch_add(amount, Ordering::Relaxed);
        Share { budget: self.clone(), amount }
    }

    pub(crate) fn is_exceeded(&self) -> bool {
        self.used.load(Ordering::Relaxed) > self.max
    }
}

impl Share {
    /// Changes the share, unless that exceeds the budget. Returns whether the share has this amount now.
    pub(crate) fn resize(&mut self, amount: usize) -> bool {
        let Budget { used, max } = &*self.budget;
        let resized = |used: usize| Some(used - self.amount + amount).filter(|used| used <= max);
        let fits =
            amount == self.amount || used.try_update(Ordering::Relaxed, Ordering::Relaxed, resized).is_ok();
        if fits {
            self.amount = amount;
        }
        fits
    }
}

impl Drop for Share {
    fn drop(&mut self) {
        self.budget.used.fetch_sub(self.amount, Ordering::Relaxed);
    }
}
