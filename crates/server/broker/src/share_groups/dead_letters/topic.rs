//! Checks whether a share group's dead-letter topic is usable. Creates the default topic, and a named one if automatic creation is enabled.

use config::{GroupConfig, TopicConfig};
use metadata::{ConfigResource, ConfigResourceType, MetadataImage, refusals};
use protocol::messages::create_topics_request::CreatableTopicConfig;
use types::{ErrorCode, PartitionIndex, TopicIdPartition};

use crate::AutomaticTopicSettings;
use crate::leaders::WriteFailure;
use crate::share_groups::ShareGroups;

/// The topic setting that allows share groups to write dead letters to the topic.
const ENABLE: &str = "errors.deadletterqueue.group.enable";

/// The group setting that adds the key and value of a record to its letter.
const COPY: &str = "errors.deadletterqueue.copy.record.enable";

/// A lower bound for the size of an uncompressed batch with one dead letter. The batch header and the fixed texts in the letter's headers
/// already exceed this size.
const BATCH_BYTES_MIN: i32 = 200;

impl ShareGroups {
    /// The partition that receives the dead letters of a source partition, and the size limit of a batch in that partition. Creates a
    /// missing dead-letter topic if the settings allow automatic creation.
    pub(super) async fn destination(
        &self,
        group_id: &str,
        config: &GroupConfig,
        source: PartitionIndex,
    ) -> Result<(TopicIdPartition, usize), WriteFailure> {
        let name = &config.dead_letter_topic(group_id);
        let metadata = self.parts.leaders.partitions.metadata();
        if self.why_topic_is_unusable(name, config, &metadata.image()).is_none()
            && metadata.image().topics.by_name(name).is_none()
        {
            self.create(name).await?;
        }
        let image = metadata.image();
        if let Some(reason) = self.why_topic_is_unusable(name, config, &image) {
            return Err(WriteFailure::Refused(format!("errors.deadletterqueue.topic.name={name}: {reason}")));
        }
        let topic = image.topics.by_name(name).ok_or("the new topic is not known here yet")?;
        let bytes_max = batch_bytes_max(&self.parts.config.topic(&image, name));
        let partition = PartitionIndex(source.0 % i32::try_from(topic.partitions.len().max(1))?);
        Ok((TopicIdPartition { topic_id: topic.id, partition }, bytes_max.unsigned_abs() as usize))
    }

    /// Whether the settings of `topic` allow share groups to write dead letters to that topic. A default topic needs no setting.
    pub(crate) fn takes_letters(image: &MetadataImage, topic: &str) -> bool {
        image.configs.of(&ConfigResource::topic(topic)).get(ENABLE).map_or_else(
            || config::is_default_dead_letter_topic(topic),
            |value| value.trim().eq_ignore_ascii_case("true"),
        )
    }

    /// Whether letters contain a copy of their record, and so outlive its retention. Unless the group says so, those in the default topic
    /// do, as long as that topic has no reader who may not read `source`.
    pub(super) fn copies_records(&self, group_id: &str, config: &GroupConfig, source: &str) -> bool {
        let image = self.parts.leaders.partitions.metadata().image();
        let group = ConfigResource { resource_type: ConfigResourceType::Group, name: group_id.to_owned() };
        if config.errors_deadletterqueue_topic_name.is_some() || image.configs.of(&group).contains_key(COPY) {
            return config.errors_deadletterqueue_copy_record_enable;
        }
        let is_open = self.parts.config.properties().get("allow.everyone.if.no.acl.found");
        let is_open = is_open.is_some_and(|it| it.trim().eq_ignore_ascii_case("true"));
        let topic = config.dead_letter_topic(group_id);
        let is_safe = image.acls.keeps_readers(source, &topic, is_open);
        if !is_safe {
            tracing::warn!(
                group_id,
                topic,
                source,
                "dead letters get no copies, because their topic has readers who may not read the source; correct the ACLs, or set {COPY}"
            );
        }
        is_safe
    }

    /// Why the settings prevent the dead letters of a group that should have them.
    pub(crate) fn why_no_letters(&self, group_id: &str, config: &GroupConfig) -> Option<&'static str> {
        let image = self.parts.leaders.partitions.metadata().image();
        self.why_topic_is_unusable(&config.dead_letter_topic(group_id), config, &image)
            .filter(|_| config.has_dead_letters())
    }

    /// Why a group's dead-letter topic cannot be used. The text omits the topic name, because the client may not be allowed to see the
    /// topic.
    fn why_topic_is_unusable(
        &self,
        name: &str,
        config: &GroupConfig,
        image: &MetadataImage,
    ) -> Option<&'static str> {
        let is_named = config.errors_deadletterqueue_topic_name.is_some();
        if is_named && !name.starts_with(&config.errors_deadletterqueue_topic_name_prefix) {
            Some("that name does not begin with errors.deadletterqueue.topic.name.prefix")
        } else if image.topics.by_name(name).is_none() {
            (is_named && !config.errors_deadletterqueue_auto_create_topics_enable)
                .then_some("that topic does not exist")
        } else if !Self::takes_letters(image, name) {
            Some("that topic does not have errors.deadletterqueue.group.enable=true")
        } else {
            let topic = self.parts.config.topic(image, name);
            if topic.cleanup_policy.compact && !config.errors_deadletterqueue_copy_record_enable {
                Some("that topic is compacted, and letters without a copy of the record have no key")
            } else {
                (batch_bytes_max(&topic) < BATCH_BYTES_MIN)
                    .then_some("that topic's max.message.bytes is too small for a letter")
            }
        }
    }

    async fn create(&self, name: &str) -> Result<(), WriteFailure> {
        let partitions = config::is_default_dead_letter_topic(name).then_some(1);
        let settings = AutomaticTopicSettings { is_enabled: true, partitions, replication_factor: None };
        let mut topic = settings.topic(name.to_owned());
        topic.configs.extend([(ENABLE, "true"), ("message.timestamp.type", "CreateTime")].map(
            |(name, value)| CreatableTopicConfig {
                name: name.to_owned(),
                value: Some(value.to_owned()),
                ..Default::default()
            },
        ));
        let refused =
            self.parts.creation.create(vec![topic], None).await?.into_iter().find_map(|(_, refused)| refused);
        match (self.parts.leaders.partitions.metadata().image().topics.by_name(name), refused) {
            (Some(_), _) => Ok(()),
            (None, Some((code, message))) => Err(creation_failure(name, code, &message.unwrap_or_default())),
            (None, None) => Err("the new topic is not known here yet".into()),
        }
    }
}

/// Decides whether a creation that the controller has rejected needs an operator.
///
/// INVALID_REPLICATION_FACTOR has two causes, and only the error message tells them apart. If all brokers are fenced, the failure is
/// temporary. If too few brokers are registered, the failure is permanent, because stopped brokers already count as registered.
fn creation_failure(name: &str, code: ErrorCode, message: &str) -> WriteFailure {
    let reason = format!("the topic {name} is not created: {code} {message}");
    if code == ErrorCode::InvalidReplicationFactor && refusals::means_too_few_brokers(message) {
        return WriteFailure::Refused(reason);
    }
    WriteFailure::of_code(code, reason)
}

/// The size of the largest uncompressed batch that a topic takes.
fn batch_bytes_max(topic: &TopicConfig) -> i32 {
    topic.max_message_bytes.min(topic.segment_bytes)
}
