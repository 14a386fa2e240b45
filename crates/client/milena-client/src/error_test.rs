//! Causes arrive from the network as data, and come out of a [`ClientError`] again, whatever its words are.

use net::client::{CallError, NO_TICKET};
use security::sasl::{Mechanism, ScramMechanism};
use types::ErrorCode;

use crate::error::{ClientError, ErrorCause};

const ADDRESS: &str = "broker:9092";

fn refused(reason: &str) -> ClientError {
    CallError::NotAuthenticated { address: ADDRESS.into(), reason: reason.into() }.into()
}

#[test]
fn a_refused_mechanism_is_a_refused_login_with_its_own_cause() {
    for mechanism in [Mechanism::Plain, Mechanism::Scram(ScramMechanism::Sha512), Mechanism::Gssapi] {
        let accepted = vec!["OAUTHBEARER".into()];
        let error =
            ClientError::from(CallError::MechanismRefused { address: ADDRESS.into(), mechanism, accepted });
        assert!(matches!(error.known_cause(), Some(ErrorCause::MechanismRefused(_))), "{error}");
        assert!(error.is_login_refused() && !error.is_retriable());
    }
}

#[test]
fn similar_words_of_a_broker_are_no_refused_mechanism() {
    for reason in ["the cluster does not accept SCRAM from ann", "it does not accept ann, but bob", ""] {
        assert_eq!(refused(reason).known_cause(), Some(ErrorCause::LoginRefused(reason)));
    }
}

#[test]
fn a_login_without_a_ticket_is_refused_before_the_broker() {
    let error = refused(NO_TICKET);
    assert_eq!(error.known_cause(), Some(ErrorCause::NoKerberosTicket(NO_TICKET)));
    assert!(error.is_login_refused());
}

#[test]
fn errors_of_a_call_keep_their_cause_and_their_retries() {
    let address = || ADDRESS.to_owned();
    let reason = || "see security.protocol".to_owned();
    let api = "Metadata";
    for (error, cause, is_retriable) in [
        (CallError::TlsFailed { address: address(), reason: reason() }, Some(ErrorCause::TlsFailed), false),
        (CallError::ClosedWithoutTls { address: address() }, Some(ErrorCause::ClosedWithoutTls), true),
        (
            CallError::FieldTooLong { api, field: "name", length: 40_000 },
            Some(ErrorCause::FieldTooLong),
            false,
        ),
        (CallError::Unreachable { address: address(), reason: reason() }, None, true),
        (CallError::Disconnected { address: address(), reason: reason() }, None, true),
        (CallError::Malformed { api, reason: reason() }, None, false),
    ] {
        let error = ClientError::from(error);
        assert_eq!((error.known_cause(), error.is_retriable()), (cause, is_retriable), "{error}");
    }
}

#[test]
fn a_missing_key_is_told_from_other_invalid_records() {
    let cause = |message: String| {
        let error = ClientError::Topic {
            subject: "t-0".into(),
            code: ErrorCode::InvalidRecord,
            message: Some(message),
        };
        error.known_cause() == Some(ErrorCause::KeyRequired)
    };
    assert!(cause(record::validate::Rejection::NoKey.to_string()));
    assert!(!cause("the schema id 7 is not registered".into()));
}

#[test]
fn only_an_authorization_error_has_a_missing_operation() {
    for (code, cause) in [
        (ErrorCode::GroupAuthorizationFailed, Some(ErrorCause::MissingOperation("READ or DESCRIBE"))),
        (ErrorCode::GroupIdNotFound, None),
    ] {
        let error = ClientError::Topic { subject: "g".into(), code, message: Some("no".into()) };
        assert_eq!(error.with_missing_operation("READ or DESCRIBE").known_cause(), cause);
    }
}
