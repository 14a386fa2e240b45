//! Notices that a reader was frozen or cut off. Its lag is then outdated, and compaction may have removed tombstones ahead of it.

/// State that is behind for less than this is trusted without asking the cluster.
pub(crate) const TRUSTED_GAP_MS: i64 = 120_000;

/// When a reader last ran and was connected. The wall clock is needed, because the monotonic one stands still in a suspended machine.
pub(crate) struct Contact {
    pub at_ms: i64,
}

impl Contact {
    /// The reader runs and is connected. Returns whether that ends a long gap.
    pub fn resumes(&mut self, now_ms: i64) -> bool {
        now_ms.saturating_sub(std::mem::replace(&mut self.at_ms, now_ms)) >= TRUSTED_GAP_MS
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_long_gap_is_told_once_and_short_ones_do_not_add_up() {
        let mut contact = Contact { at_ms: 0 };
        let told = [100, 200, 320, 321, 0].map(|seconds| contact.resumes(seconds * 1000));
        assert_eq!(told, [false, false, true, false, false]);
    }
}
