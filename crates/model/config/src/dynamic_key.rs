//! Which broker keys can be altered while the broker runs, and what that does here (KIP-226).
//!
//! The list is Kafka's. A key takes effect at once where this broker acts on it; it is kept and described, with a
//! warning, where there is nothing yet for it to act on; it is refused where keeping it would pretend something.

use crate::node_key::KeyType::Long;
use crate::node_key::Mark::Dynamic;
use crate::node_key::Valid::AtLeast;
use crate::node_key::{CORDONED_LOG_DIRS, Mark, NodeKey, Support, implemented};
use crate::topic_key::TopicKey;

/// What altering a key does.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DynamicEffect {
    /// It takes effect at once, or at the next use.
    AtOnce,
    /// It is kept and described; why nothing acts on it.
    Kept(&'static str),
    /// It is refused: what it asks for.
    Refused(&'static str),
}

/// A broker key that Kafka lets be altered while a broker runs.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct DynamicKey {
    /// Its name, type and values; of a listener's key the one without the listener.
    pub key: &'static NodeKey,
    /// It can be set for one broker only, not for all of them.
    pub is_per_broker: bool,
    /// What altering it does here.
    pub effect: DynamicEffect,
}

/// Keys that can be set while the broker runs and nowhere else.
#[rustfmt::skip]
pub(crate) const ONLY_DYNAMIC: &[NodeKey] = &[
    implemented("follower.replication.throttled.rate", Long, Some("9223372036854775807"), AtLeast(0)).with(&[Dynamic]),
    implemented("leader.replication.throttled.rate", Long, Some("9223372036854775807"), AtLeast(0)).with(&[Dynamic]),
    implemented("replica.alter.log.dirs.io.max.bytes.per.second", Long, Some("9223372036854775807"), AtLeast(0)).with(&[Dynamic]),
];

impl DynamicKey {
    /// The key of this name, perhaps of one listener (`listener.name.<listener>.<key>`); `None` where a change takes
    /// another start, or there is no such key.
    pub fn find(name: &str) -> Option<Self> {
        let of_listener = NodeKey::of_listener(name).map(|(_, base)| base);
        let base = of_listener.unwrap_or(name);
        let key = NodeKey::of_broker(base).filter(|key| key.name == base)?;
        let is_inherited = is_inherited_by_topics(base);
        let is_per_broker = key.has(Mark::PerBroker);
        if !is_per_broker && !is_inherited && !key.has(Mark::Dynamic) {
            return None;
        }
        let is_of_others = of_listener.is_some() && !key.has(Mark::PerListener);
        Some(Self {
            key,
            is_per_broker: is_per_broker || is_of_others,
            effect: match key.support {
                _ if is_of_others && key.has(Mark::Renewed) => DynamicEffect::AtOnce,
                _ if is_of_others => DynamicEffect::Refused("a change of a listener while the broker runs"),
                Support::NoEffect(reason) => DynamicEffect::Kept(reason),
                Support::Refused(what) => DynamicEffect::Refused(what),
                Support::Only(_) => DynamicEffect::Refused("a change of classes while the broker runs"),
                Support::NotYet(part) => DynamicEffect::Kept(part),
                Support::Implemented if !is_per_broker || base == CORDONED_LOG_DIRS => DynamicEffect::AtOnce,
                Support::Implemented if base.starts_with("sasl.kerberos.") => {
                    DynamicEffect::Kept("it is read from the properties file, at the start")
                }
                Support::Implemented if key.is_of_security() => DynamicEffect::Refused(
                    "a change of the security of all listeners at once (certificates are set for each, with \
                     listener.name.NAME.KEY)",
                ),
                Support::Implemented => {
                    DynamicEffect::Refused("listeners that are added or removed while the broker runs")
                }
            },
        })
    }

    /// Whether it cannot be altered here.
    pub fn is_refused(&self) -> bool {
        matches!(self.effect, DynamicEffect::Refused(_))
    }
}

/// Broker keys that take effect through the topics that inherit them.
fn is_inherited_by_topics(name: &str) -> bool {
    TopicKey::all().iter().any(|key| key.broker_synonyms.first().is_some_and(|first| first.name == name))
}

/// Every key that can be altered while the broker runs, but for those of single listeners.
pub fn dynamic_keys() -> impl Iterator<Item = (&'static str, DynamicKey)> {
    let all = NodeKey::all().chain(ONLY_DYNAMIC);
    all.filter_map(|key| Some((key.name, DynamicKey::find(key.name)?)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_key_takes_effect_or_says_why_not() {
        let effect = |name| DynamicKey::find(name).map(|key| key.effect);
        assert_eq!(effect("log.retention.ms"), Some(DynamicEffect::AtOnce));
        assert_eq!(effect("listener.name.plaintext.max.connections"), Some(DynamicEffect::AtOnce));
        assert!(matches!(effect("num.io.threads"), Some(DynamicEffect::Kept(_))));
        assert_eq!(effect("leader.replication.throttled.rate"), Some(DynamicEffect::AtOnce));
        assert!(matches!(effect("listeners"), Some(DynamicEffect::Refused(_))));
        assert!(matches!(effect("ssl.keystore.location"), Some(DynamicEffect::Refused(_))));
        assert_eq!(effect("listener.name.outside.ssl.keystore.location"), Some(DynamicEffect::AtOnce));
        assert!(matches!(effect("listener.name.outside.ssl.client.auth"), Some(DynamicEffect::Refused(_))));
        assert!(matches!(effect("sasl.kerberos.service.name"), Some(DynamicEffect::Kept(_))));
        assert_eq!(effect("log.retention.hours"), None);
        assert_eq!(effect("node.id"), None);
        assert_eq!(effect("no.such.key"), None);
    }

    /// A key that this node works by and that Kafka changes while it runs must be read where it counts, or be told.
    #[test]
    fn every_implemented_dynamic_key_takes_effect_but_for_listeners() {
        let not_at_once = dynamic_keys().filter(|(_, key)| {
            let is_told = key.effect == DynamicEffect::AtOnce || key.key.is_of_security();
            key.key.support == Support::Implemented && !is_told
        });
        let names: Vec<_> = not_at_once.map(|(name, _)| name).collect();
        assert_eq!(names, ["listener.security.protocol.map", "listeners"]);
    }
}
