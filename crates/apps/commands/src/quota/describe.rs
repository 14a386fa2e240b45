//! `milena quota describe`.

use clap::Args;
use client::admin::QuotaFilter;
use terminal::failure::Failure;
use terminal::output::{Column, Report, Value, View, column};

use super::entity::{EntityArguments, entity_name, matches};
use crate::arguments::AskArguments;
use crate::caller::Caller;

const COLUMNS: &[Column] = &[column("FOR", "name"), column("QUOTA", "key"), column("VALUE", "value")];

#[derive(Args, Clone, Debug)]
pub struct DescribeArguments {
    /// For whom [default: all].
    #[command(flatten)]
    pub entity: EntityArguments,

    #[command(flatten)]
    pub ask: AskArguments,
}

pub(crate) fn describe(arguments: &DescribeArguments, caller: &Caller<'_>) -> Result<(), Failure> {
    let wanted = matches(&arguments.entity.parts());
    let found = caller
        .ask(&arguments.ask, async |admin| Ok(admin.describe_quotas(&wanted, QuotaFilter::Loose).await?))?;
    let items = found.iter().flat_map(|(entity, values)| {
        values.iter().map(|(key, value)| {
            let names = entity.iter().map(|(kind, name)| (kind.clone(), name.clone().into())).collect();
            Value::object([
                ("name", entity_name(entity).into()),
                ("entity", Value::Object(names)),
                ("key", key.as_str().into()),
                ("value", (*value).into()),
            ])
        })
    });
    caller.show(&arguments.ask, Report::many(items.collect(), View::Table(COLUMNS)))
}
