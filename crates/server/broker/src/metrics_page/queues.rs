//! Share groups as the leaders of partitions see them: records in flight, and dead letters.

use ::metrics::Page;
use ::metrics::items::queues;
use metadata::MetadataImage;
use types::{PartitionIndex, TopicIdPartition};
use waits::QueueWait;

use super::PageContent;
use crate::partitions::Partitions;
use crate::share_groups::ShareGroups;

/// Writes the records in flight, and returns what holds them back.
pub(super) fn write_in_flight(
    share_groups: &ShareGroups,
    content: PageContent,
    page: &mut Page,
) -> Vec<QueueWait> {
    let mut waits = Vec::new();
    for group_id in share_groups.served_groups() {
        for deliveries in share_groups.deliveries(&group_id, 0) {
            waits.extend(deliveries.waits);
            if content.partitions {
                let (topic, index) =
                    (&deliveries.partition.topic, deliveries.partition.partition.to_string());
                for (state, count) in ["locked", "released", "given_up"].into_iter().zip(deliveries.records) {
                    page.add(&queues::IN_FLIGHT, &[&group_id, topic, &index, state], count);
                }
            }
        }
    }
    waits
}

/// The ends of the logs count the letters: they include those of Kafka's brokers, and are 0 before the first one, which an alert
/// would otherwise miss.
pub(super) fn write_dead_letters(partitions: &Partitions, image: &MetadataImage, page: &mut Page) {
    for topic in image.topics.iter().filter(|topic| ShareGroups::takes_letters(image, &topic.name)) {
        for index in (0..).take(topic.partitions.len()) {
            let here =
                partitions.get(&TopicIdPartition { topic_id: topic.id, partition: PartitionIndex(index) });
            if let Some(led) = here.filter(|partition| partition.led_epoch().is_some()) {
                page.add(
                    &queues::DEAD_LETTERS,
                    &[&topic.name, &index.to_string()],
                    led.log().offsets().log_end.0,
                );
            }
        }
    }
}
