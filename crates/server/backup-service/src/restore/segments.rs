//! Builds the tier of a partition: the source's segments, and new ones for its tail.
//!
//! In the ledger, a restored segment has no broker. Replicas take no producers from such a segment, because this cluster may give their
//! ids to others.

use io::BoxFuture;
use protocol::private_messages::restore_replicas_request::{EpochStart, ReplicaStart};
use protocol::private_messages::restore_response::RestoredPartition;
use remote_storage::StoreError;
use storage::TailBuilder;
use tiering::{Event, RemoteSegment, SegmentId, SegmentState};
use types::{LeaderEpoch, NodeId, PartitionIndex, TopicIdPartition, Uuid};

use super::plan::PlannedTopic;
use super::survey::Survey;
use super::tail::Sink;
use super::{Failed, RANGES_MAX, Restore, is_lost, patiently, retried};

pub(super) const SEGMENTS_OF_WRITE: usize = 250;

/// A partition whose tier is complete.
#[derive(Debug)]
pub(super) struct Built {
    pub(super) start: ReplicaStart,
    pub(super) report: RestoredPartition,
}

impl Restore<'_> {
    /// A dry run only finds out what the partition would have.
    #[io::boxed]
    pub(super) async fn build(&self, topic: &PlannedTopic, index: usize) -> Result<Built, Failed> {
        let partition = TopicIdPartition { topic_id: topic.id, partition: PartitionIndex(index as i32) };
        let target = SegmentId { topic: (*topic.name).into(), partition, id: Uuid::ZERO };
        let (source, pieces, name) =
            (&topic.source, &topic.objects[index].pieces, format!("{}-{index}", topic.name));
        let (mut survey, mut renewed) = (&topic.surveys[index], None);
        let sink_of = |survey: &Survey| Sink {
            target: &target,
            log_start: topic.fills_replicas.then_some(survey.log.history.offsets.start),
        };
        let mut log = loop {
            let (history, sink) = (&survey.log.history, sink_of(survey));
            let mut log =
                TailBuilder::new(history.offsets.end, history.epochs.clone(), survey.producers.clone());
            let lost_segment = self.add_segments(&target, survey).await?;
            let lost = match lost_segment.clone() {
                // The packs were compared with their indexes.
                None if !self.downloads_packs()
                    && survey.log.tail.iter().any(|(it, _)| pieces[*it].piece.chain_id > 0) =>
                {
                    break TailBuilder::new(survey.log.end, Default::default(), Vec::new());
                }
                None => self.add_tail(&sink, &survey.log, pieces, &mut log).await?,
                lost => lost,
            };
            let Some(lost) = lost else { break log };
            // A source that runs deletes objects when newer ones have their records.
            let directory = format!("{}-{}/{index}/", source.name, source.topic_id);
            let stored = retried(|| self.store.stored_segments(&directory)).await?;
            let again = self.survey(name.clone(), &source.partitions[index], &stored, pieces).await?;
            if !topic.fills_replicas && again.log.history.segments != history.segments {
                survey = renewed.insert(again);
            } else if lost_segment.is_some() {
                return Err(format!("{name}: {lost}").into());
            } else {
                self.accept_loss(format!(
                    "{name}: the records from offset {} on cannot be read: {lost}",
                    log.end()
                ))?;
                break log;
            }
        };
        let (start, end) = (survey.log.history.offsets.start, log.end());
        survey.log.damaged_below(end).take(RANGES_MAX).for_each(|offsets| self.note_damage(&name, offsets));
        let epoch = if self.request.is_dry_run { LeaderEpoch(i32::MAX) } else { self.closed_epoch(&target)? };
        if epoch.0 <= survey.log.leader_epoch
            || log.abort_transactions(epoch, self.tier.ports.clock.now_ms()).is_none()
        {
            return Err(
                format!("{name}: the source's log cannot be continued in leader epoch {epoch}").into()
            );
        }
        self.add_built(&sink_of(survey), &mut log).await?;
        let epochs = log.epochs().entries().map(|(epoch, start)| EpochStart {
            epoch: epoch.0,
            offset: start.0,
            ..Default::default()
        });
        let (partition, start_offset) = (index as i32, start.0);
        Ok(Built {
            start: ReplicaStart {
                partition,
                start_offset,
                end_offset: log.end().0,
                epochs: epochs.collect(),
                is_continued: topic.fills_replicas,
                ..Default::default()
            },
            report: RestoredPartition {
                topic: topic.name.clone(),
                partition,
                storage: config::StorageMode::of(&topic.settings.overrides).name().to_owned(),
                start_offset,
                end_offset: end.0,
                source_start: survey.log.source_offsets.start,
                source_end: survey.log.source_offsets.end.max(end.0),
                is_source_end_unknown: topic.source.partitions[partition as usize].end_offset < 0,
                segments: survey.log.history.segments.len() as i32,
                aborted: (log.end().0 - end.0) as i32,
                ..Default::default()
            },
        })
    }

    /// Adds the source's segments that the ledger lacks. Returns the error of the first one that is gone.
    async fn add_segments(&self, target: &SegmentId, survey: &Survey) -> Result<Option<StoreError>, Failed> {
        if self.request.is_dry_run || survey.log.all_segments.is_empty() {
            return Ok(None);
        }
        let (name, index) = (&target.topic, target.partition.partition);
        if self.is_in_place() {
            // The leader will delete the needless ones. Those beyond a gap stay unlisted, and so are never deleted.
            let segments = if survey.log.history.gaps.is_empty() {
                &survey.log.all_segments
            } else {
                &survey.log.history.segments
            };
            self.tell(format!("listing the segments of {name}-{index}"));
            for some in segments.chunks(SEGMENTS_OF_WRITE) {
                let events: Vec<_> =
                    some.iter().flat_map(|segment| [started(segment), self.finished(segment)]).collect();
                self.write_ledger(target, &events).await?;
            }
            return Ok(None);
        }
        for (number, old) in survey.log.history.segments.iter().enumerate() {
            self.tell(format!(
                "copying the segments of {name}-{index}: {number} of {}",
                survey.log.history.segments.len()
            ));
            let new = RemoteSegment {
                id: SegmentId { id: self.tier.ports.new_id(), ..target.clone() },
                ..RemoteSegment::clone(old)
            };
            match self
                .add_segment(&new, retried(|| self.tier.segments.copy_from(self.store, old, &new)))
                .await?
            {
                Err(error) if is_lost(&error) => return Ok(Some(error)),
                copied => copied?,
            }
        }
        Ok(None)
    }

    /// Lists a segment whose objects `write` writes, unless an earlier attempt has finished an equal one.
    #[io::boxed]
    pub(super) async fn add_segment(
        &self,
        new: &RemoteSegment,
        write: BoxFuture<'_, Result<(), StoreError>>,
    ) -> Result<Result<(), StoreError>, Failed> {
        let is_equal = |old: &RemoteSegment| {
            (old.start, old.end, old.bytes, &old.epochs, old.cleaned)
                == (new.start, new.end, new.bytes, &new.epochs, new.cleaned)
        };
        let shard = self.tier.ledger.shard(new.id.partition)?;
        if shard
            .state()
            .ledger
            .tier(&new.id.partition)
            .finished_after(new.start)
            .take_while(|it| it.segment.start <= new.start)
            .any(|it| is_equal(&it.segment))
        {
            return Ok(Ok(()));
        }
        self.write_ledger(&new.id, &[started(new)]).await?;
        // Other copies share the memory and the rate.
        let (copies, config) = (&self.restores.copies, || self.tier.config());
        let _permit = copies
            .acquire_permit(config().copies_max, 2 * new.bytes.min(self.tier.segments.settings().part_bytes))
            .await;
        copies.throttle(new.bytes, || config().copy_rate).await;
        let written = write.await;
        if written.is_ok() {
            self.write_ledger(&new.id, &[self.finished(new)]).await?;
        }
        Ok(written)
    }

    /// The ledger ignores repeated events.
    #[io::boxed]
    async fn write_ledger(&self, target: &SegmentId, events: &[Event]) -> Result<(), Failed> {
        self.closed_epoch(target)?;
        let ledger = &self.tier.ledger;
        patiently(&|| {
            Box::pin(
                async move { Ok(ledger.write(&ledger.shard(target.partition)?, events.to_vec()).await?) },
            )
        })
        .await
    }

    /// The leader epoch of a partition, as long as this restore keeps its topic closed.
    fn closed_epoch(&self, target: &SegmentId) -> Result<LeaderEpoch, Failed> {
        let (image, id) = (self.image(), target.partition);
        let is_ours = backup::restore_of(&image, &target.topic) == Some(&self.id.to_string());
        let partition = image.topics.partition(id.topic_id, id.partition).filter(|_| is_ours);
        Ok(partition
            .ok_or_else(|| format!("{} was deleted, or another restore has taken it over", target.topic))?
            .leader_epoch)
    }

    pub(super) fn finished(&self, segment: &RemoteSegment) -> Event {
        Event::Changed(self.tier.change(segment, SegmentState::CopyFinished))
    }
}

pub(super) fn started(segment: &RemoteSegment) -> Event {
    Event::Started(RemoteSegment { broker: NodeId::NONE, ..segment.clone() })
}
