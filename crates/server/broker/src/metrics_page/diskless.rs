//! The uploads of diskless topics, their bytes across zones, and the deletion of their objects.

use std::collections::BTreeMap;

use ::metrics::items::diskless as items;
use ::metrics::{Metric, Page};

use crate::diskless::Diskless;
use crate::partitions::Partitions;

const OF_TOPICS: [&Metric; 4] =
    [&items::FALLBACK_BYTES, &items::CROSS_ZONE_BYTES, &items::UNKNOWN_ZONE_BYTES, &items::SCRATCH_BYTES];

pub(super) fn write(service: &Diskless, partitions: &Partitions, page: &mut Page) {
    let figures = service.figures();
    for (metric, value) in [
        (&items::PUTS, figures.puts.begun),
        (&items::DOUBLED_PUTS, figures.puts.doubled),
        (&items::FAILED_PUTS, figures.puts.failed),
        (&items::GETS, figures.requests.reads),
        (&items::UPLOADED_BYTES, figures.requests.uploaded_bytes),
        (&items::DOWNLOADED_BYTES, figures.requests.downloaded_bytes),
        (&items::BUFFERED_BYTES, figures.buffered_bytes),
        (&items::BUFFER_BYTES, figures.buffered_bytes_max),
        (&items::STORE_AWAY, figures.is_store_away.into()),
    ] {
        page.add(metric, &[], value);
    }
    let image = partitions.metadata().image();
    page.add(&items::GENERATION, &[], diskless::generation(&image));
    if let Some(collection) = figures.collection {
        page.add(&items::FLOOR, &[], collection.floor.max(0));
        page.add(
            &items::COLLECTION_STOPPED,
            &[],
            collection.is_stopped(&image) || collection.failure.is_some(),
        );
    }
    let (all, mut sums) = (partitions.all(), BTreeMap::<&str, [u64; 4]>::new());
    for partition in all.iter().filter(|it| it.log().config().storage_mode.may_have_pointers()) {
        let bytes = partition.tier().activity.lock().bytes;
        let values =
            [bytes.fallback, bytes.across_zones, bytes.unknown_zone, partition.log().scratch_bytes()];
        sums.entry(&partition.name().topic)
            .or_default()
            .iter_mut()
            .zip(values)
            .for_each(|(sum, value)| *sum += value);
    }
    for (topic, sums) in sums {
        OF_TOPICS.iter().zip(sums).for_each(|(metric, sum)| page.add(metric, &[topic], sum));
    }
}
