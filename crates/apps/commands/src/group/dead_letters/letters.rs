//! The dead letters of one group, one after the other. Their topic may also have those of others.

use std::collections::VecDeque;
use std::ops::Range;

use clap::Args;
use client::admin::{Admin, ConfigResource, ResourceType};
use terminal::failure::Failure;
use types::TopicPartition;

use super::letter::Letter;
use super::letter_set::{LetterRange, LetterSet};
use super::log::{self, Reader};
use super::receipts::Receipts;
use crate::any_group::Group;
use crate::{completion, missing};

/// The setting of a group that names the topic.
const TOPIC_KEY: &str = "errors.deadletterqueue.topic.name";

/// Which letters are meant.
#[derive(Args, Clone, Debug)]
pub struct LetterArguments {
    /// The share group.
    #[arg(add = completion::groups())]
    pub group: String,

    /// Only these letters, by their partition and offsets in the topic of dead letters: 0:17, 0:17-20, or 0:17- for all from there on.
    #[arg(value_name = "LETTER")]
    pub letters: Vec<LetterRange>,

    /// The topic of dead letters [default: the group's errors.deadletterqueue.topic.name].
    #[arg(long, value_name = "TOPIC", add = completion::topics())]
    pub from: Option<String>,
}

/// The letters that were there when it was opened: a record that is sent back and fails again is not among them.
pub(super) struct Letters<'a> {
    arguments: &'a LetterArguments,
    reader: &'a mut Reader,
    pub(super) topic: String,
    pub(super) receipts: Receipts,
    sent: LetterSet,
    /// Whether those that were sent back are returned, too.
    includes_sent: bool,
    left: VecDeque<(TopicPartition, Range<i64>)>,
    returned: LetterSet,
}

impl<'a> Letters<'a> {
    /// The named letters, or all that wait.
    pub(super) async fn open(
        admin: &Admin,
        arguments: &'a LetterArguments,
        reader: &'a mut Reader,
    ) -> Result<Self, Failure> {
        let topic = match &arguments.from {
            Some(topic) => topic.clone(),
            None => topic_of(admin, &arguments.group).await?,
        };
        let Some(described) = log::find_topic(admin, &topic).await? else {
            return Err(missing::topic(admin, &topic).await);
        };
        let includes_sent = !arguments.letters.is_empty();
        let indexes = described.partitions.iter().map(|it| it.index.0);
        let wanted: LetterSet = match includes_sent {
            true => arguments.letters.iter().copied().collect(),
            false => {
                indexes.clone().map(|partition| LetterRange { partition, first: 0, last: i64::MAX }).collect()
            }
        };
        let mut left = VecDeque::new();
        for ranges in Vec::from_iter(wanted.ranges()).chunk_by(|one, next| one.partition == next.partition) {
            let Some(index) = indexes.clone().find(|index| *index == ranges[0].partition) else { continue };
            let partition = TopicPartition::new(topic.as_str(), index);
            let Range { start, end } = log::extent(admin, &partition).await?;
            left.extend(
                ranges
                    .iter()
                    .map(|it| (partition.clone(), it.first.max(start)..it.last.saturating_add(1).min(end))),
            );
        }
        let receipts = Receipts::of(&described);
        let sent = receipts.read(admin, reader).await?;
        Ok(Self {
            arguments,
            reader,
            topic,
            receipts,
            sent,
            includes_sent,
            left,
            returned: LetterSet::default(),
        })
    }

    pub(super) fn include_sent(&mut self) {
        self.includes_sent = true;
    }

    pub(super) fn was_sent(&self, letter: &Letter) -> bool {
        self.sent.overlap(letter.name()).is_some()
    }

    pub(super) async fn next(&mut self) -> Result<Option<Letter>, Failure> {
        while let Some((partition, offsets)) = self.left.front_mut() {
            let Some(record) = self.reader.first(partition, offsets.clone()).await? else {
                self.left.pop_front();
                continue;
            };
            let letter = Letter { partition: partition.partition.0, record };
            let skipped = self.sent.overlap(letter.name()).filter(|_| !self.includes_sent);
            offsets.start = skipped.unwrap_or(letter.name()).last.saturating_add(1);
            if skipped.is_none() && letter.header("group") == Some(&self.arguments.group) {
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
    match entries.find(|entry| entry.name == TOPIC_KEY).and_then(|entry| entry.value) {
        Some(topic) if !topic.is_empty() => Ok(topic),
        _ if Group::find(admin, group).await?.description.is_none() => {
            Err(missing::group(admin, group).await)
        }
        _ => Err(Failure::not_found(
            "dead-letters",
            format!("the group {group} has no topic for dead letters: its {TOPIC_KEY} is not set"),
        )),
    }
}
