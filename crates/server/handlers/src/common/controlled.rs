//! The common part of requests that the controller decides: authorization, and refusals.

use controller_node::{CallError, ControllerError};
use net::Request;
use types::ErrorCode;

use crate::authorizer::{self, Authorizer, Operation, Resource};

/// Why a whole request is refused: the code and the words.
pub(crate) type Refusal = (ErrorCode, String);

/// The controller's reason for a refusal.
pub(crate) fn refusal(error: CallError) -> Refusal {
    (error.code(), error.to_string())
}

/// Refuses clients that may not do this to the cluster.
pub(crate) fn check_cluster(
    authorizer: &Authorizer,
    request: &Request,
    operation: Operation,
) -> Result<(), Refusal> {
    match authorizer.allows(request, operation, Resource::Cluster) {
        true => Ok(()),
        false => Err((ErrorCode::ClusterAuthorizationFailed, authorizer::CLUSTER_DENIED.to_owned())),
    }
}

/// Refuses a request about access rules: the client may not ask, or there is no authorizer.
pub(crate) fn check_acls(
    authorizer: &Authorizer,
    request: &Request,
    operation: Operation,
) -> Result<(), Refusal> {
    check_cluster(authorizer, request, operation)?;
    match authorizer.keeps_acls() {
        true => Ok(()),
        // Short, for it is told of each rule of the request.
        false => Err((ErrorCode::SecurityDisabled, "no authorizer is configured".to_owned())),
    }
}

/// The outcome for one of several requested changes: the code, and a message if it was refused.
pub(crate) fn verdict(result: &Result<(), ControllerError>) -> (ErrorCode, Option<String>) {
    match result {
        Ok(()) => (ErrorCode::None, None),
        // Apache Kafka sends no message with this code: the response says how long to wait.
        Err(error @ ControllerError::QuotaExceeded { .. }) => (error.code(), None),
        Err(error) => (error.code(), Some(error.to_string())),
    }
}
