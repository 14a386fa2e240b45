//! Small requests that ask for answers of any size.

use protocol::messages::consumer_group_describe_request::ConsumerGroupDescribeRequest;
use protocol::messages::describe_configs_request::{DescribeConfigsRequest, DescribeConfigsResource};
use protocol::messages::describe_configs_response::DescribeConfigsResponse;
use protocol::messages::describe_groups_request::DescribeGroupsRequest;
use protocol::messages::describe_producers_request::{DescribeProducersRequest, TopicRequest};
use protocol::messages::describe_share_group_offsets_request::{
    DescribeShareGroupOffsetsRequest, DescribeShareGroupOffsetsRequestGroup,
};
use protocol::messages::describe_transactions_request::DescribeTransactionsRequest;
use protocol::messages::offset_fetch_request::{OffsetFetchRequest, OffsetFetchRequestTopic};
use protocol::messages::share_group_describe_request::ShareGroupDescribeRequest;
use protocol::messages::streams_group_describe_request::StreamsGroupDescribeRequest;
use protocol::messages::streams_group_describe_response::StreamsGroupDescribeResponse;
use protocol::messages::streams_group_heartbeat_request::{
    StreamsGroupHeartbeatRequest, Subtopology, TaskOffset, Topology,
};
use protocol::messages::streams_group_heartbeat_response::StreamsGroupHeartbeatResponse;
use protocol::{Message, api};
use types::ErrorCode;

use crate::commands::node::Node;
use crate::commands::wire::Wire;

/// `name` names one item so many times.
fn limits<M: Message + Default>(node: &Node, api_key: i16, version: i16, name: impl Fn(&mut M, usize)) {
    let is_answered = |times| {
        let mut request = M::default();
        name(&mut request, times);
        Wire::to(&node.bootstrap).exchange(api_key, version, &request).is_some()
    };
    assert_eq!([16, 17].map(is_answered), [true, false], "{}", M::NAME);
}

#[test]
fn an_item_is_described_sixteen_times_at_most() {
    let (node, ids) = (&Node::start(), |times| vec!["same".to_owned(); times]);
    limits::<DescribeGroupsRequest>(node, api::DESCRIBE_GROUPS, 1, |it, times| it.groups = ids(times));
    limits::<ConsumerGroupDescribeRequest>(node, api::CONSUMER_GROUP_DESCRIBE, 1, |it, times| {
        it.group_ids = ids(times)
    });
    limits::<ShareGroupDescribeRequest>(node, api::SHARE_GROUP_DESCRIBE, 1, |it, times| {
        it.group_ids = ids(times)
    });
    limits::<StreamsGroupDescribeRequest>(node, api::STREAMS_GROUP_DESCRIBE, 1, |it, times| {
        it.group_ids = ids(times)
    });
    limits::<DescribeTransactionsRequest>(node, api::DESCRIBE_TRANSACTIONS, 0, |it, times| {
        it.transactional_ids = ids(times)
    });
    limits::<DescribeProducersRequest>(node, api::DESCRIBE_PRODUCERS, 0, |it, times| {
        it.topics = vec![TopicRequest { partition_indexes: vec![0], ..Default::default() }; times];
    });
    limits::<OffsetFetchRequest>(node, api::OFFSET_FETCH, 1, |it, times| {
        it.topics =
            Some(vec![OffsetFetchRequestTopic { partition_indexes: vec![0; times], ..Default::default() }]);
    });
    limits::<DescribeShareGroupOffsetsRequest>(node, api::DESCRIBE_SHARE_GROUP_OFFSETS, 1, |it, times| {
        it.groups = vec![DescribeShareGroupOffsetsRequestGroup { topics: None, ..Default::default() }; times];
    });
}

#[test]
fn settings_are_described_until_their_memory_is_used_up_and_those_of_each_topic_once_in_any_case() {
    let node = Node::start();
    node.done(&["topic", "create", "t"]);
    let resource = |resource_type, name: &str| DescribeConfigsResource {
        resource_type,
        resource_name: name.to_owned(),
        configuration_keys: Some(vec!["compression.type".to_owned()]),
        ..Default::default()
    };
    let resources =
        [vec![resource(4, "1"); 2_000], vec![resource(32, "g"), resource(2, "t"), resource(2, "t")]].concat();
    let request = DescribeConfigsRequest { resources, ..Default::default() };
    let answer: DescribeConfigsResponse = Wire::to(&node.bootstrap).ask(api::DESCRIBE_CONFIGS, 4, &request);
    let (described, refused) = ((0, 1), (ErrorCode::InvalidRequest.code(), 0));
    let results = [20, 1_999, 2_000, 2_001, 2_002]
        .map(|at| (answer.results[at].error_code, answer.results[at].configs.len()));
    assert_eq!(results, [described, refused, refused, described, refused]);
}

#[test]
fn a_large_streams_group_is_repeated_until_the_memory_of_a_request_is_used_up() {
    let node = Node::start();
    node.done(&["topic", "create", "t"]);
    // Creates the offsets topic, and waits until the coordinator has loaded the group's partition.
    node.done(&["consume", "t", "--group", "g", "--exit-at-end"]);
    let subtopology_id = "s".repeat(200);
    let offset =
        |partition| TaskOffset { subtopology_id: subtopology_id.clone(), partition, ..Default::default() };
    let subtopology = Subtopology {
        subtopology_id: subtopology_id.clone(),
        source_topics: vec!["t".to_owned()],
        ..Default::default()
    };
    let join = StreamsGroupHeartbeatRequest {
        group_id: "g".to_owned(),
        member_id: "m".to_owned(),
        rebalance_timeout_ms: 1_000,
        topology: Some(Box::new(Topology { subtopologies: vec![subtopology], ..Default::default() })),
        active_tasks: Some(Vec::new()),
        standby_tasks: Some(Vec::new()),
        warmup_tasks: Some(Vec::new()),
        task_offsets: Some((0..14_000).map(offset).collect()),
        task_end_offsets: Some((0..14_000).map(offset).collect()),
        ..Default::default()
    };
    let mut wire = Wire::to(&node.bootstrap);
    let joined: StreamsGroupHeartbeatResponse = wire.ask(api::STREAMS_GROUP_HEARTBEAT, 1, &join);
    assert_eq!((joined.error_code, joined.error_message), (0, None));

    let request = StreamsGroupDescribeRequest { group_ids: vec!["g".to_owned(); 16], ..Default::default() };
    let answer: StreamsGroupDescribeResponse = wire.ask(api::STREAMS_GROUP_DESCRIBE, 1, &request);
    let groups = [0, 1, 15].map(|at| (answer.groups[at].error_code, answer.groups[at].members.len()));
    assert_eq!(groups, [(0, 1), (0, 1), (ErrorCode::InvalidRequest.code(), 0)]);
}
