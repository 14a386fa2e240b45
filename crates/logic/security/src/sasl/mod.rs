//! SASL: both sides of an authentication as machines. A message goes in, and the next one comes out.
//!
//! The server makes an [`Exchange`] after SaslHandshake has named the [`Mechanism`], and gives it the bytes of each
//! SaslAuthenticate. The client does the same with a [`ClientExchange`].

mod client;
mod error;
mod mechanism;
mod oauthbearer;
mod password;
mod plain;
mod scram;
mod server;

pub use client::{ClientExchange, ClientStep};
pub use error::{DelegationTokenError, SaslError, ServerRefused};
pub use mechanism::{Mechanism, UnsupportedMechanism};
pub use oauthbearer::{
    Algorithm, Curve, Extensions, InvalidExtension, Jwks, JwksError, PublicKey, SignatureCheck, SignedTokens,
    TokenError, TokenLifetime, TokenRules, TokenValidator, UnsecuredTokens,
};
pub use password::{ADMINISTRATOR, NODE, UsedPassword};
pub use plain::PlainUsers;
pub use scram::{
    ITERATIONS, ITERATIONS_CREATED, ScramCredential, ScramCredentials, ScramMechanism, random_text,
};
pub use server::{Authenticated, Exchange, GssapiServer, Step, session_lifetime_ms};
