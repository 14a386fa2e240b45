//! Why a request is not carried out. Where tools look for words in a message, the words are those of Java's workers.

use connect_model::settings::Problems;
use connector::Fault;
use web_api::Refusal;

#[derive(Debug)]
pub(crate) enum Error {
    /// A status of HTTP, and the message.
    Status(u16, String),
    /// Only the worker with this URL has the class.
    Elsewhere(String),
    Http(Refusal),
}

impl Error {
    pub(crate) fn invalid(message: impl ToString) -> Self {
        Self::Status(400, message.to_string())
    }

    pub(crate) fn not_found(what: impl std::fmt::Display) -> Self {
        Self::Status(404, format!("{what} not found"))
    }

    pub(crate) fn no_connector(name: &str) -> Self {
        Self::not_found(format!("Connector {name}"))
    }

    pub(crate) fn message(&self) -> String {
        match self {
            Self::Status(_, message) => message.clone(),
            Self::Elsewhere(url) => format!("this worker lacks the class: send the request to {url}"),
            Self::Http(refusal) => refusal.to_string(),
        }
    }
}

impl From<Fault> for Error {
    fn from(fault: Fault) -> Self {
        Self::Status(500, if fault.is_temporary() { fault.cause } else { fault.to_string() })
    }
}

impl From<client::ClientError> for Error {
    fn from(error: client::ClientError) -> Self {
        Fault::from(error).into()
    }
}

impl From<bus::Error> for Error {
    fn from(error: bus::Error) -> Self {
        Self::Status(error.status(), error.to_string())
    }
}

impl From<Refusal> for Error {
    fn from(refusal: Refusal) -> Self {
        Self::Http(refusal)
    }
}

impl From<Problems> for Error {
    fn from(problems: Problems) -> Self {
        Self::invalid(format!(
            "Connector configuration is invalid and contains the following {} error(s):\n{problems}",
            problems.0.len()
        ))
    }
}
