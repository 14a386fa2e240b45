//! Connects to one of the addresses of a name (`client.dns.lookup=use_all_dns_ips`). An address that does not answer does not delay
//! the others: the next is tried at the same time.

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
/// Of the last address, if all have failed.
pub(super) async fn connect(address: &str, receive_buffer_bytes: Option<usize>) -> io::Result<TcpStream> {
    let addresses: Vec<SocketAddr> = lookup_host(address).await?.collect();
    first_of(&addresses, move |address| open(address, receive_buffer_bytes)).await
}

async fn open(address: SocketAddr, receive_buffer_bytes: Option<usize>) -> io::Result<TcpStream> {
    let Some(bytes) = receive_buffer_bytes else { return TcpStream::connect(address).await };
    let socket = if address.is_ipv4() { TcpSocket::new_v4()? } else { TcpSocket::new_v6()? };
    // The window is agreed on while connecting.
    socket.set_recv_buffer_size(u32::try_from(bytes).unwrap_or(u32::MAX))?;
    socket.connect(address).await
}

async fn first_of<T, F>(addresses: &[SocketAddr], open: impl Fn(SocketAddr) -> F) -> io::Result<T>
where
    T: Send + 'static,
    F: Future<Output = io::Result<T>> + Send + 'static,
{
    let mut refusal = io::ErrorKind::NotFound.into();
    // Attempts that are not needed any more end with the set.
    let mut attempts = TaskSet::new();
    let mut waiting = addresses.iter();
    loop {
        if let Some(address) = waiting.next() {
            attempts.spawn(open(*address));
        }
        let ended = match waiting.len() {
            0 => attempts.join_next().await,
            _ => match timeout(HEAD_START, attempts.join_next()).await {
                Ok(ended) => ended,
                Err(_) => continue,
            },
        };
        match ended {
            None => return Err(refusal),
            Some(Ok(Ok(stream))) => return Ok(stream),
            Some(Ok(Err(error))) => refusal = error,
            Some(Err(error)) => refusal = io::Error::other(error),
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
            let opened = first_of(&addresses, open).await.map_err(|error| error.kind());
            (opened, begun.elapsed())
        };
        assert_eq!(first(&[2, 7, 8]).await, (Ok(7), Duration::ZERO));
        assert_eq!(first(&[1, 7]).await, (Ok(7), HEAD_START));
        assert_eq!(first(&[1, 2, 1, 7]).await, (Ok(7), 2 * HEAD_START));
        assert_eq!(first(&[2, 2]).await.0, Err(io::ErrorKind::ConnectionRefused));
        assert_eq!(first(&[]).await.0, Err(io::ErrorKind::NotFound));
    }
}
