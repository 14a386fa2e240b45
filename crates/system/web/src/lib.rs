//! HTTP: the [`client`] for the services that a node asks, and the rules of [`access`] that the console and the APIs share. The server is
//! the crate `web-api`.

pub mod access;
pub mod client;
