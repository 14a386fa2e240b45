//! What a catalog takes from the previous one, and from its *cut*.
//!
//! A cut has the offsets of groups and the ends of partitions at one moment. A catalog gets a cut only after the records up to that moment
//! are saved. So an application may repeat work after a restore, but skips none.

use std::collections::BTreeMap;

use bytes::Bytes;
use config::StorageMode;
use metadata::MetadataImage;
use protocol::private_messages::catalog::{Catalog, CatalogPartition, CatalogTopic, DeletedTopic};
use types::Uuid;

use crate::chain::chain_of;
use crate::invariants;
use crate::selection::Selection;
use crate::topic::settings_of;

/// How long catalogs name a deleted topic after the backup's period.
const REMEMBERED_MS: i64 = 7 * 24 * 3_600_000;

/// How far a leader has saved a partition.
#[derive(Clone, Debug)]
pub struct Progress {
    /// The name of the topic.
    pub topic: String,
    /// Its id.
    pub topic_id: Uuid,
    /// The index of the partition.
    pub partition: i32,
    /// The high watermark.
    pub end_offset: i64,
    /// The offset up to which the store has the records.
    pub saved_end: i64,
    /// Whether new records are saved within seconds, in tails or packs.
    pub is_continuous: bool,
    /// Whether the partition is in the archive.
    pub is_archived: bool,
    /// The encoded chain; empty without one.
    pub chain: Bytes,
}

/// A topic of a catalog, whose topics are sorted by name.
pub fn topic_in<'a>(catalog: &'a Catalog, name: &str, id: Uuid) -> Option<&'a CatalogTopic> {
    let index = catalog.topics.binary_search_by(|it| it.name.as_str().cmp(name)).ok()?;
    Some(&catalog.topics[index]).filter(|it| it.topic_id == id)
}

/// A partition of a catalog.
pub fn partition_in<'a>(
    catalog: &'a Catalog,
    name: &str,
    id: Uuid,
    index: i32,
) -> Option<&'a CatalogPartition> {
    topic_in(catalog, name, id)?.partitions.get(index as usize)
}

fn led_in<'a>(catalog: &'a mut Catalog, led: &Progress) -> Option<&'a mut CatalogPartition> {
    let index = catalog.topics.binary_search_by(|it| it.name.cmp(&led.topic)).ok()?;
    Some(&mut catalog.topics[index])
        .filter(|it| it.topic_id == led.topic_id)?
        .partitions
        .get_mut(led.partition as usize)
}

/// The topics of a cut, with the later ends that their leaders have told.
pub fn with_ends(cut: &Catalog, led: &[Progress]) -> Catalog {
    let mut ends = Catalog { topics: cut.topics.clone(), ..Default::default() };
    for it in led {
        led_in(&mut ends, it)
            .into_iter()
            .for_each(|known| known.end_offset = known.end_offset.max(it.end_offset));
    }
    ends
}

/// For a restore as of a time between two catalogs: no partition has more than at the `next` one.
pub fn limit_by_next(catalog: &mut Catalog, next: &Catalog) {
    for topic in &mut catalog.topics {
        for (index, partition) in (0..).zip(&mut topic.partitions).filter(|(_, it)| it.cut_offset < 0) {
            let later = partition_in(next, &topic.name, topic.topic_id, index).map(|it| it.end_offset);
            partition.cut_offset =
                later.filter(|end| *end >= partition.end_offset.max(partition.saved_end)).unwrap_or(-1);
        }
    }
}

/// Whether a partition that is saved continuously lacks records from before the cut.
pub fn lags_behind(cut: &Catalog, led: &Progress) -> bool {
    let known = partition_in(cut, &led.topic, led.topic_id, led.partition);
    led.is_continuous && known.is_some_and(|it| led.saved_end < it.end_offset)
}

/// A diskless or selected partition that has had no leader since the cut. Its last records may be on a lost disk only.
pub fn unled_partition(cut: &Catalog, led: &[Progress], selection: &Selection) -> Option<String> {
    let is_saved =
        |it: &&CatalogTopic| selection.has(&it.name) || StorageMode::of(&settings_of(it)).may_have_pointers();
    with_ends(cut, led).topics.iter().filter(is_saved).find_map(|topic| {
        Some(format!("{}-{}", topic.name, topic.partitions.iter().position(|it| it.end_offset < 0)?))
    })
}

/// Lowers a cut whose records are not all saved to that of the previous catalog. An offset that is new becomes the log start.
pub fn hold_back(cut: &mut Catalog, previous: &Catalog) {
    let earlier: BTreeMap<_, _> = previous
        .groups
        .iter()
        .flat_map(|group| {
            group.offsets.iter().map(move |it| ((&group.group_id, it.topic_id, it.partition), it))
        })
        .collect();
    let topics: BTreeMap<_, _> = cut.topics.drain(..).map(|it| (it.topic_id, it.partitions)).collect();
    for group in &mut cut.groups {
        for offset in &mut group.offsets {
            let lower = earlier.get(&(&group.group_id, offset.topic_id, offset.partition));
            match lower {
                Some(lower) if lower.offset < offset.offset => offset.clone_from(lower),
                Some(_) => {}
                None => {
                    let known = topics.get(&offset.topic_id).and_then(|it| it.get(offset.partition as usize));
                    (offset.offset, offset.metadata) =
                        (known.map_or(0, |it| it.start_offset.clamp(0, offset.offset.max(0))), String::new());
                }
            }
        }
    }
}

