//! A node's turn in a rolling restart: when the node may stop, and when it is back.

use std::time::Duration;

use client::admin::Admin;
use terminal::failure::Failure;
use terminal::log_output;
use tokio::time::{Instant, sleep, timeout_at};
use types::NodeId;

use super::can_restart::{refusal, summary};
use super::cluster_state::ClusterState;

/// How often the cluster is asked while the command waits.
const INTERVAL: Duration = Duration::from_millis(500);

pub(crate) struct Turn<'a> {
    /// A client with short timeouts.
    pub(crate) admin: &'a Admin,
    /// How long each wait may take.
    pub(crate) patience: Duration,
    /// Whether outages that waiting cannot avoid are accepted.
    pub(crate) accept_outage: bool,
}

impl Turn<'_> {
    /// Waits until the node can stop without an effect on clients.
    pub(crate) async fn await_moment(&self, node: NodeId) -> Result<(), Failure> {
        let deadline = Instant::now() + self.patience;
        let mut told = String::new();
        loop {
            let refused = match ClusterState::ask(self.admin).await {
                Ok(state) => {
                    let mut effects = state.effects_of_stop(node);
                    effects.retain(|effect| effect.may_pass || !self.accept_outage);
                    if effects.is_empty() {
                        return Ok(());
                    }
                    if effects.iter().any(|effect| !effect.may_pass) {
                        return Err(refusal(node, &effects));
                    }
                    let summary = summary(&effects);
                    if summary != told {
                        log_output::print(format_args!("node {node}: waiting, because {summary}"));
                        told = summary;
                    }
                    refusal(node, &effects)
                }
                // While a node restarts, requests to it fail.
                Err(error) if error.is_retriable() => error.into(),
                Err(error) => return Err(error.into()),
            };
            if timeout_at(deadline, sleep(INTERVAL)).await.is_err() {
                return Err(refused);
            }
        }
    }

    /// Waits until a node whose old process has ended is in service, with its replicas and its vote.
    pub(crate) async fn await_return(&self, node: NodeId) -> Result<(), Failure> {
        let deadline = Instant::now() + self.patience;
        // What the quorum has heard of the old process says nothing about the new one.
        let mut ended_ms = None;
        loop {
            if let Ok(state) = ClusterState::ask(self.admin).await {
                if ended_ms
                    .is_some_and(|ended_ms| state.is_back(node) && state.has_copied_since(node, ended_ms))
                {
                    log_output::print(format_args!("node {node}: in service, all replicas in sync"));
                    return Ok(());
                }
                ended_ms = ended_ms.or_else(|| state.newest_fetch_ms());
            }
            timeout_at(deadline, sleep(INTERVAL)).await.map_err(|_| self.late(node, "was not back"))?;
        }
    }

    pub(super) fn late(&self, node: NodeId, what: &str) -> Failure {
        let after = self.patience.as_secs();
        let message = format!(
            "node {node} {what} within {after} s after its command; milena cluster status shows its state"
        );
        Failure::runtime("not-restarted", message)
    }
}
