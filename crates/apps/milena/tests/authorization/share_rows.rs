//! APIs of share groups. Every group is `g`, which does not exist.

use protocol::api;
use protocol::messages::alter_share_group_offsets_request::{
    AlterShareGroupOffsetsRequest, AlterShareGroupOffsetsRequestPartition, AlterShareGroupOffsetsRequestTopic,
};
use protocol::messages::alter_share_group_offsets_response::AlterShareGroupOffsetsResponse;
use protocol::messages::delete_share_group_offsets_request::{
    DeleteShareGroupOffsetsRequest, DeleteShareGroupOffsetsRequestTopic,
};
use protocol::messages::delete_share_group_offsets_response::DeleteShareGroupOffsetsResponse;
use protocol::messages::describe_share_group_offsets_request::{
    DescribeShareGroupOffsetsRequest, DescribeShareGroupOffsetsRequestGroup,
    DescribeShareGroupOffsetsRequestTopic,
};
use protocol::messages::describe_share_group_offsets_response::DescribeShareGroupOffsetsResponse;
use protocol::messages::share_acknowledge_request::ShareAcknowledgeRequest;
use protocol::messages::share_acknowledge_response::ShareAcknowledgeResponse;
use protocol::messages::share_fetch_request::{FetchPartition, FetchTopic, ShareFetchRequest};
use protocol::messages::share_fetch_response::ShareFetchResponse;
use protocol::messages::share_group_describe_request::ShareGroupDescribeRequest;
use protocol::messages::share_group_describe_response::ShareGroupDescribeResponse;
use protocol::messages::share_group_heartbeat_request::ShareGroupHeartbeatRequest;
use protocol::messages::share_group_heartbeat_response::ShareGroupHeartbeatResponse;

use crate::authorization::node::TestNode;
use crate::authorization::row::{Row, name};

/// The row of a request that brokers send to the share coordinator, which has no topic yet.
macro_rules! state_row {
    ($api:ident, $module:ident::$request:ident, $topic:ident, $response:ty) => {{
        use protocol::messages::$module::{$request, $topic};
        let request = |node: &TestNode| $request {
            group_id: "g".to_owned(),
            topics: vec![$topic {
                topic_id: node.topic_id("t"),
                partitions: vec![Default::default()],
                ..Default::default()
            }],
            ..Default::default()
        };
        let told = |_: &TestNode, answer: $response| {
            answer
                .results
                .iter()
                .flat_map(|topic| &topic.partitions)
                .map(|it| name(it.error_code).to_owned())
                .collect()
        };
        Row::new(api::$api, 0, "", request, told)
            .allowed(&["ClusterAction cluster"], "NOT_COORDINATOR")
            .denied(&["ClusterAction cluster"], "CLUSTER_AUTHORIZATION_FAILED")
    }};
}

pub fn rows() -> Vec<Row> {
    let rows = [
        heartbeat()
            .allowed(&["Read group g", "Describe topic t"], "GROUP_ID_NOT_FOUND")
            .denied(&["Read group g"], "GROUP_AUTHORIZATION_FAILED")
            .denied(&["Describe topic t"], "TOPIC_AUTHORIZATION_FAILED"),
        describe()
            .allowed(&["Describe group g"], "GROUP_ID_NOT_FOUND")
            .denied(&["Describe group g"], "GROUP_AUTHORIZATION_FAILED"),
        describe_offsets()
            .allowed(&["Describe group g", "Describe topic t"], "NONE, t NONE")
            .denied(&["Describe group g"], "GROUP_AUTHORIZATION_FAILED")
            .denied(&["Describe topic t"], "NONE, t TOPIC_AUTHORIZATION_FAILED"),
        alter_offsets()
            .allowed(&["Read group g", "Read topic t"], "NONE, t UNKNOWN_TOPIC_OR_PARTITION")
            .denied(&["Read group g"], "GROUP_AUTHORIZATION_FAILED")
            .denied(&["Read topic t"], "NONE, t TOPIC_AUTHORIZATION_FAILED"),
        delete_offsets()
            .allowed(&["Delete group g", "Read topic t"], "GROUP_ID_NOT_FOUND")
            .denied(&["Delete group g"], "GROUP_AUTHORIZATION_FAILED")
            .denied(&["Read topic t"], "GROUP_ID_NOT_FOUND"),
    ];
    let of_leaders = [
        fetch()
            .allowed(&["Read group g", "Read topic t"], "NONE")
            .denied(&["Read group g"], "GROUP_AUTHORIZATION_FAILED")
            .denied(&["Read topic t"], "NONE, id of t TOPIC_AUTHORIZATION_FAILED"),
        acknowledge()
            .allowed(&["Read group g"], "SHARE_SESSION_NOT_FOUND")
            .denied(&["Read group g"], "GROUP_AUTHORIZATION_FAILED"),
    ];
    rows.into_iter().map(Row::with_groups).chain(of_leaders).chain(state_rows()).collect()
}

