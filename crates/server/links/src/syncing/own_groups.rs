//! The groups that commit in this cluster, by the rules of `linking::group_offsets`.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use linking::group_offsets::{Observation, Owner, Tracked};
use protocol::private_messages::link_record::LinkRecord;

use super::groups::Target;
use super::{Purpose, Round};
use crate::findings::{exclusion, note, problem, some_of};
use crate::link::Memory;
use crate::source::{Fetched, GroupOffsets, SourceGroup};

/// Unchanged offsets are committed again this often within `offsets.retention.minutes`. The source keeps them as long as their group is
/// active there, so a copy must not be much older than the failover.
const RENEWALS: u32 = 100;
/// Without a value of this broker, Kafka's default.
const RETENTION_MINUTES: u64 = 10_080;

/// By group and topic, without [`Owner::Source`].
pub(super) type Owners = BTreeMap<String, BTreeMap<String, Owner>>;

/// What the last round has stored, on any broker.
pub(super) fn stored(record: &LinkRecord) -> Owners {
    let mut owners = Owners::new();
    for it in &record.own_groups {
        let owner = if it.is_conflict { Owner::Both } else { Owner::Destination };
        owners.entry(it.name.clone()).or_default().insert(it.topic.clone(), owner);
    }
    owners
}

impl Round<'_> {
    /// Compares the offsets of a group with those that are `present` here, and returns the ones to commit.
    pub(super) fn offsets_to_copy(
        &mut self,
        target: &Target<'_>,
        Fetched { offsets: present, with_epoch }: &Fetched,
        has_members: bool,
    ) -> GroupOffsets {
        let (group, is_renewed) = (target.group, self.is_renewal_due(target.group));
        let stored = self.owners.remove(&group.name).unwrap_or_default();
        let tracked = self.memory.offsets.entry(group.name.clone()).or_default();
        tracked.retain(|name, _| target.source.contains_key(name) || present.contains_key(name));
        let (mut owners, mut copied) = (BTreeMap::new(), GroupOffsets::new());
        for (name, (source, _)) in &target.source {
            let mut owner = stored.get(&*name.topic).copied().unwrap_or(Owner::Source);
            if let Some(wanted) = target.wanted.get(name) {
                let here = present.get(name);
                let now = Observation {
                    source: *source,
                    wanted: wanted.0,
                    here: here.map(|it| it.0),
                    has_epoch: with_epoch.contains(name),
                    has_members,
                };
                let next = match tracked.get(name) {
                    Some(last) => last.next(now),
                    None => Tracked::first(now, owner, self.record.is_reverse),
                };
                if next.is_copied() && (is_renewed || here != Some(wanted)) {
                    copied.insert(name.clone(), wanted.clone());
                }
                tracked.insert(name.clone(), next);
                owner = next.owner();
            }
            if owner != Owner::Source {
                let of_topic = owners.entry(name.topic.to_string()).or_insert(owner);
                *of_topic = owner.max(*of_topic);
            }
        }
        self.owners.extend((!owners.is_empty()).then(|| (group.name.clone(), owners)));
        copied
    }

    /// The link has committed these offsets.
    pub(super) fn note_commit(&mut self, group: &SourceGroup, offsets: &GroupOffsets) {
        if self.is_renewal_due(group) {
            self.memory.renewed_at.insert(group.name.clone(), tokio::time::Instant::now());
        }
        let tracked = self.memory.offsets.get_mut(&group.name).into_iter().flatten();
        tracked.filter(|(name, _)| offsets.contains_key(*name)).for_each(|(_, it)| it.note_commit());
    }

    fn offsets_retention(&self) -> Duration {
        let set = self.links.broker.config().properties().get("offsets.retention.minutes");
        let minutes = set.and_then(|it| it.trim().parse().ok()).unwrap_or(RETENTION_MINUTES);
        Duration::from_secs(minutes.saturating_mul(60))
    }

    /// The offsets of share groups do not expire.
    fn is_renewal_due(&self, group: &SourceGroup) -> bool {
        let interval = self.offsets_retention() / RENEWALS;
        let is_old = self.memory.renewed_at.get(&group.name).is_none_or(|at| at.elapsed() >= interval);
        !group.is_share && (is_old || matches!(self.purpose, Purpose::Last { .. }))
    }

    /// `listed` are all chosen groups of the source. The copies of other groups are remembered until they expire: if such a group
    /// starts again, they must not count as commits in this cluster.
    pub(super) fn forget_groups_but(&mut self, listed: &[SourceGroup]) {
        let names = BTreeSet::from_iter(listed.iter().map(|it| it.name.as_str()));
        self.owners.retain(|name, _| names.contains(name.as_str()));
        let retention = self.offsets_retention();
        let Memory { offsets, renewed_at, .. } = &mut *self.memory;
        renewed_at.retain(|name, at| names.contains(name.as_str()) || at.elapsed() < retention);
        offsets.retain(|name, _| names.contains(name.as_str()) || renewed_at.contains_key(name));
    }

    /// Also reports the groups that could not be read in this round. A conflict holds up only the promotion of its topic.
    pub(super) fn report_own_groups(&mut self, chosen: &[String]) {
        self.owners.retain(|group, topics| {
            topics.retain(|topic, _| chosen.contains(topic));
            !topics.is_empty() && self.source.settings.groups.has(group)
        });
        let (mut moved, mut conflicts) = (Vec::new(), BTreeMap::<&str, Vec<&str>>::new());
        for (group, topics) in &self.owners {
            moved.extend(topics.values().all(|it| *it == Owner::Destination).then_some(group));
            for (topic, _) in topics.iter().filter(|(_, owner)| **owner == Owner::Both) {
                conflicts.entry(topic).or_default().push(group);
            }
        }
        let follow =
            "to take the source's offsets, stop the group's consumers here and run milena group delete";
        if !moved.is_empty() {
            let text =
                format!("groups have committed in this cluster, and keep those offsets: {}", some_of(&moved));
            self.found.findings.push(note("", text, follow));
        }
        for (topic, groups) in conflicts {
            let text = format!(
                "groups are used in both clusters, or were rewound in the source while the link was not watching, so their offsets are not copied: {}",
                some_of(&groups)
            );
            let command = exclusion(self.record, "groups.exclude", "GROUP");
            let remedy = format!("{follow}; to keep the offsets here, run {command}");
            self.found.findings.push(problem(topic, text, remedy));
        }
        self.found.groups.iter_mut().for_each(|it| it.is_synced &= !self.owners.contains_key(&it.name));
    }
}
