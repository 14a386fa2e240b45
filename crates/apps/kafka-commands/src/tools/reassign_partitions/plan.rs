//! The file with the replicas that partitions shall have, and the same of a cluster as it is.

use std::collections::{BTreeMap, BTreeSet};

use client::admin::{Admin, ReplicaDescription, ReplicaFilter};
use types::{ErrorCode, NodeId, TopicPartition};

use crate::exception::{Exception, Outcome, failed};
use crate::json_file::{self, Json, quoted};
use crate::print::joined;
use crate::{connect, java};

/// In place of the path of a directory: the broker chooses.
const ANY: &str = "any";

/// The brokers of each partition.
pub(super) type Replicas = BTreeMap<TopicPartition, Vec<NodeId>>;

/// A partition on a broker.
pub(super) type Replica = (TopicPartition, NodeId);

/// The path of the directory of replicas.
pub(super) type Directories = BTreeMap<Replica, String>;

/// The content of `--reassignment-json-file`.
pub(super) struct Plan {
    pub(super) partitions: Vec<(TopicPartition, Vec<NodeId>)>,
    /// Of the replicas for which it names one.
    pub(super) directories: Directories,
}

impl Plan {
    pub(super) fn read(path: &str) -> Outcome<Self> {
        let text = connect::read_text(path)?;
        json_file::parse(&text).map_err(|reason| failed(format!("{path}: {reason}")))?;
        let document = json_file::versioned(&text)?;
        let mut plan = Self { partitions: Vec::new(), directories: Directories::new() };
        for entry in Json(&document).get("partitions")?.map(Json::items).transpose()?.into_iter().flatten() {
            let partition = entry.partition()?;
            let replicas: Vec<NodeId> = entry
                .field("replicas")?
                .items()?
                .map(|id| id.integer().map(NodeId))
                .collect::<Outcome<_>>()?;
            let paths = match entry.get("log_dirs")? {
                Some(paths) => paths.items()?.map(Json::text).collect::<Outcome<_>>()?,
                None => vec![ANY; replicas.len()],
            };
            if paths.len() != replicas.len() {
                return Err(failed(format!(
                    "Size of replicas list [{}] is different from size of log dirs list [{}] for partition {partition}",
                    joined(&replicas, ", "),
                    paths.join(", ")
                )));
            }
            let named = replicas.iter().zip(paths).filter(|(_, path)| *path != ANY);
            plan.directories
                .extend(named.map(|(broker, path)| ((partition.clone(), *broker), path.to_owned())));
            plan.partitions.push((partition, replicas));
        }
        Ok(plan)
    }

    /// The replicas, if the plan can be carried out.
    pub(super) fn checked(&self) -> Outcome<Replicas> {
        let repeated = joined(java::duplicates(self.partitions.iter().map(|(partition, _)| partition)), ",");
        let twice = self
            .partitions
            .iter()
            .map(|(partition, replicas)| (partition, joined(java::duplicates(replicas), ",")));
        let twice = twice
            .filter(|(_, ids)| !ids.is_empty())
            .map(|(partition, ids)| format!("{partition} contains multiple entries for {ids}"));
        let twice = joined(twice, ". ");
        if self.partitions.is_empty() {
            Err(failed("Partition reassignment list cannot be empty"))
        } else if self.partitions.iter().any(|(_, replicas)| replicas.is_empty()) {
            Err(failed("Partition replica list cannot be empty"))
        } else if !repeated.is_empty() {
            Err(failed(format!("Partition reassignment contains duplicate topic partitions: {repeated}")))
        } else if !twice.is_empty() {
            Err(failed(format!("Partition replica lists may not contain duplicate entries: {twice}")))
        } else {
            Ok(self.partitions.iter().cloned().collect())
        }
    }

    /// Sorted, each once.
    pub(super) fn topics(&self) -> Vec<String> {
        Vec::from_iter(
            self.partitions.iter().map(|(partition, _)| partition.topic.to_string()).collect::<BTreeSet<_>>(),
        )
    }
}

/// The replicas that the partitions of these topics have.
pub(super) async fn replicas_of(admin: &Admin, topics: &[String]) -> Outcome<Replicas> {
    let mut replicas = Replicas::new();
    if topics.is_empty() {
        return Ok(replicas);
    }
    for (name, topic) in admin.describe_topics(topics).await? {
        let topic = topic.map_err(|error| match error.code() {
            Some(code @ ErrorCode::UnknownTopicOrPartition) => {
                Exception::of_code(code, Some(format!("Topic {name} not found."))).of_call()
            }
            _ => Exception::from(&error).of_call(),
        })?;
        replicas.extend(
            topic
                .partitions
                .into_iter()
                .map(|it| (TopicPartition::new(name.as_str(), it.index), it.replicas)),
        );
    }
    Ok(replicas)
}

/// What those of these brokers that run have in their directories, each with its path.
pub(super) async fn logs(
    admin: &Admin,
    brokers: BTreeSet<NodeId>,
) -> Outcome<Vec<(Replica, String, ReplicaDescription)>> {
    let running = admin.client().metadata().nodes;
    let mut logs = Vec::new();
    for broker in brokers.into_iter().filter(|broker| running.contains_key(broker)) {
        for directory in admin.describe_log_dirs(broker, ReplicaFilter::All).await? {
            logs.extend(
                directory
                    .partitions
                    .into_iter()
                    .map(|(partition, log)| ((partition, broker), directory.path.clone(), log)),
            );
        }
    }
    Ok(logs)
}

/// Where the logs on the brokers of these replicas are.
async fn directories(admin: &Admin, replicas: &Replicas) -> Outcome<Directories> {
    let logs = logs(admin, replicas.values().flatten().copied().collect()).await?;
    Ok(logs
        .into_iter()
        .filter(|(.., log)| !log.is_future)
        .map(|(replica, path, _)| (replica, path))
        .collect())
}

/// The plan that leaves these replicas where they are.
pub(super) async fn with_directories(admin: &Admin, replicas: &Replicas) -> Outcome<String> {
    Ok(as_json(replicas, &directories(admin, replicas).await?))
}

pub(super) fn as_json(replicas: &Replicas, directories: &Directories) -> String {
    let entries = replicas.iter().map(|(it, brokers)| {
        let paths = brokers
            .iter()
            .map(|broker| quoted(directories.get(&(it.clone(), *broker)).map_or(ANY, String::as_str)));
        let (topic, brokers, paths) = (quoted(&it.topic), joined(brokers, ","), joined(paths, ","));
        format!(
            r#"{{"topic":{topic},"partition":{},"replicas":[{brokers}],"log_dirs":[{paths}]}}"#,
            it.partition
        )
    });
    format!(r#"{{"version":1,"partitions":[{}]}}"#, joined(entries, ","))
}
