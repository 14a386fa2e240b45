//! The memory that clients can make the server hold.

use std::sync::Arc;
use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering::Relaxed;

use crate::error::{Condition, Error};

/// The bytes that are left.
pub(super) struct Budget(Arc<AtomicUsize>);

/// Bytes that return to the budget when this is dropped.
pub(super) struct Charge {
    left: Arc<AtomicUsize>,
    bytes: usize,
}

impl Budget {
    pub(super) fn new(bytes: usize) -> Self {
        Self(Arc::new(bytes.into()))
    }

    pub(super) fn charge(&self) -> Charge {
        Charge { left: self.0.clone(), bytes: 0 }
    }
}

impl Charge {
    pub(super) fn add(&mut self, bytes: usize) -> Result<(), Error> {
        self.left.try_update(Relaxed, Relaxed, |left| left.checked_sub(bytes)).map_err(|_| {
            Condition::ResourceLimitExceeded
                .because("open transactions and large messages have used up held.bytes.max of the server")
        })?;
        self.bytes += bytes;
        Ok(())
    }

    pub(super) fn bytes(&self) -> usize {
        self.bytes
    }
}

impl Drop for Charge {
    fn drop(&mut self) {
        self.left.fetch_add(self.bytes, Relaxed);
    }
}
