//! When a keyspace last had all records of its topics. Compaction removes tombstones after `delete.retention.ms`, so
//! state that has been behind for longer may keep deleted rows for ever.

use std::sync::Arc;

use client::admin::Admin;
use topology::StateError;
use topology::runtime::Keyspace;

use crate::rules::contact::TRUSTED_GAP_MS;

/// The keys of stores are longer.
const KEY: &[u8] = b"t";
/// How often the time is written.
const STEP_MS: i64 = TRUSTED_GAP_MS / 2;
/// Kafka's default, for applications that may not read the settings of a topic.
const DELETE_RETENTION_MS: i64 = 86_400_000;

pub(crate) struct Freshness {
    keyspace: Arc<dyn Keyspace>,
    complete_at_ms: Option<i64>,
}

impl Freshness {
    pub fn of(keyspace: Arc<dyn Keyspace>) -> Result<Self, StateError> {
        let mut bytes = Vec::new();
        keyspace.get(KEY, &mut bytes)?;
        let mut freshness = Self { keyspace, complete_at_ms: bytes.try_into().ok().map(i64::from_be_bytes) };
        if freshness.complete_at_ms.is_none() {
            freshness.renew(io::Clock::System.now_ms())?;
        }
        Ok(freshness)
    }

    /// Whether `topic` still has each tombstone that the keyspace lacks.
    pub async fn finds_tombstones_in(&self, admin: &Admin, topic: &str) -> bool {
        let Some(age_ms) = self.age_ms().filter(|age_ms| *age_ms >= TRUSTED_GAP_MS) else { return true };
        let values = admin.topic_config_values(&[topic.to_owned()], "delete.retention.ms").await;
        age_ms < values.ok().and_then(|it| it.get(topic)?.parse().ok()).unwrap_or(DELETE_RETENTION_MS)
    }

    /// The keyspace was complete or empty at this time.
    pub fn renew(&mut self, now_ms: i64) -> Result<(), StateError> {
        if self.age_ms().is_some_and(|age_ms| (0..STEP_MS).contains(&age_ms)) {
            return Ok(());
        }
        self.complete_at_ms = Some(now_ms);
        self.keyspace.write(vec![(KEY.to_vec(), Some(now_ms.to_be_bytes().to_vec()))])
    }

    fn age_ms(&self) -> Option<i64> {
        Some(io::Clock::System.now_ms().saturating_sub(self.complete_at_ms?))
    }
}
