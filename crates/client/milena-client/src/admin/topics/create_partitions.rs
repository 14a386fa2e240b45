//! CreatePartitions.

use std::collections::BTreeMap;

use protocol::messages::create_partitions_request::{
    CreatePartitionsAssignment, CreatePartitionsRequest, CreatePartitionsTopic,
};
use types::NodeId;

use crate::admin::ask::Target;
use crate::admin::{Admin, Effect, Outcomes, outcome};
use crate::error::ClientError;

/// More partitions for a topic.
///
/// Example: [`Admin::add_partitions`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NewPartitions {
    /// The number of partitions afterwards.
    pub total: i32,
    /// The replicas of each new partition, the preferred leader first; `None`: the controller chooses them.
    pub assignments: Option<Vec<Vec<NodeId>>>,
}

impl Admin {
    /// Increases the number of partitions of each topic to the given total.
    ///
    /// # Errors
    /// If no broker answers. For a topic: INVALID_PARTITIONS if it has this number already or more,
    /// UNKNOWN_TOPIC_OR_PARTITION, and others.
    #[io::boxed]
    pub async fn create_partitions(
        &self,
        counts: &BTreeMap<String, i32>,
        effect: Effect,
    ) -> Result<Outcomes<String, ()>, ClientError> {
        let anywhere = |count: &i32| NewPartitions { total: *count, assignments: None };
        let topics = counts.iter().map(|(name, count)| (name.clone(), anywhere(count)));
        self.add_partitions(&topics.collect(), effect).await
    }

    /// Same as [`Admin::create_partitions`], but the replicas of the new partitions can be chosen.
    ///
    /// ```
    /// use milena_client::NodeId;
    /// use milena_client::admin::{Admin, Effect, NewPartitions};
    ///
    /// #[tokio::main]
    /// async fn main() -> Result<(), Box<dyn std::error::Error>> {
    ///     let servers = "localhost:9092";
    ///     # let node = embedded::Milena::builder().start()?;
    ///     # let servers = node.bootstrap();
    ///     # node.client("setup").topic("orders", milena_client::AutoCreate::Allowed).await?;
    ///     let admin = Admin::builder(servers).build()?;
    ///     let more = NewPartitions { total: 2, assignments: Some(vec![vec![NodeId(1)]]) };
    ///     for (_, added) in admin.add_partitions(&[("orders".to_owned(), more)].into(), Effect::Apply).await? {
    ///         added?;
    ///     }
    ///     Ok(())
    /// }
    /// ```
    ///
    /// # Errors
    /// As there; and INVALID_REPLICA_ASSIGNMENT.
    #[io::boxed]
    pub async fn add_partitions(
        &self,
        topics: &BTreeMap<String, NewPartitions>,
        effect: Effect,
    ) -> Result<Outcomes<String, ()>, ClientError> {
        let assignment = |replicas: &Vec<NodeId>| CreatePartitionsAssignment {
            broker_ids: replicas.iter().map(|node| node.0).collect(),
            ..CreatePartitionsAssignment::default()
        };
        let topics = topics.iter().map(|(name, new)| CreatePartitionsTopic {
            name: name.clone(),
            count: new.total,
            assignments: new.assignments.as_ref().map(|all| all.iter().map(assignment).collect()),
            ..CreatePartitionsTopic::default()
        });
        let request = CreatePartitionsRequest {
            topics: topics.collect(),
            timeout_ms: self.timeout_ms(),
            validate_only: effect.is_validate_only(),
            ..CreatePartitionsRequest::default()
        };
        let answer = self
            .ask(Target::Any, &request, |answer| answer.results.first().map_or(0, |it| it.error_code))
            .await?;
        let outcomes = answer.results.into_iter().map(|topic| {
            let grown = outcome(&topic.name, topic.error_code, topic.error_message, "ALTER");
            (topic.name, grown)
        });
        Ok(outcomes.collect())
    }
}
