//! Replicas that come back: with less than they had, without the vote that they had, or to a quorum of others.

use protocol::messages::fetch_response::{
    FetchResponse, FetchableTopicResponse, LeaderIdAndEpoch, NodeEndpoint, PartitionData,
};
use types::{ErrorCode, LeaderEpoch, NodeId, Offset};

use super::replica_test::{One, begin, check_vote, endpoint, local, point, vote_request, without_answer};
use crate::*;

#[test]
fn a_voter_that_has_forgotten_records_is_careful_after_a_restart_too() {
    // It has copied a part of what it had.
    let election = ElectionState {
        forgotten: Some(Forgotten::Perhaps),
        ..ElectionState::unknown_leader(LeaderEpoch(9))
    };
    let mut one = One::start(3, Some(election), point(3, 2));
    check_vote(&mut one, vote_request(2, 9, point(4, 2), false), ErrorCode::None, false, false);
    let (_, is_persisted) = one.ask(QuorumRequest::BeginQuorumEpoch(begin(2, 9)));
    assert!(is_persisted && one.replica.election().forgotten.is_some());
    one.replica.leader_high_watermark = Some(Offset(4));
    one.log.0 = point(4, 2);
    let effects = one.on(|replica, moment| replica.handle_log_appended(moment.now, Offset(4)));
    let has_all = |effect: &ReplicaEffect| matches!(effect, ReplicaEffect::PersistElection { state, .. } if state.forgotten.is_none());
    assert!(effects.iter().any(has_all), "{effects:?}");
}

#[test]
fn an_empty_log_beside_an_election_state_is_written_down_at_once() {
    let election =
        ElectionState { leader_id: Some(NodeId(2)), ..ElectionState::unknown_leader(LeaderEpoch(9)) };
    let mut one = One::start(3, Some(election), point(0, 0));
    let effects = one.on(|_, _| ());
    assert!(
        matches!(&effects[..], [ReplicaEffect::PersistElection { state, .. }] if state.forgotten == Some(Forgotten::Perhaps))
    );
}

#[test]
fn a_replica_without_its_leader_helps_another_one_after_the_fetch_timeout() {
    // As a new voter does that has not copied the record with its vote: it does not stand itself.
    let (mut one, _) = without_answer();
    check_vote(one.at(1_999), vote_request(3, 5, point(4, 2), true), ErrorCode::None, false, false);
    check_vote(one.at(2_000), vote_request(3, 5, point(4, 2), true), ErrorCode::None, true, false);
}

#[test]
fn a_static_voter_that_its_leader_does_not_know_leaves_the_lead_to_it() {
    let LocalReplica { key, endpoints, .. } = local(2);
    let leader = VoterNode { key, endpoints, kraft_versions: KRaftVersion::SUPPORTED };
    let only = OnlyVoter::after(LeaderEpoch(4), leader, KRaftVersion::Static);
    let (mut one, _) = without_answer();
    one.replica.handle_control_record(Offset(4), &only.opening[0]).expect("a known version");
    one.on(|replica, moment| replica.handle_leader_refused(moment, LeaderEpoch(5)));
    one.at(60_000).ready();
    assert_eq!(one.replica.role(), RoleName::Follower);
    // Nor does it help another one of the old quorum.
    check_vote(&mut one, vote_request(3, 7, point(9, 5), false), ErrorCode::None, false, true);
    check_vote(&mut one, vote_request(2, 8, point(9, 5), false), ErrorCode::None, true, true);
}

