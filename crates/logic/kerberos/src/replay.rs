//! The authenticators that a node has accepted, for as long as their time would pass.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::{Mutex, PoisonError};

use sha2::{Digest, Sha256};

use crate::error::{Cause, Result};
use crate::name::Name;

type Hash = [u8; 16];

/// One for all listeners of a node. It refuses logins rather than forget early.
pub struct ReplayCache {
    capacity: usize,
    seen: Mutex<Seen>,
}

#[derive(Default)]
struct Seen {
    /// The client, by the time and the ciphertext of the authenticator. Neither can be changed without the session key.
    entries: BTreeMap<(i64, Hash), Hash>,
    counts: BTreeMap<Hash, usize>,
    /// The newest time that was removed. Nothing up to it passes again if the clock is set back.
    forgotten_ms: Option<i64>,
}

impl Default for ReplayCache {
    fn default() -> Self {
        Self::with_capacity(500_000)
    }
}

impl ReplayCache {
    pub(crate) fn with_capacity(capacity: usize) -> Self {
        Self { capacity, seen: Mutex::default() }
    }

    pub(crate) fn admit(&self, client: &Name, cipher: &[u8], time_ms: i64, oldest_ms: i64) -> Result<()> {
        let (entry, client) = ((time_ms, hash(cipher)), hash(client.full().as_bytes()));
        let seen = &mut *self.seen.lock().unwrap_or_else(PoisonError::into_inner);
        // A bounded number, so that no login pays for a whole burst.
        for _ in 0..1024 {
            let Some(first) = seen.entries.first_entry().filter(|first| first.key().0 < oldest_ms) else {
                break;
            };
            let ((time_ms, _), owner) = first.remove_entry();
            seen.forgotten_ms = Some(time_ms);
            if let Some(count @ 2..) = seen.counts.remove(&owner) {
                seen.counts.insert(owner, count - 1);
            }
        }
        Cause::Replay.unless(!seen.entries.contains_key(&entry), "the authenticator was used before")?;
        Cause::Replay.unless(
            Some(time_ms) > seen.forgotten_ms,
            "the authenticator may have been used before the clock was set back",
        )?;
        // A client gets no more than it leaves to the others.
        let count = seen.counts.get(&client).copied().unwrap_or(0);
        Cause::Unavailable.unless(
            count < self.capacity - seen.entries.len(),
            "the client has filled its share of the replay cache",
        )?;
        seen.entries.insert(entry, client);
        seen.counts.insert(client, count + 1);
        Ok(())
    }
}

impl fmt::Debug for ReplayCache {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("ReplayCache")
    }
}

fn hash(bytes: &[u8]) -> Hash {
    let digest = Sha256::digest(bytes);
    std::array::from_fn(|at| digest[at])
}
