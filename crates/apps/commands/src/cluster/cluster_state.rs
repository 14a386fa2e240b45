//! The nodes of a cluster with everything that decides whether one of them can stop.

use std::collections::{BTreeMap, BTreeSet};

use client::ClientError;
use client::admin::{Admin, ClusterDescription, FencedBrokers, NodeDescription, QuorumDescription};
use operations::connect::with_short_timeouts;
use operations::reached::{self, Reached};
use operations::replicas::{self, TopicReplicas};
use types::NodeId;

use super::stop_effects::{self, EffectKind, StopEffect};

/// A cluster at one moment.
#[derive(Debug)]
pub(crate) struct ClusterState {
    pub(super) cluster: ClusterDescription,
    /// What answers at the addresses of the brokers.
    pub(super) reached: BTreeMap<NodeId, Reached>,
    pub(super) topics: Vec<TopicReplicas>,
    /// Why there is none, if no controller answers.
    pub(crate) quorum: Result<QuorumDescription, ClientError>,
}

/// A node, and where it is reached.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct NodeAddress {
    pub(crate) host: String,
    pub(super) port: u16,
}

impl std::fmt::Display for NodeAddress {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}", config::HostPort { host: self.host.clone(), port: self.port })
    }
}

impl ClusterState {
    /// Asks the cluster.
    ///
    /// # Errors
    /// If no broker answers, or the principal may not see the cluster.
    pub(crate) async fn ask(admin: &Admin) -> Result<Self, ClientError> {
        let cluster = admin.describe_cluster(FencedBrokers::Included).await?;
        let reached = reached::brokers(admin, &cluster).await;
        let topics = replicas::of_cluster(admin).await?;
        let quorum = match with_short_timeouts(admin).describe_quorum().await {
            Err(error) if !error.is_retriable() => return Err(error),
            quorum => quorum,
        };
        Ok(Self { cluster, reached, topics, quorum })
    }

    /// The brokers that run.
    pub(crate) fn in_service(&self) -> BTreeSet<NodeId> {
        let nodes = self.cluster.nodes.iter().filter(|node| !node.is_fenced).map(|node| node.id);
        nodes.filter(|node| self.reached.get(node) == Some(&Reached::Answers)).collect()
    }

    /// The brokers that answer requests.
    pub(super) fn answering(&self) -> Vec<NodeDescription> {
        let in_service = self.in_service();
        self.cluster.nodes.iter().filter(|node| in_service.contains(&node.id)).cloned().collect()
    }

    /// What the stop of a node would do now.
    pub(crate) fn effects_of_stop(&self, node: NodeId) -> Vec<StopEffect> {
        let in_service = self.in_service();
        let mut effects = stop_effects::on_partitions(node, &in_service, &self.topics);
        match &self.quorum {
            Ok(quorum) => {
                let brokers = self.cluster.nodes.iter().map(|broker| broker.id);
                let stopped = brokers.filter(|id| !in_service.contains(id)).collect();
                effects.extend(stop_effects::on_quorum(node, quorum, &stopped));
            }
            Err(error) => effects.push(StopEffect {
                subject: "metadata".to_owned(),
                kind: EffectKind::NoController,
                reason: format!("no controller could move its leaderships: {error}"),
                may_pass: true,
            }),
        }
        effects.sort_by(|one, other| one.kind.cmp(&other.kind).then_with(|| one.subject.cmp(&other.subject)));
        effects
    }

    /// Whether a node is completely back: it runs, and each of its replicas is in sync.
    pub(super) fn is_back(&self, node: NodeId) -> bool {
        let is_broker = self.cluster.nodes.iter().any(|broker| broker.id == node);
        let mut partitions = self.topics.iter().flat_map(|topic| &topic.topic.partitions);
        let is_in_sync = partitions.all(|partition| {
            !partition.replicas.contains(&node) || partition.in_sync_replicas.contains(&node)
        });
        let is_voting = self.quorum.as_ref().is_ok_and(|quorum| {
            let voter = quorum.voters.iter().find(|voter| voter.node == node);
            voter.is_none_or(|voter| stop_effects::is_voting(voter, quorum))
        });
        (!is_broker || self.in_service().contains(&node)) && is_in_sync && is_voting
    }

    /// When the leader of the quorum last heard of a voter, by its own clock, in milliseconds; `None` without a leader.
    pub(super) fn newest_fetch_ms(&self) -> Option<i64> {
        let voters = &self.quorum.as_ref().ok()?.voters;
        Some(voters.iter().filter_map(|voter| voter.last_fetch_ms).max().unwrap_or(i64::MIN))
    }

    /// Whether a node, if it votes, has had the whole metadata log after this time of the leader's clock.
    pub(super) fn has_copied_since(&self, node: NodeId, since_ms: i64) -> bool {
        let Ok(quorum) = &self.quorum else { return false };
        let voter = quorum.voters.iter().find(|voter| voter.node == node);
        voter.is_none_or(|it| node == quorum.leader || it.last_caught_up_ms.is_some_and(|at| at > since_ms))
    }

    /// Every broker, and every controller that is none, with its address. The active controller comes last, so that a rolling
    /// restart needs only one election.
    pub(crate) async fn in_restart_order(
        &self,
        admin: &Admin,
    ) -> Result<Vec<(NodeId, NodeAddress)>, ClientError> {
        let address = |host: &str, port| NodeAddress { host: host.to_owned(), port };
        let controllers = admin.describe_controllers().await?;
        let controllers = controllers.iter().filter_map(|controller| {
            let listener = controller.listeners.first()?;
            Some((controller.id, address(&listener.host, listener.port)))
        });
        let mut nodes: BTreeMap<NodeId, NodeAddress> = controllers.collect();
        nodes.extend(self.cluster.nodes.iter().map(|broker| {
            (broker.id, address(&broker.host, u16::try_from(broker.port).unwrap_or_default()))
        }));
        let leader = self.quorum.as_ref().ok().map(|quorum| quorum.leader);
        let mut nodes: Vec<_> = nodes.into_iter().collect();
        nodes.sort_by_key(|(node, _)| (Some(*node) == leader, *node));
        Ok(nodes)
    }
}
