//! DescribeCluster (key 60), versions 0–2: the brokers and the cluster's id.
//!
//! v1 (KIP-919) endpoint type; v2 (KIP-1073) fenced brokers. Broker listeners; controllers' are served by `crate::controller`.
//! Needs no permission; authorized operations require DESCRIBE on the cluster. Errors: UNSUPPORTED_ENDPOINT_TYPE,
//! MISMATCHED_ENDPOINT_TYPE (this is a broker's listener).
//!
//! A tagged field of our own lists the services of the cluster. To announce one in that field needs WRITE on the cluster, a right that no
//! request of Kafka uses. Another field lists teams: all of them with DESCRIBE on the cluster, and otherwise those of the client.

use net::Request;
use protocol::messages::describe_cluster_request::DescribeClusterRequest;
use protocol::messages::describe_cluster_response::{DescribeClusterBroker, DescribeClusterResponse};
use protocol::service_tags::{self, ListedService, ServiceList};
use tokio::time::Instant;

use super::Handlers;
use crate::authorizer::{Operation, Resource};
use crate::common::cluster_view::{self, EndpointType};
use crate::exchange::{self, Handled};

/// Answers from the broker's own image.
pub(crate) fn handle(handlers: &Handlers, request: &Request) -> Handled {
    let (metadata, authorizer) = (handlers.broker.metadata(), &handlers.authorizer);
    let body: DescribeClusterRequest = exchange::decode(request)?;
    if let Some(refused) = cluster_view::refuse_endpoint_type(EndpointType::Brokers, body.endpoint_type) {
        return exchange::answer(&request.header, &refused);
    }
    let image = metadata.image();
    let listed = image.cluster.brokers().filter(|broker| !broker.fenced || body.include_fenced_brokers);
    let brokers: Vec<_> = listed
        .filter_map(|broker| {
            let endpoint = broker.listeners.get(request.connection.listener.as_ref())?;
            Some(DescribeClusterBroker {
                broker_id: broker.id.0,
                host: endpoint.host.clone(),
                port: i32::from(endpoint.port),
                rack: broker.rack.clone(),
                is_fenced: broker.fenced,
                ..Default::default()
            })
        })
        .collect();
    let controller = metadata.some_broker(&image, &request.connection.listener);
    let teams = || {
        let (teams, is_complete) = handlers.visible_teams(request);
        teams::wire::field(&teams, is_complete)
    };
    let response = DescribeClusterResponse {
        endpoint_type: EndpointType::Brokers.id(),
        cluster_id: metadata.cluster_id().to_owned(),
        controller_id: controller.map_or(-1, |id| id.0),
        brokers,
        cluster_authorized_operations: cluster_view::operations(authorizer, request, &body),
        unknown_tagged_fields: service_tags::list(&body.unknown_tagged_fields)
            .map(|told| service_tags::field(&services(handlers, request, told)))
            .or_else(|| teams::wire::is_asked(&body.unknown_tagged_fields).then(teams))
            .unwrap_or_default(),
        ..Default::default()
    };
    exchange::answer(&request.header, &response)
}

/// A refusal is not logged, because a service without the right goes on asking.
fn services(handlers: &Handlers, request: &Request, mut told: ServiceList) -> ServiceList {
    let (Handlers { authorizer, services, .. }, client, now) =
        (handlers, &request.connection, Instant::now());
    let Some(own) = told.services.pop() else {
        return ServiceList { services: services.list(now), ..Default::default() };
    };
    if !authorizer.would_allow(client, Operation::Write, Resource::Cluster) {
        return ServiceList { is_refused: true, ..Default::default() };
    }
    if told.is_leaving {
        services.withdraw(&own);
        return ServiceList::default();
    }
    // Without an authorizer, every user could collect the passwords of the others.
    let own = ListedService { takes_logins: own.takes_logins && authorizer.keeps_acls(), ..own };
    let is_new = services.announce(own.clone(), now);
    if is_new == Some(true) {
        tracing::info!(kind = own.kind, url = own.url, principal = %client.principal(), "a service has announced itself");
    }
    ServiceList { is_refused: is_new.is_none(), ..Default::default() }
}
