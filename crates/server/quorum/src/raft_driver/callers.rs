//! Those that wait until this replica answers their requests.

use std::collections::BTreeMap;

use raft::{Caller, ChangeRefusal, QuorumResponse};
use tokio::sync::oneshot;

/// The callers without an answer so far.
#[derive(Debug, Default)]
pub(crate) struct Callers {
    last: u64,
    requests: BTreeMap<Caller, oneshot::Sender<QuorumResponse>>,
    /// Those that wait for a change of the voters.
    voter_changes: BTreeMap<Caller, oneshot::Sender<Result<(), ChangeRefusal>>>,
}

impl Callers {
    /// Adds the caller of a request about an election.
    pub(crate) fn add(&mut self, reply: oneshot::Sender<QuorumResponse>) -> Caller {
        let caller = self.next();
        self.requests.insert(caller, reply);
        caller
    }

    /// Adds the caller of a change of the voters.
    pub(crate) fn add_voter_change(&mut self, reply: oneshot::Sender<Result<(), ChangeRefusal>>) -> Caller {
        let caller = self.next();
        self.voter_changes.insert(caller, reply);
        caller
    }

    /// Answers a request about an election.
    pub(crate) fn respond(&mut self, to: Caller, response: QuorumResponse) {
        if let Some(reply) = self.requests.remove(&to) {
            // The other replica may have given up.
            drop(reply.send(response));
        }
    }

    /// Answers a change of the voters.
    pub(crate) fn end_voter_change(&mut self, to: Caller, result: Result<(), ChangeRefusal>) {
        if let Some(reply) = self.voter_changes.remove(&to) {
            // The caller may have given up.
            drop(reply.send(result));
        }
    }

    /// Ends a request about an election. If it has no answer, the caller learns that there is none.
    pub(crate) fn end(&mut self, caller: Caller) {
        self.requests.remove(&caller);
    }

    fn next(&mut self) -> Caller {
        self.last += 1;
        Caller(self.last)
    }
}
