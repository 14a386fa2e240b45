//! RestoreMetadata (key 22010), version 0: a step of a restore, from the broker that runs it. Step 0 creates a closed topic, 1 adds the
//! records of a catalog, 2 opens a topic, and 3 raises its leader epochs.
//!
//! Milena's own. Controller listeners. Needs CLUSTER_ACTION on the cluster. Errors: those of CreateTopics, INVALID_REQUEST, NOT_CONTROLLER,
//! CLUSTER_AUTHORIZATION_FAILED.

use controller_node::{ControllerHandle, NewTopic, RestoreStep};
use net::Request;
use protocol::private_messages::restore_metadata_request::RestoreMetadataRequest;
use protocol::private_messages::restore_metadata_response::RestoreMetadataResponse;
use protocol::restore_codes::Step;
use types::{ErrorCode, LeaderEpoch};

use crate::authorizer::{Authorizer, Operation};
use crate::common::controlled;
use crate::exchange::{self, Handled};

/// The records of a step are one batch of the metadata log.
const RECORDS_MAX: usize = 5_000;

/// Answers when the step is committed.
pub(crate) async fn handle(
    controller: &ControllerHandle,
    authorizer: &Authorizer,
    request: &Request,
) -> Handled {
    let body: RestoreMetadataRequest = exchange::decode(request)?;
    let decided = async {
        controlled::check_cluster(authorizer, request, Operation::ClusterAction)?;
        let job = body.job_id;
        let step = step(body)
            .ok_or_else(|| (ErrorCode::InvalidRequest, "an unknown step, or wrong records".to_owned()))?;
        controller.restore(job, step).await.map_err(controlled::refusal)
    };
    let response = match decided.await {
        Ok(refusals) => RestoreMetadataResponse { refusals, ..Default::default() },
        Err((error, message)) => RestoreMetadataResponse {
            error_code: error.code(),
            error_message: Some(message),
            ..Default::default()
        },
    };
    exchange::answer(&request.header, &response)
}

fn step(body: RestoreMetadataRequest) -> Option<RestoreStep> {
    let RestoreMetadataRequest {
        topic: name,
        topic_id: id,
        partitions,
        replication_factor,
        partition_epochs,
        ..
    } = body;
    match Step::from_code(body.step)? {
        Step::Create => {
            let configs = body.settings.into_iter().map(|it| (it.name, Some(it.value))).collect();
            let topic = NewTopic { name, partitions, replication_factor, configs, ..Default::default() };
            Some(RestoreStep::Create { topic, id, leader_epoch: LeaderEpoch(body.leader_epoch) })
        }
        Step::Add if body.records.len() <= RECORDS_MAX => body
            .records
            .into_iter()
            .map(|it| metadata::decode_record(it).ok())
            .collect::<Option<_>>()
            .map(RestoreStep::Add),
        Step::Open => Some(RestoreStep::Open { id, partition_epochs }),
        Step::RaiseEpochs => {
            Some(RestoreStep::RaiseEpochs { id, leader_epoch: LeaderEpoch(body.leader_epoch) })
        }
        Step::Add => None,
    }
}
