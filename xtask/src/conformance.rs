//! `cargo xtask conformance`, `bench` and `oracle`: start the Python programs in `conformance/`.
//!
//! They are deliberately not in Rust: a broker must be tested with independent clients, and a script that starts other
//! programs is more readable in Python.

use clap::{Args, ValueEnum};

use crate::command::{cargo, run as run_command};
use crate::dist;
use crate::program::Program;

/// Which broker the suites run against.
#[derive(Clone, Copy, ValueEnum)]
enum Target {
    /// This project's release binary, built first.
    Milena,
    /// Apache Kafka itself: tests the suites, not the broker.
    Oracle,
}

impl Target {
    /// Its name in the Python programs.
    fn name(self) -> &'static str {
        match self {
            Self::Milena => "milena",
            Self::Oracle => "oracle",
        }
    }
}

/// What to run, and against which broker.
#[derive(Args)]
pub struct Options {
    /// The broker under test.
    #[arg(long, value_enum, default_value = "milena")]
    target: Target,
    /// Input sizes of a few seconds instead of the full ones.
    #[arg(long)]
    quick: bool,
    /// What CI runs: cases that cannot fail by chance.
    #[arg(long)]
    ci: bool,
    /// Suites from every area, with small inputs.
    #[arg(long)]
    selection: bool,
    /// Test the released files: `cargo xtask dist` first, and its static programs in all suites (the suite dist needs
    /// it).
    #[arg(long)]
    shipped: bool,
    /// Suites that run at the same time. A case that fails runs again alone.
    #[arg(long, default_value_t = 1, value_name = "N")]
    jobs: u8,
    /// Leave out the suites that have passed with the same programs.
    #[arg(long)]
    resume: bool,
    /// Suites to run, by their names in docs/conformance.md (default: all).
    suites: Vec<String>,
}

/// What to measure.
#[derive(Args)]
pub struct BenchOptions {
    /// Megabytes to produce and to consume in each round.
    #[arg(long, default_value_t = 1000)]
    megabytes: u32,
    /// The amount for the measurements of Connect: the rows of the snapshot.
    #[arg(long, default_value_t = 10_000_000)]
    rows: u32,
    /// The broker to measure alone (default: both, and their ratios).
    #[arg(long, value_enum)]
    only: Option<Target>,
    /// Measure the static programs of `cargo xtask dist`.
    #[arg(long)]
    shipped: bool,
    /// Measures only these, such as cpu, lz4, tls, or one figure of them: produce-tls. `conformance/bench.py --help` explains all.
    measurements: Vec<String>,
}

/// Arguments of `conformance/oracle.py`.
#[derive(Args)]
pub struct OracleOptions {
    /// See `python3 conformance/oracle.py --help`.
    #[arg(trailing_var_arg = true, allow_hyphen_values = true)]
    arguments: Vec<String>,
}

/// Runs the suites; the release binary is built first if it is the broker under test.
///
/// # Errors
/// When the build or a suite fails.
pub fn run(options: &Options) -> anyhow::Result<()> {
    let target = options.target.name();
    let is_built = options.shipped || matches!(options.target, Target::Milena);
    let environment = if is_built { build(options.shipped)? } else { Vec::new() };
    let flags = [
        ("--quick", options.quick),
        ("--ci", options.ci),
        ("--selection", options.selection),
        ("--resume", options.resume),
    ];
    let flags = flags.into_iter().filter_map(|(flag, is_set)| is_set.then_some(flag));
    let jobs = options.jobs.to_string();
    let fixed = ["conformance/run.py", "--target", target, "--jobs", &jobs].into_iter().chain(flags);
    let program = environment.iter().map(String::as_str).chain(["python3"]);
    run_command("env", program.chain(fixed).chain(options.suites.iter().map(String::as_str)))
}

/// Compares the performance of the release binary, which is built first, with Apache Kafka's; or that of the program that
/// `MILENA_BINARY` names.
///
/// # Errors
/// When the build or a measurement fails.
pub fn bench(options: &BenchOptions) -> anyhow::Result<()> {
    let environment = match std::env::var_os("MILENA_BINARY") {
        Some(_) if !options.shipped => Vec::new(),
        _ => build(options.shipped)?,
    };
    let (megabytes, rows) = (options.megabytes.to_string(), options.rows.to_string());
    let fixed = environment.iter().map(String::as_str).chain([
        "python3",
        "conformance/bench.py",
        "--megabytes",
        &megabytes,
        "--rows",
        &rows,
    ]);
    let only = options.only.into_iter().flat_map(|target| ["--only", target.name()]);
    run_command("env", fixed.chain(only).chain(options.measurements.iter().map(String::as_str)))
}

/// Runs Apache Kafka or one of its tools.
///
/// # Errors
/// If it exits with a code other than 0.
pub fn oracle(options: &OracleOptions) -> anyhow::Result<()> {
    let arguments = options.arguments.iter().map(String::as_str);
    run_command("python3", ["conformance/oracle.py"].into_iter().chain(arguments))
}

/// Builds the static programs or the release binary. Returns the variables that select them, if the Python programs need any.
fn build(is_shipped: bool) -> anyhow::Result<Vec<String>> {
    if is_shipped {
        let directory = dist::run(&dist::Options::default())?;
        let [milena, worker] = Program::ALL.map(|program| directory.join(program.name()));
        return Ok(vec![
            format!("MILENA_BINARY={}", milena.display()),
            format!("MILENA_CONNECT_BINARY={}", worker.display()),
        ]);
    }
    cargo(["build", "--release", "--package", "milena"]).map(|()| Vec::new())
}
