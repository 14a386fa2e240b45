//! Counts the requests that are made for a partition.

use std::sync::MutexGuard;

use tiering::Requests;
use types::Mutex;

/// Failed requests count, too.
#[derive(Debug, Default)]
pub struct Meter(Mutex<Requests>);

impl Meter {
    /// All so far.
    pub fn requests(&self) -> Requests {
        *self.lock()
    }

    pub(super) fn note_write(&self, bytes: usize) {
        *self.lock() += Requests { writes: 1, uploaded_bytes: bytes as u64, ..Requests::default() };
    }

    pub(super) fn note_read(&self) {
        self.lock().reads += 1;
    }

    pub(super) fn note_download(&self, bytes: &[u8]) {
        self.lock().downloaded_bytes += bytes.len() as u64;
    }

    fn lock(&self) -> MutexGuard<'_, Requests> {
        self.0.lock()
    }
}
