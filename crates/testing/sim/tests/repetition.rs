//! A seed repeats its run in another process, which has other addresses and other keys for its hash maps.

use std::process::Command;

use sim::{Failure, Report, Size};

/// Runs a seed here, and in the program with the options of its mode.
pub fn twice(seed: u64, run: fn(u64) -> Result<Report, Box<Failure>>, mode: &[&str]) -> Report {
    let report = run(seed).unwrap_or_else(|failure| panic!("{failure}"));
    let mut program = Command::new(env!("CARGO_BIN_EXE_sim"));
    let output = program.args([&seed.to_string(), "--trace"]).args(mode).output().expect("it starts");
    let printed = String::from_utf8_lossy(&output.stdout);
    for (here, there) in report.trace.iter().flat_map(|event| event.split('\n')).zip(printed.lines()) {
        assert_eq!(here, there, "seed {seed} of {mode:?}");
    }
    assert!(printed.contains(&format!("trace {:016x}", report.trace_digest)), "seed {seed} of {mode:?}");
    report
}

#[test]
fn seeds_of_a_node_repeat() {
    for seed in [1, 7, 42, 99] {
        twice(seed, |seed| sim::run(seed, Size::Short), &[]);
    }
}

/// The long runs of `--growth` and `--groups` are repeated in their own tests.
#[test]
fn seeds_of_clusters_repeat() {
    twice(3, sim::run_cluster, &["--cluster"]);
    twice(8, sim::run_quorum, &["--quorum"]);
    twice(4, sim::run_tiered, &["--tiered"]);
    twice(1, sim::run_diskless, &["--diskless"]);
    twice(13, sim::run_backup, &["--backup"]);
}
