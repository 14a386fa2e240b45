//! Who a client is, and what it may do: the rules, without a socket, a file or a clock.
//!
//! - [`acl`]: whether a principal may do something to a resource, and which rule decides.
//! - [`sasl`]: both sides of an authentication, as machines that take a message and return the next one.
//! - [`jaas`]: the login modules of a `server.properties`, read as data.
//! - [`aws`]: keys and signatures for AWS.
//! - [`der`]: the encoding of certificates and key stores.
//! - [`java_options`]: settings that Kafka's users give to Java.
//! - [`mapping`]: which principal the owner of a certificate is.
//!
//! *Invariant:* secrets are compared in constant time, and have the type [`Secret`], which cannot be printed.
//! *Boundary:* time, random bytes and the check of a token's signature are arguments.

pub mod acl;
pub mod aws;
pub mod der;
mod identity;
pub mod jaas;
pub mod java_options;
pub mod mapping;
mod principal;
pub mod sasl;
mod secret;
mod token_secret;

pub use identity::{GroupSource, Groups, Identity, Proof, TooManyGroups};
pub use principal::{ParsePrincipalError, Principal};
pub use secret::Secret;
pub use token_secret::TokenSecret;
pub use types::base64;
