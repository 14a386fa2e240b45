//! `milena team defaults`.

use clap::Args;
use operations::arguments::ChangeArguments;
use operations::caller::Caller;
use operations::teams::{limit_value, of_cluster};
use teams::{Action, Change, Limit, NO_TEAM};
use terminal::failure::Failure;
use terminal::output::{Column, Report, Value, View, column};

use super::alter::alter;
use super::limits::LimitArguments;

const COLUMNS: &[Column] = &[column("LIMIT", "name"), column("DEFAULT", "value")];

#[derive(Args, Clone, Debug)]
pub struct DefaultsArguments {
    #[command(flatten)]
    limits: LimitArguments,

    #[command(flatten)]
    change: ChangeArguments,
}

pub(super) fn defaults(arguments: &DefaultsArguments, caller: &Caller<'_>) -> Result<(), Failure> {
    let (mut change, ask) = (Change::new(NO_TEAM, Action::Update), &arguments.change.ask);
    arguments.limits.add_to(&mut change);
    if !change.settings.is_empty() {
        // Without a default there is no limit either, and nothing is stored.
        let unlimited = Limit::UNLIMITED.to_string();
        change.settings.iter_mut().for_each(|(_, value)| _ = value.take_if(|value| *value == unlimited));
        let decide = |_: &_| Ok((change.clone(), "default limits".to_owned()));
        return alter((caller, &arguments.change), ("{name} {outcome}", "changed"), &decide);
    }
    let limits = caller.ask(ask, of_cluster)?.0.limits(NO_TEAM);
    let item = |limit: Limit| {
        Value::object([("name", limit.name().into()), ("value", limit_value(limit, limits.get(limit)))])
    };
    caller.show(ask, Report::many(Limit::ALL.map(item).into(), View::Table(COLUMNS)))
}
