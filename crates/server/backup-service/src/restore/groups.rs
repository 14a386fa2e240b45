//! Commits the offsets of the catalog's groups, before any member could read a restored topic and reset its position.

use std::collections::BTreeMap;

use broker::leaders::{checked, only};
use protocol::messages::alter_share_group_offsets_request::{
    AlterShareGroupOffsetsRequest, AlterShareGroupOffsetsRequestPartition, AlterShareGroupOffsetsRequestTopic,
};
use protocol::messages::find_coordinator_request::FindCoordinatorRequest;
use protocol::messages::offset_commit_request::{
    OffsetCommitRequest, OffsetCommitRequestPartition, OffsetCommitRequestTopic,
};
use protocol::private_messages::catalog::{CatalogGroup, CatalogOffset};
use types::{ErrorCode, NodeId};

use super::plan::PlannedTopic;
use super::segments::Built;
use super::{Failed, READS_AT_ONCE, Restore, all, patiently};

impl Restore<'_> {
    /// `built` has the partitions of each topic, and gets the groups whose offsets are lowered. Raised offsets get a note.
    #[io::boxed]
    pub(super) async fn restore_groups(
        &self,
        groups: &[CatalogGroup],
        topics: &[PlannedTopic],
        built: &mut [Vec<Built>],
    ) -> Result<(), Failed> {
        self.tell(if self.request.is_dry_run {
            "comparing the offsets of groups"
        } else {
            "committing the offsets of groups"
        });
        let numbers: BTreeMap<_, _> =
            topics.iter().enumerate().map(|(number, it)| (it.source.topic_id, number)).collect();
        let mut commits = Vec::new();
        for group in groups {
            let earlier = commits.len();
            for of_topic in group.offsets.chunk_by(|a, b| a.topic_id == b.topic_id) {
                let Some(&number) = numbers.get(&of_topic[0].topic_id) else { continue };
                let (mut offsets, mut skipped) = (Vec::new(), 0_i64);
                for offset in of_topic {
                    let Some(Built { report, .. }) = built[number].get_mut(offset.partition as usize) else {
                        continue;
                    };
                    if offset.offset > report.end_offset {
                        report.lowered_groups.push(group.group_id.clone());
                    } else if offset.offset < report.start_offset {
                        skipped = skipped.saturating_add(report.start_offset.saturating_sub(offset.offset));
                    }
                    // Below the start, `auto.offset.reset=latest` would skip all restored records.
                    offsets.push(CatalogOffset {
                        offset: offset.offset.max(report.start_offset).min(report.end_offset),
                        ..offset.clone()
                    });
                }
                if skipped > 0 {
                    self.note(format!(
                        "the offsets of the group {} are raised to the start of {}, by {skipped} in total",
                        group.group_id, topics[number].name
                    ));
                }
                commits.push(self.commit(group, &topics[number], offsets));
            }
            if commits.len() > earlier {
                self.report.lock().groups += 1;
            }
        }
        let lacking = built.iter().flatten().map(|it| &it.report).find(|it| it.end_offset < it.source_end);
        if let Some(lacking) = lacking.filter(|_| !commits.is_empty() && self.request.topic.is_none()) {
            self.note(format!(
                "a group may have committed work whose results are missing, as in {}-{}; milena group reset has it repeat that work",
                lacking.topic, lacking.partition
            ));
        }
        if self.request.is_dry_run { Ok(()) } else { all(commits, READS_AT_ONCE).await.map(drop) }
    }

    #[io::boxed]
    async fn commit(
        &self,
        group: &CatalogGroup,
        topic: &PlannedTopic,
        offsets: Vec<CatalogOffset>,
    ) -> Result<(), Failed> {
        let committed = patiently(&|| self.try_commit(group, topic, &offsets)).await;
        committed
            .map_err(|Failed(reason)| format!("the offsets of the group {}: {reason}", group.group_id).into())
    }

    #[io::boxed]
    async fn try_commit(
        &self,
        group: &CatalogGroup,
        topic: &PlannedTopic,
        offsets: &[CatalogOffset],
    ) -> Result<(), Failed> {
        let (group_id, name) = (group.group_id.clone(), topic.name.clone());
        let request =
            FindCoordinatorRequest { coordinator_keys: vec![group_id.clone()], ..Default::default() };
        let found =
            only(self.tier.ask(self.tier.partitions.metadata().node_id(), &request).await?.coordinators)?;
        let coordinator = checked(found.error_code).map(|()| NodeId(found.node_id))?;
        let codes: Vec<i16> = if group.is_share {
            let partitions = offsets
                .iter()
                .map(|it| AlterShareGroupOffsetsRequestPartition {
                    partition_index: it.partition,
                    start_offset: it.offset,
                    ..Default::default()
                })
                .collect();
            let topics = vec![AlterShareGroupOffsetsRequestTopic {
                topic_name: name,
                partitions,
                ..Default::default()
            }];
            let response = self
                .tier
                .ask(coordinator, &AlterShareGroupOffsetsRequest { group_id, topics, ..Default::default() })
                .await?;
            response
                .responses
                .iter()
                .flat_map(|it| &it.partitions)
                .map(|it| it.error_code)
                .chain([response.error_code])
                .collect()
        } else {
            let partitions = offsets
                .iter()
                .map(|it| OffsetCommitRequestPartition {
                    partition_index: it.partition,
                    committed_offset: it.offset,
                    committed_metadata: Some(it.metadata.clone()),
                    ..Default::default()
                })
                .collect();
            let topics =
                vec![OffsetCommitRequestTopic { name, topic_id: topic.id, partitions, ..Default::default() }];
            let response = self
                .tier
                .ask(coordinator, &OffsetCommitRequest { group_id, topics, ..Default::default() })
                .await?;
            response.topics.iter().flat_map(|it| &it.partitions).map(|it| it.error_code).collect()
        };
        let code = codes.into_iter().find(|code| *code != 0).unwrap_or(0);
        let has_members =
            matches!(ErrorCode::from_code(code), Some(ErrorCode::UnknownMemberId | ErrorCode::NonEmptyGroup));
        match has_members {
            // Its members read the original, and should not have to stop for a copy.
            true if topic.name != topic.source.name => self.note(format!(
                "the group {} has members, and gets no offsets for {}",
                group.group_id, topic.name
            )),
            true => return Err("the group has members, which have to be stopped".into()),
            false => checked(code)?,
        }
        Ok(())
    }
}
