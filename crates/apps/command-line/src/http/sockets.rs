//! The sockets of the console, the schema registry and the HTTP API.

use std::io::ErrorKind;
use std::net::{Ipv4Addr, TcpListener};

use config::ConsoleListener;
use terminal::failure::{Failure, with_help};

/// The listener of a server for this machine only.
pub(crate) fn loopback(port: u16) -> ConsoleListener {
    ConsoleListener { host: Some(Ipv4Addr::LOCALHOST.to_string()), port }
}

/// Listens where `listener` says. The verb and the title of the server are for the error.
///
/// # Errors
/// If the address is taken, or is not one of this machine.
pub(crate) fn bind(listener: &ConsoleListener, verb: &str, title: &str) -> Result<Vec<TcpListener>, Failure> {
    let bound = web_api::bind_all(listener.host.as_deref().unwrap_or_default(), listener.port);
    bound.map_err(|error| {
        let code = if error.kind() == ErrorKind::AddrInUse { "port-taken" } else { "listen-address" };
        let help =
            format!("unless Milena runs already, name another address with milena.{verb}.listener, or with --listener of milena {verb}");
        let reason = format!("{title} cannot listen at {}: {error}", written(listener));
        Failure::runtime(code, with_help(code, &reason, &help))
    })
}

/// A listener as the settings have it.
pub(crate) fn written(listener: &ConsoleListener) -> String {
    format!("{}:{}", listener.host.as_deref().unwrap_or_default(), listener.port)
}

/// Whether only this machine reaches the sockets.
pub(crate) fn are_local(sockets: &[TcpListener]) -> bool {
    sockets.iter().all(|socket| socket.local_addr().is_ok_and(|address| address.ip().is_loopback()))
}
