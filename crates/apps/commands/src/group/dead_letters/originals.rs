//! Looks for the records that dead letters name.

use std::collections::BTreeMap;
use std::ops::Range;

use client::admin::Admin;
use client::consumer::IsolationLevel;
use operations::any_group::Group;
use operations::log_reader::{self, Reader, Record};
use terminal::failure::Failure;
use types::{Offset, TopicPartition};

use super::verdict::{Obstacle, Source};

/// A partition before anything was sent to it.
#[derive(Clone, Debug)]
struct Log {
    source: Source,
    committed: Range<i64>,
    end: i64,
}

pub(super) struct Originals<'a> {
    admin: &'a Admin,
    reader: &'a mut Reader,
    /// Those of the group.
    offsets: BTreeMap<TopicPartition, Option<Offset>>,
    /// `None`: it does not exist. One that has failed is not asked again, or each of its letters would wait for a timeout.
    logs: BTreeMap<TopicPartition, Result<Option<Log>, Failure>>,
}

impl<'a> Originals<'a> {
    pub(super) async fn of_group(
        admin: &'a Admin,
        group: &str,
        reader: &'a mut Reader,
    ) -> Result<Self, Failure> {
        let (mut offsets, mut logs) = (BTreeMap::new(), BTreeMap::new());
        for (partition, position) in Group::find(admin, group).await?.positions().await? {
            match position {
                Ok(position) => drop(offsets.insert(partition, position.offset)),
                Err(error) => drop(logs.insert(partition, Err(error.into()))),
            }
        }
        Ok(Self { admin, reader, offsets, logs })
    }

    /// The record at an offset, or why there is none.
    ///
    /// # Errors
    /// If the partition cannot be read.
    pub(super) async fn find(
        &mut self,
        partition: &TopicPartition,
        offset: i64,
    ) -> Result<(Source, Result<Record, Obstacle>), Failure> {
        if !self.logs.contains_key(partition) {
            let log = self.look_at(partition).await;
            self.logs.insert(partition.clone(), log);
        }
        let Some(log) = self.logs[partition].clone()? else {
            return Ok((Source::default(), Err(Obstacle::NoPartition)));
        };
        let found = match offset {
            _ if offset < log.committed.start => Err(Obstacle::Deleted),
            _ if offset >= log.end => Err(Obstacle::AfterEnd),
            _ if offset >= log.committed.end => Err(Obstacle::Undecided),
            _ => {
                let read = self.reader.first(partition, offset..offset + 1).await;
                read.inspect_err(|failure| drop(self.logs.insert(partition.clone(), Err(failure.clone()))))?
                    .ok_or(Obstacle::Removed)
            }
        };
        Ok((log.source, found))
    }

    async fn look_at(&mut self, partition: &TopicPartition) -> Result<Option<Log>, Failure> {
        let topic = log_reader::find_topic(self.admin, &partition.topic).await?;
        let Some(topic) =
            topic.filter(|topic| topic.partitions.iter().any(|it| it.index == partition.partition))
        else {
            return Ok(None);
        };
        let policies = self.admin.topic_config_values(&[topic.name], "cleanup.policy").await?;
        let committed = log_reader::extent(self.admin, partition).await?;
        let source = Source {
            is_read: self.offsets.get(partition).is_some_and(Option::is_some),
            is_compacted: policies.values().next().map(|policy| policy.contains("compact")),
            first_ms: self
                .reader
                .first(partition, committed.clone())
                .await?
                .map(|record| record.timestamp_ms),
        };
        Ok(Some(Log {
            source,
            committed,
            end: log_reader::end_of(self.admin, partition, IsolationLevel::ReadUncommitted).await?,
        }))
    }
}
