//! Backup (key 22007), version 0: how much of the partitions that this broker leads is in remote storage. The request may also begin
//! copies, take a cut, and have the catalog written.
//!
//! Milena's own. Needs DESCRIBE on the cluster, or ALTER for any of these steps; a broker that only asks for a round of tails and packs
//! needs CLUSTER_ACTION. With only DESCRIBE, the answer has the topics that the client may DESCRIBE. Errors: CLUSTER_AUTHORIZATION_FAILED,
//! INVALID_CONFIG (no remote storage), UNKNOWN_SERVER_ERROR with the reason.

use net::Request;
use protocol::private_messages::backup_request::BackupRequest;
use protocol::private_messages::backup_response::BackupResponse;
use types::ErrorCode;

use super::Handlers;
use super::common::shard_replies;
use crate::authorizer::{Operation, Resource};
use crate::exchange::{self, Handled};

pub(crate) fn handle(handlers: &Handlers, request: &Request) -> Handled {
    let body: BackupRequest = exchange::decode(request)?;
    let (Handlers { broker, authorizer, .. }, client) = (handlers, &request.connection);
    let refused = |error: ErrorCode, error_message| BackupResponse {
        error_code: error.code(),
        error_message,
        ..Default::default()
    };
    let may = |operation| authorizer.would_allow(client, operation, Resource::Cluster);
    let operation = if body.writes_catalog || body.takes_cut || !body.wanted.is_empty() {
        Operation::Alter
    } else if body.saves_now {
        if may(Operation::ClusterAction) { Operation::ClusterAction } else { Operation::Alter }
    } else {
        Operation::Describe
    };
    let backups = match handlers.backup_if(authorizer.allows(request, operation, Resource::Cluster)) {
        Ok(service) => service.backups.clone(),
        Err((error, message)) => return exchange::answer(&request.header, &refused(error, message)),
    };
    if operation == Operation::Describe {
        let mut partitions = backups.saved_partitions();
        if !may(Operation::Alter) {
            partitions
                .retain(|it| authorizer.would_allow(client, Operation::Describe, Resource::Topic(&it.topic)));
        }
        return exchange::answer(&request.header, &BackupResponse { partitions, ..backups.backup_status() });
    }
    let creation = broker.topic_creation().clone();
    shard_replies::answer_later(&request.header, async move {
        let answer = backups.back_up(body, &creation).await;
        answer.unwrap_or_else(|reason| refused(ErrorCode::UnknownServerError, Some(reason)))
    })
}
