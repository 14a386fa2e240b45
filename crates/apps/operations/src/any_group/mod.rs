//! Groups of any type: share groups have their own requests, and a start offset where others have a committed one.

mod deliveries;
mod description;

use std::collections::BTreeMap;

use client::ClientError;
use client::admin::{Admin, GroupDescription, OffsetToCommit, Outcomes};
use types::measures::lag;
use types::{ErrorCode, Offset, TopicPartition};

pub use self::deliveries::{add_waits_of_leaders, warn_of_rejected_letters};
pub use self::description::{Described, GroupType, describe};

/// Where a group is in a partition.
#[derive(Clone, Copy, Debug, Default)]
pub struct Position {
    /// Where it goes on; `None` if a share group has not begun.
    pub offset: Option<Offset>,
    /// That of a share group, which does not follow from the offset.
    pub lag: Option<i64>,
}

impl Position {
    /// The records that the group can still read in a log with these offsets. Deleted records are no lag.
    pub fn lag_in(self, start: Option<Offset>, end: Option<Offset>) -> Option<i64> {
        let lag = self.lag.or_else(|| lag(self.offset?, end?))?;
        Some(start.zip(end).map_or(lag, |(start, end)| lag.min((end.0 - start.0).max(0))))
    }
}

/// A group whose type is known.
pub struct Group<'a> {
    admin: &'a Admin,
    name: &'a str,
    is_share: bool,
    /// `None` if it does not exist.
    pub description: Option<GroupDescription>,
}

impl<'a> Group<'a> {
    /// Describes the group, which need not exist.
    pub async fn find(admin: &'a Admin, name: &'a str) -> Result<Self, ClientError> {
        let description = match describe(admin, &[name.to_owned()]).await?.into_values().next() {
            Some(Err(error)) if error.code() != Some(ErrorCode::GroupIdNotFound) => return Err(error),
            described => described.and_then(Result::ok),
        };
        Ok(Self::new(admin, name, description.map(|it| it.common)))
    }

    /// A group that is already described.
    pub fn new(admin: &'a Admin, name: &'a str, description: Option<GroupDescription>) -> Self {
        Self {
            admin,
            name,
            is_share: description.as_ref().map(GroupType::of) == Some(GroupType::Share),
            description,
        }
    }

    /// If it does not exist, its first offsets create a share group.
    pub fn create_as_share_group(&mut self) {
        self.is_share |= self.description.is_none();
    }

    /// Its partitions. Those of a share group can fail one by one.
    pub async fn positions(&self) -> Result<Outcomes<TopicPartition, Position>, ClientError> {
        if self.is_share {
            let offsets = self.admin.list_share_group_offsets(self.name).await?.into_iter();
            return Ok(offsets
                .map(|(partition, it)| {
                    (partition, it.map(|it| Position { offset: it.start_offset, lag: it.lag }))
                })
                .collect());
        }
        let offsets = self.admin.list_group_offsets(self.name).await?.into_iter();
        Ok(offsets
            .map(|(partition, it)| (partition, Ok(Position { offset: Some(it.offset), lag: None })))
            .collect())
    }

    /// The offsets of its positions, if all are known.
    pub async fn offsets(&self) -> Result<BTreeMap<TopicPartition, Option<Offset>>, ClientError> {
        self.positions()
            .await?
            .into_iter()
            .map(|(partition, position)| Ok((partition, position?.offset)))
            .collect()
    }

    /// Sets the committed offsets, or a share group's start offsets.
    pub async fn alter_offsets(
        &self,
        offsets: BTreeMap<TopicPartition, Offset>,
    ) -> Result<Outcomes<TopicPartition, ()>, ClientError> {
        if self.is_share {
            return self.admin.alter_share_group_offsets(self.name, &offsets).await;
        }
        let commit = |(partition, offset)| {
            (partition, OffsetToCommit { offset, leader_epoch: None, metadata: String::new() })
        };
        self.admin.alter_group_offsets(self.name, &offsets.into_iter().map(commit).collect()).await
    }

    /// A share group forgets the whole topics of the partitions.
    pub async fn delete_offsets(
        &self,
        partitions: Vec<TopicPartition>,
    ) -> Result<Outcomes<TopicPartition, ()>, ClientError> {
        if !self.is_share {
            return self.admin.delete_group_offsets(self.name, &partitions.into_iter().collect()).await;
        }
        let topics = partitions.iter().map(|partition| partition.topic.to_string()).collect();
        let deleted = self.admin.delete_share_group_offsets(self.name, &topics).await?;
        Ok(partitions
            .into_iter()
            .filter_map(|partition| Some((partition.clone(), deleted.get(&*partition.topic)?.clone())))
            .collect())
    }
}
