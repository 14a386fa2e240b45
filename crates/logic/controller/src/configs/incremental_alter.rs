//! IncrementalAlterConfigs: settings set, removed, extended and shortened (KIP-339).
//!
//! Each resource succeeds or fails as a whole and independently. Topics, groups and subscriptions to clients' metrics
//! are checked against every key of theirs and the rules between keys, brokers in [`super::broker_settings`]. A change
//! of `min.insync.replicas` also removes the eligible leader replicas, which depend on the old value (KIP-966).

use std::collections::{BTreeMap, BTreeSet};

use config::{ClientMetricsKey, ConfigChange, ConfigOperation, GroupKey, NodeKey, TopicKey, TopicOverrides};
use metadata::{ConfigResource, ConfigResourceType, MetadataRecord, PartitionImage, TopicImage};
use protocol::records::clear_elr_record::ClearElrRecord;
use protocol::records::config_record::ConfigRecord;
use protocol::records::partition_change_record::PartitionChangeRecord;
use types::NodeId;

use crate::batch_records::BatchRecords;
use crate::topics::name_rules::check_name;
use crate::{Controller, ControllerError, Decision};

pub(super) const MIN_INSYNC_REPLICAS: &str = "min.insync.replicas";

/// Longest value in bytes; longer ones cannot be written to the log.
const VALUE_LENGTH_MAX: usize = 32_767;

/// The changes of one resource.
#[derive(Clone, Debug, PartialEq, Eq)]
#[allow(missing_docs, reason = "the names say it")]
pub struct ResourceChanges {
    pub resource: ConfigResource,
    pub changes: Vec<ConfigChange>,
}

/// Whether each resource was changed, in the order in which they were given.
pub type AlterOutcome = Vec<(ConfigResource, Result<(), ControllerError>)>;

impl Controller {
    /// Changes settings, or only validates the changes.
    ///
    /// # Errors
    /// [`ControllerError::TooManyRecords`] refuses the request as a whole.
    pub fn decide_incremental_alter_configs(
        &self,
        resources: &[ResourceChanges],
        validate_only: bool,
    ) -> Result<Decision<AlterOutcome>, ControllerError> {
        self.decide_each(
            resources,
            validate_only,
            |it| &it.resource,
            |it| self.alter(&it.resource, &it.changes),
        )
    }

    /// Decides on each resource independently; repeated ones are refused.
    pub(super) fn decide_each<T>(
        &self,
        asked: &[T],
        validate_only: bool,
        resource_of: impl Fn(&T) -> &ConfigResource,
        alter: impl Fn(&T) -> Result<Vec<ConfigRecord>, ControllerError>,
    ) -> Result<Decision<AlterOutcome>, ControllerError> {
        let mut counts: BTreeMap<&ConfigResource, usize> = BTreeMap::new();
        asked.iter().for_each(|it| *counts.entry(resource_of(it)).or_default() += 1);
        let mut records = BatchRecords::default();
        let mut minimums = Vec::new();
        let mut outcomes = AlterOutcome::with_capacity(asked.len());
        for it in asked {
            let result = match counts[resource_of(it)] {
                1 => alter(it),
                _ => Err(invalid_request("the request has this resource more than once")),
            };
            let result = match result {
                Ok(altered) => {
                    minimums.extend(altered.iter().filter(|it| it.name == MIN_INSYNC_REPLICAS).cloned());
                    let new_epoch = self.epoch_of_switch(&altered);
                    records.add(altered.into_iter().map(MetadataRecord::from).chain(new_epoch))?;
                    Ok(())
                }
                Err(error) => Err(error),
            };
            outcomes.push((resource_of(it).clone(), result));
        }
        records.add(self.forgotten_eligible(&minimums))?;
        Ok(match validate_only {
            true => Decision::unchanged(outcomes),
            false => Decision::atomic(records.into_vec(), outcomes),
        })
    }

