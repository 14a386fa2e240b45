//! Topics become mirrors, get the partitions and settings of their sources, and keep their leader epochs above those of the sources.

use std::collections::BTreeMap;

use config::StorageMode;
use linking::{PARTITIONS_MAX, epochs, topic_settings};
use metadata::{ConfigResource, ConfigResourceType, MetadataRecord, PartitionImage, TopicImage};
use protocol::link_codes::LinkState;
use protocol::private_messages::link_change::{ChangedTopic, LinkChange};
use protocol::private_messages::link_record::LinkRecord;
use protocol::private_messages::mirror_record::{MirrorRecord, StopPoint};
use protocol::records::config_record::ConfigRecord;
use types::{LeaderEpoch, PartitionIndex};

use super::{Records, check_mirroring, invalid, mirror_in};
use crate::topics::create::NewTopic;
use crate::topics::partition_budget::PartitionBudget;
use crate::{Controller, ControllerError, Decision, Random};

impl Controller {
    pub(super) fn put_mirror(&self, link: &LinkRecord, change: &LinkChange, random: Random<'_>) -> Records {
        check_mirroring(link)?;
        let [source] = &change.topics[..] else { return Err(invalid("a step creates one mirror")) };
        if !(1..=PARTITIONS_MAX).contains(&source.partitions.len()) {
            return Err(invalid(format!("a mirror has 1 to {PARTITIONS_MAX} partitions")));
        }
        let count = source.partitions.len() as i32;
        let resource = ConfigResource::topic(&source.name);
        let before = self.image().configs.of(&resource);
        let of_source = change.settings.iter().map(|it| (it.name.as_str(), it.value.as_str()));
        let settings = topic_settings::to_set(of_source, &self.topic_layers().entries(before));
        let mut records = match self.image().topics.by_name(&source.name) {
            None if link.released.contains(&source.name) => return Ok(Vec::new()),
            None => self.create_mirror(link, source, settings, change.now_ms, random)?,
            Some(topic) => {
                let mirror = self.image().links.mirror(topic.id).filter(|it| it.link_id == link.id);
                let mirror =
                    mirror.ok_or_else(|| ControllerError::TopicExists { name: source.name.clone() })?;
                if mirror.state != LinkState::Mirroring.code() {
                    return Ok(Vec::new());
                }
                let copied = Vec::from_iter(change.settings.iter().map(|it| it.name.as_str()));
                let removed = topic_settings::to_remove(&copied, before.keys().map(String::as_str));
                let kept = before.clone().into_iter().filter(|(key, _)| !removed.contains(&key.as_str()));
                let after = kept.chain(settings.clone()).collect();
                self.check_topic_settings(&source.name, &after, before)?;
                let budget = self.mirror_budget(link, &source.name);
                if budget.teams.is_some() {
                    let resolved = |settings| self.topic_layers().resolve(settings);
                    self.check_retention(&source.name, Some(&|| resolved(before)), &|| resolved(&after))?;
                }
                let set = settings.into_iter().map(|(key, value)| setting(&source.name, key, Some(value)));
                let unset = removed.into_iter().map(|key| setting(&source.name, key.to_owned(), None));
                let mut records: Vec<_> = set.chain(unset).collect();
                if source.partitions.len() > topic.partitions.len() {
                    records.extend(self.grow_mirror(&source.name, count, budget, random)?);
                }
                records
            }
        };
        for record in &mut records {
            if let MetadataRecord::Partition(record) = record {
                let of_source = LeaderEpoch(source.partitions[record.partition_id as usize].epoch);
                record.leader_epoch = record.leader_epoch.max(epochs::above(of_source).0);
            }
        }
        Ok(records)
    }

