//! Reports the topics that an earlier attempt has opened. An attempt that fails gives no report, so their losses would stay unknown.

use backup::{is_same_or_copy, restore_of};
use config::StorageMode;
use metadata::{ConfigResource, MetadataImage};
use protocol::private_messages::catalog::CatalogTopic;
use protocol::private_messages::restore_response::RestoredPartition;
use storage::OffsetQuery;
use types::TopicIdPartition;

use super::found::FoundTopic;
use super::{Failed, Restore, patiently};

/// A partition, and its report without the offsets that it has now.
type Finished = (TopicIdPartition, RestoredPartition);

/// The partitions of the selected topics that are restored and open.
pub(super) fn partitions(image: &MetadataImage, selected: &[(CatalogTopic, FoundTopic)]) -> Vec<Finished> {
    let mut finished = Vec::new();
    for (source, found) in selected {
        let Some(topic) = image.topics.by_name(&source.name) else { continue };
        if !is_same_or_copy(source.topic_id, topic.id) || restore_of(image, &topic.name).is_some() {
            continue;
        }
        let mode = StorageMode::of(image.configs.of(&ConfigResource::topic(&*topic.name)));
        for &partition in topic.partitions.keys() {
            let known = source.partitions.get(partition.0 as usize).cloned().unwrap_or_default();
            let pieces = found.partitions.get(&partition.0).map_or(&[][..], |it| &it.pieces);
            let source_start =
                pieces.iter().map(|it| it.piece.log_start).fold(known.start_offset.max(0), i64::max);
            let report = RestoredPartition {
                topic: source.name.clone(),
                partition: partition.0,
                storage: mode.name().to_owned(),
                source_start,
                source_end: pieces
                    .iter()
                    .map(|it| it.piece.end_offset)
                    .fold(known.end_offset.max(source_start), i64::max),
                is_source_end_unknown: known.end_offset < 0,
                ..Default::default()
            };
            finished.push((TopicIdPartition { topic_id: topic.id, partition }, report));
        }
    }
    finished
}

impl Restore<'_> {
    /// An open partition without a leader does not keep the other topics closed.
    #[io::boxed]
    pub(super) async fn report_finished(&self, finished: &[Finished]) {
        for (id, known) in finished {
            if let Err(Failed(reason)) = patiently(&|| self.report_offsets(*id, known)).await {
                self.note(format!(
                    "the report lacks partitions that are open already, such as {}-{}: {reason}",
                    known.topic, known.partition
                ));
                break;
            }
        }
    }

    #[io::boxed]
    async fn report_offsets(&self, id: TopicIdPartition, known: &RestoredPartition) -> Result<(), Failed> {
        let leaders = &self.tier.ledger.leaders;
        let start_offset = leaders.offset(id, OffsetQuery::Earliest).await?.0;
        let end_offset = leaders.offset(id, OffsetQuery::Latest).await?.0;
        self.report.lock().partitions.push(RestoredPartition { start_offset, end_offset, ..known.clone() });
        Ok(())
    }
}
