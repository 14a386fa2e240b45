//! Requests of older versions whose fields have been replaced since.

use protocol::api;
use protocol::messages::delete_topics_request::DeleteTopicsRequest;
use protocol::messages::delete_topics_response::DeleteTopicsResponse;
use protocol::messages::find_coordinator_request::FindCoordinatorRequest;
use protocol::messages::find_coordinator_response::FindCoordinatorResponse;
use protocol::messages::leave_group_request::LeaveGroupRequest;
use protocol::messages::leave_group_response::LeaveGroupResponse;
use protocol::messages::list_config_resources_request::ListConfigResourcesRequest;
use protocol::messages::list_config_resources_response::ListConfigResourcesResponse;
use protocol::messages::offset_fetch_request::{OffsetFetchRequest, OffsetFetchRequestTopic};
use protocol::messages::offset_fetch_response::OffsetFetchResponse;
use protocol::messages::update_features_request::{FeatureUpdateKey, UpdateFeaturesRequest};
use protocol::messages::update_features_response::UpdateFeaturesResponse;

use crate::authorization::node::TestNode;
use crate::authorization::row::{Row, name};

const TOPICS: [&str; 2] = ["t", "u"];

pub fn rows() -> Vec<Row> {
    vec![
        find_coordinator()
            .with_groups()
            .allowed(&["Describe group g"], "NONE")
            .denied(&["Describe group g"], "GROUP_AUTHORIZATION_FAILED"),
        leave_group()
            .with_groups()
            .allowed(&["Read group g"], "UNKNOWN_MEMBER_ID")
            .denied(&["Read group g"], "GROUP_AUTHORIZATION_FAILED"),
        offset_fetch()
            .with_groups()
            .allowed(
                &["Describe group g", "Describe topic t", "Describe topic u"],
                "NONE, t/0 NONE, u/0 NONE",
            )
            .denied(&["Describe group g"], "GROUP_AUTHORIZATION_FAILED")
            .denied(&["Describe topic t"], "NONE, t/0 TOPIC_AUTHORIZATION_FAILED, u/0 NONE")
            .denied(&["Describe topic u"], "NONE, t/0 NONE, u/0 TOPIC_AUTHORIZATION_FAILED"),
        delete_topics()
            .allowed(&["Delete cluster"], "t NONE, u NONE")
            .denied(&["Delete cluster"], "t NONE, u NONE")
            .denied(&["Delete cluster", "Delete topic t"], "t TOPIC_AUTHORIZATION_FAILED, u NONE"),
        update_features()
            .allowed(&["Alter cluster"], "NONE, transaction.version at 2")
            .denied(&["Alter cluster"], "CLUSTER_AUTHORIZATION_FAILED, transaction.version at 2"),
        list_config_resources()
            .allowed(&["DescribeConfigs cluster"], "NONE")
            .denied(&["DescribeConfigs cluster"], "CLUSTER_AUTHORIZATION_FAILED"),
    ]
}

fn find_coordinator() -> Row {
    let request = |_: &TestNode| FindCoordinatorRequest { key: "g".to_owned(), ..Default::default() };
    Row::new(api::FIND_COORDINATOR, 3, "of one group", request, |_, answer: FindCoordinatorResponse| {
        vec![name(answer.error_code).to_owned()]
    })
}

fn leave_group() -> Row {
    let request = |_: &TestNode| LeaveGroupRequest {
        group_id: "g".to_owned(),
        member_id: "m".to_owned(),
        ..Default::default()
    };
    Row::new(api::LEAVE_GROUP, 2, "of one member", request, |_, answer: LeaveGroupResponse| {
        vec![name(answer.error_code).to_owned()]
    })
}

fn offset_fetch() -> Row {
    let topic = |name: &str| OffsetFetchRequestTopic {
        name: name.to_owned(),
        partition_indexes: vec![0],
        ..Default::default()
    };
    let request = move |_: &TestNode| OffsetFetchRequest {
        group_id: "g".to_owned(),
        topics: Some(TOPICS.map(topic).into()),
        ..Default::default()
    };
    Row::new(api::OFFSET_FETCH, 7, "of one group", request, |_, answer: OffsetFetchResponse| {
        let partitions = answer.topics.iter().flat_map(|topic| {
            let partitions = topic.partitions.iter();
            partitions.map(|it| format!("{}/{} {}", topic.name, it.partition_index, name(it.error_code)))
        });
        partitions.chain([name(answer.error_code).to_owned()]).collect()
    })
}

fn delete_topics() -> Row {
    let request = |_: &TestNode| DeleteTopicsRequest {
        topic_names: TOPICS.map(str::to_owned).into(),
        timeout_ms: 1_000,
        ..Default::default()
    };
    Row::new(api::DELETE_TOPICS, 5, "only by name", request, |_, answer: DeleteTopicsResponse| {
        let told = answer.responses.iter();
        told.map(|it| format!("{} {}", it.name.as_deref().unwrap_or_default(), name(it.error_code))).collect()
    })
}

fn update_features() -> Row {
    let request = |_: &TestNode| UpdateFeaturesRequest {
        feature_updates: vec![FeatureUpdateKey {
            feature: "transaction.version".to_owned(),
            max_version_level: 2,
            ..Default::default()
        }],
        ..Default::default()
    };
    Row::new(api::UPDATE_FEATURES, 0, "to the same level", request, |node, answer: UpdateFeaturesResponse| {
        let level = node.broker().metadata().image().features.level("transaction.version");
        vec![format!("{}, transaction.version at {level}", name(answer.error_code))]
    })
}

fn list_config_resources() -> Row {
    let request = |_: &TestNode| ListConfigResourcesRequest::default();
    type Answer = ListConfigResourcesResponse;
    Row::new(api::LIST_CONFIG_RESOURCES, 0, "of client metrics", request, |_, answer: Answer| {
        vec![name(answer.error_code).to_owned()]
    })
}
