//! Links to other clusters, for `milena link`. Only Milena's brokers have this request, and this module is no part of the library's API.

use std::time::Duration;

pub use protocol::link_codes::{LINKING_FEATURE, LinkAction, LinkState};
pub use protocol::private_messages::link_request::{GivenSetting, LinkRequest};
pub use protocol::private_messages::link_response::{
    DescribedLink, DescribedMirror, LinkFinding, LinkResponse, MirrorPartition,
};
use tokio::time::{Instant, sleep};
use types::ErrorCode;

use super::{Admin, FencedBrokers};
use crate::NetworkClient;
use crate::error::ClientError;

/// For requests that read every topic and group of a source, which may be far away.
const SYNC_TIMEOUT: Duration = Duration::from_secs(600);

impl Admin {
    /// The link of which one of these topics is a read-only mirror.
    ///
    /// # Errors
    /// As [`Self::link`]. A cluster with links needs DESCRIBE on the cluster.
    #[io::boxed]
    pub async fn link_of_mirror(&self, topics: &[&str]) -> Result<Option<String>, ClientError> {
        let is_named = |it: &DescribedMirror| {
            it.state != LinkState::Stopped.code() && topics.contains(&it.topic.as_str())
        };
        let links = self.list_links().await?;
        Ok(links.into_iter().find(|link| link.mirrors.iter().any(is_named)).map(|link| link.name))
    }

    /// The links of this cluster with their mirrors, also the promoted ones. Apache Kafka has none.
    ///
    /// # Errors
    /// As [`Self::link`]. A cluster with links needs DESCRIBE on the cluster.
    #[io::boxed]
    pub async fn list_links(&self) -> Result<Vec<DescribedLink>, ClientError> {
        if !self.describe_features().await?.contains_key(LINKING_FEATURE) {
            return Ok(Vec::new());
        }
        Ok(self.link(LinkAction::List, LinkRequest::default()).await?.links)
    }

    /// Sends a request to the coordinator of links. An answer with POLICY_VIOLATION is returned: its findings have the reasons.
    ///
    /// # Errors
    /// [`ClientError::NotMilena`] for a broker without this request, and what the broker refuses.
    #[io::boxed]
    pub async fn link(&self, action: LinkAction, request: LinkRequest) -> Result<LinkResponse, ClientError> {
        let mut config = self.client().config().clone();
        let (deadline, backoff) = (Instant::now() + config.metadata_timeout, config.retry_backoff);
        let own =
            matches!(action, LinkAction::Create | LinkAction::Reverse | LinkAction::Promote).then(|| {
                config.request_timeout = SYNC_TIMEOUT;
                NetworkClient::new(config)
            });
        let (client, request, mut named) =
            (own.as_ref().unwrap_or(self.client()), LinkRequest { action: action.code(), ..request }, None);
        loop {
            let nodes = self.describe_cluster(FencedBrokers::Excluded).await?.nodes;
            let address = nodes
                .iter()
                .min_by_key(|it| (Some(it.id.0) != named, it.id))
                .map(|it| it.address())
                .unwrap_or_default();
            let answer = super::why::call_private(|| client.connection(&address), &request).await;
            let code = answer
                .as_ref()
                .ok()
                .map(|it| ErrorCode::from_code(it.error_code).unwrap_or(ErrorCode::UnknownServerError));
            match (answer, code) {
                (Ok(response), Some(ErrorCode::NotCoordinator)) if Instant::now() < deadline => {
                    named = Some(response.coordinator_id)
                }
                // Another broker coordinates once the cluster has noticed.
                (Err(ClientError::Unreachable { .. }), _) if Instant::now() < deadline => named = None,
                (Ok(response), Some(code)) if code != ErrorCode::None && response.links.is_empty() => {
                    let operation = match action {
                        LinkAction::Describe | LinkAction::List => "DESCRIBE",
                        LinkAction::Schemas => "WRITE",
                        _ => "ALTER",
                    };
                    let subject = format!("link {}", request.name).trim_end().to_owned();
                    return Err(ClientError::topic(subject, code, response.error_message)
                        .with_missing_operation(operation));
                }
                (answer, _) => return answer,
            }
            sleep(backoff).await;
        }
    }
}
