//! Opens connections: over TCP, with TLS or without, or in a simulated network.

use std::fmt;
use std::future::Future;
use std::io;
use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use ::io::Entropy;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::lookup_host;
use tokio::time::timeout;

use super::addresses::connect_to_any;
use super::backoff_connector::BackoffConnector;
use super::connection::open_stream;
use super::{Connection, ConnectionError, ConnectionSettings};
use crate::tls::ClientTls;

/// A stream of bytes to a node and back.
pub trait Stream: AsyncRead + AsyncWrite + Send + Unpin {}

impl<S: AsyncRead + AsyncWrite + Send + Unpin> Stream for S {}

/// A stream that is being opened.
pub type OpeningStream = Opening<'static>;

type Opening<'a> = Pin<Box<dyn Future<Output = io::Result<Box<dyn Stream>>> + Send + 'a>>;

/// Opens streams to nodes; cheap to clone.
#[derive(Clone, Default)]
pub enum Connector {
    /// Over TCP.
    #[default]
    Tcp,
    /// In a simulated network. The argument is host:port.
    Simulated(Arc<dyn Fn(&str) -> OpeningStream + Send + Sync>),
    /// Another connector, with TLS.
    Tls(Arc<TlsConnector>),
    /// Another connector, with more time for addresses that did not answer.
    Backoff(Arc<BackoffConnector>),
}

/// Opens streams, and speaks TLS over them.
pub struct TlsConnector {
    inner: Connector,
    tls: ClientTls,
}

impl Connector {
    /// Speaks TLS over the streams.
    #[must_use]
    pub fn with_tls(self, tls: ClientTls) -> Self {
        match self {
            // The timeout has to cover the handshake, too.
            Self::Backoff(backoff) => Self::Backoff(Arc::new(backoff.with_tls(tls))),
            inner => Self::Tls(Arc::new(TlsConnector { inner, tls })),
        }
    }

    /// Increases the timeout after each failed connection to the same address, up to `connect_timeout_max` (KIP-601).
    #[must_use]
    pub fn with_growing_timeout(self, connect_timeout_max: Duration, entropy: Entropy) -> Self {
        Self::Backoff(Arc::new(BackoffConnector::new(self, connect_timeout_max, entropy)))
    }

    /// Whether the connections have TLS.
    pub fn has_tls(&self) -> bool {
        match self {
            Self::Tls(_) => true,
            Self::Backoff(backoff) => backoff.inner().has_tls(),
            Self::Tcp | Self::Simulated(_) => false,
        }
    }

    /// Connects to `address`, host:port.
    ///
    /// # Errors
    /// As [`Connection::connect`].
    #[::io::boxed]
    pub async fn connect(
        &self,
        address: &str,
        settings: ConnectionSettings,
    ) -> Result<Connection, ConnectionError> {
        match self {
            Self::Tcp => return Connection::connect(address, settings).await,
            Self::Backoff(backoff) => return Box::pin(backoff.connect(address, settings)).await,
            Self::Simulated(_) | Self::Tls(_) => {}
        }
        let after = settings.connect_timeout;
        match timeout(after, self.open(address, &settings)).await {
            Ok(Ok(stream)) => Ok(Connection::over(stream, settings)),
            Ok(Err(error)) => {
                Err(ConnectionError::Connect { address: address.to_owned(), error: Arc::new(error) })
            }
            Err(_) => Err(ConnectionError::ConnectTimedOut { address: address.to_owned(), after }),
        }
    }
}

impl Connector {
    /// Opens a connection to `address`, host:port, and closes it without a byte, to learn whether a process listens there.
    ///
    /// # Errors
    /// `ConnectionRefused` only if each address of the host refuses, which its machine does when no process listens.
    /// `TimedOut` after `time_limit`. Every error but the first says nothing about the process.
    #[::io::boxed]
    pub async fn knock(&self, address: &str, time_limit: Duration) -> io::Result<()> {
        let attempt = async {
            match self.innermost() {
                Self::Simulated(open) => open(address).await.map(drop),
                _ => knock_each(address, time_limit).await,
            }
        };
        timeout(time_limit, attempt).await.unwrap_or_else(|_| Err(io::ErrorKind::TimedOut.into()))
    }

    /// What opens the streams: over TCP, or in a simulated network.
    fn innermost(&self) -> &Self {
        match self {
            Self::Tls(connector) => connector.inner.innermost(),
            Self::Backoff(backoff) => backoff.inner().innermost(),
            Self::Tcp | Self::Simulated(_) => self,
        }
    }

    /// A stream that can be used.
    fn open<'a>(&'a self, address: &'a str, settings: &'a ConnectionSettings) -> Opening<'a> {
        match self {
            Self::Simulated(open) => open(address),
            Self::Backoff(backoff) => backoff.inner().open(address, settings),
            Self::Tcp => Box::pin(async move {
                let stream = open_stream(address, settings).await?;
                stream.set_nodelay(true)?;
                Ok(Box::new(stream) as _)
            }),
            Self::Tls(connector) => Box::pin(async move {
                let stream = connector.inner.open(address, settings).await?;
                Ok(Box::new(connector.tls.connect(address, stream).await?) as _)
            }),
        }
    }
}

impl kerberos_login::Transport for Connector {
    fn connect<'a>(
        &'a self,
        host: &'a str,
        port: u16,
    ) -> ::io::BoxFuture<'a, io::Result<Box<dyn kerberos_login::Stream>>> {
        Box::pin(async move {
            let address =
                if host.contains(':') { format!("[{host}]:{port}") } else { format!("{host}:{port}") };
            let stream = self.innermost().open(&address, &ConnectionSettings::default()).await?;
            Ok(Box::new(stream) as Box<dyn kerberos_login::Stream>)
        })
    }
}

async fn knock_each(address: &str, time_limit: Duration) -> io::Result<()> {
    let addresses: Vec<_> = lookup_host(address).await?.collect();
    let Err(errors) = connect_to_any(&addresses, time_limit, None).await else { return Ok(()) };
    // Any other error comes before a refusal.
    let error = errors.into_iter().min_by_key(|error| error.kind() == io::ErrorKind::ConnectionRefused);
    Err(error.unwrap_or_else(|| io::ErrorKind::NotFound.into()))
}

impl fmt::Debug for Connector {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Tcp => "Tcp",
            Self::Simulated(_) => "Simulated",
            Self::Tls(_) => "Tls",
            Self::Backoff(_) => "Backoff",
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const TIMEOUT: Duration = Duration::from_secs(10);

    #[tokio::test]
    async fn a_port_refuses_only_without_a_process_that_listens() {
        let listener = std::net::TcpListener::bind(("127.0.0.1", 0)).expect("a port is free");
        let address = listener.local_addr().expect("bound").to_string();
        let connector = Connector::Tcp.with_growing_timeout(TIMEOUT, Entropy::from_seed(1));
        connector.knock(&address, TIMEOUT).await.expect("it listens, and accepts nothing");
        drop(listener);
        let refused = connector.knock(&address, TIMEOUT).await.map_err(|error| error.kind());
        assert_eq!(refused, Err(io::ErrorKind::ConnectionRefused));
    }

    #[tokio::test(start_paused = true)]
    async fn a_host_that_does_not_answer_does_not_refuse() {
        let connector = Connector::Simulated(Arc::new(|_| Box::pin(std::future::pending())));
        let silent = connector.knock("a:1", TIMEOUT).await.map_err(|error| error.kind());
        assert_eq!(silent, Err(io::ErrorKind::TimedOut));
    }
}
