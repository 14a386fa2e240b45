//! `cargo xtask test`: `cargo test --workspace`, but a failed test with real sockets or processes runs again alone.

mod transcript;

use std::io::{BufRead, BufReader};
use std::path::PathBuf;
use std::process::Command;

use anyhow::{Context, ensure};
use clap::Args;

use crate::command::{cargo_program, root};
use transcript::Transcript;

/// The test programs that the machine can disturb, by the beginning of cargo's options for them. All others give the same result in each
/// run, unless the code has a fault: their first failure counts.
const WITH_SOCKETS: &[&str] = &[
    "client --test",
    "cloud-storage --lib",
    "connect-worker --test",
    "connection --lib",
    "embedded --",
    "gateway --lib",
    "milena --test",
    "milena-client --",
    "milena-embedded --",
    "milena-streams --",
    "net --lib",
    "node --lib",
    "oauth --lib",
    "registry-client --lib",
    "registry-service --lib",
    "web --lib",
    "web-api --lib",
];

/// Which tests run.
#[derive(Args, Default)]
pub struct Options {
    /// Run only the tests that failed in FILE, which has both outputs of `cargo test --workspace --no-fail-fast`.
    #[arg(long, value_name = "FILE")]
    failed_in: Option<PathBuf>,
}

/// Runs the tests of the workspace.
///
/// # Errors
/// When something does not compile, a test program ends without a result, a test without sockets fails, or another one fails twice.
pub fn run(options: &Options) -> anyhow::Result<()> {
    let first = match &options.failed_in {
        Some(path) => Transcript(std::fs::read_to_string(path).with_context(|| path.display().to_string())?),
        None => match cargo_test(&[])? {
            (true, _) => return Ok(()),
            (false, transcript) => transcript,
        },
    };
    let failed = to_repeat(&first)?;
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

/// The failed tests, if all of them may run again.
fn to_repeat(run: &Transcript) -> anyhow::Result<Vec<&str>> {
    for program in run.failed_programs() {
        let has_sockets = WITH_SOCKETS.iter().any(|it| program.starts_with(&format!("-p {it}")));
        ensure!(has_sockets, "`cargo test {program}` has failed, and does not run again");
    }
    run.failed().context("the run failed, but not only because of single tests")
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

#[test]
fn one_failure_of_a_simulation_or_a_pure_crate_is_final() {
    let failure = |program| {
        format!(
            "test a ... FAILED\ntest result: FAILED. 0 passed; 1 failed\n\
             error: test failed, to rerun pass `-p {program}`\nerror: 1 target failed:\n"
        )
    };
    let with_sockets = failure("milena --test integration");
    assert_eq!(to_repeat(&Transcript(with_sockets.clone())).expect("it runs again"), ["a"]);
    for program in ["sim --test integration", "raft --lib", "client --lib", "web-console --lib"] {
        let run = Transcript(with_sockets.clone() + &failure(program));
        assert!(to_repeat(&run).is_err_and(|error| error.to_string().contains(program)), "{program}");
    }
}
