//! Finds the active controller, and sends requests to it.

use std::ops::ControlFlow;
use std::sync::Arc;
use std::time::Duration;

use net::client::{ApiConnection, ApiConnectionSettings, CallError};
use net::{CloseReason, RequestHeader, Response};
use protocol::api::Api;
use protocol::messages::envelope_request::EnvelopeRequest;
use quorum::QuorumInfo;
use tokio::sync::watch;
use tokio::time::timeout_at;
use types::{ErrorCode, LeaderEpoch, Mutex, NodeId};

use crate::attempts::Attempts;
use crate::controller_request::ControllerRequest;
use crate::envelope;
use crate::local::LocalController;
use crate::messages;

/// The connection to the active controller; cheap to clone.
#[derive(Clone, Debug)]
pub struct ControllerChannel {
    shared: Arc<Shared>,
}

#[derive(Debug)]
struct Shared {
    node_id: NodeId,
    settings: ApiConnectionSettings,
    quorum: watch::Receiver<QuorumInfo>,
    local: Mutex<Option<LocalController>>,
    /// The latest connection for requests of this node.
    own: Mutex<Option<Arc<ApiConnection>>>,
    /// That for forwarded requests: a controller answers in order, and what clients ask for must not delay heartbeats.
    of_clients: Mutex<Option<Arc<ApiConnection>>>,
}

/// Why the controller did not answer.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ChannelError {
    /// No active controller was found in time, or the one that was found did not answer.
    #[error("no controller responds{}", because(last))]
    NoController {
        /// The error of the last attempt; `None` if no controller was known, or none has answered.
        last: Option<CallError>,
    },
    /// This node no longer follows the quorum: it is stopping, or has failed.
    #[error("this node does not follow the metadata quorum any more")]
    Ended,
    /// The request is invalid: the controller would close the connection of its sender.
    #[error("{reason}")]
    Refused {
        /// What is wrong with it.
        reason: String,
    },
    /// The response cannot be decoded, so the connection cannot be used any more.
    #[error(transparent)]
    Call(CallError),
}

fn because(last: &Option<CallError>) -> String {
    last.as_ref().map_or_else(
        || ": none is known, or it does not respond in time".to_owned(),
        |error| format!(": {error}"),
    )
}

/// The location of the active controller.
enum Active {
    Here(LocalController),
    At(String),
}

/// The answer of a controller; `None` if it is not the active one.
fn decided<R: ControllerRequest>(
    answer: Result<R::Response, CallError>,
) -> Option<Result<R::Response, CallError>> {
    let is_wrong_one = answer.as_ref().is_ok_and(|response| R::error(response) == ErrorCode::NotController);
    (!is_wrong_one).then_some(answer)
}

fn copy(request: &net::Request) -> net::Request {
    net::Request {
        header: request.header.clone(),
        body: request.body.clone(),
        connection: Arc::clone(&request.connection),
        received_at: request.received_at,
    }
}

impl ControllerChannel {
    /// A channel that follows `quorum` to its leader.
    pub fn new(
        node_id: NodeId,
        settings: ApiConnectionSettings,
        quorum: watch::Receiver<QuorumInfo>,
    ) -> Self {
        let (own, of_clients) = Default::default();
        let shared = Shared { node_id, settings, quorum, local: Mutex::default(), own, of_clients };
        Self { shared: Arc::new(shared) }
    }

    /// Sets the controller of this process, which is used while this node is the leader of the quorum. Replaces an
    /// earlier one.
    pub fn connect_local(&self, controller: LocalController) {
        *self.shared.local.lock() = Some(controller);
    }

    /// The metadata quorum as this node knows it.
    pub fn quorum(&self) -> QuorumInfo {
        self.shared.quorum.borrow().clone()
    }

    /// The quorum's finalized `kraft.version`.
    pub fn kraft_version(&self) -> i16 {
        self.shared.quorum.borrow().kraft_version
    }

    /// Sends a request to the active controller, and retries until it answers or `timeout` has passed. A request may
    /// arrive twice.
    ///
    /// # Errors
    /// See [`ChannelError`]; the caller handles all error codes in the response except NOT_CONTROLLER.
    pub async fn call<R: ControllerRequest>(
        &self,
        request: &R,
        timeout: Duration,
    ) -> Result<R::Response, ChannelError> {
        let mut attempts = Attempts::new(&self.shared.quorum, timeout);
        loop {
            let attempt =
                timeout_at(attempts.deadline, self.until_another_leads(self.call_once(request))).await;
            if attempt.is_err() {
                // The network may have lost the connection without a word: the next request gets another.
                *self.shared.own.lock() = None;
            }
            if let ControlFlow::Break(result) = attempts.after(attempt).await {
                return result;
            }
        }
    }

    /// Forwards a client's request to the active controller; the response can be sent to this client unchanged.
    ///
    /// # Errors
    /// As [`Self::call`].
    #[io::boxed]
    pub async fn forward(&self, request: net::Request, timeout: Duration) -> Result<Response, ChannelError> {
        let mut attempts = Attempts::new(&self.shared.quorum, timeout);
        loop {
            let attempt = timeout_at(attempts.deadline, self.forward_once(&request)).await;
            if let ControlFlow::Break(result) = attempts.after(attempt).await {
                return result?.map_err(|reason| ChannelError::Refused { reason: reason.to_string() });
            }
        }
    }

