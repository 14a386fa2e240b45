//! `milena quota unset`.

use clap::Args;
use operations::arguments::ChangeArguments;
use operations::caller::Caller;
use operations::completion;
use terminal::failure::Failure;

use super::QUOTAS;
use super::entity::{EntityArguments, alter};

#[derive(Args, Clone, Debug)]
pub struct UnsetArguments {
    /// Quotas, such as producer_byte_rate.
    #[arg(required = true, value_name = "QUOTA", add = completion::words(QUOTAS, ""))]
    pub quotas: Vec<String>,

    /// The users or clients.
    #[command(flatten)]
    pub entity: EntityArguments,

    #[command(flatten)]
    pub change: ChangeArguments,
}

pub(crate) fn unset(arguments: &UnsetArguments, caller: &Caller<'_>) -> Result<(), Failure> {
    let values = arguments.quotas.iter().map(|key| (key.clone(), None)).collect();
    alter(caller, &arguments.entity, values, &arguments.change, "removed")
}
