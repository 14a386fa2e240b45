//! The section `topics`.

use std::collections::{BTreeMap, BTreeSet};

use client::admin::{Admin, ConfigEntry, ConfigOperation, ConfigResource, Effect};
use config::StorageMode;
use operations::first_few::some_of;
use operations::tiering::reports::MODES;
use operations::{loss, replicas};
use terminal::failure::{Failure, FailureClass};
use terminal::output::Value;
use types::ErrorCode;

use super::topic_requests::{self, TopicChange, resource};
use super::{topic_limits, topic_pruning};
use crate::cluster_file::configs::{self, Difference};
use crate::cluster_file::kind::{Kind, entry};
use crate::cluster_file::node::Node;
use crate::cluster_file::plan::{Action, Phase, Plan, detail};
use crate::cluster_file::session::{Session, warn};
use crate::cluster_file::shape::{Field, POSITIVE, Shape, optional, required};
use crate::topic::is_of_services;
use crate::topic::storage_plan::Storage;

pub(super) const KIND: Kind = Kind {
    section: optional(
        "topics",
        Shape::List(&Shape::Object(FIELDS)),
        "Topics. Internal topics, the topics of services and the mirrors of cluster links are neither exported nor pruned.",
    ),
    export: |session| Box::pin(export(session)),
    plan: |session, section, plan| Box::pin(compare(session, section, plan)),
};

#[rustfmt::skip]
const FIELDS: &[Field] = &[
    required("name", Shape::Name, "The name of the topic."),
    optional("partitions", POSITIVE, "It can only grow. If omitted, a new topic gets the default, and an existing one is unchanged."),
    optional("replicationFactor", Shape::Integer(1, i16::MAX as i64), "New replicas are copied in the background. If omitted, a new topic gets the default, and an existing one is unchanged."),
    optional("storage", Shape::Word(&["local", "tiered", "diskless"]), "Where the records are stored. A switch continues in the background. If omitted, it is unchanged."),
    optional("config", Shape::Map(&Shape::Setting), "Topic settings. Times and sizes can have units, such as 7d or 1GiB."),
];

/// The partitions of an existing topic.
#[derive(Clone, Copy)]
struct Layout {
    partitions: usize,
    /// `None` if it differs between the partitions.
    factor: Option<usize>,
}

async fn layouts(admin: &Admin) -> Result<BTreeMap<String, Layout>, Failure> {
    let topics = replicas::of_cluster(admin).await?.into_iter().map(|it| {
        let factors = BTreeSet::from_iter(it.topic.partitions.iter().map(|part| it.counts(part).expected()));
        let factor = factors.first().copied().filter(|_| factors.len() == 1);
        (it.topic.name, Layout { partitions: it.topic.partitions.len(), factor })
    });
    Ok(topics.collect())
}

async fn export(session: &Session) -> Result<Option<Value>, Failure> {
    let admin = &session.admin;
    Session::expect_all_topics(admin).await?;
    let (mut layouts, mirrors) = (layouts(admin).await?, operations::mirrors::running(admin).await?);
    layouts.retain(|name, _| !is_of_services(name) && !mirrors.contains(name));
    if !mirrors.is_empty() {
        warn(format!("the mirrors of cluster links are not exported: {}", some_of(&mirrors)));
    }
    let mut entries = Vec::new();
    for (topic, settings) in configs::read(admin, &Vec::from_iter(layouts.keys().map(resource))).await? {
        let settings = match settings {
            // It has been deleted since it was listed.
            Err(error) if error.code() == Some(ErrorCode::UnknownTopicOrPartition) => continue,
            settings => settings?,
        };
        let (Layout { partitions, factor }, storage) =
            (layouts[&topic.name], Storage::of(&settings).target());
        if factor.is_none() {
            warn(format!(
                "topic {} has no replicationFactor, because its partitions differ in it",
                topic.name
            ));
        }
        entries.push(entry(&[
            ("name", topic.name.as_str().into()),
            ("partitions", partitions.into()),
            ("replicationFactor", factor.into()),
            ("storage", (storage != StorageMode::Local).then(|| storage.name()).into()),
            ("config", configs::export(session, &topic, &settings)),
        ]));
    }
    Ok(Some(Value::List(entries)))
}

