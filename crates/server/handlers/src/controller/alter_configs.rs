//! AlterConfigs (key 33), versions 0–2: all settings of a resource at once; what is not given is removed (KIP-133).
//!
//! v2 flexible. Deprecated in favour of IncrementalAlterConfigs, because two writers undo each other. Broker and controller
//! listeners; here the controller decides. Of all that IncrementalAlterConfigs alters but loggers. Needs ALTER_CONFIGS on the
//! topic or the group, else on the cluster. Each resource succeeds or fails as a whole, with the errors of
//! IncrementalAlterConfigs. A broker that passes the request on answers after it has applied them.

use controller_node::{ControllerHandle, ResourceSettings};
use net::Request;
use protocol::messages::alter_configs_request::{AlterConfigsRequest, AlterableConfig};
use protocol::messages::alter_configs_response::{AlterConfigsResourceResponse, AlterConfigsResponse};
use types::ErrorCode;

use crate::authorizer::{Authorizer, audit_details};
use crate::common::altered_resources::AlteredResources;
use crate::common::{controlled, cordoned};
use crate::exchange::{self, Handled};

/// Answers when the settings are replaced.
pub(crate) async fn handle(
    controller: &ControllerHandle,
    authorizer: &Authorizer,
    request: &Request,
) -> Handled {
    let body: AlterConfigsRequest = exchange::decode(request)?;
    let named = body.resources.iter().map(|it| (it.resource_type, it.resource_name.clone()));
    let mut altered = AlteredResources::new(named.collect());
    let (mut places, mut asked) = (Vec::new(), Vec::new());
    for (place, given) in body.resources.into_iter().enumerate() {
        let settings = given.configs.iter().map(|config| (config.name.as_str(), config.value.as_deref()));
        let checked =
            |known| cordoned::check_on_controller(controller, (request, &known), settings).map(|()| known);
        let detail = || audited(&given.configs, body.validate_only);
        match altered.check(place, authorizer, request, &detail).and_then(checked) {
            Ok(resource) => {
                let settings = given.configs.into_iter().map(|config| (config.name, config.value)).collect();
                places.push(place);
                asked.push(ResourceSettings { resource, settings });
            }
            Err(refusal) => altered.set_outcome(place, Err(refusal)),
        }
    }
    if !places.is_empty() {
        let decision = controller.alter_configs(asked, body.validate_only);
        altered.set_outcomes(&places, decision.await.map_err(controlled::refusal));
    }
    let response = AlterConfigsResponse {
        responses: altered.into_answers().map(to_response).collect(),
        ..Default::default()
    };
    exchange::answer(&request.header, &response)
}

/// The settings of one resource for the audit trail, without their values.
pub(crate) fn audited(configs: &[AlterableConfig], validate_only: bool) -> String {
    audit_details::joined(
        validate_only,
        configs.iter().map(|config| format!("set {}", config.name)).collect(),
    )
}

pub(crate) fn to_response(answer: (i8, String, ErrorCode, Option<String>)) -> AlterConfigsResourceResponse {
    let (resource_type, resource_name, error, error_message) = answer;
    AlterConfigsResourceResponse {
        error_code: error.code(),
        error_message,
        resource_type,
        resource_name,
        ..Default::default()
    }
}
