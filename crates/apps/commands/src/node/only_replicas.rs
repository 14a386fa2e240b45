//! What `milena node unregister` says and asks before it removes a broker that alone holds the records of some partitions.

use std::io::{self, BufRead, IsTerminal, Read, Write};

use client::admin::Admin;
use terminal::failure::Failure;
use terminal::output::words;
use types::{NodeId, TopicPartition};

use crate::caller::Caller;
use crate::holders;
use crate::moves::some_of;

/// The most that is read of a typed answer.
const ANSWER_BYTES_MAX: u64 = 4_096;

/// A sentence about the partitions that no other node is known to hold completely; `None` if there are none.
pub(super) async fn of(admin: &Admin, node: NodeId) -> Option<String> {
    let holdings = match holders::of_cluster(admin).await {
        Ok(holdings) => holdings,
        Err(error) => {
            return Some(format!("node {node} may have the only replica of some partitions: {error}"));
        }
    };
    let only_there = holdings.iter().filter(|(_, held)| held.depends_on(node));
    let only_there: Vec<TopicPartition> = only_there.map(|(name, _)| name.clone()).collect();
    if only_there.is_empty() {
        return None;
    }
    let size = holders::size_in_words(admin, &holdings, &only_there).await;
    let count = words::counted(only_there.len(), "partition");
    Some(format!("node {node} has the only complete replica of {count} ({}): {size}", some_of(only_there)))
}

/// Asks a person at a terminal whether to unregister the node. Scripts are not asked.
///
/// # Errors
/// `yes`, unless the answer is `y` or `yes`.
pub(super) fn confirm(caller: &Caller<'_>, node: NodeId) -> Result<(), Failure> {
    if !(matches!(caller, Caller::Shell) && io::stdin().is_terminal() && io::stderr().is_terminal()) {
        return Ok(());
    }
    let mut answer = String::new();
    let asked = write!(io::stderr(), "Unregister node {node} anyway? [y/N] ")
        .and_then(|()| io::stdin().lock().take(ANSWER_BYTES_MAX).read_line(&mut answer));
    if asked.is_ok() && ["y", "yes"].iter().any(|word| answer.trim().eq_ignore_ascii_case(word)) {
        return Ok(());
    }
    Err(Failure::usage(
        "yes",
        format!("node {node} stays registered; --yes unregisters it without the question"),
    ))
}
