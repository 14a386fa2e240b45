//! `milena quota`: limits for users, clients and addresses (KIP-546).

mod describe;
pub(crate) mod entity;
pub(crate) mod set;
mod unset;

use clap::Subcommand;
use operations::caller::Caller;
use terminal::failure::Failure;

/// The quotas of Kafka.
const QUOTAS: &[&str] = &[
    "connection_creation_rate",
    "consumer_byte_rate",
    "controller_mutation_rate",
    "producer_byte_rate",
    "request_percentage",
];

/// The verbs.
#[derive(Clone, Debug, Subcommand)]
pub enum QuotaVerb {
    /// Show quotas
    #[command(alias = "get")]
    Describe(describe::DescribeArguments),
    /// Set quotas
    Set(set::SetArguments),
    /// Remove quotas
    Unset(unset::UnsetArguments),
}

/// Runs the command.
pub fn perform(verb: &QuotaVerb, caller: &Caller<'_>) -> Result<(), Failure> {
    match verb {
        QuotaVerb::Describe(arguments) => describe::describe(arguments, caller),
        QuotaVerb::Set(arguments) => set::set(arguments, caller),
        QuotaVerb::Unset(arguments) => unset::unset(arguments, caller),
    }
}
