//! The groups and partitions that are reset.

use std::collections::BTreeSet;

use client::admin::Admin;
use operations::any_group::Group;
use operations::{by_broker, holders, missing};
use terminal::failure::Failure;
use types::{ErrorCode, TopicPartition};

use super::ResetArguments;
use super::target::Target;

/// The groups, without duplicates.
pub(super) async fn groups(
    arguments: &ResetArguments,
    target: &Target,
    admin: &Admin,
) -> Result<BTreeSet<String>, Failure> {
    if !arguments.all_groups {
        let mut groups = BTreeSet::new();
        for name in &arguments.groups {
            // Only an existing group can have whitespace around its name.
            let is_exact = name == name.trim()
                || !arguments.new && Group::find(admin, name).await?.description.is_some();
            groups.insert(if is_exact { name } else { name.trim() }.to_owned());
        }
        return Ok(groups);
    }
    if let Target::Listed(plan) = target {
        return Ok(plan.keys().cloned().collect());
    }
    let listed = admin.list_groups().await?;
    Failure::of_all(by_broker::without_coordinator(admin, by_broker::GROUPS).await)?;
    // Never several types at once: a reset lets a queue deliver accepted records again, and leaves the state of a streams group as it
    // is. A group that only commits has no protocol type.
    let types: &[&str] = if arguments.share { &["share"] } else { &["", "consumer"] };
    Ok(listed.into_iter().filter(|it| types.contains(&&*it.protocol_type)).map(|it| it.group).collect())
}

/// The partitions of `--topic`; none without this option.
pub(super) async fn partitions(
    arguments: &ResetArguments,
    admin: &Admin,
) -> Result<Vec<TopicPartition>, Failure> {
    let mut partitions = Vec::new();
    for (topic, indexes) in &arguments.topics {
        let found = admin.describe_topics(std::slice::from_ref(topic)).await?;
        let (described, failures) = missing::settle(admin, found).await;
        Failure::of_all(failures)?;
        let all = described.into_iter().flat_map(|(_, topic)| topic.partitions).map(|it| it.index);
        let indexes = indexes.clone().unwrap_or_else(|| all.collect());
        partitions.extend(indexes.into_iter().map(|index| TopicPartition::new(topic.as_str(), index)));
    }
    Ok(partitions)
}

/// Adds the other partitions of the same topics. A consumer commits only where it has read records, and in the other partitions it would
/// start where its `auto.offset.reset` says.
pub(super) async fn whole_topics(
    some: Vec<TopicPartition>,
    admin: &Admin,
) -> Result<Vec<TopicPartition>, Failure> {
    if some.is_empty() {
        return Ok(some);
    }
    let topics = admin.describe_topics(&holders::topic_names(&some)).await?;
    let mut all: BTreeSet<_> = some.into_iter().collect();
    for (name, topic) in topics {
        let topic = match topic {
            // The request for its offsets reports a deleted topic.
            Err(error) if error.code() == Some(ErrorCode::UnknownTopicOrPartition) => continue,
            topic => topic?,
        };
        all.extend(topic.partitions.iter().map(|it| TopicPartition::new(name.as_str(), it.index)));
    }
    Ok(Vec::from_iter(all))
}
