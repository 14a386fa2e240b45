//! What this broker knows about the storage of topics. No broker knows all of it: each replica has its own batches, fills and downloads, and
//! only the collector has the floor. So commands ask every broker.

use std::collections::BTreeSet;

use config::StorageMode;
use metadata::{ConfigResource, MetadataImage, PartitionImage, TopicImage};
use types::{PartitionIndex, TopicIdPartition, TopicPartition};
use waits::{DisklessWait, Explanation, Report};

use super::Diskless;
use super::figures::zone_of;
use crate::load_meter::LoadMeter;
use crate::partition::Partition;

impl Diskless {
    /// The report on a topic, or on `only` one of its partitions. Without a topic, on all that are diskless or switching. From memory.
    pub fn why(
        &self,
        topic: Option<&str>,
        only: Option<PartitionIndex>,
        meter: &LoadMeter,
        may_see: &dyn Fn(&str) -> bool,
    ) -> Report {
        let (image, mut report, mut waits) = (self.metadata().image(), Report::default(), Vec::new());
        let topics: Vec<(&TopicImage, _)> = match topic {
            Some(name) => Vec::from_iter(
                image
                    .topics
                    .by_name(name)
                    .map(|it| (&**it, StorageMode::of(image.configs.of(&ConfigResource::topic(name))))),
            ),
            None => diskless::storage_modes(&image).filter(|(it, _)| may_see(&it.name)).collect(),
        };
        if topic.is_none() {
            report.list("compacted in the tier", compacted_in_tier(&image).filter(|name| may_see(name)));
        }
        if only.is_none() {
            self.add_workloads(&image, &topics, meter, &mut report);
        }
        let zones = image.cluster.brokers().filter_map(|it| it.rack.as_deref()).collect();
        let is_collector = self.is_collector(&image);
        for (topic, mode) in &topics {
            for (index, state) in
                topic.partitions.iter().filter(|(index, _)| only.is_none_or(|only| only == **index))
            {
                let replica =
                    self.leaders.partitions.get(&TopicIdPartition { topic_id: topic.id, partition: *index });
                let of_replica = replica.map(|it| self.waits_of_replica(&it, *mode)).unwrap_or_default();
                // Every broker could tell these, and one is enough.
                let of_replicas =
                    is_collector.then(|| wait_for_replicas(&image, &zones, state, *mode)).flatten();
                let all = of_replica.into_iter().chain(of_replicas.as_ref().map(Explanation::from));
                waits.extend(all.map(|wait| (TopicPartition::new(topic.name.clone(), *index), wait)));
            }
        }
        if topic.is_none() || topics.iter().any(|(_, mode)| mode.may_have_pointers()) {
            let falls_back = self.tier.config().diskless_fallback;
            let outage = self
                .uploads
                .lock()
                .outage
                .as_ref()
                .map(|it| DisklessWait::StoreAway { reason: it.to_string(), falls_back });
            let failure = self
                .last_collection()
                .and_then(|it| it.failure)
                .map(|reason| DisklessWait::CollectionFails { reason });
            report.waits.extend(outage.iter().chain(&failure).map(|wait| self.seen_here(wait.into())));
            waits.extend(
                self.floor_wait(&image)
                    .filter(|(name, wait)| {
                        let is_asked = topic.is_none_or(|it| *it == *name.topic)
                            && only.is_none_or(|it| it == name.partition);
                        may_see(&name.topic)
                            && (is_asked || matches!(wait, DisklessWait::CollectionStopped { .. }))
                    })
                    .map(|(name, wait)| (name, (&wait).into())),
            );
        }
        report.waits.extend(Explanation::together(waits));
        report
    }

    fn waits_of_replica(&self, partition: &Partition, mode: StorageMode) -> Vec<Explanation> {
        let (log, mut waits) = (partition.log(), Vec::new());
        if mode.may_have_pointers() {
            waits = partition.tier().activity.lock().waits();
            let batches = self.tier.shared.pending_fills(partition.id());
            waits.extend((batches > 0).then_some(DisklessWait::Filling { batches }));
        }
        let pointers = log.pointers_start().filter(|_| mode.is_switching());
        waits.extend(pointers.map(|from| DisklessWait::PointersLeft { from, bytes: log.only_local_bytes() }));
        let offsets = log.offsets();
        if mode == StorageMode::Recalling && offsets.log_start < offsets.local_start {
            waits.push(DisklessWait::NotRecalled { offsets: offsets.local_start.0 - offsets.log_start.0 });
        }
        let of_tier = partition.tier_waits();
        waits
            .iter()
            .map(Explanation::from)
            .chain(of_tier.iter().map(Explanation::from))
            .map(|wait| self.seen_here(wait))
            .collect()
    }

    fn floor_wait(&self, image: &MetadataImage) -> Option<(TopicPartition, DisklessWait)> {
        let collection = self.last_collection()?;
        let diskless::Straggler { partition, replica, .. } = collection.straggler?;
        let (floor, generation) = (collection.floor, diskless::generation(image));
        let wait = match collection.is_stopped(image) {
            true => DisklessWait::CollectionStopped {
                replica,
                since_ms: collection.since.elapsed().as_millis() as i64,
                generations: generation - floor + 1,
            },
            false => DisklessWait::HoldsFloor { replica, floor, generation },
        };
        Some((
            TopicPartition::new(image.topics.by_id(partition.topic_id)?.name.clone(), partition.partition),
            wait,
        ))
    }

    fn seen_here(&self, mut wait: Explanation) -> Explanation {
        let node = self.metadata().node_id();
        wait.evidence.iter_mut().for_each(|seen| *seen = format!("at node {node}, {seen}"));
        wait
    }
}

fn wait_for_replicas(
    image: &MetadataImage,
    zones: &BTreeSet<&str>,
    state: &PartitionImage,
    mode: StorageMode,
) -> Option<DisklessWait> {
    if mode.is_switching() {
        let lacks = |node: &_| state.leader.is_none() || !state.isr.contains(node);
        let replicas: Vec<_> = state.replicas.iter().copied().filter(lacks).collect();
        return (!replicas.is_empty()).then_some(DisklessWait::SwitchNeedsReplicas { replicas });
    }
    let lacks = |zone: &&str| state.replicas.iter().all(|node| zone_of(image, *node) != Some(zone));
    let zones: Vec<_> = zones.iter().copied().filter(lacks).map(str::to_owned).collect();
    (mode == StorageMode::Diskless && !zones.is_empty())
        .then_some(DisklessWait::ZonesWithoutReplica { zones })
}

fn compacted_in_tier(image: &MetadataImage) -> impl Iterator<Item = String> {
    let found = image.configs.iter().filter(|(topic, own)| {
        StorageMode::of(own) != StorageMode::Local
            && !config::INTERNAL_TOPICS.contains(&&*topic.name)
            && own.get("cleanup.policy").is_some_and(|policy| policy.contains("compact"))
    });
    found.map(|(topic, _)| topic.name.clone())
}