    /// The records that remove eligible leader replicas because these settings change `min.insync.replicas`. Partitions without a
    /// leader keep theirs: nothing is written to them, and nobody else may lead them.
    pub(crate) fn forgotten_eligible(&self, altered: &[ConfigRecord]) -> Vec<MetadataRecord> {
        if !self.image().features.has_eligible_leader_replicas() {
            return Vec::new();
        }
        let cleared: Vec<ClearElrRecord> = altered.iter().filter_map(forgets_eligible).collect();
        let topics = &self.image().topics;
        let names = BTreeSet::from_iter(cleared.iter().map(|record| record.topic_name.as_str()));
        // The empty name means all topics.
        let kept: Vec<MetadataRecord> = if names.contains("") {
            topics.iter().flat_map(|topic| kept_eligible(topic)).collect()
        } else {
            names
                .iter()
                .filter_map(|name| topics.by_name(name))
                .flat_map(|topic| kept_eligible(topic))
                .collect()
        };
        cleared.into_iter().map(MetadataRecord::from).chain(kept).collect()
    }

    pub(super) fn alter(
        &self,
        resource: &ConfigResource,
        changes: &[ConfigChange],
    ) -> Result<Vec<ConfigRecord>, ControllerError> {
        check_changes(changes)?;
        self.check_resource_name(resource)?;
        let before = self.image().configs.of(resource);
        let mut after = before.clone();
        let mut records = Vec::with_capacity(changes.len());
        for change in changes {
            let old = before.get(&change.name);
            let new = changed_value(resource, change, old.map(String::as_str))?;
            // Brokers reload files in a value, even if the value is the same (KAFKA-14136).
            if old != new.as_ref() || resource.resource_type == ConfigResourceType::Broker {
                records.push(record(resource, &change.name, new.clone()));
            }
            match new {
                Some(value) => after.insert(change.name.clone(), value),
                None => after.remove(&change.name),
            };
        }
        check_value_sizes(&after)?;
        // What another version has set counts for nothing here, and stops no change (KAFKA-19851).
        after.retain(|name, value| before.get(name) != Some(value) || is_taken(resource, name, value));
        match resource.resource_type {
            ConfigResourceType::Topic if self.is_kept_for_restore(&resource.name, changes) => {
                return Err(invalid_request("the topic is being restored; `milena restore` completes it"));
            }
            ConfigResourceType::Topic => {
                self.check_mirror_settings(&resource.name, &records)?;
                self.check_topic_settings(&resource.name, &after, before)?;
                let resolved = |settings| self.topic_layers().resolve(settings);
                self.check_retention(&resource.name, Some(&|| resolved(before)), &|| resolved(&after))?;
            }
            ConfigResourceType::Group => self.group_layers().validate_group(&after)?,
            ConfigResourceType::ClientMetrics => ClientMetricsKey::validate(&after)?,
            _ => self.check_broker_settings(resource, changes, &after)?,
        }
        self.check_exists(resource)?;
        Ok(records)
    }

    pub(crate) fn check_topic_settings(
        &self,
        name: &str,
        after: &TopicOverrides,
        before: &TopicOverrides,
    ) -> Result<(), ControllerError> {
        self.topic_layers().validate_change(name, after, before)?;
        self.check_schema_validation(after, before)?;
        self.check_storage_mode(name, after, before)?;
        match self.image().topics.by_name(name) {
            Some(topic) if self.is_tiered(name, after) && !self.is_tiered(name, before) => {
                self.check_remote_storage(&mut topic.partitions.values().map(AsRef::as_ref))
            }
            _ => Ok(()),
        }
    }

    fn check_resource_name(&self, resource: &ConfigResource) -> Result<(), ControllerError> {
        match resource.resource_type {
            ConfigResourceType::Topic if resource.name.is_empty() => {
                Err(invalid_request("topics have no common settings: name one"))
            }
            ConfigResourceType::Topic => check_name(&resource.name),
            ConfigResourceType::Broker if resource.name.is_empty() => Ok(()),
            ConfigResourceType::Broker => broker_id(&resource.name).map(|_| ()),
            ConfigResourceType::BrokerLogger => {
                Err(invalid_request("loggers belong to their broker, not to the metadata"))
            }
            ConfigResourceType::Group if resource.name.is_empty() => {
                Err(invalid_request("groups have no common settings: name one"))
            }
            ConfigResourceType::ClientMetrics if resource.name.is_empty() => {
                Err(invalid_request("a subscription to clients' metrics needs a name"))
            }
            ConfigResourceType::Group | ConfigResourceType::ClientMetrics => Ok(()),
            ConfigResourceType::Other(id) => Err(invalid_request(format!("unknown resource type {id}"))),
        }
    }

