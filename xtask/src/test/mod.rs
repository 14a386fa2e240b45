//! `cargo xtask test`: the programs of `cargo test --workspace`, side by side. A failed test with real sockets or processes runs again alone.

mod programs;
mod runs;
mod transcript;

use std::path::PathBuf;

use anyhow::{Context, ensure};
use clap::Args;

use programs::cargo_test;
use transcript::Transcript;

/// The test programs that the machine can disturb, by the beginning of cargo's options for them. All others give the same result in each
/// run, unless the code has a fault: their first failure counts.
const WITH_SOCKETS: &[&str] = &[
    "cloud-storage --lib",
    "connect-worker --test",
    "connection --lib",
    "gateway --lib",
    "milena --test",
    "milena-client --test",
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
    /// Only print how cargo starts this test program.
    #[arg(long, hide = true)]
    describe: Option<String>,
}

/// Runs the tests of the workspace.
///
/// # Errors
/// When something does not compile, a test program ends without a result, a test without sockets fails, or another one fails twice.
pub fn run(options: &Options) -> anyhow::Result<()> {
    if let Some(executable) = &options.describe {
        println!("{}", programs::describe(executable)?);
        return Ok(());
    }
    if let Some(path) = &options.failed_in {
        return repeat(&Transcript(
            std::fs::read_to_string(path).with_context(|| path.display().to_string())?,
        ));
    }
    let runs = runs::side_by_side(programs::build()?)?;
    let failures: String = runs.iter().filter_map(|run| Some(run.failure.as_ref()?.0.as_str())).collect();
    let outcome = if failures.is_empty() { Ok(()) } else { repeat(&Transcript(failures)) };
    println!("The slowest of {} programs:", runs.len());
    for run in runs.iter().take(10) {
        println!("{:7.1} s  {}", run.took.as_secs_f64(), run.name);
    }
    outcome
}

/// Runs the failed tests of `first` again, one at a time.
fn repeat(first: &Transcript) -> anyhow::Result<()> {
    let failed = to_repeat(first)?;
    // The name of an example in the documentation has spaces, and is no filter: all examples run again.
    let (examples, tests): (Vec<&str>, Vec<&str>) = failed.iter().partition(|name| name.contains(" (line "));
    if !examples.is_empty() {
        ensure!(runs::shown("the examples", cargo_test(&["--doc"]))?.0, "examples failed twice");
    }
    if !tests.is_empty() {
        let alone = ["--tests", "--", "--test-threads=1", "--exact"];
        let (has_succeeded, second) =
            runs::shown("the failed tests", cargo_test(&[&alone[..], &tests].concat()))?;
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
