//! Creates the internal topics of a topology with the rights and quotas of a member. No heartbeat waits for it.

use std::collections::BTreeMap;
use std::sync::Arc;

use broker::TopicCreation;
use broker::coordinators::groups::GroupCoordinator;
use group_coordinator::streams::{InternalTopic, TopicsNotCreated};
use net::Request;
use protocol::messages::create_topics_request::{CreatableTopic, CreatableTopicConfig};
use types::{ErrorCode, TopicName};

use crate::authorizer::{Authorizer, Operation, Resource};

pub(super) struct InternalTopics {
    groups: Arc<GroupCoordinator>,
    creation: TopicCreation,
    authorizer: Authorizer,
    /// The heartbeat, without its body.
    client: Request,
}

impl InternalTopics {
    pub(super) fn new(
        groups: &Arc<GroupCoordinator>,
        creation: &TopicCreation,
        authorizer: &Authorizer,
        request: &Request,
    ) -> Self {
        let client = crate::exchange::without_body(request);
        Self { groups: groups.clone(), creation: creation.clone(), authorizer: authorizer.clone(), client }
    }

    /// The group learns why topics were refused, and tells its members and `milena why`.
    pub(super) fn create(self, group_id: String, topics: Vec<InternalTopic>) {
        if topics.is_empty() {
            return;
        }
        let denied = self.denied(&topics);
        io::spawn(async move {
            let reasons = if denied.is_empty() { self.ask_controller(&topics).await } else { denied };
            // If the group has moved, its next coordinator tries again.
            let _ = self.groups.ask(&group_id.clone(), TopicsNotCreated { group_id, reasons }).answer().await;
        });
    }

    fn denied(&self, topics: &[InternalTopic]) -> BTreeMap<TopicName, String> {
        let (authorizer, connection) = (&self.authorizer, &self.client.connection);
        if authorizer.would_allow(connection, Operation::Create, Resource::Cluster) {
            return BTreeMap::new();
        }
        let denied = topics
            .iter()
            .filter(|it| !authorizer.allows(&self.client, Operation::Create, Resource::Topic(&it.name)));
        denied.map(|it| (it.name.clone(), "the application is not allowed to CREATE it".to_owned())).collect()
    }

    async fn ask_controller(&self, topics: &[InternalTopic]) -> BTreeMap<TopicName, String> {
        let outcomes =
            match self.creation.create(topics.iter().map(creatable).collect(), Some(&self.client)).await {
                Ok(outcomes) => outcomes,
                Err(error) => {
                    return topics.iter().map(|it| (it.name.clone(), error.to_string())).collect();
                }
            };
        let refused = outcomes.into_iter().filter_map(|(name, refused)| {
            let (error, words) = refused.filter(|(error, _)| *error != ErrorCode::TopicAlreadyExists)?;
            // The words may quote a setting of any length, and the group keeps them.
            Some((name.into(), format!("{:.500}", words.as_deref().unwrap_or(error.name()))))
        });
        refused.collect()
    }
}

fn creatable(topic: &InternalTopic) -> CreatableTopic {
    let config = |(name, value)| CreatableTopicConfig { name, value: Some(value), ..Default::default() };
    CreatableTopic {
        name: topic.name.to_string(),
        num_partitions: topic.partitions,
        replication_factor: if topic.replication_factor == 0 { -1 } else { topic.replication_factor },
        configs: topic.configs.iter().cloned().map(config).collect(),
        ..Default::default()
    }
}
