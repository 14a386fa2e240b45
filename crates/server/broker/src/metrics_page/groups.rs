//! Groups, their committed offsets and their lag.

use std::collections::BTreeMap;

use ::metrics::Page;
use ::metrics::items::{exported_topics as exported, groups};
use group_coordinator::{GroupEvent, GroupSummary};
use metadata::MetadataImage;
use types::TopicIdPartition;
use types::measures::lag;

use super::{PageContent, RemoteOffsets};
use crate::coordinators::groups::{GroupCoordinator, KnownGroups};
use crate::partitions::Partitions;
use crate::share_groups::ShareGroups;

pub(super) fn write(
    known: &KnownGroups,
    partitions: &Partitions,
    image: &MetadataImage,
    content: PageContent,
    remote: &RemoteOffsets,
    page: &mut Page,
) {
    page.add(&groups::PARTITIONS, &["active"], known.shards);
    page.add(&groups::PARTITIONS, &["loading"], known.shards_loading);
    let mut offsets = 0_u64;
    let mut by_state: BTreeMap<(&str, &str), u64> = BTreeMap::new();
    for group in &known.groups {
        *by_state.entry((group.protocol, group.state)).or_default() += 1;
        offsets += group.committed.len() as u64;
        page.add(&exported::GROUP_MEMBERS, &[&group.group_id], group.members);
        if content.partitions {
            write_offsets(partitions, image, group, remote, page);
        }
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

fn write_offsets(
    partitions: &Partitions,
    image: &MetadataImage,
    group: &GroupSummary,
    remote: &RemoteOffsets,
    page: &mut Page,
) {
    for (partition, committed) in &group.committed {
        let index = partition.partition.to_string();
        let labels = [&*group.group_id, &*partition.topic, &*index];
        page.add(&exported::GROUP_OFFSET, &labels, committed.0);
        let Some(topic_id) = image.topics.id_of(&partition.topic) else { continue };
        let id = TopicIdPartition { topic_id, partition: partition.partition };
        let here = partitions.get(&id);
        let end = match &here {
            Some(here) => Some(here.log().high_watermark()),
            None => remote.high_watermark(partition),
        };
        let Some(end) = end else { continue };
        // A group that has committed an offset after the end has no lag that could be told.
        let Some(lag) = lag(*committed, end) else { continue };
        page.add(&exported::GROUP_LAG, &labels, lag);
        let age_ms = || {
            let written_ms = match here {
                Some(here) => here.written_ms(*committed)?,
                None => remote.written_ms(partition, *committed)?,
            };
            Some(partitions.clock().now_ms().saturating_sub(written_ms).max(0))
        };
        let age_ms = if lag == 0 { Some(0) } else { age_ms() };
        if let Some(age_ms) = age_ms {
            page.add(&exported::GROUP_LAG_SECONDS, &labels, age_ms as f64 / 1e3);
        }
    }
}
