//! Kerberos 5 (RFC 4120) as SASL's mechanism GSSAPI (RFC 4121, RFC 4752), and the formats of its files.
//!
//! *Invariant:* a client's name comes only from a decrypted ticket. Checksums are compared in constant time. Keys cannot be printed.
//! *Boundary:* time and random bytes are arguments ([`Fresh`]). Files and connections are in `kerberos-login`.
//!
//! `docs/decisions/0038-kerberos.md` names the test for each rule of the two RFCs.

mod acceptor;
#[cfg(test)]
mod acceptor_test;
mod admission;
mod asn1;
mod binary;
mod config;
pub mod dns;
mod error;
#[cfg(test)]
mod formats_test;
mod initiator;
mod kdc;
mod key;
mod keytab;
mod name;
mod replay;
#[cfg(any(test, feature = "testing"))]
pub mod testing;
mod ticket;
mod ticket_cache;
mod token;
#[cfg(test)]
mod token_test;

pub use acceptor::{Accepted, Accepting};
pub use admission::{Service, ServiceName};
pub use config::{Config, Include};
pub use error::{Cause, Error, Result};
pub use initiator::Initiating;
pub use kdc::{KdcExchange, KdcStep};
pub use key::{Enctype, Fresh};
pub use keytab::Keytab;
pub use name::Name;
pub use replay::ReplayCache;
pub use ticket::{Renewal, Ticket};
pub use ticket_cache::TicketCache;
pub use token::MESSAGE_BYTES_MAX;
