//! The entry point of all development tasks: `cargo xtask --help`.

mod build_times;
mod check;
mod command;
mod conformance;
mod dist;
mod fix;
mod golden;
mod instructions;
mod licenses;
#[cfg(test)]
mod links;
mod package;
mod program;
mod sim;
mod test;

use clap::{Parser, Subcommand};

/// Development tasks of Milena.
#[derive(Parser)]
#[command(name = "cargo xtask")]
struct Options {
    #[command(subcommand)]
    task: Task,
}

#[derive(Subcommand)]
enum Task {
    /// Checks format, dependency rules, lints and tests, as CI does; changes no files.
    Check,
    /// Runs all tests that need only Rust; a failed test with real sockets or processes runs again.
    Test(test::Options),
    /// Builds `--release` in an empty directory, and reports the seconds of each crate.
    BuildTimes,
    /// Formats the code and applies the fixes of clippy.
    Fix,
    /// Runs other clients and tools against a node (needs Java, Maven, Python 3 and kcat).
    Conformance(conformance::Options),
    /// Compares the performance of Milena and Apache Kafka.
    Bench(conformance::BenchOptions),
    /// Runs Apache Kafka: `start DIR`, `adopt DIR DATA`, or `run CLASS ARGS...` for one of its tools.
    Oracle(conformance::OracleOptions),
    /// Counts the instructions of single requests (needs valgrind).
    Instructions(instructions::Options),
    /// Runs the simulated node with a seed: `SEED`, or `--seeds N`; `--long` for long runs, `--log` to show its log.
    Sim(sim::Options),
    /// Builds the static programs, their archive, the Debian package and the OCI images (needs musl-gcc and mold).
    Dist(dist::Options),
    /// Builds the packages for test suites in Python, JavaScript, Java and Go from a binary.
    TestPackages(dist::test_packages::Options),
    /// Writes the licences of all libraries in the two programs to `packaging/licenses*.txt`.
    Licenses,
    /// Writes a copy of the libraries and their inner crates that can be published; uploads nothing.
    Package(package::Options),
    /// Creates the golden bytes again with Apache Kafka's own classes.
    Golden(golden::Options),
}

fn main() -> anyhow::Result<()> {
    match Options::parse().task {
        Task::Check => check::run(),
        Task::Test(options) => test::run(&options),
        Task::BuildTimes => build_times::run(),
        Task::Fix => fix::run(),
        Task::Conformance(options) => conformance::run(&options),
        Task::Bench(options) => conformance::bench(&options),
        Task::Oracle(options) => conformance::oracle(&options),
        Task::Instructions(options) => instructions::run(&options),
        Task::Sim(options) => sim::run(&options),
        Task::Dist(options) => dist::run(&options).map(drop),
        Task::TestPackages(options) => dist::test_packages::build(&options),
        Task::Licenses => licenses::run(),
        Task::Package(options) => package::run(&options),
        Task::Golden(options) => golden::run(&options),
    }
}
