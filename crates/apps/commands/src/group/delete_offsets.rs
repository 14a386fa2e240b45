//! `milena group delete-offsets` (KIP-496).

use clap::Args;
use terminal::failure::Failure;
use terminal::output::{Report, Value, View};
use types::{ColdCollect, ErrorCode};

use crate::any_group::Group;
use crate::arguments::ChangeArguments;
use crate::caller::Caller;
use crate::{completion, missing};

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
        // OffsetDelete has no validation mode.
        let outcomes = match arguments.change.dry_run {
            true => partitions.map(|partition| (partition, Ok(()))).cold_collect(),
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
