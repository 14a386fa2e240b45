//! Copies everything but records, in rounds. A dry round changes nothing, and is `milena link check`.
//!
//! A round reads the source's topics, then copies `teams` and `acls`, so that no topic is readable without them, then `topics` with their settings,
//! and then `group_settings` and the offsets of `groups`. What goes wrong for one topic or group becomes a finding, and holds up no other.
//! Copies of the offsets of `deleted_groups` are removed. The findings are `stored` in the metadata, where a failover finds them without the
//! source.

mod acls;
pub(crate) mod commit;
mod deleted_groups;
mod group_settings;
pub(crate) mod groups;
mod hidden_groups;
mod late;
mod own_groups;
mod readable;
mod stored;
mod teams;
mod topics;

use std::sync::Arc;
use std::time::Duration;

use metadata::MetadataImage;
use protocol::link_codes::LinkState;
use protocol::private_messages::link_record::LinkRecord;
use protocol::private_messages::link_response::LinkFinding;
use tokio::time::{Instant, timeout};

use self::own_groups::Owners;
use crate::Links;
use crate::findings::{note, problem};
use crate::link::{Link, Memory, Synced};
use crate::mirror::{Mirror, mirrors};
use crate::refusal::Refusal;
use crate::source::{GroupOffsets, LATEST, OFFSETS_TOPIC, Source, SourceGroup, SourceTopic, SourceTopics};

/// For a link whose settings cannot be read.
const RETRY_INTERVAL: Duration = Duration::from_secs(5);
/// The brokers of a source learn of a new or deleted topic one after the other.
const MISSING_MIN: Duration = Duration::from_secs(3);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Purpose {
    /// One of the regular rounds.
    Regular,
    /// Before a link is created. Nothing changes.
    Check,
    /// Before a promotion: everything is read anew. Nothing changes if it is dry.
    Last { is_dry: bool },
}

pub(crate) struct Round<'a> {
    links: &'a Links,
    record: &'a LinkRecord,
    source: &'a Source,
    memory: &'a mut Memory,
    purpose: Purpose,
    /// All topics that the source has described.
    pub(crate) topics: SourceTopics,
    /// Those that are copied or are to be.
    pub(crate) chosen_names: Vec<String>,
    /// The groups with offsets for mirrors, and those offsets in the source.
    pub(crate) readers: Vec<(SourceGroup, GroupOffsets)>,
    /// The groups that commit in this cluster.
    owners: Owners,
    pub(crate) found: Synced,
}

/// Runs rounds while this broker is the coordinator, until the link is deleted.
pub(crate) async fn run(links: Arc<Links>, link: Arc<Link>) {
    let record = || links.image().links.by_id(link.id).cloned();
    loop {
        links.broker.metadata().until(|| links.is_coordinator() || record().is_none()).await;
        let mut memory = link.memory.lock().await;
        let Some(known) = record() else { return };
        let (interval, found) = match link.source(&links, &known).await {
            Ok(source) => {
                let round = Round::run(&links, &known, &source, &mut memory, Purpose::Regular).await;
                (source.settings.sync_interval, round.map(|it| it.found))
            }
            Err(refusal) => (RETRY_INTERVAL, Err(refusal)),
        };
        link.publish(found, &known);
        drop(memory);
        let has_changed =
            || record().is_none_or(|now| (now.state, &now.settings) != (known.state, &known.settings));
        _ = timeout(interval, links.broker.metadata().until(has_changed)).await;
        if !links.is_coordinator() {
            *link.synced.lock() = Synced::default();
            *link.memory.lock().await = Memory::default();
        }
    }
}

