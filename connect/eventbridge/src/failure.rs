//! Responses, and errors with the names that AWS's clients know.

use bus::{Error, new_event_id};
use serde_json::{Value, json};
use web_api::{Refusal, Response, StatusCode};

pub(crate) const INVALID: &str = "ValidationException";
const DENIED: &str = "AccessDeniedException";
pub(crate) const INTERNAL: &str = "InternalException";

pub(crate) type Answer<T = Value> = Result<T, Failure>;

/// Why an operation is not carried out.
#[derive(Clone, Debug)]
pub struct Failure {
    pub(crate) name: &'static str,
    pub(crate) message: String,
}

impl Failure {
    pub(crate) fn new(name: &'static str, message: impl Into<String>) -> Self {
        Self { name, message: message.into() }
    }

    pub(crate) fn invalid(message: impl Into<String>) -> Self {
        Self::new(INVALID, message)
    }

    /// A fault of the worker or of the cluster. Clients repeat the request.
    pub fn internal(message: String) -> Self {
        Self::new(INTERNAL, message)
    }

    /// What the client gets.
    pub fn response(self) -> Response {
        let status =
            if self.name == INTERNAL { StatusCode::INTERNAL_SERVER_ERROR } else { StatusCode::BAD_REQUEST };
        response(status, &json!({ "__type": self.name, "message": self.message }))
            .with_header("x-amzn-errortype", self.name)
    }
}

impl From<Error> for Failure {
    fn from(error: Error) -> Self {
        let name = match &error {
            Error::Managed(_) => "ManagedRuleException",
            Error::Invalid(_) | Error::Conflict(_) => INVALID,
            Error::Pattern(_) => "InvalidEventPatternException",
            Error::Limit(_) => "LimitExceededException",
            Error::Forbidden(_) => DENIED,
            Error::NotFound(_) => "ResourceNotFoundException",
            Error::Exists(_) => "ResourceAlreadyExistsException",
            Error::Raced => "ConcurrentModificationException",
            Error::Unavailable(_) => INTERNAL,
        };
        Self::new(name, error.to_string())
    }
}

impl From<Refusal> for Failure {
    fn from(refusal: Refusal) -> Self {
        if refusal == Refusal::LoginNeeded {
            let advice =
                "authenticate with the user as the access key id, and the password as the session token";
            return Self::new("MissingAuthenticationTokenException", advice);
        }
        let name = match refusal.status().as_u16() {
            401 => "UnrecognizedClientException",
            403 => DENIED,
            408 => "RequestTimeoutException",
            429 => "ThrottlingException",
            500.. => INTERNAL,
            _ => INVALID,
        };
        Self::new(name, refusal.to_string())
    }
}

pub(crate) fn response(status: StatusCode, body: &Value) -> Response {
    Response::new(status, "application/x-amz-json-1.1", body.to_string())
        .with_header("x-amzn-requestid", &new_event_id())
}
