//! The topics to which a group of consumers subscribes, for OffsetDelete and the expiry of offsets.

use std::collections::BTreeSet;

use bytes::Bytes;
use protocol::Reader;
use protocol::records::consumer_protocol_subscription::ConsumerProtocolSubscription;
use types::TopicName;

use super::ClassicGroup;

/// The protocol type of consumers, whose metadata can be decoded.
const CONSUMER: &str = "consumer";

impl ClassicGroup {
    /// Whether its members are consumers.
    pub fn uses_consumer_protocol(&self) -> bool {
        self.protocol_type.as_deref() == Some(CONSUMER)
    }

    /// Whether a member subscribes to the topic; to be safe, also true if a subscription cannot be decoded.
    pub fn is_subscribed_to(&self, topic: &str) -> bool {
        match &self.subscribed_topics {
            Some(topics) => topics.contains(topic),
            None => self.uses_consumer_protocol(),
        }
    }

    /// The topics of all members, if they are consumers with the standard format of subscriptions.
    pub(super) fn read_subscriptions(&self) -> Option<BTreeSet<TopicName>> {
        if !self.uses_consumer_protocol() {
            return None;
        }
        if self.members.is_empty() {
            return Some(BTreeSet::new());
        }
        let protocol_name = self.protocol_name.as_deref()?;
        let mut topics = BTreeSet::<TopicName>::new();
        for member in self.members() {
            for topic in read_topics(member.metadata(protocol_name))? {
                if !topics.contains(topic.as_str()) {
                    topics.insert(topic.into());
                }
            }
        }
        Some(topics)
    }
}

/// Topics are the first field of every version, so version 0 decodes them all.
fn read_topics(metadata: Bytes) -> Option<Vec<String>> {
    let mut reader = Reader::new(metadata);
    let _version = reader.i16().ok()?;
    ConsumerProtocolSubscription::decode(&mut reader, 0).ok().map(|subscription| subscription.topics)
}
