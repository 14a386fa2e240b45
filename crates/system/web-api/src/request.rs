//! A request as its handler sees it.

use std::net::IpAddr;

use bytes::Bytes;
use hyper::{HeaderMap, Method, Uri, header};
use web::access::Credentials;

use crate::accept;
use crate::body::Body;
use crate::parameters::Parameters;
use crate::refusal::Refusal;

const TAKEN: &str = "the body is not read after streamed_body has taken it";

/// A request whose body is not read yet. It keeps a buffer of its connection alive, so a long stream should not hold it.
pub struct Request {
    /// The method.
    pub method: Method,
    /// The path and the query, as they were sent.
    pub uri: Uri,
    /// The headers.
    pub headers: HeaderMap,
    /// The nearest sender that is not a trusted proxy.
    pub client: IpAddr,
    /// Whether the connection has TLS.
    pub has_tls: bool,
    pub(crate) takes_credentials: bool,
    pub(crate) body: Option<Body>,
}

impl Request {
    /// The path, not decoded.
    pub fn path(&self) -> &str {
        self.uri.path()
    }

    /// The parameters in the query.
    ///
    /// # Errors
    /// If a name or a value is not UTF-8.
    pub fn query(&self) -> Result<Parameters, Refusal> {
        Parameters::of_query(self.uri.query().unwrap_or_default())
    }

    /// The first header with this name; `None` if there is none, or it is not UTF-8.
    pub fn header(&self, name: &str) -> Option<&str> {
        str::from_utf8(self.headers.get(name)?.as_bytes()).ok()
    }

    /// The media type of the body, in lower case and without parameters.
    pub fn content_type(&self) -> Option<String> {
        Some(self.header("content-type")?.split(';').next()?.trim().to_ascii_lowercase())
    }

    /// The offered media type that the client prefers; the first one if the client has no preference.
    ///
    /// # Errors
    /// If the client accepts none.
    pub fn accepted<'a>(&self, offers: &[&'a str]) -> Result<&'a str, Refusal> {
        let headers: Vec<_> =
            self.headers.get_all(header::ACCEPT).iter().filter_map(|it| it.to_str().ok()).collect();
        accept::choose(&headers, offers).ok_or_else(|| Refusal::NotAcceptable(offers.join(", ")))
    }

    /// Whether the client prefers a response with gzip to a plain one.
    pub fn prefers_gzip(&self) -> bool {
        accept::choose(self.header("accept-encoding").as_slice(), &["identity", "gzip"]) == Some("gzip")
    }

    /// Whether the request is a GET that accepts only server-sent events, like that of a browser's EventSource.
    pub fn is_of_event_source(&self) -> bool {
        self.method == Method::GET && self.header("accept") == Some("text/event-stream")
    }

    /// The credentials, for an application that requires them. They are not verified.
    ///
    /// # Errors
    /// If there are none. If the network could read them, the error is `CleartextLogin`, which does not invite the client to send any.
    pub fn credentials(&self) -> Result<Credentials, Refusal> {
        if !self.takes_credentials {
            return Err(Refusal::CleartextLogin);
        }
        self.header("authorization").and_then(Credentials::parse).ok_or(Refusal::LoginNeeded)
    }

    /// Reads the whole body. Its bytes count as in flight until the request is dropped.
    ///
    /// # Errors
    /// If the body is too large, too slow or incomplete, or if the server has too many bytes in flight.
    ///
    /// # Panics
    /// After [`Self::streamed_body`].
    #[io::boxed]
    pub async fn whole_body(&mut self) -> Result<Bytes, Refusal> {
        self.body.as_mut().expect(TAKEN).whole().await
    }

    /// Takes the body, which can then be read while the response is sent. A client that waits for `100 Continue` is told to send.
    ///
    /// # Panics
    /// At the second call.
    #[io::boxed]
    pub async fn streamed_body(&mut self) -> Body {
        let mut body = self.body.take().expect(TAKEN);
        if self.headers.contains_key(header::EXPECT) {
            body.invite().await;
        }
        body
    }
}