impl Link {
    /// Keeps the last known groups and ends if the source has not answered: a failover tells them.
    pub(crate) fn publish(&self, found: Result<Synced, Refusal>, record: &LinkRecord) {
        let mut synced = self.synced.lock();
        let found = found.unwrap_or_else(|refusal| {
            let finding = match LinkState::of(record.state) {
                LinkState::Stopped => note(
                    "",
                    format!("the source is not watched for late writes: {refusal}"),
                    format!("milena link delete {} ends the watch; run milena link reverse first, if the source is to return", self.name),
                ),
                _ => problem(
                    "",
                    format!("the source cannot be read: {refusal}"),
                    "the link tries again by itself",
                ),
            };
            Synced { findings: vec![finding], has_compared: false, ..synced.clone() }
        });
        for LinkFinding { topic, text, .. } in
            found.findings.iter().filter(|it| it.is_problem && !synced.findings.contains(it)).take(20)
        {
            tracing::warn!(link = self.name, topic, problem = text, "a link does not copy everything");
        }
        *synced = found;
    }
}

impl<'a> Round<'a> {
    /// Runs a round.
    ///
    /// # Errors
    /// If the source does not name its topics.
    pub(crate) async fn run(
        links: &'a Links,
        record: &'a LinkRecord,
        source: &'a Source,
        memory: &'a mut Memory,
        purpose: Purpose,
    ) -> Result<Round<'a>, Refusal> {
        let (mut topics, internal) = source.metadata(None).await?;
        // That list leaves out what the link's user may not describe, without a word.
        let image = links.image();
        let unlisted: Vec<_> = mirrors(&image, record.id)
            .map(|it| it.topic.name.to_string())
            .filter(|it| !topics.contains_key(it))
            .collect();
        if !unlisted.is_empty() {
            topics.extend(source.topics(Some(unlisted)).await?);
        }
        let mut round = Self {
            links,
            record,
            source,
            memory,
            purpose,
            topics,
            chosen_names: Vec::new(),
            readers: Vec::new(),
            owners: own_groups::stored(image.links.by_id(record.id).map_or(record, AsRef::as_ref)),
            found: Synced::default(),
        };
        if record.state == LinkState::Mirroring.code() {
            round.judge_mirrors(&image).await;
            let chosen = round.chosen(&links.image());
            let groups = source.groups().await;
            round.sync_teams(&chosen).await;
            let are_acls_copied = round.sync_acls(&chosen, groups.as_deref().unwrap_or_default()).await;
            round.sync_topics(&chosen, are_acls_copied).await;
            round.sync_group_settings(groups.as_deref().unwrap_or_default()).await;
            if let Ok(groups) = &groups
                && round.are_all_groups_listed(groups, internal.get(OFFSETS_TOPIC)).await
            {
                round.forget_groups_but(groups);
            }
            let is_listed = groups.is_ok();
            round.sync_groups(groups, &chosen).await;
            if is_listed {
                round.delete_stale_copies(&chosen).await;
                round.note_groups_only_here(&chosen).await;
            }
            round.report_own_groups(&chosen);
            if purpose == Purpose::Check {
                round.check_readable(&chosen).await;
            }
            (round.chosen_names, round.found.has_compared) = (chosen, true);
            round.store().await;
        }
        round.measure(&links.image()).await;
        round.find_late_topics(&links.image()).await;
        round.found.at = Some(Instant::now());
        Ok(round)
    }

    fn is_dry(&self) -> bool {
        matches!(self.purpose, Purpose::Check | Purpose::Last { is_dry: true })
    }

    /// A topic that the source has described.
    pub(crate) fn topic(&self, name: &str) -> Option<&SourceTopic> {
        self.topics.get(name)?.as_ref().ok()
    }

    /// Whether a promoted topic is watched for late writes, or the mirror has not stopped.
    fn is_watched(&self, mirror: &Mirror<'_>) -> bool {
        mirror.state != LinkState::Stopped || !self.source.settings.topics.excludes(&mirror.topic.name)
    }

    /// Reads the ends of the source, also for paused, failed and promoted topics.
    async fn measure(&mut self, image: &MetadataImage) {
        let known = mirrors(image, self.record.id).filter(|it| self.is_watched(it)).filter_map(|it| {
            let topic = self
                .topic(&it.topic.name)
                .filter(|topic| !topic.is_other_than(it.record.source_topic_id, 0))?;
            Some((&*it.topic.name, topic))
        });
        let ends = self.source.offsets(&known.collect::<Vec<_>>(), LATEST).await;
        self.found.ends.extend(ends);
    }
}
