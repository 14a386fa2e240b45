//! FindCoordinator for groups and transactional ids, for all versions of the API.

use std::fmt;

use protocol::messages::find_coordinator_request::FindCoordinatorRequest;
use protocol::messages::find_coordinator_response::{Coordinator, FindCoordinatorResponse};

use crate::error::{ClientError, error_code};
use crate::error_subject::ErrorSubject;
use crate::metadata::address;
use types::{ErrorCode, NodeId};

/// The group or transactional id whose coordinator is requested.
#[derive(Clone, Copy, Debug)]
pub(crate) enum CoordinatorKey<'a> {
    Group(&'a str),
    TransactionalId(&'a str),
}

/// The form for error messages.
impl fmt::Display for CoordinatorKey<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Group(id) => ErrorSubject::Group(id).fmt(f),
            Self::TransactionalId(id) => ErrorSubject::TransactionalId(id).fmt(f),
        }
    }
}

/// Creates the request, which any broker can answer.
pub(crate) fn request(of: CoordinatorKey<'_>) -> FindCoordinatorRequest {
    let (key_type, key) = match of {
        CoordinatorKey::Group(id) => (0, id),
        CoordinatorKey::TransactionalId(id) => (1, id),
    };
    FindCoordinatorRequest {
        key: key.to_owned(),
        key_type,
        coordinator_keys: vec![key.to_owned()],
        ..FindCoordinatorRequest::default()
    }
}

/// The coordinator that was found.
pub(crate) struct Found {
    pub(crate) node: NodeId,
    /// The address as `host:port`.
    pub(crate) address: String,
}

/// Versions 0 to 3 return one coordinator in top-level fields, later versions a list.
fn answered(answer: FindCoordinatorResponse) -> Coordinator {
    let before = Coordinator {
        node_id: answer.node_id,
        host: answer.host,
        port: answer.port,
        error_code: answer.error_code,
        error_message: answer.error_message,
        ..Coordinator::default()
    };
    answer.coordinators.into_iter().next().unwrap_or(before)
}

/// The error code of the response.
pub(crate) fn verdict(answer: &FindCoordinatorResponse) -> i16 {
    answer.coordinators.first().map_or(answer.error_code, |found| found.error_code)
}

/// Returns the coordinator from the response.
///
/// # Errors
/// `Topic`, with the group or transactional id and the error message of the broker.
pub(crate) fn found(of: CoordinatorKey<'_>, answer: FindCoordinatorResponse) -> Result<Found, ClientError> {
    let found = answered(answer);
    match error_code(found.error_code) {
        ErrorCode::None => {
            Ok(Found { node: NodeId(found.node_id), address: address(&found.host, found.port) })
        }
        code => {
            let error = ClientError::topic(of.to_string(), code, found.error_message);
            Err(error.with_missing_operation("DESCRIBE"))
        }
    }
}
