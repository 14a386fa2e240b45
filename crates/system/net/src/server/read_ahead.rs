//! A few threads read ranges of files into memory, so that the threads of the network never wait for a disk.

use std::io;
use std::pin::Pin;
use std::sync::Arc;

use ::io::{Blocking, FileRegion};
use tokio::sync::Semaphore;

/// The number of ranges that are read at the same time, over all connections. The others wait.
const AT_ONCE: usize = 4;

/// A read takes this many times the requested length: consumers go on where they stopped, and each read costs two changes of thread.
const LENGTHS_AHEAD: usize = 8;

/// Reads ranges that are not in memory. Clones share the limit.
#[derive(Clone, Debug)]
pub(super) struct ReadAhead {
    turns: Arc<Semaphore>,
    blocking: Blocking,
}

/// Ready when the range is in memory. If it is dropped, another range can be read, at the latest after the current read.
pub(super) type Reading = Pin<Box<dyn Future<Output = io::Result<()>> + Send>>;

impl ReadAhead {
    pub(super) fn new(blocking: Blocking) -> Self {
        Self { turns: Arc::new(Semaphore::new(AT_ONCE)), blocking }
    }

    /// Reads a range into memory, and the bytes that follow it. The range should not be longer than one step of writing.
    pub(super) fn begin(&self, region: FileRegion) -> Reading {
        let Self { turns, blocking } = self.clone();
        Box::pin(async move {
            let turn = turns.acquire_owned().await.expect("the semaphore is never closed");
            let read = move || {
                let result = region.file.fill(region.position, region.length * LENGTHS_AHEAD);
                drop(turn);
                result
            };
            blocking.run(read).await
        })
    }
}
