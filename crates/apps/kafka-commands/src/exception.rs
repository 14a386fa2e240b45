//! Why a command ends early. Kafka's commands print the classes and the messages of Java's exceptions, so errors have both.

use std::fmt;

use client::producer::TransactionError;
use client::{ClientError, ErrorCause, ErrorSubject};
use types::ErrorCode;

/// Of each error code: its number, its class below `org.apache.kafka.common`, and its message if the broker sends none.
const OF_CODES: &str = include_str!("exceptions.tsv");

const EXECUTION: &str = "java.util.concurrent.ExecutionException";

/// How a command, or a part of it, ends.
pub type Outcome<T = ()> = Result<T, Stop>;

/// The early end of a command.
#[derive(Debug, PartialEq, Eq)]
pub enum Stop {
    /// An error that was not printed yet.
    Thrown(Exception),
    /// All is printed, and the process ends with this code.
    Exit(u8),
}

/// An error as Java has it. It is displayed with its class.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Exception {
    class: String,
    /// The text without the class.
    pub message: String,
    /// The error code of the cluster, also of a cause.
    pub code: Option<ErrorCode>,
    cause: Option<Box<Exception>>,
}

impl Exception {
    /// An exception of this class.
    pub fn new(class: impl Into<String>, message: impl fmt::Display) -> Self {
        Self { class: class.into(), message: message.to_string(), code: None, cause: None }
    }

    /// The exception of an error code; without a message, it has that of the code.
    pub fn of_code(code: ErrorCode, message: Option<String>) -> Self {
        let row = OF_CODES
            .lines()
            .find_map(|row| row.strip_prefix(&format!("{}\t", code.code()))?.split_once('\t'));
        let (class, usual) = row.unwrap_or(("errors.ApiException", code.name()));
        let message = message.unwrap_or_else(|| usual.to_owned());
        Self { code: Some(code), ..Self::new(format!("org.apache.kafka.common.{class}"), message) }
    }

    /// As the result of a call of the admin client.
    #[must_use]
    pub fn of_call(self) -> Self {
        self.within(EXECUTION)
    }

    /// As the cause of an unchecked exception.
    #[must_use]
    pub fn unchecked(self) -> Self {
        self.within("java.lang.RuntimeException")
    }

    fn within(self, class: &str) -> Self {
        Self { code: self.code, cause: Some(Box::new(self.clone())), ..Self::new(class, self) }
    }

    /// The cause if this is the result of a call, otherwise the same.
    pub fn unwrapped(&self) -> &Self {
        self.cause.as_deref().filter(|_| self.class == EXECUTION).unwrap_or(self)
    }

    /// The name of its class, with the package.
    pub fn class(&self) -> &str {
        &self.class
    }

    /// Whether an option or its value cannot be read.
    pub fn is_of_parser(&self) -> bool {
        [OPTION, OPTION_VALUE].contains(&self.class.as_str())
    }

    /// Whether it comes from [`illegal`], or from a number or an option that cannot be read.
    pub fn is_illegal_argument(&self) -> bool {
        [ILLEGAL_ARGUMENT, NUMBER_FORMAT].contains(&self.class.as_str()) || self.is_of_parser()
    }
}

impl fmt::Display for Exception {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}", self.class, self.message)
    }
}

impl From<&ClientError> for Exception {
    fn from(error: &ClientError) -> Self {
        let of_kafka = |class: &str| Self::new(format!("org.apache.kafka.common.{class}"), error);
        match error {
            // The client library has its own words for missing rights.
            ClientError::Topic { subject, code, .. } if code.name().ends_with("AUTHORIZATION_FAILED") => {
                let is_hidden = error.known_cause() == Some(ErrorCause::MissingOperation("DESCRIBE"));
                Self::of_code(*code, without_coordinator(subject).filter(|_| is_hidden))
            }
            ClientError::Topic { code, message, .. } => Self::of_code(*code, message.clone()),
            ClientError::NoSuchPartition { .. } => Self::of_code(ErrorCode::UnknownTopicOrPartition, None),
            ClientError::UnsupportedApi { api, .. } => Self::of_code(
                ErrorCode::UnsupportedVersion,
                Some(format!("The node does not support {}", constant(api))),
            ),
            _ if error.is_tls_failure() => of_kafka("errors.SslAuthenticationException"),
            _ if error.is_login_refused() => {
                let of_broker = match error.known_cause() {
                    Some(ErrorCause::LoginRefused(reason) | ErrorCause::MechanismRefused(reason)) => {
                        Some(reason.to_owned())
                    }
                    _ => None,
                };
                Self::of_code(ErrorCode::SaslAuthenticationFailed, of_broker)
            }
            _ if error.is_about_connection() => {
                Self::of_code(ErrorCode::RequestTimedOut, Some(error.to_string()))
            }
            _ => error.code().map_or_else(|| of_kafka("KafkaException"), |code| Self::of_code(code, None)),
        }
    }
}

