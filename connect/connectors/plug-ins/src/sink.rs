//! The task of a sink. Records stay with the worker until the answer to their `put`, so a crash loses none.

use std::collections::{BTreeMap, VecDeque};

use connect_model::DataError;
use connector::{Fault, Feedback, Flush, Notices, Positions, Sink, SinkRecord, Step};
use serde::Deserialize;
use types::{TopicName, TopicPartition, Uuid};

use crate::json::{Raw, breach};
use crate::messages::{DROPPED, Done, Opening, Request};
use crate::process::{Process, Program};
use crate::records::Codec;

const RECORDS_MAX: usize = 500;
/// A request ends with the record that passes this size.
const REQUEST_BYTES: usize = 1 << 20;

pub(crate) struct PlugInSink {
    program: Program,
    opening: Opening,
    /// `None` after a fault.
    process: Option<Process>,
    codec: Codec,
    topic_ids: BTreeMap<TopicName, Uuid>,
    notices: Notices,
}

/// The result of `put`.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Written {
    #[serde(default)]
    rejected: Vec<Rejection>,
    #[serde(default)]
    dropped: u64,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Rejection {
    index: usize,
    cause: String,
}

impl Sink for PlugInSink {
    fn assigned<'a>(&'a mut self, _: &'a [TopicPartition], feedback: &'a mut Feedback) -> Step<'a> {
        self.topic_ids.extend(feedback.topic_ids.clone());
        Box::pin(async { Ok(()) })
    }

    fn put<'a>(&'a mut self, records: &'a mut VecDeque<SinkRecord>, feedback: &'a mut Feedback) -> Step<'a> {
        Box::pin(async {
            let (count, mut errors) = match self.next_texts(records) {
                Ok(texts) => (texts.len(), self.deliver(texts).await?),
                Err(error) => (1, [(0, error)].into()),
            };
            for (index, record) in records.drain(..count).enumerate() {
                feedback.rejected.extend(errors.remove(&index).map(|error| (record.origin, error)));
            }
            Ok(())
        })
    }

    fn flush<'a>(&'a mut self, _: Flush, _: &'a mut Positions, _: &'a mut Feedback) -> Step<'a> {
        Box::pin(async { Ok(()) })
    }
}

impl PlugInSink {
    pub(crate) fn new(program: Program, opening: Opening, process: Process, notices: Notices) -> Self {
        Self {
            program,
            opening,
            process: Some(process),
            codec: Codec::new(),
            topic_ids: BTreeMap::new(),
            notices,
        }
    }

    /// The first records as JSON, or the error of the very first one.
    fn next_texts(&mut self, records: &VecDeque<SinkRecord>) -> Result<Vec<Raw>, DataError> {
        let (mut texts, mut size_bytes) = (Vec::new(), 0);
        for record in records.iter().take(RECORDS_MAX) {
            let topic_id = self.topic_ids.get(&record.origin.partition.topic).unwrap_or(&Uuid::ZERO);
            match self.codec.write(record, *topic_id) {
                Ok(text) if size_bytes < REQUEST_BYTES => {
                    size_bytes += text.len();
                    texts.push(text);
                }
                Err(error) if texts.is_empty() => return Err(error),
                _ => break,
            }
        }
        Ok(texts)
    }

    /// Returns the errors of the rejected records by their index.
    async fn deliver(&mut self, records: Vec<Raw>) -> Result<BTreeMap<usize, DataError>, Fault> {
        let mut process = match self.process.take() {
            Some(process) => process,
            None => self.program.start::<Done>(&Request::Open(&self.opening)).await?.0,
        };
        let count = records.len();
        let Written { rejected, dropped } = process.call(&Request::Put { records }).await?;
        if rejected.len() > count || rejected.iter().any(|rejection| rejection.index >= count) {
            return Err(breach("it rejects a record that the request does not have"));
        }
        self.notices.dropped(DROPPED, dropped, format_args!("request {}", process.last_id));
        self.process = Some(process);
        let error = |cause: &str| DataError::new(self.program.passwords.shown(cause));
        Ok(rejected.iter().map(|Rejection { index, cause }| (*index, error(cause))).collect())
    }
}