    fn check_exists(&self, resource: &ConfigResource) -> Result<(), ControllerError> {
        match resource.resource_type {
            ConfigResourceType::Topic => match self.image().topics.by_name(&resource.name) {
                Some(_) => Ok(()),
                None => Err(ControllerError::UnknownTopic),
            },
            // A group may have settings before it has members, and a subscription is its settings.
            ConfigResourceType::Group | ConfigResourceType::ClientMetrics => Ok(()),
            _ if resource.name.is_empty() => Ok(()),
            _ => {
                let id = broker_id(&resource.name)?;
                let cluster = &self.image().cluster;
                match cluster.broker(id).is_some() || cluster.controller(id).is_some() {
                    true => Ok(()),
                    false => Err(ControllerError::UnknownBroker { id }),
                }
            }
        }
    }
}

/// Whether this version has such a setting, and accepts the value. Settings of brokers are left to [`config::BrokerLayers`].
fn is_taken(resource: &ConfigResource, name: &str, value: &str) -> bool {
    match resource.resource_type {
        ConfigResourceType::Topic => TopicKey::find(name).is_some_and(|key| key.canonical(value).is_ok()),
        ConfigResourceType::Group => GroupKey::find(name).is_some_and(|key| key.key.check(value).is_ok()),
        ConfigResourceType::ClientMetrics => ClientMetricsKey::find(name).is_some(),
        _ => true,
    }
}

fn check_changes(changes: &[ConfigChange]) -> Result<(), ControllerError> {
    let names: BTreeSet<_> = changes.iter().map(|change| &change.name).collect();
    if names.len() != changes.len() {
        return Err(invalid_request("a key is changed more than once"));
    }
    let is_null =
        |change: &&ConfigChange| change.operation != ConfigOperation::Delete && change.value.is_none();
    let null: Vec<_> = changes.iter().filter(is_null).map(|change| change.name.as_str()).collect();
    if !null.is_empty() {
        return Err(invalid_request(format!("no value is given for {}", null.join(", "))));
    }
    Ok(())
}

/// The value after a change; lists start from their default if they are not set.
fn changed_value(
    resource: &ConfigResource,
    change: &ConfigChange,
    old: Option<&str>,
) -> Result<Option<String>, ControllerError> {
    let value = change.value.as_deref().unwrap_or_default();
    let operation = change.operation;
    match operation {
        ConfigOperation::Set => return Ok(Some(value.to_owned())),
        ConfigOperation::Delete => return Ok(None),
        ConfigOperation::Append | ConfigOperation::Subtract => {}
    }
    let default = list_default(resource, &change.name).ok_or_else(|| ControllerError::InvalidConfig {
        reason: format!("{} needs a list, and {} is not one", operation.name(), change.name),
    })?;
    let old = old.unwrap_or(default);
    let mut entries: Vec<&str> = old.split(',').filter(|entry| !entry.is_empty()).collect();
    if operation == ConfigOperation::Append {
        let mut known: BTreeSet<&str> = entries.iter().copied().collect();
        entries.extend(value.split(',').filter(|entry| known.insert(entry)));
    } else {
        // An entry that exists twice is removed as often as it occurs in the request.
        let mut named = BTreeMap::<&str, usize>::new();
        value.split(',').for_each(|entry| *named.entry(entry).or_default() += 1);
        entries.retain(|entry| match named.get_mut(entry) {
            Some(left @ 1..) => {
                *left -= 1;
                false
            }
            _ => true,
        });
    }
    Ok(Some(entries.join(",")))
}

/// The default of a key that is a list; `None` for other keys.
fn list_default(resource: &ConfigResource, name: &str) -> Option<&'static str> {
    let key = match resource.resource_type {
        ConfigResourceType::Topic => &TopicKey::find(name)?.key,
        ConfigResourceType::Group => &GroupKey::find(name)?.key,
        // Two of their keys are lists, which Kafka only replaces as a whole.
        ConfigResourceType::ClientMetrics => return None,
        _ => NodeKey::of_broker(name)?,
    };
    (key.key_type == config::KeyType::List).then(|| key.default.unwrap_or_default())
}

