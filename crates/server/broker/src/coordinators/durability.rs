//! Whether coordinators flush what they acknowledge.
//!
//! A topic with `flush.messages=1` keeps its records after a power failure. Committed offsets and decided transactions for this
//! topic must survive as well. Both are in internal topics, whose logs also contain the state of other topics. Therefore, if one
//! topic has this setting, every log of a coordinator is flushed before replies are sent; replies that wait at the same time
//! share a flush (see `effects`).
//!
//! A node with `log.flush.interval.messages=1` needs nothing of this: its internal topics inherit the setting. An internal
//! topic that sets `flush.messages` itself keeps its own value.

use config::TopicConfig;
use metadata::{ConfigResource, ConfigResourceType, MetadataImage};

use super::groups::OFFSETS_TOPIC;
use super::share::SHARE_STATE_TOPIC;
use super::transactions::TRANSACTIONS_TOPIC;

const FLUSH_MESSAGES: &str = "flush.messages";

/// The topics that coordinators keep their state in.
pub(crate) const COORDINATOR_TOPICS: [&str; 3] = [OFFSETS_TOPIC, TRANSACTIONS_TOPIC, SHARE_STATE_TOPIC];

/// Whether any topic has every append flushed before it is acknowledged.
pub(crate) fn is_asked_for(image: &MetadataImage) -> bool {
    image.configs.iter().any(|(resource, _)| asks(image, resource))
}

/// Whether [`is_asked_for`] may have changed since `before`; `changed` are the resources with changed settings.
pub(crate) fn may_have_changed(
    before: &MetadataImage,
    image: &MetadataImage,
    changed: &[&ConfigResource],
) -> bool {
    changed.iter().any(|resource| asks(before, resource) != asks(image, resource))
}

/// The settings of a coordinator's topic if [`is_asked_for`] is true; `None` if they are the same.
pub(crate) fn flushed(image: &MetadataImage, topic: &str, config: &TopicConfig) -> Option<TopicConfig> {
    let sets_it_itself = image.configs.of(&ConfigResource::topic(topic)).contains_key(FLUSH_MESSAGES);
    let is_flushed = sets_it_itself || config.flush_messages == 1;
    (!is_flushed).then(|| TopicConfig { flush_messages: 1, ..config.clone() })
}

fn asks(image: &MetadataImage, resource: &ConfigResource) -> bool {
    resource.resource_type == ConfigResourceType::Topic
        && !COORDINATOR_TOPICS.contains(&&*resource.name)
        && image.configs.of(resource).get(FLUSH_MESSAGES).is_some_and(|value| value.trim().parse() == Ok(1))
}
