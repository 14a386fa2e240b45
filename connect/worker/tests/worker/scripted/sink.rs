//! A sink for one partition. It asks its test about one record in each `put`, and then asks the worker for a flush. So the commits do
//! not depend on how the records are divided into polls.

use std::collections::VecDeque;
use std::time::Duration;

use client::Offset;
use connect_model::DataError;
use connector::{Fault, Feedback, Flush, Positions, Sink, SinkRecord, Step};
use tokio::sync::mpsc::UnboundedSender;
use tokio::sync::oneshot;

/// A call of [`Sink::put`], which lasts until the test answers.
pub struct Offer {
    pub(super) offset: Offset,
    verdict: oneshot::Sender<Verdict>,
}

/// What the sink does with a record.
#[derive(Debug)]
pub enum Verdict {
    /// Delivers the record, and all earlier ones that it has taken.
    Deliver,
    /// Takes the record, and lowers the position of each flush to it.
    Buffer,
    /// As [`Self::Buffer`], but the next flush has a temporary fault before it lowers anything.
    FailFlush,
    /// Rejects the record with this message.
    Reject(&'static str),
    /// Leaves the record, with a temporary fault.
    Leave,
}

impl Offer {
    pub fn answer(self, verdict: Verdict) {
        self.verdict.send(verdict).expect("the task still runs");
    }
}

pub(super) struct ScriptedSink {
    test: UnboundedSender<Offer>,
    first_buffered: Option<Offset>,
    flush_fault: Option<Fault>,
}

impl ScriptedSink {
    pub(super) fn new(test: UnboundedSender<Offer>) -> Self {
        Self { test, first_buffered: None, flush_fault: None }
    }
}

impl Sink for ScriptedSink {
    fn put<'a>(&'a mut self, records: &'a mut VecDeque<SinkRecord>, feedback: &'a mut Feedback) -> Step<'a> {
        Box::pin(async move {
            let origin = records[0].origin.clone();
            let (verdict, answered) = oneshot::channel();
            self.test.send(Offer { offset: origin.offset, verdict }).map_err(Fault::temporary)?;
            feedback.flush_within = Some(Duration::ZERO);
            match answered.await.map_err(Fault::temporary)? {
                Verdict::Deliver => self.first_buffered = None,
                Verdict::Buffer => _ = self.first_buffered.get_or_insert(origin.offset),
                Verdict::FailFlush => {
                    self.first_buffered.get_or_insert(origin.offset);
                    self.flush_fault = Some(Fault::temporary("the target is down"));
                }
                Verdict::Reject(message) => feedback.rejected.push((origin, DataError::new(message))),
                Verdict::Leave => return Err(Fault::temporary("the target is down")),
            }
            records.pop_front();
            Ok(())
        })
    }

    fn flush<'a>(&'a mut self, _: Flush, positions: &'a mut Positions, _: &'a mut Feedback) -> Step<'a> {
        Box::pin(async move {
            if let Some(fault) = self.flush_fault.take() {
                return Err(fault);
            }
            if let Some(first) = self.first_buffered {
                positions.values_mut().for_each(|position| *position = first);
            }
            Ok(())
        })
    }
}
