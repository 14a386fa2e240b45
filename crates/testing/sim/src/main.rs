//! Runs seeds of the simulation: `cargo xtask sim [SEED] [--seeds N] [--long | --cluster | --quorum | --growth | --tiered | --groups | --diskless | --backup | --links]`.

use std::process::ExitCode;

use clap::Parser;
use sim::{Counts, Measurement, Scenario, Size};

/// Runs a whole node on simulated disk, clock and network.
#[derive(Parser)]
#[command(name = "cargo xtask sim")]
struct Options {
    /// The first seed, or the only one.
    #[arg(default_value_t = 0)]
    seed: u64,
    /// How many seeds to run, from the first on.
    #[arg(long, default_value_t = 1)]
    seeds: u64,
    /// Runs of a few thousand requests instead of a few hundred.
    #[arg(long)]
    long: bool,
    /// Runs three nodes with a network between them instead of one.
    #[arg(long, conflicts_with = "long")]
    cluster: bool,
    /// Runs three brokers with three controllers, and with more kinds of faults.
    #[arg(long, conflicts_with_all = ["long", "cluster"])]
    quorum: bool,
    /// Runs three nodes that become twelve, and three again.
    #[arg(long, conflicts_with_all = ["long", "cluster", "quorum"])]
    growth: bool,
    /// Runs a cluster with tiered storage, whose store fails.
    #[arg(long, conflicts_with_all = ["long", "cluster", "quorum", "growth"])]
    tiered: bool,
    /// Runs a cluster with a share group and a streams group.
    #[arg(long, conflicts_with_all = ["long", "cluster", "quorum", "growth", "tiered"])]
    groups: bool,
    /// Runs a cluster in three zones, whose topics switch between diskless, tiered and local.
    #[arg(long, conflicts_with_all = ["long", "cluster", "quorum", "growth", "tiered", "groups", "scenario"])]
    diskless: bool,
    /// Runs backups, accidents of operators, and restores.
    #[arg(long, conflicts_with_all = ["long", "cluster", "quorum", "growth", "tiered", "groups", "diskless", "scenario"])]
    backup: bool,
    /// Runs two clusters with a link between them.
    #[arg(long, conflicts_with_all = ["long", "cluster", "quorum", "growth", "tiered", "groups", "diskless", "backup", "scenario"])]
    links: bool,
    /// Measures diskless topics in simulated time, without random faults.
    #[arg(long, requires = "diskless")]
    measure: Option<Measurement>,
    /// A scenario of a known failure, such as `last-replica-standing`.
    #[arg(long, value_parser = Scenario::by_name, conflicts_with_all = ["long", "cluster", "quorum", "growth", "tiered", "groups"])]
    scenario: Option<Scenario>,
    /// Continues after a failure, and shows no traces.
    #[arg(long)]
    keep_going: bool,
    /// Shows the trace even without a failure.
    #[arg(long)]
    trace: bool,
    /// Shows the log output of the node.
    #[arg(long)]
    log: bool,
}

fn main() -> ExitCode {
    let options = Options::parse();
    if options.log {
        tracing_subscriber::fmt()
            .with_max_level(tracing_subscriber::filter::LevelFilter::DEBUG)
            .without_time()
            .init();
    }
    let size = if options.long { Size::Long } else { Size::Short };
    let (mut counts, mut failures) = (Counts::default(), 0);
    for seed in options.seed..options.seed.saturating_add(options.seeds) {
        let run = match options.scenario {
            Some(scenario) => sim::run_scenario(scenario, seed),
            None if options.cluster => sim::run_cluster(seed),
            None if options.quorum => sim::run_quorum(seed),
            None if options.growth => sim::run_growth(seed),
            None if options.tiered => sim::run_tiered(seed),
            None if options.groups => sim::run_groups(seed),
            None if options.links => sim::run_links(seed),
            None if options.backup => sim::run_backup(seed),
            None if options.diskless => match options.measure {
                Some(what) => sim::measure(what, seed, |figure| println!("seed {seed}: {figure}")),
                None => sim::run_diskless(seed),
            },
            None => sim::run(seed, size),
        };
        match run {
            Ok(report) => {
                counts.add(&report.counts);
                if options.trace {
                    report.trace.iter().for_each(|line| println!("{line}"));
                }
                if options.seeds == 1 {
                    println!("seed {seed}: trace {:016x}", report.trace_digest);
                }
            }
            Err(failure) if options.keep_going => {
                failures += 1;
                println!("seed {seed} broke {}", failure.violation);
            }
            Err(failure) => {
                println!("{failure}");
                return ExitCode::FAILURE;
            }
        }
    }
    println!("{} seeds, {failures} failures: {counts:?}", options.seeds);
    if failures == 0 { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}
