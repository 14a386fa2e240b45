//! The task of a source: `poll` when the worker has room, and `commit` when Kafka has further offsets.

use std::collections::VecDeque;
use std::time::Duration;

use connect_model::settings::Settings;
use connector::{Batch, Commit, Durable, Fault, Notices, Offsets, Outlet, Source, Step};
use tokio::time::{Instant, sleep_until};

use crate::json::{Part, Reader, breach, fields};
use crate::messages::{DROPPED, Done, Position, Request};
use crate::process::Process;
use crate::records::{Codec, JsonRecord, offsets, positions};
use crate::spec::Spec;

const IDLE_MS: u32 = 200;
/// The defaults of schemas can make records much larger than their JSON.
const BATCH_BYTES_MAX: usize = 128 << 20;
/// When the offsets of uncommitted polls need more memory than about this, the task commits early.
const UNCOMMITTED_BYTES_MAX: usize = 4 << 20;

pub(crate) struct PlugInSource {
    process: Process,
    spec: &'static Spec,
    /// Whether a bad record is skipped.
    is_tolerant: bool,
    notices: Notices,
    /// Oldest first.
    uncommitted: VecDeque<Sent>,
    uncommitted_bytes: usize,
}

/// A poll whose batch the worker has.
struct Sent {
    poll: u64,
    batch: u64,
    offsets: Offsets,
    size_bytes: usize,
}

/// The result of `poll`.
#[derive(Default)]
struct Polled {
    records: Vec<JsonRecord>,
    offsets: Vec<Position>,
    wait_ms: Option<u32>,
    commit: bool,
    dropped: u64,
}

impl Source for PlugInSource {
    fn run<'a>(&'a mut self, outlet: &'a mut Outlet) -> Step<'a> {
        Box::pin(async {
            let (mut durable, mut codec, mut next_poll) = (outlet.durable(), Codec::new(), Instant::now());
            loop {
                tokio::select! {
                    biased;
                    Ok(()) = durable.changed() => {
                        let batch = durable.borrow_and_update().batch;
                        self.commit(batch).await?;
                    }
                    _ = async { tokio::join!(sleep_until(next_poll), outlet.ready()) } => {
                        next_poll = self.poll(&mut codec, outlet).await?;
                    }
                }
            }
        })
    }

    fn close<'a>(&'a mut self, durable: &'a Durable) -> Step<'a> {
        Box::pin(async { if self.process.is_idle { self.commit(durable.batch).await } else { Ok(()) } })
    }
}

impl PlugInSource {
    pub(crate) fn new(process: Process, spec: &'static Spec, settings: &Settings, notices: Notices) -> Self {
        let is_tolerant = settings.text("errors.tolerance") == Some("all");
        Self { process, spec, is_tolerant, notices, uncommitted: VecDeque::new(), uncommitted_bytes: 0 }
    }

    async fn commit(&mut self, durable_batch: u64) -> Result<(), Fault> {
        let (mut last_poll, mut changed) = (None, Offsets::default());
        while let Some(sent) = self.uncommitted.pop_front_if(|sent| sent.batch <= durable_batch) {
            self.uncommitted_bytes -= sent.size_bytes;
            last_poll = Some(sent.poll);
            changed.update(sent.offsets);
        }
        let Some(poll) = last_poll else { return Ok(()) };
        self.process.call(&Request::Commit { poll, offsets: positions(&changed) }).await.map(|Done {}| ())
    }

    /// Returns the time of the next poll.
    async fn poll(&mut self, codec: &mut Codec, outlet: &mut Outlet) -> Result<Instant, Fault> {
        let mut polled: Polled = self.process.call(&Request::Poll).await?;
        let (has_records, has_offsets) = (!polled.records.is_empty(), !polled.offsets.is_empty());
        if self.spec.exactly_once && has_records && !has_offsets {
            return Err(breach("with exactly_once, records need offsets in the same response"));
        }
        self.notices.dropped(DROPPED, polled.dropped, format_args!("request {}", self.process.last_id));
        let wait_ms = polled.wait_ms.unwrap_or(if has_records { 0 } else { IDLE_MS });
        if has_records || has_offsets || polled.commit {
            let sizes = polled.offsets.iter().map(|each| 1024 + each.partition.len() + each.offset.len());
            let size_bytes = size_of::<Sent>() + sizes.sum::<usize>();
            self.uncommitted_bytes += size_bytes;
            polled.commit |= self.uncommitted_bytes > UNCOMMITTED_BYTES_MAX;
            let batch = polled.into_batch(codec, self.is_tolerant.then_some(&self.notices)).await?;
            let (poll, offsets) = (self.process.last_id, batch.offsets.clone());
            let batch = outlet.send(batch).await;
            self.uncommitted.push_back(Sent { poll, batch, offsets, size_bytes });
        }
        Ok(Instant::now() + Duration::from_millis(wait_ms.into()))
    }
}

