//! `milena link reverse`: this cluster was the source of another Milena, which has made its mirrors writable. Now this cluster cuts its
//! topics back to the stop points, and mirrors what the other has taken since.

mod acls;
mod groups;

use std::collections::BTreeMap;

use linking::epochs;
use protocol::link_codes::{LinkState, LinkStep};
use protocol::messages::list_offsets_request::{ListOffsetsPartition, ListOffsetsRequest, ListOffsetsTopic};
use protocol::private_messages::link_change::{ChangedPartition, ChangedTopic, LinkChange};
use protocol::private_messages::link_record::LinkRecord;
use protocol::private_messages::link_request::LinkRequest;
use protocol::private_messages::link_response::{
    DescribedLink, DescribedMirror, LinkFinding, LinkResponse, MirrorPartition,
};
use types::{ErrorCode, LeaderEpoch, NodeId, Offset, TopicPartition};

use super::{done, refused};
use crate::Links;
use crate::findings::{note, problem, some_of};
use crate::refusal::Refusal;
use crate::source::{EARLIEST, LATEST, Source};
use crate::syncing::commit::commit;

impl Links {
    pub(super) async fn reverse(&self, request: &LinkRequest) -> Result<LinkResponse, Refusal> {
        let (record, source) = self.propose(request, true).await?;
        let earlier = self.earlier_links(&source).await?;
        let stopped = stop_points(&source, &earlier)?;
        let mut plan = self.check(&record, &source).await?;
        let cuts = self.plan_cuts(&record, &source, stopped, &mut plan).await?;
        let ahead = self.groups_ahead(&mut plan).await?;
        let cut = Vec::from_iter(cuts.iter().map(|it| it.name.as_str()));
        let adopted_acls = self.adopted_acls(&source, &earlier, &cut, &mut plan).await?;
        plan.findings.extend(self.broken_transactions(&cut).await);
        if request.is_dry_run || refused(&plan).is_some() {
            return Ok(refused(&plan).unwrap_or_else(|| done(vec![plan])));
        }
        // First, because a repeated command no longer knows the stop points of topics that are cut.
        let image = self.image();
        for (coordinator, group, offsets) in &ahead {
            commit(coordinator, &|topic| image.topics.id_of(topic), group, offsets).await?;
        }
        self.put(&record, adopted_acls).await?;
        self.change_all(record.id, LinkStep::Cut, LinkChange { topics: cuts, ..Default::default() }).await?;
        self.sync_now(&record).await
    }

    /// The links by which the source has copied from this cluster. Of deleted links, only the ids of the topics tell that.
    async fn earlier_links(&self, source: &Source) -> Result<Vec<DescribedLink>, Refusal> {
        let (mut links, image) = (source.links().await?, self.image());
        links.retain_mut(|link| match LinkState::of(link.state) {
            LinkState::Deleted => {
                link.mirrors.retain(|it| image.topics.by_id(it.source_topic_id).is_some());
                true
            }
            _ => link.source_cluster_id == self.broker.metadata().cluster_id(),
        });
        Ok(links)
    }

    /// Names the transactions that the cut is going to abort.
    async fn broken_transactions(&self, cut: &[&str]) -> Option<LinkFinding> {
        let text = match self.open_transactions(cut).await {
            Ok(open) if open.is_empty() => return None,
            Ok(open) => {
                format!("open transactions are aborted, and their producers are fenced: {}", some_of(&open))
            }
            Err(refusal) => format!("open transactions will be aborted, and cannot be listed now: {refusal}"),
        };
        Some(note("", text, ""))
    }

