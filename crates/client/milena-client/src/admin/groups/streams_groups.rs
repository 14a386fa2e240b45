//! StreamsGroupDescribe: the groups of Kafka Streams (KIP-1071). They are listed and deleted like other groups, and
//! their offsets are those of a consumer group.

use protocol::messages::streams_group_describe_request::StreamsGroupDescribeRequest;
use types::NodeId;

use super::coordinator::{group_outcome, not_answered};
use super::describe::GroupEpochs;
use super::streams_members::{StreamsMember, member};
use super::streams_topology::{StreamsTopology, topology};
use super::topology_description::{StoredTopologyDescription, stored_description};
use crate::admin::concurrently::{Answered, concurrently, each};
use crate::admin::{Admin, Outcomes};
use crate::error::ClientError;

/// What to return in addition to the members and the topology of a streams group.
///
/// Example: [`Admin::describe_streams_groups`].
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct StreamsGroupDetails {
    /// The sources, processors and sinks of the application. Brokers before Kafka 4.4 refuse this.
    pub topology_description: bool,
    /// What this user may do with the group.
    pub authorized_operations: bool,
}

/// A streams group and its members.
///
/// Example: [`Admin::describe_streams_groups`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StreamsGroupDescription {
    /// The group id: the `application.id`.
    pub group: String,
    /// The state: `Empty`, `NotReady`, `Assigning`, `Reconciling` or `Stable`.
    pub state: String,
    /// Its epochs.
    pub epochs: GroupEpochs,
    /// The name of the assignor; `None` with brokers before Kafka 4.4.
    pub assignor: Option<String>,
    /// The broker that coordinates the group.
    pub coordinator: NodeId,
    /// The topics that it reads and writes; `None` until a member has sent them.
    pub topology: Option<StreamsTopology>,
    /// Its members: one for each stream thread.
    pub members: Vec<StreamsMember>,
    /// See [`StreamsGroupDetails::topology_description`].
    pub topology_description: StoredTopologyDescription,
    /// If asked for: bit `n` is set if the ACL operation with the code `n` is allowed (KIP-430).
    pub authorized_operations: Option<u32>,
}

impl Admin {
    /// Describes streams groups. Their coordinators are asked at the same time.
    ///
    /// ```
    /// use milena_client::admin::{Admin, StreamsGroupDetails};
    ///
    /// async fn print_tasks(admin: &Admin, groups: &[String]) -> Result<(), milena_client::ClientError> {
    ///     for group in admin.describe_streams_groups(groups, StreamsGroupDetails::default()).await?.into_values() {
    ///         for member in group?.members {
    ///             println!("{} runs {:?}", member.client_id, member.assignment.active);
    ///         }
    ///     }
    ///     Ok(())
    /// }
    /// ```
    ///
    /// # Errors
    /// If no broker answers. For a group: GROUP_ID_NOT_FOUND if it does not exist or is of another type;
    /// TOPIC_AUTHORIZATION_FAILED if this user may not describe all its topics.
    #[io::boxed]
    pub async fn describe_streams_groups(
        &self,
        groups: &[String],
        details: StreamsGroupDetails,
    ) -> Result<Outcomes<String, StreamsGroupDescription>, ClientError> {
        let asking = self.one_of(groups.len());
        let calls = groups
            .iter()
            .map(async |group| (group.clone(), asking.describe_streams_group(group, details).await));
        each(concurrently(calls).await)
    }

    #[io::boxed]
    async fn describe_streams_group(
        &self,
        group: &str,
        details: StreamsGroupDetails,
    ) -> Answered<StreamsGroupDescription> {
        const API: &str = "StreamsGroupDescribe";
        let request = StreamsGroupDescribeRequest {
            group_ids: vec![group.to_owned()],
            include_authorized_operations: details.authorized_operations,
            include_topology_description: details.topology_description,
            ..Default::default()
        };
        let answer = self
            .ask_coordinator(group, &request, |answer| answer.groups.first().map_or(0, |it| it.error_code))
            .await?;
        let found = answer.groups.into_iter().next().ok_or_else(|| not_answered(API, group))?;
        if let Err(error) = group_outcome(group, found.error_code, found.error_message, "DESCRIBE") {
            return Ok(Err(error));
        }
        Ok(Ok(StreamsGroupDescription {
            group: found.group_id,
            state: found.group_state,
            epochs: GroupEpochs { group: found.group_epoch, assignment: found.assignment_epoch },
            assignor: found.assignor_name,
            coordinator: self.group_coordinator(group).await?,
            topology: found.topology.map(|it| topology(*it)),
            members: found.members.into_iter().map(member).collect(),
            topology_description: stored_description(
                found.topology_description_status,
                found.topology_description.map(|it| *it),
            )
            .map_err(|reason| ClientError::malformed(API, reason))?,
            authorized_operations: u32::try_from(found.authorized_operations).ok(),
        }))
    }
}
