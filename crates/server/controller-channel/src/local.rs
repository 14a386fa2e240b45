//! The controller in this process, called without a socket.

use std::fmt;
use std::sync::Arc;

use net::client::CallError;
use net::{Answer, CloseReason, ConnectionContext, RequestHeader, Response, Service};
use protocol::Request;
use tokio::time::Instant;

use crate::messages;

/// The service of the controller's listeners; cheap to clone.
#[derive(Clone)]
pub struct LocalController {
    own: Arc<dyn Service>,
    clients: Arc<dyn Service>,
    connection: Arc<ConnectionContext>,
}

impl LocalController {
    /// `own` serves the requests of this node, which may do everything; `clients` serves forwarded requests of clients.
    /// The node's requests use `listener`.
    pub fn new<S: Service>(own: S, clients: S, listener: &str) -> Self {
        Self {
            own: Arc::new(own),
            clients: Arc::new(clients),
            connection: Arc::new(ConnectionContext::new(0, listener.into(), None, None)),
        }
    }

    /// Serves a request as it came from a client.
    ///
    /// # Errors
    /// If the controller closes the connection: the request is malformed, or not supported.
    pub(crate) async fn serve(&self, request: net::Request) -> Result<Response, CloseReason> {
        answered(self.clients.call(request).await).await
    }

    /// Sends a request of this node itself.
    pub(crate) async fn call<R: Request>(&self, request: &R) -> Result<R::Response, CallError> {
        let (api_version, body) = messages::encode(request)?;
        let header = RequestHeader { api_key: R::API_KEY, api_version, correlation_id: 0, client_id: None };
        let request = net::Request {
            header,
            body,
            connection: Arc::clone(&self.connection),
            received_at: Instant::now(),
        };
        let response = answered(self.own.call(request).await).await;
        let closed = |reason: CloseReason| CallError::Malformed { api: R::API, reason: reason.to_string() };
        messages::decode::<R>(response.map_err(closed)?)
    }
}

async fn answered(answer: Answer) -> Result<Response, CloseReason> {
    match answer {
        Answer::Now(response) => Ok(response),
        Answer::Later(response) => Ok(response.await),
        Answer::Silent => Ok(Response::default()),
        Answer::Close(reason) => Err(reason),
    }
}

impl fmt::Debug for LocalController {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("LocalController").finish_non_exhaustive()
    }
}
