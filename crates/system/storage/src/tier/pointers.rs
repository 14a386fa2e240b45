//! Which pointers a log takes, and which shared objects it needs.

use config::StorageMode;
use record::Pointer;
use types::Offset;

use crate::log::State;
use crate::{Log, LogError};

impl Log {
    /// Where the first segment with pointers begins; `None` if the log has no pointer.
    pub fn pointers_start(&self) -> Option<Offset> {
        self.view()
            .segments
            .iter()
            .find(|segment| segment.pointers().is_some())
            .map(|segment| segment.base_offset)
    }

    /// Whether the log has a pointer, or would have one again after a power failure. Waits for appends, and for the disk.
    ///
    /// # Errors
    /// If the disk fails.
    pub fn has_pointers_on_disk(&self) -> Result<bool, LogError> {
        let has_pointers = {
            let _state = self.lock();
            self.pointers_start().is_some()
        };
        Ok(has_pointers || self.sync_names().map(|()| false)?)
    }

    /// The lowest generation of shared objects that this log needs. From now on, it refuses a producer's pointer below the generation
    /// `bound`, and the result is at most that. Waits for appends.
    pub fn pointer_floor(&self, bound: i64) -> i64 {
        let mut state = self.lock();
        state.generation_min = state.generation_min.max(bound);
        let view = self.view();
        let from = view.local_start();
        let needed = view.range(from, view.end.offset).iter().filter(|_| from < view.end.offset);
        needed.filter_map(|segment| segment.pointers()?.oldest_generation(from)).fold(bound, i64::min)
    }

    /// The size of all segments, in which pointers count as their batches.
    pub fn data_bytes(&self) -> u64 {
        self.view().segments.iter().map(|segment| segment.data_bytes()).sum()
    }

    pub(crate) fn takes_pointer(&self, state: &State, pointer: &Pointer) -> bool {
        let is_diskless = self.is_tiered() && self.config.load().storage_mode == StorageMode::Diskless;
        is_diskless && pointer.object.generation >= state.generation_min
    }
}
