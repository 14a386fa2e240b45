//! `milena topic delete`.

use clap::Args;
use terminal::failure::Failure;
use terminal::output::{Report, Value, View, words};
use types::ColdCollect;

use crate::arguments::ChangeArguments;
use crate::caller::Caller;
use crate::{completion, missing, patterns};

#[derive(Args, Clone, Debug)]
pub struct DeleteArguments {
    /// The topics; * stands for any characters of a name, and ? for one; both need --yes.
    #[arg(required = true, value_name = "TOPIC", add = completion::topics())]
    pub topics: Vec<String>,

    /// Report no error for topics that do not exist.
    #[arg(long)]
    pub if_exists: bool,

    /// Delete all topics that a pattern means.
    #[arg(long)]
    pub yes: bool,

    #[command(flatten)]
    pub change: ChangeArguments,
}

pub(crate) fn delete(arguments: &DeleteArguments, caller: &Caller<'_>) -> Result<(), Failure> {
    let (names, mut failures) = caller.ask(&arguments.change.ask, async |admin| {
        let topics = patterns::resolve(admin, &arguments.topics).await?;
        let pattern = arguments.topics.iter().find(|name| patterns::is_pattern(name));
        if let Some(pattern) = pattern.filter(|_| !arguments.yes && !arguments.change.dry_run) {
            let (count, names) = (topics.len() as u64, topics.join(", "));
            let words =
                format!("{pattern} matches {names}: add --yes to delete {}", words::counted(count, "topic"));
            return Err(Failure::usage("yes", words));
        }
        // DeleteTopics has no validation mode. For `--dry-run`, the topics have to exist.
        let outcomes = match arguments.change.dry_run {
            false => admin.delete_topics(&topics).await,
            true => admin.describe_topics(&topics).await.map(|described| {
                described.into_iter().map(|(name, topic)| (name, topic.map(|_| ()))).cold_collect()
            }),
        };
        Ok(missing::settle(admin, outcomes?).await)
    })?;
    if arguments.if_exists {
        failures.retain(|failure| !failure.is_not_found());
    }
    let outcome = arguments.change.done("deleted");
    let items = names
        .into_iter()
        .map(|(name, ())| Value::object([("name", name.into()), ("outcome", outcome.as_str().into())]));
    let view = View::Sentences("topic {name} {outcome}");
    caller.show(&arguments.change.ask, Report::many(items.collect(), view))?;
    Failure::of_all(failures)
}
