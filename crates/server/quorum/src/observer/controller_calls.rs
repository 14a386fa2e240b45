//! The connection to the controller of the last request.

use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use net::client::{
    ApiConnection, ApiConnectionSettings, CallError, ConnectionSettings, Connector, SaslLogin,
};
use protocol::messages::fetch_request::FetchRequest;
use raft::{Endpoint, QuorumRequest, QuorumResponse};
use types::{Mutex, NodeId};

use crate::QuorumActivity;

/// A pending response.
pub(crate) type PendingAnswer = Pin<Box<dyn Future<Output = Result<QuorumResponse, CallError>> + Send>>;

/// Sends requests to controllers, one at a time.
#[derive(Debug)]
pub(crate) struct ControllerCalls {
    settings: ApiConnectionSettings,
    connection: Arc<Mutex<Option<Arc<ApiConnection>>>>,
    activity: Arc<QuorumActivity>,
}

impl ControllerCalls {
    pub(crate) fn new(
        node_id: NodeId,
        connector: Connector,
        login: Option<SaslLogin>,
        request_timeout: Duration,
        activity: Arc<QuorumActivity>,
    ) -> Self {
        let settings = ApiConnectionSettings {
            client_id: format!("raft-client-{node_id}"),
            connection: ConnectionSettings {
                connect_timeout: request_timeout,
                request_timeout,
                ..ConnectionSettings::default()
            },
            connector,
            login,
        };
        Self { settings, connection: Arc::default(), activity }
    }

    /// Sends `request`, over the open connection if it leads to `to`.
    pub(crate) fn send(&self, to: &Endpoint, request: QuorumRequest) -> PendingAnswer {
        let (address, settings, known) = (to.to_string(), self.settings.clone(), self.connection.clone());
        let activity = self.activity.clone();
        Box::pin(async move {
            let open = known.lock().clone();
            let connection = match open.filter(|open| open.address() == address && !open.is_closed()) {
                Some(open) => open,
                None => {
                    let opened = Arc::new(ApiConnection::open(&address, &settings).await?);
                    *known.lock() = Some(opened.clone());
                    opened
                }
            };
            let answer = call(&connection, request).await;
            activity.note_traffic(connection.take_traffic());
            answer
        })
    }
}

async fn call(connection: &ApiConnection, request: QuorumRequest) -> Result<QuorumResponse, CallError> {
    Ok(match request {
        QuorumRequest::Fetch(request) => {
            let version = connection.version::<FetchRequest>(i16::MAX)?;
            QuorumResponse::Fetch(connection.call_at(&request.in_version(version), version).await?)
        }
        QuorumRequest::FetchSnapshot(request) => {
            QuorumResponse::FetchSnapshot(connection.call(&request).await?)
        }
        QuorumRequest::Vote(request) => QuorumResponse::Vote(connection.call(&request).await?),
        QuorumRequest::BeginQuorumEpoch(request) => {
            QuorumResponse::BeginQuorumEpoch(connection.call(&request).await?)
        }
        QuorumRequest::EndQuorumEpoch(request) => {
            QuorumResponse::EndQuorumEpoch(connection.call(&request).await?)
        }
        QuorumRequest::AddRaftVoter(request) => {
            QuorumResponse::AddRaftVoter(connection.call(&request).await?)
        }
        QuorumRequest::RemoveRaftVoter(request) => {
            QuorumResponse::RemoveRaftVoter(connection.call(&request).await?)
        }
        QuorumRequest::UpdateRaftVoter(request) => {
            QuorumResponse::UpdateRaftVoter(connection.call(&request).await?)
        }
        QuorumRequest::ApiVersions(request) => QuorumResponse::ApiVersions(connection.call(&request).await?),
    })
}
