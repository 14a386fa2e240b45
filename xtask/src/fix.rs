//! `cargo xtask fix`: applies automatic fixes.

use crate::command::{CONNECT, WITHOUT_ICEBERG, cargo};

/// Applies clippy's suggestions, then formats.
///
/// # Errors
/// When the code does not compile.
pub fn run() -> anyhow::Result<()> {
    cargo(["clippy", "--workspace", "--all-targets", "--fix", "--allow-dirty", "--allow-staged"])?;
    cargo([
        "clippy",
        CONNECT,
        "--workspace",
        WITHOUT_ICEBERG,
        "--all-targets",
        "--fix",
        "--allow-dirty",
        "--allow-staged",
    ])?;
    cargo(["fmt", CONNECT, "--all"])?;
    cargo(["fmt", "--all"])
}
