//! The topics of a source: their leaders, offsets, settings and ACLs.

use std::collections::BTreeMap;
use std::sync::Arc;

use futures_util::future::join_all;
use linking::topic_settings::{self, Copied, SourceSetting};
use metadata::ConfigResourceType;
use net::client::ApiConnection;
use protocol::messages::describe_acls_request::DescribeAclsRequest;
use protocol::messages::describe_configs_request::{DescribeConfigsRequest, DescribeConfigsResource};
use protocol::messages::describe_configs_response::DescribeConfigsResourceResult;
use protocol::messages::list_offsets_request::{ListOffsetsPartition, ListOffsetsRequest, ListOffsetsTopic};
use protocol::messages::metadata_request::{MetadataRequest, MetadataRequestTopic};
use protocol::messages::metadata_response::MetadataResponseTopic;
use security::acl::{Acl, AclOperation, PatternType, PermissionType, ResourceType};
use types::{ErrorCode, LeaderEpoch, NodeId, Offset, TopicPartition, Uuid};

use super::Source;
use crate::refusal::Refusal;

/// What ListOffsets is asked for: a timestamp and an isolation level.
pub(crate) const EARLIEST: (i64, i8) = (-2, 0);
pub(crate) const LATEST: (i64, i8) = (-1, 0);

const TOPICS_PER_DESCRIPTION: usize = 200;

/// A topic of the source.
#[derive(Clone, Debug, Default)]
pub(crate) struct SourceTopic {
    /// Zero before Kafka 2.8.
    pub(crate) id: Uuid,
    /// The leader and its epoch, by the number of the partition.
    pub(crate) partitions: Vec<(Option<NodeId>, LeaderEpoch)>,
}

impl SourceTopic {
    fn of(topic: MetadataResponseTopic) -> Result<Self, Refusal> {
        Refusal::check(topic.error_code)?;
        let mut partitions = vec![(None, LeaderEpoch::NONE); topic.partitions.len()];
        for it in topic.partitions {
            let place = usize::try_from(it.partition_index).ok().and_then(|index| partitions.get_mut(index));
            let place = place.ok_or_else(|| Refusal::unavailable("the source leaves out partitions"))?;
            *place = ((it.leader_id >= 0).then_some(NodeId(it.leader_id)), LeaderEpoch(it.leader_epoch));
        }
        Ok(Self { id: topic.topic_id, partitions })
    }

    /// Whether it cannot be the topic that a mirror with this pinned id and so many partitions has copied.
    pub(crate) fn is_other_than(&self, pinned: Uuid, partitions: usize) -> bool {
        let has_ids = pinned != Uuid::default() && self.id != Uuid::default();
        if has_ids { pinned != self.id } else { self.partitions.len() < partitions }
    }
}

/// Topics by name, or why the source does not describe them.
pub(crate) type SourceTopics = BTreeMap<String, Result<SourceTopic, Refusal>>;

impl Source {
    /// These topics; with `None`, all that the link's user may describe, except the internal ones.
    pub(crate) async fn topics(&self, names: Option<Vec<String>>) -> Result<SourceTopics, Refusal> {
        Ok(self.metadata(names).await?.0)
    }

    /// The ordinary topics, and the internal ones.
    #[io::boxed]
    pub(crate) async fn metadata(
        &self,
        names: Option<Vec<String>>,
    ) -> Result<(SourceTopics, SourceTopics), Refusal> {
        let topic = |name| MetadataRequestTopic { name: Some(name), ..Default::default() };
        let topics = names.map(|names| names.into_iter().map(topic).collect());
        let request = MetadataRequest { topics, allow_auto_topic_creation: false, ..Default::default() };
        let connection = self.any_broker().await?;
        let response = connection.call(&request).await?;
        if response.brokers.is_empty() {
            // It has just started, and would call every topic unknown.
            self.shared.lock().remove(connection.address());
            return Err(Refusal::unavailable(format!(
                "{} does not know its cluster yet",
                connection.address()
            )));
        }
        let address = |host: &str, port| {
            if host.contains(':') { format!("[{host}]:{port}") } else { format!("{host}:{port}") }
        };
        *self.brokers.lock() =
            response.brokers.iter().map(|it| (NodeId(it.node_id), address(&it.host, it.port))).collect();
        let (mut ordinary, mut internal) = (SourceTopics::new(), SourceTopics::new());
        for mut topic in response.topics {
            let topics = if topic.is_internal { &mut internal } else { &mut ordinary };
            topics.extend(topic.name.take().map(|name| (name, SourceTopic::of(topic))));
        }
        Ok((ordinary, internal))
    }

