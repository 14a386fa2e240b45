//! The dead letters of one group, one after the other. Their topic may also have those of others.

use std::collections::VecDeque;
use std::ops::Range;
use std::sync::Arc;

use clap::Args;
use client::admin::{Admin, ConfigResource, ConfigSource, ResourceType};
use operations::any_group::Group;
use operations::log_reader::{self, Reader};
use operations::workers::Secrets;
use operations::{completion, missing};
use terminal::failure::Failure;
use types::TopicPartition;

use super::letter::{Letter, Writer};
use super::letter_set::{LetterRange, LetterSet};
use super::receipts::Receipts;

/// The setting of a group that names the topic.
const TOPIC_KEY: &str = "errors.deadletterqueue.topic.name";

/// Which letters are meant.
#[derive(Args, Clone, Debug)]
pub struct LetterArguments {
    /// The share group.
    #[arg(add = completion::groups())]
    pub group: String,

    /// Only these dead letters, by partition and offset in the dead-letter topic: 0:17, 0:17-20, or 0:17- for all from there on.
    #[arg(value_name = "LETTER")]
    pub letters: Vec<LetterRange>,

    /// The dead-letter topic [default: the group's errors.deadletterqueue.topic.name, or dlq.share.GROUP].
    #[arg(long, value_name = "TOPIC", add = completion::topics())]
    pub from: Option<String>,

    /// The connector whose letters are meant. `group` is then its consumer group.
    #[arg(skip)]
    pub(crate) sink: Option<Sink>,
}

/// A sink connector.
#[derive(Clone, Debug)]
pub(crate) struct Sink {
    pub(crate) name: String,
    /// What is hidden in the causes of its letters.
    pub(crate) secrets: Arc<Secrets>,
}

/// The letters that were there when it was opened: a record that is sent back and fails again is not among them.
pub(super) struct Letters<'a> {
    arguments: &'a LetterArguments,
    reader: &'a mut Reader,
    pub(super) topic: String,
    pub(super) receipts: Receipts,
    /// The offsets that the arguments name, as far as the topic has them.
    pub(super) chosen: LetterSet,
    left: VecDeque<LetterRange>,
    returned: LetterSet,
}

impl<'a> Letters<'a> {
    /// No letter is selected yet.
    pub(super) async fn open(
        admin: &Admin,
        arguments: &'a LetterArguments,
        reader: &'a mut Reader,
    ) -> Result<Self, Failure> {
        let topic = match &arguments.from {
            Some(topic) => topic.clone(),
            None => topic_of(admin, &arguments.group).await?,
        };
        let Some(described) = log_reader::find_topic(admin, &topic).await? else {
            return Err(missing::topic(admin, &topic).await);
        };
        let indexes = described.partitions.iter().map(|it| it.index.0);
        let wanted: LetterSet = match arguments.letters.is_empty() {
            false => arguments.letters.iter().copied().collect(),
            true => {
                indexes.clone().map(|partition| LetterRange { partition, first: 0, last: i64::MAX }).collect()
            }
        };
        let mut chosen = LetterSet::default();
        for ranges in Vec::from_iter(wanted.ranges()).chunk_by(|one, next| one.partition == next.partition) {
            let Some(index) = indexes.clone().find(|index| *index == ranges[0].partition) else { continue };
            let partition = TopicPartition::new(topic.as_str(), index);
            let Range { start, end } = log_reader::extent(admin, &partition).await?;
            let present = ranges.iter().map(|it| LetterRange {
                first: it.first.max(start),
                last: it.last.min(end - 1),
                ..*it
            });
            present.filter(|it| it.first <= it.last).for_each(|range| chosen.insert(range));
        }
        let mut receipts = Receipts::of(&described, &arguments.group);
        receipts.read(admin, reader).await?;
        Ok(Self {
            arguments,
            reader,
            topic,
            receipts,
            chosen,
            left: VecDeque::new(),
            returned: LetterSet::default(),
        })
    }

    /// The named letters; without names, all that were not sent back.
    pub(super) fn named_or_waiting(&self) -> LetterSet {
        let mut letters = self.chosen.clone();
        if self.arguments.letters.is_empty() {
            letters.subtract(&self.receipts.journal.sent);
        }
        letters
    }

    /// Lets [`Self::next`] go through those of `letters` that are chosen.
    pub(super) fn select(&mut self, letters: &LetterSet) {
        self.left = letters.intersection(&self.chosen).ranges().collect();
    }

    /// Why the record was given up.
    pub(super) fn cause(&self, letter: &Letter) -> Option<String> {
        let Some(sink) = &self.arguments.sink else { return letter.header("message").map(str::to_owned) };
        Some(
            sink.secrets
                .in_line(letter.header("exception.message").or(letter.header("exception.class.name"))?),
        )
    }

    pub(super) fn was_sent(&self, letter: &Letter) -> bool {
        self.receipts.journal.sent.overlap(letter.name()).is_some()
    }

    pub(super) async fn next(&mut self) -> Result<Option<Letter>, Failure> {
        while let Some(range) = self.left.front_mut() {
            let partition = TopicPartition::new(self.topic.as_str(), range.partition);
            let Some(record) = self.reader.first(&partition, range.first..range.last + 1).await? else {
                self.left.pop_front();
                continue;
            };
            range.first = record.offset + 1;
            let writer = if self.arguments.sink.is_some() { Writer::Sink } else { Writer::Broker };
            let letter = Letter { partition: range.partition, record, writer };
            let is_own = match &self.arguments.sink {
                // By default, a sink writes letters without headers. They are shown as malformed, so that nobody overlooks them.
                Some(sink) => letter.header("connector.name").is_none_or(|name| name == sink.name),
                None => letter.header("group") == Some(&self.arguments.group),
            };
            if is_own {
                self.returned.insert(letter.name());
                return Ok(Some(letter));
            }
        }
        Ok(None)
    }

    /// After the last letter: fails if a name stood for none.
    pub(super) fn check_names(&self) -> Result<(), Failure> {
        let unknown = self.arguments.letters.iter().filter(|range| self.returned.overlap(**range).is_none());
        Failure::of_all(unknown.map(|range| {
            Failure::not_found(
                "dead-letters",
                format!("{} has no letter {range} of the group {}", self.topic, self.arguments.group),
            )
        }))
    }
}

async fn topic_of(admin: &Admin, group: &str) -> Result<String, Failure> {
    let described = admin.describe_configs(&[ConfigResource::new(ResourceType::Group, group)]).await?;
    let mut entries = described.into_values().next().transpose()?.into_iter().flatten();
    let entry = entries.find(|entry| entry.name == TOPIC_KEY);
    let is_set = entry.as_ref().is_some_and(|it| it.source == ConfigSource::Group);
    let default = config::default_dead_letter_topic(group);
    match entry.and_then(|entry| entry.value) {
        Some(topic) if !topic.is_empty() => Ok(topic),
        _ if log_reader::find_topic(admin, &default).await?.is_some() => Ok(default),
        _ if Group::find(admin, group).await?.description.is_none() => {
            Err(missing::group(admin, group).await)
        }
        _ if is_set => Err(Failure::not_found(
            "dead-letters",
            format!("the group {group} discards failed records: its {TOPIC_KEY} is empty"),
        )),
        _ => Err(Failure::not_found(
            "dead-letters",
            format!(
                "the group {group} has no dead letters: its {TOPIC_KEY} is not set, and {default} does not exist"
            ),
        )),
    }
}
