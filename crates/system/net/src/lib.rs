//! Listeners, connections, frames on sockets, and the order in which requests take effect.
//!
//! A node gives [`server::Server`] a [`Service`]; every connection is one task that reads a frame, awaits
//! [`Service::call`], and writes the [`Answer`]s in the order in which the requests arrived.
//!
//! *Invariant:* of one connection, a request's side effects are complete before the next request starts, whether it is
//! answered or not. Only waits ([`Answer::Later`]) overlap.
//! *Invariant:* an answer that reports state is computed after all answers before it have been sent
//! ([`Service::tells_state`]).
//! *Invariant:* memory grows with the bytes that arrived, never with the announced length.
//! *Boundary:* no message is decoded here except the request header.

mod authentication;
pub mod client;
mod close_reason;
mod connection_context;
mod foreign_protocol;
mod frame;
#[cfg(test)]
mod frame_test;
pub mod gssapi;
mod jaas_file;
mod reserved_port;
pub mod server;
mod service;
pub mod tls;
mod vectored;

pub use protocol::frame::RequestHeader;

pub use authentication::Authentication;
pub use close_reason::CloseReason;
pub use connection_context::{ClientSoftware, ConnectionContext};
pub use foreign_protocol::ForeignProtocol;
pub use frame::{FrameBuffer, FrameError};
pub use jaas_file::NamedJaasFile;
pub use reserved_port::reserve_port;
pub use service::{Answer, Chunk, Request, Response, Service, Waiting};
