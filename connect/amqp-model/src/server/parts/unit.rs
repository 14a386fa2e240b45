//! What a transaction holds.

use std::collections::BTreeSet;
use std::sync::Arc;

use super::link::Ticket;
use crate::codec::Fields;
use crate::error::{Condition, Error};
use crate::message::Message;
use crate::server::budget::Charge;
use crate::store::{DestinationId, LinkId, Span, SubscriptionId};

/// A message for a topic.
#[derive(Clone, Debug)]
pub struct Outgoing {
    /// The topic.
    pub topic: Arc<str>,
    /// `None`: by its key.
    pub partition: Option<usize>,
    /// The message.
    pub message: Arc<Message>,
    pub(crate) destination: DestinationId,
    pub(crate) topic_id: [u8; 16],
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Outcome {
    Accepted,
    /// It becomes a dead letter at once.
    Rejected,
    /// It returns as it was.
    Released,
    /// It returns, and the delivery counts.
    Failed,
    /// It returns marked as redelivered, and the delivery does not count.
    InDoubt,
    /// It is in its queue of dead letters.
    Buried,
}

#[derive(Clone, Copy)]
pub(crate) struct Settlement {
    pub(crate) subscription: SubscriptionId,
    pub(crate) span: Span,
    pub(crate) outcome: Outcome,
}

/// What succeeds or fails as a whole: the transaction of a client, or the move of a dead letter.
pub(crate) struct Unit {
    pub(crate) sends: Vec<Outgoing>,
    pub(crate) settlements: Vec<Settlement>,
    pub(crate) ticket: Option<Ticket>,
    /// A commit that it shared has failed.
    pub(crate) is_alone: bool,
    pub(crate) charge: Charge,
}

pub(crate) struct Transaction {
    pub(crate) coordinator: LinkId,
    pub(crate) unit: Unit,
    /// Why it cannot be committed.
    pub(crate) failure: Option<Error>,
    /// The links on which a message of it has started and not ended. It cannot be committed without that message.
    pub(crate) incomplete: BTreeSet<LinkId>,
    /// The queues that had no room for its messages. Its unit has a ticket while the commit waits for them.
    pub(crate) full_queues: BTreeSet<DestinationId>,
}

/// The id in a `transactional-state` or a `discharge`.
pub(crate) fn id_in(fields: &Fields<'_>) -> Result<u64, Error> {
    fields.binary(0)?.and_then(|id| id.try_into().ok()).map(u64::from_be_bytes).ok_or_else(unknown)
}

pub(crate) fn unknown() -> Error {
    Condition::TransactionUnknown.because("this connection has no such transaction")
}

/// It keeps the condition of the cause. For `amqp:transaction:rollback`, Qpid JMS would tell its application that the result is in doubt.
pub(crate) fn rolled_back(cause: &Error) -> Error {
    cause.condition.because(format!("the transaction is rolled back: {cause}"))
}

pub(crate) fn no_xa() -> Error {
    Condition::NotImplemented.because("this server has no XA transactions; use a transacted session")
}

pub(crate) fn stopping() -> Error {
    Condition::ConnectionForced.because("the server stops")
}
