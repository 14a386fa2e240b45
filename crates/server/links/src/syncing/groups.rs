//! Copies the offsets of groups, within the committed records of each mirror. A group that has had members here is left alone.

use std::sync::Arc;

use futures_util::future::join_all;
use metadata::MetadataImage;
use net::client::ApiConnection;
use protocol::link_codes::LinkState;
use protocol::messages::alter_share_group_offsets_request::{
    AlterShareGroupOffsetsRequest, AlterShareGroupOffsetsRequestPartition, AlterShareGroupOffsetsRequestTopic,
};
use protocol::messages::find_coordinator_request::FindCoordinatorRequest;
use protocol::messages::list_groups_response::ListedGroup;
use protocol::messages::offset_commit_request::{
    OffsetCommitRequest, OffsetCommitRequestPartition, OffsetCommitRequestTopic,
};
use protocol::private_messages::link_response::LinkedGroup;
use types::{ErrorCode, NodeId, Offset, SortedMap, SortedSet, Uuid};

use super::{Purpose, Round};
use crate::findings::{note, problem, some_of};
use crate::refusal::Refusal;
use crate::replicas::Reports;
use crate::source::{GroupOffsets, SourceGroup, listed_groups, offsets_at};

/// Requests to one broker are pipelined.
pub(crate) const GROUPS_AT_ONCE: usize = 64;

/// A group of this cluster that gets offsets.
struct Target<'a> {
    group: &'a SourceGroup,
    wanted: GroupOffsets,
    /// Its coordinator here, and the offsets that it has.
    own: Result<(NodeId, Arc<ApiConnection>, GroupOffsets), Refusal>,
}

impl Round<'_> {
    pub(super) async fn sync_groups(&mut self, groups: Result<Vec<SourceGroup>, Refusal>, chosen: &[String]) {
        let groups = match groups {
            Ok(groups) => groups,
            Err(refusal) => {
                return self.found.findings.push(problem(
                    "",
                    format!("the groups of the source cannot be listed: {refusal}"),
                    "",
                ));
            }
        };
        let chosen: SortedSet<&str> = chosen.iter().map(String::as_str).collect();
        let is_checked = self.purpose == Purpose::Check;
        let reports = if is_checked || groups.is_empty() {
            Reports::default()
        } else {
            self.links.reports(self.record.id, false).await
        };
        let mut failures: SortedMap<(String, &str), Vec<&str>> = SortedMap::new();
        let told = |who: &str, refusal: Refusal, right| {
            let is_denied = [ErrorCode::GroupAuthorizationFailed, ErrorCode::TopicAuthorizationFailed]
                .contains(&refusal.code);
            (format!("{who} answers {refusal}"), if is_denied { right } else { "" })
        };
        for groups in groups.chunks(GROUPS_AT_ONCE) {
            let mut targets = Vec::new();
            for (group, read) in
                groups.iter().zip(join_all(groups.iter().map(|it| self.source.offsets_of(it))).await)
            {
                let mut offsets = match read {
                    Ok(offsets) => offsets,
                    Err(refusal) => {
                        failures
                            .entry(told(
                                "the source",
                                refusal,
                                "the link's user needs DESCRIBE on the groups",
                            ))
                            .or_default()
                            .push(&group.name);
                        continue;
                    }
                };
                offsets.retain(|name, _| chosen.contains(&*name.topic));
                if !offsets.is_empty() {
                    self.readers.push((group.clone(), offsets.clone()));
                    let lowered_by = fit_to_mirrors(&mut offsets, &self.links.image(), &reports);
                    self.found.groups.push(LinkedGroup {
                        name: group.name.clone(),
                        is_synced: true,
                        lowered_by,
                        ..Default::default()
                    });
                    targets.extend((!is_checked).then_some((group, offsets)));
                }
            }
            let targets = join_all(targets.into_iter().map(async |(group, wanted)| Target {
                group,
                wanted,
                own: self.own_group(group).await,
            }))
            .await;
            for (group, refusal) in self.commit_all(targets).await {
                failures
                    .entry(told(
                        "this cluster",
                        refusal,
                        "the brokers' user needs READ on the groups and topics",
                    ))
                    .or_default()
                    .push(&group.name);
            }
        }
        let failed: SortedSet<&str> = failures.values().flatten().copied().collect();
        let mut own = Vec::new();
        for group in &mut self.found.groups {
            own.extend(self.memory.own_groups.get(&group.name));
            group.is_synced = !failed.contains(&*group.name) && !self.memory.own_groups.contains(&group.name);
        }
        if !own.is_empty() {
            let text = format!("groups that have had members here keep their own offsets: {}", some_of(&own));
            self.found.findings.push(note(
                "",
                text,
                "after milena group delete, a group gets the offsets of the source again",
            ));
        }
        for ((reason, remedy), groups) in failures {
            self.found.findings.push(problem(
                "",
                format!("the offsets of {} are not copied: {reason}", some_of(&groups)),
                remedy,
            ));
        }
    }

    /// The answer about offsets also shows that the coordinator has loaded the group, so that its list of groups is complete.
    async fn own_group(
        &self,
        group: &SourceGroup,
    ) -> Result<(NodeId, Arc<ApiConnection>, GroupOffsets), Refusal> {
        let (image, peers) = (self.links.image(), &self.links.peers);
        let request =
            FindCoordinatorRequest { coordinator_keys: vec![group.name.clone()], ..Default::default() };
        let found = peers
            .call(&image, self.links.broker.metadata().node_id(), &request)
            .await?
            .coordinators
            .pop()
            .unwrap_or_default();
        Refusal::check(found.error_code)?;
        let coordinator = peers.connection_to(&image, NodeId(found.node_id)).await?;
        let offsets = offsets_at(&coordinator, group).await?;
        Ok((NodeId(found.node_id), coordinator, offsets))
    }

    /// Returns the groups whose offsets are not committed.
    async fn commit_all<'g>(&mut self, targets: Vec<Target<'g>>) -> Vec<(&'g SourceGroup, Refusal)> {
        let (mut failures, mut commits, mut lists) = (Vec::new(), Vec::new(), SortedMap::new());
        for Target { group, mut wanted, own } in targets {
            let (node, coordinator, present) = match own {
                Ok(own) => own,
                Err(refusal) => {
                    failures.push((group, refusal));
                    continue;
                }
            };
            if !lists.contains_key(&node) {
                lists.insert(node, listed_groups(&coordinator).await);
            }
            match &lists[&node] {
                Ok(listed) if self.is_own(group, listed.iter().find(|it| it.group_id == group.name)) => {
                    continue;
                }
                Ok(_) => {}
                Err(refusal) => {
                    failures.push((group, refusal.clone()));
                    continue;
                }
            }
            // A share group does not show that it has had members, so its start offsets are only raised.
            wanted.retain(|name, new| {
                present.get(name).is_none_or(|old| if group.is_share { old.0 < new.0 } else { old != new })
            });
            commits.extend((!wanted.is_empty() && !self.is_dry()).then_some((group, coordinator, wanted)));
        }
        // A failover does not wait for a round.
        let image = self.links.image();
        let id_of = |topic: &str| {
            image.topics.id_of(topic).filter(|id| image.links.state_of(*id) == Some(LinkState::Mirroring))
        };
        let outcomes = join_all(
            commits.iter().map(|(group, coordinator, offsets)| commit(coordinator, &id_of, group, offsets)),
        )
        .await;
        failures.extend(
            commits.iter().zip(outcomes).filter_map(|((group, ..), outcome)| Some((*group, outcome.err()?))),
        );
        failures
    }

    /// Whether the group has had members in this cluster. Only members give a group a protocol. The groups of a former source had members
    /// before the failover, so only those count that are seen with members now.
    fn is_own(&mut self, group: &SourceGroup, listed: Option<&ListedGroup>) -> bool {
        let own = &mut self.memory.own_groups;
        match listed {
            None => drop(own.remove(&group.name)),
            Some(it)
                if it.group_state != "Empty"
                    || !(it.protocol_type.is_empty() || group.is_share || self.record.is_reverse) =>
            {
                own.insert(group.name.clone());
            }
            Some(_) => {}
        }
        own.contains(&group.name)
    }
}

