//! The errors of a cluster as failures of a command: their texts, exit codes and usual solutions.

use std::path::Path;

use client::{ClientError, ErrorCause};
use types::ErrorCode;

use crate::failure::{Failure, FailureClass};
use crate::meaning::meaning;
use crate::missing_right;

/// Where a node listens by default.
pub const DEFAULT_SERVER: &str = "127.0.0.1:9092";

/// The service of the Debian package.
const UNIT: &str = "/usr/lib/systemd/system/milena.service";

/// With `?`, a command ends when the cluster does not answer.
impl From<ClientError> for Failure {
    fn from(error: ClientError) -> Self {
        failure(&error)
    }
}

/// The text and the exit code for an error of a cluster, with a hint if there is a usual solution.
pub fn failure(error: &ClientError) -> Failure {
    match error {
        _ if error.is_login_refused() => {
            let text = format!("{error}; the credentials are in the file of --command-config");
            Failure::new(FailureClass::Denied, ErrorCode::SaslAuthenticationFailed.name(), text)
        }
        // The broker is there, and one side does not accept the other. Kafka's clients count this as a failed authentication, too.
        _ if error.is_tls_failure() => Failure::new(FailureClass::Denied, "tls", error),
        ClientError::Unreachable { .. } | ClientError::NoBootstrapServer => Failure::new(
            FailureClass::Unreachable,
            "unreachable",
            format!("{error}; {}, or name another with --bootstrap-server", start_advice(error)),
        ),
        _ if error.known_cause() == Some(ErrorCause::ClosedWithoutTls) => {
            let text = format!("{error} Name a file with this setting: --command-config FILE");
            Failure::new(FailureClass::Unanswered, "unanswered", text)
        }
        ClientError::Timeout { .. } => {
            let text = format!("{error}; `milena doctor` shows whether a node is missing");
            Failure::new(FailureClass::Unanswered, "unanswered", text)
        }
        ClientError::Disconnected { .. }
        | ClientError::CallTimeout { .. }
        | ClientError::BufferExhausted { .. }
        | ClientError::DeliveryTimeout { .. } => Failure::new(FailureClass::Unanswered, "unanswered", error),
        ClientError::UnsupportedApi { .. } => Failure::new(FailureClass::Unsupported, "unsupported", error),
        ClientError::NotMilena { .. } => Failure::new(FailureClass::Unsupported, "not-milena", error),
        ClientError::NoSuchPartition { .. } => Failure::not_found("partition", error),
        // The message begins with the code already.
        ClientError::Topic { subject, code, message, .. } => {
            let message = message.as_deref().unwrap_or_else(|| meaning(*code));
            Failure::new(class(*code), code.name(), format!("{subject}: {message}"))
        }
        ClientError::Server { api, code, .. } => {
            let text = missing_right::of(api, *code).unwrap_or_else(|| meaning(*code).to_owned());
            Failure::new(class(*code), code.name(), format!("{api}: {text}"))
        }
        _ => Failure::runtime("cluster", error),
    }
}

/// Where the defaults look for a node, there may not have been any. Elsewhere, a new one would be another cluster without data.
fn start_advice(error: &ClientError) -> String {
    match error {
        ClientError::Unreachable { address, .. } if address != DEFAULT_SERVER => {
            "start the node there".to_owned()
        }
        _ => format!("start a node with `{}`", start_command()),
    }
}

/// The command that starts a node on this machine.
fn start_command() -> &'static str {
    // A second node beside the service would have other data.
    if Path::new(UNIT).exists() { "sudo systemctl start milena" } else { "milena" }
}

fn class(code: ErrorCode) -> FailureClass {
    match code {
        ErrorCode::UnknownTopicOrPartition
        | ErrorCode::UnknownTopicId
        | ErrorCode::GroupIdNotFound
        | ErrorCode::UnknownMemberId
        | ErrorCode::DelegationTokenNotFound
        | ErrorCode::ResourceNotFound => FailureClass::NotFound,
        ErrorCode::TopicAuthorizationFailed
        | ErrorCode::GroupAuthorizationFailed
        | ErrorCode::ClusterAuthorizationFailed
        | ErrorCode::TransactionalIdAuthorizationFailed
        | ErrorCode::DelegationTokenAuthorizationFailed
        | ErrorCode::DelegationTokenOwnerMismatch
        | ErrorCode::DelegationTokenRequestNotAllowed
        | ErrorCode::SaslAuthenticationFailed => FailureClass::Denied,
        ErrorCode::RequestTimedOut | ErrorCode::NetworkException => FailureClass::Unanswered,
        ErrorCode::UnsupportedVersion => FailureClass::Unsupported,
        _ => FailureClass::Refused,
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    #[test]
    fn the_service_is_that_of_the_package() {
        let package = include_str!("../../../../xtask/src/dist/deb.rs");
        assert!(package.contains(UNIT), "{UNIT} is not in the package");
    }

    #[test]
    fn nobody_is_led_to_a_new_node_in_place_of_a_known_one() {
        let text = |address: &str| {
            let (address, reason) = (address.to_owned(), "refused".to_owned());
            failure(&ClientError::unreachable(address, reason)).to_string()
        };
        assert!(text(DEFAULT_SERVER).contains("; start a node with `"), "{}", text(DEFAULT_SERVER));
        assert!(
            text("kafka-1:9092").contains("; start the node there, or name another"),
            "{}",
            text("kafka-1:9092")
        );
    }

    #[test]
    fn a_code_is_explained_unless_the_broker_sends_a_message() {
        let text = |message: Option<&str>| {
            let (subject, message) = ("group g".to_owned(), message.map(str::to_owned));
            failure(&ClientError::topic(subject, ErrorCode::NonEmptyGroup, message)).to_string()
        };
        assert_eq!(text(None), "error[NON_EMPTY_GROUP]: group g: the group has members; stop them first");
        assert_eq!(text(Some("it has 2 members")), "error[NON_EMPTY_GROUP]: group g: it has 2 members");
    }

    #[test]
    fn invalid_and_missing_answers_have_a_code() {
        let (address, api) = ("h:1".to_owned(), "Metadata");
        let after = Duration::from_secs(1);
        for (error, code) in [
            (ClientError::timeout(address.clone(), api, after), "unanswered"),
            (ClientError::unsupported_api(address.clone(), api), "unsupported"),
            (ClientError::not_milena(address), "not-milena"),
            (ClientError::malformed(api, "cut short".to_owned()), "cluster"),
        ] {
            let text = failure(&error).to_string();
            assert!(text.starts_with(&format!("error[{code}]: ")), "{text}");
        }
    }
}
