//! Many requests to one service, over connections that stay open.

use std::error::Error;
use std::sync::MutexGuard;
use std::time::Duration;

use bytes::Bytes;
use hyper::body::{Body, Incoming};
use hyper::client::conn::http1::SendRequest;
use hyper::{Request, Response, Uri};
use tokio::time::{Instant, timeout};
use types::Mutex;

use super::{Client, Content, HttpAddress, RequestError, handshake, malformed};

/// The largest read from a connection. Downloads need fewer system calls with large reads.
const BUFFER_BYTES: usize = 256 << 10;
const IDLE_CONNECTIONS_MAX: usize = 16;
/// Gateways forget silent connections without telling anybody.
const IDLE_TIME_MAX: Duration = Duration::from_secs(15);

/// The connections to a service, for requests with bodies of the type `B`. They end when this is dropped.
#[derive(Debug)]
pub struct Pool<B> {
    client: Client,
    address: HttpAddress,
    body_bytes_max: usize,
    /// With the time at which their last answer began, which may still be arriving; the latest one is last.
    idle: Mutex<Vec<(Instant, SendRequest<B>)>>,
}

/// Whether a request may arrive twice.
#[derive(Clone, Copy)]
enum Repetition {
    Harmless,
    Forbidden,
}

impl<B> Pool<B>
where
    B: Body<Data = Bytes, Error: Error + Send + Sync> + Clone + Send + 'static,
{
    /// The path of the address does not count. An answer may have `body_bytes_max` bytes.
    pub fn new(client: Client, address: HttpAddress, body_bytes_max: usize) -> Self {
        Self { client, address, body_bytes_max, idle: Mutex::default() }
    }

    /// Sends a request for the path of its URI, and returns the head of the answer, whatever its status. If an earlier connection ends instead of an
    /// answer, it is sent again on a new one, so it must be harmless to repeat.
    ///
    /// # Errors
    /// If there is no answer in time, or none that can be read.
    pub async fn send(&self, request: Request<B>) -> Result<Response<Content>, RequestError> {
        self.send_in_time(request, Repetition::Harmless).await
    }

    /// Same as [`Self::send`], but the request is never repeated. It gets a new connection, because the service may be closing an idle one.
    ///
    /// # Errors
    /// As [`Self::send`]. The service may have carried out the request, unless [`RequestError::is_unsent`].
    pub async fn send_once(&self, request: Request<B>) -> Result<Response<Content>, RequestError> {
        self.send_in_time(request, Repetition::Forbidden).await
    }

    async fn send_in_time(
        &self,
        mut request: Request<B>,
        repetition: Repetition,
    ) -> Result<Response<Content>, RequestError> {
        *request.uri_mut() = request.uri().path_and_query().cloned().map_or_else(Uri::default, Uri::from);
        self.client.add_headers(&self.address, &mut request)?;
        let (began, time) = (Instant::now(), self.client.answer_timeout);
        let head = timeout(time, self.exchange(request, repetition))
            .await
            .map_err(|_| RequestError::TimedOut(time))??;
        Ok(head.map(|body| Content::new(body, self.body_bytes_max, began, time)))
    }

    async fn exchange(
        &self,
        request: Request<B>,
        repetition: Repetition,
    ) -> Result<Response<Incoming>, RequestError> {
        let answered = match repetition {
            Repetition::Harmless => self.on_idle_connection(request.clone()).await,
            Repetition::Forbidden => None,
        };
        let (head, sender) = match answered {
            Some(answered) => answered,
            None => {
                let (mut sender, connection) =
                    handshake(self.client.connect_in_time(&self.address).await?, BUFFER_BYTES).await?;
                // It ends with its sender. If it fails, the answer does, too, and names the error.
                io::spawn(connection);
                (sender.send_request(request).await.map_err(malformed)?, sender)
            }
        };
        let mut idle = self.idle();
        if idle.len() < IDLE_CONNECTIONS_MAX {
            idle.push((Instant::now(), sender));
        }
        Ok(head)
    }

    async fn on_idle_connection(&self, request: Request<B>) -> Option<(Response<Incoming>, SendRequest<B>)> {
        let (_, mut sender) = {
            let mut idle = self.idle();
            let latest = idle.iter().rposition(|(_, sender)| sender.is_ready())?;
            idle.remove(latest)
        };
        Some((sender.send_request(request).await.ok()?, sender))
    }

    fn idle(&self) -> MutexGuard<'_, Vec<(Instant, SendRequest<B>)>> {
        let mut idle = self.idle.lock();
        idle.retain(|(since, sender)| since.elapsed() < IDLE_TIME_MAX && !sender.is_closed());
        idle
    }
}
