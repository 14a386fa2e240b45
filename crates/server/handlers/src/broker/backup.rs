//! Backup (key 22007), version 0: how much of the partitions that this broker leads is in remote storage. The request may also begin
//! copies, and have the catalog written.
//!
//! Milena's own. Needs DESCRIBE on the cluster, or ALTER if anything is to be written. Without ALTER, the answer has only the topics that
//! the client may DESCRIBE. Errors: CLUSTER_AUTHORIZATION_FAILED, INVALID_CONFIG (no remote storage), UNKNOWN_SERVER_ERROR with the reason.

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
    let operation =
        if body.writes_catalog || !body.wanted.is_empty() { Operation::Alter } else { Operation::Describe };
    let tier = match handlers.tier_if(authorizer.allows(request, operation, Resource::Cluster)) {
        Ok(tier) => tier,
        Err((error, message)) => return exchange::answer(&request.header, &refused(error, message)),
    };
    let (mut status, creation) = (tier.backup_status(), broker.topic_creation().clone());
    status.partitions = tier.saved_partitions();
    if !authorizer.would_allow(client, Operation::Alter, Resource::Cluster) {
        status
            .partitions
            .retain(|it| authorizer.would_allow(client, Operation::Describe, Resource::Topic(&it.topic)));
    }
    shard_replies::answer_later(&request.header, async move {
        match tier.back_up(body, &creation).await {
            Ok(omissions) => BackupResponse { omissions, ..status },
            Err(reason) => refused(ErrorCode::UnknownServerError, Some(reason)),
        }
    })
}
