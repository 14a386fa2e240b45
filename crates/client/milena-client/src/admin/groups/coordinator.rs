//! Sends requests to the coordinator of a group, and builds the errors of groups.

use types::{ErrorCode, NodeId};

use crate::admin::ask::Target;
use crate::admin::coordinator::CoordinatorKey;
use crate::admin::{Admin, outcome};
use crate::call::Call;
use crate::error::ClientError;
use crate::error_subject::ErrorSubject;
use crate::network_client::AutoCreate;

impl Admin {
    /// The broker that coordinates this group.
    pub(crate) async fn group_coordinator(&self, group: &str) -> Result<NodeId, ClientError> {
        self.coordinator(CoordinatorKey::Group(group)).await
    }

    /// Sends a request to the coordinator of a group.
    pub(crate) async fn ask_coordinator<R: Call>(
        &self,
        group: &str,
        request: &R,
        verdict: impl Fn(&R::Response) -> i16 + Sync,
    ) -> Result<R::Response, ClientError> {
        self.ask_coordinator_at(group, request, R::MAX_VERSION, verdict).await
    }

    /// Sends a request once to the coordinator `known`, which is searched for if it is `None`.
    pub(crate) async fn ask_coordinator_once<R: Call>(
        &self,
        group: &str,
        known: &mut Option<NodeId>,
        request: &R,
    ) -> Result<R::Response, ClientError> {
        let node = match *known {
            Some(node) => node,
            None => {
                // The coordinator may have a new address.
                self.client().refresh(&[], AutoCreate::Forbidden).await?;
                *known.insert(self.group_coordinator(group).await?)
            }
        };
        self.ask_once(Target::Node(node), request, R::MAX_VERSION).await
    }

    /// Same as [`Self::ask_coordinator`], with API version `newest` at most.
    pub(super) async fn ask_coordinator_at<R: Call>(
        &self,
        group: &str,
        request: &R,
        newest: i16,
        verdict: impl Fn(&R::Response) -> i16 + Sync,
    ) -> Result<R::Response, ClientError> {
        self.ask_coordinator_of(CoordinatorKey::Group(group), request, newest, verdict).await
    }
}

/// The result for a group. `right` is the ACL operation that the request needs on the group.
pub(super) fn group_outcome(
    group: &str,
    code: i16,
    message: Option<String>,
    right: &'static str,
) -> Result<(), ClientError> {
    outcome(&ErrorSubject::Group(group).to_string(), code, message, right)
}

/// The error if a response has no entry for the group.
pub(super) fn not_answered(api: &'static str, group: &str) -> ClientError {
    ClientError::malformed(api, format!("no response for the group {group}"))
}

/// The error if the group does not exist.
pub(super) fn no_such_group(group: &str) -> ClientError {
    ClientError::topic(ErrorSubject::Group(group).to_string(), ErrorCode::GroupIdNotFound, None)
}
