//! `milena why group`.

use clap::Args;
use terminal::failure::Failure;

use super::report;
use crate::arguments::AskArguments;
use crate::caller::Caller;
use crate::connect::with_short_timeouts;
use crate::{any_group, completion, missing};

#[derive(Args, Clone, Debug)]
pub struct GroupArguments {
    /// The group.
    #[arg(add = completion::groups())]
    pub name: String,

    #[command(flatten)]
    pub ask: AskArguments,
}

pub(crate) fn group(arguments: &GroupArguments, caller: &Caller<'_>) -> Result<(), Failure> {
    let answer = caller.ask(&arguments.ask, async |admin| {
        let mut answer = missing::answered(admin, admin.why_group(&arguments.name).await).await?;
        let admin = &with_short_timeouts(admin);
        // The report has no epoch if the group is a classic one, or its coordinator is not available.
        if answer.facts.iter().any(|fact| fact.name == "group epoch")
            && let Ok(described) = admin.describe_share_groups(std::slice::from_ref(&arguments.name)).await
            && described.values().any(Result::is_ok)
        {
            any_group::add_waits_of_leaders(admin, &arguments.name, &mut answer).await?;
        }
        Ok(answer)
    })?;
    caller.show(&arguments.ask, report("group", &arguments.name, &answer))
}
