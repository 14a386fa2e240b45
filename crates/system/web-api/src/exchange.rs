//! One request on its way through the guards to the application, and the response on its way back.

use std::future::poll_fn;
use std::net::{IpAddr, SocketAddr};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::task::Poll;

use hyper::Version;
use hyper::body::{Body as _, Incoming};
use io::BoxFuture;
use tokio::sync::watch;
use tokio::time::Instant;
use web::access::client_address;

use crate::activity::SharedActivity;
use crate::body::Body;
use crate::browsers::{Browsers, preflight};
use crate::budget::{Budget, Share};
use crate::outgoing::Outgoing;
use crate::refusal::Refusal;
use crate::request::Request;
use crate::response::{Content, Response};
use crate::settings::{Purpose, Settings};

/// An application.
pub trait Service: Send + Sync {
    /// The response to a request. The future must not block. It is dropped if the client goes, so work that has to finish needs a task.
    /// If it panics, the status is 500.
    fn answer(self: Arc<Self>, request: Request) -> BoxFuture<'static, Response>;

    /// Words a refusal of the server, with [`Refusal::response`].
    fn refuse(&self, refusal: Refusal) -> Response;

    /// Words a refusal if [`Request::is_of_event_source`]. The response can be a stream that ends at once; no limit counts it.
    fn refuse_event_source(&self, refusal: Refusal) -> Response {
        self.refuse(refusal)
    }

    /// Whether a client that closes its sending side after this request is answered. Such a client looks like one that has gone, so the
    /// work for both goes on until a write fails, or nothing was sent for [`Limits::half_closed_time`](crate::Limits::half_closed_time).
    /// This must be false for a request that takes something which is lost without a reader, such as a record of a queue.
    fn answers_half_closed(&self, _request: &Request) -> bool {
        false
    }

    /// Whether `path` is that of a health probe. It is answered although too many bytes wait for slow readers: its answer is small,
    /// and a refusal would restart the process.
    fn is_probe(&self, _path: &str) -> bool {
        false
    }
}

/// What all connections use.
pub(crate) struct Shared {
    pub(crate) settings: Settings,
    pub(crate) is_stopping: watch::Receiver<bool>,
    service: Arc<dyn Service>,
    browsers: Browsers,
    received: Arc<Budget>,
    unsent: Arc<Budget>,
    streams: Arc<Budget>,
}

impl Shared {
    pub(crate) fn new(
        settings: Settings,
        sockets: &[SocketAddr],
        service: Arc<dyn Service>,
        is_stopping: watch::Receiver<bool>,
    ) -> Self {
        Self {
            browsers: Browsers::new(&settings, sockets),
            received: Budget::new(settings.limits.in_flight_bytes_max),
            unsent: Budget::new(settings.limits.unsent_bytes_max),
            streams: Budget::new(settings.limits.streams_max),
            settings,
            is_stopping,
            service,
        }
    }
}

/// The other end of a connection.
pub(crate) struct Peer {
    pub(crate) shared: Arc<Shared>,
    pub(crate) address: IpAddr,
    pub(crate) activity: SharedActivity,
    /// Whether the connection exceeds the limit, and only exists to be told so.
    pub(crate) is_excess: bool,
}

impl Peer {
    /// Notes a new request. This cannot wait for [`Self::exchange`], because hyper reads on before it polls that future.
    pub(crate) fn begin(&self, request: hyper::Request<Incoming>) -> Request {
        let has_body = !request.body().is_end_stream();
        let request = self.request(request);
        let answers_half_closed = self.shared.service.answers_half_closed(&request);
        let mut activity = self.activity.lock();
        activity.idle_since = None;
        activity.awaits_body_since = None;
        activity.answered_since = None;
        activity.has_unread_body = has_body;
        activity.answers_half_closed = answers_half_closed;
        request
    }

