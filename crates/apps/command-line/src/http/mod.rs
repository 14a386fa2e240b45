//! Starts and stops the servers for HTTP: inside a node, or alone for any cluster.
//!
//! | file | content |
//! |---|---|
//! | `sockets`, `way_in` | listening, and connecting to the own node; the console uses them, too |
//! | `kind` | what differs between the services |
//! | `file`, `trust` | the properties file of a service, and its trust stores |
//! | `service` | a service from its settings to its end |
//! | `of_node`, `alone` | the services of `milena start`, and a service as a command |
//! | `restartable` | the services of a cluster for tests |
//! | `registry`, `rest` | the schema registry, and the HTTP API |

pub(crate) mod alone;
pub(crate) mod file;
mod kind;
mod of_node;
pub(crate) mod registry;
pub(crate) mod rest;
mod restartable;
mod service;
pub(crate) mod sockets;
mod trust;
pub(crate) mod way_in;

pub(crate) use self::alone::serve_alone;
pub(crate) use self::of_node::NodeServices;
pub(crate) use self::restartable::RestartableServices;

/// The services of a node, in the order of their start. A service may use those before it.
static KINDS: &[&kind::Kind] = &[&registry::KIND, &rest::KIND];
