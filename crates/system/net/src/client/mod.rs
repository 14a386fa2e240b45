//! Connections to nodes, opened by a client or by another node of the cluster.

mod addresses;
mod api_connection;
mod backoff_connector;
mod connection;
#[cfg(test)]
mod connection_test;
mod connector;
mod error;
mod sasl;

pub use addresses::{connect_tcp, connect_to_any};
pub use api_connection::{ApiConnection, ApiConnectionSettings, CallError, ExpectedBroker};
pub use connection::{Connection, ConnectionSettings, PendingResponse, Traffic};
pub use connector::{Connector, OpeningStream, Stream, TlsConnector};
pub use error::ConnectionError;
pub use sasl::{SaslLogin, TokenSource};
