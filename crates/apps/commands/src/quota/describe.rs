//! `milena quota describe`.

use clap::Args;
use client::admin::QuotaFilter;
use operations::arguments::AskArguments;
use operations::caller::Caller;
use terminal::failure::Failure;
use terminal::output::{Column, Format, Report, Value, View, column};

use super::entity::{EntityArguments, entity_name, existing_or_meant, matches};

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
    let found = caller.ask(&arguments.ask, async |admin| {
        let entity = existing_or_meant(admin, arguments.entity.parts(), QuotaFilter::Loose).await?;
        Ok(admin.describe_quotas(&matches(&entity), QuotaFilter::Loose).await?)
    })?;
    let rows_max = if matches!(arguments.ask.output.output, Format::Name) { 1 } else { usize::MAX };
    let items = found.iter().flat_map(|(entity, values)| {
        values.iter().take(rows_max).map(|(key, value)| {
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
