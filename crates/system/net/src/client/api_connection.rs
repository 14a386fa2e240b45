//! A connection to one node that speaks messages: versions agreed at the start, requests encoded, answers decoded.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use bytes::Bytes;
use io::BoxFuture;
use protocol::api::Api;
use protocol::frame::{RequestHeader, decode_response_header, encode_request_header};
use protocol::messages::api_versions_request::ApiVersionsRequest;
use protocol::messages::api_versions_response::ApiVersionsResponse;
use protocol::{AnyRequest, AnyResponse, EncodeError, Reader, Request, RequestType, Writer};
use security::sasl::Mechanism;
use tokio::time::Instant;
use types::{ErrorCode, NodeId};

use super::{Connection, ConnectionError, ConnectionSettings, Connector, SaslLogin, Traffic};
use crate::tls::TlsHandshakeError;

/// The part of a session after which a new connection is opened: requests that are under way have time to be answered.
const SESSION_PART_USED: f64 = 0.85;

/// Settings for calls to a node.
#[derive(Clone, Debug)]
pub struct ApiConnectionSettings {
    /// The client id of the requests.
    pub client_id: String,
    /// Timeouts and limits.
    pub connection: ConnectionSettings,
    /// Opens the stream.
    pub connector: Connector,
    /// How this node authenticates, at listeners with SASL.
    pub login: Option<SaslLogin>,
}

/// The broker that a client expects at an address (KIP-1242).
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ExpectedBroker {
    /// Its cluster.
    pub cluster_id: String,
    /// Its `node.id`.
    pub node_id: NodeId,
}

/// Why a call got no answer. Error codes inside an answer are the caller's.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum CallError {
    /// A connection could not be opened: nothing was sent.
    #[error("{address} cannot be reached: {reason}")]
    Unreachable {
        /// host:port.
        address: String,
        /// What the system said.
        reason: String,
    },
    /// The connection was lost while an answer was awaited: the request may have been served.
    #[error("the connection to {address} was lost: {reason}")]
    Disconnected {
        /// host:port.
        address: String,
        /// What the system said.
        reason: String,
    },
    /// The node closed a connection without TLS before its first answer, as a listener with TLS does.
    #[error(
        "the connection to {address} was lost: the peer closed the connection: does its listener have TLS \
         (security.protocol=SSL or SASL_SSL)?"
    )]
    ClosedWithoutTls {
        /// host:port.
        address: String,
    },
    /// The answer did not come in time; the connection is given up.
    #[error("{address} did not answer {api} within {} ms", after.as_millis())]
    Timeout {
        /// host:port.
        address: String,
        /// Kafka's name of the API.
        api: &'static str,
        /// The time that was allowed.
        after: Duration,
    },
    /// There is no TLS with this node before a certificate or a setting has changed.
    #[error("{address} cannot be reached: {reason}")]
    TlsFailed {
        /// host:port.
        address: String,
        /// What is wrong with which certificate or setting.
        reason: String,
    },
    /// The node does not know who we are: another try with the same login fails in the same way.
    #[error("{address} refuses the login: {reason}")]
    NotAuthenticated {
        /// host:port.
        address: String,
        /// What it says, or why there was no login.
        reason: String,
        /// Whether the client got no Kerberos ticket, so that the node was not contacted.
        lacks_ticket: bool,
    },
    /// The listener does not have the SASL mechanism of the login. No credentials were sent.
    #[error("{address} refuses the login: it does not accept {mechanism}, but {}", accepted.join(", "))]
    MechanismRefused {
        /// host:port.
        address: String,
        /// The mechanism of the login.
        mechanism: Mechanism,
        /// The names of the listener's mechanisms.
        accepted: Vec<String>,
    },
    /// Another broker than the expected one listens at the address: the caller's metadata is outdated.
    #[error("the broker at {address} is not the expected one")]
    OtherBroker {
        /// host:port.
        address: String,
    },
    /// This node and the other one have no version of the API in common.
    #[error("{address} and this node have no version of {api} in common")]
    UnsupportedApi {
        /// host:port.
        address: String,
        /// Kafka's name of the API.
        api: &'static str,
    },
    /// A field of the request is too long for the protocol, such as a name above 32,767 bytes. Nothing was sent.
    #[error("{api}: {}", EncodeError::TooLong { field, length: *length })]
    FieldTooLong {
        /// Kafka's name of the API.
        api: &'static str,
        /// The name of the field.
        field: &'static str,
        /// Its length in bytes or elements.
        length: usize,
    },
    /// Bytes that are no message, or a request that its version cannot carry.
    #[error("{api}: {reason}")]
    Malformed {
        /// Kafka's name of the API.
        api: &'static str,
        /// What is wrong with it.
        reason: String,
    },
}

