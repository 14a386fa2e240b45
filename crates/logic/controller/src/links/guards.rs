//! What clients may not do to mirrors, and when the feature of links may be lowered.

use config::StorageMode;
use linking::topic_settings;
use metadata::LINKING_FEATURE;
use protocol::records::config_record::ConfigRecord;

use super::invalid;
use crate::update_features::{FeatureUpdate, UpgradeType};
use crate::{Controller, ControllerError};

const EXPIRATION: &str = "producer.id.expiration.ms";
const EXPIRATION_DEFAULT_MS: i64 = 86_400_000;

impl Controller {
    /// Refuses a change of `what` that a mirror gets from its source.
    pub(crate) fn check_not_mirror(&self, topic: &str, what: &str) -> Result<(), ControllerError> {
        match self.is_mirror(topic) {
            true => Err(invalid(format!("the topic is a mirror, and gets its {what} from its source"))),
            false => Ok(()),
        }
    }

    pub(crate) fn check_mirror_settings(
        &self,
        topic: &str,
        changes: &[ConfigRecord],
    ) -> Result<(), ControllerError> {
        let is_switch =
            |it: &ConfigRecord| [StorageMode::DISKLESS_KEY, StorageMode::RECALL_KEY].contains(&&*it.name);
        if self.is_mirror(topic) && changes.iter().any(is_switch) {
            return Err(invalid(
                "until it is promoted, a mirror can become tiered, but not diskless, and not local again",
            ));
        }
        let copied = changes.iter().find(|it| topic_settings::is_copied(&it.name));
        copied.map_or(Ok(()), |change| self.check_not_mirror(topic, &change.name))
    }

    pub(crate) fn check_linking_feature(&self, update: &FeatureUpdate) -> Result<(), String> {
        match self.image().links.iter().next().filter(|_| update.name == LINKING_FEATURE && update.level == 0)
        {
            Some(link) => Err(format!("the link {0} uses it; run `milena link delete {0}` first", link.name)),
            None => Ok(()),
        }
    }

    /// The check of [`Self::decide_update_features`] that needs the time. Without the feature of links, a replica would learn the
    /// producers of a source again from its log.
    ///
    /// # Errors
    /// [`ControllerError::InvalidFeatureUpdate`] for a safe downgrade of that feature before those producers have expired.
    pub fn check_copied_producers(
        &self,
        updates: &[FeatureUpdate],
        now_ms: i64,
    ) -> Result<(), ControllerError> {
        let update = updates.iter().rfind(|it| it.name == LINKING_FEATURE);
        let is_lowered =
            update.is_some_and(|it| it.level == 0 && it.upgrade_type != Some(UpgradeType::UnsafeDowngrade));
        let layers = self.topic_layers();
        let set =
            layers.dynamic_default.get(EXPIRATION).map(String::as_str).or(layers.properties.get(EXPIRATION));
        let expiration_ms = set.and_then(|it| it.trim().parse().ok()).unwrap_or(EXPIRATION_DEFAULT_MS);
        let expired_ms =
            self.image().links.mirrors().map(|it| it.since_ms.saturating_add(expiration_ms)).max();
        let Some(left_ms @ 1..) = expired_ms.filter(|_| is_lowered).map(|ms| ms.saturating_sub(now_ms))
        else {
            return Ok(());
        };
        let reason = format!(
            "for {} more seconds ({EXPIRATION}), new records could be taken for retries of the source's producers, and be lost",
            left_ms / 1000 + 1
        );
        Err(ControllerError::InvalidFeatureUpdate { feature: LINKING_FEATURE.to_owned(), level: 0, reason })
    }

    fn is_mirror(&self, topic: &str) -> bool {
        self.image().topics.id_of(topic).is_some_and(|id| self.image().links.is_read_only(id))
    }
}
