//! `cargo xtask check`: the checks before a change is merged.

use crate::command::cargo;
use crate::test;

/// Runs the checks, cheapest first; stops at the first failure.
///
/// # Errors
/// When a check fails.
pub fn run() -> anyhow::Result<()> {
    cargo(["fmt", "--all", "--check"])?;
    cargo(["clippy", "--workspace", "--all-targets", "--all-features", "--", "-D", "warnings"])?;
    test::run(&test::Options::default())
}
