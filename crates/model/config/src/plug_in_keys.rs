//! The keys of the two plug-ins of tiered storage. No table has them: they are known by their beginnings.

use crate::properties::Properties;

impl Properties {
    /// Whether a node with these settings has tiered storage.
    pub fn has_tiering(&self) -> bool {
        self.get("remote.log.storage.system.enable")
            .is_some_and(|text| text.trim().eq_ignore_ascii_case("true"))
    }

    /// What the keys for the object store begin with.
    pub fn store_prefix(&self) -> &str {
        self.get("remote.log.storage.manager.impl.prefix").map_or("rsm.config.", str::trim)
    }

    /// What the keys for `__remote_log_metadata` begin with.
    pub(crate) fn ledger_prefix(&self) -> &str {
        self.get("remote.log.metadata.manager.impl.prefix").map_or("rlmm.config.", str::trim)
    }

    pub(crate) fn is_of_plug_in(&self, name: &str) -> bool {
        name.starts_with(self.store_prefix()) || name.starts_with(self.ledger_prefix())
    }
}
