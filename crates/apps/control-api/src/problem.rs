//! Why a request fails.

use std::fmt::Display;

use client::{ClientError, ErrorCode};
use embedded::ClusterError;
use serde_json::json;
use web_api::{Refusal, Response, StatusCode};

pub(crate) const JSON: &str = "application/json";

/// A status, and a message for the author of the test.
pub(crate) struct Problem(StatusCode, String);

impl Problem {
    pub(crate) fn malformed(message: impl Display) -> Self {
        Self(StatusCode::BAD_REQUEST, message.to_string())
    }

    pub(crate) fn not_found(message: impl Display) -> Self {
        Self(StatusCode::NOT_FOUND, message.to_string())
    }

    /// The cluster is not in a state that allows the request.
    pub(crate) fn conflict(message: impl Display) -> Self {
        Self(StatusCode::CONFLICT, message.to_string())
    }

    /// Not 408, which some HTTP clients retry by themselves.
    pub(crate) fn timed_out(message: impl Display) -> Self {
        Self(StatusCode::GATEWAY_TIMEOUT, message.to_string())
    }

    /// Whether waiting may help, as after a change of leader.
    pub(crate) fn is_timeout(&self) -> bool {
        self.0 == StatusCode::GATEWAY_TIMEOUT
    }

    pub(crate) fn response(self) -> Response {
        Response::new(self.0, JSON, json!({ "error": self.1 }).to_string())
    }
}

impl From<Refusal> for Problem {
    fn from(refusal: Refusal) -> Self {
        Self(refusal.status(), refusal.to_string())
    }
}

impl From<ClusterError> for Problem {
    fn from(error: ClusterError) -> Self {
        match error {
            ClusterError::NoSuchNode { .. } => Self::not_found(error),
            _ => Self::conflict(error),
        }
    }
}

impl From<ClientError> for Problem {
    fn from(error: ClientError) -> Self {
        match error.code() {
            Some(ErrorCode::UnknownTopicOrPartition) => Self::not_found(error),
            Some(ErrorCode::OffsetNotAvailable) => Self::timed_out(format!(
                "{error}: the new leader does not know yet what is committed; it needs min.insync.replicas running replicas"
            )),
            Some(ErrorCode::NotLeaderOrFollower | ErrorCode::FencedLeaderEpoch) => Self::timed_out(error),
            _ => Self::conflict(error),
        }
    }
}