    /// An offset of each partition whose leader tells it.
    #[io::boxed]
    pub(crate) async fn offsets(
        &self,
        topics: &[(&str, &SourceTopic)],
        query: (i64, i8),
    ) -> BTreeMap<TopicPartition, Offset> {
        let mut led: BTreeMap<NodeId, Vec<_>> = BTreeMap::new();
        for (name, topic) in topics {
            for (index, (leader, epoch)) in (0..).zip(&topic.partitions) {
                if let Some(leader) = leader {
                    led.entry(*leader).or_default().push((TopicPartition::new(*name, index), *epoch));
                }
            }
        }
        let ask = async |node, asked: Vec<_>| list_offsets(&*self.broker(node).await?, &asked, query).await;
        let answers = join_all(led.into_iter().map(|(node, asked)| ask(node, asked))).await;
        answers
            .into_iter()
            .flatten()
            .flatten()
            .filter_map(|(name, offset)| Some((name, offset.ok()?)))
            .collect()
    }

    /// The settings that the mirrors of these topics get. Most topics have the same ones as their neighbours, and share them.
    #[io::boxed]
    pub(crate) async fn settings_of(
        &self,
        topics: &[&str],
    ) -> Result<BTreeMap<String, Result<Arc<Copied>, Refusal>>, Refusal> {
        let (mut found, mut last) = (BTreeMap::new(), None::<(Vec<_>, _)>);
        for names in topics.chunks(TOPICS_PER_DESCRIPTION) {
            let resources = names.iter().map(|name| DescribeConfigsResource {
                resource_type: ConfigResourceType::Topic.id(),
                resource_name: (*name).to_owned(),
                configuration_keys: None,
                ..Default::default()
            });
            let request = DescribeConfigsRequest { resources: resources.collect(), ..Default::default() };
            for result in self.any_broker().await?.call(&request).await?.results {
                last.take_if(|(configs, _)| *configs != result.configs);
                let (_, copied) = last.get_or_insert_with(|| {
                    let copied = copied_settings(&result.configs);
                    (result.configs, copied)
                });
                let copied = Refusal::check(result.error_code).and_then(|()| copied.clone());
                found.insert(result.resource_name, copied);
            }
        }
        Ok(found)
    }

    /// All ACLs. A source without an authorizer refuses with SECURITY_DISABLED.
    #[io::boxed]
    pub(crate) async fn acls(&self) -> Result<Vec<Acl>, Refusal> {
        let request = DescribeAclsRequest {
            resource_type_filter: ResourceType::Any.code(),
            resource_name_filter: None,
            pattern_type_filter: PatternType::Any.code(),
            principal_filter: None,
            host_filter: None,
            operation: AclOperation::Any.code(),
            permission_type: PermissionType::Any.code(),
            ..Default::default()
        };
        let response = self.any_broker().await?.call(&request).await?;
        Refusal::check(response.error_code)?;
        let acls = response.resources.iter().flat_map(|resource| {
            resource.acls.iter().map(|it| Acl {
                resource_type: ResourceType::from_code(resource.resource_type),
                pattern_type: PatternType::from_code(resource.pattern_type),
                resource_name: resource.resource_name.clone(),
                principal: it.principal.clone(),
                host: it.host.clone(),
                operation: AclOperation::from_code(it.operation),
                permission_type: PermissionType::from_code(it.permission_type),
            })
        });
        Ok(acls.collect())
    }
}

fn copied_settings(configs: &[DescribeConfigsResourceResult]) -> Result<Arc<Copied>, Refusal> {
    let described = configs.iter().filter_map(|it| {
        Some(SourceSetting {
            name: &it.name,
            value: it.value.as_deref()?,
            is_own: it.config_source == config::ConfigSource::Topic.id(),
        })
    });
    let unusable = |key| Refusal::new(ErrorCode::InvalidConfig, format!("it has no usable {key}"));
    topic_settings::copied(&described.collect::<Vec<_>>()).map(Arc::new).map_err(unusable)
}

/// Asks the leader of partitions, in these epochs.
#[io::boxed]
pub(crate) async fn list_offsets(
    leader: &ApiConnection,
    asked: &[(TopicPartition, LeaderEpoch)],
    (timestamp, isolation_level): (i64, i8),
) -> Result<BTreeMap<TopicPartition, Result<Offset, Refusal>>, Refusal> {
    let topics = asked.chunk_by(|a, b| a.0.topic == b.0.topic).map(|of_topic| {
        let partitions = of_topic.iter().map(|(name, epoch)| ListOffsetsPartition {
            partition_index: name.partition.0,
            current_leader_epoch: epoch.0,
            timestamp,
            ..Default::default()
        });
        ListOffsetsTopic {
            name: of_topic[0].0.topic.to_string(),
            partitions: partitions.collect(),
            ..Default::default()
        }
    });
    let request = ListOffsetsRequest {
        replica_id: -1,
        isolation_level,
        topics: topics.collect(),
        timeout_ms: 10_000,
        ..Default::default()
    };
    let mut found = BTreeMap::new();
    for topic in leader.call(&request).await?.topics {
        for it in topic.partitions {
            let code = if it.error_code == 0 && it.offset < 0 {
                ErrorCode::OffsetNotAvailable.code()
            } else {
                it.error_code
            };
            found.insert(
                TopicPartition::new(&*topic.name, it.partition_index),
                Refusal::check(code).map(|()| Offset(it.offset)),
            );
        }
    }
    Ok(found)
}
