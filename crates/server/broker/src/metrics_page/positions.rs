//! Where the groups of this broker's coordinators are, and their lag. That of a share group comes from the share coordinator,
//! which also knows it while the group has no members.

use std::sync::Arc;

use ::metrics::Page;
use ::metrics::items::exported_topics as exported;
use metadata::MetadataImage;
use share_coordinator::ShareState;
use types::measures::lag;
use types::{Offset, TopicIdPartition, TopicPartition};

use super::remote_offsets::RemoteOffsets;
use crate::coordinators::groups::KnownGroups;
use crate::{Broker, Peers};

/// The offsets of groups of all kinds, and what other brokers know about their partitions.
#[derive(Debug, Default)]
pub struct GroupPositions {
    pub(super) known: KnownGroups,
    shared: Vec<(Arc<str>, TopicPartition, ShareState)>,
    remote: RemoteOffsets,
}

/// A group in one partition.
struct Position<'a> {
    group_id: &'a str,
    partition: &'a TopicPartition,
    /// The first record that it has not processed.
    offset: Offset,
    /// How many later ones it has.
    done_after: i64,
}

impl GroupPositions {
    /// Looks at the coordinators, and then asks the leaders of partitions without a replica here.
    #[io::boxed]
    pub async fn take(broker: &Broker, peers: &Arc<Peers>) -> Self {
        let image = broker.metadata().image();
        let shared = broker.share_coordinator().progress().into_iter().filter_map(|(key, state)| {
            let topic = image.topics.by_id(key.partition.topic_id)?;
            Some((key.group_id, TopicPartition::new(topic.name.clone(), key.partition.partition), state))
        });
        let here = Self {
            known: broker.groups().known(),
            shared: shared.collect(),
            remote: RemoteOffsets::default(),
        };
        let offsets = here.all().map(|it| (it.partition, it.offset)).collect();
        Self { remote: RemoteOffsets::ask(broker, peers, offsets).await, ..here }
    }

    fn all(&self) -> impl Iterator<Item = Position<'_>> {
        let committed = self.known.groups.iter().flat_map(|group| {
            group.committed.iter().map(|(partition, offset)| Position {
                group_id: &group.group_id,
                partition,
                offset: *offset,
                done_after: 0,
            })
        });
        committed.chain(self.shared.iter().map(|(group_id, partition, state)| {
            let done_after = state.delivery_complete_count.max(0).into();
            Position { group_id, partition, offset: state.start_offset, done_after }
        }))
    }

    pub(super) fn write(&self, broker: &Broker, image: &MetadataImage, page: &mut Page) {
        let (partitions, tier) = (broker.partitions(), broker.tiered_storage().map(Arc::as_ref));
        for Position { group_id, partition, offset, done_after } in self.all() {
            let index = partition.partition.to_string();
            let labels = [group_id, &*partition.topic, &*index];
            page.add(&exported::GROUP_OFFSET, &labels, offset.0);
            let Some(topic_id) = image.topics.id_of(&partition.topic) else { continue };
            let id = TopicIdPartition { topic_id, partition: partition.partition };
            let here = partitions.get(&id);
            let end = match &here {
                Some(here) => Some(here.log().high_watermark()),
                None => self.remote.high_watermark(partition),
            };
            let Some(end) = end else { continue };
            // A group that has committed an offset after the end has no lag that could be told.
            let Some(lag) = lag(offset.plus(done_after), end) else { continue };
            page.add(&exported::GROUP_LAG, &labels, lag);
            let age_ms = || {
                let written_ms = match here {
                    Some(here) => here.written_ms(offset, tier)?,
                    None => self.remote.written_ms(partition, offset)?,
                };
                Some(partitions.clock().now_ms().saturating_sub(written_ms).max(0))
            };
            let age_ms = if lag == 0 { Some(0) } else { age_ms() };
            if let Some(age_ms) = age_ms {
                page.add(&exported::GROUP_LAG_SECONDS, &labels, age_ms as f64 / 1e3);
            }
        }
    }
}