/// For a cluster that has lost metadata. A missing topic is not called deleted, and one that was tiered keeps its settings, or a restore
/// would ignore its segments.
pub fn keep_forgotten(catalog: &mut Catalog, previous: &Catalog) {
    let is_local = |topic: &CatalogTopic| StorageMode::of(&settings_of(topic)) == StorageMode::Local;
    for earlier in &previous.topics {
        match catalog.topics.binary_search_by(|it| it.name.cmp(&earlier.name)) {
            Err(index) => catalog.topics.insert(index, earlier.clone()),
            Ok(index) => {
                let topic = &mut catalog.topics[index];
                if topic.topic_id == earlier.topic_id && is_local(topic) && !is_local(earlier) {
                    topic.settings.clone_from(&earlier.settings);
                }
            }
        }
    }
}

/// Older disks can bring a deleted topic back. Its earlier deletion is then no ground, even if it is deleted again.
pub fn revoke_deletions(horizon: &mut Catalog, newest: &Catalog, image: &MetadataImage) {
    horizon.deleted.retain(|deleted| {
        image.topics.by_id(deleted.topic_id).is_none()
            && topic_in(newest, &deleted.name, deleted.topic_id).is_none()
            && !newest
                .deleted
                .iter()
                .any(|it| it.topic_id == deleted.topic_id && it.last_catalog_ms >= horizon.written_ms)
    });
}

/// Completes a catalog with its cut, with what the leaders have saved, and with what only the previous catalog knows. `period_ms` is
/// `milena.backup.retention.ms`.
pub fn complete(catalog: &mut Catalog, previous: &Catalog, cut: Catalog, led: &[Progress], period_ms: i64) {
    for it in led {
        if let Some(partition) = led_in(catalog, it) {
            (partition.saved_end, partition.chain) = (it.saved_end, it.chain.clone());
        }
    }
    catalog.has_archive = previous.has_archive || led.iter().any(|it| !it.chain.is_empty());
    for topic in &mut catalog.topics {
        for (index, partition) in (0..).zip(&mut topic.partitions) {
            let [earlier, at_cut] =
                [previous, &cut].map(|it| partition_in(it, &topic.name, topic.topic_id, index));
            let earlier = earlier.cloned().unwrap_or_default();
            if partition.chain.is_empty() {
                partition.chain = earlier.chain;
            }
            if partition.start_offset < 0 {
                (partition.start_offset, partition.saved_end) =
                    (earlier.start_offset, partition.saved_end.max(earlier.saved_end));
            }
            if chain_of(&partition.chain).is_some_and(|it| it.has_positions) {
                partition.cut_offset = at_cut
                    .map(|it| it.end_offset)
                    .filter(|end| *end >= 0)
                    .unwrap_or(earlier.cut_offset.max(0));
            }
        }
    }
    (catalog.groups, catalog.omissions) = (cut.groups, cut.omissions);
    let since_ms = previous.written_ms.saturating_sub(period_ms).saturating_sub(REMEMBERED_MS);
    let remembered = previous.deleted.iter().filter(|it| it.last_catalog_ms >= since_ms).cloned();
    let known = previous.topics.iter().map(|it| DeletedTopic {
        name: it.name.clone(),
        topic_id: it.topic_id,
        last_catalog_ms: previous.written_ms,
        ..Default::default()
    });
    catalog.deleted =
        remembered.chain(known).filter(|it| topic_in(catalog, &it.name, it.topic_id).is_none()).collect();
    debug_assert_eq!(invariants::of_catalog(catalog, previous), None);
}

#[cfg(test)]
mod tests {
    use protocol::private_messages::catalog::{CatalogGroup, CatalogOffset};
    use protocol::private_messages::chain::Chain;

    use super::*;

    fn catalog(topic: u64, partition: CatalogPartition, offset: i64) -> Catalog {
        let topic_id = Uuid::from_halves(1, topic);
        let offsets = vec![CatalogOffset { topic_id, offset, ..Default::default() }];
        Catalog {
            topics: vec![CatalogTopic {
                name: "t".into(),
                topic_id,
                partitions: vec![partition],
                ..Default::default()
            }],
            groups: vec![CatalogGroup { offsets, ..Default::default() }],
            ..Default::default()
        }
    }

    #[test]
    fn offsets_and_positions_advance_only_with_a_cut_whose_records_are_saved() {
        let chain = crate::encode(&Chain { has_positions: true, ..Default::default() }).unwrap();
        let previous = catalog(1, CatalogPartition { chain, cut_offset: 3, ..Default::default() }, 10);
        for (is_saved, expected) in [(true, (8, 20)), (false, (3, 10))] {
            let mut next = catalog(1, CatalogPartition::default(), 30);
            let mut cut = catalog(1, CatalogPartition { end_offset: 8, ..Default::default() }, 20);
            if !is_saved {
                hold_back(&mut cut, &previous);
            }
            complete(&mut next, &previous, cut, &[], 0);
            assert_eq!((next.topics[0].partitions[0].cut_offset, next.groups[0].offsets[0].offset), expected);
        }
    }

    #[test]
    fn a_topic_that_is_created_again_is_recorded_as_deleted() {
        let [previous, mut next] = [1, 2].map(|topic| catalog(topic, CatalogPartition::default(), 0));
        complete(&mut next, &previous, Catalog::default(), &[], 0);
        assert!(matches!(&next.deleted[..], [it] if it.topic_id == previous.topics[0].topic_id));
    }
}