/// Moves offsets between the log start and the high watermark of their mirrors, and returns by how much they were lowered. Outside,
/// `auto.offset.reset` would decide. Partitions whose leaders have not reported are left out.
fn fit_to_mirrors(offsets: &mut GroupOffsets, image: &MetadataImage, reports: &Reports) -> i64 {
    let mut lowered_by = 0_i64;
    offsets.retain(|name, (offset, _)| {
        let Some(report) =
            image.topics.id_of(&name.topic).and_then(|id| reports.of_leader(id, name.partition))
        else {
            return false;
        };
        lowered_by = lowered_by.saturating_add((offset.0 - report.end_offset).max(0));
        *offset = Offset(offset.0.max(report.start_offset).min(report.end_offset));
        true
    });
    lowered_by
}

/// Without a leader epoch, which consumers would compare with that of their metadata. Topics without an id are left out.
#[io::boxed]
pub(crate) async fn commit(
    coordinator: &ApiConnection,
    id_of: &(dyn Fn(&str) -> Option<Uuid> + Sync),
    group: &SourceGroup,
    offsets: &GroupOffsets,
) -> Result<(), Refusal> {
    let offsets: Vec<_> =
        offsets.iter().filter_map(|(name, offset)| Some((id_of(&name.topic)?, name, offset))).collect();
    let (topics, group_id) = (offsets.chunk_by(|a, b| a.0 == b.0), group.name.clone());
    let codes: Vec<i16> = if group.is_share {
        let topics = topics.map(|of_topic| {
            let partitions =
                of_topic.iter().map(|(_, name, (offset, _))| AlterShareGroupOffsetsRequestPartition {
                    partition_index: name.partition.0,
                    start_offset: offset.0,
                    ..Default::default()
                });
            AlterShareGroupOffsetsRequestTopic {
                topic_name: of_topic[0].1.topic.to_string(),
                partitions: partitions.collect(),
                ..Default::default()
            }
        });
        let response = coordinator
            .call(&AlterShareGroupOffsetsRequest { group_id, topics: topics.collect(), ..Default::default() })
            .await?;
        response
            .responses
            .iter()
            .flat_map(|it| &it.partitions)
            .map(|it| it.error_code)
            .chain([response.error_code])
            .collect()
    } else {
        let topics = topics.map(|of_topic| {
            let partitions =
                of_topic.iter().map(|(_, name, (offset, metadata))| OffsetCommitRequestPartition {
                    partition_index: name.partition.0,
                    committed_offset: offset.0,
                    committed_metadata: Some(metadata.clone()),
                    ..Default::default()
                });
            let (topic_id, name) = (of_topic[0].0, of_topic[0].1.topic.to_string());
            OffsetCommitRequestTopic {
                name,
                topic_id,
                partitions: partitions.collect(),
                ..Default::default()
            }
        });
        let response = coordinator
            .call(&OffsetCommitRequest { group_id, topics: topics.collect(), ..Default::default() })
            .await?;
        response.topics.iter().flat_map(|it| &it.partitions).map(|it| it.error_code).collect()
    };
    codes.into_iter().try_for_each(Refusal::check)
}
