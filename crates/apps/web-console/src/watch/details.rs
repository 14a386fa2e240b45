//! Requests the figures of a cluster: a survey, and the details that a survey lacks, namely log start offsets, cleanup policies and member
//! counts. A detail stays unknown, or as it was, if its request fails.

use std::collections::BTreeMap;
use std::sync::Arc;

use client::ClientError;
use client::admin::{Admin, OffsetSpec};
use operations::snapshot::{Partitions, Scope, Survey};
use tokio::time::Instant;

use super::pace::Depth;
use super::{Figures, TopicFigures};

const SCOPE: Scope = Scope { internal: true, groups_max: 10_000 };

/// Requests the cluster's current figures. `before` holds the figures of the previous sample.
pub(super) async fn figures(admin: &Admin, before: &Figures, depth: Depth) -> Result<Figures, ClientError> {
    let mut survey = Survey::begin(admin, SCOPE, &BTreeMap::new()).await?;
    let topics = Vec::with_capacity(before.topics.len());
    let mut figures = Figures { topics, groups_seen_at: Some(Instant::now()), ..Figures::default() };
    while let Some(page) = survey.next_page().await? {
        let topics = figures.add_page(before, &page, Instant::now());
        let is_new = |topic: &TopicFigures| topic.cleanup_policy.is_none();
        // The details are skipped in an outage, because each request might wait until its timeout.
        if survey.is_answered() && topics.iter().any(|topic| depth == Depth::Thorough || is_new(topic)) {
            add_starts(topics, &page, &mut survey).await;
            add_policies(topics, admin).await;
        }
    }
    let is_answered = survey.is_answered();
    let rest = survey.finish(&|partition| figures.end_of(partition)).await;
    figures.finish(before, rest);
    if is_answered && !figures.is_partial {
        add_members(&mut figures, admin).await;
    }
    Ok(figures)
}

async fn add_starts(topics: &mut [TopicFigures], page: &Partitions, survey: &mut Survey) {
    let mut sums = vec![(0, 0_i64); topics.len()];
    for (partition, start) in survey.offsets(page, OffsetSpec::Earliest).await {
        if let Ok(at) = topics.binary_search_by(|topic| topic.name.cmp(&partition.topic)) {
            sums[at] = (sums[at].0 + 1, sums[at].1.saturating_add(start));
        }
    }
    for (topic, (partitions, sum)) in topics.iter_mut().zip(sums) {
        topic.start = (partitions == topic.partitions()).then_some(sum);
    }
}

async fn add_policies(topics: &mut [TopicFigures], admin: &Admin) {
    let names: Vec<_> = topics.iter().map(|topic| topic.name.to_string()).collect();
    let Ok(policies) = admin.topic_config_values(&names, "cleanup.policy").await else { return };
    let mut shared = Arc::<str>::default();
    for topic in topics {
        // A policy that this user may not see is stored as an empty text, so that the topic does not count as new in the next sample.
        let policy = policies.get(&*topic.name).map_or("", String::as_str);
        if *shared != *policy {
            shared = policy.into();
        }
        topic.cleanup_policy = Some(shared.clone());
    }
}

async fn add_members(figures: &mut Figures, admin: &Admin) {
    let active = figures.groups.iter().filter(|(_, group)| group.state != "Empty");
    let active: Vec<_> = active.map(|(name, _)| name.clone()).collect();
    let described = operations::any_group::describe(admin, &active).await.unwrap_or_default();
    for (name, group) in &mut figures.groups {
        let members =
            described.get(name).and_then(|described| Some(described.as_ref().ok()?.common.members.len()));
        group.members = if group.state == "Empty" { Some(0) } else { members };
    }
}
