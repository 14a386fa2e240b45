//! Reports the topics that an earlier attempt has opened. An attempt that fails gives no report, so their losses would stay unknown. And
//! the topics of a rehearsal lack what the source has saved since.

use backup::{dividing_epoch, is_same_or_copy, restore_of, source_offsets};
use config::StorageMode;
use metadata::{ConfigResource, MetadataImage};
use protocol::private_messages::catalog::CatalogTopic;
use protocol::private_messages::restore_response::RestoredPartition;
use remote_storage::StoredSegment;
use storage::OffsetQuery;
use types::{LeaderEpoch, Offset, TopicIdPartition, TopicPartition};

use super::found::{FoundPartition, FoundTopic};
use super::{Failed, Restore, patiently};

/// A partition that is restored and open.
#[derive(Debug)]
pub(super) struct Finished {
    id: TopicIdPartition,
    /// Records in later epochs were written by this cluster.
    dividing_epoch: LeaderEpoch,
    /// Its report if it had no record of the source.
    empty: RestoredPartition,
    /// Where its records in the store end.
    stored_end: i64,
}

impl Restore<'_> {
    /// The partitions of the selected topics that are restored and open.
    #[io::boxed]
    pub(super) async fn find_finished(
        &self,
        image: &MetadataImage,
        selected: &[(CatalogTopic, FoundTopic)],
    ) -> Result<Vec<Finished>, Failed> {
        let mut finished = Vec::new();
        let no_objects = FoundPartition::default();
        for (source, found) in selected {
            let Some(topic) = image.topics.by_name(self.request.new_name.as_ref().unwrap_or(&source.name))
            else {
                continue;
            };
            let is_original = topic.id == source.topic_id && !self.is_in_place();
            if is_original
                || !is_same_or_copy(source.topic_id, topic.id)
                || restore_of(image, &topic.name).is_some()
            {
                continue;
            }
            let mode = StorageMode::of(image.configs.of(&ConfigResource::topic(&*topic.name)));
            let dividing_epoch = dividing_epoch(source);
            let partitions: Vec<_> = topic.partitions.keys().copied().collect();
            for partition in partitions {
                let objects = found.partitions.get(&partition.0).unwrap_or(&no_objects);
                let tier_end = self.tier_end(&objects.segments, dividing_epoch).await?;
                let known = source.partitions.get(partition.0 as usize).cloned().unwrap_or_default();
                let pieces: Vec<_> = objects
                    .pieces
                    .iter()
                    .map(|it| &it.piece)
                    .filter(|it| {
                        it.leader_epoch <= dividing_epoch.0
                            && self.until_ms().is_none_or(|ms| it.saved_ms <= ms)
                    })
                    .collect();
                let mut offsets = source_offsets(&known, &pieces, None, tier_end);
                if known.cut_offset >= 0 {
                    offsets.end = known.cut_offset.clamp(offsets.start, offsets.end);
                }
                let stored_end =
                    source_offsets(&Default::default(), &pieces, None, tier_end).end.min(offsets.end);
                let empty = RestoredPartition {
                    topic: topic.name.to_string(),
                    partition: partition.0,
                    storage: mode.name().to_owned(),
                    start_offset: offsets.start,
                    end_offset: offsets.start,
                    source_start: offsets.start,
                    source_end: offsets.end,
                    is_source_end_unknown: known.end_offset < 0,
                    ..Default::default()
                };
                let id = TopicIdPartition { topic_id: topic.id, partition };
                finished.push(Finished { id, dividing_epoch, empty, stored_end });
            }
        }
        Ok(finished)
    }

    /// The end of the last segment that has only records of the source. `stored` is in the order of the start offsets.
    async fn tier_end(
        &self,
        stored: &[StoredSegment],
        dividing_epoch: LeaderEpoch,
    ) -> Result<Option<Offset>, Failed> {
        for stored in stored.iter().rev() {
            if let Some(segment) = self.describe(stored).await?
                && segment.last_epoch() <= dividing_epoch
            {
                return Ok(Some(segment.end));
            }
        }
        Ok(None)
    }

    /// An open partition without a leader does not keep the other topics closed. Its records count as missing, and so do those of the
    /// remaining partitions, because each of them might take as long. Unless the restore `is_unfinished`, only the partitions of
    /// which the source had more are reported.
    #[io::boxed]
    pub(super) async fn report_finished(&self, finished: &[Finished], is_unfinished: bool) {
        for (index, partition) in finished.iter().enumerate() {
            if let Err(Failed(reason)) = patiently(&|| self.report_offsets(partition, is_unfinished)).await {
                let unchecked = &finished[index..];
                self.note(format!(
                    "{}-{} gives no offsets: {reason}; open partitions that are not checked, and whose records count as missing: {}",
                    partition.empty.topic, partition.empty.partition, unchecked.len()
                ));
                self.report.lock().partitions.extend(unchecked.iter().map(|it| it.empty.clone()));
                break;
            }
        }
    }

    #[io::boxed]
    async fn report_offsets(&self, finished: &Finished, is_unfinished: bool) -> Result<(), Failed> {
        let Finished { id, dividing_epoch, empty, stored_end } = finished;
        let leaders = &self.tier.ledger.leaders;
        let leader = leaders.node_of(*id).ok_or("it has no leader")?;
        let name = TopicPartition { topic: empty.topic.as_str().into(), partition: id.partition };
        let (_, end) = self.tier.end_of_epoch(leader, &name, LeaderEpoch::NONE, *dividing_epoch).await?;
        let start_offset = leaders.offset(*id, OffsetQuery::Earliest).await?.0;
        // A partition that was added after the restore has no such epoch.
        let end_offset = end.0.max(start_offset);
        if end_offset < *stored_end {
            self.note_loss(format!(
                "{0} is from an earlier restore, and object storage has newer records; a restore changes no open topic, so restore under another name or into an empty cluster",
                empty.topic
            ));
        }
        if is_unfinished || end_offset < empty.source_end {
            self.report.lock().partitions.push(RestoredPartition {
                start_offset,
                end_offset,
                ..empty.clone()
            });
        }
        Ok(())
    }
}