/// Refuses values that are too long for the log.
pub(crate) fn check_value_sizes(settings: &BTreeMap<String, String>) -> Result<(), ControllerError> {
    let too_long = |value: &&String| value.len() > VALUE_LENGTH_MAX;
    if settings.values().any(|value| too_long(&value)) {
        let reason = format!("a value is longer than {VALUE_LENGTH_MAX} bytes");
        return Err(ControllerError::InvalidConfig { reason });
    }
    Ok(())
}

fn record(resource: &ConfigResource, name: &str, value: Option<String>) -> ConfigRecord {
    ConfigRecord {
        resource_type: resource.resource_type.id(),
        resource_name: resource.name.clone(),
        name: name.to_owned(),
        value,
        ..Default::default()
    }
}

/// The record that removes eligible leader replicas because this one changes `min.insync.replicas`.
fn forgets_eligible(record: &ConfigRecord) -> Option<ClearElrRecord> {
    if record.name != MIN_INSYNC_REPLICAS {
        return None;
    }
    let is_topic = record.resource_type == ConfigResourceType::Topic.id();
    let topic_name = if is_topic { record.resource_name.clone() } else { String::new() };
    Some(ClearElrRecord { topic_name, ..Default::default() })
}

/// The records that give partitions without a leader back who may lead them.
fn kept_eligible(topic: &TopicImage) -> impl Iterator<Item = MetadataRecord> {
    let has_some = |partition: &PartitionImage| {
        !partition.eligible_leader_replicas.is_empty() || !partition.last_known_eligible.is_empty()
    };
    let ids = |nodes: &[NodeId]| Some(nodes.iter().map(|node| node.0).collect());
    let without_leader = topic.partitions.iter().filter(|(_, it)| it.leader.is_none());
    without_leader.filter(move |(_, partition)| has_some(partition)).map(move |(index, partition)| {
        let record = PartitionChangeRecord {
            topic_id: topic.id,
            partition_id: index.0,
            eligible_leader_replicas: ids(&partition.eligible_leader_replicas),
            last_known_elr: ids(&partition.last_known_eligible),
            ..Default::default()
        };
        record.into()
    })
}

fn broker_id(name: &str) -> Result<NodeId, ControllerError> {
    match name.parse() {
        Ok(id) if id >= 0 => Ok(NodeId(id)),
        Ok(_) => Err(invalid_request("a broker's id is not negative")),
        Err(_) => Err(invalid_request(format!("{name:?} is not a broker id"))),
    }
}

pub(super) fn invalid_request(reason: impl Into<String>) -> ControllerError {
    ControllerError::InvalidRequest { reason: reason.into() }
}

#[cfg(test)]
mod tests {
    use types::ErrorCode;

    use super::*;
    use crate::fixture::{Cluster, code_of};

    fn change(name: &str, operation: ConfigOperation, value: Option<&str>) -> ConfigChange {
        ConfigChange { name: name.to_owned(), operation, value: value.map(str::to_owned) }
    }

    fn set(name: &str, value: &str) -> ConfigChange {
        change(name, ConfigOperation::Set, Some(value))
    }

    fn alter(cluster: &mut Cluster, resource: ConfigResource, changes: &[ConfigChange]) -> ErrorCode {
        let resources = [ResourceChanges { resource, changes: changes.to_vec() }];
        let decided = cluster
            .controller
            .decide_incremental_alter_configs(&resources, false)
            .expect("they are not too many");
        cluster.append(&decided.records);
        code_of(decided.response[0].1.clone())
    }

    fn check(resource: ConfigResource, changes: &[ConfigChange], expect: ErrorCode) {
        let mut cluster = Cluster::of(1);
        cluster.create("t", 1, 1);
        let end = cluster.next_offset;
        assert_eq!(alter(&mut cluster, resource, changes), expect, "{changes:?}");
        assert_eq!(cluster.next_offset == end, expect != ErrorCode::None, "what is refused writes nothing");
    }

