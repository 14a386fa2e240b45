//! Requests to the other controllers: several at a time, each with its id.

use std::collections::BTreeMap;
use std::io::ErrorKind;
use std::sync::Arc;
use std::time::Duration;

use io::TaskSet;
use net::client::{CallError, Connector, SaslLogin};
use protocol::messages::update_raft_voter_response::UpdateRaftVoterResponse;
use protocol::messages::vote_response::VoteResponse;
use raft::{Endpoint, QuorumRequest, QuorumResponse, RequestId};
use types::{ErrorCode, LeaderEpoch, NodeId};

use crate::QuorumActivity;
use crate::observer::ControllerCalls;

/// What became of a request, or of a question.
#[derive(Debug)]
pub(crate) enum Answer {
    /// A request has ended.
    Response(RequestId, Result<QuorumResponse, CallError>),
    /// The port of the leader of this epoch refuses connections.
    LeaderRefused(LeaderEpoch),
    /// The leader may be alive.
    NoProof,
}

/// Open requests, and the connections for them.
#[derive(Debug)]
pub(crate) struct PeerCalls {
    node_id: NodeId,
    connector: Connector,
    login: Option<SaslLogin>,
    request_timeout: Duration,
    /// A Fetch waits for records, and must not delay a vote: it has a connection of its own.
    connections: BTreeMap<(Endpoint, bool), ControllerCalls>,
    open: TaskSet<Answer>,
    activity: Arc<QuorumActivity>,
}

impl PeerCalls {
    pub(crate) fn new(
        node_id: NodeId,
        connector: Connector,
        login: Option<SaslLogin>,
        request_timeout: Duration,
        activity: Arc<QuorumActivity>,
    ) -> Self {
        let (connections, open) = (BTreeMap::new(), TaskSet::new());
        Self { node_id, connector, login, request_timeout, connections, open, activity }
    }

    /// Sends a request; [`Self::answered`] returns its response.
    pub(crate) fn send(&mut self, id: RequestId, to: Endpoint, request: QuorumRequest) {
        let is_fetch = matches!(request, QuorumRequest::Fetch(_) | QuorumRequest::FetchSnapshot(_));
        let is_pre_vote = is_pre_vote(&request);
        let is_update = matches!(request, QuorumRequest::UpdateRaftVoter(_));
        let calls = self.connections.entry((to.clone(), is_fetch)).or_insert_with(|| {
            let (connector, login) = (self.connector.clone(), self.login.clone());
            ControllerCalls::new(self.node_id, connector, login, self.request_timeout, self.activity.clone())
        });
        let answer = calls.send(&to, request);
        self.open.spawn(async move {
            match answer.await {
                // The version of an older controller has no such question (KIP-996).
                Err(CallError::Malformed { .. } | CallError::UnsupportedApi { .. }) if is_pre_vote => {
                    let error_code = ErrorCode::UnsupportedVersion.code();
                    let vote = VoteResponse { error_code, ..Default::default() };
                    Answer::Response(id, Ok(QuorumResponse::Vote(vote)))
                }
                // Nor has it changes of the voters (KIP-853).
                Err(CallError::UnsupportedApi { .. }) if is_update => {
                    let error_code = ErrorCode::UnsupportedVersion.code();
                    let response = UpdateRaftVoterResponse { error_code, ..Default::default() };
                    Answer::Response(id, Ok(QuorumResponse::UpdateRaftVoter(response)))
                }
                answer => Answer::Response(id, answer),
            }
        });
    }

    /// Checks whether a process listens at the port of a leader; [`Self::answered`] returns the result.
    pub(crate) fn check_leader(&mut self, to: &Endpoint, epoch: LeaderEpoch) {
        let (connector, address, timeout) = (self.connector.clone(), to.to_string(), self.request_timeout);
        self.open.spawn(async move {
            match connector.knock(&address, timeout).await {
                Err(error) if error.kind() == ErrorKind::ConnectionRefused => Answer::LeaderRefused(epoch),
                _ => Answer::NoProof,
            }
        });
    }

    /// Waits for the next answer; forever if no request is open. May be dropped and called again.
    pub(crate) async fn answered(&mut self) -> Answer {
        loop {
            match self.open.join_next().await {
                Some(Ok(Answer::NoProof)) => {}
                Some(Ok(answer)) => return answer,
                Some(Err(error)) if error.is_panic() => std::panic::resume_unwind(error.into_panic()),
                Some(Err(_)) => {}
                None => std::future::pending().await,
            }
        }
    }
}

fn is_pre_vote(request: &QuorumRequest) -> bool {
    let QuorumRequest::Vote(vote) = request else { return false };
    vote.topics.iter().flat_map(|topic| &topic.partitions).any(|partition| partition.pre_vote)
}
