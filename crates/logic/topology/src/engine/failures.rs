//! Error policies and dead letters.

use std::error::Error;

use types::TopicPartition;

use super::{Context, DropReason, SendError};
use crate::error::{BoxError, Flow, Halt, Line, OnError, Stage, StateError, TaskError};
use crate::graph::{Destination, GLOBAL};
use crate::record::RawRecord;

/// The longest key of a dead letter that only names its record, in bytes, and its longest message, in characters.
const SHORT_LETTER_LENGTH_MAX: usize = 200;

impl Context<'_> {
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
        // The application has passed on the refusal of a row, which has had its policy.
        if cause.is::<Halt>() {
            return Ok(());
        }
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
        self.note_drop(DropReason::Failed(stage), Some(&error));
        Ok(())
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
        let message = error.cause.to_string();
        let sent = match self.send_letter(topic, letter.clone(), error.stage, [&message, &trace]) {
            // The headers of the error can make a record too large. A letter without its content still says where it is.
            Err(SendError::Refused(_)) => {
                let key = letter.key.map(|key| &key[..key.len().min(SHORT_LETTER_LENGTH_MAX)]);
                let mut short = RawRecord::new(key, Some(&[]), letter.timestamp.min(self.now_ms));
                short.headers.push("__streams.errors.truncated", "true");
                let message = String::from_iter(message.chars().take(SHORT_LETTER_LENGTH_MAX));
                self.send_letter(topic, short, error.stage, [&message, ""])
            }
            sent => sent,
        };
        self.require_sent(sent)
    }

    fn send_letter(
        &mut self,
        topic: &str,
        mut letter: RawRecord<'_>,
        stage: Stage,
        [message, trace]: [&str; 2],
    ) -> Result<(), SendError> {
        letter.headers.push("__streams.errors.exception", format!("{stage:?}"));
        letter.headers.push("__streams.errors.message", message);
        letter.headers.push("__streams.errors.stacktrace", trace);
        if let Some(origin) = self.origin() {
            letter.headers.push("__streams.errors.topic", &*origin.topic);
            letter.headers.push("__streams.errors.partition", origin.partition.to_string());
            letter.headers.push("__streams.errors.offset", origin.offset.to_string());
        }
        self.output.send_by_key(&Destination { topic: topic.into(), index: None }, letter.key, &letter)
    }
}
