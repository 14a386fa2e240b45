//! The connection to the active controller, with the same requests in this process and to another node.
//!
//! A broker registers, sends heartbeats, reports replicas and forwards its clients' requests through one
//! [`ControllerChannel`], which finds the leader of the metadata quorum and retries if the leader has changed.
//!
//! *Boundary:* only the controller's handlers interpret requests; this crate does not read their fields.

mod attempts;
mod channel;
#[cfg(test)]
mod channel_test;
mod controller_request;
mod envelope;
mod local;
mod messages;

pub use channel::{ChannelError, ControllerChannel};
pub use controller_request::ControllerRequest;
pub use envelope::pack as pack_envelope;
pub use local::LocalController;