#[test]
fn a_former_leader_finds_a_quorum_of_voters_that_it_has_never_known() {
    let led = ElectionState { leader_id: Some(NodeId(1)), ..ElectionState::unknown_leader(LeaderEpoch(5)) };
    let mut one = One::start(3, Some(led), point(4, 5));
    one.replica.local.bootstrap_servers = vec![endpoint(9)];
    let mut asked = None;
    for step in 0..40 {
        for effect in one.at(250 * step).ready() {
            if let ReplicaEffect::Send { id, to, request: QuorumRequest::Fetch(_) } = effect
                && to == endpoint(9)
            {
                asked = Some(id);
            }
        }
        if asked.is_some() {
            break;
        }
    }
    let id = asked.expect("its settings name a controller");
    // Meanwhile it asks its old fellow voters, who are gone, whether they would vote for it.
    one.ready();
    let partition = PartitionData {
        error_code: ErrorCode::FencedLeaderEpoch.code(),
        current_leader: LeaderIdAndEpoch { leader_id: 9, leader_epoch: 8, ..Default::default() },
        ..Default::default()
    };
    let node = NodeEndpoint { node_id: 9, host: endpoint(9).host, port: 9, ..Default::default() };
    let response = FetchResponse {
        responses: vec![FetchableTopicResponse { partitions: vec![partition], ..Default::default() }],
        node_endpoints: vec![node],
        ..Default::default()
    };
    one.on(|replica, moment| replica.handle_response(moment, id, QuorumResponse::Fetch(response)));
    assert_eq!((one.replica.role(), one.replica.leader_endpoint()), (RoleName::Follower, Some(&endpoint(9))));
}

#[test]
fn two_voters_without_their_logs_do_not_begin_a_quorum() {
    let election =
        ElectionState { forgotten: Some(Forgotten::Surely), ..ElectionState::unknown_leader(LeaderEpoch(9)) };
    let mut one = One::start(3, Some(election), point(0, 0));
    check_vote(&mut one, vote_request(2, 10, point(0, 0), false), ErrorCode::None, false, true);
    assert!(one.replica.election().forgotten.is_some());
    // Not even if the third has lost its log, too.
    one.ask(vote_request(3, 10, point(0, 0), false));
    check_vote(&mut one, vote_request(2, 11, point(0, 0), false), ErrorCode::None, false, true);
    check_vote(&mut one, vote_request(2, 12, point(1, 1), false), ErrorCode::None, true, true);
}

#[test]
fn a_static_voter_whose_leader_does_not_know_it_stands_no_more_even_after_a_snapshot_and_a_restart() {
    let mut one = One::start(3, None, point(4, 2));
    one.ask(QuorumRequest::BeginQuorumEpoch(begin(2, 5)));
    one.replica.handle_snapshot_installed(one.now, point(4, 2), &[]).expect("no control records");
    let answer = crate::following::Answer {
        error: ErrorCode::VoterNotFound,
        ..crate::following::Answer::read(QuorumResponse::Fetch(FetchResponse::default()))
    };
    let effects = one.on(|replica, _| replica.handle_own_entry_response(&answer));
    let [.., ReplicaEffect::PersistElection { state, .. }] = &effects[..] else { panic!("{effects:?}") };
    let mut again = One::start(3, Some(state.clone()), point(4, 2));
    again.at(60_000).ready();
    assert_eq!((state.is_given_up, again.replica.role()), (true, RoleName::Follower));
}

#[test]
fn a_replica_that_the_first_leader_did_not_know_can_vote_once_the_quorum_is_dynamic() {
    use protocol::records::k_raft_version_record::KRaftVersionRecord;
    use protocol::records::leader_change_message::{LeaderChangeMessage, Voter};

    let mut one = One::start(3, None, point(0, 0));
    let voters = vec![Voter { voter_id: 2, ..Default::default() }];
    let records = [
        ControlRecord::LeaderChange(LeaderChangeMessage { leader_id: 2, voters, ..Default::default() }),
        ControlRecord::KRaftVersion(KRaftVersionRecord { k_raft_version: 1, ..Default::default() }),
    ];
    for ((offset, record), is_given_up) in (0..).zip(&records).zip([true, false]) {
        let effects = one
            .on(|replica, _| replica.handle_control_record(Offset(offset), record).expect("a known version"));
        let [.., ReplicaEffect::PersistElection { state, .. }] = &effects[..] else { panic!("{effects:?}") };
        assert_eq!(state.is_given_up, is_given_up);
    }
}