fn state_rows() -> [Row; 5] {
    use protocol::messages::delete_share_group_state_response::DeleteShareGroupStateResponse as Deleted;
    use protocol::messages::initialize_share_group_state_response::InitializeShareGroupStateResponse as Initialized;
    use protocol::messages::read_share_group_state_response::ReadShareGroupStateResponse as Read;
    use protocol::messages::read_share_group_state_summary_response::ReadShareGroupStateSummaryResponse as Summary;
    use protocol::messages::write_share_group_state_response::WriteShareGroupStateResponse as Written;
    [
        state_row!(
            INITIALIZE_SHARE_GROUP_STATE,
            initialize_share_group_state_request::InitializeShareGroupStateRequest,
            InitializeStateData,
            Initialized
        ),
        state_row!(
            READ_SHARE_GROUP_STATE,
            read_share_group_state_request::ReadShareGroupStateRequest,
            ReadStateData,
            Read
        ),
        state_row!(
            WRITE_SHARE_GROUP_STATE,
            write_share_group_state_request::WriteShareGroupStateRequest,
            WriteStateData,
            Written
        ),
        state_row!(
            DELETE_SHARE_GROUP_STATE,
            delete_share_group_state_request::DeleteShareGroupStateRequest,
            DeleteStateData,
            Deleted
        ),
        state_row!(
            READ_SHARE_GROUP_STATE_SUMMARY,
            read_share_group_state_summary_request::ReadShareGroupStateSummaryRequest,
            ReadStateSummaryData,
            Summary
        ),
    ]
}

/// The error of the whole, and those of topics.
fn errors(whole: i16, topics: impl Iterator<Item = (String, i16)>) -> Vec<String> {
    topics.map(|(topic, code)| format!("{topic} {}", name(code))).chain([name(whole).to_owned()]).collect()
}

fn heartbeat() -> Row {
    let request = |_: &TestNode| ShareGroupHeartbeatRequest {
        group_id: "g".to_owned(),
        member_id: "m".to_owned(),
        member_epoch: 1,
        subscribed_topic_names: Some(vec!["t".to_owned()]),
        ..Default::default()
    };
    Row::new(api::SHARE_GROUP_HEARTBEAT, 1, "", request, |_, answer: ShareGroupHeartbeatResponse| {
        vec![name(answer.error_code).to_owned()]
    })
}

fn describe() -> Row {
    let request =
        |_: &TestNode| ShareGroupDescribeRequest { group_ids: vec!["g".to_owned()], ..Default::default() };
    Row::new(api::SHARE_GROUP_DESCRIBE, 1, "", request, |_, answer: ShareGroupDescribeResponse| {
        answer.groups.iter().map(|it| name(it.error_code).to_owned()).collect()
    })
}

/// It opens a session, and wants no records yet.
fn fetch() -> Row {
    let request = |node: &TestNode| ShareFetchRequest {
        group_id: Some("g".to_owned()),
        member_id: Some("m".to_owned()),
        topics: vec![FetchTopic {
            topic_id: node.topic_id("t"),
            partitions: vec![FetchPartition::default()],
            ..Default::default()
        }],
        ..Default::default()
    };
    Row::new(api::SHARE_FETCH, 2, "", request, |node, answer: ShareFetchResponse| {
        errors(
            answer.error_code,
            answer.responses.iter().map(|it| (node.called(None, it.topic_id), it.partitions[0].error_code)),
        )
    })
}

fn acknowledge() -> Row {
    let request = |_: &TestNode| ShareAcknowledgeRequest {
        group_id: Some("g".to_owned()),
        member_id: Some("m".to_owned()),
        share_session_epoch: 1,
        ..Default::default()
    };
    Row::new(api::SHARE_ACKNOWLEDGE, 2, "", request, |_, answer: ShareAcknowledgeResponse| {
        vec![name(answer.error_code).to_owned()]
    })
}

fn describe_offsets() -> Row {
    let request = |_: &TestNode| {
        let topic = DescribeShareGroupOffsetsRequestTopic {
            topic_name: "t".to_owned(),
            partitions: vec![0],
            ..Default::default()
        };
        let group = DescribeShareGroupOffsetsRequestGroup {
            group_id: "g".to_owned(),
            topics: Some(vec![topic]),
            ..Default::default()
        };
        DescribeShareGroupOffsetsRequest { groups: vec![group], ..Default::default() }
    };
    Row::new(
        api::DESCRIBE_SHARE_GROUP_OFFSETS,
        1,
        "",
        request,
        |_, answer: DescribeShareGroupOffsetsResponse| {
            let group = &answer.groups[0];
            errors(
                group.error_code,
                group.topics.iter().map(|it| (it.topic_name.clone(), it.partitions[0].error_code)),
            )
        },
    )
}

/// Of a partition that does not exist.
fn alter_offsets() -> Row {
    let request = |_: &TestNode| {
        let partitions =
            vec![AlterShareGroupOffsetsRequestPartition { partition_index: 1, ..Default::default() }];
        let topic = AlterShareGroupOffsetsRequestTopic {
            topic_name: "t".to_owned(),
            partitions,
            ..Default::default()
        };
        AlterShareGroupOffsetsRequest { group_id: "g".to_owned(), topics: vec![topic], ..Default::default() }
    };
    Row::new(api::ALTER_SHARE_GROUP_OFFSETS, 0, "", request, |_, answer: AlterShareGroupOffsetsResponse| {
        errors(
            answer.error_code,
            answer.responses.iter().map(|it| (it.topic_name.clone(), it.partitions[0].error_code)),
        )
    })
}

fn delete_offsets() -> Row {
    let request = |_: &TestNode| DeleteShareGroupOffsetsRequest {
        group_id: "g".to_owned(),
        topics: vec![DeleteShareGroupOffsetsRequestTopic {
            topic_name: "t".to_owned(),
            ..Default::default()
        }],
        ..Default::default()
    };
    Row::new(api::DELETE_SHARE_GROUP_OFFSETS, 0, "", request, |_, answer: DeleteShareGroupOffsetsResponse| {
        errors(answer.error_code, answer.responses.iter().map(|it| (it.topic_name.clone(), it.error_code)))
    })
}
