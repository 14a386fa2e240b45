//! The data that the files of the machine share.

mod connection;
mod link;
mod unit;

pub use connection::Need;
pub(crate) use connection::{
    CHANNEL_MAX, Channel, Connection, HANDLE_MAX, OUTPUT_BYTES_MAX, Partial, Phase, Session, Stop, short,
};
pub use link::{ConnectionId, Opening, Right, Ticket};
pub(crate) use link::{Ending, LinkFlow, Target, accepted};
pub use unit::Outgoing;
pub(crate) use unit::{Outcome, Settlement, Transaction, Unit, id_in, no_xa, rolled_back, stopping, unknown};
