//! `milena acl list`.

use std::collections::BTreeSet;

use clap::Args;
use client::admin::acls::PatternType;
use operations::acls::principal;
use operations::arguments::AskArguments;
use operations::caller::Caller;
use operations::completion;
use terminal::failure::Failure;
use terminal::output::{Report, Value, View};

use super::report::{COLUMNS, fields};
use super::resource::ResourceArguments;

#[derive(Args, Clone, Debug)]
pub struct ListArguments {
    /// The user, or Group:NAME. The ACLs of User:* apply to everyone, so they are listed too [default: all].
    #[arg(value_name = "USER", value_parser = principal::parse, add = completion::scram_users())]
    pub principal: Option<String>,

    /// Only ACLs that apply to one of these.
    #[command(flatten)]
    pub resources: ResourceArguments,

    #[command(flatten)]
    pub ask: AskArguments,
}

pub(crate) fn list(arguments: &ListArguments, caller: &Caller<'_>) -> Result<(), Failure> {
    let names = if arguments.resources.prefix { PatternType::Prefixed } else { PatternType::Match };
    let mut filters = arguments.resources.filters(|_| names);
    let principals = match &arguments.principal {
        Some(own) => vec![Some(own.clone()), Some("User:*".to_owned())],
        None => vec![None],
    };
    let found = caller.ask(&arguments.ask, async |admin| {
        let mut found = BTreeSet::new();
        for filter in &mut filters {
            for principal in &principals {
                filter.principal.clone_from(principal);
                found.extend(admin.describe_acls(filter).await?);
            }
        }
        Ok(found)
    })?;
    let items = found.iter().map(|acl| Value::object(fields(acl))).collect();
    caller.show(&arguments.ask, Report::many(items, View::Table(COLUMNS)))
}
