//! The groups of a cluster and their offsets, by requests that Kafka has had since 2.1. The functions also serve for this cluster.

use std::collections::{BTreeMap, BTreeSet};

use net::client::ApiConnection;
use protocol::messages::describe_groups_request::DescribeGroupsRequest;
use protocol::messages::describe_share_group_offsets_request::{
    DescribeShareGroupOffsetsRequest, DescribeShareGroupOffsetsRequestGroup,
};
use protocol::messages::list_groups_request::ListGroupsRequest;
use protocol::messages::list_groups_response::ListedGroup;
use protocol::messages::offset_fetch_request::OffsetFetchRequest;
use types::{ErrorCode, NodeId, Offset, TopicPartition};

use super::Source;
use crate::refusal::Refusal;

/// The last version of OffsetFetch that is about one group.
const ONE_GROUP_VERSION: i16 = 7;

/// Offsets with their metadata.
pub(crate) type GroupOffsets = BTreeMap<TopicPartition, (Offset, String)>;

/// The offsets of a group at its coordinator.
#[derive(Debug, Default)]
pub(crate) struct Fetched {
    pub(crate) offsets: GroupOffsets,
    /// The partitions whose offsets were committed with a leader epoch.
    pub(crate) with_epoch: BTreeSet<TopicPartition>,
}

/// A group of the source, or of this cluster before it is cut back.
#[derive(Clone, Debug)]
pub(crate) struct SourceGroup {
    pub(crate) name: String,
    pub(crate) coordinator: NodeId,
    pub(crate) is_share: bool,
    /// Such as `consumer`, `connect` or `sr`.
    pub(crate) protocol: String,
    /// Empty before Kafka 2.6, which does not list states.
    state: String,
}

impl SourceGroup {
    pub(crate) fn new(listed: ListedGroup, coordinator: NodeId) -> Self {
        Self {
            is_share: listed.group_type.eq_ignore_ascii_case("share"),
            name: listed.group_id,
            coordinator,
            protocol: listed.protocol_type,
            state: listed.group_state,
        }
    }

    /// Whether its listed state is one with members.
    pub(crate) fn is_active(&self) -> bool {
        !["", "Empty", "Dead"].iter().any(|state| state.eq_ignore_ascii_case(&self.state))
    }
}

impl Source {
    #[io::boxed]
    pub(crate) async fn offsets_of(&self, group: &SourceGroup) -> Result<GroupOffsets, Refusal> {
        Ok(offsets_at(&*self.broker(group.coordinator).await?, group).await?.offsets)
    }

    /// The offsets of a group that may not be listed. Only its coordinator answers, and FindCoordinator could create a topic.
    #[io::boxed]
    pub(crate) async fn offsets_by_name(&self, group: &str) -> Result<GroupOffsets, Refusal> {
        for node in self.brokers() {
            match committed_offsets(&*self.broker(node).await?, group).await {
                Err(refusal) if refusal.code == ErrorCode::NotCoordinator => {}
                fetched => return Ok(fetched?.offsets),
            }
        }
        Err(Refusal::new(ErrorCode::CoordinatorNotAvailable, "no broker coordinates the group"))
    }

    /// The chosen groups of the brokers in the last metadata.
    #[io::boxed]
    pub(crate) async fn groups(&self) -> Result<Vec<SourceGroup>, Refusal> {
        let mut groups = Vec::new();
        for coordinator in self.brokers().into_iter().filter(|_| !self.settings.groups.is_empty()) {
            let listed = listed_groups(&*self.broker(coordinator).await?).await?;
            let chosen = listed.into_iter().filter(|it| self.settings.groups.has(&it.group_id));
            groups.extend(chosen.map(|it| SourceGroup::new(it, coordinator)));
        }
        Ok(groups)
    }

    #[io::boxed]
    pub(crate) async fn has_members(&self, group: &SourceGroup) -> Result<bool, Refusal> {
        if !group.state.is_empty() {
            return Ok(group.is_active());
        }
        let request = DescribeGroupsRequest { groups: vec![group.name.clone()], ..Default::default() };
        let described = self.broker(group.coordinator).await?.call(&request).await?.groups;
        described.iter().try_for_each(|it| Refusal::check(it.error_code))?;
        Ok(described.iter().any(|it| !it.members.is_empty()))
    }
}

#[io::boxed]
pub(crate) async fn listed_groups(broker: &ApiConnection) -> Result<Vec<ListedGroup>, Refusal> {
    let listed = broker.call(&ListGroupsRequest::default()).await?;
    Refusal::check(listed.error_code).map(|()| listed.groups)
}

/// The offsets of a group of any type.
pub(crate) async fn offsets_at(coordinator: &ApiConnection, group: &SourceGroup) -> Result<Fetched, Refusal> {
    match group.is_share {
        true => match share_offsets(coordinator, &group.name).await {
            Err(refusal) if refusal.code == ErrorCode::GroupIdNotFound => Ok(Fetched::default()),
            read => Ok(Fetched { offsets: read?, ..Default::default() }),
        },
        false => committed_offsets(coordinator, &group.name).await,
    }
}

/// All committed offsets of a group.
#[io::boxed]
pub(super) async fn committed_offsets(coordinator: &ApiConnection, group: &str) -> Result<Fetched, Refusal> {
    let request = OffsetFetchRequest { group_id: group.to_owned(), topics: None, ..Default::default() };
    let response =
        coordinator.call_at(&request, coordinator.version::<OffsetFetchRequest>(ONE_GROUP_VERSION)?).await?;
    Refusal::check(response.error_code)?;
    let (mut offsets, mut with_epoch) = (GroupOffsets::new(), BTreeSet::new());
    for topic in response.topics {
        for it in topic.partitions {
            Refusal::check(it.error_code)?;
            let name = TopicPartition::new(&*topic.name, it.partition_index);
            with_epoch.extend((it.committed_leader_epoch >= 0).then(|| name.clone()));
            offsets.insert(name, (Offset(it.committed_offset), it.metadata.unwrap_or_default()));
        }
    }
    offsets.retain(|_, (offset, _)| offset.0 >= 0);
    Ok(Fetched { offsets, with_epoch })
}

/// All start offsets of a share group.
#[io::boxed]
async fn share_offsets(coordinator: &ApiConnection, group: &str) -> Result<GroupOffsets, Refusal> {
    let groups = vec![DescribeShareGroupOffsetsRequestGroup {
        group_id: group.to_owned(),
        topics: None,
        ..Default::default()
    }];
    let mut offsets = GroupOffsets::new();
    for group in
        coordinator.call(&DescribeShareGroupOffsetsRequest { groups, ..Default::default() }).await?.groups
    {
        Refusal::check(group.error_code)?;
        for topic in group.topics {
            for it in topic.partitions {
                Refusal::check(it.error_code)?;
                offsets.insert(
                    TopicPartition::new(&*topic.topic_name, it.partition_index),
                    (Offset(it.start_offset), String::new()),
                );
            }
        }
    }
    offsets.retain(|_, (offset, _)| offset.0 >= 0);
    Ok(offsets)
}
