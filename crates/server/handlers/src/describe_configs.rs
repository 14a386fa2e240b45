//! DescribeConfigs (key 32), versions 1–4: settings, their values and where those come from.
//!
//! v1 (KIP-226) sources and synonyms; v3 (KIP-569) types and documentation; v4 flexible. Broker and controller listeners. Needs
//! DESCRIBE_CONFIGS on the topic or the group, else on the cluster. A node describes its own settings, those of all brokers (by
//! the empty name), its loggers if it is a broker, and those of any topic, group and subscription to clients' metrics (KIP-714).
//! Errors per resource: UNKNOWN_TOPIC_OR_PARTITION, INVALID_TOPIC_EXCEPTION, TOPIC_AUTHORIZATION_FAILED,
//! GROUP_AUTHORIZATION_FAILED, CLUSTER_AUTHORIZATION_FAILED, INVALID_REQUEST (another node's id, an empty name, a kind of
//! resource that has no settings here, or too many resources).

use std::collections::BTreeSet;

use config::{ConfigSource, DescribedConfig, KeyType};
use net::Request;
use protocol::messages::describe_configs_request::{DescribeConfigsRequest, DescribeConfigsResource};
use protocol::messages::describe_configs_response::{
    DescribeConfigsResourceResult, DescribeConfigsResponse, DescribeConfigsResult, DescribeConfigsSynonym,
};
use types::ErrorCode;

use crate::authorizer::{self, Authorizer, Operation, Resource};
use crate::common::described_settings::DescribedSettings;
use crate::common::topic_names;
use crate::exchange::{self, Handled};

/// About the memory of one setting in a response, with its synonyms and its documentation.
const SETTING_BYTES: usize = 600;

const TOPIC: i8 = 2;
const BROKER: i8 = 4;
const BROKER_LOGGER: i8 = 8;
const CLIENT_METRICS: i8 = 16;
const GROUP: i8 = 32;

/// Answers from the node's image and its properties.
pub(crate) fn handle(
    settings: &DescribedSettings<'_>,
    authorizer: &Authorizer,
    request: &Request,
) -> Handled {
    let body: DescribeConfigsRequest = exchange::decode(request)?;
    let mut budget = Budget { bytes: request.connection.decoded_bytes_max, topics: BTreeSet::new() };
    let describe_one = |resource| {
        let described = budget.spend(resource, || describe(settings, authorizer, request, resource));
        // An empty list means all settings, like a null list.
        let keys = resource.configuration_keys.as_ref().filter(|keys| !keys.is_empty());
        let is_wanted = |entry: &DescribedConfig| keys.is_none_or(|keys| keys.contains(&entry.name));
        let (error, error_message, entries) = match described {
            // Empty, not null: the oracle leaves the field at its default.
            Ok(entries) => (ErrorCode::None, Some(String::new()), entries),
            Err(Refusal { error, message }) => (error, message, Vec::new()),
        };
        DescribeConfigsResult {
            error_code: error.code(),
            error_message,
            resource_type: resource.resource_type,
            resource_name: resource.resource_name.clone(),
            configs: entries.into_iter().filter(is_wanted).map(|entry| to_result(entry, &body)).collect(),
            ..Default::default()
        }
    };
    let response = DescribeConfigsResponse {
        results: body.resources.iter().map(describe_one).collect(),
        ..Default::default()
    };
    exchange::answer(&request.header, &response)
}

/// What is left for a response. Each topic is described once at no charge: unlike other resources, a request cannot invent it.
struct Budget<'a> {
    bytes: usize,
    topics: BTreeSet<&'a str>,
}

impl<'a> Budget<'a> {
    fn spend(
        &mut self,
        resource: &'a DescribeConfigsResource,
        describe: impl FnOnce() -> Result<Vec<DescribedConfig>, Refusal>,
    ) -> Result<Vec<DescribedConfig>, Refusal> {
        if resource.resource_type == TOPIC && self.topics.insert(&resource.resource_name) {
            return describe();
        }
        if self.bytes == 0 {
            let message = Some("too many resources for one request".to_owned());
            return Err(Refusal { error: ErrorCode::InvalidRequest, message });
        }
        let entries = describe()?;
        let cost = |entry: &DescribedConfig| SETTING_BYTES + entry.value.as_ref().map_or(0, String::len);
        self.bytes = self.bytes.saturating_sub(entries.iter().map(cost).sum());
        Ok(entries)
    }
}