    pub(crate) async fn exchange(&self, request: Request, version: Version) -> hyper::Response<Outgoing> {
        let shared = &*self.shared;
        // In HTTP/1.0, which proxies often speak, only a reset shows that a part of a stream is missing.
        let resets = version == Version::HTTP_10 || shared.settings.purpose == Purpose::Pages;
        let is_of_event_source = request.is_of_event_source();
        let (origin, answered) = match shared.browsers.admit(&request.headers) {
            Ok(origin) => (origin, self.answer(request).await),
            Err(refusal) => (None, Err(refusal)),
        };
        let answered = answered.and_then(|response| Ok((self.turn_for(&response)?, response)));
        let (turn, mut response) = match answered {
            Ok(answered) => answered,
            Err(refusal) if is_of_event_source => (None, shared.service.refuse_event_source(refusal)),
            Err(refusal) => (None, shared.service.refuse(refusal)),
        };
        shared.browsers.complete(&mut response.headers, origin);
        match response.content {
            Content::Whole(_) => self.activity.lock().answered_since = Some(Instant::now()),
            Content::Stream(_) => self.activity.lock().resets_unless_complete = resets,
        }
        // After an unread body, hyper may close the connection. The client must not send its next request there.
        let is_last = turn.is_none() && (self.is_excess || self.activity.lock().has_unread_body)
            || resets && matches!(response.content, Content::Stream(_));
        if is_last {
            response = response.with_header("connection", "close");
        }
        let body = Outgoing::new(
            response.content,
            turn,
            shared.unsent.clone(),
            &shared.is_stopping,
            self.activity.clone(),
        );
        let mut sent = hyper::Response::new(body);
        (*sent.status_mut(), *sent.headers_mut()) = (response.status, response.headers);
        if is_last {
            // Hyper promises keep-alive to a client of HTTP/1.0 that asks for it, unless the response has that version.
            *sent.version_mut() = version;
        }
        sent
    }

    async fn answer(&self, request: Request) -> Result<Response, Refusal> {
        if self.is_excess {
            return Err(Refusal::Busy("connections"));
        }
        // A response cannot be refused after its request has taken effect, so later requests are.
        if self.shared.unsent.is_exceeded() && !self.shared.service.is_probe(request.path()) {
            return Err(Refusal::Busy("bytes in flight"));
        }
        if self.shared.settings.purpose == Purpose::Api
            && let Some(response) = preflight(&request.method, &request.headers)
        {
            return Ok(response);
        }
        if let Some(instance) = &self.shared.settings.instance
            && request.path() == web::INSTANCE_PATH
        {
            return Ok(Response::new(hyper::StatusCode::OK, "text/plain", instance.clone()));
        }
        let mut answer = caught(|| self.shared.service.clone().answer(request))?;
        poll_fn(|context| match caught(|| answer.as_mut().poll(context)) {
            Ok(polled) => polled.map(Ok),
            Err(refusal) => Poll::Ready(Err(refusal)),
        })
        .await
    }

    fn request(&self, request: hyper::Request<Incoming>) -> Request {
        let Shared { settings, received, .. } = &*self.shared;
        let client = client_address(&request, self.address, &settings.trusted_proxies);
        let (head, incoming) = request.into_parts();
        Request {
            method: head.method,
            uri: head.uri,
            headers: head.headers,
            client,
            has_tls: settings.tls.is_some(),
            takes_credentials: settings.takes_credentials_from(self.address),
            body: Some(Body::new(incoming, received.take(0), settings.limits, self.activity.clone())),
        }
    }

    /// A share of the server's streams, if the response is a stream.
    fn turn_for(&self, response: &Response) -> Result<Option<Share>, Refusal> {
        let Content::Stream(_) = response.content else { return Ok(None) };
        let mut turn = self.shared.streams.take(0);
        if turn.resize(1) { Ok(Some(turn)) } else { Err(Refusal::Busy("streams")) }
    }
}

/// A panic was printed where it happened.
fn caught<T>(work: impl FnOnce() -> T) -> Result<T, Refusal> {
    catch_unwind(AssertUnwindSafe(work)).map_err(|_| Refusal::Panicked)
}