    /// Adds the topics that are cut to `plan`, in place of the findings that they exist here.
    async fn plan_cuts(
        &self,
        record: &LinkRecord,
        source: &Source,
        stopped: Vec<DescribedMirror>,
        plan: &mut DescribedLink,
    ) -> Result<Vec<ChangedTopic>, Refusal> {
        let (image, mut cuts, described) = (self.image(), Vec::new(), source.topics(None).await?);
        let of_source = |name: &str| described.get(name)?.as_ref().ok();
        let asked =
            Vec::from_iter(stopped.iter().filter_map(|it| Some((it.topic.as_str(), of_source(&it.topic)?))));
        let source_starts = source.offsets(&asked, EARLIEST).await;
        let (starts, ends) =
            (self.own_offsets(&stopped, EARLIEST.0).await, self.own_offsets(&stopped, LATEST.0).await);
        let (mut anew, mut shortened) = (Vec::new(), Vec::new());
        for mirror in &stopped {
            let name = &mirror.topic;
            let (Some(own), Some(of_source)) = (image.topics.by_name(name), of_source(name)) else {
                continue;
            };
            // Another topic with that name keeps its finding.
            if image.links.mirror(own.id).is_some_and(|it| it.link_id == record.id)
                || mirror.source_topic_id != own.id
            {
                continue;
            }
            plan.findings.retain(|it| it.topic != *name);
            let names =
                Vec::from_iter(own.partitions.keys().map(|index| TopicPartition::new(name.as_str(), *index)));
            let config = self.broker.config().topic(&image, name);
            // After a failback, each cluster has a stop point for the other.
            let has_taken_over = image.links.mirror(own.id).is_some_and(|here| {
                here.state == LinkState::Stopped.code()
                    && here.source_topic_id == of_source.id
                    && epochs::is_later_takeover(LeaderEpoch(here.own_epoch), LeaderEpoch(mirror.own_epoch))
            });
            if has_taken_over {
                let text = "it was promoted here after it was promoted in the source, so this cluster has its newest records";
                plan.findings.push(problem(
                    name,
                    text,
                    "-b names the former source; if it does, upgrade the cluster of --from to this release",
                ));
                continue;
            }
            let obstacle = match () {
                _ if config.remote_storage_enable => "it is in remote storage here",
                _ if image.links.is_read_only(own.id) => "it is a mirror of another link",
                _ if mirror.partitions.iter().take_while(|it| it.copied_end >= 0).count() < names.len() => {
                    "it has got partitions here since the stop"
                }
                _ if !names.iter().all(|it| ends.contains_key(it)) => {
                    "a partition has no leader here that answers"
                }
                _ => "",
            };
            if !obstacle.is_empty() {
                let remedy = format!(
                    "to get the source's records, save what only this cluster has and delete the topic here; to do without them, use {}",
                    self.topic_exclusion(record, name)
                );
                plan.findings.push(problem(name, format!("it cannot be cut back: {obstacle}"), remedy));
                continue;
            }
            // Here, later records may have displaced those before the stop point. There, tombstones may have come and gone.
            if config.cleanup_policy.compact {
                anew.push(name);
            } else if names.iter().any(|it| starts.get(it) > source_starts.get(it)) {
                shortened.push(name);
            }
            let cut = |(stop, (_, epoch)): (&MirrorPartition, &(_, LeaderEpoch))| {
                let copied_end = if config.cleanup_policy.compact { 0 } else { stop.copied_end };
                ChangedPartition { epoch: epoch.0, copied_end, ..Default::default() }
            };
            let partitions =
                mirror.partitions.iter().zip(&of_source.partitions).take(names.len()).map(cut).collect();
            cuts.push(ChangedTopic {
                name: name.clone(),
                id: own.id,
                source_id: of_source.id,
                partitions,
                ..Default::default()
            });
            let shown = |(stop, name): (&MirrorPartition, _)| MirrorPartition {
                end_offset: ends[name].0,
                ..stop.clone()
            };
            let partitions = mirror.partitions.iter().zip(&names).map(shown).collect();
            plan.mirrors.push(DescribedMirror {
                topic: name.clone(),
                state: LinkState::Cutting.code(),
                partitions,
                ..Default::default()
            });
        }
        let is_only_here =
            |name: &&str| source.settings.topics.has_topic(name) && !described.contains_key(*name);
        let only_here = Vec::from_iter(image.topics.iter().map(|it| &*it.name).filter(is_only_here));
        let is_new = |it: &&DescribedMirror| image.topics.by_name(&it.topic).is_none();
        let only_there = Vec::from_iter(plan.mirrors.iter().filter(is_new).map(|it| it.topic.clone()));
        // The filters of that link were deleted with it, and may have kept these topics out on purpose.
        let was_destination = cuts.iter().any(|it: &ChangedTopic| image.links.mirror(it.id).is_some());
        let has_filter =
            record.settings.iter().any(|it| ["topics.include", "topics.exclude"].contains(&&*it.name));
        if was_destination && !has_filter && !only_there.is_empty() {
            let text = format!(
                "the earlier link into this cluster did not copy these topics: {}",
                some_of(&only_there)
            );
            plan.findings.push(problem(
                "",
                text,
                "pass the filters of that link again, or --topics '.*' to copy all topics",
            ));
        }
        let copies_anew = "once the link runs, milena topic delete has a topic copied anew";
        for (topics, text, remedy) in [
            (
                some_of(&anew),
                "compacted topics move to stray directories as a whole, and are copied anew",
                "",
            ),
            (
                some_of(&shortened),
                "this cluster has deleted old records that the source still has, and does not get them back",
                copies_anew,
            ),
            (
                some_of(&only_here),
                "the source lacks topics, which stay writable here",
                "if the old link has left them out, this cluster has their only copy; delete only those that the source has deleted",
            ),
            (
                some_of(&only_there),
                "these topics are new to this cluster, and are copied too",
                "the filters of the old link do not apply; pass --topics or -c topics.exclude=PATTERNS again",
            ),
        ] {
            plan.findings.extend((!topics.is_empty()).then(|| note("", format!("{text}: {topics}"), remedy)));
        }
        Ok(cuts)
    }

    /// The answers of this cluster to ListOffsets.
    async fn own_offsets(
        &self,
        topics: &[DescribedMirror],
        timestamp: i64,
    ) -> BTreeMap<TopicPartition, Offset> {
        let (image, mut ends) = (self.image(), BTreeMap::new());
        for node in Vec::<NodeId>::from_iter(image.cluster.unfenced_brokers().map(|it| it.id)) {
            let topics = topics.iter().filter_map(|it| image.topics.by_name(&it.topic)).map(|topic| {
                let led = topic.partitions.iter().filter(|(_, it)| it.leader == Some(node));
                let partitions = led.map(|(index, _)| ListOffsetsPartition {
                    partition_index: index.0,
                    timestamp,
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
                ends.extend(topic.partitions.iter().filter(|it| it.error_code == 0).map(|it| {
                    (TopicPartition::new(topic.name.as_str(), it.partition_index), Offset(it.offset))
                }));
            }
        }
        ends
    }
}

/// The chosen topics that the source has copied from this cluster, and then made writable.
fn stop_points(source: &Source, earlier: &[DescribedLink]) -> Result<Vec<DescribedMirror>, Refusal> {
    let is_stopped = |it: &&DescribedMirror| {
        it.state == LinkState::Stopped.code() && source.settings.topics.has_topic(&it.topic)
    };
    let stopped = Vec::from_iter(earlier.iter().flat_map(|it| &it.mirrors).filter(is_stopped).cloned());
    if stopped.is_empty() {
        let servers = source.settings.servers.join(",");
        let reason = format!(
            "{servers} has no promoted topic that it has copied from this cluster; -b names the former source, and one that was rebuilt empty needs milena link create"
        );
        return Err(Refusal::new(ErrorCode::InvalidRequest, reason));
    }
    Ok(stopped)
}
