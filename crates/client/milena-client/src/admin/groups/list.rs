//! ListGroups. All brokers are asked, because each knows only the groups that it coordinates.

use std::collections::BTreeMap;
use std::time::Duration;

use protocol::messages::list_groups_request::ListGroupsRequest;
use protocol::messages::list_groups_response::ListGroupsResponse;
use types::NodeId;

use crate::admin::ask::RESTART_TIME;
use crate::admin::{Admin, Outcomes};
use crate::error::ClientError;

/// Which groups to list. An empty field does not filter. Upper and lower case are the same.
///
/// Example: [`Admin::list_groups_matching`].
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct GroupsFilter {
    /// The group is in one of these states, such as `Stable` (KIP-518).
    pub states: Vec<String>,
    /// The group has one of these types, such as `consumer` (KIP-848).
    pub types: Vec<String>,
}

/// An entry in the list of groups.
///
/// Example: [`Admin::list_groups_matching`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GroupListing {
    /// The group id.
    pub group: String,
    /// The protocol type: `consumer` if the members are consumers; empty if the group has only committed
    /// offsets.
    pub protocol_type: String,
    /// The state, such as `Stable` or `Empty`; empty if the brokers are too old to return it (KIP-518).
    pub state: String,
    /// The type: `classic`, `consumer`, `share` or `streams`; empty if the brokers are too old to return it
    /// (KIP-848).
    pub group_type: String,
}

impl Admin {
    /// Lists the groups that this user may describe, sorted by id.
    ///
    /// # Errors
    /// If a broker does not answer.
    #[io::boxed]
    pub async fn list_groups(&self) -> Result<Vec<GroupListing>, ClientError> {
        self.list_groups_matching(&GroupsFilter::default()).await
    }

    /// Lists the groups that match the filter and that this user may describe, sorted by id.
    ///
    /// ```
    /// use milena_client::admin::{Admin, GroupsFilter};
    ///
    /// #[tokio::main]
    /// async fn main() -> Result<(), Box<dyn std::error::Error>> {
    ///     let servers = "localhost:9092";
    ///     # let node = embedded::Milena::builder().start()?;
    ///     # let servers = node.bootstrap();
    ///     let admin = Admin::builder(servers).build()?;
    ///     let filter = GroupsFilter { states: vec!["Stable".to_owned()], ..GroupsFilter::default() };
    ///     for group in admin.list_groups_matching(&filter).await? {
    ///         println!("{} has the type {}", group.group, group.group_type);
    ///     }
    ///     Ok(())
    /// }
    /// ```
    ///
    /// # Errors
    /// If a broker does not answer or is too old for the filter. To get the results of the other brokers in
    /// this case, use [`Admin::list_groups_by_broker`].
    #[io::boxed]
    pub async fn list_groups_matching(
        &self,
        filter: &GroupsFilter,
    ) -> Result<Vec<GroupListing>, ClientError> {
        let mut groups = BTreeMap::new();
        let time_limit = self.client().config().request_timeout;
        for listed in self.groups_by_broker(filter, time_limit).await?.into_values() {
            groups.extend(listed?.into_iter().map(|group| (group.group.clone(), group)));
        }
        Ok(groups.into_values().collect())
    }

    /// Lists the same groups as [`Admin::list_groups_matching`], by the broker that coordinates them. All brokers
    /// are asked at the same time.
    ///
    /// # Errors
    /// If no broker answers. For a broker: it did not answer, or it is too old for the filter.
    #[io::boxed]
    pub async fn list_groups_by_broker(
        &self,
        filter: &GroupsFilter,
    ) -> Result<Outcomes<NodeId, Vec<GroupListing>>, ClientError> {
        self.groups_by_broker(filter, RESTART_TIME).await
    }

    async fn groups_by_broker(
        &self,
        filter: &GroupsFilter,
        time_limit: Duration,
    ) -> Result<Outcomes<NodeId, Vec<GroupListing>>, ClientError> {
        let request = ListGroupsRequest {
            states_filter: filter.states.clone(),
            types_filter: filter.types.clone(),
            ..ListGroupsRequest::default()
        };
        let answers = self.ask_every_broker(&request, time_limit, |answer| answer.error_code).await?;
        let groups = |answer: ListGroupsResponse| {
            let listed = answer.groups.into_iter().map(|listed| GroupListing {
                group: listed.group_id,
                protocol_type: listed.protocol_type,
                state: listed.group_state,
                group_type: listed.group_type,
            });
            listed.collect()
        };
        Ok(answers.into_iter().map(|(node, answer)| (node, answer.map(groups))).collect())
    }
}
