//! The HTTP/1.1 server of the APIs, the console and the pages of a node: keep-alive, asynchronous handlers, streams in both directions, TLS
//! and limits. An application implements [`Service`], and calls [`serve`] or [`ServerThread::serve`].
//!
//! | file | content |
//! |---|---|
//! | `settings`, `limits` | the settings and limits, and their keys in a file |
//! | `request`, `body`, `accept`, `parameters`, `routes` | what a handler reads |
//! | `response`, `event`, `refusal` | what a handler answers |
//! | `binding` | the sockets for a host name |
//! | `listener` | accepts connections, makes room for new ones, renews certificates, and stops |
//! | `thread` | a server on a thread of its own |
//! | `connection`, `socket`, `half_close`, `activity` | one connection, and its time limits |
//! | `exchange`, `outgoing` | one request on its way to the handler, and the response on its way back |
//! | `browsers` | the checks of `Origin` and `Host`, and CORS |
//! | `budget` | what all connections share: bytes in flight, and streams |
//!
//! *Invariant:* a stream that breaks never looks complete.
//! *Invariant:* silent clients keep nobody out, and memory grows only with the bytes that have arrived.
//! *Boundary:* there is no format of bodies here. The application words every [`Refusal`].

mod accept;
mod activity;
mod binding;
mod body;
mod browsers;
mod budget;
mod connection;
mod event;
mod exchange;
mod half_close;
mod limits;
mod listener;
mod outgoing;
mod parameters;
mod refusal;
mod request;
mod response;
mod routes;
mod settings;
mod socket;
#[cfg(test)]
mod tests;
mod thread;

pub use hyper::{HeaderMap, Method, StatusCode, header};
pub use net::tls::ServerTls;
pub use web::access::{Credentials, LoginError, TrustedProxy};

pub use binding::{bind_all, bind_each, look_up};
pub use body::Body;
pub use event::Event;
pub use exchange::Service;
pub use limits::Limits;
pub use listener::serve;
pub use parameters::{Parameters, decode_segment};
pub use refusal::Refusal;
pub use request::Request;
pub use response::{Broken, Response, Sink};
pub use routes::Routes;
pub use settings::{Purpose, Settings, read_tls};
pub use thread::{ServerThread, Serving};