async fn compare<'a>(session: &'a Session, section: &'a Node, plan: &mut Plan<'a>) -> Result<(), Failure> {
    let (admin, entries) = (&session.admin, section.as_items());
    let layouts = layouts(admin).await?;
    let existing = entries.iter().map(|it| it.name("name")).filter(|name| layouts.contains_key(*name));
    let mut settings = configs::read(admin, &Vec::from_iter(existing.map(resource))).await?;
    let (mut changes, mut new_names) = (Vec::new(), BTreeMap::new());
    for entry in entries {
        let name = entry.name("name");
        if !plan.is_first(entry, &configs::subject(&resource(name))) {
            continue;
        }
        let layout = layouts.get(name).copied();
        // Controllers reject a.b if a_b exists, but not if both are new.
        if let Some(other) =
            layout.is_none().then(|| new_names.insert(name.replace('.', "_"), name)).flatten()
        {
            plan.reject(
                entry.mistake(format!("topic {name} collides with {other}: . and _ count as the same")),
            );
            continue;
        }
        let present = settings.remove(&resource(name)).transpose().map_err(Failure::from);
        if let Some(present) = plan.checked(entry, present) {
            changes.extend(change_of(plan, entry, layout, &present.unwrap_or_default()));
        }
    }
    let mut rejected = topic_requests::send(admin, &changes, Effect::ValidateOnly).await?;
    topic_limits::check(
        plan,
        layouts.iter().map(|(name, it)| (name.as_str(), it.partitions)),
        &changes,
        &mut rejected,
    );
    changes.retain(|change| !rejected.contains_key(change.name()));
    rejected.into_values().for_each(|failure| plan.reject(failure));
    for change in &changes {
        let action = if change.is_new { Action::Create } else { Action::Change };
        plan.show(action, configs::subject(&resource(change.name())), change.settings.details.clone());
        if !change.is_new {
            plan.config_changes.insert(resource(change.name()), change.settings.changes.clone());
        }
    }
    // A topic falls back to a default retention only after the file has set that default.
    let falls_back = |change: &TopicChange<'_>| {
        let mut keys = change.settings.changes.iter();
        keys.any(|it| it.operation == ConfigOperation::Delete && loss::decides_about_records(&it.name))
    };
    let (late, early): (Vec<_>, Vec<_>) = changes.into_iter().partition(falls_back);
    for (phase, changes) in [(Phase::Change, early), (Phase::Removal, late)] {
        let send = async move {
            Failure::of_all(topic_requests::send(admin, &changes, Effect::Apply).await?.into_values())
        };
        plan.step(phase, Box::pin(send));
    }
    topic_pruning::prune(admin, layouts.into_keys().collect(), plan).await
}

/// `None` if the topic is as the entry says, or the entry has a mistake.
fn change_of<'a>(
    plan: &mut Plan<'_>,
    entry: &'a Node,
    layout: Option<Layout>,
    present: &[ConfigEntry],
) -> Option<TopicChange<'a>> {
    let (topic, mistakes) = (resource(entry.name("name")), plan.mistakes.len());
    let before = [layout.map(|it| it.partitions), layout.and_then(|it| it.factor)];
    let differing = |key, before| entry.number(key).filter(|wanted| Some(*wanted as usize) != before);
    let (mut partitions, factor) =
        (differing("partitions", before[0]), differing("replicationFactor", before[1]));
    if let Some(count) = before[0].filter(|count| partitions.take_if(|it| (*it as usize) < *count).is_some())
    {
        let reason = format!("topic {} keeps its {count} partitions: none can be removed", topic.name);
        match plan.options.skips_mistakes {
            true => warn(reason),
            false => plan.reject(entry.at("partitions").blame(Failure::new(
                FailureClass::Refused,
                ErrorCode::InvalidPartitions.name(),
                reason,
            ))),
        }
    }
    let mut details = Vec::new();
    for (key, before, after) in
        [("partitions", before[0], partitions), ("replicationFactor", before[1], factor)]
    {
        let before = before.map(|it| it.to_string());
        details.extend(after.map(|after| detail(key, before.as_deref(), Some(&after.to_string()))));
    }
    let mut settings = configs::compare(plan, &topic, (entry.members("config"), present), |_| None);
    warn_of_kept_retention(&topic, entry, present, &settings);
    let storage = Storage::of(present);
    if let Some(mode) =
        MODES.into_iter().find(|it| Some(it.name()) == entry.text("storage") && *it != storage.target())
    {
        details.push(detail("storage", layout.map(|_| storage.target().name()), Some(mode.name())));
        let mut switch = storage.changes(mode);
        switch.retain(|it| {
            entry.at("config").get(&it.name).is_none()
                && settings.changes.iter().all(|own| own.name != it.name)
        });
        settings.changes.extend(switch);
    }
    settings.details.splice(..0, details);
    let is_needed = plan.mistakes.len() == mistakes && (layout.is_none() || !settings.details.is_empty());
    is_needed.then_some(TopicChange { entry, is_new: layout.is_none(), partitions, factor, settings })
}

/// Someone who removes `retention.ms: 1h` from the file expects the topic to keep its records longer.
fn warn_of_kept_retention(
    topic: &ConfigResource,
    entry: &Node,
    present: &[ConfigEntry],
    changed: &Difference,
) {
    for it in present.iter().filter(|it| configs::is_own(topic, it)) {
        let (key, value) = (it.name.as_str(), it.value.as_deref().unwrap_or_default());
        if ["cleanup.policy", "retention.bytes", "retention.ms"].contains(&key)
            && entry.at("config").get(key).is_none()
            && changed.changes.iter().all(|change| change.name != key)
        {
            warn(format!("topic {} keeps {key}={value}, which its entry does not have", topic.name));
        }
    }
}
