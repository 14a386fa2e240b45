//! The groups of a snapshot, with their offsets.

use std::collections::BTreeMap;

use client::ClientError;
use client::admin::{Admin, GroupListing, GroupsFilter};
use types::TopicPartition;

use super::{GroupSnapshot, Snapshot};
use crate::any_group::GroupType;

impl Snapshot {
    /// Lists up to `groups_max` groups, and adds all but the share groups. Returns the share groups, which need the ends of the logs.
    pub async fn list_groups(&mut self, admin: &Admin, groups_max: usize) -> Vec<GroupListing> {
        let listed = match admin.list_groups_by_broker(&GroupsFilter::default()).await {
            Ok(listed) => listed,
            Err(error) => {
                (self.problem, self.lacks_groups) = (Some(error), true);
                return Vec::new();
            }
        };
        self.lacks_groups = listed.values().any(Result::is_err);
        let mut listed: Vec<GroupListing> = listed.into_values().flatten().flatten().collect();
        self.group_count = listed.len();
        listed.truncate(groups_max);
        let share_groups =
            listed.extract_if(.., |group| group.group_type == GroupType::Share.name()).collect();
        self.add_groups(admin, listed).await;
        share_groups
    }

    /// Adds share groups. `end_of` returns the log end offset of a partition.
    pub(super) async fn add_share_groups(
        &mut self,
        admin: &Admin,
        asked: Vec<GroupListing>,
        end_of: &dyn Fn(&TopicPartition) -> Option<i64>,
    ) {
        let mut states: BTreeMap<_, _> =
            asked.into_iter().map(|listed| (listed.group, listed.state)).collect();
        for (group, lags) in admin.list_offsets_of_share_groups(&Vec::from_iter(states.keys().cloned())).await
        {
            self.lacks_groups |= lags
                .as_ref()
                .map_or_else(ClientError::is_retriable, |lags| lags.values().any(Result::is_err));
            let committed = lags.into_iter().flatten().filter_map(|(partition, offset)| {
                let done = end_of(&partition)? - offset.ok()?.lag?;
                Some((partition, done.max(0)))
            });
            let snapshot = GroupSnapshot {
                state: states.remove(&group).unwrap_or_default(),
                group_type: GroupType::Share.name().to_owned(),
                committed: committed.collect(),
            };
            self.groups.insert(group, snapshot);
        }
    }

    async fn add_groups(&mut self, admin: &Admin, asked: Vec<GroupListing>) {
        let names: Vec<String> = asked.iter().map(|listed| listed.group.clone()).collect();
        let mut committed = admin.list_offsets_of_groups(&names).await.unwrap_or_default();
        for listed in asked {
            let committed = committed.remove(&listed.group);
            // A group that was deleted at the same time has no offsets.
            self.lacks_groups |=
                committed.as_ref().is_none_or(|it| it.as_ref().is_err_and(ClientError::is_retriable));
            let committed = committed.and_then(Result::ok).unwrap_or_default();
            let committed = committed.into_iter().map(|(partition, it)| (partition, it.offset.0)).collect();
            self.groups.insert(
                listed.group,
                GroupSnapshot { state: listed.state, group_type: listed.group_type, committed },
            );
        }
    }
}
