//! `cargo xtask sim`: runs seeds of the simulated node.

use clap::Args;

use crate::command;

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
    let fixed = ["run", "--quiet", "--package", "sim", "--"].map(str::to_owned);
    command::run(&command::cargo_program(), fixed.into_iter().chain(options.arguments.iter().cloned()))
}
