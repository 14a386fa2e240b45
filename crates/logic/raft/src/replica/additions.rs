//! The addition of a voter (KIP-853): the leader asks it for the versions that it supports, then appends the new voters.

use protocol::messages::api_versions_request::ApiVersionsRequest;
use protocol::messages::api_versions_response::ApiVersionsResponse;
use types::ErrorCode;

use super::leader::{ChangeStage, PendingChange};
use super::local::Moment;
use super::role::Role;
use super::{Caller, ChangeRefusal, NewVoter, Replica, ReplicaEffect, RequestId};
use crate::{KRaftVersion, QuorumRequest, QuorumResponse, VoterNode};

impl Replica {
    /// Sends the question. Until it is answered, other changes are refused.
    pub(super) fn begin_addition(
        &mut self,
        moment: &Moment<'_>,
        caller: Caller,
        voter: NewVoter,
    ) -> Result<(), ChangeRefusal> {
        let listener = self.local.listener.clone();
        let Some(to) = voter.endpoints.get(&listener).cloned() else {
            return Err(ChangeRefusal::NoEndpoint { voter: voter.key, listener });
        };
        if self.changeable_voters()?.ids().any(|id| id == voter.key.id) {
            return Err(ChangeRefusal::Duplicate(voter.key));
        }
        let (id, ends_at) = (self.next_request(), moment.now + self.local.timeouts.request);
        let stage = ChangeStage::Asked { request: id, voter };
        self.set_change(PendingChange { caller: Some(caller), stage, ends_at });
        let request = QuorumRequest::ApiVersions(ApiVersionsRequest {
            client_software_name: "milena".to_owned(),
            client_software_version: env!("CARGO_PKG_VERSION").to_owned(),
            ..Default::default()
        });
        self.effects.push_back(ReplicaEffect::Send { id, to, request });
        Ok(())
    }

    /// Handles the end of a request if it was the question to a new voter; `None`: it did not answer.
    pub(super) fn continue_addition(&mut self, id: RequestId, response: Option<&QuorumResponse>) -> bool {
        let Role::Leader(leader) = &mut self.role else { return false };
        let is_question = |change: &mut PendingChange| matches!(&change.stage, ChangeStage::Asked { request, .. } if *request == id);
        let Some(PendingChange { caller: Some(caller), stage: ChangeStage::Asked { voter, .. }, ends_at }) =
            leader.change.take_if(is_question)
        else {
            return false;
        };
        let ack_when_committed = voter.ack_when_committed;
        match self.add_voter(voter, response) {
            Ok(()) => {
                let waiting = ack_when_committed.then_some(caller);
                self.set_change(PendingChange { caller: waiting, stage: ChangeStage::Staged, ends_at });
                if waiting.is_none() {
                    self.end_voter_change(caller, Ok(()));
                }
            }
            Err(refusal) => self.end_voter_change(caller, Err(refusal)),
        }
        true
    }

    fn add_voter(&mut self, voter: NewVoter, response: Option<&QuorumResponse>) -> Result<(), ChangeRefusal> {
        let NewVoter { key, endpoints, is_caught_up, .. } = voter;
        let served = match response {
            Some(QuorumResponse::ApiVersions(served)) if served.error_code == ErrorCode::None.code() => {
                served
            }
            _ => return Err(ChangeRefusal::Unreachable(key)),
        };
        let voter = VoterNode { key, endpoints, kraft_versions: kraft_versions(served) };
        self.check_description(&voter)?;
        if !is_caught_up {
            return Err(ChangeRefusal::NotCaughtUp(key));
        }
        let voters = self.changeable_voters()?.added(&voter).ok_or(ChangeRefusal::Duplicate(key))?;
        self.append_voters(&voters);
        Ok(())
    }
}

/// The levels of `kraft.version` that a node supports.
fn kraft_versions(served: &ApiVersionsResponse) -> (i16, i16) {
    let feature = served.supported_features.iter().find(|feature| feature.name == KRaftVersion::FEATURE);
    feature.map_or((0, 0), |feature| (feature.min_version, feature.max_version))
}
