//! Which topics are restored, with which ids and settings. Nothing is changed here.

use std::ops::Range;

use backup::{RestoredSettings, Source, id_of_copy, is_same_or_copy, restore_of, settings_of};
use config::StorageMode;
use metadata::MetadataImage;
use protocol::private_messages::catalog::CatalogTopic;
use protocol::private_messages::restore_response::RestoredPartition;
use types::{ColdSort, Uuid};

use super::found::{Found, FoundPartition, FoundTopic};
use super::survey::Survey;
use super::{AT_ONCE, Failed, Restore, all};

/// The most that the controller creates at once.
const PARTITIONS_MAX: usize = 10_000;

/// A topic that is to be restored.
#[derive(Debug)]
pub(super) struct PlannedTopic {
    /// Its name and id in this cluster.
    pub(super) name: String,
    pub(super) id: Uuid,
    /// −1 for the cluster's default.
    pub(super) replication_factor: i16,
    pub(super) settings: RestoredSettings,
    /// The topic in the source. It has as many partitions as the next two fields.
    pub(super) source: CatalogTopic,
    pub(super) objects: Vec<FoundPartition>,
    pub(super) surveys: Vec<Survey>,
}

impl Restore<'_> {
    /// The topics of the source that the request names, with their objects.
    pub(super) fn select(
        &self,
        image: &MetadataImage,
        source: Option<&Source>,
        mut found: Found,
    ) -> Result<Vec<(CatalogTopic, FoundTopic)>, Failed> {
        let (named, mut selected) = (self.request.topic.as_ref(), Vec::new());
        let (topics, catalog_ms) = source.map_or((&[][..], 0), |it| (&it.catalog.topics, it.modified_ms));
        for topic in topics.iter().filter(|topic| named.is_none_or(|name| *name == topic.name)) {
            // A local topic may have objects that were about to be deleted.
            let is_local = StorageMode::of(&settings_of(topic)) == StorageMode::Local;
            let objects = found.remove(&topic.topic_id).filter(|it| !is_local || it.modified_ms > catalog_ms);
            selected.push((topic.clone(), objects.unwrap_or_default()));
        }
        // An unfinished copy is no source.
        let is_copy = |id| {
            !self.is_in_place()
                && image.topics.by_id(id).is_some_and(|it| restore_of(image, &it.name).is_some())
        };
        let mut others: Vec<_> = found.into_iter().filter(|(id, _)| !is_copy(*id)).collect();
        others.cold_sort_by(|(_, a), (_, b)| (&a.name, b.modified_ms).cmp(&(&b.name, a.modified_ms)));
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
                selected.retain(|(_, objects)| !objects.partitions.is_empty());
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

    /// Reports all records of a topic that is not restored, because it has no objects and its name is taken.
    fn report_missing(&self, topic: &CatalogTopic) {
        let storage = StorageMode::of(&settings_of(topic));
        for (partition, known) in (0..).zip(&topic.partitions) {
            let Range { start, end } = backup::source_offsets(known, &[], None, None);
            if end > start || known.end_offset < 0 {
                self.report.lock().partitions.push(RestoredPartition {
                    topic: topic.name.clone(),
                    partition,
                    storage: storage.name().to_owned(),
                    start_offset: start,
                    end_offset: start,
                    source_start: start,
                    source_end: end,
                    is_source_end_unknown: known.end_offset < 0,
                    ..Default::default()
                });
            }
        }
    }

    fn is_audit_topic(&self, name: &str) -> bool {
        self.tier.config.1.borrow().as_ref().is_some_and(|node| backup::audit_topic(&node.properties) == name)
    }

    /// `None` for a topic that stays as it is in `image`.
    #[io::boxed]
    pub(super) async fn plan(
        &self,
        image: &MetadataImage,
        mut source: CatalogTopic,
        mut found: FoundTopic,
    ) -> Result<Option<PlannedTopic>, Failed> {
        let name = self.request.new_name.clone().unwrap_or_else(|| source.name.clone());
        let count = found
            .partitions
            .keys()
            .map(|index| index.unsigned_abs() as usize + 1)
            .fold(source.partitions.len(), usize::max);
        if count > PARTITIONS_MAX {
            return Err(format!(
                "{name} would have {count} partitions, and a restore creates at most {PARTITIONS_MAX}"
            )
            .into());
        }
        let id = match image.topics.by_name(&name) {
            None if self.is_in_place() => source.topic_id,
            None => id_of_copy(source.topic_id, self.tier.ports.new_id()),
            Some(known) => match (restore_of(image, &name), is_same_or_copy(source.topic_id, known.id)) {
                (Some(_), true)
                    if (known.id == source.topic_id) == self.is_in_place()
                        && known.partitions.len() == count =>
                {
                    known.id
                }
                (Some(_), _) => {
                    return Err(format!(
                        "a restore with other options has begun the topic {name}; run that one again"
                    )
                    .into());
                }
                (None, is_restored)
                    if is_restored || found.partitions.is_empty() && self.request.topic.is_none() =>
                {
                    self.note(format!("{name} exists already, and stays as it is"));
                    if !is_restored {
                        self.report_missing(&source);
                    }
                    return Ok(None);
                }
                (None, _) if self.request.topic.is_none() && self.is_audit_topic(&name) => {
                    self.note(format!(
                        "{name} is left out, because this cluster has its own audit trail; --topic {} --as old-audit copies it",
                        source.topic_id
                    ));
                    self.report.lock().left_out.push(name);
                    return Ok(None);
                }
                (None, _) => {
                    return Err(format!(
                        "this cluster has another topic {name}; stop what has created it, such as a registry or Connect, and delete it, or use --topic {} --as NAME",
                        source.name
                    )
                    .into());
                }
            },
        };
        source.partitions.resize(count, Default::default());
        let objects: Vec<_> =
            (0..count as i32).map(|index| found.partitions.remove(&index).unwrap_or_default()).collect();
        let survey = |index: usize| {
            self.survey(
                format!("{}-{index}", source.name),
                &source.partitions[index],
                &objects[index].segments,
                &objects[index].pieces,
            )
        };
        let surveys = all((0..count).map(survey).collect(), AT_ONCE).await?;

        let has_records = objects.iter().any(|it| !it.segments.is_empty() || !it.pieces.is_empty());
        let has_cleaned =
            surveys.iter().flat_map(|it| &it.all_segments).any(|segment| segment.cleaned.is_some());
        let settings = RestoredSettings::new(settings_of(&source), has_records, has_cleaned);
        if !settings.retention_options.is_empty() {
            self.note(format!(
                "{name} has no retention until you run: milena topic alter {name} {}",
                settings.retention_options.join(" ")
            ));
        }
        let brokers = i16::try_from(self.image().cluster.brokers().count()).unwrap_or(i16::MAX);
        if source.replication_factor > brokers {
            self.note(format!("{name} had {} replicas, and gets {brokers}", source.replication_factor));
        }
        Ok(Some(PlannedTopic {
            name,
            id,
            replication_factor: source.replication_factor.min(brokers),
            settings,
            source,
            objects,
            surveys,
        }))
    }
}
