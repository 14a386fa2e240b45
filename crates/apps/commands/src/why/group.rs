//! `milena why group`.

use clap::Args;
use client::ClientError;
use client::admin::{Admin, OffsetSpec};
use client::consumer::IsolationLevel;
use operations::any_group::{self, Group};
use operations::arguments::AskArguments;
use operations::caller::Caller;
use operations::connect::with_short_timeouts;
use operations::{completion, extent, first_few, missing};
use terminal::failure::Failure;
use waits::{Explanation, Report};

use super::report;

/// The fact that says why the lag is missing or incomplete.
const UNKNOWN_LAG: &str = "lag is not known";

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
        // The report has no state if the coordinator is not available.
        if answer.facts.iter().any(|fact| fact.name == "state")
            && let Err(error) = add_lag(admin, &arguments.name, &mut answer).await
        {
            answer.list(UNKNOWN_LAG, [error.to_string()]);
        }
        Ok(answer)
    })?;
    caller.show(&arguments.ask, report("group", &arguments.name, &answer))
}

/// Adds the lag of the group, which its coordinator does not know. A lag is a wait if the group has no members.
async fn add_lag(admin: &Admin, name: &str, report: &mut Report) -> Result<(), ClientError> {
    let group = Group::find(admin, name).await?;
    let positions = group.positions().await?;
    let queries = positions.keys().map(|partition| (partition.clone(), OffsetSpec::Latest)).collect();
    let ends = admin.list_offsets(&queries, IsolationLevel::ReadUncommitted).await?;
    let starts = extent::starts(admin, &ends).await?;
    let (mut lags, mut unknown) = (Vec::new(), Vec::new());
    for (partition, position) in positions {
        let end = ends.get(&partition).and_then(|listed| listed.as_ref().ok()?.offset);
        match position.ok().and_then(|it| it.lag_in(starts.get(&partition).copied(), end)) {
            Some(lag) => lags.push((partition, lag)),
            None => unknown.push(partition.to_string()),
        }
    }
    if !lags.is_empty() {
        report.number("lag", lags.iter().map(|(_, lag)| *lag).fold(0, i64::saturating_add));
    }
    if !unknown.is_empty() {
        report.list(UNKNOWN_LAG, first_few::named(&unknown));
    }
    if group.description.is_some_and(|it| it.members.is_empty()) {
        let behind = lags.into_iter().filter(|(_, lag)| *lag > 0);
        let waits = behind.map(|(partition, lag)| (partition, Explanation::of_group_without_members(lag)));
        report.waits.extend(Explanation::together(waits));
    }
    Ok(())
}
