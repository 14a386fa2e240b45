//! AlterConfigs (key 33), versions 0–2: the broker's part.
//!
//! The broker refuses resources that the request names twice, and settings of other brokers. The controller does the rest
//! (`crate::controller::alter_configs` documents versions, authorization and errors). The answer is sent after this broker has
//! applied the new settings.

use broker::Partitions;
use controller_channel::ControllerChannel;
use metadata::ConfigResourceType;
use net::Request;
use protocol::messages::alter_configs_request::AlterConfigsRequest;
use protocol::messages::alter_configs_response::AlterConfigsResponse;
use types::ErrorCode;

use super::common::forwarding;
use crate::common::altered_resources::AlteredResources;
use crate::common::cordoned;
use crate::controller::alter_configs::to_response;
use crate::exchange::{self, Handled};

/// Answers when the settings are replaced.
pub(crate) async fn handle(
    controller: &ControllerChannel,
    partitions: &Partitions,
    request: &Request,
) -> Handled {
    let metadata = partitions.metadata();
    let body: AlterConfigsRequest = exchange::decode(request)?;
    let named = body.resources.iter().map(|it| (it.resource_type, it.resource_name.clone()));
    let mut altered = AlteredResources::new(named.collect());
    let (mut places, mut resources) = (Vec::new(), Vec::new());
    for (place, resource) in body.resources.into_iter().enumerate() {
        let without_value = resource.configs.iter().filter(|config| config.value.is_none());
        let checked = AlteredResources::check_values(without_value.map(|config| config.name.as_str()));
        let settings = resource.configs.iter().map(|config| (config.name.as_str(), config.value.as_deref()));
        let checked = |kind| match kind {
            ConfigResourceType::Broker => checked.and(cordoned::check_on_broker(partitions, settings)),
            _ => checked,
        };
        match altered.check_on_broker(place, metadata.node_id()).and_then(|kind| checked(kind).map(|()| kind))
        {
            Ok(ConfigResourceType::BrokerLogger) => {
                let message = "loggers are altered one by one, by IncrementalAlterConfigs".to_owned();
                altered.set_outcome(place, Err((ErrorCode::InvalidRequest, Some(message))));
            }
            Ok(_) => {
                places.push(place);
                resources.push(resource);
            }
            Err(refusal) => altered.set_outcome(place, Err(refusal)),
        }
    }
    if !places.is_empty() {
        let rest = AlterConfigsRequest { resources, validate_only: body.validate_only, ..Default::default() };
        let answer = forwarding::ask::<_, AlterConfigsResponse>(controller, metadata, request, &rest).await?;
        let responses = answer.map(|answer| {
            let responses = answer.responses.into_iter();
            responses.map(|it| (it.resource_type, it.resource_name, it.error_code, it.error_message))
        });
        altered.pass_back(&places, responses);
    }
    let responses = altered.into_answers().map(to_response).collect();
    exchange::answer(&request.header, &AlterConfigsResponse { responses, ..Default::default() })
}
