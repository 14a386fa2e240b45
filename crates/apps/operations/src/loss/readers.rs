//! Names the groups that have not read the records that a command deletes.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use client::ClientError;
use client::admin::{Admin, GroupsFilter};
use terminal::output::words;
use tokio::time::timeout;
use types::{Offset, TopicPartition};

use crate::any_group::GroupType;
use crate::caller::Caller;
use crate::connect::with_short_timeouts;
use crate::extent::Extent;

/// The longest time for which the search for groups delays its command.
const SEARCH_TIME_MAX: Duration = Duration::from_secs(8);

/// The number of groups that a warning names.
const GROUPS_NAMED_MAX: usize = 10;

/// The offsets that are deleted in each partition.
pub(super) type Deleted = BTreeMap<TopicPartition, Extent>;

/// Warns of the groups whose offsets are before the end of deleted records.
pub(super) async fn warn(admin: &Admin, caller: &Caller<'_>, deleted: &Deleted) {
    if deleted.is_empty() {
        return;
    }
    let mut unread = BTreeMap::new();
    let counted = timeout(SEARCH_TIME_MAX, count(&with_short_timeouts(admin), deleted, &mut unread)).await;
    let mut unread = Vec::from_iter(unread);
    unread.sort_by_key(|(_, records)| std::cmp::Reverse(*records));
    for (group, records) in unread.iter().take(GROUPS_NAMED_MAX) {
        caller.warn(format!("group {group} has not read {records} of these records"));
    }
    if unread.len() > GROUPS_NAMED_MAX {
        let groups = words::counted(unread.len() - GROUPS_NAMED_MAX, "more group");
        caller.warn(format!("some of these records are also unread by {groups}"));
    }
    if !matches!(counted, Ok(Ok(true))) {
        caller.warn("not all groups could be checked for unread records".to_owned());
    }
}

/// Adds the number of deleted records that each group has not read to `unread`. Returns whether all groups were checked.
async fn count(
    admin: &Admin,
    deleted: &Deleted,
    unread: &mut BTreeMap<String, i64>,
) -> Result<bool, ClientError> {
    let mut add = |group: &str, partition: &TopicPartition, offset: Offset| {
        let records =
            deleted.get(partition).map_or(0, |it| Extent { begin: it.begin.max(offset), ..*it }.records());
        if records > 0 {
            *unread.entry(group.to_owned()).or_default() += records;
        }
    };
    let listed = admin.list_groups_by_broker(&GroupsFilter::default()).await?;
    let mut is_complete = listed.values().all(Result::is_ok);
    let types: BTreeMap<_, _> =
        listed.into_values().flatten().flatten().map(|it| (it.group, it.group_type)).collect();
    let names = |is_share: bool| {
        let of_kind = types.iter().filter(|(_, it)| (*it == GroupType::Share.name()) == is_share);
        Vec::from_iter(of_kind.map(|(name, _)| name.clone()))
    };
    for (group, offsets) in admin.list_offsets_of_groups(&names(false)).await? {
        is_complete &= offsets.is_ok();
        let offsets = offsets.unwrap_or_default();
        // In a topic that it reads, the group has not read a partition without an offset.
        for topic in BTreeSet::from_iter(offsets.keys().map(|it| &*it.topic)) {
            let partitions = deleted.range(TopicPartition::new(topic, 0)..).map(|(partition, _)| partition);
            for partition in partitions.take_while(|it| *it.topic == *topic) {
                add(&group, partition, offsets.get(partition).map_or(Offset(0), |it| it.offset));
            }
        }
    }
    for (group, offsets) in admin.list_offsets_of_share_groups(&names(true)).await {
        is_complete &= offsets.as_ref().is_ok_and(|it| it.values().all(Result::is_ok));
        for (partition, position) in offsets.into_iter().flatten() {
            if let Some(start) = position.ok().and_then(|it| it.start_offset) {
                add(&group, &partition, start);
            }
        }
    }
    Ok(is_complete)
}
