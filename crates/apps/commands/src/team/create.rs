//! `milena team create`.

use clap::Args;
use operations::arguments::ChangeArguments;
use operations::caller::Caller;
use teams::{Action, Change, Key};
use terminal::failure::Failure;

use super::alter::alter;
use super::limits::{LimitArguments, Members, members};

#[derive(Args, Clone, Debug)]
pub struct CreateArguments {
    /// The team's name.
    #[arg(value_parser = clap::builder::NonEmptyStringValueParser::new())]
    team: String,

    /// The beginning of all names that the team owns [default: the team's name and a dot].
    #[arg(long)]
    prefix: Option<String>,

    /// Users and groups of users, separated by commas, such as ann,Group:analysts.
    #[arg(long, value_name = "MEMBERS", value_parser = members)]
    members: Vec<Members>,

    #[command(flatten)]
    limits: LimitArguments,

    #[command(flatten)]
    change: ChangeArguments,
}

pub(super) fn create(arguments: &CreateArguments, caller: &Caller<'_>) -> Result<(), Failure> {
    let mut change = Change::new(&arguments.team, Action::Create);
    change.set(Key::Prefix, Some(arguments.prefix.as_ref().unwrap_or(&format!("{}.", arguments.team))));
    arguments
        .members
        .iter()
        .flat_map(|it| &it.0)
        .for_each(|member| change.set(Key::Member(member), Some("")));
    arguments.limits.add_to(&mut change);
    let decide = |_: &_| Ok((change.clone(), arguments.team.clone()));
    alter((caller, &arguments.change), ("team {name} {outcome}", "created"), &decide)
}
