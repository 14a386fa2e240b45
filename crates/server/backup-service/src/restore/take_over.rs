//! `milena backup --take-over`: a cluster whose disks are older than the store becomes its owner.
//!
//! The ledger gets the segments that it lacks, and leader epochs and producer ids pass those that the store has seen. The logs then go on
//! from the store (`resumption`). If the store knows topics or settings that the cluster lacks, nothing is deleted before a second take-over.

use std::collections::BTreeSet;

use backup::{Replacement, Standing, topic_in};
use config::{INTERNAL_TOPICS, StorageMode};
use metadata::{ConfigResource, MetadataImage, TopicImage};
use protocol::private_messages::catalog::Catalog;
use protocol::private_messages::restore_replicas_request::RestoreReplicasRequest;
use remote_storage::Cause;
use tiering::SegmentState;
use types::{Offset, TopicIdPartition};

use super::found::{Found, FoundTopic};
use super::segments::{SEGMENTS_OF_WRITE, started};
use super::steps::producer_ids_after;
use super::{Failed, READS_AT_ONCE, Restore, all};

/// For the leaders after the last catalog.
const EPOCH_MARGIN: i32 = 20;

impl Restore<'_> {
    #[io::boxed]
    pub(super) async fn take_over(&self) -> Result<(), Failed> {
        let own = self.tier.source_id().ok_or(
            "this cluster has no objects in object storage; milena restore takes over those of another",
        )?;
        let is_forgetful =
            match (self.restores.ownership.check_owner().await, self.restores.ownership.replacement()) {
                (Ok(Standing::Owner), _) => {
                    self.note("this cluster owns its objects already, so nothing changes");
                    return Ok(());
                }
                (Ok(_), _) => true,
                (_, Some(Replacement::Overtaken)) => false,
                (Err(error), None | Some(Replacement::Remembered)) if error.cause == Cause::Damaged => false,
                (Err(error), _) => return Err(error.into()),
            };
        if !self.request.is_dry_run && !is_forgetful && self.is_answered(own).await? {
            return Err("the owner of these objects still runs; stop it, or stop this copy of it".into());
        }
        self.tell("listing the store");
        let (image, catalog) =
            (self.tier.current_image().await?, self.restores.catalogs.newest_catalog(own).await?);
        let mut found = self.find_objects(None).await?;
        let differs = self.note_differences(&image, &catalog, &found, is_forgetful)?;
        let topics: Vec<_> = image.topics.iter().filter(|it| !INTERNAL_TOPICS.contains(&&*it.name)).collect();
        for topic in topics {
            let found = found.remove(&topic.id).unwrap_or_default();
            let is_tiered =
                StorageMode::of(image.configs.of(&ConfigResource::topic(&*topic.name))) != StorageMode::Local;
            if is_tiered && !is_forgetful {
                self.note_deleted(topic, &found).await?;
            }
            let of_segments = if is_tiered { self.list_again(topic, &found).await? } else { 0 };
            let known = topic_in(&catalog, &topic.name, topic.id).into_iter().flat_map(|it| &it.partitions);
            let of_pieces =
                found.partitions.values().flat_map(|it| &it.pieces).map(|it| it.piece.leader_epoch);
            let highest = known.map(|it| it.leader_epoch).chain(of_pieces).fold(of_segments, i32::max);
            if found.has_objects() && !self.request.is_dry_run {
                self.restores.ownership.raise_epochs(topic.id, highest.saturating_add(EPOCH_MARGIN)).await?;
            }
        }
        if self.request.is_dry_run {
            return Ok(());
        }
        self.add_records(&[producer_ids_after(&catalog)]).await?;
        self.ask_brokers(RestoreReplicasRequest::default()).await?;
        self.restores
            .ownership
            .stamp_as_new_owner(if differs && !is_forgetful { Standing::Forgetful } else { Standing::Owner })
            .await?;
        self.restores.resumption.await_held_logs().await;
        Ok(())
    }

    /// Returns whether deletions by this cluster's metadata could take what the former owner would have kept.
    fn note_differences(
        &self,
        image: &MetadataImage,
        catalog: &Catalog,
        found: &Found,
        is_final: bool,
    ) -> Result<bool, Failed> {
        let (own, mut notes) = (backup::catalog_of(image, false)?, Vec::new());
        for (id, FoundTopic { name, .. }) in found.iter().filter(|(id, _)| image.topics.by_id(**id).is_none())
        {
            if is_final {
                notes.push(format!(
                    "{name} with the id {id} is not in this cluster, and its objects may now be deleted"
                ));
            } else if catalog.deleted.iter().all(|it| it.topic_id != *id) {
                notes.push(format!("{name} is in object storage, but not in this cluster; afterwards, milena restore --from URL --topic={id} brings it back"));
            }
        }
        for topic in
            own.topics.iter().filter(|it| StorageMode::of(&backup::settings_of(it)) == StorageMode::Local)
        {
            if found
                .get(&topic.topic_id)
                .is_some_and(|it| it.partitions.values().any(|it| !it.segments.is_empty()))
            {
                let danger = format!(
                    "{0} is local here, so its segments in object storage would be deleted; run milena topic alter {0} -c remote.storage.enable=true, or delete the topic",
                    topic.name
                );
                if is_final {
                    return Err(danger.into());
                }
                notes.push(danger);
            }
        }
        for saved in &catalog.topics {
            let here = topic_in(&own, &saved.name, saved.topic_id);
            if here.is_some_and(|it| {
                it.settings != saved.settings || it.partitions.len() < saved.partitions.len()
            }) {
                notes.push(format!(
                    "{0} has other settings or fewer partitions than in the newest catalog; afterwards, milena restore --from URL --topic {0} --as NAME --until TIME gives the saved one",
                    saved.name
                ));
            }
        }
        let differs = !notes.is_empty();
        notes.extend((differs && !is_final).then(|| {
            "nothing is deleted from object storage until you run this command a second time".to_owned()
        }));
        self.report.lock().notes.extend(notes);
        Ok(differs)
    }

    /// Names the partitions whose ledger has segments that the former owner has deleted.
    async fn note_deleted(&self, topic: &TopicImage, found: &FoundTopic) -> Result<(), Failed> {
        for &partition in topic.partitions.keys() {
            let id = TopicIdPartition { topic_id: topic.id, partition };
            let stored = found.partitions.get(&partition.0).into_iter().flat_map(|it| &it.segments);
            let stored: BTreeSet<_> = stored.map(|it| it.id.id).collect();
            let shard = self.tier.ledger.current(id).await?;
            let state = shard.state();
            let listed = state.ledger.tier(&id).finished_after(Offset(0)).map(|it| &it.segment);
            if let Some(end) = listed.filter(|it| !stored.contains(&it.id.id)).map(|it| it.end).max() {
                let name = format!("{}-{partition}", topic.name);
                self.note(format!("{name} has segments that the former owner has deleted or compacted; if milena backup then misses them, milena partition delete-records {name}={end} gives them up (with delete in cleanup.policy)"));
            }
        }
        Ok(())
    }

    /// Adds the segments that the ledger lacks, and returns their highest leader epoch.
    async fn list_again(&self, topic: &TopicImage, found: &FoundTopic) -> Result<i32, Failed> {
        let (mut highest, mut count) = (0, 0);
        for (index, objects) in &found.partitions {
            self.tell(format!("listing the segments of {}-{index}", topic.name));
            let id = TopicIdPartition { topic_id: topic.id, partition: types::PartitionIndex(*index) };
            let shard = self.tier.ledger.current(id).await?;
            let is_unlisted = |segment| {
                shard
                    .state()
                    .ledger
                    .tier(&id)
                    .entry(segment)
                    .is_none_or(|it| it.state == SegmentState::CopyStarted)
            };
            for some in objects.segments.chunks(SEGMENTS_OF_WRITE) {
                let described = all(some.iter().map(|it| self.describe(it)).collect(), READS_AT_ONCE).await?;
                let mut events = Vec::new();
                for segment in described.iter().flatten() {
                    highest = highest
                        .max(segment.last_epoch().0)
                        .max(segment.cleaned.map_or(0, |it| it.leader_epoch.0));
                    events.extend(
                        is_unlisted(segment.id.id)
                            .then(|| [started(segment), self.finished(segment)])
                            .into_iter()
                            .flatten(),
                    );
                }
                count += events.len() / 2;
                if !self.request.is_dry_run {
                    self.tier.ledger.write(&shard, events).await?;
                }
            }
        }
        if count > 0 {
            self.note(format!("{} gets the segments that __remote_log_metadata lacks: {count}", topic.name));
        }
        Ok(highest)
    }
}