/// An open connection. Calls may overlap; they are answered in their order.
pub struct ApiConnection {
    address: String,
    client_id: String,
    connection: Connection,
    /// Oldest and newest version that the node serves, by API key.
    versions: BTreeMap<i16, (i16, i16)>,
    /// Levels of the cluster's features when the connection was opened (KIP-584).
    features: BTreeMap<String, i16>,
    /// A response did not arrive in time: a new connection is more likely to work.
    given_up: AtomicBool,
    /// When another connection has to take its place, because the node closes this one soon (KIP-368).
    session_end: Option<Instant>,
}

impl ApiConnection {
    /// Connects, agrees on versions, and authenticates.
    ///
    /// # Errors
    /// `Unreachable` and `TlsFailed` if the connection cannot be opened, and those of [`Self::call`].
    pub async fn open(address: &str, settings: &ApiConnectionSettings) -> Result<Self, CallError> {
        Self::open_to(None, address, settings).await
    }

    /// As [`Self::open`]. Brokers since Kafka 4.4 compare themselves with `expected`.
    ///
    /// # Errors
    /// `OtherBroker`, and those of [`Self::open`].
    #[io::boxed]
    pub async fn open_to(
        expected: Option<ExpectedBroker>,
        address: &str,
        settings: &ApiConnectionSettings,
    ) -> Result<Self, CallError> {
        let login = match &settings.login {
            Some(login) => Some(login.begin(address, settings.connection.connect_timeout).await?),
            None => None,
        };
        let opened = settings.connector.connect(address, settings.connection).await;
        let connection = opened.map_err(|error| {
            if let Some(error) = error.tls().filter(TlsHandshakeError::is_lasting) {
                return CallError::TlsFailed { address: address.to_owned(), reason: error.to_string() };
            }
            let reason = match error {
                ConnectionError::Connect { error, .. } => error.to_string(),
                other => other.to_string(),
            };
            CallError::Unreachable { address: address.to_owned(), reason }
        })?;
        let mut this = Self {
            address: address.to_owned(),
            client_id: settings.client_id.clone(),
            connection,
            versions: BTreeMap::new(),
            features: BTreeMap::new(),
            given_up: AtomicBool::new(false),
            session_end: None,
        };
        let served = this.ask_versions(expected).await;
        let served = served.map_err(|error| match (error, this.connection.failure()) {
            // With TLS 1.3, a client has finished its handshake before the server checks the client's certificate.
            (_, Some(ConnectionError::Tls(refusal @ TlsHandshakeError::RefusedByPeer { .. }))) => {
                CallError::TlsFailed { address: address.to_owned(), reason: refusal.to_string() }
            }
            // Every broker answers the first request, unless it expects TLS.
            (CallError::Disconnected { address, .. }, Some(ConnectionError::Closed))
                if !settings.connector.has_tls() =>
            {
                CallError::ClosedWithoutTls { address }
            }
            (error, _) => error,
        })?;
        this.versions =
            served.api_keys.iter().map(|api| (api.api_key, (api.min_version, api.max_version))).collect();
        let features = served.finalized_features.into_iter();
        this.features = features.map(|feature| (feature.name, feature.max_version_level)).collect();
        if let Some(login) = login {
            let lifetime = login.authenticate(&this).await?;
            this.session_end = lifetime.map(|lifetime| Instant::now() + lifetime.mul_f64(SESSION_PART_USED));
        }
        Ok(this)
    }

