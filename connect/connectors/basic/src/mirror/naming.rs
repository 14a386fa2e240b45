//! Which topics are copied, and the names of their copies.

use client::TopicPartition;
use connect_model::Text;
use connect_model::java::Pattern;
use connect_model::settings::{FromSetting, Problems, Settings};
use connector::Fault;

use super::keys::IDENTITY;

/// A list of regular expressions.
#[derive(Clone)]
pub(super) struct Patterns(Pattern);

impl FromSetting for Patterns {
    fn from_setting(text: &str) -> Result<Self, String> {
        Pattern::from_setting(&Vec::<String>::from_setting(text)?.join("|")).map(Self)
    }
}

impl Patterns {
    pub(super) fn contain(&self, name: &str) -> Result<bool, Fault> {
        self.0.matches(name).map_err(|error| {
            Fault::lasting(format!("{name}: {error}"), "simplify the patterns of the connector")
        })
    }
}

#[derive(Clone)]
pub(super) struct Naming {
    pub(super) source_alias: Text,
    target_alias: Text,
    separator: Text,
    pub(super) keeps_names: bool,
    copies_heartbeats: bool,
    included: Patterns,
    excluded: Patterns,
}

impl Naming {
    pub(super) fn read(settings: &Settings) -> Result<Self, Problems> {
        Ok(Self {
            source_alias: settings.filled("source.cluster.alias")?,
            target_alias: settings.get("target.cluster.alias")?,
            separator: settings.filled("replication.policy.separator")?,
            keeps_names: settings.text("replication.policy.class") == Some(IDENTITY),
            copies_heartbeats: settings.get("heartbeats.replication.enabled")?,
            included: settings.get("topics")?,
            excluded: settings.get("topics.exclude")?,
        })
    }

    pub(super) fn is_copied(&self, topic: &str) -> Result<bool, Fault> {
        let is_of_mirror_maker =
            topic.ends_with("internal") && (topic.starts_with("mm2") || topic.contains("checkpoints"));
        let mut origins = topic.rsplit(self.separator.as_str()).skip(1);
        let would_circle = self.gets_prefix(topic) && origins.any(|alias| alias == self.target_alias);
        if topic.starts_with("__") || topic.starts_with('.') || is_of_mirror_maker || would_circle {
            return Ok(false);
        }
        Ok(self.copies_heartbeats && self.is_heartbeats(topic)
            || self.included.contain(topic)? && !self.excluded.contain(topic)?)
    }

    pub(super) fn copy_of(&self, topic: &str) -> String {
        if self.gets_prefix(topic) {
            format!("{}{}{topic}", self.source_alias, self.separator)
        } else {
            topic.to_owned()
        }
    }

    pub(super) fn partition_of_copy(&self, partition: &TopicPartition) -> TopicPartition {
        TopicPartition::new(&*self.copy_of(&partition.topic), partition.partition)
    }

    /// It has the name of the cluster that it is not in.
    pub(super) fn syncs_topic(&self, is_in_source: bool) -> String {
        let other = if is_in_source { &self.target_alias } else { &self.source_alias };
        ["mm2-offset-syncs", other, "internal"].join(&self.separator)
    }

    pub(super) fn checkpoints_topic(&self) -> String {
        [&self.source_alias, "checkpoints", "internal"].join(&self.separator)
    }

    /// The names of heartbeats tell their way, also if other topics keep their names.
    fn gets_prefix(&self, topic: &str) -> bool {
        !self.keeps_names || self.is_heartbeats(topic)
    }

    fn is_heartbeats(&self, topic: &str) -> bool {
        topic.rsplit(self.separator.as_str()).next() == Some("heartbeats")
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::mirror::keys::OF_SOURCE;

    #[test]
    fn internal_topics_and_those_from_the_target_are_not_copied() {
        let config = [("source.cluster.alias", "east"), ("source.cluster.bootstrap.servers", "localhost:1")];
        let config = config.map(|(key, value)| (key.into(), value.into())).into();
        let naming = Naming::read(&Settings::read(OF_SOURCE, &config).unwrap()).unwrap();
        let topics = [
            "orders",
            "target",
            "target.orders",
            "west.target.orders",
            "__consumer_offsets",
            "a.replica",
            "west.checkpoints.internal",
        ];
        let copied = topics.iter().filter(|topic| naming.is_copied(topic).unwrap());
        assert_eq!(Vec::from_iter(copied.map(|topic| naming.copy_of(topic))), ["east.orders", "east.target"]);
    }
}
