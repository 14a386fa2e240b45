//! The positions of an instance, and the committed offsets of its group.

use std::collections::BTreeMap;

use client::ClientError;
use client::consumer::{Consumer, OffsetAndMetadata, Offsets};
use record_formats::datetime;
use serde::Deserialize;
use types::{Offset, TopicPartition};

use super::instance::held;
use super::subscription::{limited, named_partitions};
use crate::call::{Answer, Call, no_content};
use crate::error::{Code, Result};
use crate::fields::Quotable;
use crate::json::{Json, object};

#[derive(Default, Deserialize)]
#[serde(deny_unknown_fields)]
struct Positions {
    offsets: Option<Vec<Position>>,
    timestamps: Option<Vec<Position>>,
}

#[derive(Deserialize)]
struct Position {
    topic: String,
    partition: Quotable<i32>,
    #[serde(default, deserialize_with = "crate::fields::quotable")]
    offset: Option<i64>,
    #[serde(default, deserialize_with = "crate::fields::scalar")]
    timestamp: Option<String>,
    metadata: Option<String>,
}

impl Position {
    fn partition(&self) -> TopicPartition {
        TopicPartition::new(self.topic.as_str(), self.partition.0)
    }

    fn offset_plus(&self, step: i64) -> Result<Offset> {
        let offset = self.offset.and_then(|offset| offset.checked_add(step)).filter(|offset| *offset >= 0);
        offset
            .map(Offset)
            .ok_or_else(|| Code::InvalidBody.because("expected an offset").about(self.partition()))
    }
}

/// The body names the last processed records, so the committed offsets are higher by one. Without any, all returned records count.
pub(crate) async fn commit(mut call: Call) -> Answer {
    let named: Positions = call.optional_body().await?.unwrap_or_default();
    if named.timestamps.is_some() {
        return Err(Code::InvalidBody.because("a commit takes offsets, not timestamps"));
    }
    let instance = held(&call).await?;
    let mut offsets = if named.offsets.is_some() { Offsets::new() } else { instance.consumer.positions() };
    for position in limited(named.offsets.unwrap_or_default())? {
        let (partition, next) = (position.partition(), OffsetAndMetadata::at(position.offset_plus(1)?));
        offsets
            .insert(partition, OffsetAndMetadata { metadata: position.metadata.unwrap_or_default(), ..next });
    }
    instance.consumer.commit_sync(offsets).await?;
    call.ok(&Vec::<Json>::new())
}

pub(crate) async fn committed(mut call: Call) -> Answer {
    let partitions = named_partitions(&mut call).await?;
    let committed = held(&call).await?.consumer.committed(&partitions).await?;
    let offsets = committed.iter().map(|(of, it)| {
        object! { "topic": of.topic, "partition": of.partition, "offset": it.offset, "metadata": it.metadata }
    });
    call.ok(&object! { "offsets": offsets.collect::<Vec<_>>() })
}

pub(crate) async fn seek(mut call: Call) -> Answer {
    let named: Positions = call.body().await?;
    let mut times = BTreeMap::new();
    for position in limited(named.timestamps.unwrap_or_default())? {
        let time = datetime::parse_ms(position.timestamp.as_deref().unwrap_or_default());
        times.insert(position.partition(), time.map_err(|reason| Code::InvalidBody.because(reason))?.max(0));
    }
    let instance = held(&call).await?;
    let consumer = &instance.consumer;
    for position in limited(named.offsets.unwrap_or_default())? {
        consumer.seek(&position.partition(), position.offset_plus(0)?)?;
    }
    if !times.is_empty() {
        // The ends are asked first, so that a record which arrives between the two requests is not skipped.
        let ends = consumer.end_offsets(&times.keys().cloned().collect::<Vec<_>>()).await?;
        let found = consumer.offsets_for_times(&times).await?;
        for (partition, end) in ends {
            consumer.seek(&partition, found.get(&partition).map_or(end, |found| found.offset))?;
        }
    }
    no_content()
}

pub(crate) async fn seek_to_beginning(call: Call) -> Answer {
    seek_named(call, Consumer::seek_to_beginning).await
}

pub(crate) async fn seek_to_end(call: Call) -> Answer {
    seek_named(call, Consumer::seek_to_end).await
}

/// An empty list means all assigned partitions, as in Kafka's consumer.
async fn seek_named(
    mut call: Call,
    seek: fn(&Consumer, &[TopicPartition]) -> Result<(), ClientError>,
) -> Answer {
    let named = named_partitions(&mut call).await?;
    let instance = held(&call).await?;
    seek(&instance.consumer, &if named.is_empty() { instance.consumer.assignment() } else { named })?;
    no_content()
}
