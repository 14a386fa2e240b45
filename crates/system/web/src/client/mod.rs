//! Requests to services whose addresses are in the settings: one connection for each, or a [`Pool`] of them, with limits for the time and the
//! size of an answer.
//!
//! *Invariant:* a request goes only to the address that its caller gives: redirects are answers, and are not followed.
//! *Invariant:* an answer has at most 1 MiB unless its pool allows more, and has to be complete before its timeout.

mod address;
mod content;
mod pool;
mod proxy;

use std::convert::Infallible;
use std::error::Error;
use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

use bytes::Bytes;
use hyper::body::Body;
use hyper::client::conn::http1;
use hyper_util::rt::TokioIo;
use net::client::{Stream, connect_to_any};
use net::tls::ClientTls;
use tokio::net::{TcpStream, lookup_host};
use tokio::time::{Instant, timeout};

pub use address::{AddressError, HttpAddress};
pub use content::Content;
pub use http_body_util::Full;
pub use hyper::{Method, Request, Response, StatusCode, header};
pub use pool::Pool;
pub use proxy::{Proxy, ProxySettings};

const BODY_BYTES_MAX: usize = 1 << 20;
const HEAD_BYTES_MAX: usize = 64 << 10;

/// Where requests may go.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Reach {
    /// To every address.
    Everywhere,
    /// Not to link-local addresses, where machines in a cloud find their own credentials (CVE-2025-27817), nor to addresses that belong to
    /// no single service, whatever the name in the settings resolves to. If there is a proxy, it looks up names itself, and only
    /// addresses in the settings can be checked here.
    Services,
}

/// How requests are sent.
#[derive(Clone, Debug)]
pub struct Client {
    /// `None`: without TLS.
    pub tls: Option<ClientTls>,
    /// `None`: the service is reached directly.
    pub proxy: Option<Proxy>,
    /// Where requests may go.
    pub reach: Reach,
    /// How long it may take to connect, with the handshake of TLS.
    pub connect_timeout: Duration,
    /// How long the whole answer may take, so that single bytes cannot prolong it.
    pub answer_timeout: Duration,
}

/// Why a request has no answer.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum RequestError {
    /// [`Reach::Services`] excludes this address.
    #[error("{0} is a link-local address or one of many machines: no request goes there")]
    Forbidden(IpAddr),
    /// There is no connection.
    #[error("it cannot be reached: {0}")]
    Unreachable(String),
    /// There is no connection in time.
    #[error("it cannot be reached within {} ms", .0.as_millis())]
    ConnectTimedOut(Duration),
    /// The answer is not complete in time.
    #[error("there is no complete answer within {} ms", .0.as_millis())]
    TimedOut(Duration),
    /// The body of the answer is too long.
    #[error("its answer has more than {0} bytes")]
    TooLong(usize),
    /// The answer does not follow the rules of HTTP.
    #[error("its answer is not HTTP: {0}")]
    Malformed(String),
}

impl RequestError {
    /// Whether there was no connection. After [`Client::send`] and [`Pool::send_once`], the service then has not seen the request.
    pub fn is_unsent(&self) -> bool {
        matches!(self, Self::Forbidden(_) | Self::Unreachable(_) | Self::ConnectTimedOut(_))
    }
}

impl Client {
    /// Sends a request whose URI is the path of the address, and returns the answer, whatever its status.
    ///
    /// # Errors
    /// If there is no complete answer in time, or none that can be read.
    #[io::boxed]
    pub async fn send(
        &self,
        address: &HttpAddress,
        mut request: Request<Full<Bytes>>,
    ) -> Result<Response<Bytes>, RequestError> {
        Self::add_headers(address, &mut request)?;
        request.headers_mut().insert(header::CONNECTION, header::HeaderValue::from_static("close"));
        let stream = self.connect_in_time(address).await?;
        let answer = timeout(self.answer_timeout, exchange(stream, request)).await;
        answer.map_err(|_| RequestError::TimedOut(self.answer_timeout))?
    }

    fn add_headers<B>(address: &HttpAddress, request: &mut Request<B>) -> Result<(), RequestError> {
        let host = address.host_field().parse();
        let host = host.map_err(|_| RequestError::Unreachable("its name is not a host name".to_owned()))?;
        let agent = header::HeaderValue::from_static(concat!("milena/", env!("CARGO_PKG_VERSION")));
        request.headers_mut().insert(header::HOST, host);
        request.headers_mut().insert(header::USER_AGENT, agent);
        Ok(())
    }

