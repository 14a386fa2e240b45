//! What OffsetCommit and TxnOffsetCommit share: topics that are named by id or by name, and a result for each partition.

use group_coordinator::offsets::{CommitOffset, CommittedPartition};
use metadata::{MetadataImage, TopicImage};
use types::{ErrorCode, LeaderEpoch, Offset, TopicPartition, Uuid};

use super::doubled::Places;
use super::errors;

/// A topic in a request. Each version has either its id or its name.
#[derive(Clone, Copy, Debug)]
pub(crate) struct AskedTopic<'a> {
    pub(crate) id: Uuid,
    pub(crate) name: &'a str,
}

/// A partition in a request.
#[derive(Debug)]
pub(crate) struct AskedOffset {
    pub(crate) partition: i32,
    pub(crate) offset: i64,
    /// Below 0: none.
    pub(crate) leader_epoch: i32,
    pub(crate) metadata: Option<String>,
}

/// A topic in an answer, with the index and the result of each partition.
#[derive(Debug)]
pub(crate) struct TopicResults {
    pub(crate) id: Uuid,
    pub(crate) name: String,
    pub(crate) partitions: Vec<(i32, ErrorCode)>,
}

/// The results of a commit as they grow, each topic once.
#[derive(Default)]
pub(crate) struct CommitResults {
    by_id: bool,
    topics: Vec<TopicResults>,
    /// Of the topics, by id or by name.
    places: Places<(Uuid, String)>,
    /// The partitions that the group decides about, with the ids of their topics.
    passed_on: Vec<(TopicPartition, Uuid)>,
}

impl CommitResults {
    /// For a request that names its topics by id, or else by name.
    pub(crate) fn new(by_id: bool) -> Self {
        Self { by_id, ..Self::default() }
    }

    /// Refuses these partitions of a topic.
    pub(crate) fn refuse(
        &mut self,
        topic: AskedTopic<'_>,
        partitions: impl Iterator<Item = i32>,
        error: ErrorCode,
    ) {
        partitions.for_each(|partition| self.add(topic, partition, error));
    }

    /// Adds the offsets of partitions that exist and may be read to `offsets`, and refuses the others.
    pub(crate) fn sort(
        &mut self,
        image: &MetadataImage,
        may_read: impl FnOnce(&str) -> bool,
        topic: AskedTopic<'_>,
        asked: impl Iterator<Item = AskedOffset>,
        offsets: &mut Vec<CommitOffset>,
    ) {
        let found = match self.find(image, may_read, topic) {
            Ok(found) => found,
            Err(error) => return self.refuse(topic, asked.map(|asked| asked.partition), error),
        };
        for asked in asked {
            let partition = TopicPartition::new(found.name.clone(), asked.partition);
            if found.partition(partition.partition).is_none() {
                self.add(topic, asked.partition, ErrorCode::UnknownTopicOrPartition);
                continue;
            }
            self.passed_on.push((partition.clone(), found.id));
            offsets.push(CommitOffset {
                partition,
                topic_id: Some(found.id),
                offset: Offset(asked.offset),
                leader_epoch: Some(LeaderEpoch(asked.leader_epoch)).filter(|epoch| epoch.0 >= 0),
                metadata: asked.metadata.unwrap_or_default(),
            });
        }
    }

    /// All results. `of_offset` has those of the group, by the index in the offsets of [`Self::sort`].
    pub(crate) fn finish(mut self, of_offset: impl Fn(usize) -> ErrorCode) -> Vec<TopicResults> {
        for (at, (partition, id)) in std::mem::take(&mut self.passed_on).into_iter().enumerate() {
            self.add(AskedTopic { id, name: &partition.topic }, partition.partition.0, of_offset(at));
        }
        self.topics
    }

    fn find<'a>(
        &self,
        image: &'a MetadataImage,
        may_read: impl FnOnce(&str) -> bool,
        topic: AskedTopic<'_>,
    ) -> Result<&'a TopicImage, ErrorCode> {
        let found = match self.by_id {
            true => Some(image.topics.by_id(topic.id).ok_or(ErrorCode::UnknownTopicId)?),
            false => image.topics.by_name(topic.name),
        };
        if !may_read(found.map_or(topic.name, |found| &*found.name)) {
            return Err(ErrorCode::TopicAuthorizationFailed);
        }
        found.map(|found| &**found).ok_or(ErrorCode::UnknownTopicOrPartition)
    }

    fn add(&mut self, topic: AskedTopic<'_>, partition: i32, error: ErrorCode) {
        let topics = &mut self.topics;
        let (id, name) = if self.by_id { (topic.id, "") } else { (Uuid::ZERO, topic.name) };
        // Partitions of one topic mostly come together.
        let place = match topics.last() {
            Some(last) if last.id == id && last.name == name => topics.len() - 1,
            _ => self.places.of((id, name.to_owned()), topics.len()),
        };
        if place == topics.len() {
            topics.push(TopicResults { id, name: name.to_owned(), partitions: Vec::new() });
        }
        topics[place].partitions.push((partition, error));
    }
}

/// The result of the offset at an index, by what the group has answered.
pub(crate) fn result_at(reply: &Result<Vec<CommittedPartition>, ErrorCode>, at: usize) -> ErrorCode {
    match reply {
        Ok(committed) => {
            let error = committed.get(at).and_then(|committed| committed.error);
            error.map_or(ErrorCode::None, |error| errors::group_error(&error))
        }
        Err(error) => *error,
    }
}
