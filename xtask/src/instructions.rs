//! `cargo xtask instructions`: the number of instructions of one request.
//!
//! Each hot path runs under callgrind at two counts; the difference, divided by the number of additional requests,
//! excludes the start and is the same on a busy machine and on an idle one.

use std::path::Path;
use std::process::Command;

use anyhow::{Context, ensure};
use clap::Args;

use crate::command::{cargo, target_directory};

/// The paths of `crates/apps/milena/examples/hot_paths.rs`, and the number of additional requests of the second run.
const PATHS: [(&str, u64); 4] =
    [("produce-100k", 100), ("produce-1k", 1000), ("fetch-100k", 1000), ("metadata", 1000)];

/// Requests of the first run: afterwards caches and lazy values are initialized.
const FEW: u64 = 20;

/// Which build is measured.
#[derive(Args)]
pub struct Options {
    /// The profile of cargo: release or dist.
    #[arg(long, default_value = "release")]
    profile: String,
}

/// Builds the example and prints a table in Markdown.
///
/// # Errors
/// When the build fails or valgrind is not installed.
pub fn run(Options { profile }: &Options) -> anyhow::Result<()> {
    cargo([
        "build",
        "--profile",
        profile,
        "--package=milena",
        "--features=measuring",
        "--example=hot_paths",
    ])?;
    let program = target_directory().join(profile).join("examples/hot_paths");
    println!("| path | instructions per request |");
    println!("|---|---|");
    for (path, more) in PATHS {
        let few = count(&program, path, FEW)?;
        let many = count(&program, path, FEW + more)?;
        println!("| {path} | {} |", (many - few) / more);
    }
    Ok(())
}

/// Instructions of a whole run.
fn count(program: &Path, path: &str, requests: u64) -> anyhow::Result<u64> {
    let output = Command::new("valgrind")
        .args(["--tool=callgrind", "--callgrind-out-file=/dev/null"])
        .arg(program)
        .args([path, &requests.to_string()])
        .output()
        .context("valgrind could not be started")?;
    let told = String::from_utf8_lossy(&output.stderr);
    ensure!(output.status.success(), "hot_paths {path} failed:\n{told}");
    let collected =
        told.lines().find_map(|line| line.split_once("Collected : ")).context("callgrind told no count")?;
    collected.1.trim().parse().context("callgrind told no number")
}
