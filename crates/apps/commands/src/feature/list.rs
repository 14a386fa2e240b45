//! `milena feature list`.

use clap::Args;
use operations::arguments::AskArguments;
use operations::caller::Caller;
use terminal::failure::Failure;
use terminal::output::{Column, Report, Value, View, column};

const COLUMNS: &[Column] =
    &[column("NAME", "name"), column("LEVEL", "level"), column("FROM", "min"), column("TO", "max")];

#[derive(Args, Clone, Debug)]
pub struct ListArguments {
    #[command(flatten)]
    pub ask: AskArguments,
}

pub(crate) fn list(arguments: &ListArguments, caller: &Caller<'_>) -> Result<(), Failure> {
    let features = caller.ask(&arguments.ask, async |admin| Ok(admin.describe_features().await?))?;
    let items = features.into_iter().map(|(name, feature)| {
        let level = |level: Option<i16>| level.map(i32::from).into();
        Value::object([
            ("name", name.into()),
            ("level", level(feature.finalized)),
            ("min", level(feature.supported.map(|(min, _)| min))),
            ("max", level(feature.supported.map(|(_, max)| max))),
        ])
    });
    caller.show(&arguments.ask, Report::many(items.collect(), View::Table(COLUMNS)))
}
