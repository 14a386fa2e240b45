//! A connection to one broker. It adapts requests to the API version in use.

use std::sync::Arc;
use std::time::Duration;

use io::BoxFuture;
use net::client::{ApiConnection, ApiConnectionSettings, CallError, ConnectionSettings, ExpectedBroker};
use protocol::messages::api_versions_request::ApiVersionsRequest;
use protocol::{AnyResponse, Request};
use tokio::time::Instant;
use types::ErrorCode;

use crate::call::{AnyCall, Call};
use crate::config::ClientConfig;
use crate::connection_use::ConnectionUse;
use crate::error::{ClientError, ErrorCause, Obstacle};

/// The error of a connection that has led to another broker than the expected one.
pub(crate) const OTHER_BROKER: ClientError =
    ClientError::Server { api: ApiVersionsRequest::API, code: ErrorCode::RebootstrapRequired };

/// An open connection. Several requests can be in flight; the broker answers them in order.
pub(crate) struct BrokerConnection {
    connection: Arc<ApiConnection>,
    usage: Arc<ConnectionUse>,
}

impl BrokerConnection {
    /// Connects, logs in, and requests the API versions of the broker.
    ///
    /// # Errors
    /// `Unreachable` if the connection or the login fails; REBOOTSTRAP_REQUIRED from another broker than
    /// `expected`; the errors of [`Self::call`] for the first request.
    pub(crate) async fn open(
        expected: Option<ExpectedBroker>,
        address: &str,
        config: &ClientConfig,
    ) -> Result<Self, ClientError> {
        let settings = ApiConnectionSettings {
            client_id: config.client_id.clone(),
            connection: ConnectionSettings {
                connect_timeout: config.connection_setup_timeout,
                request_timeout: config.request_timeout,
                ..ConnectionSettings::default()
            },
            connector: config.security.connector.clone(),
            login: config.security.login.clone(),
        };
        let connection = Arc::new(ApiConnection::open_to(expected, address, &settings).await?);
        Ok(Self { connection, usage: Arc::new(ConnectionUse::new()) })
    }

    /// The finalized level of a feature when the connection was opened; 0 if the feature is not in use.
    pub(crate) fn feature(&self, name: &str) -> i16 {
        self.connection.feature(name)
    }

    /// Whether the connection can no longer be used.
    pub(crate) fn is_closed(&self) -> bool {
        self.connection.is_closed()
    }

    /// The number of requests without a response so far.
    pub(crate) fn in_flight(&self) -> usize {
        self.connection.in_flight()
    }

    /// Whether the broker throttles this client, so that requests must wait.
    pub(crate) fn is_throttled(&self) -> bool {
        self.usage.is_throttled()
    }

    /// When the connection was last used. This is the current time while a request is in flight.
    pub(crate) fn idle_since(&self) -> Instant {
        if self.in_flight() > 0 { Instant::now() } else { self.usage.last() }
    }

    /// Sends a request and waits for its response. The API version is the newest one that both sides support,
    /// and at most `newest`.
    ///
    /// # Errors
    /// `Disconnected`, `Timeout`, `UnsupportedApi` or `Malformed`. Error codes in the response are not
    /// checked.
    pub(crate) async fn call<R: Call>(&self, request: &R, newest: i16) -> Result<R::Response, ClientError> {
        self.exchange(request, newest).await.map(AnyResponse::into_response_to::<R>)
    }

    /// Same as [`Self::call`], for a request of any type.
    #[io::boxed]
    pub(crate) async fn exchange(
        &self,
        request: &dyn AnyCall,
        newest: i16,
    ) -> Result<AnyResponse, ClientError> {
        let version = self.connection.version_of(request.request_type(), newest)?;
        let fitted = request.fitted(version);
        self.usage.begins().await;
        let answer = self.connection.exchange(fitted.as_deref().unwrap_or(request), version).await?;
        self.usage.answered(request.throttle_time_ms()(&answer, version));
        Ok(answer)
    }

