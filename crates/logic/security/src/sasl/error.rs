//! Why an authentication fails: in full for the log, and without details for the client.

use super::mechanism::Mechanism;
use super::oauthbearer::TokenError;

/// Why a server refuses a client. The code on the wire is SASL_AUTHENTICATION_FAILED.
///
/// `Display` is for the server's log. The client gets [`SaslError::for_client`], which tells nothing about users.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum SaslError {
    /// An unknown user or a wrong password: nobody can find out which.
    #[error("wrong user name or password")]
    Credentials,
    /// The message does not have the form that the mechanism asks for.
    #[error("not a message of this mechanism: {0}")]
    Malformed(&'static str),
    /// The message is longer than the server takes.
    #[error("a message of {bytes} bytes; sasl.server.max.receive.size allows {limit}")]
    TooLong {
        /// Its length.
        bytes: usize,
        /// The limit.
        limit: usize,
    },
    /// The client wants to act as another user than it is.
    #[error("the authorization id differs from the user name")]
    AuthorizationId,
    /// The login with a delegation token fails (KIP-48).
    #[error("{0}")]
    DelegationToken(#[from] DelegationTokenError),
    /// The token is not good enough.
    #[error("{0}")]
    Token(#[from] TokenError),
    /// The Kerberos login fails.
    #[error("{reason}")]
    Kerberos {
        /// The cause.
        reason: String,
        /// Whether another attempt can succeed. Such a client gets no error code, because it would give up.
        is_transient: bool,
    },
    /// The authentication is already over.
    #[error("a message after the end of the authentication")]
    Over,
}

/// Why a login with a delegation token fails. It has only ids that exist: another name may be a password in the wrong place.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[allow(missing_docs, reason = "each message says it")]
pub enum DelegationTokenError {
    #[error("a login with a delegation token, but this node has no delegation.token.secret.key")]
    Disabled,
    #[error("no delegation token has this id")]
    Unknown,
    #[error("the delegation token {0} has expired")]
    Expired(String),
    #[error(
        "wrong HMAC for the delegation token {0}, or it was issued with another delegation.token.secret.key than this node has"
    )]
    Hmac(String),
}

/// Why a client gives up.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ServerRefused {
    /// The server says no.
    #[error("the server refused the authentication: {0}")]
    Refused(String),
    /// The server does not have the key of this user: it may be somebody else's server.
    #[error("the server does not prove that it knows the user")]
    Signature,
    /// The server's message does not fit the client's, or has another form.
    #[error("not a message of this mechanism: {0}")]
    Malformed(&'static str),
    /// The server wants the password hashed too few times to be safe, or too many times to be honest.
    #[error("the server asks for {0} iterations; 4,096 to 1,000,000 are accepted")]
    Iterations(u64),
}

impl SaslError {
    /// The text for the client. It is the same for an unknown user, a wrong password and a bad token.
    pub fn for_client(&self, mechanism: Mechanism) -> String {
        match self {
            Self::Credentials | Self::Token(_) | Self::DelegationToken(_) | Self::Kerberos { .. } => {
                format!("authentication with {mechanism} failed: invalid credentials")
            }
            other => format!("authentication with {mechanism} failed: {other}"),
        }
    }
}
