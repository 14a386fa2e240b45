//! Requests to services whose addresses are in the settings: one connection for each, or a [`Pool`] of them, with limits for the time and the
//! size of an answer.
//!
//! *Invariant:* a request goes only to the address that its caller gives: redirects are answers, and are not followed.
//! *Invariant:* an answer has at most 1 MiB unless its pool allows more, and has to be complete before its timeout.

mod address;
mod content;
mod pool;
mod proxy;
mod reach;
mod verdict;

use std::convert::Infallible;
use std::error::Error;
use std::net::IpAddr;
use std::time::Duration;

use bytes::Bytes;
use hyper::body::Body;
use hyper::client::conn::http1;
use hyper_util::rt::TokioIo;
use net::client::Stream;
use net::tls::ClientTls;
use tokio::time::{Instant, timeout};

pub use address::{AddressError, HttpAddress};
pub use content::Content;
pub use http_body_util::Full;
pub use hyper::{Method, Request, Response, StatusCode, header};
pub use pool::Pool;
pub use proxy::{Proxy, ProxySettings};
pub use reach::Reach;
pub use verdict::{Verdict, retry_after};

const BODY_BYTES_MAX: usize = 1 << 20;
const HEAD_BYTES_MAX: usize = 64 << 10;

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
    /// The [`Reach`] excludes this address.
    #[error("{0} is a link-local address or one of many machines: no request goes there")]
    Forbidden(IpAddr),
    /// There is no connection.
    #[error("it cannot be reached: {0}")]
    Unreachable(String),
    /// There is no connection in time.
    #[error("it cannot be reached within {} ms", .0.as_millis())]
    ConnectTimedOut(Duration),
    /// The answer is not complete in time.
    #[error("there is no complete response within {} ms", .0.as_millis())]
    TimedOut(Duration),
    /// The body of the answer is too long.
    #[error("its response has more than {0} bytes")]
    TooLong(usize),
    /// The answer does not follow the rules of HTTP.
    #[error("its response is not HTTP: {0}")]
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
        self.add_headers(address, &mut request)?;
        request.headers_mut().insert(header::CONNECTION, header::HeaderValue::from_static("close"));
        let stream = self.connect_in_time(address).await?;
        let answer = timeout(self.answer_timeout, exchange(stream, request)).await;
        answer.map_err(|_| RequestError::TimedOut(self.answer_timeout))?
    }

    fn add_headers<B>(&self, address: &HttpAddress, request: &mut Request<B>) -> Result<(), RequestError> {
        let host = address.host_field().parse();
        let host = host.map_err(|_| RequestError::Unreachable("its name is not a host name".to_owned()))?;
        let agent = header::HeaderValue::from_static(concat!("milena/", env!("CARGO_PKG_VERSION")));
        request.headers_mut().insert(header::HOST, host);
        request.headers_mut().insert(header::USER_AGENT, agent);
        self.proxy.iter().filter(|_| !address.has_tls).try_for_each(|proxy| proxy.forward(address, request))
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
