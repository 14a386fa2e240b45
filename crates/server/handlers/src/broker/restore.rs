//! Restore (key 22008), version 0: begins a restore on this broker, or with `JobId` asks how far it is. The answer waits a second for the
//! end of the restore. With `Action`, the job checks or verifies the backup, erases a topic from it, or takes it over.
//!
//! Milena's own. Needs ALTER on the cluster, with which a client could give itself any other right. The random `JobId` needs no right,
//! because the restored ACLs may take that of the client away. Errors: CLUSTER_AUTHORIZATION_FAILED, INVALID_CONFIG (no remote storage),
//! OPERATION_NOT_ATTEMPTED (another job runs), UNKNOWN_SERVER_ERROR with the reason.

use net::Request;
use protocol::private_messages::restore_request::RestoreRequest;
use protocol::private_messages::restore_response::RestoreResponse;

use super::Handlers;
use super::common::shard_replies;
use crate::authorizer::{Operation, Resource};
use crate::exchange::{self, Handled};

pub(crate) fn handle(handlers: &Handlers, request: &Request) -> Handled {
    let body: RestoreRequest = exchange::decode(request)?;
    let Handlers { authorizer, .. } = handlers;
    let service = handlers
        .backup_if(!body.job_id.is_zero() || authorizer.allows(request, Operation::Alter, Resource::Cluster));
    let keeps_acls = authorizer.keeps_acls();
    shard_replies::answer_later(&request.header, async move {
        let answer = async {
            service?.restores.restore(body, keeps_acls).await.map_err(|(code, reason)| (code, Some(reason)))
        };
        answer.await.unwrap_or_else(|(error, error_message)| RestoreResponse {
            error_code: error.code(),
            error_message,
            ..Default::default()
        })
    })
}