/// Why a resource is not described.
struct Refusal {
    error: ErrorCode,
    message: Option<String>,
}

fn describe(
    settings: &DescribedSettings<'_>,
    authorizer: &Authorizer,
    request: &Request,
    resource: &DescribeConfigsResource,
) -> Result<Vec<DescribedConfig>, Refusal> {
    let name = resource.resource_name.as_str();
    let (allowed_on, denied) = match resource.resource_type {
        TOPIC => (Resource::Topic(name), ErrorCode::TopicAuthorizationFailed),
        GROUP => (Resource::Group(name), ErrorCode::GroupAuthorizationFailed),
        _ => (Resource::Cluster, ErrorCode::ClusterAuthorizationFailed),
    };
    if !authorizer.allows(request, Operation::DescribeConfigs, allowed_on) {
        return Err(Refusal { error: denied, message: Some(authorizer::DENIED.to_owned()) });
    }
    let invalid = |message: String| Refusal { error: ErrorCode::InvalidRequest, message: Some(message) };
    let entries = match resource.resource_type {
        TOPIC => match settings.of_topic(name, resource.configuration_keys.as_deref().unwrap_or_default()) {
            Some(entries) => entries,
            None => {
                let error = topic_names::unknown_topic_error(name);
                return Err(Refusal { error, message: Some(format!("there is no topic {name:?}")) });
            }
        },
        BROKER if name.is_empty() => settings.of_all_brokers(),
        BROKER if name.parse() == Ok(settings.node_id.0) => {
            let mut entries = settings.of_this_node();
            entries.push(version());
            entries
        }
        BROKER_LOGGER if name.parse() == Ok(settings.node_id.0) => (settings.loggers)(),
        CLIENT_METRICS if name.is_empty() => {
            return Err(invalid("the name of a subscription is empty".to_owned()));
        }
        CLIENT_METRICS => settings.of_client_metrics(name),
        GROUP if name.is_empty() => return Err(invalid("the name of a group is empty".to_owned())),
        GROUP => settings.of_group(name),
        BROKER | BROKER_LOGGER => {
            let own = settings.node_id;
            return Err(invalid(format!("this is node {own}, it does not know the settings of {name:?}")));
        }
        other => return Err(invalid(format!("resources of type {other} have no settings here"))),
    };
    Ok(entries)
}

/// The release of this node, for `milena node list`. Kafka's protocol has no field for it.
fn version() -> DescribedConfig {
    DescribedConfig {
        name: "milena.version".to_owned(),
        value: Some(env!("CARGO_PKG_VERSION").to_owned()),
        source: ConfigSource::Default,
        synonyms: Vec::new(),
        key_type: Some(KeyType::Text),
        is_sensitive: false,
        is_read_only: true,
        doc: Some("The release of Milena that this node runs. It cannot be set."),
    }
}

fn to_result(entry: DescribedConfig, body: &DescribeConfigsRequest) -> DescribeConfigsResourceResult {
    let synonyms = match body.include_synonyms {
        true => entry.synonyms.as_slice(),
        false => &[],
    };
    DescribeConfigsResourceResult {
        name: entry.name,
        config_source: entry.source.id(),
        read_only: entry.is_read_only,
        is_sensitive: entry.is_sensitive,
        config_type: entry.key_type.map_or(0, type_id),
        documentation: match entry.source {
            // Always empty, because Apache Kafka leaves the field at its default.
            ConfigSource::BrokerLogger => Some(String::new()),
            _ => entry.doc.filter(|_| body.include_documentation).map(str::to_owned),
        },
        synonyms: (synonyms.iter())
            .map(|synonym| DescribeConfigsSynonym {
                name: synonym.name.clone(),
                value: synonym.value.clone(),
                source: synonym.source.id(),
                ..Default::default()
            })
            .collect(),
        value: entry.value,
        ..Default::default()
    }
}

/// The numbers of Kafka's types of settings.
fn type_id(key_type: KeyType) -> i8 {
    match key_type {
        KeyType::Boolean => 1,
        KeyType::Text => 2,
        KeyType::Int => 3,
        KeyType::Short => 4,
        KeyType::Long => 5,
        KeyType::Double => 6,
        KeyType::List => 7,
        KeyType::Class => 8,
        KeyType::Password => 9,
    }
}
