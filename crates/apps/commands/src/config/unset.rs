//! `milena config unset`.

use clap::Args;
use client::admin::{ConfigChange, ConfigOperation};
use operations::arguments::ChangeArguments;
use operations::arguments::resource::ResourceArgument;
use operations::caller::Caller;
use operations::completion;
use terminal::failure::Failure;

use super::resource::alter;

#[derive(Args, Clone, Debug)]
pub struct UnsetArguments {
    /// The type of the resource.
    pub kind: ResourceArgument,

    /// Its name; for brokers the id, or all for the defaults of all brokers.
    #[arg(add = completion::resources())]
    pub name: String,

    /// The properties.
    #[arg(required = true, value_name = "KEY", add = completion::alterable_keys(""))]
    pub keys: Vec<String>,

    #[command(flatten)]
    pub change: ChangeArguments,
}

pub(crate) fn unset(arguments: &UnsetArguments, caller: &Caller<'_>) -> Result<(), Failure> {
    let resource = arguments.kind.named(&arguments.name)?;
    let changes = arguments
        .keys
        .iter()
        .map(|key| ConfigChange { name: key.clone(), operation: ConfigOperation::Delete });
    alter(caller, resource, changes.collect(), &arguments.change, "unset")
}
