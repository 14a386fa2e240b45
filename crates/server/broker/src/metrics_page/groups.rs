//! Groups, their members, and what has happened to them.

use std::collections::BTreeMap;

use ::metrics::Page;
use ::metrics::items::{exported_topics as exported, groups};
use group_coordinator::GroupEvent;

use crate::coordinators::groups::{GroupCoordinator, KnownGroups};
use crate::share_groups::ShareGroups;

pub(super) fn write(known: &KnownGroups, page: &mut Page) {
    page.add(&groups::PARTITIONS, &["active"], known.shards);
    page.add(&groups::PARTITIONS, &["loading"], known.shards_loading);
    let mut offsets = 0_u64;
    let mut by_state: BTreeMap<(&str, &str), u64> = BTreeMap::new();
    for group in &known.groups {
        *by_state.entry((group.protocol, group.state)).or_default() += 1;
        offsets += group.committed.len() as u64;
        page.add(&exported::GROUP_MEMBERS, &[&group.group_id], group.members);
    }
    for ((protocol, state), count) in by_state {
        page.add(&groups::GROUPS, &[protocol, state], count);
    }
    page.add(&groups::OFFSETS, &[], offsets);
}

pub(super) fn write_share_sessions(share_groups: &ShareGroups, page: &mut Page) {
    let (sessions, partitions) = share_groups.session_counts();
    page.add(&groups::SHARE_SESSIONS, &[], sessions);
    page.add(&groups::SHARE_SESSION_PARTITIONS, &[], partitions);
}

/// What has happened to groups and offsets.
pub(super) fn write_activity(coordinator: &GroupCoordinator, page: &mut Page) {
    for event in GroupEvent::ALL {
        let (count, rate) = match event {
            GroupEvent::ClassicRebalance => (&groups::CLASSIC_REBALANCES, &groups::CLASSIC_REBALANCE_RATE),
            GroupEvent::ConsumerRebalance => (&groups::CONSUMER_REBALANCES, &groups::CONSUMER_REBALANCE_RATE),
            GroupEvent::ShareRebalance => (&groups::SHARE_REBALANCES, &groups::SHARE_REBALANCE_RATE),
            GroupEvent::StreamsRebalance => (&groups::STREAMS_REBALANCES, &groups::STREAMS_REBALANCE_RATE),
            GroupEvent::OffsetCommit => (&groups::OFFSET_COMMITS, &groups::OFFSET_COMMIT_RATE),
            GroupEvent::OffsetExpiration => (&groups::OFFSET_EXPIRATIONS, &groups::OFFSET_EXPIRATION_RATE),
            GroupEvent::OffsetDeletion => (&groups::OFFSET_DELETIONS, &groups::OFFSET_DELETION_RATE),
        };
        let (events, per_second) = coordinator.activity(event);
        page.add(count, &[], events);
        page.add(rate, &[], per_second);
    }
}
