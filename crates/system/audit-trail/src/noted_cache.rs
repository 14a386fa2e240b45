//! The fingerprints of the accesses that were noted in this interval. A repeat only reads, so threads do not contend.

use std::hash::{BuildHasher, Hash, RandomState};
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::Relaxed;

use foldhash::quality::FixedState;

const SETS: usize = 8192;
const WAYS: usize = 8;

pub(crate) struct NotedCache {
    hasher: FixedState,
    /// 0 is a free place.
    sets: Box<[[AtomicU64; WAYS]]>,
}

impl NotedCache {
    pub(crate) fn new() -> Self {
        // Not from `io::Entropy`, whose state ids reveal: a client must not be able to hide an access behind a collision.
        let seed = RandomState::new().hash_one(0);
        Self { hasher: FixedState::with_seed(seed), sets: (0..SETS).map(|_| Default::default()).collect() }
    }

    /// Returns whether the key is new. A full set forgets a key, which is then new again.
    #[inline]
    pub(crate) fn insert(&self, key: impl Hash) -> bool {
        let print = self.hasher.hash_one(key).max(1);
        let set = &self.sets[print as usize % SETS];
        if set.iter().any(|place| place.load(Relaxed) == print) {
            return false;
        }
        let free = set.iter().find(|place| place.load(Relaxed) == 0);
        free.unwrap_or(&set[(print >> 32) as usize % WAYS]).store(print, Relaxed);
        true
    }

    pub(crate) fn clear(&self) {
        self.sets.iter().flatten().for_each(|place| place.store(0, Relaxed));
    }
}
