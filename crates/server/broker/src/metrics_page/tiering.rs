//! What is in remote storage, and what is done there.

use std::collections::BTreeMap;

use ::metrics::items::tiering;
use ::metrics::{Metric, Page};

use super::PageContent;
use crate::partition::{Partition, TierSummary};
use crate::partitions::Partitions;
use crate::tiered_storage::{Counted, TieredStorage};

const COUNTERS: [(Counted, &Metric); 11] = [
    (Counted::CopiedBytes, &tiering::COPY_BYTES),
    (Counted::Copies, &tiering::COPIES),
    (Counted::FailedCopies, &tiering::FAILED_COPIES),
    (Counted::SentBytes, &tiering::FETCH_BYTES),
    (Counted::Reads, &tiering::FETCHES),
    (Counted::FailedReads, &tiering::FAILED_FETCHES),
    (Counted::Deletions, &tiering::DELETIONS),
    (Counted::FailedDeletions, &tiering::FAILED_DELETIONS),
    (Counted::Cleanings, &tiering::CLEANINGS),
    (Counted::Rebuilds, &tiering::REBUILDS),
    (Counted::FailedRebuilds, &tiering::FAILED_REBUILDS),
];

const SUMS: [&Metric; 10] = [
    &tiering::COPY_LAG_BYTES,
    &tiering::COPY_LAG_SEGMENTS,
    &tiering::DELETE_LAG_BYTES,
    &tiering::DELETE_LAG_SEGMENTS,
    &tiering::SIZE,
    &tiering::SEGMENTS,
    &tiering::STORE_WRITES,
    &tiering::STORE_READS,
    &tiering::UPLOADED_BYTES,
    &tiering::DOWNLOADED_BYTES,
];

pub(super) fn write(storage: &TieredStorage, partitions: &Partitions, content: PageContent, page: &mut Page) {
    for (topic, counts) in storage.tier.counts.by_topic() {
        COUNTERS.iter().for_each(|(counted, metric)| page.add(metric, &[&topic], counts[*counted as usize]));
    }
    let all = partitions.all();
    let mut sums = BTreeMap::from([("", [0; SUMS.len()])]);
    for (partition, status) in all.iter().filter_map(|partition| Some((partition, partition.known_tier()?))) {
        let (summary, requests) = (partition.tier_summary(), status.meter.requests());
        if let Some(summary) = summary.as_ref().filter(|_| content.partitions) {
            write_shares(partition, summary, page);
        }
        let TierSummary { to_copy, to_delete, stored, .. } = summary.unwrap_or_default();
        let amounts = [to_copy, to_delete, stored].into_iter().flat_map(|it| [it.bytes, it.segments]);
        let values = amounts.chain([
            requests.writes,
            requests.reads,
            requests.uploaded_bytes,
            requests.downloaded_bytes,
        ]);
        for topic in ["", &partition.name().topic] {
            sums.entry(topic)
                .or_default()
                .iter_mut()
                .zip(values.clone())
                .for_each(|(sum, value)| *sum += value);
        }
    }
    for (topic, sums) in sums {
        SUMS.iter().zip(sums).for_each(|(metric, sum)| page.add(metric, &[topic], sum));
    }
    let (waiting_reads, cache_bytes) = storage.cold.downloads();
    page.add(&tiering::WAITING_READS, &[], waiting_reads);
    page.add(&tiering::CACHE_BYTES, &[], cache_bytes);
}

fn write_shares(partition: &Partition, summary: &TierSummary, page: &mut Page) {
    let (log, config, name) = (partition.log(), partition.log().config(), partition.name());
    for (metric, bytes, bytes_max) in [
        (&tiering::RETENTION_PERCENT, summary.stored.bytes + log.only_local_bytes(), config.retention_bytes),
        (&tiering::LOCAL_RETENTION_PERCENT, log.size(), config.local_retention().bytes),
    ] {
        if let Some(percent) =
            u64::try_from(bytes_max).ok().and_then(|max| bytes.saturating_mul(100).checked_div(max))
        {
            page.add(metric, &[&name.topic, &name.partition.to_string()], percent);
        }
    }
}
