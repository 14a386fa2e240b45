//! The topics of the values. A command for each of a thousand topics would take longer than Helm waits, so new topics are created together,
//! and unchanged ones are skipped.

use std::collections::BTreeSet;

use client::admin::{ConfigEntry, ConfigResource, ConfigSource, Effect, NewTopic, ResourceType};
use operations::arguments::value;
use operations::replicas::{self, TopicReplicas};
use terminal::failure::Failure;

use super::cluster::Cluster;
use super::plan::{Plan, Topic};
use super::tell;
use crate::topic::storage_plan::Storage;

const TOPICS_PER_REQUEST: usize = 50;
/// The settings by which a topic deletes records.
const DELETING: [&str; 3] = ["cleanup.policy", "retention.bytes", "retention.ms"];

/// Creates and changes topics. A topic or a setting that has left the values stays, because its end could delete records.
pub(super) fn apply(cluster: &Cluster, plan: &Plan) -> Result<(), Failure> {
    let features = Vec::from_iter(plan.features.iter().map(|it| format!("{}={}", it.0, it.1)));
    let featured = if features.is_empty() { Ok(()) } else { cluster.run("feature set", &features) };
    let existing = cluster.wait(replicas::of_cluster(&cluster.admin))?;
    let created = create_together(cluster, plan, &existing);
    let apply = |topic: &Topic| {
        let found = existing.iter().find(|it| *it.topic.name == *topic.name);
        let present = if found.is_some() { settings_of(cluster, &topic.name)? } else { Vec::new() };
        let words = [vec![topic.name.clone()], options(topic, found, &present)].concat();
        match found {
            None if created.contains(&topic.name) => {}
            None => cluster.run("topic create", &words)?,
            Some(_) if words.len() > 1 => cluster.run("topic alter", &words)?,
            Some(_) => {}
        }
        let store =
            |mode: &String| cluster.run("topic storage --no-wait", &[topic.name.clone(), mode.clone()]);
        let has_mode = |mode: &str| found.is_some() && Storage::of(&present).target().name() == mode;
        topic.storage.iter().filter(|mode| !has_mode(mode)).try_for_each(store)
    };
    Failure::of_all(Vec::from_iter(
        featured.err().into_iter().chain(plan.topics.iter().map(apply).filter_map(Result::err)),
    ))
}

/// Returns the names of the topics that were created. The command for a single topic tries the others again, and explains why they fail.
fn create_together(cluster: &Cluster, plan: &Plan, existing: &[TopicReplicas]) -> BTreeSet<String> {
    // Controllers reject a.b if a_b exists, but not if both are in one request.
    let mut known = BTreeSet::from_iter(existing.iter().map(|it| it.topic.name.replace('.', "_")));
    let missing = plan.topics.iter().filter(|topic| known.insert(topic.name.replace('.', "_")));
    let mut created = BTreeSet::default();
    for topics in Vec::from_iter(missing.filter_map(new_topic)).chunks(TOPICS_PER_REQUEST) {
        let outcomes = cluster.wait(cluster.admin.create_topics(topics, Effect::Apply)).unwrap_or_default();
        for (name, _) in outcomes.into_iter().filter(|(_, outcome)| outcome.is_ok()) {
            tell(format_args!("topic {name} created"));
            created.insert(name);
        }
    }
    created
}

/// `None` if a value is invalid.
fn new_topic(topic: &Topic) -> Option<NewTopic> {
    Some(NewTopic {
        name: topic.name.clone(),
        partitions: topic.partitions.map(i32::try_from).transpose().ok()?,
        replication_factor: topic.replication_factor.map(i16::try_from).transpose().ok()?,
        assignments: Vec::new(),
        configs: topic.settings().iter().map(|it| value::parse_setting(it).ok()).collect::<Option<_>>()?,
    })
}

/// Gives topics the further replicas that the values ask for, which a restart may need.
pub(super) fn more_replicas(cluster: &Cluster, plan: &Plan) -> Result<(), Failure> {
    for found in cluster.wait(replicas::of_cluster(&cluster.admin))? {
        let topic = plan.topics.iter().find(|it| *it.name == *found.topic.name);
        let is_more =
            |wanted: &usize| found.topic.partitions.iter().any(|it| found.counts(it).expected() < *wanted);
        if let Some(wanted) = topic.and_then(|it| it.replication_factor).filter(is_more) {
            cluster.run(
                "topic alter",
                &[found.topic.name.to_string(), format!("--replication-factor={wanted}")],
            )?;
        }
    }
    Ok(())
}

fn settings_of(cluster: &Cluster, topic: &str) -> Result<Vec<ConfigEntry>, Failure> {
    let topic = [ConfigResource::new(ResourceType::Topic, topic)];
    let described = cluster.wait(cluster.admin.describe_configs(&topic))?;
    Ok(described.into_values().next().transpose()?.unwrap_or_default())
}

/// The options that give a topic the state of the values. `present` are its settings.
fn options(topic: &Topic, found: Option<&TopicReplicas>, present: &[ConfigEntry]) -> Vec<String> {
    let partitions = found.map_or(&[][..], |it| &it.topic.partitions);
    if topic.partitions.is_some_and(|wanted| wanted < partitions.len()) {
        tell(format_args!(
            "warning: topic {} keeps its {} partitions: none can be removed",
            topic.name,
            partitions.len()
        ));
    }
    let own = || present.iter().filter(|it| it.source == ConfigSource::DynamicTopic);
    for kept in
        own().filter(|it| DELETING.contains(&it.name.as_str()) && !topic.config.contains_key(&it.name))
    {
        let (name, key, value) = (&topic.name, &kept.name, kept.value.as_deref().unwrap_or_default());
        tell(format_args!(
            "warning: topic {name} keeps {key}={value}, which the values do not have. To change it, set it in the values"
        ));
    }
    let more = topic.partitions.filter(|wanted| *wanted > partitions.len());
    let is_other = |wanted: &usize| match found {
        None => true,
        Some(found) => partitions.iter().any(|it| found.counts(it).expected() != *wanted),
    };
    let is_set =
        |(key, value): (String, String)| own().any(|it| it.name == key && it.value.as_ref() == Some(&value));
    let changed = topic.settings().into_iter().filter(|it| !value::parse_setting(it).is_ok_and(is_set));
    let settings = changed.map(|it| format!("--config={it}"));
    let factor = topic.replication_factor.filter(is_other).map(|it| format!("--replication-factor={it}"));
    more.map(|it| format!("--partitions={it}")).into_iter().chain(factor).chain(settings).collect()
}
