//! A server for AMQP 1.0 with the rules of JMS, whose messages and state are in Kafka's topics. It has no socket and no clock: the crate
//! `amqp` passes bytes, records and the time to [`Server`], and carries out what that asks for.
//!
//! | module | content |
//! |---|---|
//! | `codec`, `frames` | AMQP's types, and the frames of a server |
//! | `message` | a message, and its form as a record |
//! | `selector` | the filters of JMS |
//! | `address` | the names of destinations, and of their topics |
//! | `store` | destinations, subscriptions, and what each has finished |
//! | `server` | connections, sessions, links and transactions |
//!
//! *Invariant:* a message is accepted only after the brokers have acknowledged its record.
//! *Invariant:* a message that may have been delivered before says so, also after a crash.
//! *Invariant:* the sends and the acknowledgements of a transaction are in one transaction of Kafka.

mod address;
mod codec;
mod error;
mod frames;
mod message;
mod selector;
mod server;
mod store;

pub use address::{Kind, colliding_topic};
pub use error::{Condition, Error};
pub use message::{Header, Message, Record, Stored};
pub use selector::Selector;
pub use server::{
    Commit, ConnectionId, DestinationReport, Limits, Need, Opening, Outages, Outgoing, Place, Position,
    Right, Sending, Server, SubscriptionReport, Ticket, TopicFacts, Totals, Written,
};
pub use store::Extent;
pub use store::records::StateRecord;