    async fn connect_in_time(&self, address: &HttpAddress) -> Result<Box<dyn Stream>, RequestError> {
        let stream = timeout(self.connect_timeout, self.connect(address)).await;
        stream.map_err(|_| RequestError::ConnectTimedOut(self.connect_timeout))?
    }

    async fn connect(&self, address: &HttpAddress) -> Result<Box<dyn Stream>, RequestError> {
        let stream = match &self.proxy {
            None => self.reach.open(&address.host, address.port, self.connect_timeout).await?,
            Some(proxy) => proxy.connect(address, self.reach, self.connect_timeout).await?,
        };
        stream.set_nodelay(true).map_err(|error| RequestError::Unreachable(error.to_string()))?;
        match &self.tls {
            None => Ok(Box::new(stream)),
            Some(tls) => {
                let stream = tls.connect(&address.authority(), stream).await;
                Ok(Box::new(stream.map_err(|error| RequestError::Unreachable(error.to_string()))?))
            }
        }
    }
}

impl Reach {
    fn excludes(self, address: IpAddr) -> bool {
        if self == Self::Everywhere {
            return false;
        }
        match address.to_canonical() {
            IpAddr::V4(it) => {
                it.is_link_local() || it.is_unspecified() || it.is_multicast() || it.is_broadcast()
            }
            IpAddr::V6(it) => it.is_unicast_link_local() || it.is_unspecified() || it.is_multicast(),
        }
    }

    /// Connects to the first address of a host that answers.
    async fn open(self, host: &str, port: u16, time_limit: Duration) -> Result<TcpStream, RequestError> {
        let unreachable = |error: std::io::Error| RequestError::Unreachable(error.to_string());
        let found = lookup_host((host, port)).await.map_err(unreachable)?;
        // The address that is checked is the one that is used: no second look-up can give another.
        let (excluded, allowed): (Vec<SocketAddr>, _) = found.partition(|socket| self.excludes(socket.ip()));
        let connected = connect_to_any(&allowed, time_limit, None).await;
        connected.map_err(|mut errors| match (errors.pop(), excluded.last()) {
            (Some(error), _) => unreachable(error),
            (None, Some(socket)) => RequestError::Forbidden(socket.ip()),
            (None, None) => RequestError::Unreachable("its name has no address".to_owned()),
        })
    }
}

async fn exchange(
    stream: Box<dyn Stream>,
    request: Request<Full<Bytes>>,
) -> Result<Response<Bytes>, RequestError> {
    let (mut sender, connection) = handshake(stream, HEAD_BYTES_MAX).await?;
    let answer = async {
        let (head, body) = sender.send_request(request).await.map_err(malformed)?.into_parts();
        // The caller has a timeout for all of this, and needs no body to refuse a redirect.
        let content = Content::new(body, BODY_BYTES_MAX, Instant::now(), Duration::MAX);
        let body = if head.status.is_redirection() { Bytes::new() } else { content.whole().await? };
        Ok(Response::from_parts(head, body))
    };
    // It moves the bytes. If it fails, the answer does, too, and names the error.
    let connection = async {
        let _ = connection.await;
        std::future::pending::<Infallible>().await
    };
    tokio::select! {
        biased;
        answer = answer => answer,
        never = connection => match never {},
    }
}

/// `buffer_bytes` limits the head of an answer, and each read of its body.
async fn handshake<B>(
    stream: Box<dyn Stream>,
    buffer_bytes: usize,
) -> Result<(http1::SendRequest<B>, http1::Connection<TokioIo<Box<dyn Stream>>, B>), RequestError>
where
    B: Body<Data = Bytes, Error: Error + Send + Sync> + 'static,
{
    http1::Builder::new().max_buf_size(buffer_bytes).handshake(TokioIo::new(stream)).await.map_err(malformed)
}

fn malformed(error: hyper::Error) -> RequestError {
    RequestError::Malformed(error.to_string())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn cve_2025_27817_no_request_goes_to_a_link_local_address() {
        for (address, expected) in [
            ("169.254.0.1", true),
            ("fe80::1", true),
            ("::ffff:169.254.0.1", true),
            ("0.0.0.0", true),
            ("::", true),
            ("224.0.0.1", true),
            ("127.0.0.1", false),
            ("10.0.0.1", false),
            ("192.0.2.1", false),
            ("2001:db8::1", false),
        ] {
            let address = address.parse().expect("an address");
            assert_eq!(Reach::Services.excludes(address), expected, "{address}");
            assert!(!Reach::Everywhere.excludes(address), "{address}");
        }
    }
}
