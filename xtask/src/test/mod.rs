//! `cargo xtask test`: `cargo test --workspace`, but a failed test runs again alone, and counts only if it fails again.

mod transcript;

use std::io::{BufRead, BufReader};
use std::path::PathBuf;
use std::process::Command;

use anyhow::{Context, ensure};
use clap::Args;

use crate::command::{CONNECT, WITHOUT_ICEBERG, cargo, cargo_program, root};
use transcript::Transcript;

/// Which tests run.
#[derive(Args, Default)]
pub struct Options {
    /// Run only the tests that failed in FILE, which has both outputs of `cargo test --workspace --no-fail-fast`.
    #[arg(long, value_name = "FILE")]
    failed_in: Option<PathBuf>,
}

/// Runs the tests of the workspace, and then those of `connect`, which run only once.
///
/// # Errors
/// When something does not compile, a test program ends without a result, or a test fails twice.
pub fn run(options: &Options) -> anyhow::Result<()> {
    of_root(options)?;
    if options.failed_in.is_some() {
        return Ok(());
    }
    cargo(["test", CONNECT, "--workspace", WITHOUT_ICEBERG, "--no-fail-fast"])
}

fn of_root(options: &Options) -> anyhow::Result<()> {
    let first = match &options.failed_in {
        Some(path) => Transcript(std::fs::read_to_string(path).with_context(|| path.display().to_string())?),
        None => match cargo_test(&[])? {
            (true, _) => return Ok(()),
            (false, transcript) => transcript,
        },
    };
    let failed = first.failed().context("the run failed, but not only because of single tests")?;
    // The name of an example in the documentation has spaces, and is no filter: all examples run again.
    let (examples, tests): (Vec<&str>, Vec<&str>) = failed.iter().partition(|name| name.contains(" (line "));
    if !examples.is_empty() {
        ensure!(cargo_test(&["--doc"])?.0, "examples failed twice");
    }
    if !tests.is_empty() {
        let alone = ["--tests", "--", "--test-threads=1", "--exact"];
        let (has_succeeded, second) = cargo_test(&[&alone[..], &tests].concat())?;
        ensure!(has_succeeded && second.passed() >= tests.len(), "tests failed twice");
    }
    println!("FAILED ONCE, passed when they ran again: {}", failed.join(", "));
    Ok(())
}

/// Whether cargo succeeded, and what it printed. The output is also shown.
fn cargo_test(arguments: &[&str]) -> anyhow::Result<(bool, Transcript)> {
    let (output, writer) = std::io::pipe()?;
    let mut process = Command::new(cargo_program())
        .args(["test", "--workspace", "--no-fail-fast", "--color=never"])
        .args(arguments)
        .current_dir(root())
        .stdout(writer.try_clone()?)
        .stderr(writer)
        .spawn()
        .context("cannot start cargo")?;
    let mut text = String::new();
    for line in BufReader::new(output).split(b'\n') {
        let line = format!("{}\n", String::from_utf8_lossy(&line?));
        print!("{line}");
        text += &line;
    }
    Ok((process.wait()?.success(), Transcript(text)))
}
