//! What a link is for, and how it ends.

use std::sync::Arc;

use crate::address::Kind;
use crate::codec::{Writer, codes};
use crate::store::{DestinationId, LinkId};

/// Names a connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct ConnectionId(pub(crate) u64);

/// What a link needs, on the topic of its destination.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Right {
    /// For a consumer.
    Read,
    /// For a producer.
    Write,
}

/// A question about a topic, which is created if it is missing.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Opening {
    /// Of the destination.
    pub name: Arc<str>,
    /// Of its topic.
    pub topic: Arc<str>,
    /// The right of the user that has to be checked.
    pub right: Option<Right>,
    /// Whether the server uses the topic already, and needs only its ends.
    pub is_open: bool,
    /// Whether the request must fail if the topic's retention would delete waiting messages.
    pub checks_retention: bool,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Target {
    /// With the kind, if the client has specified one.
    Fixed(DestinationId, Option<Kind>),
    /// Each message has its address.
    Any,
    Coordinator,
}

/// Decides what becomes of the messages that a consumer has not settled.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Ending {
    /// A client of JMS has settled all that its application has seen. The rest was only prefetched.
    Orderly,
    /// The oldest message may have killed the consumer, so it has failed. The others are only marked: otherwise one bad message would
    /// take a thousand prefetched ones to the dead letters.
    Lost,
    /// The server is the cause, so all are only marked.
    Forced,
}

/// The part of `flow` that is about a link.
#[derive(Clone, Copy)]
pub(crate) struct LinkFlow {
    pub(crate) handle: u32,
    pub(crate) delivery_count: u32,
    pub(crate) credit: u32,
    pub(crate) is_drained: bool,
}

/// Names the message that an answer is for.
#[derive(Clone, Copy, Debug)]
pub struct Ticket {
    pub(crate) connection: ConnectionId,
    pub(crate) link: LinkId,
    /// `None` if the client wants no answer.
    pub(crate) delivery: Option<u32>,
}

pub(crate) fn accepted(state: &mut Writer<'_>) {
    state.descriptor(codes::ACCEPTED).encoded(&[0x45]);
}
