//! AlterUserScramCredentials (key 51), version 0: users who authenticate with a password (KIP-554).
//!
//! Broker and controller listeners; the controller decides. Needs ALTER on the cluster. The changes of each user take effect all or none.
//! Errors: DUPLICATE_RESOURCE (a credential is changed twice), RESOURCE_NOT_FOUND, UNACCEPTABLE_CREDENTIAL, UNSUPPORTED_SASL_MECHANISM,
//! CLUSTER_AUTHORIZATION_FAILED; UNSUPPORTED_VERSION below metadata version 3.5-IV2.

use std::collections::BTreeSet;

use controller_node::{ControllerHandle, SaltedPassword, ScramAlteration};
use net::Request;
use protocol::messages::alter_user_scram_credentials_request::AlterUserScramCredentialsRequest;
use protocol::messages::alter_user_scram_credentials_response::{
    AlterUserScramCredentialsResponse, AlterUserScramCredentialsResult,
};
use types::ErrorCode;

use crate::authorizer::{Authorizer, Operation};
use crate::common::controlled::{self, Refusal};
use crate::exchange::{self, Handled};

/// Answers when the credentials are changed.
pub(crate) async fn handle(
    controller: &ControllerHandle,
    authorizer: &Authorizer,
    request: &Request,
) -> Handled {
    if let Err(refusal) = controlled::check_cluster(authorizer, request, Operation::Alter) {
        return refuse(request, refusal);
    }
    let body: AlterUserScramCredentialsRequest = exchange::decode(request)?;
    let removed = body.deletions.into_iter().map(|deletion| ScramAlteration {
        user: deletion.name,
        mechanism: deletion.mechanism,
        password: None,
    });
    let set = body.upsertions.into_iter().map(|upsertion| ScramAlteration {
        user: upsertion.name,
        mechanism: upsertion.mechanism,
        password: Some(SaltedPassword {
            salt: upsertion.salt.to_vec(),
            iterations: upsertion.iterations,
            hash: upsertion.salted_password.to_vec(),
        }),
    });
    match controller.alter_scram(removed.chain(set).collect()).await {
        Err(error) => refuse(request, controlled::refusal(error)),
        Ok(outcomes) => {
            let results = outcomes.into_iter().map(|(user, outcome)| {
                let (error, message) = controlled::verdict(&outcome);
                result(user, error, message)
            });
            let response =
                AlterUserScramCredentialsResponse { results: results.collect(), ..Default::default() };
            exchange::answer(&request.header, &response)
        }
    }
}

fn result(user: String, error: ErrorCode, error_message: Option<String>) -> AlterUserScramCredentialsResult {
    AlterUserScramCredentialsResult { user, error_code: error.code(), error_message, ..Default::default() }
}

/// The answer that refuses all of it.
pub(super) fn refuse(request: &Request, (error, message): Refusal) -> Handled {
    let body: AlterUserScramCredentialsRequest = exchange::decode(request)?;
    let removed = body.deletions.into_iter().map(|deletion| deletion.name);
    let users: BTreeSet<_> =
        removed.chain(body.upsertions.into_iter().map(|upsertion| upsertion.name)).collect();
    let results = users.into_iter().map(|user| result(user, error, Some(message.clone())));
    let response = AlterUserScramCredentialsResponse { results: results.collect(), ..Default::default() };
    exchange::answer(&request.header, &response)
}
