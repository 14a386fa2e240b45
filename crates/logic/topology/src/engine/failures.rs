//! Dropped records, error policies and dead letters.

use std::error::Error;

use types::TopicPartition;

use super::Context;
use crate::error::{BoxError, Flow, Halt, Line, OnError, Stage, StateError, TaskError};
use crate::graph::{Destination, GLOBAL};
use crate::record::RawRecord;

/// Why an operator has dropped a record.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum DropReason {
    /// The operator needs a key.
    NullKey,
    /// The operator needs a value.
    NullValue,
    /// The time that was extracted from the record is negative.
    NegativeTime,
    /// An update of a versioned table is out of order, or an answer in a foreign-key join is for a row that has changed since.
    Outdated,
    /// A window of the record has closed, or its time has expired in a store.
    Late,
    /// The record has failed, and was skipped or became a dead letter.
    Failed(Stage),
}

impl Context<'_> {
    /// Counts the current record as dropped. It never fails; an operator returns its result.
    pub(crate) fn drop_record(&mut self, reason: DropReason) -> Flow {
        *self.task.drops.entry(reason).or_default() += 1;
        Ok(())
    }

    /// Stops the task, whatever the policies are.
    #[cold]
    pub(crate) fn halt(&mut self, stage: Stage, cause: BoxError) -> Halt {
        let error = self.error(stage, None, cause);
        self.task.failure.get_or_insert(error);
        Halt
    }

    /// Stops the task if a store has failed.
    pub(crate) fn check<T>(&mut self, result: Result<T, StateError>) -> Flow<T> {
        result.map_err(|error| self.halt(Stage::State, error.into()))
    }

    /// Fails if the task has stopped. The application's code may have ignored a [`Halt`].
    pub(crate) fn alive(&self) -> Flow {
        if self.task.failure.is_some() { Err(Halt) } else { Ok(()) }
    }

    /// Applies the policy of `stage` to the current record. `Ok` means that the operator continues without it.
    #[cold]
    pub(crate) fn fail(&mut self, stage: Stage, operator: Option<Line>, cause: BoxError) -> Flow {
        self.alive()?;
        let error = self.error(stage, operator, cause);
        match self.graph.policies.get(&stage) {
            None | Some(OnError::Stop) => {
                self.task.failure = Some(error);
                return Err(Halt);
            }
            Some(OnError::Skip) => {}
            // Each instance reads the topic of a global store, and would write the same letter.
            Some(OnError::DeadLetter(_)) if self.task.id.subtopology == GLOBAL => {}
            Some(OnError::DeadLetter(topic)) => self.send_dead_letter(topic, &error)?,
        }
        self.output.skipped(&error);
        self.drop_record(DropReason::Failed(stage))
    }

    fn error(&self, stage: Stage, operator: Option<Line>, cause: BoxError) -> TaskError {
        let record = self
            .origin()
            .map(|origin| (TopicPartition::new(&*origin.topic, origin.partition), origin.offset));
        TaskError { stage, record, operator, cause: cause.into() }
    }

    fn send_dead_letter(&mut self, topic: &str, error: &TaskError) -> Flow {
        let source = self.task.current.source.clone();
        let mut letter =
            source.as_deref().map_or_else(|| RawRecord::new(None, None, self.timestamp()), RawRecord::from);
        if letter.timestamp < 0 {
            letter.timestamp = self.now_ms;
        }
        let chain = std::iter::successors(Some(error as &dyn Error), |error| (*error).source());
        let trace = chain.map(ToString::to_string).collect::<Vec<_>>().join("\nCaused by: ");
        letter.headers.push("__streams.errors.exception", format!("{:?}", error.stage));
        letter.headers.push("__streams.errors.message", error.cause.to_string());
        letter.headers.push("__streams.errors.stacktrace", trace);
        if let Some(origin) = self.origin() {
            letter.headers.push("__streams.errors.topic", &*origin.topic);
            letter.headers.push("__streams.errors.partition", origin.partition.to_string());
            letter.headers.push("__streams.errors.offset", origin.offset.to_string());
        }
        let sent =
            self.output.send_by_key(&Destination { topic: topic.into(), index: None }, letter.key, &letter);
        self.require_sent(sent)
    }
}
