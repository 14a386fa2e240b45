//! IncrementalAlterConfigs (key 44), versions 0–1: the broker's part.
//!
//! Loggers (KIP-412) belong to the broker: changing them requires ALTER_CONFIGS on the cluster, and their levels are lost when
//! the process ends. The broker refuses resources that the request names twice, and settings of other brokers. The controller
//! does the rest (`crate::controller::incremental_alter_configs` documents versions, authorization and errors). The answer is
//! sent after this broker has applied the new settings.

use broker::{DynamicConfig, Partitions};
use controller_channel::ControllerChannel;
use metadata::ConfigResourceType;
use net::Request;
use protocol::messages::incremental_alter_configs_request::IncrementalAlterConfigsRequest;
use protocol::messages::incremental_alter_configs_response::IncrementalAlterConfigsResponse;
use types::ErrorCode;

use super::common::forwarding;
use crate::authorizer::{Authorizer, CLUSTER_DENIED, Operation, Resource};
use crate::common::altered_resources::AlteredResources;
use crate::common::cordoned;
use crate::controller::incremental_alter_configs::{alter_loggers, audited, changes, to_response};
use crate::exchange::{self, Handled};

/// The operation that removes a setting, which needs no value.
const DELETE: i8 = 1;

/// Answers when the settings are changed.
pub(crate) async fn handle(
    controller: &ControllerChannel,
    partitions: &Partitions,
    config: &DynamicConfig,
    authorizer: &Authorizer,
    request: &Request,
) -> Handled {
    let body: IncrementalAlterConfigsRequest = exchange::decode(request)?;
    let validate_only = body.validate_only;
    let named = body.resources.iter().map(|it| (it.resource_type, it.resource_name.clone()));
    let mut altered = AlteredResources::new(named.collect());
    let (mut places, mut resources) = (Vec::new(), Vec::new());
    for (place, resource) in body.resources.into_iter().enumerate() {
        let without_value =
            resource.configs.iter().filter(|it| it.value.is_none() && it.config_operation != DELETE);
        let checked = AlteredResources::check_values(without_value.map(|it| it.name.as_str()));
        let checked = |kind| match kind {
            ConfigResourceType::Broker => checked.and_then(|()| {
                cordoned::check_on_broker(partitions, cordoned::added(&changes(resource.configs.clone())?))
            }),
            _ => checked,
        };
        match altered.check_on_broker(place, config.node_id()).and_then(|kind| checked(kind).map(|()| kind)) {
            Ok(ConfigResourceType::BrokerLogger) => {
                let detail = || altered.detail(place, audited(&resource.configs, validate_only));
                let may_alter =
                    authorizer.allows_change(request, Operation::AlterConfigs, Resource::Cluster, &detail);
                altered.set_outcome(
                    place,
                    match may_alter {
                        true => alter_loggers(config.loggers(), resource.configs, validate_only),
                        false => {
                            Err((ErrorCode::ClusterAuthorizationFailed, Some(CLUSTER_DENIED.to_owned())))
                        }
                    },
                );
            }
            Ok(_) => {
                places.push(place);
                resources.push(resource);
            }
            Err(refusal) => altered.set_outcome(place, Err(refusal)),
        }
    }
    if !places.is_empty() {
        let rest = IncrementalAlterConfigsRequest { resources, validate_only, ..Default::default() };
        let answer = forwarding::ask::<_, IncrementalAlterConfigsResponse>(
            controller,
            partitions.metadata(),
            request,
            &rest,
        )
        .await?;
        let responses = answer.map(|answer| {
            let responses = answer.responses.into_iter();
            responses.map(|it| (it.resource_type, it.resource_name, it.error_code, it.error_message))
        });
        altered.pass_back(&places, responses);
    }
    let responses = altered.into_answers().map(to_response).collect();
    exchange::answer(&request.header, &IncrementalAlterConfigsResponse { responses, ..Default::default() })
}