    /// Sends a request and returns a future for its response, so that the caller can send several requests in
    /// order. `time_limit` is the longest time until the response.
    ///
    /// # Errors
    /// The errors of [`Self::call`].
    pub(crate) async fn begin<R: Call>(
        self: Arc<Self>,
        request: &R,
        newest: i16,
        time_limit: Duration,
    ) -> Result<impl Future<Output = Result<R::Response, ClientError>> + Send + use<R>, ClientError> {
        let answer = self.begin_exchange(request, newest, time_limit).await?;
        Ok(async move { answer.await.map(AnyResponse::into_response_to::<R>) })
    }

    #[io::boxed]
    async fn begin_exchange(
        &self,
        request: &dyn AnyCall,
        newest: i16,
        time_limit: Duration,
    ) -> Result<BoxFuture<'static, Result<AnyResponse, ClientError>>, ClientError> {
        let version = self.connection.version_of(request.request_type(), newest)?;
        let fitted = request.fitted(version);
        self.usage.begins().await;
        let connection = Arc::clone(&self.connection);
        let answer = connection.begin_at(fitted.as_deref().unwrap_or(request), version, time_limit).await?;
        let usage = Arc::clone(&self.usage);
        let throttle_time_ms = request.throttle_time_ms();
        Ok(Box::pin(async move {
            let answer = answer.await?;
            usage.answered(throttle_time_ms(&answer, version));
            Ok(answer)
        }))
    }

    /// Sends a request that has no response: Produce with `acks=0`.
    ///
    /// # Errors
    /// The errors of [`Self::call`].
    pub(crate) async fn send_unanswered<R: Call>(&self, request: &R, newest: i16) -> Result<(), ClientError> {
        self.usage.begins().await;
        Ok(self.connection.send_unanswered_at(request, self.connection.version::<R>(newest)?).await?)
    }

    /// Sends a request that nodes do not list in ApiVersions, with its newest version. Nodes that do not
    /// support it close the connection.
    ///
    /// # Errors
    /// The errors of [`Self::call`], except `UnsupportedApi`.
    pub(crate) async fn call_private<R: Call>(&self, request: &R) -> Result<R::Response, ClientError> {
        Ok(self.connection.call_at(request, R::MAX_VERSION).await?)
    }
}

impl From<CallError> for ClientError {
    fn from(error: CallError) -> Self {
        match error {
            CallError::Unreachable { address, reason } => Self::unreachable(address, reason),
            CallError::Disconnected { address, reason } => Self::disconnected(address, reason),
            CallError::ClosedWithoutTls { address } => {
                let reason = "the peer closed the connection: does its listener have TLS (security.protocol=SSL or SASL_SSL)?";
                Self::Disconnected {
                    address,
                    reason: reason.to_owned(),
                    cause: Some(ErrorCause::ClosedWithoutTls),
                }
            }
            CallError::Timeout { address, api, after } => Self::Timeout { address, api, after },
            CallError::TlsFailed { address, reason } => {
                Self::Unreachable { address, reason, obstacle: Obstacle::Tls }
            }
            CallError::NotAuthenticated { address, reason, lacks_ticket } => {
                let obstacle = if lacks_ticket { Obstacle::KerberosTicket } else { Obstacle::Credentials };
                Self::Unreachable { address, reason, obstacle }
            }
            CallError::MechanismRefused { address, mechanism, accepted } => {
                let reason = format!("it does not accept {mechanism}, but {}", accepted.join(", "));
                Self::Unreachable { address, reason, obstacle: Obstacle::Mechanism }
            }
            CallError::OtherBroker { .. } => OTHER_BROKER,
            CallError::UnsupportedApi { address, api } => Self::UnsupportedApi { address, api },
            CallError::FieldTooLong { api, field, length } => {
                let reason = format!("{field} has a length of {length}, too much for its encoding");
                Self::Malformed { api, reason, cause: Some(ErrorCause::FieldTooLong) }
            }
            CallError::Malformed { api, reason } => Self::malformed(api, reason),
        }
    }
}
