//! Offsets that the source no longer has. A group that is deleted there starts again by `auto.offset.reset`, so it must not find the
//! link's copies after the move.

use std::collections::{BTreeMap, BTreeSet};

use protocol::messages::list_groups_response::ListedGroup;
use protocol::messages::offset_delete_request::{
    OffsetDeleteRequest, OffsetDeleteRequestPartition, OffsetDeleteRequestTopic,
};
use tokio::time::Instant;
use types::{ErrorCode, NodeId, TopicPartition};

use super::{MISSING_MIN, Purpose, Round};
use crate::findings::{exclusion, note, problem, some_of};
use crate::refusal::Refusal;
use crate::source::{SourceGroup, listed_groups, offsets_at};

impl Round<'_> {
    /// Follows `sync_groups`. The source also deletes offsets with their topic, and those must stay with the mirror. So this waits until
    /// such a topic would no longer be among the `chosen`.
    pub(super) async fn delete_stale_copies(&mut self, chosen: &[String]) {
        let (before, mut due) = (std::mem::take(&mut self.memory.stale_since), Vec::new());
        let read = BTreeMap::from_iter(self.readers.iter().map(|(group, offsets)| (&group.name, offsets)));
        let chosen = BTreeSet::from_iter(chosen.iter().map(String::as_str));
        for (group, tracked) in &self.memory.offsets {
            let is_stale = |name: &&TopicPartition| {
                chosen.contains(&*name.topic) && read.get(group).is_none_or(|it| !it.contains_key(*name))
            };
            let stale = Vec::from_iter(tracked.keys().filter(is_stale).cloned());
            if stale.is_empty() || !self.source.settings.groups.has(group) {
                continue;
            }
            let since = before.get(group).copied().unwrap_or_else(Instant::now);
            self.memory.stale_since.insert(group.clone(), since);
            if !self.is_dry() && (since.elapsed() >= MISSING_MIN || self.purpose != Purpose::Regular) {
                due.push((group.clone(), stale));
            }
        }
        let mut failures = BTreeMap::<(String, bool), Vec<String>>::new();
        for (group, stale) in due {
            if let Err(Refusal { code, reason }) = self.delete_copies(&group, stale).await {
                failures
                    .entry((reason, code == ErrorCode::GroupAuthorizationFailed))
                    .or_default()
                    .push(group);
            }
        }
        for ((reason, is_denied), groups) in failures {
            let text = format!(
                "the source no longer shows offsets of {}, and their copies stay: {reason}",
                some_of(&groups)
            );
            let permissions = "the link's user needs DESCRIBE on the groups, and the brokers' user DELETE; ";
            let remedy = format!(
                "{}milena group delete removes the copies, and {} keeps them",
                if is_denied { permissions } else { "" },
                exclusion(self.record, "groups.exclude", "GROUP")
            );
            self.found.findings.push(problem("", text, remedy));
        }
    }

    /// A group that is used here keeps all its offsets, also those of the partitions in which it has not committed yet.
    async fn delete_copies(&mut self, name: &str, mut stale: Vec<TopicPartition>) -> Result<(), Refusal> {
        // The coordinator is found by the name.
        let group =
            SourceGroup::new(ListedGroup { group_id: name.to_owned(), ..Default::default() }, NodeId::NONE);
        let (_, coordinator, present) = match self.own_group(&group).await {
            // It is a share group.
            Err(refusal) if refusal.code == ErrorCode::GroupIdNotFound => return Ok(()),
            own => own?,
        };
        stale.retain(|it| present.offsets.contains_key(it));
        let is_untouched = self
            .memory
            .offsets
            .get(name)
            .into_iter()
            .flatten()
            .all(|(partition, it)| present.offsets.get(partition).is_none_or(|here| it.is_copy(here.0)));
        let is_active = |it: &ListedGroup| it.group_id == name && it.group_state != "Empty";
        if stale.is_empty() || !is_untouched || listed_groups(&coordinator).await?.iter().any(is_active) {
            return Ok(());
        }
        // The list of groups leaves out those that the link's user may not describe, and this request fails for them.
        let of_source = self.source.offsets_by_name(name).await?;
        stale.retain(|it| !of_source.contains_key(it));
        if stale.is_empty() {
            return Ok(());
        }
        let topics = stale.chunk_by(|a, b| a.topic == b.topic).map(|of_topic| {
            let partitions =
                of_topic.iter().map(|it| OffsetDeleteRequestPartition { partition_index: it.partition.0 });
            OffsetDeleteRequestTopic { name: of_topic[0].topic.to_string(), partitions: partitions.collect() }
        });
        let request = OffsetDeleteRequest { group_id: name.to_owned(), topics: topics.collect() };
        let response = coordinator.call(&request).await?;
        Refusal::check(response.error_code)?;
        response
            .topics
            .iter()
            .flat_map(|it| &it.partitions)
            .try_for_each(|it| Refusal::check(it.error_code))?;
        tracing::info!(
            link = self.record.name,
            group = name,
            partitions = stale.len(),
            "offsets that the source has deleted are deleted"
        );
        if let Some(tracked) = self.memory.offsets.get_mut(name) {
            tracked.retain(|partition, _| !stale.contains(partition));
        }
        Ok(())
    }

    /// Before a promotion, names the idle groups with offsets that the source lacks. The link cannot tell whether they belong to consumers
    /// of the mirrors, or are copies from before this coordinator.
    pub(super) async fn note_groups_only_here(&mut self, chosen: &[String]) {
        if !matches!(self.purpose, Purpose::Last { .. }) {
            return;
        }
        let text = match self.groups_only_here(chosen).await {
            Ok(groups) if groups.is_empty() => return,
            Ok(groups) => format!("groups have offsets here that the source lacks: {}", some_of(&groups)),
            Err(refusal) => format!("groups may have offsets here that the source lacks: {refusal}"),
        };
        self.found.findings.push(note(
            "",
            text,
            "if a group was deleted in the source, run milena group delete here too",
        ));
    }

    async fn groups_only_here(&self, chosen: &[String]) -> Result<Vec<String>, Refusal> {
        let (image, mut found) = (self.links.image(), Vec::new());
        let read = BTreeSet::from_iter(self.readers.iter().map(|(group, _)| &group.name));
        for node in Vec::from_iter(image.cluster.unfenced_brokers().map(|it| it.id)) {
            let coordinator = self.links.peers.connection_to(&image, node).await?;
            for group in listed_groups(&coordinator).await?.into_iter().map(|it| SourceGroup::new(it, node)) {
                if group.is_active()
                    || read.contains(&group.name)
                    || !self.source.settings.groups.has(&group.name)
                {
                    continue;
                }
                let offsets = offsets_at(&coordinator, &group).await?.offsets;
                found.extend(
                    offsets
                        .keys()
                        .any(|it| chosen.iter().any(|name| **name == *it.topic))
                        .then_some(group.name),
                );
            }
        }
        Ok(found)
    }
}
