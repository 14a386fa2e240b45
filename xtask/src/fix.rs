//! `cargo xtask fix`: applies automatic fixes.

use crate::command::cargo;

/// Applies clippy's suggestions, then formats.
///
/// # Errors
/// When the code does not compile.
pub fn run() -> anyhow::Result<()> {
    cargo([
        "clippy",
        "--workspace",
        "--all-targets",
        "--all-features",
        "--fix",
        "--allow-dirty",
        "--allow-staged",
    ])?;
    cargo(["fmt", "--all"])
}
