//! Groups of any type: share groups have their own requests, and a start offset where others have a committed one.

use std::collections::BTreeMap;

use client::ClientError;
use client::admin::{Admin, GroupDescription, OffsetToCommit, Outcomes};
use types::{ErrorCode, Offset, TopicPartition};

/// The type and the protocol type of share groups.
pub(crate) const SHARE: &str = "share";

/// Describes groups of any type.
///
/// # Errors
/// If no broker answers.
pub async fn describe(
    admin: &Admin,
    groups: &[String],
) -> Result<Outcomes<String, GroupDescription>, ClientError> {
    let mut described = admin.describe_groups(groups).await?;
    let is_absent = |error: &ClientError| error.code() == Some(ErrorCode::GroupIdNotFound);
    let absent = described.iter().filter(|(_, group)| group.as_ref().is_err_and(is_absent));
    let absent: Vec<String> = absent.map(|(name, _)| name.clone()).collect();
    let has_none = |error: &ClientError| {
        matches!(error, ClientError::UnsupportedApi { .. })
            || error.code() == Some(ErrorCode::UnsupportedVersion)
    };
    match admin.describe_share_groups(&absent).await {
        Err(error) if has_none(&error) => {}
        found => described.extend(
            found?
                .into_iter()
                .filter(|(_, group)| !group.as_ref().is_err_and(|error| is_absent(error) || has_none(error))),
        ),
    }
    Ok(described)
}

/// A group whose type is known.
pub(crate) struct Group<'a> {
    admin: &'a Admin,
    name: &'a str,
    is_share: bool,
    /// `None` if it does not exist.
    pub(crate) description: Option<GroupDescription>,
}

impl<'a> Group<'a> {
    pub(crate) async fn find(admin: &'a Admin, name: &'a str) -> Result<Self, ClientError> {
        let description = match describe(admin, &[name.to_owned()]).await?.into_values().next() {
            Some(Err(error)) if error.code() != Some(ErrorCode::GroupIdNotFound) => return Err(error),
            described => described.and_then(Result::ok),
        };
        Ok(Self {
            admin,
            name,
            is_share: description.as_ref().is_some_and(|it| it.protocol_type == SHARE),
            description,
        })
    }

    /// Its partitions, and where it goes on in each; `None` in a partition in which a share group has not begun.
    pub(crate) async fn offsets(&self) -> Result<BTreeMap<TopicPartition, Option<Offset>>, ClientError> {
        if self.is_share {
            let offsets = self.admin.list_share_group_offsets(self.name).await?.into_iter();
            return offsets.map(|(partition, offset)| Ok((partition, offset?.start_offset))).collect();
        }
        Ok(self
            .admin
            .list_group_offsets(self.name)
            .await?
            .into_iter()
            .map(|(partition, it)| (partition, Some(it.offset)))
            .collect())
    }

    pub(crate) async fn alter_offsets(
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
    pub(crate) async fn delete_offsets(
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