    #[test]
    fn a_setting_is_set_and_removed() {
        let mut cluster = Cluster::of(1);
        cluster.create("t", 1, 1);
        let topic = ConfigResource::topic("t");
        assert_eq!(alter(&mut cluster, topic.clone(), &[set("segment.ms", "9")]), ErrorCode::None);
        assert_eq!(cluster.controller.image().configs.of(&topic)["segment.ms"], "9");
        let delete = [change("segment.ms", ConfigOperation::Delete, None)];
        assert_eq!(alter(&mut cluster, topic.clone(), &delete), ErrorCode::None);
        assert!(cluster.controller.image().configs.of(&topic).is_empty());
    }

    #[test]
    fn a_topic_setting_that_stays_the_same_writes_nothing() {
        let mut cluster = Cluster::of(1);
        cluster.create("t", 1, 1);
        alter(&mut cluster, ConfigResource::topic("t"), &[set("segment.ms", "9")]);
        let end = cluster.next_offset;
        alter(&mut cluster, ConfigResource::topic("t"), &[set("segment.ms", "9")]);
        assert_eq!(cluster.next_offset, end);
    }

    #[test]
    fn lists_are_extended_from_their_default_and_shortened() {
        let mut cluster = Cluster::of(1);
        cluster.create("t", 1, 1);
        let topic = ConfigResource::topic("t");
        let append = [change("cleanup.policy", ConfigOperation::Append, Some("compact"))];
        assert_eq!(alter(&mut cluster, topic.clone(), &append), ErrorCode::None);
        assert_eq!(cluster.controller.image().configs.of(&topic)["cleanup.policy"], "delete,compact");
        let subtract = [change("cleanup.policy", ConfigOperation::Subtract, Some("delete"))];
        assert_eq!(alter(&mut cluster, topic.clone(), &subtract), ErrorCode::None);
        assert_eq!(cluster.controller.image().configs.of(&topic)["cleanup.policy"], "compact");
    }

    #[test]
    fn a_list_loses_an_entry_as_often_as_it_is_named() {
        let check = |operation, old: &str, value: &str, expect: &str| {
            let change = change("cleanup.policy", operation, Some(value));
            let new = changed_value(&ConfigResource::topic("t"), &change, Some(old)).expect("it is a list");
            assert_eq!(new.as_deref(), Some(expect), "{old}, {change:?}");
        };
        check(ConfigOperation::Append, "a,b,a", "b,c,c,d", "a,b,a,c,d");
        check(ConfigOperation::Subtract, "a,b,a,c,a", "c,a,a,x", "b,a");
    }

    #[test]
    fn a_list_that_grows_by_masses_of_entries_holds_nobody_up() {
        let entries = (0..300_000).map(|entry| entry.to_string()).collect::<Vec<_>>().join(",");
        // If each entry is searched among all others, this takes minutes.
        let append = change("cleanup.policy", ConfigOperation::Append, Some(&entries));
        check(ConfigResource::topic("t"), &[append], ErrorCode::InvalidConfig);
    }

    #[test]
    fn bad_topic_settings_are_refused() {
        let topic = || ConfigResource::topic("t");
        let append = |name, value| change(name, ConfigOperation::Append, Some(value));
        check(topic(), &[set("segment.ms", "9")], ErrorCode::None);
        check(topic(), &[set("segment.ms", "0")], ErrorCode::InvalidConfig);
        check(topic(), &[set("no.such.key", "0")], ErrorCode::InvalidConfig);
        check(topic(), &[append("segment.ms", "0")], ErrorCode::InvalidConfig);
        check(topic(), &[append("cleanup.policy", "bogus")], ErrorCode::InvalidConfig);
        let lags = [set("min.compaction.lag.ms", "10"), set("max.compaction.lag.ms", "9")];
        check(topic(), &lags, ErrorCode::InvalidConfig);
        check(topic(), &[set("segment.ms", "9"), set("segment.ms", "8")], ErrorCode::InvalidRequest);
        check(topic(), &[change("segment.ms", ConfigOperation::Set, None)], ErrorCode::InvalidRequest);
        check(ConfigResource::topic("x"), &[set("segment.ms", "9")], ErrorCode::UnknownTopicOrPartition);
        check(ConfigResource::topic("a/b"), &[set("segment.ms", "9")], ErrorCode::InvalidTopicException);
        check(ConfigResource::topic(""), &[set("segment.ms", "9")], ErrorCode::InvalidRequest);
    }

