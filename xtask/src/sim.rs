//! `cargo xtask sim`: runs seeds of the simulated node.

use clap::Args;

use crate::command;

/// Only with this flag does Tokio take a seed for the order in which it wakes tasks.
const SEEDED_TOKIO: &str = "build.rustflags=['--cfg','tokio_unstable']";

/// The arguments of the simulation.
#[derive(Args)]
pub struct Options {
    /// `[SEED] [--seeds N] [--long | --cluster | --quorum | --growth | --tiered | --groups | --diskless | --backup] [--keep-going] [--trace] [--log]`.
    #[arg(trailing_var_arg = true, allow_hyphen_values = true)]
    arguments: Vec<String>,
}

/// Runs the simulation; it prints the first seed that fails, and how to run it again.
///
/// # Errors
/// When a seed fails.
pub fn run(options: &Options) -> anyhow::Result<()> {
    let cargo = std::env::var("CARGO").unwrap_or_else(|_| "cargo".to_owned());
    let fixed = ["run", "--quiet", "--config", SEEDED_TOKIO, "--package", "sim", "--"].map(str::to_owned);
    command::run(&cargo, fixed.into_iter().chain(options.arguments.iter().cloned()))
}
