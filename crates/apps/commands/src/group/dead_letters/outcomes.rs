//! What has become of the letters: a row for each partition of originals and each outcome, so that a million letters need few.

use std::collections::BTreeMap;

use operations::arguments::ChangeArguments;
use terminal::failure::{Failure, FailureClass};
use terminal::output::{Column, Report, Value, View, column, words};
use types::TopicPartition;

use super::letter_set::{LetterRange, LetterSet};
use super::verdict::Obstacle;

const COLUMNS: &[Column] = &[
    column("LETTERS", "letters"),
    column("COUNT", "count"),
    column("TOPIC", "topic"),
    column("PARTITION", "partition"),
    column("OUTCOME", "outcome"),
    column("REASON", "reason"),
];

/// The ranges of letters in a row for people. Programs get all.
const SHOWN_MAX: usize = 5;

/// Different errors that are reported.
const FAILURES_MAX: usize = 10;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Outcome {
    Sent,
    CopySent,
    /// Another letter has named the same record.
    Doubled,
    SentBefore,
    Left(Obstacle),
    Failed,
}

#[derive(Default)]
pub(super) struct Outcomes {
    rows: BTreeMap<(Outcome, Option<TopicPartition>), (LetterSet, usize)>,
    pub(super) failures: Vec<Failure>,
}

impl Outcomes {
    pub(super) fn add(
        &mut self,
        letter: LetterRange,
        origin: Option<TopicPartition>,
        outcome: Result<Outcome, Failure>,
    ) {
        let outcome = outcome.unwrap_or_else(|failure| {
            if self.failures.len() < FAILURES_MAX
                && !self.failures.iter().any(|known| known.each() == failure.each())
            {
                self.failures.push(failure);
            }
            Outcome::Failed
        });
        let (letters, count) = self.rows.entry((outcome, origin)).or_default();
        letters.insert(letter);
        *count += 1;
    }

    pub(super) fn is_empty(&self) -> bool {
        self.rows.is_empty()
    }

    /// The error for the letters that cannot be sent back, if there are any.
    pub(super) fn left(&self) -> Option<Failure> {
        let left = self.rows.iter().filter(|((outcome, _), _)| matches!(outcome, Outcome::Left(_)));
        let count = left.map(|(_, (_, count))| *count).reduce(usize::saturating_add)?;
        Some(Failure::new(
            FailureClass::Failed,
            "not-sent-back",
            format!("{} cannot be sent back", words::counted(count, "letter")),
        ))
    }

    pub(super) fn report(&self, change: &ChangeArguments) -> Report {
        let items = self.rows.iter().map(|((outcome, partition), (letters, count))| {
            let (outcome, reason) = match outcome {
                Outcome::Sent => (change.done("sent back"), None),
                Outcome::CopySent => (
                    change.done("sent back"),
                    Some("the original is gone: this is the letter's copy".to_owned()),
                ),
                Outcome::Doubled => {
                    (change.done("skipped"), Some("another letter names the same record".to_owned()))
                }
                Outcome::SentBefore => (change.done("skipped"), Some("it was sent back before".to_owned())),
                Outcome::Left(obstacle) => ("cannot be sent back".to_owned(), Some(obstacle.to_string())),
                Outcome::Failed => ("failed".to_owned(), None),
            };
            let names = letters.names();
            let shown = names
                .iter()
                .take(SHOWN_MAX)
                .map(String::as_str)
                .chain((names.len() > SHOWN_MAX).then_some("…"));
            let shown = Vec::from_iter(shown).join(" ");
            Value::object([
                ("name", names.join(" ").into()),
                ("letters", Value::list(names).in_words(shown)),
                ("count", (*count).into()),
                ("topic", partition.as_ref().map(|it| &*it.topic).into()),
                ("partition", partition.as_ref().map(|it| it.partition.0).into()),
                ("outcome", outcome.into()),
                ("reason", reason.into()),
            ])
        });
        Report::many(items.collect(), View::Table(COLUMNS))
    }
}
