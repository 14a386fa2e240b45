//! ApiVersions (key 18), versions 0–5: what this node speaks and which features are finalized.
//!
//! v1 adds the throttle time, v3 (KIP-511, KIP-584) the client's software and the features, v4 features whose lowest
//! version is 0, v5 (KIP-1242) the cluster and node that the client expects. Served on every listener, before any
//! authentication. An unsupported version is answered at version 0 with UNSUPPORTED_VERSION and this API's own range, so that
//! the client can come back with one that fits.
//!
//! Errors: INVALID_REQUEST for a client software name outside `[a-zA-Z0-9](?:[a-zA-Z0-9\-.]*[a-zA-Z0-9])?`, and for a cluster
//! without a node or a node without a cluster; REBOOTSTRAP_REQUIRED from a broker that is not the expected one.

use std::collections::BTreeMap;

use controller_channel::ControllerChannel;
use metadata::{ConfigResourceType, MetadataImage, supported_features};
use net::{Answer, ClientSoftware, CloseReason, Request};
use protocol::Writer;
use protocol::api::{API_VERSIONS, Api, GET_TELEMETRY_SUBSCRIPTIONS, PUSH_TELEMETRY};
use protocol::messages::api_versions_request::ApiVersionsRequest;
use protocol::messages::api_versions_response::{
    ApiVersion, ApiVersionsResponse, FinalizedFeatureKey, SupportedFeatureKey,
};
use types::{ErrorCode, NodeId};

use crate::exchange::{self, Handled};
use crate::routes::{self, Side};

/// What only the answers of a broker depend on.
#[derive(Clone, Copy, Debug)]
pub(crate) struct OfBroker<'a> {
    /// Its cluster and its id. Controllers do not compare theirs with those in a request.
    pub(crate) identity: (&'a str, NodeId),
    /// What it forwards is advertised as far as the active controller serves it.
    pub(crate) controller: &'a ControllerChannel,
}

/// Answers with the version of the request; `broker` is `None` on the listeners of a controller. No metadata record contains
/// the finalized `kraft.version`.
pub(crate) fn handle(
    broker: Option<OfBroker<'_>>,
    image: &MetadataImage,
    kraft_version: i16,
    request: &Request,
) -> Handled {
    let version = request.header.api_version;
    let body: ApiVersionsRequest = exchange::decode(request)?;
    if version >= 3 {
        if let Err(error) = check(&body, broker.map(|broker| broker.identity)) {
            let response = ApiVersionsResponse { error_code: error.code(), ..Default::default() };
            return exchange::answer(&request.header, &response);
        }
        request.connection.set_client_software(ClientSoftware {
            name: body.client_software_name,
            version: body.client_software_version,
        });
    }
    // The features that this node stores in metadata. The list of APIs shows what it serves. Clients before v4 misread a
    // supported range that begins at 0.
    let supported = supported_features().into_iter().filter(|(_, range)| version >= 4 || range.min > 0);
    // Until an operator asks for a feature of Milena, tools see Kafka's list.
    let supported = supported.filter(|(name, _)| {
        !metadata::OWN_FEATURES.contains(&name.as_str()) || image.features.level(name) > 0
    });
    let response = ApiVersionsResponse {
        api_keys: api_keys(broker, image),
        supported_features: supported
            .map(|(name, range)| SupportedFeatureKey {
                name,
                min_version: range.min,
                max_version: range.max,
                ..Default::default()
            })
            .collect(),
        finalized_features_epoch: image.provenance.offset.0,
        finalized_features: finalized_features(image, kraft_version)
            .into_iter()
            .map(|(name, level)| FinalizedFeatureKey {
                name,
                max_version_level: level,
                min_version_level: level,
                ..Default::default()
            })
            .collect(),
        ..Default::default()
    };
    exchange::answer(&request.header, &response)
}

fn api_keys(broker: Option<OfBroker<'_>>, image: &MetadataImage) -> Vec<ApiVersion> {
    let side = if broker.is_some() { Side::Broker } else { Side::Controller };
    let served = routes::advertised(side).filter(|(api, _)| !is_telemetry(api) || has_subscriptions(image));
    let range = |(api, min_version): (&Api, i16)| {
        let max_version = match broker {
            Some(broker) if api.forwarded => broker.controller.newest_forwarded(api)?,
            _ => api.stable_max_version,
        };
        Some(ApiVersion { max_version, ..key_range((api, min_version)) })
    };
    served.filter_map(range).collect()
}