impl Part for Polled {
    fn read(reader: &mut Reader<'_>) -> Result<Self, Fault> {
        let mut polled = Self::default();
        fields(
            reader,
            [
                ("records", &mut |it| it.items(Part::read).map(|all| polled.records = all)),
                ("offsets", &mut |it| it.items(Part::read).map(|all| polled.offsets = all)),
                ("wait_ms", &mut |it| Part::read(it).map(|ms| polled.wait_ms = ms)),
                ("commit", &mut |it| Part::read(it).map(|flag| polled.commit = flag)),
                ("dropped", &mut |it| Part::read(it).map(|count| polled.dropped = count)),
            ],
        )?;
        Ok(polled)
    }
}

impl Polled {
    /// With `skipped`, a bad record is counted there, and is no fault.
    async fn into_batch(self, codec: &mut Codec, skipped: Option<&Notices>) -> Result<Batch, Fault> {
        let (mut records, mut size_bytes) = (Vec::new(), 0);
        for (index, json) in self.records.into_iter().enumerate() {
            tokio::task::coop::consume_budget().await;
            let record = match codec.read(json) {
                Ok(record) => record,
                Err(error) => {
                    let cause = format!("record {index}: {error}");
                    skipped.ok_or_else(|| breach(&cause))?.dropped("bad records of the plugin", 1, cause);
                    continue;
                }
            };
            let parts = record.headers.iter().map(|header| &header.data).chain([&record.key, &record.value]);
            size_bytes += size_of_val(&record) + parts.map(|data| data.value.size_bytes()).sum::<usize>();
            if size_bytes > BATCH_BYTES_MAX {
                return Err(breach("its records need more than 128 MiB"));
            }
            records.push(record);
        }
        let commit = if self.commit { Commit::Now } else { Commit::Later };
        Ok(Batch { records, offsets: offsets(&self.offsets).map_err(breach)?, commit })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn with_tolerance_a_bad_record_is_counted_and_the_others_pass() {
        let answer = r#"{"records": [{"topic": "a", "partition": -1}, {"topic": "b"}]}"#;
        let polled = || Reader::whole(answer, Polled::read).unwrap();
        assert!(polled().into_batch(&mut Codec::new(), None).await.is_err());
        let notices = Notices::default();
        let batch = polled().into_batch(&mut Codec::new(), Some(&notices)).await.unwrap();
        assert_eq!((&*batch.records[0].topic, notices.dropped_count()), ("b", 1));
    }

    #[test]
    fn a_poll_has_only_the_members_of_the_protocol() {
        let read = |json: &str| Reader::whole(json, Polled::read);
        let valid = r#"{"records": [{"topic": "a", "key": null, "headers": [["b", 1]]}], "offsets": [], "wait_ms": 5, "commit": true}"#;
        let polled = read(valid).unwrap();
        assert_eq!((polled.records.len(), polled.wait_ms, polled.commit), (1, Some(5), true));
        assert!(read("{}").unwrap().records.is_empty());
        for (right, wrong, cause) in [
            ("key", "origin", "unknown field `origin`"),
            ("offsets", "records", "duplicate field `records`"),
            ("topic", "value", "missing field `topic`"),
            (", 1]", "]", "a header"),
            (", 1]", ", 1, 2]", "a header"),
            ("[]", "null", "expected an array"),
            ("5", r#""private""#, "expected u32"),
        ] {
            let fault = read(&valid.replace(right, wrong)).err().unwrap();
            assert!(fault.cause.contains(cause) && !fault.cause.contains("private"), "{fault}");
        }
    }
}
