//! A [`ClientError`] keeps its cause as data, whatever its message says.

use net::client::CallError;
use security::sasl::{Mechanism, ScramMechanism};
use types::ErrorCode;

use crate::error::{ClientError, ErrorCause};

const ADDRESS: &str = "broker:9092";

fn refused(reason: &str) -> ClientError {
    CallError::NotAuthenticated { address: ADDRESS.into(), reason: reason.into(), lacks_ticket: false }.into()
}

#[test]
fn a_cause_stays_when_the_message_changes() {
    let mut error =
        ClientError::from(CallError::TlsFailed { address: ADDRESS.into(), reason: "expired".into() });
    assert_eq!(error.to_string(), "broker broker:9092 answers, but TLS fails: expired");
    let ClientError::Unreachable { reason, .. } = &mut error else { panic!("{error}") };
    *reason = "it refuses the login: no".into();
    assert_eq!(error.known_cause(), Some(ErrorCause::TlsFailed));
    assert!(!error.is_retriable() && !error.is_login_refused());

    let mut error = ClientError::topic("t".into(), ErrorCode::TopicAuthorizationFailed, None)
        .with_missing_operation("READ");
    let ClientError::Topic { message, .. } = &mut error else { panic!("{error}") };
    *message = Some("access denied".into());
    assert_eq!(error.known_cause(), Some(ErrorCause::MissingOperation("READ")));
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
fn the_message_of_a_broker_cannot_pass_for_another_cause() {
    for reason in [
        "the cluster does not accept SCRAM from ann",
        "it does not accept PLAIN, but GSSAPI",
        "no Kerberos ticket",
    ] {
        assert_eq!(refused(reason).known_cause(), Some(ErrorCause::LoginRefused(reason)));
    }
}

#[test]
fn a_login_without_a_ticket_is_refused_before_the_broker() {
    let (address, reason) = (ADDRESS.into(), "no keytab".into());
    let error = ClientError::from(CallError::NotAuthenticated { address, reason, lacks_ticket: true });
    assert_eq!(error.known_cause(), Some(ErrorCause::NoKerberosTicket("no keytab")));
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
        let error = ClientError::topic("t-0".into(), ErrorCode::InvalidRecord, Some(message));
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
        let error = ClientError::topic("g".into(), code, Some("no".into()));
        assert_eq!(error.with_missing_operation("READ or DESCRIBE").known_cause(), cause);
    }
}
