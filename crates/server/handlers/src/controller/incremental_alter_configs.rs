//! IncrementalAlterConfigs (key 44), versions 0–1: sets, removes, extends and shortens settings (KIP-339).
//!
//! v1 flexible. Broker and controller listeners. Here the controller decides: of topics, brokers (by id, or all of them by the
//! empty name), groups and subscriptions to clients' metrics (KIP-714). The levels of its own loggers (KIP-412) are lost when the
//! process ends. Needs ALTER_CONFIGS on the topic or the group, else on the cluster. Each resource succeeds or fails as a whole.
//! Errors: INVALID_CONFIG, INVALID_REQUEST, UNKNOWN_TOPIC_OR_PARTITION, INVALID_TOPIC_EXCEPTION, TOPIC_AUTHORIZATION_FAILED,
//! GROUP_AUTHORIZATION_FAILED, CLUSTER_AUTHORIZATION_FAILED. A broker that passes the request on answers after it has applied
//! them. A controller answers an unknown type of resource with UNSUPPORTED_VERSION.

use broker::loggers::{self, LoggerError, Loggers};
use controller_node::{ConfigChange, ConfigOperation, ControllerHandle, ResourceChanges};
use net::Request;
use protocol::messages::incremental_alter_configs_request::{
    AlterableConfig, IncrementalAlterConfigsRequest,
};
use protocol::messages::incremental_alter_configs_response::{
    AlterConfigsResourceResponse, IncrementalAlterConfigsResponse,
};
use types::ErrorCode;

use crate::authorizer::{Authorizer, audit_details};
use crate::common::altered_resources::{AlteredResources, ResourceError};
use crate::common::{controlled, cordoned};
use crate::exchange::{self, Handled};

/// Answers when the settings are changed.
pub(crate) async fn handle(
    controller: &ControllerHandle,
    authorizer: &Authorizer,
    loggers: Option<&dyn Loggers>,
    request: &Request,
) -> Handled {
    let body: IncrementalAlterConfigsRequest = exchange::decode(request)?;
    let named = body.resources.iter().map(|it| (it.resource_type, it.resource_name.clone()));
    let mut altered = AlteredResources::new(named.collect());
    let mut asked = Vec::new();
    for (place, resource) in body.resources.into_iter().enumerate() {
        let detail = || audited(&resource.configs, body.validate_only);
        if altered.is_log(place) {
            let outcome =
                altered.check_log(place, controller.settings().node_id, authorizer, request, &detail);
            let set = |()| alter_loggers(loggers, resource.configs, body.validate_only);
            altered.set_outcome(place, outcome.and_then(set));
            continue;
        }
        let accepted = altered.check(place, authorizer, request, &detail);
        let accepted = accepted.and_then(|known| {
            let changes = changes(resource.configs)?;
            cordoned::check_on_controller(controller, (request, &known), cordoned::added(&changes))?;
            Ok(ResourceChanges { resource: known, changes })
        });
        match accepted {
            Ok(changes) => asked.push((place, changes)),
            Err(refusal) => altered.set_outcome(place, Err(refusal)),
        }
    }
    let (places, changes): (Vec<_>, Vec<_>) = asked.into_iter().unzip();
    if !places.is_empty() {
        let decision = controller.incremental_alter_configs(changes, body.validate_only);
        altered.set_outcomes(&places, decision.await.map_err(controlled::refusal));
    }
    let response = IncrementalAlterConfigsResponse {
        responses: altered.into_answers().map(to_response).collect(),
        ..Default::default()
    };
    exchange::answer(&request.header, &response)
}

/// The changes of one resource; an operation that there is none of refuses them.
pub(crate) fn changes(configs: Vec<AlterableConfig>) -> Result<Vec<ConfigChange>, ResourceError> {
    let changes = configs.into_iter().map(|config| {
        let operation = ConfigOperation::from_id(config.config_operation).ok_or_else(|| {
            let message = format!("unknown operation {} on {}", config.config_operation, config.name);
            (ErrorCode::InvalidRequest, Some(message))
        })?;
        Ok(ConfigChange { name: config.name, operation, value: config.value })
    });
    changes.collect()
}

/// The changes of one resource for the audit trail, without their values.
pub(crate) fn audited(configs: &[AlterableConfig], validate_only: bool) -> String {
    let parts = configs.iter().map(|config| {
        let verbs = ["set", "delete", "append to", "subtract from"];
        format!("{} {}", verbs.get(config.config_operation as usize).unwrap_or(&"change"), config.name)
    });
    audit_details::joined(validate_only, parts.collect())
}

/// Sets levels of the program's log.
pub(crate) fn alter_loggers(
    loggers: Option<&dyn Loggers>,
    configs: Vec<AlterableConfig>,
    validate_only: bool,
) -> Result<(), ResourceError> {
    loggers::alter(loggers, &changes(configs)?, validate_only).map_err(|error| {
        let code = match error {
            LoggerError::Unknown { .. } | LoggerError::Level { .. } => ErrorCode::InvalidConfig,
            LoggerError::Invalid { .. } => ErrorCode::InvalidRequest,
        };
        (code, Some(error.to_string()))
    })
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
