//! Connectors and tasks that have failed, that are retrying, that no worker runs, or that report what they leave out.

use terminal::output::words;

use super::{Finding, State, buses};
use crate::first_few::named;
use crate::workers::Worker;
use crate::workers::connector::Connector;
use crate::workers::status::UNASSIGNED;

const CHECK: &str = "connectors";

/// Checks the connectors and the buses of one Connect cluster.
pub(super) async fn check(worker: &Worker) -> Vec<Finding> {
    match worker.connectors().await {
        Ok(connectors) => [vec![judge(worker.url(), &connectors)], buses::check(worker).await].concat(),
        Err(failure) => vec![Finding::unasked(CHECK, "the connectors", &failure)],
    }
}

fn judge(url: &str, connectors: &[Connector]) -> Finding {
    let (mut failed, mut stalled, mut unassigned, mut noticed) =
        (Vec::new(), Vec::new(), Vec::new(), Vec::new());
    for Connector { name, status, .. } in connectors {
        let name = name.escape_debug();
        failed.extend(status.failed().next().map(|part| format!("{name}: {}", part.failure_in_words())));
        stalled.extend(status.stalled().next().map(|part| format!("{name}: {}", part.failure_in_words())));
        let waiting = status.parts().find(|part| part.state == UNASSIGNED);
        unassigned.extend(waiting.map(|part| format!("{name}: no worker runs {}", part.name())));
        noticed.extend(status.notices().first().map(|notice| format!("{name}: {notice}")));
    }
    let finding = |state, count: usize, what| {
        Finding::new(CHECK, state, format!("{url} has {} {what}", words::counted(count, "connector")))
    };
    let found = match (failed.len(), unassigned.len()) {
        (0, 0) if !stalled.is_empty() => finding(State::Warning, stalled.len(), "with a recurring error"),
        (0, 0) if !noticed.is_empty() => finding(State::Warning, noticed.len(), "with a notice"),
        (0, 0) => return finding(State::Fine, connectors.len(), "and no failure"),
        (0, count) => finding(State::Warning, count, "without a worker"),
        (count, _) => finding(State::Problem, count, "with a failure"),
    };
    found
        .seen(named(&[failed, stalled, unassigned, noticed].concat()))
        .help(format!("milena why connector NAME --connect {url}"))
}
