//! The properties and annotations with which applications instruct Artemis. Each one works or is rejected.

use super::Message;
use crate::address::Kind;
use crate::error::{Condition, Error};

/// The prefixes of Artemis properties that work, or that only describe a message which was forwarded from there.
const ACCEPTED: [&str; 7] = [
    "_AMQ_SCHED_DELIVERY",
    "_AMQ_ORIG_",
    "_AMQ_ACTUAL_EXPIRY",
    "_AMQ_CONTENT_TYPE",
    "_AMQ_INGRESS_TIMESTAMP",
    "_AMQ_ROUTING_TYPE",
    "_AMQ_VALIDATED_USER",
];

impl Message {
    /// Rejects a new message that asks for a feature which the server does not have. Stored messages are not checked.
    pub(crate) fn check_properties(&self) -> Result<(), Error> {
        for (name, _) in self.application_properties() {
            let remedy = match name {
                "_AMQ_DUPL_ID" => "it does not detect duplicates, so make the consumer idempotent",
                "_AMQ_LVQ_NAME" => "it has no last-value queues",
                "_AMQ_GROUP_ID" | "_AMQ_GROUP_SEQUENCE" => "use JMSXGroupID and JMSXGroupSeq",
                _ if name.starts_with("_AMQ_") && !ACCEPTED.iter().any(|it| name.starts_with(it)) => {
                    "remove it from the message"
                }
                _ => continue,
            };
            let text = format!("this server does not support the property {name}: {remedy}");
            return Err(Condition::NotImplemented.because(text));
        }
        Ok(())
    }

    /// The kind of destination in the annotation for multicast and anycast.
    pub(crate) fn routing_type(&self) -> Option<Kind> {
        match self.annotations().find(|(key, _)| *key == "x-opt-routing-type")?.1.integer()? {
            0 => Some(Kind::Topic),
            1 => Some(Kind::Queue),
            _ => None,
        }
    }
}
