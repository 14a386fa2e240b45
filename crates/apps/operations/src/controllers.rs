//! The controllers of a cluster: which of them the leader of the quorum has heard of, and without a leader, which of them answer.

use std::collections::BTreeMap;
use std::time::Duration;

use client::admin::{Admin, NodeDescription, QuorumDescription, QuorumReplica};
use types::NodeId;
use waits::FactValue;

use crate::reached::{self, Reached};

/// A replica of the metadata log that runs fetches at least twice a second.
const SILENT_MS: i64 = 3_000;

/// A new leader has heard of every controller that runs after this time.
pub(super) const FIRST_FETCHES: Duration = Duration::from_secs(1);

/// The fact that names the controllers in what a node tells of itself.
const FACT: &str = "controllers";

/// A controller, and what answers at its address.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TriedController {
    /// Its node id.
    pub id: NodeId,
    /// host:port of its first listener.
    pub address: String,
    /// The result of connecting to it.
    pub reached: Reached,
}

impl TriedController {
    /// Whether anything listens at its address.
    pub fn answers(&self) -> bool {
        !matches!(self.reached, Reached::Silent(_))
    }
}

/// Whether the leader of the quorum has heard of a replica lately. Both times are of the leader's clock. Leaders before KIP-836 do
/// not tell them.
pub fn has_fetched_lately(replica: &QuorumReplica, quorum: &QuorumDescription) -> bool {
    let newest = quorum.voters.iter().filter_map(|voter| voter.last_fetch_ms).max();
    let is_recent = |newest| replica.last_fetch_ms.is_some_and(|last| newest - last <= SILENT_MS);
    replica.node == quorum.leader || newest.is_none_or(is_recent)
}

/// Tries to reach each controller from this machine: without a leader of the quorum, nobody else tells which of them are missing.
/// Empty if none of these brokers can name the controllers; only those of Milena can.
pub async fn tried(admin: &Admin, brokers: &[NodeDescription]) -> Vec<TriedController> {
    let mut known = BTreeMap::new();
    for broker in brokers {
        let Ok(report) = admin.why_node(broker.id).await else { continue };
        let facts = report.facts.into_iter().filter(|fact| fact.name == FACT);
        known = facts.flat_map(|fact| named(&fact.value)).collect();
        if !known.is_empty() {
            break;
        }
    }
    let reached = reached::controllers(&known).await;
    let tried = reached.into_iter().map(|(id, reached)| {
        let address = known.remove(&id).unwrap_or_default();
        TriedController { id, address, reached }
    });
    tried.collect()
}

/// Ids and addresses, from texts such as `3 kafka-3:9093`.
fn named(value: &FactValue) -> Vec<(NodeId, String)> {
    let FactValue::List(texts) = value else { return Vec::new() };
    let controller = |text: &String| {
        let (id, address) = text.split_once(' ')?;
        Some((NodeId(id.parse().ok()?), address.to_owned()))
    };
    texts.iter().filter_map(controller).collect()
}

#[cfg(test)]
mod tests {
    use types::{LeaderEpoch, Offset, Uuid};

    use super::*;

    #[test]
    fn a_controller_that_has_not_fetched_lately_is_not_running() {
        let voter = |node, last_fetch_ms| QuorumReplica {
            node: NodeId(node),
            directory_id: Uuid::ZERO,
            log_end: None,
            last_fetch_ms,
            last_caught_up_ms: None,
        };
        let running = |voters: [QuorumReplica; 3]| {
            let quorum = QuorumDescription {
                leader: NodeId(1),
                leader_epoch: LeaderEpoch(3),
                high_watermark: Offset(9),
                voters: voters.to_vec(),
                observers: Vec::new(),
            };
            voters.map(|voter| has_fetched_lately(&voter, &quorum))
        };
        let told = running([voter(1, Some(50_000)), voter(2, Some(49_600)), voter(3, Some(40_000))]);
        assert_eq!(told, [true, true, false]);
        assert_eq!(running([voter(1, Some(50_000)), voter(2, None), voter(3, None)]), [true, false, false]);
        assert_eq!(running([voter(1, None), voter(2, None), voter(3, None)]), [true; 3], "none is told");
    }

    #[test]
    fn controllers_are_named_with_their_addresses() {
        let texts = ["3 kafka-3:9093", "4 [::1]:9093", "nonsense"].map(str::to_owned);
        let expected = [(NodeId(3), "kafka-3:9093".to_owned()), (NodeId(4), "[::1]:9093".to_owned())];
        assert_eq!(named(&FactValue::List(texts.to_vec())), expected);
    }
}
