//! Connects to one of the addresses of a name (`client.dns.lookup=use_all_dns_ips`). An address that does not answer does not delay
//! the others: the next is tried at the same time.
//!
//! *Invariant:* every outgoing connection of the program is opened here (`xtask/tests/tidy/connections.rs`).

use std::io;
use std::net::SocketAddr;
use std::time::Duration;

use ::io::TaskSet;
use tokio::net::{TcpSocket, TcpStream, lookup_host};
use tokio::time::timeout;

/// How long an attempt runs before the next one starts, as RFC 8305 recommends.
const HEAD_START: Duration = Duration::from_millis(250);

/// Connects to `address`, host:port: to the first of its addresses that accepts, in the order of the resolver.
///
/// # Errors
/// `TimedOut` after `time_limit`, which includes the resolution of the name. Otherwise the error of the resolver, or of the last address.
#[::io::boxed]
pub async fn connect_tcp(address: &str, time_limit: Duration) -> io::Result<TcpStream> {
    let connected = timeout(time_limit, connect(address, time_limit, None)).await;
    connected.unwrap_or_else(|_| Err(io::ErrorKind::TimedOut.into()))
}

/// Resolves `address`, host:port, and calls [`connect_to_any`]. The error is that of the last address.
pub(super) async fn connect(
    address: &str,
    time_limit: Duration,
    receive_buffer_bytes: Option<usize>,
) -> io::Result<TcpStream> {
    let addresses: Vec<SocketAddr> = lookup_host(address).await?.collect();
    let connected = connect_to_any(&addresses, time_limit, receive_buffer_bytes).await;
    connected.map_err(|mut errors| errors.pop().unwrap_or_else(|| io::ErrorKind::NotFound.into()))
}

/// Connects to the first of `addresses` that accepts. The attempts start early enough that each address has at least an equal share of
/// `time_limit`. The caller enforces the limit, because the limit also covers the resolution of the name and any handshake.
///
/// # Errors
/// One for each address, in the order in which the attempts have failed.
#[::io::boxed]
pub async fn connect_to_any(
    addresses: &[SocketAddr],
    time_limit: Duration,
    receive_buffer_bytes: Option<usize>,
) -> Result<TcpStream, Vec<io::Error>> {
    first_of(addresses, time_limit, move |address| open(address, receive_buffer_bytes)).await
}

async fn open(address: SocketAddr, receive_buffer_bytes: Option<usize>) -> io::Result<TcpStream> {
    let Some(bytes) = receive_buffer_bytes else { return TcpStream::connect(address).await };
    let socket = if address.is_ipv4() { TcpSocket::new_v4()? } else { TcpSocket::new_v6()? };
    // The window is agreed on while connecting.
    socket.set_recv_buffer_size(u32::try_from(bytes).unwrap_or(u32::MAX))?;
    socket.connect(address).await
}

async fn first_of<T, F>(
    addresses: &[SocketAddr],
    time_limit: Duration,
    open: impl Fn(SocketAddr) -> F,
) -> Result<T, Vec<io::Error>>
where
    T: Send + 'static,
    F: Future<Output = io::Result<T>> + Send + 'static,
{
    let head_start = HEAD_START.min(time_limit / addresses.len().max(1) as u32);
    let mut errors = Vec::new();
    // Attempts that are not needed any more end with the set.
    let mut attempts = TaskSet::new();
    let mut waiting = addresses.iter();
    loop {
        if let Some(address) = waiting.next() {
            attempts.spawn(open(*address));
        }
        let ended = match waiting.len() {
            0 => attempts.join_next().await,
            _ => match timeout(head_start, attempts.join_next()).await {
                Ok(ended) => ended,
                Err(_) => continue,
            },
        };
        match ended {
            None => return Err(errors),
            Some(Ok(Ok(stream))) => return Ok(stream),
            Some(Ok(Err(error))) => errors.push(error),
            Some(Err(error)) => errors.push(io::Error::other(error)),
        }
    }
}

#[cfg(test)]
mod tests {
    use tokio::time::Instant;

    use super::*;

    /// The port says how an address behaves.
    async fn open(address: SocketAddr) -> io::Result<u16> {
        match address.port() {
            1 => std::future::pending().await,
            2 => Err(io::ErrorKind::ConnectionRefused.into()),
            port => Ok(port),
        }
    }

    #[tokio::test(start_paused = true)]
    async fn an_address_that_is_silent_or_refuses_does_not_hide_the_others() {
        let first = async |ports: &[u16]| {
            let addresses: Vec<_> =
                ports.iter().map(|port| SocketAddr::from(([127, 0, 0, 1], *port))).collect();
            let begun = Instant::now();
            let opened = first_of(&addresses, 4 * HEAD_START, open).await.map_err(|errors| errors.len());
            (opened, begun.elapsed())
        };
        assert_eq!(first(&[2, 7, 8]).await, (Ok(7), Duration::ZERO));
        assert_eq!(first(&[1, 7]).await, (Ok(7), HEAD_START));
        assert_eq!(first(&[1, 2, 1, 7]).await, (Ok(7), 2 * HEAD_START));
        assert_eq!(
            first(&[1, 1, 1, 1, 7]).await,
            (Ok(7), Duration::from_millis(800)),
            "each has a fifth of a second"
        );
        assert_eq!(first(&[2, 2]).await.0, Err(2));
        assert_eq!(first(&[]).await.0, Err(0));
    }
}
