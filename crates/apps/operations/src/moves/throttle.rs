//! The settings that limit the speed of moves (KIP-73): rates of brokers, and lists of replicas in topics.

use std::collections::{BTreeMap, BTreeSet};

use balance::{
    BROKER_RATES, Move, THROTTLED_REPLICAS, extended_throttle_list, split_throttle_list, throttled_replicas,
};
use client::ClientError;
use client::admin::{Admin, ConfigChange, ConfigOperation, ConfigResource, Effect, ResourceType};
use terminal::output::{Value, words};
use types::{ErrorCode, NodeId};

use super::look::Look;
use crate::arguments::value;
use crate::rights;

/// Bytes a second; `None`: as fast as possible.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Rate(pub(crate) Option<u64>);

impl Rate {
    pub(crate) const DEFAULT: Self = Self(Some(50 << 20));

    pub(super) fn parse(text: &str) -> Result<Self, String> {
        let amount = text.strip_suffix("/s").unwrap_or(text);
        match amount
            .parse()
            .ok()
            .or_else(|| value::bytes(amount))
            .filter(|bytes| (1..1 << 62).contains(bytes))
        {
            None if text != "off" => Err("expected bytes a second, such as 200MB, or off".to_owned()),
            bytes => Ok(Self(bytes)),
        }
    }

    /// The rate as a field of a report.
    pub fn value(self) -> Value {
        let in_words = self.0.map_or("off".to_owned(), |rate| format!("{}/s", words::bytes(rate)));
        Value::from(self.0.map(|rate| rate as i64)).in_words(in_words)
    }

    /// How long so many bytes take.
    pub(crate) fn time_ms(self, bytes: u64) -> Option<i64> {
        self.0.map(|rate| (bytes as f64 / rate as f64 * 1000.0) as i64)
    }
}

/// Gives the brokers that answer this rate, and throttles the replicas of these moves. The replicas that a topic already lists stay.
pub async fn set(admin: &Admin, look: &Look, moves: &[Move], rate: Rate) -> Result<(), ClientError> {
    let mut changes = rates(look, rate);
    let mut lists = throttled_replicas(moves);
    lists.retain(|_, _| rate.0.is_some());
    let topics: Vec<String> = lists.keys().map(ToString::to_string).collect();
    for (at, key) in THROTTLED_REPLICAS.into_iter().enumerate().filter(|_| !topics.is_empty()) {
        let before = admin.topic_config_values(&topics, key).await?;
        for (topic, values) in &lists {
            let before = before.get(&**topic).map_or("", String::as_str);
            let after = extended_throttle_list(before, &values[at]);
            let operation = match split_throttle_list(&after) {
                // Appending keeps the entries that another command adds at the same time.
                (_, of_moves) if !of_moves.is_empty() => ConfigOperation::Append(of_moves),
                _ if after == before => continue,
                _ => ConfigOperation::Set(after),
            };
            changes
                .entry(of_topic(topic))
                .or_default()
                .push(ConfigChange { name: key.to_owned(), operation });
        }
    }
    alter(admin, &changes).await
}

/// Removes the entries of moves from the lists of the topics that no longer move, and the rates of the brokers if nothing moves at all.
pub async fn clear(admin: &Admin, look: &Look) -> Result<(), ClientError> {
    let is_still = look.reassignments.is_empty() && !look.logs().any(|(.., log)| log.is_future);
    let mut changes = if is_still { rates(look, Rate(None)) } else { BTreeMap::new() };
    let moving: BTreeSet<&str> = look.reassignments.keys().map(|it| &*it.topic).collect();
    let topics = admin.list_topics().await?.into_iter().map(|topic| topic.name);
    let topics: Vec<String> = topics.filter(|name| !moving.contains(name.as_str())).collect();
    for key in THROTTLED_REPLICAS.into_iter().filter(|_| !topics.is_empty()) {
        let lists = admin.topic_config_values(&topics, key).await?;
        for (topic, list) in &lists {
            let operation = match split_throttle_list(list) {
                (_, of_moves) if of_moves.is_empty() => continue,
                (own, _) if own.is_empty() => ConfigOperation::Delete,
                (_, of_moves) => ConfigOperation::Subtract(of_moves),
            };
            let removal = ConfigChange { name: key.to_owned(), operation };
            changes.entry(of_topic(topic)).or_default().push(removal);
        }
    }
    alter(admin, &changes).await
}

/// For a dry run: fails if this user may not remove the entries of these moves from the lists of their topics.
pub(super) async fn check_right_to_clear(admin: &Admin, moves: &[Move]) -> Result<(), ClientError> {
    let topics = Vec::from_iter(throttled_replicas(moves).keys().map(ToString::to_string));
    for (topic, denial) in rights::denied_topics(admin, &topics, rights::ALTER_CONFIGS).await {
        for key in THROTTLED_REPLICAS {
            let lists = admin.topic_config_values(std::slice::from_ref(&topic), key).await?;
            if lists.values().any(|list| !split_throttle_list(list).1.is_empty()) {
                return Err(denial);
            }
        }
    }
    Ok(())
}

/// The rate with this key that each of these brokers works by.
pub(crate) async fn of_brokers(
    admin: &Admin,
    brokers: &BTreeSet<NodeId>,
    key: &str,
) -> Result<BTreeMap<NodeId, Rate>, ClientError> {
    let resources: Vec<_> = brokers.iter().map(|node| of_broker(*node)).collect();
    let described = admin.describe_configs(&resources).await?;
    let rate = |node: NodeId| {
        let entry = described.get(&of_broker(node))?.as_ref().ok()?.iter().find(|entry| entry.name == key)?;
        Rate::parse(entry.value.as_deref()?).ok()
    };
    Ok(brokers.iter().map(|node| (*node, rate(*node).unwrap_or(Rate(None)))).collect())
}

fn rates(look: &Look, rate: Rate) -> BTreeMap<ConfigResource, Vec<ConfigChange>> {
    let operation = rate.0.map_or(ConfigOperation::Delete, |rate| ConfigOperation::Set(rate.to_string()));
    let changes = BROKER_RATES.map(|key| ConfigChange { name: key.to_owned(), operation: operation.clone() });
    look.reports.keys().map(|node| (of_broker(*node), changes.to_vec())).collect()
}

/// Topics that were deleted in the meantime need no change.
pub(super) async fn alter(
    admin: &Admin,
    changes: &BTreeMap<ConfigResource, Vec<ConfigChange>>,
) -> Result<(), ClientError> {
    let outcomes = admin.incremental_alter_configs(changes, Effect::Apply).await?.into_values();
    let mut errors = outcomes.filter_map(Result::err);
    errors.find(|error| error.code() != Some(ErrorCode::UnknownTopicOrPartition)).map_or(Ok(()), Err)
}

pub(super) fn of_broker(node: NodeId) -> ConfigResource {
    ConfigResource::new(ResourceType::Broker, node.to_string())
}

fn of_topic(name: &str) -> ConfigResource {
    ConfigResource::new(ResourceType::Topic, name)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rates_are_read_as_typed() {
        let parsed = ["200MB", "1KiB/s", "77", "off"].map(|text| Rate::parse(text).map(|rate| rate.0));
        assert_eq!(parsed, [Ok(Some(200_000_000)), Ok(Some(1024)), Ok(Some(77)), Ok(None)]);
        assert!(
            ["0", "-1", "fast", "", "9223372036854775807"].into_iter().all(|text| Rate::parse(text).is_err())
        );
    }
}