    /// The newest version of an API that can be forwarded: the active controller may be of an earlier release. `None` if that
    /// lacks the API. Until there is a connection to it, it counts as of this release.
    pub fn newest_forwarded(&self, api: &Api) -> Option<i16> {
        let connection = self.shared.own.lock().clone();
        match (self.active(), connection) {
            (Some(Active::At(address)), Some(open)) if open.address() == address => {
                open.newest_served(api.key).map(|newest| newest.min(api.stable_max_version))
            }
            _ => Some(api.stable_max_version),
        }
    }

    /// One attempt; `None` if no controller is known, or this is not the active one.
    async fn forward_once(
        &self,
        request: &net::Request,
    ) -> Option<Result<Result<Response, CloseReason>, CallError>> {
        match self.active()? {
            Active::Here(local) => self.serve_here(&local, request).await.map(Ok),
            Active::At(address) => self.serve_at(&address, request).await.map(|response| response.map(Ok)),
        }
    }

    /// Serves a client's request by the controller of this process; `None` if it has lost the leadership meanwhile: what it could not
    /// decide on, the next controller will. A leader that removes itself from the voters resigns afterwards.
    async fn serve_here(
        &self,
        local: &LocalController,
        request: &net::Request,
    ) -> Option<Result<Response, CloseReason>> {
        let epoch = self.epoch_led_here()?;
        let served = local.serve(copy(request)).await;
        let has_succeeded = served.as_ref().is_ok_and(|response| response.errors.failures().is_empty());
        (has_succeeded || self.epoch_led_here() == Some(epoch)).then_some(served)
    }

    /// Sends a client's request to the controller of another node; `None` if that is not the active one.
    async fn serve_at(&self, address: &str, request: &net::Request) -> Option<Result<Response, CallError>> {
        let malformed = |reason: String| CallError::Malformed { api: "Envelope", reason };
        let packed = match envelope::pack(request) {
            Ok(packed) => packed,
            Err(error) => return Some(Err(malformed(error.to_string()))),
        };
        let answer =
            decided::<EnvelopeRequest>(self.call_at(&self.shared.of_clients, address, &packed).await)?;
        Some(answer.and_then(|answer| match (EnvelopeRequest::error(&answer), answer.response_data) {
            (ErrorCode::None, Some(response)) => Ok(response.into()),
            (error, _) => Err(malformed(format!("the controller responded with {error}"))),
        }))
    }

    /// Sends a request that a client's request requires. The client's rights and quotas apply, but it need not wait if it exceeds
    /// them.
    ///
    /// # Errors
    /// As [`Self::call`].
    pub async fn call_for<R: ControllerRequest>(
        &self,
        client: &net::Request,
        request: &R,
        timeout: Duration,
    ) -> Result<R::Response, ChannelError> {
        let (api_version, body) = messages::encode(request).map_err(ChannelError::Call)?;
        let header = RequestHeader { api_key: R::API_KEY, api_version, ..client.header.clone() };
        let connection = Arc::new(client.connection.without_waits());
        let forwarded = net::Request { header, body, connection, received_at: client.received_at };
        messages::decode::<R>(self.forward(forwarded, timeout).await?).map_err(ChannelError::Call)
    }

    /// One attempt; `None` also if the quorum gets another leader first, because the one that was asked may be paused or
    /// unreachable.
    async fn until_another_leads<T>(&self, attempt: impl Future<Output = Option<T>>) -> Option<T> {
        let leader = |quorum: &QuorumInfo| quorum.leader_id.map(|id| (id, quorum.epoch));
        let mut quorum = self.shared.quorum.clone();
        let asked = leader(&quorum.borrow_and_update());
        tokio::select! {
            biased;
            answer = attempt => answer,
            Ok(_) = quorum.wait_for(|now| leader(now).is_some() && leader(now) != asked) => None,
        }
    }

    /// As [`Self::forward_once`], for a request of this node.
    async fn call_once<R: ControllerRequest>(&self, request: &R) -> Option<Result<R::Response, CallError>> {
        decided::<R>(match self.active()? {
            Active::Here(local) => local.call(request).await,
            Active::At(address) => self.call_at(&self.shared.own, &address, request).await,
        })
    }

    fn epoch_led_here(&self) -> Option<LeaderEpoch> {
        let quorum = self.shared.quorum.borrow();
        (quorum.leader_id == Some(self.shared.node_id)).then_some(quorum.epoch)
    }

    async fn call_at<R: ControllerRequest>(
        &self,
        by: &Mutex<Option<Arc<ApiConnection>>>,
        address: &str,
        request: &R,
    ) -> Result<R::Response, CallError> {
        let connection = self.connection(by, address).await?;
        let version = connection.version::<R>(R::MAX_VERSION)?;
        connection.call_at(request.converted(version).as_ref().unwrap_or(request), version).await
    }

    fn active(&self) -> Option<Active> {
        let quorum = self.shared.quorum.borrow();
        let leader = quorum.leader_id?;
        if leader == self.shared.node_id
            && let Some(local) = &*self.shared.local.lock()
        {
            return Some(Active::Here(local.clone()));
        }
        quorum.leader_endpoint().map(|endpoint| Active::At(endpoint.to_string()))
    }

    #[io::boxed]
    async fn connection(
        &self,
        by: &Mutex<Option<Arc<ApiConnection>>>,
        address: &str,
    ) -> Result<Arc<ApiConnection>, CallError> {
        let known = by.lock().clone();
        if let Some(open) = known.filter(|open| open.address() == address && !open.is_closed()) {
            return Ok(open);
        }
        let opened = Arc::new(ApiConnection::open(address, &self.shared.settings).await?);
        *by.lock() = Some(opened.clone());
        Ok(opened)
    }
}
