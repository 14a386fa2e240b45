//! The settings that decide which records are removed. Who changes them must not lose records to the old ones: a deletion or a cleaning
//! that was prepared with others is given up.

use config::{CleanupPolicy, Extent, TopicConfig};

use crate::Log;

/// See the module's text.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct RemovalSettings {
    pub(crate) cleanup_policy: CleanupPolicy,
    pub(crate) retention: Extent,
    /// `None` unless old segments are copied to remote storage.
    pub(crate) local_retention: Option<Extent>,
    min_compaction_lag_ms: i64,
    delete_retention_ms: i64,
}

impl From<&TopicConfig> for RemovalSettings {
    fn from(config: &TopicConfig) -> Self {
        Self {
            cleanup_policy: config.cleanup_policy,
            retention: config.retention(),
            local_retention: (config.remote_storage_enable && !config.remote_log_copy_disable)
                .then(|| config.local_retention()),
            min_compaction_lag_ms: config.min_compaction_lag_ms,
            delete_retention_ms: config.delete_retention_ms,
        }
    }
}

impl Log {
    /// The current ones.
    pub(crate) fn removal_settings(&self) -> RemovalSettings {
        RemovalSettings::from(self.config.load().as_ref())
    }
}
