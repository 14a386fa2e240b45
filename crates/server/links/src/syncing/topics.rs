//! Creates the mirrors of new topics, gives mirrors their partitions and settings, and fails those whose topics are gone.

use std::collections::BTreeMap;

use config::INTERNAL_TOPICS;
use linking::Fault;
use metadata::MetadataImage;
use protocol::link_codes::{LinkState, LinkStep};
use protocol::private_messages::link_change::{ChangedPartition, ChangedSetting, ChangedTopic, LinkChange};
use tokio::time::Instant;
use types::ErrorCode;

use super::{MISSING_MIN, Purpose, Round};
use crate::findings::{exclusion, note, problem, some_of};
use crate::mirror::mirrors;
use crate::refusal::Refusal;

/// Settings are read in every so many rounds: those of a thousand topics are megabytes.
const ROUNDS_PER_SETTINGS: u32 = 6;

impl Round<'_> {
    pub(super) async fn judge_mirrors(&mut self, image: &MetadataImage) {
        let (mut failed, before) = (Vec::new(), std::mem::take(&mut self.memory.missing_since));
        for mirror in mirrors(image, self.record.id).filter(|it| it.state == LinkState::Mirroring) {
            let (id, name) = (mirror.topic.id, &*mirror.topic.name);
            let fault = match self.topics.get(name) {
                Some(Ok(topic))
                    if !topic.is_other_than(mirror.record.source_topic_id, mirror.topic.partitions.len()) =>
                {
                    continue;
                }
                Some(Ok(_)) => Fault::Recreated,
                Some(Err(refusal)) if refusal.code != ErrorCode::UnknownTopicOrPartition => {
                    self.found.findings.push(problem(
                        name,
                        format!("the source answers {refusal}"),
                        "the link's user needs DESCRIBE and READ on the topic",
                    ));
                    continue;
                }
                _ => Fault::Deleted,
            };
            let since = *self
                .memory
                .missing_since
                .entry(id)
                .or_insert(before.get(&id).copied().unwrap_or_else(Instant::now));
            let (cause, remedy) = (fault.to_string(), fault.remedy(&self.record.name, name));
            match since.elapsed() >= MISSING_MIN && !self.is_dry() {
                true => failed.push(ChangedTopic {
                    id,
                    name: name.to_owned(),
                    cause,
                    remedy,
                    ..Default::default()
                }),
                false => self.found.findings.push(problem(name, cause, remedy)),
            }
        }
        self.links.fail(self.record.id, &self.record.name, failed).await;
    }

    /// The topics that are copied or are to be. A mirror stays one even if the patterns no longer choose it.
    pub(super) fn chosen(&mut self, image: &MetadataImage) -> Vec<String> {
        let (mut chosen, mut reserved, selection) = (Vec::new(), Vec::new(), &self.source.settings.topics);
        for (name, topic) in &self.topics {
            let own = image.topics.id_of(name);
            let mirror = own.and_then(|id| image.links.mirror(id)).filter(|it| it.link_id == self.record.id);
            match (mirror, topic) {
                (Some(mirror), Ok(_))
                    if mirror.state == LinkState::Mirroring.code()
                        && !self.memory.missing_since.contains_key(&mirror.topic_id) =>
                {
                    chosen.push(name.clone());
                }
                (Some(_), _) => {}
                _ if !selection.has(name) => {}
                _ if self.record.released.contains(name) => self.found.findings.push(problem(
                    name,
                    "it was promoted and then deleted here, so this cluster lacks the source's records",
                    format!(
                        "milena link resume {} {name} copies it again; {} leaves it out",
                        self.record.name,
                        exclusion(self.record, "topics.exclude", name)
                    ),
                )),
                _ if !selection.has_topic(name) => {
                    reserved.extend((!INTERNAL_TOPICS.contains(&&**name)).then_some(name))
                }
                _ if own.is_some() => {
                    self.found.findings.push(problem(
                        name,
                        "this cluster has a topic with that name already",
                        remedy_for_namesake(name, &self.links.topic_exclusion(self.record, name)),
                    ));
                }
                (None, Ok(_)) => chosen.push(name.clone()),
                (None, Err(refusal)) => {
                    self.found.findings.push(problem(name, format!("the source answers {refusal}"), ""))
                }
            }
        }
        if !reserved.is_empty() {
            let text =
                format!("topics with the reserved names of vendors are not copied: {}", some_of(&reserved));
            self.found.findings.push(note(
                "",
                text,
                "a pattern with the same beginning chooses them, as in --topics '.*,_confluent-ksql-.*'",
            ));
        }
        let names: Vec<_> = self.topics.keys().map(String::as_str).collect();
        for pattern in selection.unmatched(&names) {
            let text =
                format!("no topic of the source matches {pattern}, or the link's user may not DESCRIBE it");
            self.found.findings.push(note("", text, ""));
        }
        chosen
    }

    pub(super) async fn sync_topics(&mut self, chosen: &[String], may_create: bool) {
        self.read_settings(chosen).await;
        let image = self.links.image();
        self.memory.applied.retain(|id, _| image.links.is_read_only(*id));
        let (mut left_out, mut changed) = (BTreeMap::<&str, Vec<&str>>::new(), Vec::new());
        for name in chosen {
            let (Some(copied), Some(Ok(topic))) = (self.memory.settings.get(name), self.topics.get(name))
            else {
                continue;
            };
            copied.left_out.iter().for_each(|setting| left_out.entry(setting).or_default().push(name));
            let own = image.topics.by_name(name);
            let is_current = own.map_or(!may_create, |own| {
                own.partitions.len() >= topic.partitions.len()
                    && self.memory.applied.get(&own.id) == Some(copied)
            });
            if is_current || self.is_dry() {
                continue;
            }
            let partitions = topic
                .partitions
                .iter()
                .map(|(_, epoch)| ChangedPartition { epoch: epoch.0, ..Default::default() });
            let setting = |(name, value): (&String, &String)| ChangedSetting {
                name: name.clone(),
                value: value.clone(),
                ..Default::default()
            };
            let change = LinkChange {
                topics: vec![ChangedTopic {
                    name: name.clone(),
                    source_id: topic.id,
                    partitions: partitions.collect(),
                    ..Default::default()
                }],
                settings: copied.values.iter().map(setting).collect(),
                ..Default::default()
            };
            match self.links.send(self.record.id, LinkStep::Mirror, change).await {
                Ok(()) => changed.push((name, copied.clone())),
                Err(refusal) => {
                    self.found.findings.push(problem(
                        name,
                        format!("this cluster refuses the mirror: {refusal}"),
                        "",
                    ));
                    if refusal.code == ErrorCode::RequestTimedOut {
                        break;
                    }
                }
            }
        }
        for (setting, topics) in left_out {
            self.found.findings.push(note("", format!("{setting} is not copied: {}", some_of(&topics)), ""));
        }
        if !changed.is_empty() {
            self.links.broker.metadata().applied_acknowledged(self.links.broker.controller()).await;
            let image = self.links.image();
            let by_id =
                changed.into_iter().filter_map(|(name, copied)| Some((image.topics.id_of(name)?, copied)));
            self.memory.applied.extend(by_id);
        }
    }

    /// A topic whose settings are unknown gets no mirror, which would have the retention of this cluster.
    async fn read_settings(&mut self, chosen: &[String]) {
        let age_max = self.source.settings.sync_interval * ROUNDS_PER_SETTINGS;
        if self.purpose != Purpose::Regular
            || self.memory.settings_at.is_none_or(|at| at.elapsed() >= age_max)
        {
            (self.memory.settings, self.memory.settings_at) = (BTreeMap::new(), Some(Instant::now()));
        }
        let image = self.links.image();
        self.memory.settings.retain(|name, _| image.topics.by_name(name).is_some());
        let unread: Vec<_> =
            chosen.iter().map(String::as_str).filter(|it| !self.memory.settings.contains_key(*it)).collect();
        let mut read = match self.source.settings_of(&unread).await {
            Ok(read) => read,
            Err(refusal) => {
                return self.found.findings.push(problem(
                    "",
                    format!("the settings of topics cannot be read: {refusal}"),
                    "",
                ));
            }
        };
        for name in unread {
            match read
                .remove(name)
                .unwrap_or_else(|| Err(Refusal::unavailable("the source leaves the topic out")))
            {
                Ok(copied) => drop(self.memory.settings.insert(name.to_owned(), copied)),
                Err(refusal) => {
                    let is_denied = refusal.code == ErrorCode::TopicAuthorizationFailed;
                    let remedy =
                        if is_denied { "the link's user needs DESCRIBE_CONFIGS on the topic" } else { "" };
                    self.found.findings.push(problem(
                        name,
                        format!("its settings cannot be read: {refusal}"),
                        remedy,
                    ));
                }
            }
        }
    }
}

fn remedy_for_namesake(topic: &str, exclusion: &str) -> String {
    match topic {
        "_schemas" => format!(
            "--from-registry URL copies the schemas into the registry here; {exclusion} leaves them out"
        ),
        _ => format!(
            "{exclusion} leaves it out. Check that -b names the cluster that gets the copies; a former source needs milena link reverse"
        ),
    }
}