    #[test]
    fn broker_settings_are_checked_as_the_broker_would() {
        let all = ConfigResource::broker_defaults;
        let one = || ConfigResource::broker(NodeId(1));
        let delete = |name| change(name, ConfigOperation::Delete, None);
        check(all(), &[set("log.retention.ms", "9")], ErrorCode::None);
        check(one(), &[set("log.retention.ms", "9")], ErrorCode::None);
        check(one(), &[set("max.connections", "9")], ErrorCode::None);
        check(one(), &[delete("no.such.key")], ErrorCode::None);
        check(all(), &[set("log.retention.ms", "x")], ErrorCode::InvalidRequest);
        check(all(), &[set("log.retention.ms", "0")], ErrorCode::InvalidRequest);
        check(all(), &[set("no.such.key", "x")], ErrorCode::InvalidConfig);
        check(all(), &[set("node.id", "9")], ErrorCode::InvalidRequest);
        check(all(), &[set("listeners", "PLAINTEXT://:9")], ErrorCode::InvalidRequest);
        let append = [change("max.connections", ConfigOperation::Append, Some("9"))];
        check(all(), &append, ErrorCode::InvalidConfig);
        check(all(), &[set("min.insync.replicas", "1")], ErrorCode::None);
        check(one(), &[set("min.insync.replicas", "1")], ErrorCode::InvalidConfig);
        check(all(), &[delete("min.insync.replicas")], ErrorCode::InvalidConfig);
        let stranger = ConfigResource::broker(NodeId(9));
        check(stranger, &[set("log.retention.ms", "9")], ErrorCode::BrokerIdNotRegistered);
    }

    #[test]
    fn what_the_metadata_held_before_stops_no_change() {
        let mut cluster = Cluster::of(1);
        let strange = record(&ConfigResource::broker_defaults(), "no.such.key", Some("x".to_owned()));
        cluster.append(&[strange.into()]);
        let changed = alter(&mut cluster, ConfigResource::broker_defaults(), &[set("log.retention.ms", "9")]);
        assert_eq!(changed, ErrorCode::None);
    }

    /// Kafka 4.0 has removed some settings of topics, and refuses some values that 3.x took.
    #[test]
    fn settings_of_another_version_stop_no_change_and_can_be_deleted() {
        let mut cluster = Cluster::of(1);
        cluster.create("t", 1, 1);
        let group = ConfigResource { resource_type: ConfigResourceType::Group, name: "g".to_owned() };
        for (resource, old, new) in [
            (ConfigResource::topic("t"), ("message.format.version", "2.8"), ("retention.ms", "9")),
            (ConfigResource::topic("t"), ("segment.bytes", "100000"), ("flush.ms", "9")),
            (group, ("no.such.key", "x"), ("consumer.session.timeout.ms", "50000")),
            (
                ConfigResource::broker_defaults(),
                ("log.message.format.version", "2.8"),
                ("log.retention.ms", "9"),
            ),
        ] {
            cluster.append(&[record(&resource, old.0, Some(old.1.to_owned())).into()]);
            assert_eq!(
                alter(&mut cluster, resource.clone(), &[set(new.0, new.1)]),
                ErrorCode::None,
                "{old:?}"
            );
            let delete = [change(old.0, ConfigOperation::Delete, None)];
            assert_eq!(alter(&mut cluster, resource.clone(), &delete), ErrorCode::None);
            let left = cluster.controller.image().configs.of(&resource);
            assert!(!left.contains_key(old.0) && left[new.0] == new.1, "{left:?}");
        }
        let again = [set("message.format.version", "2.8")];
        assert_eq!(alter(&mut cluster, ConfigResource::topic("t"), &again), ErrorCode::InvalidConfig);
    }

    #[test]
    fn group_settings_are_taken_before_the_group_has_members() {
        let group =
            |name: &str| ConfigResource { resource_type: ConfigResourceType::Group, name: name.to_owned() };
        check(group("g"), &[set("consumer.session.timeout.ms", "50000")], ErrorCode::None);
        check(group("g"), &[set("consumer.session.timeout.ms", "1")], ErrorCode::InvalidConfig);
        check(group("g"), &[set("no.such.key", "1")], ErrorCode::InvalidConfig);
        let append = [change("consumer.session.timeout.ms", ConfigOperation::Append, Some("1"))];
        check(group("g"), &append, ErrorCode::InvalidConfig);
        check(group(""), &[set("consumer.session.timeout.ms", "50000")], ErrorCode::InvalidRequest);
    }