    /// Its address, host:port.
    pub fn address(&self) -> &str {
        &self.address
    }

    /// The level of a feature of the cluster; 0: it is not in use.
    pub fn feature(&self, name: &str) -> i16 {
        self.features.get(name).copied().unwrap_or_default()
    }

    /// Whether it cannot be used any more.
    pub fn is_closed(&self) -> bool {
        self.given_up.load(Ordering::Relaxed)
            || self.connection.failure().is_some()
            || self.session_end.is_some_and(|end| Instant::now() >= end)
    }

    /// Requests that wait for their answers.
    pub fn in_flight(&self) -> usize {
        self.connection.in_flight()
    }

    /// What went over the connection since the last call, the requests that opened it included.
    pub fn take_traffic(&self) -> Traffic {
        self.connection.take_traffic()
    }

    /// The newest version of an API that the node serves; `None` if it lacks the API.
    pub fn newest_served(&self, api_key: i16) -> Option<i16> {
        self.versions.get(&api_key).map(|(_, newest)| *newest)
    }

    /// The newest stable version of an API that both sides speak, no newer than `newest`.
    ///
    /// # Errors
    /// `UnsupportedApi`.
    pub fn version<R: Request>(&self, newest: i16) -> Result<i16, CallError> {
        self.version_of(&RequestType::of::<R>(), newest)
    }

    /// As [`Self::version`], for a request of any type.
    ///
    /// # Errors
    /// `UnsupportedApi`.
    pub fn version_of(&self, request: &RequestType, newest: i16) -> Result<i16, CallError> {
        let unsupported = || CallError::UnsupportedApi { address: self.address.clone(), api: request.api };
        let stable = Api::by_key(request.api_key).map_or(request.max_version, |api| api.stable_max_version);
        // No node advertises our own APIs. Their callers know from a feature level that the node serves them.
        let private = (request.api_key >= protocol::api::private::WHY).then_some(&(0, 0));
        let (oldest_served, newest_served) =
            *self.versions.get(&request.api_key).or(private).ok_or_else(unsupported)?;
        let version = newest.min(stable).min(newest_served);
        if version < oldest_served.max(request.min_version) {
            return Err(unsupported());
        }
        Ok(version)
    }

    /// Sends `request` at the newest version that both sides speak, and waits for the answer.
    ///
    /// # Errors
    /// See [`CallError`].
    pub async fn call<R: Request>(&self, request: &R) -> Result<R::Response, CallError> {
        self.call_at(request, self.version::<R>(R::MAX_VERSION)?).await
    }

    /// Sends `request` at this version, advertised or not, and waits for the answer. A node that does not know the API closes
    /// the connection.
    ///
    /// # Errors
    /// See [`CallError`].
    pub async fn call_at<R: Request>(&self, request: &R, version: i16) -> Result<R::Response, CallError> {
        self.exchange(request, version).await.map(AnyResponse::into_response_to::<R>)
    }

    /// As [`Self::call_at`], for a request of any type.
    ///
    /// # Errors
    /// See [`CallError`].
    #[io::boxed]
    pub async fn exchange(&self, request: &dyn AnyRequest, version: i16) -> Result<AnyResponse, CallError> {
        let request_type = request.request_type();
        let (correlation_id, frame) = self.encode(request, version)?;
        let answer = self.connection.request(correlation_id, &frame).await;
        decode(request_type, answer.map_err(|error| self.error(request_type.api, error))?, version)
    }

