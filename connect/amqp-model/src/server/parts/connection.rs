//! A connection and its sessions.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::link::{ConnectionId, Opening, Right};
use super::unit::Transaction;
use crate::error::{Condition, Error};
use crate::frames::Output;
use crate::message::Message;
use crate::store::{DestinationId, LinkId, Span};

/// Deliveries wait while a client has so many bytes to fetch.
pub(crate) const OUTPUT_BYTES_MAX: usize = 256 << 10;

pub(crate) const CHANNEL_MAX: u16 = 4095;

pub(crate) const HANDLE_MAX: u32 = 65_535;

const NAME_BYTES_MAX: usize = 512;

/// What a connection waits for. After the answer, the driver passes the remaining bytes again.
pub enum Need {
    /// [`Server::logged_in`] answers.
    #[allow(missing_docs, reason = "of SASL PLAIN")]
    Login { user: String, password: String },
    /// [`Server::opened`] answers.
    Opening(Opening),
}

/// Why a frame is not finished.
pub(crate) enum Stop {
    Need(Need),
    Close(Error),
}

impl From<Error> for Stop {
    fn from(error: Error) -> Self {
        Self::Close(error)
    }
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Phase {
    #[default]
    FirstHeader,
    Login,
    SecondHeader,
    Opening,
    Open,
    Closed,
}

/// A session of a connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Channel {
    pub(crate) connection: ConnectionId,
    pub(crate) number: u16,
}

#[derive(Default)]
pub(crate) struct Connection {
    pub(crate) phase: Phase,
    /// Its address, for people.
    pub(crate) peer: String,
    pub(crate) user: Option<String>,
    /// The client id of JMS.
    pub(crate) container: String,
    pub(crate) is_sole: bool,
    pub(crate) frame_bytes_max: usize,
    pub(crate) idle_ms: Option<u32>,
    pub(crate) output: Output,
    /// Whether a delivery waits for room in the output.
    pub(crate) is_congested: bool,
    /// Of its messages that are on their way to the brokers.
    pub(crate) sending_weight: usize,
    /// Whether it has changed a stored subscription.
    pub(crate) has_settled: bool,
    pub(crate) sessions: BTreeMap<u16, Session>,
    pub(crate) transactions: BTreeMap<u64, Transaction>,
    pub(crate) grants: BTreeSet<(DestinationId, Right)>,
    /// For the frame that has waited.
    pub(crate) answer: Option<Result<DestinationId, Error>>,
}

#[derive(Default)]
pub(crate) struct Session {
    /// These three count frames.
    pub(crate) next_incoming: u32,
    pub(crate) next_outgoing: u32,
    pub(crate) client_window: u32,
    pub(crate) next_delivery: u32,
    /// By handle. `None`: the server has detached the link, and the client has not answered yet.
    pub(crate) links: BTreeMap<u32, Option<LinkId>>,
    /// By delivery id.
    pub(crate) unsettled: BTreeMap<u32, (LinkId, Span)>,
    /// The delivery whose further frames wait for room.
    pub(crate) partial: Option<Partial>,
}

pub(crate) struct Partial {
    pub(crate) handle: u32,
    pub(crate) message: Arc<Message>,
    /// Of its sections.
    pub(crate) bytes_sent: usize,
}

/// A name that the server keeps.
pub(crate) fn short(name: &str) -> Result<&str, Error> {
    match name.len() {
        ..=NAME_BYTES_MAX => Ok(name),
        _ => Err(Condition::InvalidField.because(format!("a name has more than 512 bytes: {name}"))),
    }
}
