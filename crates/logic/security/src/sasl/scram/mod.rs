//! SCRAM (RFC 5802, RFC 7677): the client proves that it knows the password, and the server that it knows the user.

mod client;
mod credential;
mod messages;
mod server;

pub(super) use client::ScramClient;
pub use credential::{ITERATIONS, ITERATIONS_CREATED, ScramCredential, ScramMechanism, random_text};
pub use server::ScramCredentials;
pub(super) use server::{ScramAnswer, ScramServer};

#[cfg(test)]
mod exchange_test;
#[cfg(test)]
mod tokens_test;
