//! Copies the offsets of groups, within the committed records of each mirror. `own_groups` says which are left alone.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use futures_util::future::join_all;
use metadata::MetadataImage;
use net::client::ApiConnection;
use protocol::link_codes::LinkState;
use protocol::messages::find_coordinator_request::FindCoordinatorRequest;
use protocol::private_messages::link_response::LinkedGroup;
use types::{ErrorCode, NodeId, Offset};

use super::commit::commit;
use super::{Purpose, Round};
use crate::findings::{note, problem, some_of};
use crate::refusal::Refusal;
use crate::replicas::Reports;
use crate::source::{Fetched, GroupOffsets, SourceGroup, listed_groups, offsets_at};

/// Requests to one broker are pipelined.
pub(crate) const GROUPS_AT_ONCE: usize = 64;

/// A group of the source with offsets for mirrors.
pub(super) struct Target<'a> {
    pub(super) group: &'a SourceGroup,
    pub(super) source: GroupOffsets,
    /// Those offsets within the mirrors.
    pub(super) wanted: GroupOffsets,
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
        let names = Vec::from_iter(groups.iter().map(|it| it.name.as_str()));
        for pattern in self.source.settings.groups.unmatched(&names) {
            let text =
                format!("no group of the source matches {pattern}, or the link's user may not DESCRIBE it");
            self.found.findings.push(note("", text, ""));
        }
        let chosen: BTreeSet<&str> = chosen.iter().map(String::as_str).collect();
        let is_checked = self.purpose == Purpose::Check;
        let reports = if is_checked || groups.is_empty() {
            Reports::default()
        } else {
            self.links.reports(self.record.id, false).await
        };
        let mut failures: BTreeMap<(String, &str), Vec<&str>> = BTreeMap::new();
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
                if offsets.is_empty() {
                    self.owners.remove(&group.name);
                    continue;
                }
                self.readers.push((group.clone(), offsets.clone()));
                let mut wanted = offsets.clone();
                let lowered_by = fit_to_mirrors(&mut wanted, &self.links.image(), &reports);
                self.found.groups.push(LinkedGroup {
                    name: group.name.clone(),
                    lowered_by,
                    ..Default::default()
                });
                targets.extend((!is_checked).then_some(Target { group, source: offsets, wanted }));
            }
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
        let failed: BTreeSet<&str> = failures.values().flatten().copied().collect();
        self.found.groups.iter_mut().for_each(|it| it.is_synced = !failed.contains(&*it.name));
        for ((reason, remedy), groups) in failures {
            self.found.findings.push(problem(
                "",
                format!("the offsets of {} are not copied: {reason}", some_of(&groups)),
                remedy,
            ));
        }
    }

    /// The answer about offsets also shows that the coordinator has loaded the group, so that its list of groups is complete.
    pub(super) async fn own_group(
        &self,
        group: &SourceGroup,
    ) -> Result<(NodeId, Arc<ApiConnection>, Fetched), Refusal> {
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
        let (mut failures, mut commits, mut lists) = (Vec::new(), Vec::new(), BTreeMap::new());
        let own = join_all(targets.iter().map(|it| self.own_group(it.group))).await;
        for (target, own) in targets.iter().zip(own) {
            let group = target.group;
            let (node, coordinator, present) = match own {
                Ok(own) => own,
                Err(refusal) => {
                    failures.push((group, refusal));
                    continue;
                }
            };
            if let Entry::Vacant(list) = lists.entry(node) {
                list.insert(listed_groups(&coordinator).await);
            }
            let has_members = match &lists[&node] {
                Ok(listed) => listed.iter().any(|it| it.group_id == group.name && it.group_state != "Empty"),
                Err(refusal) => {
                    failures.push((group, refusal.clone()));
                    continue;
                }
            };
            let wanted = self.offsets_to_copy(target, &present, has_members);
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
        for ((group, _, offsets), outcome) in commits.iter().zip(outcomes) {
            match outcome {
                Ok(()) => self.note_commit(group, offsets),
                Err(refusal) => failures.push((*group, refusal)),
            }
        }
        failures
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
