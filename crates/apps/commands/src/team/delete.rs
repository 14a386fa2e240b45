//! `milena team delete`.

use clap::Args;
use operations::arguments::ChangeArguments;
use operations::caller::Caller;
use operations::completion;
use teams::{Action, Change, Teams};
use terminal::failure::Failure;

use super::alter::{alter, existing};

#[derive(Args, Clone, Debug)]
pub struct DeleteArguments {
    /// The team.
    #[arg(add = completion::teams())]
    team: String,

    #[command(flatten)]
    change: ChangeArguments,
}

pub(super) fn delete(arguments: &DeleteArguments, caller: &Caller<'_>) -> Result<(), Failure> {
    let decide = |teams: &Teams| {
        let name = existing(teams, &arguments.team)?.name();
        Ok((Change::new(name, Action::Delete), name.to_owned()))
    };
    alter((caller, &arguments.change), ("team {name} {outcome}; its topics stay", "deleted"), &decide)
}
