//! Requests the figures that a snapshot lacks: record counts, cleanup policies and member counts. The topic list and the group list show
//! these figures. A figure stays unknown if its request fails.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use client::admin::{Admin, OffsetSpec};
use client::consumer::IsolationLevel;
use commands::snapshot::Snapshot;
use tokio::time::Instant;
use types::{ColdCollect, TopicName};

use super::Figures;

/// How long cleanup policies are cached. Policies seldom change, and DescribeConfigs is the most expensive request in this file.
const POLICIES_AGE_MAX: Duration = Duration::from_secs(60);

/// The cleanup policies of topics, and the time when the policies of all topics were requested.
#[derive(Default)]
pub(super) struct Details(BTreeMap<TopicName, Arc<str>>, Option<Instant>);

impl Details {
    /// Marks the cached cleanup policies as outdated. The next sample then requests the policies of all topics.
    pub(super) fn forget(&mut self) {
        self.1 = None;
    }

    pub(super) async fn add(&mut self, figures: &mut Figures, snapshot: &Snapshot, admin: &Admin) {
        // The details are skipped in an outage, because each request would wait until its timeout.
        if snapshot.silent.is_empty() && !figures.is_partial {
            add_records(figures, snapshot, admin).await;
            add_members(figures, admin).await;
            self.learn_policies(figures, admin).await;
        }
        for (name, topic) in &mut figures.topics {
            topic.cleanup_policy = self.0.get(name).cloned();
        }
    }

    async fn learn_policies(&mut self, figures: &Figures, admin: &Admin) {
        if self.1.is_none_or(|asked_at| asked_at.elapsed() > POLICIES_AGE_MAX) {
            *self = Self(BTreeMap::new(), Some(Instant::now()));
        }
        let new: Vec<_> = figures.topics.keys().filter(|name| !self.0.contains_key(*name)).collect();
        if new.is_empty() {
            return;
        }
        let names: Vec<_> = new.iter().map(|name| name.to_string()).collect();
        let policies = admin.topic_config_values(&names, "cleanup.policy").await.unwrap_or_default();
        // A policy that this user may not see is stored as an empty text, so that the next sample does not request the policy
        // again.
        self.0.extend(
            new.into_iter()
                .map(|name| (name.clone(), policies.get(&**name).map_or("", String::as_str).into())),
        );
    }
}

async fn add_records(figures: &mut Figures, snapshot: &Snapshot, admin: &Admin) {
    let queries =
        snapshot.partitions.keys().map(|partition| (partition.clone(), OffsetSpec::Earliest)).cold_collect();
    let Ok(begins) = admin.list_offsets(&queries, IsolationLevel::ReadUncommitted).await else { return };
    figures.topics.values_mut().for_each(|topic| topic.records = Some(0));
    for (name, partition) in &snapshot.partitions {
        let begin = begins.get(name).and_then(|listed| listed.as_ref().ok()?.offset);
        if let Some(topic) = figures.topics.get_mut(&name.topic) {
            let known = topic.records.zip(partition.end.zip(begin));
            topic.records = known.map(|(sum, (end, begin))| sum.saturating_add((end - begin.0).max(0)));
        }
    }
}

async fn add_members(figures: &mut Figures, admin: &Admin) {
    let active = figures.groups.iter().filter(|(_, group)| group.state != "Empty");
    let active: Vec<_> = active.map(|(name, _)| name.clone()).collect();
    let described = commands::any_group::describe(admin, &active).await.unwrap_or_default();
    for (name, group) in &mut figures.groups {
        let members =
            described.get(name).and_then(|described| Some(described.as_ref().ok()?.common.members.len()));
        group.members = if group.state == "Empty" { Some(0) } else { members };
    }
}
