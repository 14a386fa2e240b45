//! How long the topic of a bus keeps its events.

use std::time::Duration;

use client::admin::acls::AclOperation;
use client::admin::{ConfigChange, ConfigOperation, ConfigResource, Effect, ResourceType};
use tokio::time::sleep;

use super::Session;
use crate::error::{Error, Outcome};
use crate::topics;

impl Session {
    /// `retention.ms` of the topic of a bus, where −1 is for ever; `None` if the worker cannot see it, or if size or
    /// compaction can delete events earlier. It creates the default bus if its topic is missing, whose retention is not known before.
    #[io::boxed]
    pub async fn retention_ms(&self, name: &str) -> Outcome<Option<i64>> {
        let bus = self.state(name, AclOperation::Read).await?;
        let names = [name.to_owned()];
        let mut values = Vec::new();
        if !bus.exists() && topics::identities(&self.buses.admin, &names).await?.is_empty() {
            self.established(bus).await?;
        }
        for key in ["cleanup.policy", "retention.bytes", "retention.ms"] {
            values.push(
                topics::setting(&self.buses.admin, &names, key).await?.remove(name).unwrap_or_default(),
            );
        }
        Ok(values[2].parse().ok().filter(|_| values[..2] == ["delete", "-1"]))
    }

    /// Raises [`Self::retention_ms`] to `wanted_ms`, where −1 is for ever, if it is known and shorter. That needs AlterConfigs on the topic.
    #[io::boxed]
    pub async fn lengthen_retention(&self, name: &str, wanted_ms: i64) -> Outcome {
        if !self.keeps_less(name, wanted_ms).await? {
            return Ok(());
        }
        self.require(&[(AclOperation::AlterConfigs, name)]).await?;
        // Without the lease, the shorter of two retentions could be set last.
        self.with_lease(name, Box::pin(self.raise_retention(name, wanted_ms))).await
    }

    async fn raise_retention(&self, name: &str, wanted_ms: i64) -> Outcome {
        if !self.keeps_less(name, wanted_ms).await? {
            return Ok(());
        }
        let change = ConfigChange {
            name: "retention.ms".into(),
            operation: ConfigOperation::Set(wanted_ms.to_string()),
        };
        let changes = [(ConfigResource::new(ResourceType::Topic, name), vec![change])].into();
        for altered in self.admin().incremental_alter_configs(&changes, Effect::Apply).await?.into_values() {
            altered.map_err(Error::of_user)?;
        }
        tracing::info!(
            topic = name,
            retention_ms = wanted_ms,
            user = self.user(),
            "a retention was lengthened"
        );
        // Brokers learn of the change a moment later, and the next request must not compare with the former value.
        while self.keeps_less(name, wanted_ms).await? {
            sleep(Duration::from_millis(100)).await;
        }
        Ok(())
    }

    async fn keeps_less(&self, name: &str, wanted_ms: i64) -> Outcome<bool> {
        Ok(self.retention_ms(name).await?.is_some_and(|ms| ms >= 0 && (wanted_ms < 0 || ms < wanted_ms)))
    }
}