/// What Java's admin client says of a group or a transactional id that the user may not describe.
fn without_coordinator(subject: &str) -> Option<String> {
    let (id, name, kind) = match ErrorSubject::of(subject) {
        ErrorSubject::Group(id) => (id, "groupId", "GROUP"),
        ErrorSubject::TransactionalId(id) => (id, "transactionalId", "TRANSACTION"),
        _ => return None,
    };
    let key = format!("CoordinatorKey(idValue='{id}', type={kind})");
    Some(format!("FindCoordinator request for {name} `{key}` failed due to authorization failure"))
}

/// `CreateTopics` as `CREATE_TOPICS`.
fn constant(name: &str) -> String {
    let parts = name.char_indices().map(|(at, letter)| match at > 0 && letter.is_uppercase() {
        true => format!("_{letter}"),
        false => letter.to_uppercase().to_string(),
    });
    parts.collect()
}

impl From<Exception> for Stop {
    fn from(exception: Exception) -> Self {
        Self::Thrown(exception)
    }
}

impl From<ClientError> for Stop {
    fn from(error: ClientError) -> Self {
        Self::Thrown(Exception::from(&error).of_call())
    }
}

impl From<TransactionError> for Stop {
    fn from(error: TransactionError) -> Self {
        match &error {
            TransactionError::Abortable(cause) | TransactionError::Fatal(cause) => Exception::from(cause),
            TransactionError::Unfinished { .. } => {
                Exception::of_code(ErrorCode::RequestTimedOut, Some(error.to_string()))
            }
        }
        .into()
    }
}

impl Stop {
    /// Handles an exception; an exit stays as it is.
    #[must_use]
    pub fn caught(self, handle: impl FnOnce(Exception) -> Self) -> Self {
        match self {
            Self::Thrown(exception) => handle(exception),
            exit @ Self::Exit(_) => exit,
        }
    }

    /// With this message if the result of a call is the error `code`.
    #[must_use]
    pub(crate) fn worded(self, code: ErrorCode, message: impl Into<String>) -> Self {
        self.caught(|exception| match exception.code == Some(code) {
            true => Exception::of_code(code, Some(message.into())).of_call().into(),
            false => exception.into(),
        })
    }

    /// With an exception as the cause of an unchecked one.
    #[must_use]
    pub fn unchecked(self) -> Self {
        self.caught(|exception| exception.unchecked().into())
    }

    /// Prints an exception as `Error while executing COMMAND command : MESSAGE`, on standard output.
    #[must_use]
    pub(crate) fn while_executing(self, command: &str) -> Self {
        self.caught(|exception| {
            crate::say!("Error while executing {command} command : {}", exception.unwrapped().message);
            Self::Exit(1)
        })
    }
}

pub(crate) const ILLEGAL_ARGUMENT: &str = "java.lang.IllegalArgumentException";
pub(crate) const NUMBER_FORMAT: &str = "java.lang.NumberFormatException";
pub(crate) const OPTION: &str = "joptsimple.OptionException";
pub(crate) const OPTION_VALUE: &str = "joptsimple.OptionArgumentConversionException";

/// An argument is wrong.
pub fn illegal(message: impl fmt::Display) -> Stop {
    Exception::new(ILLEGAL_ARGUMENT, message).into()
}

/// Any other failure of a command.
pub fn failed(message: impl fmt::Display) -> Stop {
    Exception::new("org.apache.kafka.tools.AdminCommandFailedException", message).into()
}

/// Prints why something that Kafka's command has is refused here.
pub fn not_served(what: impl fmt::Display) -> Stop {
    crate::complain!("{what} is not supported by this version of Milena.");
    Stop::Exit(1)
}

/// The results of all items of a call, or the first error.
pub(crate) fn all<K, T>(outcomes: client::admin::Outcomes<K, T>) -> Outcome<Vec<(K, T)>> {
    outcomes.into_iter().map(|(key, outcome)| Ok((key, outcome?))).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_error_code_has_a_class_and_a_message() {
        for code in (-1..=i16::MAX).filter_map(ErrorCode::from_code).filter(|code| !code.is_none()) {
            assert_ne!(Exception::of_code(code, None).message, code.name());
        }
    }

    #[test]
    fn the_message_of_a_call_begins_with_the_class_of_its_cause() {
        let cause = Exception::of_code(ErrorCode::NonEmptyGroup, None);
        let thrown = cause.clone().of_call();
        assert_eq!(
            thrown.message,
            "org.apache.kafka.common.errors.GroupNotEmptyException: The group is not empty."
        );
        assert_eq!(thrown.unwrapped(), &cause);
        assert!(thrown.unchecked().unwrapped().message.starts_with(EXECUTION));
    }
}
