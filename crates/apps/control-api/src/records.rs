//! Reads the committed records of a topic.

use std::collections::BTreeMap;
use std::convert::Infallible;
use std::ops::ControlFlow;
use std::time::Duration;

use client::admin::{Admin, OffsetSpec};
use client::consumer::{IsolationLevel, RecordView};
use client::{Offset, PartitionIndex, TopicPartition, Uuid};
use serde_json::{Value, json};
use tokio::time::{Instant, sleep, timeout_at};
use types::base64;

use crate::call::{Answer, Call, block_on};
use crate::problem::Problem;
use crate::topics::described;

/// A fetch cannot do the waiting, because the node's clock may stand still.
const POLL_INTERVAL: Duration = Duration::from_millis(5);
const FETCH_BYTES: i32 = 1 << 20;
/// The keys, values and headers that one response may have.
const BYTES_MAX: usize = 256 << 20;
/// Each record and each header counts for this much more, which is about its memory as a JSON object.
const OBJECT_BYTES: usize = 1024;
/// For the last pass, if it begins just before the timeout.
const GRACE: Duration = Duration::from_secs(10);

/// What has been read so far of each partition of one topic: its next offset, and its records.
#[derive(Default)]
struct Read {
    topic_id: Uuid,
    partitions: BTreeMap<PartitionIndex, (Offset, Vec<Value>)>,
    size_bytes: usize,
}

/// With the parameter `count`, it waits until the topic exists and has at least so many records.
pub(crate) fn read(call: &Call) -> Answer {
    let (topic, admin, time) = (call.path.text("topic"), call.admin()?, call.timeout()?);
    let (wanted, end) = (call.query.parsed::<usize>("count")?.unwrap_or(0), Instant::now() + time);
    let (mut read, ms) = (Read::default(), time.as_millis());
    let waiting = async {
        loop {
            let is_last = Instant::now() >= end;
            match read.catch_up(call, &admin, topic).await {
                _ if read.size_bytes > BYTES_MAX => {
                    return Err(Problem::conflict(format!(
                        "{topic} has more than 256 MiB, counting 1 KiB more for each record and header; read it with a consumer"
                    )));
                }
                Ok(count) if count >= wanted => return Ok(()),
                Ok(count) if is_last => {
                    return Err(Problem::timed_out(format!(
                        "{topic} has {count} of {wanted} records after {ms} ms"
                    )));
                }
                Err(problem) if is_last || (wanted == 0 && !problem.is_timeout()) => return Err(problem),
                _ => sleep(POLL_INTERVAL).await,
            }
        }
    };
    block_on(timeout_at(end + GRACE, waiting)).map_err(|_| {
        Problem::timed_out(format!("the nodes did not return the records of {topic} in time"))
    })??;
    Ok(read.partitions.into_values().flat_map(|(_, records)| records).collect())
}

impl Read {
    /// Reads up to the present end of each partition, and returns the number of all records.
    async fn catch_up(&mut self, call: &Call, admin: &Admin, name: &str) -> Result<usize, Problem> {
        let topic = described(admin, name).await?;
        if self.topic_id != topic.id {
            *self = Self { topic_id: topic.id, ..Self::default() };
        }
        let offsets = async |spec| {
            let all = topic.partitions.iter().map(|it| (TopicPartition::new(name, it.index.0), spec));
            admin.list_offsets(&all.collect(), IsolationLevel::ReadCommitted).await
        };
        let leaders = topic.partitions.iter().map(|it| match it.leader {
            Some(leader) if call.state().cluster.node(leader.0).is_some() => Ok(leader),
            Some(leader) => Err(Problem::conflict(format!(
                "node {leader} leads partition {} of {name}, and is not running",
                it.index
            ))),
            None => Err(Problem::conflict(format!("partition {} of {name} has no leader", it.index))),
        });
        let leaders = leaders.collect::<Result<Vec<_>, _>>()?;
        let (starts, ends) = (offsets(OffsetSpec::Earliest).await?, offsets(OffsetSpec::Latest).await?);
        for (((place, start), end), leader) in starts.into_iter().zip(ends.into_values()).zip(leaders) {
            let (start, end) = (start?.offset.unwrap_or(Offset(0)), end?.offset.unwrap_or(Offset(0)));
            let (next, records) = self.partitions.entry(place.partition).or_insert((start, Vec::new()));
            *next = start.max(*next);
            while *next < end && self.size_bytes <= BYTES_MAX {
                let asked = [(place.clone(), topic.id, *next)];
                // Compaction may have left no batch before the end.
                let Some((_, fetched)) =
                    admin.fetch_once(leader, &asked, FETCH_BYTES, Duration::ZERO).await?.pop()
                else {
                    break;
                };
                let fetched = fetched?;
                let ControlFlow::Continue(()) = fetched.for_each(|record| {
                    self.size_bytes += size_bytes(&record);
                    if self.size_bytes <= BYTES_MAX {
                        records.push(as_json(place.partition, &record));
                    }
                    ControlFlow::<Infallible>::Continue(())
                })?;
                *next = fetched.next_position;
            }
        }
        Ok(self.partitions.values().map(|(_, records)| records.len()).sum())
    }
}

fn size_bytes(record: &RecordView<'_>) -> usize {
    let headers = record.headers.iter().map(|header| (Some(header.key), header.value));
    let length = |bytes: Option<&[u8]>| bytes.map_or(0, <[u8]>::len);
    headers
        .chain([(record.key, record.value)])
        .map(|(key, value)| OBJECT_BYTES + length(key) + length(value))
        .sum()
}

fn as_json(partition: PartitionIndex, record: &RecordView<'_>) -> Value {
    let headers = (record.headers.iter())
        .map(|header| json!({ "key": String::from_utf8_lossy(header.key), "value": header.value.map(base64::encode) }));
    json!({
        "partition": partition.0,
        "offset": record.offset.0,
        "timestamp_ms": record.timestamp,
        "key": record.key.map(base64::encode),
        "value": record.value.map(base64::encode),
        "headers": Vec::from_iter(headers),
    })
}
