//! `milena group delete`.

use clap::Args;
use client::ClientError;
use client::admin::Outcomes;
use operations::any_group::{self, Described};
use operations::arguments::ChangeArguments;
use operations::caller::Caller;
use operations::{completion, missing, rights};
use terminal::failure::Failure;
use terminal::output::{Report, Value, View, words};
use types::ErrorCode;

#[derive(Args, Clone, Debug)]
pub struct DeleteArguments {
    /// The groups.
    #[arg(required = true, value_name = "GROUP", add = completion::groups())]
    pub groups: Vec<String>,

    #[command(flatten)]
    pub change: ChangeArguments,
}

pub(crate) fn delete(arguments: &DeleteArguments, caller: &Caller<'_>) -> Result<(), Failure> {
    let (names, failures) = caller.ask(&arguments.change.ask, async |admin| {
        let outcomes = match arguments.change.dry_run {
            false => admin.delete_groups(&arguments.groups).await?,
            true => {
                let mut outcomes = deletable(any_group::describe(admin, &arguments.groups).await?);
                // A coordinator that has not answered is not waited for again.
                for (name, outcome) in
                    outcomes.iter_mut().filter(|(_, it)| !it.as_ref().is_err_and(ClientError::is_retriable))
                {
                    *outcome = rights::on_group(admin, name, rights::DELETE).await.and(outcome.clone());
                }
                outcomes
            }
        };
        Ok(missing::settle(admin, outcomes).await)
    })?;
    let outcome = arguments.change.done("deleted");
    let items = names
        .into_iter()
        .map(|(name, ())| Value::object([("name", name.into()), ("outcome", outcome.as_str().into())]));
    let view = View::Sentences("group {name} {outcome}");
    caller.show(&arguments.change.ask, Report::many(items.collect(), view))?;
    Failure::of_all(failures)
}

/// DeleteGroups has no validation mode. For `--dry-run`, a group can be deleted if it has no members.
fn deletable(described: Outcomes<String, Described>) -> Outcomes<String, ()> {
    let verdict = |name: &str, group: Described| match group.common.members.len() {
        0 => Ok(()),
        members => Err(ClientError::topic(
            format!("group {name}"),
            ErrorCode::NonEmptyGroup,
            Some(format!("it has {}", words::counted(members, "member"))),
        )),
    };
    described
        .into_iter()
        .map(|(name, group)| {
            let verdict = group.and_then(|group| verdict(&name, group));
            (name, verdict)
        })
        .collect()
}
