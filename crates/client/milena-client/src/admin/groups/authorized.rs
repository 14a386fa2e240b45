//! The operations that this user may perform on a group (KIP-430).

use protocol::messages::describe_groups_request::DescribeGroupsRequest;
use protocol::messages::describe_groups_response::DescribeGroupsResponse;

use super::coordinator::{group_outcome, not_answered};
use crate::admin::Admin;
use crate::error::ClientError;

/// Up to this version, DescribeGroups returns the operations for every group id. Later versions return only
/// an error unless the group is a classic group.
const VERSION_MAX: i16 = 5;

impl Admin {
    /// Returns the operations that this user may perform on a group of any type (KIP-430), or `None` if the
    /// broker omits them. The group need not exist. Bit `n` is set if the ACL operation with Kafka's code `n`
    /// is allowed.
    ///
    /// # Errors
    /// If the coordinator does not answer; GROUP_AUTHORIZATION_FAILED without the right DESCRIBE.
    #[io::boxed]
    pub async fn authorized_group_operations(&self, group: &str) -> Result<Option<u32>, ClientError> {
        let request = DescribeGroupsRequest {
            groups: vec![group.to_owned()],
            include_authorized_operations: true,
            ..DescribeGroupsRequest::default()
        };
        let verdict = |answer: &DescribeGroupsResponse| answer.groups.first().map_or(0, |it| it.error_code);
        let answer = self.ask_coordinator_at(group, &request, VERSION_MAX, verdict).await?;
        let found = answer.groups.first().ok_or_else(|| not_answered("DescribeGroups", group))?;
        group_outcome(group, found.error_code, None, "DESCRIBE")?;
        Ok(u32::try_from(found.authorized_operations).ok())
    }
}
