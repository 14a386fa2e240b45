//! `milena team set`.

use clap::Args;
use operations::arguments::ChangeArguments;
use operations::caller::Caller;
use operations::completion;
use teams::{Action, Change, Key, Teams};
use terminal::failure::Failure;

use super::alter::{alter, existing};
use super::limits::{LimitArguments, Members, members};

#[derive(Args, Clone, Debug)]
pub struct SetArguments {
    /// The team.
    #[arg(add = completion::teams())]
    team: String,

    /// A new prefix. The members lose their access to the names with the old one.
    #[arg(long)]
    prefix: Option<String>,

    /// Add users and groups of users, separated by commas, such as ann,Group:analysts.
    #[arg(long, value_name = "MEMBERS", value_parser = members)]
    add: Vec<Members>,

    /// Remove members, with their ACLs.
    #[arg(long, value_name = "MEMBERS", value_parser = members)]
    remove: Vec<Members>,

    #[command(flatten)]
    limits: LimitArguments,

    #[command(flatten)]
    change: ChangeArguments,
}

pub(super) fn set(arguments: &SetArguments, caller: &Caller<'_>) -> Result<(), Failure> {
    let mut change = Change::new(&arguments.team, Action::Update);
    let removed = || arguments.remove.iter().flat_map(|it| &it.0);
    arguments.prefix.iter().for_each(|prefix| change.set(Key::Prefix, Some(prefix)));
    arguments.add.iter().flat_map(|it| &it.0).for_each(|member| change.set(Key::Member(member), Some("")));
    removed().for_each(|member| change.set(Key::Member(member), None));
    arguments.limits.add_to(&mut change);
    if change.settings.is_empty() {
        return Err(Failure::unparsed("nothing to change: give --add, --remove, --prefix or a limit"));
    }
    let decide = |teams: &Teams| {
        // A mistyped name must not look like a revoked access.
        let team = existing(teams, &arguments.team)?;
        match removed().find(|member| team.get(Key::Member(member)).is_none()) {
            Some(member) => {
                Err(Failure::not_found("team", format!("{member} is not a member of team {}", team.name())))
            }
            None => Ok((change.clone(), arguments.team.clone())),
        }
    };
    alter((caller, &arguments.change), ("team {name} {outcome}", "changed"), &decide)
}
