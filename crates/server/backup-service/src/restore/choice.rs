//! Which topics are restored, and which objects in the store are left out.

use backup::{Reversal, Source, chain_of, is_same_or_copy, is_wanted, restore_of, settings_of};
use broker::tiered_storage::parcels::PackName;
use config::StorageMode;
use metadata::MetadataImage;
use protocol::private_messages::catalog::{CatalogPartition, CatalogTopic};
use types::Uuid;

use super::found::{Found, FoundTopic};
use super::{AT_ONCE, Failed, Restore, all};

/// The longest time from reading the topics to storing their catalog. Packs from before that are of a topic that was deleted by then.
const CATALOG_MS_MAX: i64 = 300_000;

impl Restore<'_> {
    /// The topics of the source that the request names, with their segments and pieces.
    #[io::boxed]
    pub(super) async fn select(
        &self,
        image: &MetadataImage,
        source: Option<&Source>,
        found: Found,
    ) -> Result<Vec<(CatalogTopic, FoundTopic)>, Failed> {
        let (mut selected, catalog_ms) =
            (self.choose(image, source, found)?, source.map_or(0, |it| it.catalog.written_ms));
        let is_own = source.is_some_and(|it| Some(it.id) == self.tier.source_id());
        for (topic, _) in &mut selected {
            // This cluster knows of a cut before its next catalog does. An earlier time still has the removed records.
            if is_own && self.until_ms().is_none() {
                Reversal::record(&self.image(), topic);
            }
            for known in &mut topic.partitions {
                if let Some(reversal) = Reversal::recorded(known) {
                    reversal.limit(known);
                }
            }
        }
        all(
            selected.iter_mut().map(|(known, found)| self.read_packs(known, found, catalog_ms)).collect(),
            AT_ONCE,
        )
        .await?;
        Ok(selected)
    }

    fn choose(
        &self,
        image: &MetadataImage,
        source: Option<&Source>,
        mut found: Found,
    ) -> Result<Vec<(CatalogTopic, FoundTopic)>, Failed> {
        let (named, mut selected) = (self.request.topic.as_ref(), Vec::new());
        let (topics, catalog_ms) = source.map_or((&[][..], 0), |it| (&it.catalog.topics, it.modified_ms));
        let is_of_past = source.is_some_and(|it| it.is_of_past);
        for topic in topics.iter().filter(|it| is_wanted(named.map(String::as_str), &it.name, it.topic_id)) {
            let mut objects = found.remove(&topic.topic_id).unwrap_or_default();
            let has_all = |it: &CatalogPartition| {
                chain_of(&it.chain)
                    .is_some_and(|chain| chain.complete_ms >= 0 && chain.end_offset >= it.saved_end)
            };
            let is_archived = !objects.packs.is_empty() && topic.partitions.iter().all(has_all);
            // A local topic may have segments that were about to be deleted, and the tier does not keep the past.
            let is_local = StorageMode::of(&settings_of(topic)) == StorageMode::Local;
            if is_local && objects.modified_ms <= catalog_ms || is_of_past && is_archived {
                objects.partitions.clear();
            }
            let had_records = topic.partitions.iter().any(|it| it.end_offset > it.start_offset);
            let mut topic = topic.clone();
            if is_of_past && had_records && !objects.has_objects() {
                let reason = format!(
                    "the backup has no records of {}: it was not in milena.backup.topics, its period has ended, it was erased, or its packs are lost",
                    topic.name
                );
                if named.is_some() {
                    return Err(reason.into());
                }
                // One erased topic must not need the consent to gaps in all others.
                self.note_loss(reason);
                topic.partitions.iter_mut().for_each(|it| it.saved_end = -1);
            }
            if named.is_some()
                && self.until_ms().is_none()
                && is_archived
                && topic.partitions.iter().any(|it| it.start_offset > 0)
            {
                self.note(format!(
                    "the first records of {} are deleted; --until TIME gives the topic as it was before",
                    topic.name
                ));
            }
            selected.push((topic, objects));
        }
        // Deleted topics are not missed, nor are those that were created after the requested time.
        let mut namesakes = Vec::new();
        for deleted in source.iter().flat_map(|it| &it.catalog.deleted) {
            if found.remove(&deleted.topic_id).is_some_and(|it| !it.packs.is_empty()) && named.is_some() {
                namesakes.push(deleted.topic_id);
            }
        }
        if let Some((topic, objects)) = selected.first().filter(|_| !namesakes.is_empty()) {
            let is_in_use =
                self.request.new_name.is_none() && image.topics.id_of(&topic.name) == Some(topic.topic_id);
            let is_restored = namesakes.iter().all(|id| is_same_or_copy(*id, topic.topic_id));
            let is_doubtful = !is_restored && (is_of_past || is_in_use || !objects.has_objects());
            self.check_namesakes(topic, &namesakes, is_doubtful)?;
        }
        found.retain(|_, it| !it.partitions.is_empty() || it.modified_ms > catalog_ms - CATALOG_MS_MAX);
        if let Some(until_ms) = self.until_ms().filter(|_| source.is_some()) {
            found.retain(|_, it| {
                it.packs.iter().filter_map(PackName::of).any(|pack| pack.saved_ms <= until_ms)
            });
        }
        // An unfinished copy is no source.
        let is_copy = |id| {
            !self.is_in_place()
                && image.topics.by_id(id).is_some_and(|it| restore_of(image, &it.name).is_some())
        };
        let mut others: Vec<_> = found.into_iter().filter(|(id, _)| !is_copy(*id)).collect();
        others.sort_by(|(_, a), (_, b)| (&a.name, b.modified_ms).cmp(&(&b.name, a.modified_ms)));
        others.dedup_by(|(id, older), (_, newer)| {
            let is_repeated = older.name == newer.name;
            if is_repeated {
                self.note(format!(
                    "{}: an older topic of this name, with the id {id}, is left out",
                    older.name
                ));
            }
            is_repeated
        });
        for (topic_id, objects) in others {
            let name = objects.name.clone();
            if named.is_some() && self.request.source_id.is_zero() && image.topics.by_id(topic_id).is_none() {
                // The topic was created again after the catalog.
                selected.retain(|(_, objects)| objects.has_objects());
            }
            let is_taken = image.topics.by_name(&name).is_some() || topics.iter().any(|it| it.name == name);
            let choice = if is_taken { format!("{topic_id} --as {name:.245}-new") } else { name.clone() };
            if source.is_none() || named.is_some() && selected.is_empty() {
                self.note(format!("{name} is in no catalog: its settings, ACLs and group offsets are missing, and so are its last partitions if they have no objects"));
                selected.push((
                    CatalogTopic { name, topic_id, replication_factor: -1, ..Default::default() },
                    objects,
                ));
            } else if named.is_none() && image.topics.by_id(topic_id).is_none() {
                // Its objects may belong to another cluster that still runs.
                self.note(format!("{name} is left out, because it is newer than the catalog, deleted, or of another cluster; --topic {choice} copies it"));
                self.report.lock().left_out.push(name);
            } else if image.topics.by_id(topic_id).is_none() {
                self.note(format!("{name}: the topic of the catalog is used, and another of this name, with the id {topic_id}, is left out; --topic {choice} copies it"));
                self.report.lock().left_out.push(name);
            }
        }
        if selected.is_empty() && source.is_none() {
            let of_topic = named.map_or_else(String::new, |name| format!(" with the topic {name}"));
            return Err(
                format!("{} has no catalog and no segment{of_topic}", self.store.settings().url()).into()
            );
        }
        Ok(selected)
    }

    /// A client can recreate a deleted topic at once, so the newest topic with a name may not be the one that the operator misses.
    /// `is_doubtful` says that it is deleted too, is empty, or would not be restored. Then only an id or a time chooses.
    fn check_namesakes(
        &self,
        newest: &CatalogTopic,
        deleted: &[Uuid],
        is_doubtful: bool,
    ) -> Result<(), Failed> {
        let CatalogTopic { name, topic_id, .. } = newest;
        let options =
            Vec::from_iter(deleted.iter().rev().map(|id| format!("--topic={id} --as NAME"))).join(" or ");
        let sentence = format!("the backup also has a deleted topic named {name}; {options} restores it");
        if is_doubtful && self.until_ms().is_none() {
            let offsets: i64 =
                newest.partitions.iter().map(|it| (it.end_offset - it.start_offset).max(0)).sum();
            return Err(format!(
                "nothing is restored, because {name} was recreated: {sentence}, and --topic={topic_id} chooses the newest one, which had {offsets} offsets"
            )
            .into());
        }
        self.note(sentence);
        Ok(())
    }
}
