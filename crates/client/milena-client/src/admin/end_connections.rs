//! Ends the connections of a user. Only Milena's brokers have this request.

use protocol::Request;
use protocol::private_messages::end_connections_request::EndConnectionsRequest;

use super::{Admin, Effect, NodeDescription, whole};
use crate::error::ClientError;

impl Admin {
    /// Closes the connections of a principal such as `User:ann` to one broker, and returns their number. Needs ALTER on the cluster.
    ///
    /// # Errors
    /// [`ClientError::NotMilena`] for a broker without this request.
    #[doc(hidden)]
    #[io::boxed]
    pub async fn end_connections(
        &self,
        node: &NodeDescription,
        principal: &str,
        effect: Effect,
    ) -> Result<usize, ClientError> {
        let request = EndConnectionsRequest {
            principal: principal.to_owned(),
            is_dry_run: effect.is_validate_only(),
            ..Default::default()
        };
        // A fenced broker is not in the metadata.
        let address = node.address();
        let answer = super::why::call_private(|| self.client().connection(&address), &request).await?;
        whole(EndConnectionsRequest::API, answer.error_code).map(|()| answer.connections as usize)
    }
}