    /// Writes a request, and returns the future of its answer: for requests that are to arrive in order. The answer
    /// may take as long as `timeout`.
    ///
    /// # Errors
    /// See [`CallError`].
    #[io::boxed]
    pub async fn begin_at(
        self: Arc<Self>,
        request: &dyn AnyRequest,
        version: i16,
        timeout: Duration,
    ) -> Result<BoxFuture<'static, Result<AnyResponse, CallError>>, CallError> {
        let request_type = request.request_type();
        let (correlation_id, frame) = self.encode(request, version)?;
        let pending = self.connection.send(correlation_id, &frame).await;
        let mut pending = pending.map_err(|error| self.error(request_type.api, error))?;
        Ok(Box::pin(async move {
            let answer = std::future::poll_fn(|context| pending.poll_response(context));
            let answer = tokio::time::timeout(timeout, answer).await;
            let answer = answer.unwrap_or(Err(ConnectionError::RequestTimedOut { after: timeout }));
            decode(request_type, answer.map_err(|error| self.error(request_type.api, error))?, version)
        }))
    }

    /// Writes a request without a response: Produce with `acks=0`.
    ///
    /// # Errors
    /// See [`CallError`].
    #[io::boxed]
    pub async fn send_unanswered_at(&self, request: &dyn AnyRequest, version: i16) -> Result<(), CallError> {
        let (_, frame) = self.encode(request, version)?;
        let sent = self.connection.send_unanswered(&frame).await;
        sent.map_err(|error| self.error(request.request_type().api, error))
    }

    fn encode(&self, request: &dyn AnyRequest, version: i16) -> Result<(i32, Vec<Bytes>), CallError> {
        let RequestType { api, api_key, .. } = *request.request_type();
        let correlation_id = self.connection.next_correlation_id();
        let client_id = Some(self.client_id.clone());
        let header = RequestHeader { api_key, api_version: version, correlation_id, client_id };
        let mut writer = Writer::sharing();
        let encoded = encode_request_header(&mut writer, &header)
            .and_then(|()| request.encode_body(&mut writer, version));
        encoded.map_err(|error| match error {
            EncodeError::TooLong { field, length } => CallError::FieldTooLong { api, field, length },
            error => CallError::Malformed { api, reason: error.to_string() },
        })?;
        Ok((correlation_id, writer.into_pieces()))
    }

    /// A node that does not know our version of ApiVersions answers in the oldest one, with an error (KIP-511).
    async fn ask_versions(&self, expected: Option<ExpectedBroker>) -> Result<ApiVersionsResponse, CallError> {
        let request = ApiVersionsRequest {
            client_software_name: "milena".to_owned(),
            client_software_version: env!("CARGO_PKG_VERSION").to_owned(),
            node_id: expected.as_ref().map_or(-1, |expected| expected.node_id.0),
            cluster_id: expected.map(|expected| expected.cluster_id),
            ..ApiVersionsRequest::default()
        };
        for version in [ApiVersionsRequest::MAX_VERSION, 4, 3, 0] {
            match self.call_at(&request, version).await {
                Ok(served) if served.error_code == ErrorCode::None.code() => return Ok(served),
                Ok(refusal) if refusal.error_code == ErrorCode::RebootstrapRequired.code() => {
                    return Err(CallError::OtherBroker { address: self.address.clone() });
                }
                // What such an answer says at our version is in the oldest encoding.
                Ok(_) | Err(CallError::Malformed { .. }) => {}
                Err(error) => return Err(error),
            }
        }
        Err(CallError::UnsupportedApi { address: self.address.clone(), api: ApiVersionsRequest::API })
    }

    fn error(&self, api: &'static str, error: ConnectionError) -> CallError {
        let address = self.address.clone();
        match error {
            ConnectionError::RequestTimedOut { after } => {
                self.given_up.store(true, Ordering::Relaxed);
                CallError::Timeout { address, api, after }
            }
            other => CallError::Disconnected { address, reason: other.to_string() },
        }
    }
}

impl std::fmt::Debug for ApiConnection {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("ApiConnection").field("address", &self.address).finish_non_exhaustive()
    }
}

fn decode(request: &RequestType, answer: Bytes, version: i16) -> Result<AnyResponse, CallError> {
    let mut reader = Reader::new(answer);
    let message = decode_response_header(&mut reader, request.api_key, version)
        .and_then(|_| (request.decode_response)(&mut reader, version))
        .and_then(|message| reader.finish().map(|()| message));
    message.map_err(|error| CallError::Malformed { api: request.api, reason: error.to_string() })
}
