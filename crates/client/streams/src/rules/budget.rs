//! Divides `memory.max.bytes` among the users of memory.

/// What a worker needs at least. Its producer must have room for a request of the default size.
pub(crate) const WORKER_BYTES_MIN: usize = 16 << 20;

/// Limits in bytes. All but `storage` are for one worker.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Budget {
    /// The block cache and the memtables of the process.
    pub storage: usize,
    /// One Fetch response. A consumer holds two for each broker, and so does the consumer of changelogs.
    pub fetch: usize,
    /// Records that wait in tasks. Above it, inputs are paused.
    pub input: usize,
    /// Caches and uncommitted writes. Above it, the worker commits early.
    pub uncommitted: usize,
    /// Restored records that are not yet in the storage. Above it, they are written.
    pub restore: usize,
    /// Records that are not acknowledged. Above it, tasks wait.
    pub producer: usize,
}

impl Budget {
    pub fn of(bytes: usize, workers: usize) -> Self {
        let part = bytes / 64 / workers;
        Self {
            storage: bytes / 64 * 24,
            fetch: part,
            input: 4 * part,
            uncommitted: 16 * part,
            restore: 8 * part,
            producer: 8 * part,
        }
    }

    /// Whether to pause an input that holds `own` of the `total` bytes in `inputs` inputs. An empty input is
    /// never paused, because the others of its task may be waiting for it.
    pub fn pauses(&self, own: usize, total: usize, inputs: usize) -> bool {
        total > self.input && own > self.input / inputs.max(1)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_parts_make_the_whole() {
        for workers in [1, 2, 8] {
            let Budget { storage, fetch, input, uncommitted, restore, producer } =
                Budget::of(1 << 30, workers);
            assert_eq!(storage + workers * (4 * fetch + input + uncommitted + restore + producer), 1 << 30);
        }
    }

    #[test]
    fn only_large_inputs_of_a_full_worker_are_paused() {
        let budget = Budget { input: 100, ..Budget::of(0, 1) };
        assert!(budget.pauses(90, 101, 4));
        assert!(!budget.pauses(90, 100, 4));
        assert!(!budget.pauses(25, 101, 4));
        assert!(!budget.pauses(0, 101, 1000));
    }
}
