//! `milena topic delete`.

use clap::Args;
use operations::arguments::{ChangeArguments, patterns};
use operations::caller::Caller;
use operations::{completion, loss, missing, refusals};
use terminal::failure::Failure;
use terminal::output::{Report, Value, View, words};
use types::{ErrorCode, REMOTE_LOG_METADATA_TOPIC};

#[derive(Args, Clone, Debug)]
pub struct DeleteArguments {
    /// The topics; * matches any characters, and ? matches one; both need --yes.
    #[arg(required = true, value_name = "TOPIC", add = completion::topics())]
    pub topics: Vec<String>,

    /// Report no error for topics that do not exist.
    #[arg(long)]
    pub if_exists: bool,

    /// Do not ask for confirmation at a terminal, and delete all topics that a pattern matches.
    #[arg(long)]
    pub yes: bool,

    #[command(flatten)]
    pub change: ChangeArguments,
}

pub(crate) fn delete(arguments: &DeleteArguments, caller: &Caller<'_>) -> Result<(), Failure> {
    let (names, mut failures) = caller.ask(&arguments.change.ask, async |admin| {
        let topics = patterns::resolve(admin, &arguments.topics).await?;
        let pattern = arguments.topics.iter().find(|name| patterns::is_pattern(name));
        // The dry run of a program is a preview, which has to fail where the command itself will fail.
        if let (Some(pattern), false, Caller::Program(_)) = (pattern, arguments.yes, caller) {
            return Err(Failure::usage(
                "yes",
                format!("{pattern} is a pattern: name each topic that is to be deleted"),
            ));
        }
        if let Some(pattern) = pattern.filter(|_| !arguments.yes && !arguments.change.dry_run) {
            let (count, names) = (topics.len() as u64, topics.join(", "));
            let words =
                format!("{pattern} matches {names}: add --yes to delete {}", words::counted(count, "topic"));
            return Err(Failure::usage("yes", words));
        }
        let expected = refusals::of_deleting_topics(admin, &topics).await?;
        // Kafka's controller would delete the ledger, although tiered topics need it.
        if let Some(Err(error)) = expected.get(REMOTE_LOG_METADATA_TOPIC)
            && error.code() == Some(ErrorCode::PolicyViolation)
        {
            return Err(Failure::from(error.clone()).with("no topic is deleted"));
        }
        let found = Vec::from_iter(expected.values().flatten());
        loss::warn_of_deletion(admin, caller, &found).await;
        if !found.is_empty() {
            let names = Vec::from_iter(found.iter().map(|topic| topic.name.as_str())).join(", ");
            let what = format!("{} {names}", if found.len() == 1 { "topic" } else { "topics" });
            loss::confirm(admin, caller, &arguments.change, arguments.yes, &what)?;
        }
        let outcomes = match arguments.change.dry_run {
            false => {
                loss::save_tails(admin, caller, &found).await;
                admin.delete_topics(&topics).await?
            }
            true => expected.into_iter().map(|(name, topic)| (name, topic.map(drop))).collect(),
        };
        Ok(missing::settle(admin, outcomes).await)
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
