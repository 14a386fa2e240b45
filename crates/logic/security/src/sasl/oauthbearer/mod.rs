//! OAUTHBEARER (RFC 7628): a token says who the client is, and somebody whom the server trusts has signed it.

mod claims;
mod groups;
mod jwks;
mod lifetime;
mod message;
mod signed;
mod unsecured;

#[cfg(test)]
mod verdicts_test;

use std::fmt::Debug;

pub use jwks::{Algorithm, Curve, Jwks, JwksError, PublicKey, SignatureCheck};
pub use lifetime::TokenLifetime;
pub use message::{Extensions, InvalidExtension};
pub(super) use message::{InitialResponse, initial_response};
pub use signed::{SignedTokens, TokenRules};
pub use unsecured::UnsecuredTokens;

use super::server::Authenticated;

/// Checks tokens: [`SignedTokens`], or for tests [`UnsecuredTokens`].
pub trait TokenValidator: Debug + Send + Sync {
    /// The owner of a token, and when the token expires.
    ///
    /// # Errors
    /// If the token is not good enough.
    fn validate(&self, token: &str, now_ms: i64) -> Result<Authenticated, TokenError>;
}

/// Why a token is refused. It never contains the token.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum TokenError {
    /// Not three parts of base64 with JSON.
    #[error("not a token: {0}")]
    Malformed(&'static str),
    /// The header names an algorithm that is not accepted: `none`, one with a shared key, or an unknown one.
    #[error("the token's algorithm is {0:?}, which is not accepted")]
    Algorithm(String),
    /// No key of the JWKS fits. The keys may have been renewed since they were read.
    #[error("no known key fits the token's key id {0:?} and algorithm")]
    UnknownKey(Option<String>),
    /// Somebody else has signed it, or it was changed.
    #[error("the token's signature is wrong")]
    Signature,
    /// A claim is missing or has the wrong type.
    #[error("the token's claim {0:?} is missing or has the wrong type")]
    Claim(String),
    /// `exp` is in the past.
    #[error("the token has expired")]
    Expired,
    /// `nbf` or `iat` is in the future, or after `exp`.
    #[error("the token is not valid yet, or its times contradict each other")]
    NotYetValid,
    /// `aud` does not name this cluster (`sasl.oauthbearer.expected.audience`).
    #[error("the token is for another audience")]
    Audience,
    /// `iss` is not the expected one (`sasl.oauthbearer.expected.issuer`).
    #[error("the token is from another issuer")]
    Issuer,
    /// The claim with the groups is too large.
    #[error("{0}")]
    TooManyGroups(#[from] crate::TooManyGroups),
    /// The issuer has left the groups out, as Entra ID does for a user with very many.
    #[error(
        "the token only refers to the groups of its claim {0:?}: let the issuer put fewer groups into tokens"
    )]
    GroupsElsewhere(String),
    /// A required scope is missing.
    #[error("the token does not have the scopes {0:?}")]
    Scope(Vec<String>),
}

impl TokenError {
    /// The answer of the server, which the client has to acknowledge before the authentication fails.
    pub(super) fn json(&self) -> Vec<u8> {
        match self {
            Self::Scope(scopes) => {
                serde_json::json!({ "status": "insufficient_scope", "scope": scopes.join(" ") }).to_string()
            }
            _ => r#"{"status":"invalid_token"}"#.to_owned(),
        }
        .into_bytes()
    }
}
