//! A check of this machine: the limit on open files.

use operations::checks::{Finding, State};
use rustix::process::{Resource, getrlimit};

use super::checked_node::LimitSource;

/// A node uses two of three descriptors for partitions, and one of four for clients.
const DESCRIPTORS_WANTED: u64 = 10_000;

/// With fewer, a node does not start.
const DESCRIPTORS_NEEDED: u64 = 256;

/// Checks the limit of a node that runs, or would be started here.
pub(super) fn check(source: LimitSource) -> Finding {
    let of_process = match source {
        LimitSource::Process(pid) => std::fs::read_to_string(format!("/proc/{pid}/limits")).ok(),
        LimitSource::Shell => None,
        LimitSource::Service => {
            return Finding::new(
                "descriptors",
                State::Skipped,
                "the service sets its own limit on open files",
            );
        }
    };
    match of_process.as_deref().and_then(hard_limit) {
        Some(limit) => descriptors(limit),
        None => descriptors(getrlimit(Resource::Nofile).maximum),
    }
}

/// The hard limit on open files in `/proc/PID/limits`, to which a node raises its soft one; `Some(None)` if there is none.
fn hard_limit(limits: &str) -> Option<Option<u64>> {
    let line = limits.lines().find_map(|line| line.strip_prefix("Max open files"))?;
    match line.split_whitespace().nth(1)? {
        "unlimited" => Some(None),
        number => number.parse().ok().map(Some),
    }
}

fn descriptors(limit: Option<u64>) -> Finding {
    let Some(limit) = limit else {
        return Finding::new("descriptors", State::Fine, "there is no limit on open files");
    };
    let state = match limit {
        ..DESCRIPTORS_NEEDED => State::Problem,
        DESCRIPTORS_NEEDED..DESCRIPTORS_WANTED => State::Warning,
        _ => State::Fine,
    };
    let finding = Finding::new("descriptors", state, format!("the limit on open files is {limit}"));
    match state {
        State::Fine => finding,
        _ => finding
            .seen([format!("a node needs {DESCRIPTORS_NEEDED}, and three for every two partitions")])
            .help(
                "ulimit -Hn 100000 as root, or LimitNOFILE=100000 in the systemd unit; then restart the node",
            ),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn few_descriptors_are_reported_before_they_run_out() {
        for (limit, state) in [
            (None, State::Fine),
            (Some(100_000), State::Fine),
            (Some(1024), State::Warning),
            (Some(100), State::Problem),
        ] {
            let finding = descriptors(limit);
            assert_eq!(finding.state, state, "{finding:?}");
            assert_eq!(finding.help.is_some(), state > State::Fine, "{finding:?}");
        }
    }

    #[test]
    fn the_limit_of_a_running_node_is_read_from_the_system() {
        let limits =
            |hard| format!("Limit  Soft Limit  Hard Limit  Units\nMax open files   1024   {hard}   files\n");
        assert_eq!(hard_limit(&limits("1048576")), Some(Some(1_048_576)));
        assert_eq!(hard_limit(&limits("unlimited")), Some(None));
        assert_eq!(hard_limit("Max processes 1 2"), None);
        let own = LimitSource::Process(std::process::id());
        assert_eq!(check(own), check(LimitSource::Shell));
        assert_eq!(check(LimitSource::Service).state, State::Skipped);
    }
}
