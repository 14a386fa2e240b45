//! Adds replicas to the topic when the cluster gets more brokers. The first node of a cluster can give the topic only one.

use std::collections::BTreeMap;

use client::ClientError;
use client::admin::{FencedBrokers, NodeDescription};
use types::NodeId;

use super::checks::Topic;

/// Acts only when the number of brokers has risen, so that it never undoes the move of an operator who empties a broker.
#[derive(Default)]
pub(super) struct Growth {
    /// The number of running brokers at the last complete look.
    brokers: usize,
}

impl Growth {
    /// `current` are the replicas of the topic. After an error, the next call tries again.
    pub(super) async fn look(&mut self, topic: &Topic, current: &[NodeId]) -> Result<(), ClientError> {
        let brokers = topic.admin.describe_cluster(FencedBrokers::Excluded).await?.nodes;
        let (name, wanted) = (&topic.settings.topic, topic.settings.replicas as usize);
        if brokers.len() > self.brokers && current.len() < wanted {
            let grown = extended(current, &brokers, wanted);
            let (replicas, possible) = (current.len(), grown.len());
            if possible == replicas {
                tracing::info!(topic = name, replicas, "the schemas get more replicas when more brokers run");
            } else {
                let moved = topic
                    .admin
                    .alter_reassignments(&BTreeMap::from([(topic.partition.clone(), Some(grown))]))
                    .await;
                match moved.and_then(|outcomes| outcomes.into_values().collect()) {
                    Ok(()) => {
                        tracing::info!(topic = name, replicas = possible, "adding replicas of the schemas")
                    }
                    Err(error) if error.is_retriable() => return Err(error),
                    Err(error) => {
                        tracing::error!(code = "schemas-replicas", topic = name, replicas, possible, %error,
                        "the schemas have too few replicas, and the registry cannot add more")
                    }
                }
            }
        }
        self.brokers = brokers.len();
        Ok(())
    }
}

/// The replicas with further brokers, first those in other racks. Every node of the registry makes the same choice.
fn extended(current: &[NodeId], brokers: &[NodeDescription], wanted: usize) -> Vec<NodeId> {
    let mut replicas = current.to_vec();
    while replicas.len() < wanted {
        let (used, free): (Vec<_>, Vec<_>) = brokers.iter().partition(|broker| replicas.contains(&broker.id));
        let next = free
            .iter()
            .min_by_key(|broker| (used.iter().filter(|it| it.rack == broker.rack).count(), broker.id));
        let Some(next) = next else { break };
        replicas.push(next.id);
    }
    replicas
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn new_replicas_go_to_other_racks_and_the_old_ones_stay() {
        let brokers = [(1, "a"), (2, "a"), (3, "b"), (4, "b"), (5, "c")].map(|(id, rack)| NodeDescription {
            id: NodeId(id),
            host: String::new(),
            port: 0,
            rack: Some(rack.to_owned()),
            is_fenced: false,
        });
        assert_eq!(extended(&[NodeId(2)], &brokers, 3), [2, 3, 5].map(NodeId));
        assert_eq!(extended(&[NodeId(9)], &brokers[..1], 3), [9, 1].map(NodeId));
    }
}
