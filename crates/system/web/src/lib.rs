//! HTTP: the [`server`] with the pages of a node, the [`site`] for the console, and the [`client`] for the services that a node
//! asks. The console and the servers for programs share the rules of [`access`].

pub mod access;
pub mod client;
pub mod server;
pub mod site;
