//! `milena team share` and `milena team unshare`.

use clap::Args;
use operations::arguments::ChangeArguments;
use operations::caller::Caller;
use operations::completion;
use teams::{Access, Action, Change, Key, Share, Team, Teams};
use terminal::failure::Failure;

use super::alter::alter;

#[derive(Args, Clone, Debug)]
pub struct ShareArguments {
    /// Let the other team write the topic, not read it. Run the command twice to allow both.
    #[arg(long)]
    write: bool,

    #[command(flatten)]
    shared: UnshareArguments,
}

#[derive(Args, Clone, Debug)]
pub struct UnshareArguments {
    /// A topic that a team owns.
    #[arg(add = completion::topics())]
    topic: String,

    /// The other team.
    #[arg(long, value_name = "TEAM", add = completion::teams())]
    with: String,

    #[command(flatten)]
    change: ChangeArguments,
}

pub(super) fn share(arguments: &ShareArguments, caller: &Caller<'_>) -> Result<(), Failure> {
    let UnshareArguments { topic, with, change } = &arguments.shared;
    let access = if arguments.write { Access::Write } else { Access::Read };
    let decide = |teams: &Teams| {
        let mut change = Change::new(owner(teams, topic)?.name(), Action::Update);
        change.set(Key::Share(Share { topic, team: with, access }), Some(""));
        Ok((change, topic.clone()))
    };
    let outcome = format!("shared with team {with}, which may {} it", access.name());
    alter((caller, change), ("topic {name} {outcome}", &outcome), &decide)
}

pub(super) fn unshare(arguments: &UnshareArguments, caller: &Caller<'_>) -> Result<(), Failure> {
    let UnshareArguments { topic, with, change } = arguments;
    let decide = |teams: &Teams| {
        let owner = owner(teams, topic)?;
        let mut change = Change::new(owner.name(), Action::Update);
        let shares = owner.shares().filter(|share| share.topic == topic && share.team == with);
        shares.for_each(|share| change.set(Key::Share(share), None));
        match change.settings.is_empty() {
            true => Err(Failure::not_found("team", format!("{topic} is not shared with team {with}"))),
            false => Ok((change, topic.clone())),
        }
    };
    alter((caller, change), ("topic {name} {outcome}", &format!("closed to team {with}")), &decide)
}

fn owner<'a>(teams: &'a Teams, topic: &str) -> Result<&'a Team, Failure> {
    let text = || format!("no team that this user may see owns {topic:?}");
    teams.owner_of(topic).ok_or_else(|| Failure::not_found("team", text()))
}
