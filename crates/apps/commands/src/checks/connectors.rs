//! Connectors and tasks that have failed, or that no worker runs.

use terminal::failure::Failure;
use terminal::output::words;

use super::{Finding, State, named};
use crate::arguments::ClusterArguments;
use crate::workers::WorkerArguments;
use crate::workers::connector::Connector;
use crate::workers::status::UNASSIGNED;

const CHECK: &str = "connectors";

/// Checks the Connect clusters that the command line, the shell or the context names.
///
/// # Errors
/// If their addresses or settings cannot be used.
#[io::boxed]
pub async fn check_connectors(
    workers: &WorkerArguments,
    cluster: &ClusterArguments,
) -> Result<Vec<Finding>, Failure> {
    let mut findings = Vec::new();
    if workers.named(cluster)?.is_empty() {
        return Ok(findings);
    }
    for worker in workers.find(cluster)? {
        findings.push(match worker.connectors().await {
            Ok(connectors) => judge(worker.url(), &connectors),
            Err(failure) => {
                let state = if failure.is_denied() { State::Warning } else { State::Problem };
                Finding::new(CHECK, state, "the connectors could not be checked")
                    .seen([failure.each()[0].1.to_owned()])
            }
        });
    }
    Ok(findings)
}

fn judge(url: &str, connectors: &[Connector]) -> Finding {
    let (mut failed, mut unassigned) = (Vec::new(), Vec::new());
    for Connector { name, status, .. } in connectors {
        let name = name.escape_debug();
        failed.extend(status.failed().next().map(|part| format!("{name}: {}", part.failure_in_words())));
        let waiting = status.parts().find(|part| part.state == UNASSIGNED);
        unassigned.extend(waiting.map(|part| format!("{name}: no worker runs {}", part.name())));
    }
    let finding = |state, count: usize, what| {
        Finding::new(CHECK, state, format!("{url} has {} {what}", words::counted(count, "connector")))
    };
    let found = match (failed.len(), unassigned.len()) {
        (0, 0) => return finding(State::Fine, connectors.len(), "and no failure"),
        (0, count) => finding(State::Warning, count, "without a worker"),
        (count, _) => finding(State::Problem, count, "with a failure"),
    };
    found
        .seen(named(&[failed, unassigned].concat()))
        .help(format!("milena why connector NAME --connect {url}"))
}
