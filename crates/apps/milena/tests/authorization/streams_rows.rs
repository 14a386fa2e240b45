//! APIs of streams groups. Every group is `g`, which does not exist.

use protocol::api;
use protocol::messages::streams_group_describe_request::StreamsGroupDescribeRequest;
use protocol::messages::streams_group_describe_response::StreamsGroupDescribeResponse;
use protocol::messages::streams_group_heartbeat_request::{
    StreamsGroupHeartbeatRequest, Subtopology, TopicInfo, Topology,
};
use protocol::messages::streams_group_heartbeat_response::StreamsGroupHeartbeatResponse;
use protocol::messages::streams_group_topology_description_update_request::StreamsGroupTopologyDescriptionUpdateRequest;
use protocol::messages::streams_group_topology_description_update_response::StreamsGroupTopologyDescriptionUpdateResponse;

use crate::authorization::node::TestNode;
use crate::authorization::row::{Row, name};

pub fn rows() -> Vec<Row> {
    let rows = [
        heartbeat()
            .allowed(&["Read group g", "Describe topic t", "Describe topic u"], "NONE")
            .denied(&["Read group g"], "GROUP_AUTHORIZATION_FAILED")
            .denied(&["Describe topic t"], "TOPIC_AUTHORIZATION_FAILED")
            .denied(&["Describe topic u"], "TOPIC_AUTHORIZATION_FAILED"),
        describe()
            .allowed(&["Describe group g"], "GROUP_ID_NOT_FOUND")
            .denied(&["Describe group g"], "GROUP_AUTHORIZATION_FAILED"),
        update_description()
            .allowed(&["Read group g"], "GROUP_ID_NOT_FOUND")
            .denied(&["Read group g"], "GROUP_AUTHORIZATION_FAILED"),
    ];
    rows.into_iter().map(Row::with_groups).collect()
}

fn heartbeat() -> Row {
    let request = |_: &TestNode| {
        let subtopology = Subtopology {
            source_topics: vec!["t".to_owned()],
            state_changelog_topics: vec![TopicInfo { name: "u".to_owned(), ..Default::default() }],
            ..Default::default()
        };
        StreamsGroupHeartbeatRequest {
            group_id: "g".to_owned(),
            member_id: "m".to_owned(),
            rebalance_timeout_ms: 1_000,
            topology: Some(Box::new(Topology { subtopologies: vec![subtopology], ..Default::default() })),
            active_tasks: Some(Vec::new()),
            standby_tasks: Some(Vec::new()),
            warmup_tasks: Some(Vec::new()),
            ..Default::default()
        }
    };
    let told = |_: &TestNode, answer: StreamsGroupHeartbeatResponse| vec![name(answer.error_code).to_owned()];
    Row::new(api::STREAMS_GROUP_HEARTBEAT, 1, "", request, told)
}

fn describe() -> Row {
    let request =
        |_: &TestNode| StreamsGroupDescribeRequest { group_ids: vec!["g".to_owned()], ..Default::default() };
    let told = |_: &TestNode, answer: StreamsGroupDescribeResponse| {
        answer.groups.iter().map(|it| name(it.error_code).to_owned()).collect()
    };
    Row::new(api::STREAMS_GROUP_DESCRIBE, 1, "", request, told)
}

fn update_description() -> Row {
    let request = |_: &TestNode| StreamsGroupTopologyDescriptionUpdateRequest {
        group_id: "g".to_owned(),
        member_id: "m".to_owned(),
        ..Default::default()
    };
    let told = |_: &TestNode, answer: StreamsGroupTopologyDescriptionUpdateResponse| {
        vec![name(answer.error_code).to_owned()]
    };
    Row::new(api::STREAMS_GROUP_TOPOLOGY_DESCRIPTION_UPDATE, 0, "", request, told)
}
