//! The groups of a former source that a reversal affects.

use std::collections::BTreeMap;
use std::sync::Arc;

use net::client::ApiConnection;
use protocol::link_codes::LinkState;
use protocol::messages::describe_log_dirs_request::DescribeLogDirsRequest;
use protocol::private_messages::link_response::DescribedLink;
use types::{ErrorCode, Offset, TopicPartition};

use crate::Links;
use crate::findings::{note, problem, some_of};
use crate::refusal::Refusal;
use crate::source::{GroupOffsets, SourceGroup, listed_groups, offsets_at};

/// Services that keep a compacted topic in memory without committing offsets, and would go on serving what is cut. Each has the protocol
/// of its group, a part of the name of its topic, and what to do about it.
const SERVICES: [(&str, &str, &str); 3] = [
    (
        "sr",
        "schemas",
        "stop the schema registry of this cluster, or restart its nodes without milena.registry.listener; start it again after the reversal",
    ),
    ("connect", "config", "stop the Connect workers of this cluster; start them again after the reversal"),
    ("amqp", "amqp", "stop the JMS servers of this cluster; start them again after the reversal"),
];

impl Links {
    /// The groups here with offsets beyond the stop points of `plan`, each with its coordinator and those stop points. They would skip the
    /// records that the source has there.
    pub(super) async fn groups_ahead(
        &self,
        plan: &mut DescribedLink,
    ) -> Result<Vec<(Arc<ApiConnection>, SourceGroup, GroupOffsets)>, Refusal> {
        let cut = plan.mirrors.iter().filter(|it| it.state == LinkState::Cutting.code());
        let stops = BTreeMap::from_iter(cut.map(|it| (it.topic.as_str(), &it.partitions)));
        let stop_of = |name: &TopicPartition| {
            Some(Offset(stops.get(&*name.topic)?.get(name.partition.0 as usize)?.copied_end))
        };
        let (image, mut ahead, mut active) = (self.image(), Vec::new(), Vec::new());
        let mut services = Vec::new();
        for node in
            Vec::from_iter(image.cluster.unfenced_brokers().map(|it| it.id).filter(|_| !stops.is_empty()))
        {
            let coordinator = self.peers.connection_to(&image, node).await?;
            // ListGroups leaves out groups without an error. This request needs the same permission as a complete list, and fails.
            let probe = DescribeLogDirsRequest { topics: Some(Vec::new()), ..Default::default() };
            if coordinator.call(&probe).await?.error_code == ErrorCode::ClusterAuthorizationFailed.code() {
                let text =
                    "the groups of this cluster cannot be listed, and some might skip records after the cut";
                plan.findings.push(problem("", text, "the brokers' user needs DESCRIBE on the cluster"));
                break;
            }
            for group in listed_groups(&coordinator).await?.into_iter().map(|it| SourceGroup::new(it, node)) {
                for (_, part, remedy) in
                    SERVICES.iter().filter(|it| it.0 == group.protocol && group.is_active())
                {
                    let is_state = |topic: &&&str| {
                        topic.contains(part)
                            && self.broker.config().topic(&image, topic).cleanup_policy.compact
                    };
                    let text = format!(
                        "the members of {} have it in memory, and would keep what is cut",
                        group.name
                    );
                    services.extend(stops.keys().filter(is_state).map(|topic| problem(topic, &text, remedy)));
                }
                let mut offsets = offsets_at(&coordinator, &group).await?.offsets;
                if group.is_active() && offsets.keys().any(|name| stop_of(name).is_some()) {
                    active.push(group.name.clone());
                }
                offsets.retain(|name, (offset, _)| {
                    stop_of(name).is_some_and(|stop| std::mem::replace(offset, stop) > stop)
                });
                ahead.extend((!offsets.is_empty()).then(|| (coordinator.clone(), group, offsets)));
            }
        }
        plan.findings.extend(services);
        let lowered = some_of(&Vec::from_iter(ahead.iter().map(|(_, group, _)| &group.name)));
        plan.findings.extend(
            (!ahead.is_empty())
                .then(|| note("", format!("groups here go back to the stop points: {lowered}"), "")),
        );
        let text = format!("groups have members here that read these topics: {}", some_of(&active));
        plan.findings.extend(
            (!active.is_empty())
                .then(|| problem("", text, "stop their consumers, and the workers of Connect")),
        );
        Ok(ahead)
    }
}
