//! AlterClientQuotas (key 49), versions 0–1: limits for users, client ids and addresses (KIP-546).
//!
//! v1 flexible. Broker and controller listeners; the controller decides. Needs ALTER_CONFIGS on the cluster. Each entity succeeds
//! or fails as a whole. Errors: INVALID_REQUEST, CLUSTER_AUTHORIZATION_FAILED. A broker that passes the request on answers after
//! it has applied them.

use std::collections::{BTreeMap, BTreeSet};

use controller_node::{ControllerHandle, IP, QuotaAlteration, QuotaChange};
use metadata::ClientQuotaEntity;
use net::Request;
use protocol::messages::alter_client_quotas_request::{self as asked, AlterClientQuotasRequest};
use protocol::messages::alter_client_quotas_response::{AlterClientQuotasResponse, EntityData, EntryData};
use types::ErrorCode;

use crate::authorizer::{Authorizer, CLUSTER_DENIED, Operation, Resource};
use crate::common::controlled::{self, Refusal};
use crate::exchange::{self, Handled};

/// Answers when the quotas are changed.
pub(crate) async fn handle(
    controller: &ControllerHandle,
    authorizer: &Authorizer,
    request: &Request,
) -> Handled {
    let body: AlterClientQuotasRequest = exchange::decode(request)?;
    let mut response = AlterClientQuotasResponse::default();
    if !authorizer.allows(request, Operation::AlterConfigs, Resource::Cluster) {
        return exchange::answer(
            &request.header,
            &refused(body, ErrorCode::ClusterAuthorizationFailed, Some(CLUSTER_DENIED.to_owned())),
        );
    }
    let alterations: Vec<_> = body.entries.into_iter().map(alteration).collect();
    let entities: BTreeSet<_> = alterations.iter().map(|it| it.entity.clone()).collect();
    let unresolvable = unresolvable(&entities).await;
    let decision = controller.alter_client_quotas(alterations, unresolvable, body.validate_only);
    match decision.await.map_err(controlled::refusal) {
        Ok(outcomes) => {
            for (entity, outcome) in outcomes {
                let (error, message) = controlled::verdict(&outcome);
                response.entries.push(to_entry(entity, error, message));
            }
        }
        Err((error, message)) => {
            let refused = |entity| to_entry(entity, error, Some(message.clone()));
            response.entries = entities.into_iter().map(refused).collect();
        }
    }
    exchange::answer(&request.header, &response)
}

/// A type of entity that is given twice counts as it was given last.
fn alteration(entry: asked::EntryData) -> QuotaAlteration {
    let entity: BTreeMap<_, _> =
        entry.entity.into_iter().map(|part| (part.entity_type, part.entity_name)).collect();
    let change = |op: asked::OpData| QuotaChange { key: op.key, value: (!op.remove).then_some(op.value) };
    QuotaAlteration { entity, changes: entry.ops.into_iter().map(change).collect() }
}

/// The hosts among the entities that cannot be found.
async fn unresolvable(entities: &BTreeSet<ClientQuotaEntity>) -> BTreeSet<String> {
    let mut unknown = BTreeSet::new();
    for host in entities.iter().filter_map(|entity| entity.get(IP)?.as_deref()) {
        if host.parse::<std::net::IpAddr>().is_err() && tokio::net::lookup_host((host, 0)).await.is_err() {
            unknown.insert(host.to_owned());
        }
    }
    unknown
}

fn to_entry(
    entity: impl IntoIterator<Item = (String, Option<String>)>,
    error: ErrorCode,
    error_message: Option<String>,
) -> EntryData {
    let part = |(entity_type, entity_name)| EntityData { entity_type, entity_name, ..Default::default() };
    EntryData {
        error_code: error.code(),
        error_message,
        entity: entity.into_iter().map(part).collect(),
        ..Default::default()
    }
}

fn refused(
    body: AlterClientQuotasRequest,
    error: ErrorCode,
    message: Option<String>,
) -> AlterClientQuotasResponse {
    let entries = body.entries.into_iter().map(|entry| {
        let parts = entry.entity.into_iter().map(|part| (part.entity_type, part.entity_name));
        to_entry(parts, error, message.clone())
    });
    AlterClientQuotasResponse { entries: entries.collect(), ..Default::default() }
}

/// The answer that refuses all of it.
pub(super) fn refuse(request: &Request, (error, message): Refusal) -> Handled {
    exchange::answer(&request.header, &refused(exchange::decode(request)?, error, Some(message)))
}
