//! `kafka-topics --create`, `--alter` and `--delete`.

use std::collections::BTreeMap;

use client::admin::{Admin, Effect, NewPartitions, NewTopic};
use config::{KeyType, TopicKey, Valid};
use types::{ErrorCode, NodeId};

use super::existing;
use crate::exception::{Outcome, Stop, all, failed, illegal};
use crate::print::joined;
use crate::syntax::Options;
use crate::{connect, java, say};

pub(super) async fn create(admin: &Admin, options: &Options) -> Outcome {
    let name = options.text("topic")?;
    let (partitions, factor) =
        (options.number::<i32>("partitions")?, options.number::<i32>("replication-factor")?);
    let (assignments, configs) = (assignments(options)?, configs(options)?);
    if name.contains(['.', '_']) {
        say!(
            "WARNING: Due to limitations in metric names, topics with a period ('.') or underscore ('_') could collide. To avoid \
             issues it is best to use either, but not both."
        );
    }
    let replication_factor = factor.map(|factor| i16::try_from(factor).unwrap_or(0));
    if replication_factor.is_some_and(|factor| factor < 1) {
        return Err(illegal("The replication factor must be between 1 and 32767 inclusive"));
    }
    if partitions.is_some_and(|count| count < 1) {
        return Err(illegal("The partitions must be greater than 0"));
    }
    if name.is_empty() {
        return Err(illegal("The given topic name '' cannot be represented in a request."));
    }
    let topic = NewTopic { name: name.to_owned(), partitions, replication_factor, assignments, configs };
    connect::reach(admin, "createTopics").await?;
    for outcome in admin.create_topics(&[topic], Effect::Apply).await?.into_values() {
        match outcome {
            Ok(_) => say!("Created topic {name}."),
            Err(error)
                if error.code() == Some(ErrorCode::TopicAlreadyExists) && options.has("if-not-exists") => {}
            Err(error) => {
                return Err(
                    Stop::from(error).worded(ErrorCode::TopicAuthorizationFailed, "Authorization failed.")
                );
            }
        }
    }
    Ok(())
}

pub(super) async fn add_partitions(admin: &Admin, options: &Options) -> Outcome {
    let (total, assignments) = (options.number("partitions")?.unwrap_or(0), assignments(options)?);
    let topics = existing(admin, options).await?;
    if topics.is_empty() {
        return Ok(());
    }
    // The option lists the partitions that exist, too.
    let added = all(admin.describe_topics(&topics).await?)?.into_iter().map(|(name, topic)| {
        let of_new = assignments.iter().skip(topic.partitions.len()).cloned().collect();
        (name, NewPartitions { total, assignments: (!assignments.is_empty()).then_some(of_new) })
    });
    all(admin.add_partitions(&added.collect(), Effect::Apply).await?).map(drop)
}

pub(super) async fn delete(admin: &Admin, options: &Options) -> Outcome {
    match existing(admin, options).await?.as_slice() {
        [] => Ok(()),
        topics => all(admin.delete_topics(topics).await?).map(drop),
    }
}

/// The replicas of each partition in `--replica-assignment`.
fn assignments(options: &Options) -> Outcome<Vec<Vec<NodeId>>> {
    let mut partitions: Vec<Vec<NodeId>> = Vec::new();
    let Some(text) = options.one("replica-assignment")?.filter(|text| !text.is_empty()) else {
        return Ok(partitions);
    };
    for (index, partition) in java::split(text, ',').into_iter().enumerate() {
        let replicas = java::split(partition, ':').into_iter().map(|id| java::number(id.trim()).map(NodeId));
        let replicas: Vec<NodeId> = replicas.collect::<Outcome<_>>()?;
        let repeated = java::duplicates(replicas.iter());
        if !repeated.is_empty() {
            let repeated = joined(repeated, ",");
            return Err(failed(format!(
                "Partition replica lists may not contain duplicate entries: {repeated}"
            )));
        }
        if partitions.first().is_some_and(|first| first.len() != replicas.len()) {
            let replicas = joined(replicas, ", ");
            return Err(failed(format!("Partition {index} has different replication factor: [{replicas}]")));
        }
        partitions.push(replicas);
    }
    Ok(partitions)
}

/// The settings of `--config`, checked as far as that needs no cluster.
fn configs(options: &Options) -> Outcome<Vec<(String, String)>> {
    let mut configs = BTreeMap::new();
    for text in options.all("config") {
        let [key, value] = java::without_empty_end(text.split('=').map(str::trim).collect())[..] else {
            return Err(illegal(
                "requirement failed: Invalid topic config: all configs to be added must be in the format \"key=val\".",
            ));
        };
        configs.insert(key.to_owned(), value.to_owned());
    }
    for (name, value) in &configs {
        let key = TopicKey::find(name).ok_or_else(|| failed(format!("Unknown topic config name: {name}")))?;
        if let Some(reason) = key.canonical(value).err().and_then(|_| objection(key, value)) {
            return Err(failed(format!("Invalid value {value} for configuration {name}: {reason}")));
        }
    }
    Ok(configs.into_iter().collect())
}

/// Why a key does not take a value; `None` leaves it to the cluster to say so.
fn objection(key: &TopicKey, value: &str) -> Option<String> {
    let number = value.parse::<i64>().ok();
    Some(match (key.key.key_type, key.key.valid) {
        (KeyType::Boolean, _) => "Expected value to be either true or false".to_owned(),
        (KeyType::Int, _) if value.parse::<i32>().is_err() => "Not a number of type INT".to_owned(),
        (KeyType::Long, _) if number.is_none() => "Not a number of type LONG".to_owned(),
        (KeyType::Double, _) if value.parse::<f64>().is_err() => "Not a number of type DOUBLE".to_owned(),
        (_, Valid::AtLeast(least) | Valid::Between(least, _)) if number? < least => {
            format!("Value must be at least {least}")
        }
        (_, Valid::Between(_, most)) => format!("Value must be no more than {most}"),
        (_, Valid::OneOf(words) | Valid::ListOf(words) | Valid::ListOfOrEmpty(words))
            if !value.contains(',') =>
        {
            format!("String must be one of: {}", words.join(", "))
        }
        _ => return None,
    })
}