    /// The limits of a team that the link has copied do not apply to its mirrors: the source has accepted those topics.
    fn mirror_budget(&self, link: &LinkRecord, topic: &str) -> PartitionBudget<'_> {
        let mut budget = self.partition_budget();
        let copied_by = self.image().teams.owner_of(topic).and_then(|team| team.get(teams::Key::Link));
        budget.teams.take_if(|_| copied_by == Some(&link.id.to_string()));
        budget
    }

    fn create_mirror(
        &self,
        link: &LinkRecord,
        source: &ChangedTopic,
        mut settings: BTreeMap<String, String>,
        now_ms: i64,
        random: Random<'_>,
    ) -> Records {
        // Where new topics are diskless, a mirror is only tiered.
        if !self.default_storage_keys().is_empty() && !source.name.starts_with('_') {
            settings.insert(StorageMode::TIERED_KEY.to_owned(), "true".to_owned());
        }
        let topic = NewTopic {
            name: source.name.clone(),
            partitions: source.partitions.len() as i32,
            replication_factor: -1,
            configs: settings.into_iter().map(|(key, value)| (key, Some(value))).collect(),
            ..Default::default()
        };
        let Decision { mut records, mut response, .. } =
            self.create_within(self.mirror_budget(link, &source.name), &[topic], &mut |_| Ok(()), random)?;
        let topic_id = response.remove(0).result?.id;
        let mirror = MirrorRecord {
            topic_id,
            link_id: link.id,
            source_topic_id: source.source_id,
            since_ms: now_ms,
            ..Default::default()
        };
        records.push(mirror.into());
        Ok(records)
    }

    pub(super) fn raise_mirrors(&self, change: &LinkChange) -> Vec<MetadataRecord> {
        let mut records = Vec::new();
        for (source, topic, _) in self.mirrors_in(change, &[LinkState::Mirroring]) {
            for ((index, own), of_source) in topic.partitions.iter().zip(&source.partitions) {
                let raised = epochs::raised(own.leader_epoch, LeaderEpoch(of_source.epoch));
                records.extend(raised.map(|epoch| self.in_epoch(topic, *index, own, epoch)));
            }
        }
        records
    }

    pub(super) fn fail_mirrors(&self, change: &LinkChange) -> Vec<MetadataRecord> {
        let failed =
            self.mirrors_in(change, &[LinkState::Mirroring]).into_iter().map(|(named, _, mirror)| {
                let (cause, remedy) = (named.cause.clone(), named.remedy.clone());
                MirrorRecord { state: LinkState::Failed.code(), cause, remedy, ..mirror.clone() }.into()
            });
        failed.collect()
    }

    /// Closes topics of this cluster, which the source has mirrored and then made writable.
    pub(super) fn cut_topics(&self, link: &LinkRecord, change: &LinkChange) -> Records {
        check_mirroring(link)?;
        let mut records = Vec::new();
        for source in &change.topics {
            let topic = self.image().topics.by_id(source.id).ok_or(ControllerError::UnknownTopic)?;
            if self.image().links.mirror(topic.id).is_some_and(|it| it.link_id == link.id) {
                continue;
            }
            let is_fit = !self.image().links.is_read_only(topic.id)
                && !self.topic_config(topic).remote_storage_enable
                && source.partitions.len() == topic.partitions.len();
            if !is_fit {
                return Err(invalid(format!(
                    "{} is a mirror, is tiered, or has other partitions",
                    topic.name
                )));
            }
            let stop = |copied_end| StopPoint { copied_end, ..Default::default() };
            let mirror = MirrorRecord {
                topic_id: topic.id,
                link_id: link.id,
                state: LinkState::Cutting.code(),
                source_topic_id: source.source_id,
                since_ms: change.now_ms,
                stops: source.partitions.iter().map(|it| stop(it.copied_end)).collect(),
                ..Default::default()
            };
            records.push(mirror.into());
            let highest = source.partitions.iter().map(|it| epochs::above(LeaderEpoch(it.epoch))).max();
            records.extend(self.in_common_epoch(topic, highest.unwrap_or_default()).1);
        }
        Ok(records)
    }

    pub(super) fn follow_after_cut(&self, change: &LinkChange) -> Vec<MetadataRecord> {
        let mut records = Vec::new();
        for (ready, topic, mirror) in self.mirrors_in(change, &[LinkState::Cutting]) {
            if topic
                .partitions
                .values()
                .map(|it| it.partition_epoch)
                .eq(ready.partitions.iter().map(|it| it.epoch))
            {
                let (epoch, raised) = self.in_common_epoch(topic, LeaderEpoch(0));
                // A backup may still have the removed records, and must not take the cut for a loss.
                let following = MirrorRecord {
                    stops: Vec::new(),
                    cut_ends: mirror.stops.iter().map(|it| it.copied_end).collect(),
                    epoch_after_cut: epoch.0,
                    ..mirror_in(mirror, LinkState::Mirroring)
                };
                records.push(following.into());
                records.extend(raised);
            }
        }
        records
    }

    /// The topics of a change that are mirrors of its link in one of these states, each once.
    pub(super) fn mirrors_in<'a>(
        &'a self,
        change: &'a LinkChange,
        states: &[LinkState],
    ) -> Vec<(&'a ChangedTopic, &'a TopicImage, &'a MirrorRecord)> {
        let image = self.image();
        let once: BTreeMap<_, _> = change.topics.iter().map(|it| (it.id, it)).collect();
        let found = once.into_values().filter_map(|named| {
            let mirror = image.links.mirror(named.id).filter(|it| it.link_id == change.link_id)?;
            let topic =
                image.topics.by_id(named.id).filter(|_| states.contains(&LinkState::of(mirror.state)))?;
            Some((named, &**topic, &**mirror))
        });
        found.collect()
    }

    /// One new leader epoch for all partitions of a topic, of at least `lowest`, and the records that begin it.
    pub(super) fn in_common_epoch(
        &self,
        topic: &TopicImage,
        lowest: LeaderEpoch,
    ) -> (LeaderEpoch, Vec<MetadataRecord>) {
        let next = topic.partitions.values().map(|it| LeaderEpoch(it.leader_epoch.0.saturating_add(1)));
        let epoch = next.fold(lowest, LeaderEpoch::max);
        (epoch, topic.partitions.iter().map(|(index, it)| self.in_epoch(topic, *index, it, epoch)).collect())
    }

    /// A change record would raise the epoch only by one, so the partition is replaced as a whole.
    fn in_epoch(
        &self,
        topic: &TopicImage,
        index: PartitionIndex,
        partition: &PartitionImage,
        leader_epoch: LeaderEpoch,
    ) -> MetadataRecord {
        let partition_epoch = partition.partition_epoch.saturating_add(1);
        self.partition_record(
            topic.id,
            index,
            &PartitionImage { leader_epoch, partition_epoch, ..partition.clone() },
        )
    }
}

fn setting(topic: &str, name: String, value: Option<String>) -> MetadataRecord {
    let resource_type = ConfigResourceType::Topic.id();
    ConfigRecord { resource_type, resource_name: topic.to_owned(), name, value, ..Default::default() }.into()
}
