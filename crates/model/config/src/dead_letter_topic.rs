//! The topic that receives the dead letters of a share group.

use crate::GroupConfig;

const PREFIX: &str = "dlq.share.";

/// Leaves room for the prefix, a hash, and the suffix of the topic that `send-back` creates.
const GROUP_LENGTH_MAX: usize = 200;

/// The dead-letter topic of a group that does not set `errors.deadletterqueue.topic.name`. Each group has its own, so that ACLs can
/// separate them. A group id that is not a valid topic name is sanitized, and gets a hash. So does one with a dot, because topic names
/// must differ in more than dots and underscores.
pub fn default_dead_letter_topic(group_id: &str) -> String {
    let legal = |it: char| if it.is_ascii_alphanumeric() || "._-".contains(it) { it } else { '-' };
    let name: String = group_id.chars().take(GROUP_LENGTH_MAX).map(legal).collect();
    if name == group_id && !name.contains('.') {
        format!("{PREFIX}{name}")
    } else {
        format!("{PREFIX}{name}-{:08x}", types::murmur2(group_id.as_bytes()))
    }
}

/// Whether a topic has the name of a default dead-letter topic, and not that of its `send-back` receipts.
pub fn is_default_dead_letter_topic(topic: &str) -> bool {
    topic.starts_with(PREFIX) && !topic.ends_with(".sent-back")
}

impl GroupConfig {
    /// Whether failed records become dead letters. Only an explicitly empty topic name discards them, as Apache Kafka does by default.
    pub fn has_dead_letters(&self) -> bool {
        self.errors_deadletterqueue_topic_name.as_deref() != Some("")
    }

    /// The dead-letter topic of the group with these settings; empty for none.
    pub fn dead_letter_topic(&self, group_id: &str) -> String {
        self.errors_deadletterqueue_topic_name.clone().unwrap_or_else(|| default_dead_letter_topic(group_id))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_group_id_gives_a_valid_topic_name_of_its_own() {
        assert_eq!(default_dead_letter_topic("mail_v2"), "dlq.share.mail_v2");
        assert!(default_dead_letter_topic("mail.v2").starts_with("dlq.share.mail.v2-"));
        let [slash, space, long] = ["a/b", "a b", &"ä".repeat(999)].map(default_dead_letter_topic);
        assert!(slash.starts_with("dlq.share.a-b-") && slash != space);
        assert!(long.is_ascii() && long.len() + ".sent-back".len() < 250);
    }
}
