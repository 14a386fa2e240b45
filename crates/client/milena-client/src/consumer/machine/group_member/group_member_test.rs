//! A member of a group whose members are no consumers.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use protocol::messages::find_coordinator_response::FindCoordinatorResponse;
use protocol::messages::join_group_request::JoinGroupRequestProtocol;
use protocol::messages::join_group_response::{JoinGroupResponse, JoinGroupResponseMember};
use protocol::messages::sync_group_request::SyncGroupRequestAssignment;
use protocol::messages::sync_group_response::SyncGroupResponse;
use tokio::time::Instant;

use super::{GroupMember, GroupRebalanceConfig, Stage};
use crate::config::ClientConfig;
use crate::consumer::GroupProtocol;
use crate::consumer::machine::coordinator::Coordinator;
use crate::consumer::machine::effect::{CoordinatorCall, Effect};
use crate::consumer::machine::output::Output;

/// The next request to the coordinator.
fn call(output: &mut Output) -> CoordinatorCall {
    match output.next_effect() {
        Some(Effect::Coordinator { call, .. }) => call,
        other => panic!("no request to the coordinator: {other:?}"),
    }
}

#[test]
fn a_worker_of_connect_joins_and_assigns_its_own_kind_of_work() {
    let now = Instant::now();
    let client = Arc::new(ClientConfig::new(Vec::new(), "test").punctual());
    let config = GroupRebalanceConfig {
        group_id: "workers".to_owned(),
        group_instance_id: None,
        group_protocol: GroupProtocol::Classic,
        protocol_type: "connect",
        session_timeout: Duration::from_secs(10),
        heartbeat_interval: Duration::from_secs(3),
        rebalance_timeout: Duration::from_secs(60),
        rack_id: None,
        server_assignor: None,
    };
    let mut output = Output::default();
    let mut coordinator = Coordinator::new(Arc::clone(&client), Some(config.group_id.clone()));
    let found = FindCoordinatorResponse { host: "one".to_owned(), port: 1, ..Default::default() };
    coordinator.handle(Ok(found), now).expect("it is found");
    let mut member = GroupMember::new(Arc::new(config), client, String::new(), now);

    member.prepared();
    assert!(member.starts_joining(now, &mut coordinator, &mut output));
    let metadata = Bytes::from_static(b"the address of the worker");
    let name = "sessioned".to_owned();
    let protocol = JoinGroupRequestProtocol { name, metadata: metadata.clone(), ..Default::default() };
    member.join(vec![protocol], &coordinator, &mut output);
    let CoordinatorCall::Join { attempt, request, .. } = call(&mut output) else { panic!("no join") };
    assert_eq!((request.group_id.as_str(), request.protocol_type.as_str()), ("workers", "connect"));
    assert_eq!(request.protocols[0].metadata, metadata);

    let me = JoinGroupResponseMember { member_id: "me".to_owned(), metadata, ..Default::default() };
    let answer = JoinGroupResponse {
        generation_id: 1,
        member_id: "me".to_owned(),
        leader: "me".to_owned(),
        members: vec![me.clone()],
        ..JoinGroupResponse::default()
    };
    let members = member.handle_joined(attempt, Ok(answer), now, &mut coordinator, &mut output);
    assert_eq!(members, Ok(Some(vec![me])), "the leader gets what the members have sent");

    let assignment = Bytes::from_static(b"connectors and tasks");
    let mine = SyncGroupRequestAssignment {
        member_id: "me".to_owned(),
        assignment: assignment.clone(),
        ..SyncGroupRequestAssignment::default()
    };
    member.assign(vec![mine], &mut coordinator, &mut output);
    let CoordinatorCall::Sync { attempt, request, .. } = call(&mut output) else { panic!("no sync") };
    let answer = SyncGroupResponse {
        assignment: request.assignments[0].assignment.clone(),
        ..SyncGroupResponse::default()
    };
    assert_eq!(member.handle_synced(attempt, Ok(answer), now), Ok(Some(assignment)));
    assert!(matches!(member.stage(), Stage::Taking));
    member.taken();
    assert!(member.is_settled());
    assert_eq!(member.identity(), (1, "me".to_owned()));
}
