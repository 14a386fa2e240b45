//! `milena config set`.

use clap::Args;
use client::admin::{ConfigChange, ConfigOperation};
use operations::arguments::resource::ResourceArgument;
use operations::arguments::{ChangeArguments, value};
use operations::caller::Caller;
use operations::completion;
use terminal::failure::Failure;

use super::resource::alter;

#[derive(Args, Clone, Debug)]
pub struct SetArguments {
    /// The type of the resource.
    pub kind: ResourceArgument,

    /// Its name; for brokers the id, or all for the defaults of all brokers.
    #[arg(add = completion::resources())]
    pub name: String,

    /// The properties and their values; for lists, KEY+=VALUE adds a value, and KEY-=VALUE removes one.
    #[arg(
        required = true,
        value_name = "KEY=VALUE",
        value_parser = value::parse_setting,
        add = completion::alterable_keys("=")
    )]
    pub keys: Vec<(String, String)>,

    #[command(flatten)]
    pub change: ChangeArguments,
}

pub(crate) fn set(arguments: &SetArguments, caller: &Caller<'_>) -> Result<(), Failure> {
    let resource = arguments.kind.named(&arguments.name)?;
    let changes = arguments.keys.iter().map(|(key, value)| change(key, value.clone())).collect();
    alter(caller, resource, changes, &arguments.change, "set")
}

/// The sign before the `=` decides whether the value replaces, is added or is removed.
fn change(key: &str, value: String) -> ConfigChange {
    let (name, operation) = match (key.strip_suffix('+'), key.strip_suffix('-')) {
        (Some(list), _) => (list, ConfigOperation::Append(value)),
        (_, Some(list)) => (list, ConfigOperation::Subtract(value)),
        _ => (key, ConfigOperation::Set(value)),
    };
    ConfigChange { name: name.trim().to_owned(), operation }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn values_replace_add_or_take_away() {
        let check = |key: &str, name: &str, operation| {
            let expected = ConfigChange { name: name.to_owned(), operation };
            assert_eq!(change(key, "v".to_owned()), expected, "{key}");
        };
        check("retention.ms", "retention.ms", ConfigOperation::Set("v".to_owned()));
        check("cleanup.policy+", "cleanup.policy", ConfigOperation::Append("v".to_owned()));
        check("cleanup.policy-", "cleanup.policy", ConfigOperation::Subtract("v".to_owned()));
    }
}
