use protocol::messages::streams_group_heartbeat_response::TaskIds;

use super::*;

const MINUTE: Duration = Duration::from_secs(60);

fn member() -> (MembershipMachine, Instant) {
    let config = MemberConfig { max_poll_interval: MINUTE, ..MemberConfig::default() };
    let now = Instant::now();
    (MembershipMachine::new(Arc::new(config), TaskOffsets::new(), now), now)
}

fn assigns(active: &[i32], standby: &[i32]) -> Result<StreamsGroupHeartbeatResponse, ClientError> {
    let ids =
        |partitions: &[i32]| Some(vec![TaskIds { partitions: partitions.to_vec(), ..Default::default() }]);
    Ok(StreamsGroupHeartbeatResponse {
        member_epoch: 1,
        heartbeat_interval_ms: 100,
        active_tasks: ids(active),
        standby_tasks: ids(standby),
        warmup_tasks: ids(&[]),
        ..Default::default()
    })
}

/// The active and the standby tasks in the next heartbeat.
fn reported(member: &mut MembershipMachine, now: Instant) -> [Vec<i32>; 2] {
    let request = member.heartbeat(now).unwrap();
    [request.active_tasks, request.standby_tasks]
        .map(|ids| ids.unwrap().into_iter().flat_map(|it| it.partitions).collect())
}

#[test]
fn the_topology_is_sent_until_the_member_has_joined() {
    let (mut member, now) = member();
    member.handle(Err(ClientError::Server { api: "", code: ErrorCode::NotCoordinator }), now);
    assert!(member.heartbeat(now).unwrap().topology.is_some());
    member.handle(assigns(&[], &[]), now);
    assert!(member.heartbeat(now).unwrap().topology.is_none());
}

#[test]
fn a_task_is_owned_from_its_assignment_until_it_is_closed() {
    let (mut member, now) = member();
    member.handle(assigns(&[0, 1], &[2]), now);
    assert_eq!(reported(&mut member, now), [vec![0, 1], vec![2]]);
    member.handle(assigns(&[0, 2], &[1]), now);
    assert_eq!(reported(&mut member, now), [vec![0, 1, 2], vec![]]);
    member.reconciled(&member.view.target.clone());
    assert_eq!(member.heartbeat_due(), now);
    assert_eq!(reported(&mut member, now), [vec![0, 2], vec![1]]);
}

#[test]
fn after_a_failed_heartbeat_the_tasks_are_in_doubt_until_they_are_told() {
    let (mut member, now) = member();
    member.handle(assigns(&[0], &[]), now);
    member.handle(Err(ClientError::Server { api: "", code: ErrorCode::NotCoordinator }), now);
    member.handle(Ok(StreamsGroupHeartbeatResponse { member_epoch: 2, ..Default::default() }), now);
    assert!(member.may_have_missed_tasks);
    member.handle(assigns(&[0], &[]), now);
    assert!(!member.may_have_missed_tasks);
}

#[test]
fn reaching_an_outdated_target_releases_nothing() {
    let (mut member, now) = member();
    member.handle(assigns(&[0], &[]), now);
    let outdated = member.view.target.clone();
    member.handle(assigns(&[1], &[]), now);
    member.reconciled(&outdated);
    assert_eq!(reported(&mut member, now), [vec![0, 1], vec![]]);
}

#[test]
fn pauses_grow_to_the_interval_and_begin_again_after_a_change() {
    let (mut member, now) = member();
    let pauses = [0, 0, 0, 0, 0, 1].map(|task| {
        member.handle(assigns(&[task], &[]), now);
        (member.heartbeat_due() - now).as_millis()
    });
    assert_eq!(pauses, [20, 40, 80, 100, 100, 20]);
}

#[test]
fn a_refused_heartbeat_ends_the_membership() {
    let end = |code: ErrorCode| {
        let (mut member, now) = member();
        member
            .handle(Ok(StreamsGroupHeartbeatResponse { error_code: code.code(), ..Default::default() }), now);
        assert_eq!(member.heartbeat(now).is_none(), member.view.end.is_some());
        member.view.end
    };
    assert_eq!(end(ErrorCode::FencedMemberEpoch), Some(MembershipEnd::Fenced));
    assert_eq!(end(ErrorCode::CoordinatorLoadInProgress), None);
    assert!(matches!(end(ErrorCode::GroupIdNotFound), Some(MembershipEnd::Failed(_))));
}

#[test]
fn a_member_that_is_not_polled_gives_up() {
    let (mut member, now) = member();
    member.polled(now + MINUTE);
    assert!(member.heartbeat(now + 2 * MINUTE).is_some());
    assert!(member.heartbeat(now + 3 * MINUTE).is_none());
    assert_eq!(member.view.end, Some(MembershipEnd::TooSlow));
}
