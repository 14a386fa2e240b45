//! `milena partition list-moves`.

use clap::Args;
use operations::arguments::AskArguments;
use operations::caller::Caller;
use terminal::failure::Failure;
use terminal::output::{Column, Report, Value, View, column};

const COLUMNS: &[Column] = &[
    column("PARTITION", "name"),
    column("REPLICAS", "replicas"),
    column("ADDING", "adding"),
    column("REMOVING", "removing"),
];

#[derive(Args, Clone, Debug)]
pub struct ListMovesArguments {
    #[command(flatten)]
    pub ask: AskArguments,
}

pub(crate) fn list_moves(arguments: &ListMovesArguments, caller: &Caller<'_>) -> Result<(), Failure> {
    let under_way = caller.ask(&arguments.ask, async |admin| Ok(admin.list_reassignments(None).await?))?;
    let items = under_way.into_iter().map(|(partition, moving)| {
        Value::object([
            ("name", partition.to_string().into()),
            ("replicas", Value::list(moving.replicas)),
            ("adding", Value::list(moving.adding)),
            ("removing", Value::list(moving.removing)),
        ])
    });
    caller.show(&arguments.ask, Report::many(items.collect(), View::Table(COLUMNS)))
}
