//! HTTP: the [`client`] for the services that a node asks, and the rules of [`access`] that the console and the APIs share. The server is
//! the crate `web-api`.

pub mod access;
pub mod client;

/// Where a service of Milena shows the word with which it has announced itself, so that a client can tell it from another program at the
/// same address.
pub const INSTANCE_PATH: &str = "/milena/instance";
