//! `-C`: finds the partitions of the topic, and where they are read from.

use client::consumer::Consumer;
use client::{AutoCreate, ClientError, NetworkClient};
use types::{Offset, TopicName, TopicPartition};

use super::{failure, named};
use crate::cluster;
use crate::error_texts::{INVALID, of_code};
use crate::messages::{Outcome, fatal};
use crate::options::{Options, Start};

/// Assigns the partitions, and returns them.
pub(super) async fn assign(
    consumer: &Consumer,
    client: &NetworkClient,
    options: &Options,
) -> Outcome<Vec<TopicPartition>> {
    let partitions = wanted(client, options).await?;
    let failed = |error| failure(client, &error);
    let Some(start_ms) = options.start_ms else {
        let start = options.start.unwrap_or(Start::Beginning);
        if start == Start::Stored && consumer.config().group_id.is_none() {
            tracing::warn!("-o stored needs -X group.id=GROUP");
            return Err(fatal(format!(
                "Failed to start consuming topic {}: {INVALID}",
                named(&partitions[0])
            )));
        }
        let starts = starts(consumer, &partitions, start).await.map_err(failed)?;
        consumer.assign(partitions.clone()).and_then(|()| seek(consumer, &starts)).map_err(failed)?;
        return Ok(partitions);
    };
    let times: Vec<_> = partitions.iter().map(|partition| (partition.clone(), start_ms)).collect();
    let found = cluster::offsets_for_times(client, options, &times).await?.into_iter();
    let starts: Vec<_> = found
        .map(|(partition, offset)| (partition, if offset < 0 { Start::End } else { Start::At(offset) }))
        .collect();
    consumer.assign(partitions.clone()).and_then(|()| seek(consumer, &starts)).map_err(failed)?;
    Ok(partitions)
}

/// The start of each partition, with offsets in place of distances from the end.
pub(super) async fn starts(
    consumer: &Consumer,
    partitions: &[TopicPartition],
    start: Start,
) -> Result<Vec<(TopicPartition, Start)>, ClientError> {
    let Start::BeforeEnd(count) = start else {
        return Ok(partitions.iter().map(|partition| (partition.clone(), start)).collect());
    };
    // As in librdkafka, auto.offset.reset applies if the records at this offset are deleted.
    let ends = consumer.end_offsets(partitions).await?.into_iter();
    Ok(ends.map(|(partition, end)| (partition, Start::At(end.0.saturating_sub(count).max(0)))).collect())
}

pub(super) fn seek(consumer: &Consumer, starts: &[(TopicPartition, Start)]) -> Result<(), ClientError> {
    starts.iter().try_for_each(|(partition, start)| match start {
        Start::Beginning => consumer.seek_to_beginning(std::slice::from_ref(partition)),
        Start::End => consumer.seek_to_end(std::slice::from_ref(partition)),
        Start::At(offset) => consumer.seek(partition, Offset(*offset)),
        Start::Stored | Start::BeforeEnd(_) => Ok(()),
    })
}

/// At least one partition.
async fn wanted(client: &NetworkClient, options: &Options) -> Outcome<Vec<TopicPartition>> {
    let name = options.topic();
    let auto_create = options.settings.auto_create(AutoCreate::Forbidden);
    let listing = cluster::metadata(client, options, Some(&[TopicName::from(name)]), auto_create).await;
    let listing =
        listing.map_err(|reason| fatal(format!("Failed to query metadata for topic {name}: {reason}")))?;
    let topic = listing.topics.first().ok_or_else(|| fatal(format!("No such topic in cluster: {name}")))?;
    if let Some(code) = topic.error {
        return Err(fatal(format!("Topic {name} error: {}", of_code(code))));
    }
    let indexes = topic.partitions.iter().map(|partition| partition.index.0);
    let indexes = indexes.filter(|index| options.partition.is_none_or(|wanted| wanted == *index));
    let partitions: Vec<_> = indexes.map(|index| TopicPartition::new(topic.name.clone(), index)).collect();
    match (options.partition, topic.partitions.len()) {
        (_, 0) => Err(fatal(format!("Topic {name} has no partitions"))),
        (Some(index), count) if partitions.is_empty() => Err(fatal(format!(
            "Topic {name} (with partitions 0..{}): partition {index} does not exist",
            count - 1
        ))),
        _ => Ok(partitions),
    }
}
