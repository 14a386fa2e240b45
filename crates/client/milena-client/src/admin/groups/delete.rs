//! DeleteGroups.

use protocol::messages::delete_groups_request::DeleteGroupsRequest;

use super::coordinator::{group_outcome, not_answered};
use crate::admin::concurrently::{concurrently, each};
use crate::admin::{Admin, Outcomes};
use crate::error::ClientError;

impl Admin {
    /// Deletes these groups and their committed offsets.
    ///
    /// # Errors
    /// If no broker answers. For a group: NON_EMPTY_GROUP, GROUP_ID_NOT_FOUND, and others.
    #[io::boxed]
    pub async fn delete_groups(&self, groups: &[String]) -> Result<Outcomes<String, ()>, ClientError> {
        let asking = self.one_of(groups.len());
        let deleted = groups.iter().map(async |group| (group.clone(), asking.delete_group(group).await));
        each(concurrently(deleted).await)
    }

    #[io::boxed]
    async fn delete_group(&self, group: &str) -> Result<Result<(), ClientError>, ClientError> {
        let request =
            DeleteGroupsRequest { groups_names: vec![group.to_owned()], ..DeleteGroupsRequest::default() };
        let first_error = |answer: &protocol::messages::delete_groups_response::DeleteGroupsResponse| {
            answer.results.first().map_or(0, |result| result.error_code)
        };
        let answer = self.ask_coordinator(group, &request, first_error).await?;
        let result = answer.results.into_iter().next();
        let result = result.ok_or_else(|| not_answered("DeleteGroups", group))?;
        Ok(group_outcome(group, result.error_code, result.error_message, "DELETE"))
    }
}
