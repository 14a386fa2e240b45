//! `milena group delete-offsets` (KIP-496).

use clap::Args;
use client::ClientError;
use client::admin::GroupDescription;
use operations::any_group::{Group, GroupType};
use operations::arguments::ChangeArguments;
use operations::caller::Caller;
use operations::{completion, missing, rights};
use terminal::failure::Failure;
use terminal::output::{Report, Value, View};
use types::{ErrorCode, TopicPartition};

#[derive(Args, Clone, Debug)]
pub struct DeleteOffsetsArguments {
    /// The group.
    #[arg(add = completion::groups())]
    pub group: String,

    /// The topics; no member of the group may read them.
    #[arg(required = true, value_name = "TOPIC", add = completion::topics())]
    pub topics: Vec<String>,

    #[command(flatten)]
    pub change: ChangeArguments,
}

pub(crate) fn delete_offsets(arguments: &DeleteOffsetsArguments, caller: &Caller<'_>) -> Result<(), Failure> {
    let group = &arguments.group;
    let (deleted, failures) = caller.ask(&arguments.change.ask, async |admin| {
        let found = missing::answered(admin, Group::find(admin, group).await).await?;
        let mut committed = missing::answered(admin, found.offsets().await).await?;
        committed.retain(|partition, _| arguments.topics.iter().any(|topic| **topic == *partition.topic));
        let is_unread = |topic: &&String| !committed.keys().any(|partition| ***topic == *partition.topic);
        if let Some(topic) = arguments.topics.iter().find(is_unread) {
            let text = format!("group {group} has no offsets for topic {topic}");
            return Err(Failure::not_found(ErrorCode::ResourceNotFound.name(), text));
        }
        let partitions = committed.into_keys();
        let outcomes = match arguments.change.dry_run {
            true => {
                rights::on_group(admin, group, rights::DELETE).await?;
                let denied = rights::denied_topics(admin, &arguments.topics, rights::READ).await;
                let verdict = |partition: &TopicPartition| match denied
                    .iter()
                    .find(|(topic, _)| **topic == *partition.topic)
                {
                    Some((_, error)) => Err(error.clone()),
                    None => deletable(found.description.as_ref(), partition),
                };
                partitions.map(|it| (it.clone(), verdict(&it))).collect()
            }
            false => found.delete_offsets(partitions.collect()).await?,
        };
        Ok(missing::settle(admin, outcomes).await)
    })?;
    let outcome = arguments.change.done("deleted");
    let items = deleted.into_iter().map(|(partition, ())| {
        Value::object([
            ("name", partition.to_string().into()),
            ("group", group.as_str().into()),
            ("outcome", outcome.as_str().into()),
        ])
    });
    let view = View::Sentences("offset of group {group} in {name} {outcome}");
    caller.show(&arguments.change.ask, Report::many(items.collect(), view))?;
    Failure::of_all(failures)
}

/// OffsetDelete has no validation mode. For `--dry-run`, the assignments of the members stand in for their subscriptions.
fn deletable(group: Option<&GroupDescription>, partition: &TopicPartition) -> Result<(), ClientError> {
    let Some(group) = group.filter(|group| !group.members.is_empty()) else { return Ok(()) };
    let mut assigned = group.members.iter().flat_map(|member| &member.assignment);
    let code = match GroupType::of(group) {
        GroupType::Share => ErrorCode::NonEmptyGroup,
        _ if assigned.any(|(topic, _)| **topic == *partition.topic) => ErrorCode::GroupSubscribedToTopic,
        _ => return Ok(()),
    };
    Err(ClientError::topic(partition.to_string(), code, None))
}
