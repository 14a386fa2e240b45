//! The requests that create and change topics, in batches. The same code validates them and applies them.

use std::collections::BTreeMap;

use client::admin::{Admin, ConfigOperation, ConfigResource, Effect, NewTopic, ResourceType};
use terminal::failure::Failure;

use crate::cluster_file::configs::{self, Difference};
use crate::cluster_file::node::Node;
use crate::topic::replication_factor;

/// A controller accepts 10,000 partitions in one request.
const PARTITIONS_PER_REQUEST: i64 = 2_000;
/// What a topic counts at least, because the default number of partitions is not known.
const PARTITIONS_MIN: i32 = 10;

/// A new topic, or the differences of an existing one.
pub(super) struct TopicChange<'a> {
    pub(super) entry: &'a Node,
    pub(super) is_new: bool,
    pub(super) partitions: Option<i32>,
    pub(super) factor: Option<i32>,
    pub(super) settings: Difference,
}

impl<'a> TopicChange<'a> {
    pub(super) fn name(&self) -> &'a str {
        self.entry.name("name")
    }

    fn new_topic(&self) -> NewTopic {
        let values = self.settings.changes.iter().filter_map(|it| match &it.operation {
            ConfigOperation::Set(value) => Some((it.name.clone(), value.clone())),
            _ => None,
        });
        NewTopic {
            name: self.name().to_owned(),
            partitions: self.partitions,
            replication_factor: self.factor.and_then(|factor| factor.try_into().ok()),
            assignments: Vec::new(),
            configs: values.collect(),
        }
    }
}

pub(super) fn resource(name: impl Into<String>) -> ConfigResource {
    ConfigResource::new(ResourceType::Topic, name)
}

/// Returns the topics that the cluster rejects, each with its first error.
pub(super) async fn send(
    admin: &Admin,
    changes: &[TopicChange<'_>],
    effect: Effect,
) -> Result<BTreeMap<String, Failure>, Failure> {
    let (mut rejected, mut rest) = (BTreeMap::new(), changes);
    while !rest.is_empty() {
        let mut sum = 0;
        let fitting = rest.iter().take_while(|it| {
            sum += i64::from(it.partitions.unwrap_or(0).max(PARTITIONS_MIN));
            sum <= PARTITIONS_PER_REQUEST
        });
        let batch;
        (batch, rest) = rest.split_at(fitting.count().max(1));
        for (name, failure) in send_batch(admin, batch, effect).await? {
            let Some(change) = batch.iter().find(|it| it.name() == name) else { return Err(failure) };
            rejected.entry(name).or_insert_with(|| change.entry.blame(failure));
        }
    }
    Ok(rejected)
}

async fn send_batch(
    admin: &Admin,
    batch: &[TopicChange<'_>],
    effect: Effect,
) -> Result<Vec<(String, Failure)>, Failure> {
    let mut rejected = Vec::new();
    let new = Vec::from_iter(batch.iter().filter(|it| it.is_new).map(TopicChange::new_topic));
    if !new.is_empty() {
        let created = admin.create_topics(&new, effect).await?.into_iter();
        rejected.extend(created.filter_map(|(name, it)| Some((name, it.err()?.into()))));
    }
    let existing = || batch.iter().filter(|it| !it.is_new);
    let counts =
        BTreeMap::from_iter(existing().filter_map(|it| Some((it.name().to_owned(), it.partitions?))));
    if !counts.is_empty() {
        let grown = admin.create_partitions(&counts, effect).await?.into_iter();
        rejected.extend(grown.filter_map(|(name, it)| Some((name, it.err()?.into()))));
    }
    let settings = existing().map(|it| (resource(it.name()), it.settings.changes.clone())).collect();
    rejected
        .extend(configs::alter(admin, settings, effect).await?.into_iter().map(|(it, why)| (it.name, why)));
    let mut by_factor = BTreeMap::<i32, Vec<String>>::new();
    for (factor, name) in existing().filter_map(|it| Some((it.factor?, it.name()))) {
        by_factor.entry(factor).or_default().push(name.to_owned());
    }
    for (factor, names) in by_factor {
        let alter = async |names: &[String]| {
            let is_check = effect == Effect::ValidateOnly;
            Failure::of_all(replication_factor::alter(admin, names, factor as usize, effect, is_check).await?)
        };
        // The error of a batch does not say which topic has caused it.
        if alter(&names).await.is_err() {
            for name in names {
                rejected
                    .extend(alter(std::slice::from_ref(&name)).await.err().map(|failure| (name, failure)));
            }
        }
    }
    Ok(rejected)
}
