//! LeaveGroup, for others.

use protocol::messages::leave_group_request::{LeaveGroupRequest, MemberIdentity};

use super::GroupMember;
use super::coordinator::group_outcome;
use crate::admin::{Admin, Outcomes, whole};
use crate::error::ClientError;

impl Admin {
    /// Removes members from a group, so that it does not wait for the end of their sessions (KIP-345, KIP-571).
    /// Members that still run join again. The results are by member id.
    ///
    /// # Errors
    /// If the coordinator does not answer or refuses the request. For a member: UNKNOWN_MEMBER_ID if it has
    /// left.
    #[io::boxed]
    pub async fn remove_members(
        &self,
        group: &str,
        members: &[GroupMember],
    ) -> Result<Outcomes<String, ()>, ClientError> {
        let identity = |member: &GroupMember| MemberIdentity {
            // A static member is named by its instance alone.
            member_id: if member.instance_id.is_some() { String::new() } else { member.member_id.clone() },
            group_instance_id: member.instance_id.clone(),
            reason: Some("member was removed by an admin".to_owned()),
            ..MemberIdentity::default()
        };
        let request = LeaveGroupRequest {
            group_id: group.to_owned(),
            members: members.iter().map(identity).collect(),
            ..LeaveGroupRequest::default()
        };
        let answer = self.ask_coordinator(group, &request, |answer| answer.error_code).await?;
        whole("LeaveGroup", answer.error_code)?;
        let outcomes = members.iter().map(|member| {
            let result = answer.members.iter().find(|result| match &member.instance_id {
                Some(_) => result.group_instance_id == member.instance_id,
                None => result.member_id == member.member_id,
            });
            let code = result.map_or(0, |result| result.error_code);
            (member.member_id.clone(), group_outcome(group, code, None, "READ"))
        });
        Ok(outcomes.collect())
    }
}
