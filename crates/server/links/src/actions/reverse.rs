//! `milena link reverse`: this cluster was the source of another Milena, which has made its mirrors writable. Now this cluster cuts its
//! topics back to the stop points, and mirrors what the other has taken since.

use protocol::link_codes::{LinkAction, LinkState, LinkStep};
use protocol::messages::list_offsets_request::{ListOffsetsPartition, ListOffsetsRequest, ListOffsetsTopic};
use protocol::private_messages::link_change::{ChangedPartition, ChangedTopic};
use protocol::private_messages::link_record::LinkRecord;
use protocol::private_messages::link_request::LinkRequest;
use protocol::private_messages::link_response::{
    DescribedLink, DescribedMirror, LinkResponse, MirrorPartition,
};
use types::{ErrorCode, NodeId, SortedMap, Uuid};

use super::{done, refused};
use crate::Links;
use crate::findings::problem;
use crate::refusal::Refusal;
use crate::source::Source;

impl Links {
    pub(super) async fn reverse(&self, request: &LinkRequest) -> Result<LinkResponse, Refusal> {
        let (record, source) = self.propose(request, true).await?;
        let stopped = self.stop_points(&source).await?;
        let mut plan = self.check(&record, &source).await?;
        let cuts = self.plan_cuts(&record, &source, stopped, &mut plan).await?;
        if request.is_dry_run || refused(&plan).is_some() {
            return Ok(refused(&plan).unwrap_or_else(|| done(vec![plan])));
        }
        self.put(&record).await?;
        self.change_all(record.id, LinkStep::Cut, cuts, false).await?;
        self.sync_now(&record).await
    }

    /// The chosen topics that the source has copied from this cluster, and then made writable.
    async fn stop_points(&self, source: &Source) -> Result<Vec<DescribedMirror>, Refusal> {
        let invalid = |reason: String| Refusal::new(ErrorCode::InvalidRequest, reason);
        let other = source.any_broker().await?;
        if other.feature(metadata::LINKING_FEATURE) == 0 {
            return Err(invalid(format!("{} has no links, so nothing is there to reverse", other.address())));
        }
        let listed =
            other.call(&LinkRequest { action: LinkAction::List.code(), ..Default::default() }).await?;
        Refusal::check(listed.error_code).map_err(|refusal| {
            invalid(format!("the source answers {refusal}: the link's user needs DESCRIBE on its cluster"))
        })?;
        let from_here =
            listed.links.into_iter().filter(|it| it.source_cluster_id == self.broker.metadata().cluster_id());
        let mut stopped: Vec<_> = from_here.flat_map(|it| it.mirrors).collect();
        stopped.retain(|it| it.state == LinkState::Stopped.code() && source.settings.topics.has(&it.topic));
        match stopped.is_empty() {
            true => Err(invalid(format!(
                "{} has no link from this cluster with a promoted topic; -b names the former source",
                other.address()
            ))),
            false => Ok(stopped),
        }
    }

    /// Adds the topics that are cut to `plan`, in place of the findings that they exist here.
    async fn plan_cuts(
        &self,
        record: &LinkRecord,
        source: &Source,
        stopped: Vec<DescribedMirror>,
        plan: &mut DescribedLink,
    ) -> Result<Vec<ChangedTopic>, Refusal> {
        let (image, mut cuts) = (self.image(), Vec::new());
        let described = source.topics(Some(stopped.iter().map(|it| it.topic.clone()).collect())).await?;
        let ends = self.own_ends(&stopped).await;
        for mirror in stopped {
            let name = &mirror.topic;
            let (Some(own), Some(Ok(of_source))) = (image.topics.by_name(name), described.get(name)) else {
                continue;
            };
            if image.links.mirror(own.id).is_some_and(|it| it.link_id == record.id) {
                continue;
            }
            // Another topic with that name keeps its finding.
            if mirror.source_topic_id != own.id {
                continue;
            }
            plan.findings.retain(|it| it.topic != *name);
            let stops: Vec<_> =
                mirror.partitions.iter().take(own.partitions.len()).map(|it| it.copied_end).collect();
            let own_ends: Option<Vec<_>> =
                own.partitions.keys().map(|index| ends.get(&(own.id, index.0)).copied()).collect();
            let is_tiered = config::StorageMode::of(image.configs.of(&metadata::ConfigResource::topic(name)))
                != config::StorageMode::Local;
            let obstacle =
                match own_ends {
                    _ if is_tiered => "it is in remote storage here",
                    _ if image.links.is_read_only(own.id) => "it is a mirror of another link",
                    _ if stops.len() < own.partitions.len() || stops.iter().any(|end| *end < 0) => {
                        "it has got partitions here since the stop"
                    }
                    None => "a partition has no leader here that answers",
                    Some(own_ends) => {
                        let cut = |(copied_end, (_, epoch)): (&i64, &(_, types::LeaderEpoch))| {
                            ChangedPartition { epoch: epoch.0, copied_end: *copied_end, ..Default::default() }
                        };
                        let partitions = stops.iter().zip(&of_source.partitions).map(cut).collect();
                        cuts.push(ChangedTopic {
                            id: own.id,
                            source_id: of_source.id,
                            partitions,
                            ..Default::default()
                        });
                        let shown = |(copied_end, end_offset)| MirrorPartition {
                            copied_end,
                            end_offset,
                            ..Default::default()
                        };
                        let partitions = stops.into_iter().zip(own_ends).map(shown).collect();
                        plan.mirrors.push(DescribedMirror {
                            topic: name.clone(),
                            state: LinkState::Cutting.code(),
                            partitions,
                            ..Default::default()
                        });
                        continue;
                    }
                };
            plan.findings.push(problem(
                name,
                format!("it cannot be cut back: {obstacle}"),
                format!("leave it out with -c topics.exclude={name}"),
            ));
        }
        Ok(cuts)
    }

    /// The high watermarks of these topics in this cluster, by topic id and partition.
    async fn own_ends(&self, topics: &[DescribedMirror]) -> SortedMap<(Uuid, i32), i64> {
        let (image, mut ends) = (self.image(), SortedMap::new());
        for node in Vec::<NodeId>::from_iter(image.cluster.unfenced_brokers().map(|it| it.id)) {
            let topics = topics.iter().filter_map(|it| image.topics.by_name(&it.topic)).map(|topic| {
                let led = topic.partitions.iter().filter(|(_, it)| it.leader == Some(node));
                let partitions = led.map(|(index, _)| ListOffsetsPartition {
                    partition_index: index.0,
                    timestamp: -1,
                    ..Default::default()
                });
                ListOffsetsTopic {
                    name: topic.name.to_string(),
                    partitions: partitions.collect(),
                    ..Default::default()
                }
            });
            let request =
                ListOffsetsRequest { replica_id: -1, topics: topics.collect(), ..Default::default() };
            for topic in self.peers.call(&image, node, &request).await.map(|it| it.topics).unwrap_or_default()
            {
                let id = image.topics.id_of(&topic.name).unwrap_or_default();
                ends.extend(
                    topic
                        .partitions
                        .iter()
                        .filter(|it| it.error_code == 0)
                        .map(|it| ((id, it.partition_index), it.offset)),
                );
            }
        }
        ends
    }
}
