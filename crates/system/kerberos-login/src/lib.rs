//! Kerberos with files and KDCs: what a listener needs to accept logins, and a client to make them.
//!
//! *Invariant:* accepting needs no KDC, and a login never waits while it has a valid ticket.
//! *Boundary:* the protocol is in `kerberos`; connections come from a [`Transport`].

mod acceptor;
mod environment;
mod files;
mod initiator;
mod kdcs;
#[cfg(test)]
mod login_test;
mod options;
mod source;

pub use acceptor::Acceptor;
pub use environment::Environment;
pub use initiator::Initiator;
pub use kdcs::{Stream, Transport};
pub use options::Options;

fn fresh(clock: &io::Clock) -> kerberos::Result<kerberos::Fresh> {
    let mut random = [0; _];
    getrandom::fill(&mut random)
        .map_err(|_| kerberos::Cause::Unavailable.error("the system gives no random bytes"))?;
    Ok(kerberos::Fresh { now_ms: clock.now_ms(), random })
}

fn locked<T>(mutex: &std::sync::Mutex<T>) -> std::sync::MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(std::sync::PoisonError::into_inner)
}