    #[test]
    fn subscriptions_to_metrics_are_kept() {
        let named = |name: &str| ConfigResource {
            resource_type: ConfigResourceType::ClientMetrics,
            name: name.to_owned(),
        };
        let all = [set("interval.ms", "1000"), set("metrics", "*"), set("match", r"client_id=app-\d+")];
        check(named("m"), &all, ErrorCode::None);
        check(named("m"), &[set("interval.ms", "99")], ErrorCode::InvalidRequest);
        check(named("m"), &[set("interval.ms", "soon")], ErrorCode::InvalidConfig);
        check(named("m"), &[set("match", "colour=red")], ErrorCode::InvalidConfig);
        check(named("m"), &[set("retention.ms", "1000")], ErrorCode::InvalidRequest);
        let append = [change("metrics", ConfigOperation::Append, Some("a."))];
        check(named("m"), &append, ErrorCode::InvalidConfig);
        check(named(""), &all, ErrorCode::InvalidRequest);
    }

    #[test]
    fn a_new_minimum_forgets_who_was_eligible() {
        let mut cluster = Cluster::of(2);
        cluster.assign("t", &[&[1, 2]]);
        alter(&mut cluster, ConfigResource::topic("t"), &[set("min.insync.replicas", "2")]);
        cluster.fence(NodeId(2));
        assert_eq!(cluster.partition("t", 0).eligible_leader_replicas, [NodeId(2)]);
        alter(&mut cluster, ConfigResource::topic("t"), &[set("min.insync.replicas", "1")]);
        assert_eq!(cluster.partition("t", 0).eligible_leader_replicas, []);
    }

    #[test]
    fn a_new_minimum_leaves_partitions_without_a_leader_those_who_may_lead_them() {
        let mut cluster = Cluster::of(2);
        cluster.assign("t", &[&[1, 2]]);
        alter(&mut cluster, ConfigResource::topic("t"), &[set("min.insync.replicas", "2")]);
        cluster.fence(NodeId(2));
        cluster.fence(NodeId(1));
        for resource in [ConfigResource::topic("t"), ConfigResource::broker_defaults()] {
            alter(&mut cluster, resource, &[set("min.insync.replicas", "1")]);
            assert_eq!(cluster.partition("t", 0).eligible_leader_replicas, [NodeId(1), NodeId(2)]);
        }
        cluster.unfence(NodeId(2));
        let partition = cluster.partition("t", 0);
        assert_eq!((partition.leader, partition.isr), (Some(NodeId(2)), vec![NodeId(2)]));
        assert_eq!(partition.eligible_leader_replicas, [], "it writes without the other");
    }

    #[test]
    fn more_settings_than_a_batch_takes_are_refused_as_a_whole() {
        let cluster = Cluster::of(1);
        // A group may have settings before it exists.
        let changes = vec![set("consumer.session.timeout.ms", "45000")];
        let group = |index| ConfigResource {
            resource_type: ConfigResourceType::Group,
            name: format!("group-{index}"),
        };
        let alter = |count| {
            let resources: Vec<_> = (0..count)
                .map(|index| ResourceChanges { resource: group(index), changes: changes.clone() })
                .collect();
            cluster.controller.decide_incremental_alter_configs(&resources, true).map(|it| it.response.len())
        };
        assert_eq!(alter(10_000), Ok(10_000));
        assert_eq!(alter(10_001), Err(ControllerError::TooManyRecords { allowed: 10_000 }));
    }

    #[test]
    fn a_resource_given_twice_is_refused_twice() {
        let mut cluster = Cluster::of(1);
        cluster.create("t", 1, 1);
        let once =
            ResourceChanges { resource: ConfigResource::topic("t"), changes: vec![set("segment.ms", "9")] };
        let decided = cluster
            .controller
            .decide_incremental_alter_configs(&[once.clone(), once], false)
            .expect("they are not too many");
        let codes: Vec<_> = decided.response.iter().map(|(_, result)| code_of(result.clone())).collect();
        assert_eq!(codes, [ErrorCode::InvalidRequest; 2]);
        assert_eq!(decided.records, []);
    }
}