/// Whether the request is well-formed, and meant for this node.
fn check(body: &ApiVersionsRequest, identity: Option<(&str, NodeId)>) -> Result<(), ErrorCode> {
    let has_software =
        is_software_word(&body.client_software_name) && is_software_word(&body.client_software_version);
    if !has_software || body.cluster_id.is_some() == (body.node_id == -1) {
        return Err(ErrorCode::InvalidRequest);
    }
    let expected = body.cluster_id.as_deref().map(|cluster_id| (cluster_id, NodeId(body.node_id)));
    match expected.zip(identity) {
        Some((expected, own)) if expected != own => Err(ErrorCode::RebootstrapRequired),
        _ => Ok(()),
    }
}

/// Whether clients report their metrics with this API (KIP-714).
fn is_telemetry(api: &Api) -> bool {
    matches!(api.key, GET_TELEMETRY_SUBSCRIPTIONS | PUSH_TELEMETRY)
}

/// Whether somebody wants metrics of clients. Otherwise their APIs are not shown, as by Apache Kafka without a plug-in: clients of
/// librdkafka that have used them may hang when they close, if a node without them takes over.
fn has_subscriptions(image: &MetadataImage) -> bool {
    image.configs.has_any(ConfigResourceType::ClientMetrics)
}

/// What the cluster has finalized, by name.
fn finalized_features(image: &MetadataImage, kraft_version: i16) -> BTreeMap<String, i16> {
    let mut finalized: BTreeMap<String, i16> =
        image.features.levels().iter().map(|(name, level)| (name.clone(), *level)).collect();
    if let Some(version) = image.features.metadata_version() {
        finalized.insert("metadata.version".to_owned(), version.level());
    }
    if kraft_version > 0 {
        finalized.insert("kraft.version".to_owned(), kraft_version);
    }
    finalized
}

/// Answers a version that is not supported: with version 0, which every client can decode.
pub(crate) fn refuse_version(request: &Request) -> Handled {
    let response = ApiVersionsResponse {
        error_code: ErrorCode::UnsupportedVersion.code(),
        api_keys: Api::by_key(API_VERSIONS)
            .map(|api| key_range((api, api.min_version)))
            .into_iter()
            .collect(),
        ..Default::default()
    };
    let mut writer = Writer::new();
    writer.i32(request.header.correlation_id);
    response.encode(&mut writer, 0).map_err(|error| CloseReason::refused(error.to_string()))?;
    Ok(Answer::Now(writer.into_bytes().into()))
}

fn key_range((api, min_version): (&Api, i16)) -> ApiVersion {
    ApiVersion { api_key: api.key, min_version, max_version: api.stable_max_version, ..Default::default() }
}

fn is_software_word(word: &str) -> bool {
    let is_inner = |byte: u8| byte.is_ascii_alphanumeric() || byte == b'-' || byte == b'.';
    let bytes = word.as_bytes();
    let (Some(first), Some(last)) = (bytes.first(), bytes.last()) else { return false };
    first.is_ascii_alphanumeric() && last.is_ascii_alphanumeric() && bytes.iter().copied().all(is_inner)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_broker_refuses_requests_that_are_meant_for_another_one() {
        let asked = |cluster_id: Option<&str>, node_id, identity| {
            let request = ApiVersionsRequest {
                client_software_name: "a".to_owned(),
                client_software_version: "1".to_owned(),
                cluster_id: cluster_id.map(str::to_owned),
                node_id,
                ..Default::default()
            };
            check(&request, identity)
        };
        let broker = Some(("c", NodeId(1)));
        assert_eq!(
            [asked(None, -1, broker), asked(Some("c"), 1, broker), asked(Some("d"), 2, None)],
            [Ok(()); 3]
        );
        assert_eq!(
            [asked(Some("c"), 2, broker), asked(Some("d"), 1, broker)],
            [Err(ErrorCode::RebootstrapRequired); 2]
        );
        assert_eq!([asked(Some("c"), -1, broker), asked(None, 1, None)], [Err(ErrorCode::InvalidRequest); 2]);
    }

    #[test]
    fn software_names_are_words() {
        for good in ["librdkafka", "v2.3.0", "a", "apache-kafka-java"] {
            assert!(is_software_word(good), "{good}");
        }
        for bad in ["", "-a", "a-", "a b", "a_b", "é"] {
            assert!(!is_software_word(bad), "{bad}");
        }
    }
}
