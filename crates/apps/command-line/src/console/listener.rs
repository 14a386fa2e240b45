//! The sockets of a console.

use std::net::TcpListener;

use config::{ConsoleListener, ConsoleUrl};
use terminal::failure::Failure;

use crate::http::sockets::{self, loopback};

const DEFAULT_PORT: u16 = 9080;

/// Listens where `listener` says; without one, on the loopback interface. Warns if logins would cross a network unencrypted.
///
/// # Errors
/// If the address is taken, or is not one of this machine.
pub(super) fn bind(
    listener: Option<&ConsoleListener>,
    url: Option<&ConsoleUrl>,
    has_tls: bool,
) -> Result<Vec<TcpListener>, Failure> {
    let bind = |listener: &ConsoleListener| sockets::bind(listener, "console", "the console");
    let Some(listener) = listener else {
        // A proxy could not follow to another port.
        return bind(&loopback(DEFAULT_PORT))
            .or_else(|taken| if url.is_some() { Err(taken) } else { bind(&loopback(0)) });
    };
    let bound = bind(listener)?;
    if !has_tls && !sockets::are_local(&bound) && !url.is_some_and(|url| url.uses_tls) {
        tracing::warn!(
            listener = sockets::written(listener),
            "the console has no TLS, so the network can read its credentials and pages: give it a certificate, or put it behind a TLS proxy"
        );
    }
    Ok(bound)
}
