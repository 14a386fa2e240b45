//! With which id and which settings a topic is restored. Nothing is changed here.

use std::ops::Range;

use backup::{RestoredSettings, id_of_copy, is_same_or_copy, restore_of, settings_of};
use config::StorageMode;
use metadata::MetadataImage;
use protocol::private_messages::catalog::CatalogTopic;
use protocol::private_messages::restore_response::RestoredPartition;
use types::Uuid;

use super::found::{FoundPartition, FoundTopic};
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
    /// Whether its records go to the disks of its replicas, and not to the tier.
    pub(super) fills_replicas: bool,
    /// The topic in the source. It has as many partitions as the next two fields.
    pub(super) source: CatalogTopic,
    pub(super) objects: Vec<FoundPartition>,
    pub(super) surveys: Vec<Survey>,
}

impl Restore<'_> {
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
        self.tier.node_config().as_ref().is_some_and(|node| backup::audit_topic(&node.properties) == name)
    }

    /// Lists all topics that are in the way of the restore of a whole cluster.
    pub(super) fn check_names_are_free(
        &self,
        image: &MetadataImage,
        selected: &[(CatalogTopic, FoundTopic)],
    ) -> Result<(), Failed> {
        let taken = selected.iter().filter(|(source, found)| {
            let name = &source.name;
            image.topics.id_of(name).is_some_and(|id| !is_same_or_copy(source.topic_id, id))
                && restore_of(image, name).is_none()
                && !found.partitions.is_empty()
                && !self.is_audit_topic(name)
        });
        let taken = Vec::from_iter(taken.map(|(source, _)| source.name.as_str()));
        if taken.is_empty() || self.request.topic.is_some() {
            return Ok(());
        }
        Err(format!(
            "this cluster has other topics with these names: {}; stop what has created them, such as a registry or Connect, and delete them, or use --topic TOPIC --as NAME",
            taken.join(", ")
        )
        .into())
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
                (None, true) if self.until_ms().is_some() && self.request.topic.is_some() => {
                    return Err(format!(
                        "{name} exists, and a restore changes no open topic; choose a new name with --as"
                    )
                    .into());
                }
                (None, is_restored)
                    if is_restored || found.partitions.is_empty() && self.request.topic.is_none() =>
                {
                    let advice = if self.request.topic.is_some() {
                        "; --as NAME makes a copy, and --until TIME one of an earlier time"
                    } else {
                        ""
                    };
                    self.note(format!("{name} exists already, and stays as it is{advice}"));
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
                        "this cluster has another topic {name}; choose a free name with --as"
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
            surveys.iter().flat_map(|it| &it.log.all_segments).any(|segment| segment.cleaned.is_some());
        let has_only_packs = objects
            .iter()
            .all(|it| it.segments.is_empty() && it.pieces.iter().all(|it| it.piece.chain_id > 0));
        let fills_replicas =
            has_records && has_only_packs && StorageMode::of(&settings_of(&source)) == StorageMode::Local;
        let settings = match fills_replicas {
            true => RestoredSettings::of_local(settings_of(&source)),
            false => RestoredSettings::new(settings_of(&source), has_records, has_cleaned),
        };
        if !settings.retention_options.is_empty() {
            self.note_retention(&name, &settings.retention_options.join(" "));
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
            fills_replicas,
            source,
            objects,
            surveys,
        }))
    }
}
