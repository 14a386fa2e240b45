//! A poll of an instance. Afterwards its positions are behind the records of the answer and no others, so no commit skips a record.

use std::collections::BTreeMap;
use std::time::Duration;

use client::consumer::{Consumer, PartitionRecords};
use record_formats::json_parts::take_raw;
use registry_client::{JsonStyle, Part, RegistryClient};
use tokio::time::{Instant, timeout_at};
use types::{Offset, TopicPartition};

use super::instance::{Instance, held};
use crate::call::{Answer, Call, JSON, V2_JSON};
use crate::error::{Code, Result};
use crate::format::Format;
use crate::json::{Json, object};
use crate::polled::{COPIED_BYTES_MAX, Polled};
use crate::registry;

/// An answer while it grows.
struct Poll<'a> {
    instance: &'a Instance,
    registry: Option<&'a RegistryClient>,
    records: Vec<Json>,
    /// The size of keys and values so far, and its limit.
    data_bytes: usize,
    data_bytes_max: usize,
    /// How much more JSON the answer can take.
    bytes_left: usize,
}

/// Moves positions back when it is dropped, which happens if the client goes before its answer.
struct Rewind<'a> {
    consumer: &'a Consumer,
    to: BTreeMap<TopicPartition, Offset>,
}

impl Drop for Rewind<'_> {
    fn drop(&mut self) {
        for (partition, offset) in &self.to {
            // This fails only for a partition that another member has now.
            let _ = self.consumer.seek(partition, *offset);
        }
    }
}

pub(crate) async fn poll(mut call: Call) -> Answer {
    let mut instance = held(&call).await?;
    instance.commit_answered().await;
    let own_type = Format::V2_TYPES[instance.format as usize];
    let accepted = call.request.accepted(&[own_type, V2_JSON, JSON]);
    call.media_type =
        accepted.map_err(|_| Code::OtherFormat.because(format!("this instance sends {own_type}")))?;
    let registry = instance.format.schema_type().map(|_| registry::of(&call)).transpose()?;
    let limit =
        |name| call.query.parsed::<i64>(name).map(|given| given.filter(|it| *it > 0).unwrap_or(i64::MAX));
    let deadline = Instant::now() + Duration::from_millis(limit("timeout")? as u64).min(instance.wait);
    let mut poll = Poll {
        instance: &instance,
        registry: registry.as_deref(),
        records: Vec::new(),
        data_bytes: 0,
        data_bytes_max: limit("max_bytes")? as usize,
        bytes_left: call.user.settings().poll_bytes_max,
    };
    match poll.fill(deadline).await {
        Err(error) if poll.records.is_empty() => Err(error),
        // The next poll meets a lasting error again.
        _ => call.ok(&poll.records),
    }
}

impl Poll<'_> {
    async fn fill(&mut self, deadline: Instant) -> Result<()> {
        let consumer = &self.instance.consumer;
        let mut rewind = Rewind { consumer, to: BTreeMap::new() };
        let filled = loop {
            let mut records = match timeout_at(deadline, consumer.poll()).await {
                Ok(Ok(records)) => records,
                Ok(Err(error)) => break Err(error.into()),
                Err(_) => break Ok(()),
            };
            let mut next = records.position;
            rewind.to.entry(records.partition.clone()).or_insert(next);
            let added = self.add(&mut records, &mut next).await;
            if next < records.next_position {
                rewind.to = BTreeMap::from([(records.partition, next)]);
                return added;
            }
            if self.data_bytes > self.instance.enough_bytes || Instant::now() >= deadline {
                break Ok(());
            }
        };
        rewind.to.clear();
        filled
    }

    /// Adds the records that fit, and moves `next` past them. The first record always fits, or the instance would never get past it.
    async fn add(&mut self, records: &mut PartitionRecords, next: &mut Offset) -> Result<()> {
        while *next < records.next_position {
            for record in Polled::take_first(records, COPIED_BYTES_MAX)? {
                self.data_bytes += record.data_bytes();
                if !self.records.is_empty() && (self.data_bytes > self.data_bytes_max || self.bytes_left == 0)
                {
                    return Ok(());
                }
                let (key, value) =
                    (self.unpack(&record, Part::Key).await?, self.unpack(&record, Part::Value).await?);
                let Polled { of, offset, .. } = record;
                let json = object! { "topic": of.topic, "key": key, "value": value, "partition": of.partition, "offset": offset };
                self.bytes_left = self.bytes_left.saturating_sub(json.0.len());
                self.records.push(json);
                *next = offset.plus(1);
                tokio::task::consume_budget().await;
            }
            *next = records.position;
        }
        Ok(())
    }

    async fn unpack(&self, record: &Polled, part: Part) -> Result<Option<Json>> {
        let Some(encoded) = record.part(part) else { return Ok(None) };
        let json = match self.registry {
            Some(registry) => match registry.decode(encoded, JsonStyle::Avro).await {
                Err(error) if !error.is_about_record() => return Err(error.into()),
                decoded => {
                    decoded.map(|decoded| Json(decoded.json.into())).map_err(|error| error.to_string())
                }
            },
            None if self.instance.format == Format::Json => whole_json(encoded.bytes),
            None => Ok(Json::of(&types::base64::encode(encoded.bytes))),
        };
        let place = || format!("the {} of {} at offset {}", part.name(), record.of, record.offset);
        json.map(Some).map_err(|reason| Code::Undecodable.because(reason).about(place()))
    }
}

fn whole_json(mut bytes: &[u8]) -> Result<Json, String> {
    let json = take_raw(&mut bytes).ok().filter(|_| bytes.trim_ascii().is_empty());
    json.map(|json| Json(json.into())).ok_or_else(|| "it is not JSON".to_owned())
}
