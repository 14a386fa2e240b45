//! The rules of a share consumer, with scripted responses.

use std::time::Duration;

use protocol::messages::share_acknowledge_response::ShareAcknowledgeResponse;
use protocol::messages::share_fetch_response::{AcquiredRecords, ShareFetchResponse};
use protocol::messages::share_group_heartbeat_response::ShareGroupHeartbeatResponse;
use record::{BatchBuilder, BatchOptions};
use types::{PartitionIndex, Uuid};

use super::heartbeats::{Heartbeats, Subscription, View};
use super::session::Session;
use super::*;
use crate::config::ClientConfig;
use crate::share_consumer::records::Fetched;

const ID: TopicIdPartition = TopicIdPartition { topic_id: Uuid::ZERO, partition: PartitionIndex(0) };
const LOCK: Duration = Duration::from_secs(30);

fn configs(settings: &[(&str, &str)]) -> (ClientConfig, ShareConsumerConfig) {
    let required = [("bootstrap.servers", "localhost:1"), ("group.id", "g")];
    ShareConsumerConfig::from_settings(required.iter().chain(settings).copied()).unwrap()
}

fn partitions() -> Partitions {
    [(ID, TopicPartition::new("t", 0))].into()
}

/// One step of a poll, with partitions on the brokers 1 and 2.
fn poll(machine: &mut ShareMachine, now: Instant) -> Vec<ShareRecord> {
    let wanted = || Ok([1, 2].map(|node| (NodeId(node), partitions())).into());
    machine.poll(wanted, now).transpose().unwrap().unwrap_or_default()
}

/// The commands since the last call: broker, acknowledgements, and the next step.
fn commands(machine: &mut ShareMachine) -> Vec<String> {
    let shown = |(node, (all, next)): (NodeId, Command)| match next {
        Next::Nothing => format!("{node} {:?}", all.runs(&ID)),
        Next::Fetch(_) => format!("{node} {:?} fetch", all.runs(&ID)),
        Next::Close => format!("{node} {:?} close", all.runs(&ID)),
    };
    std::iter::from_fn(|| machine.poll_command()).map(shown).collect()
}

/// A machine whose first fetch from broker 1 has locked the offsets 0 to 2 at the returned time.
fn fetched(settings: &[(&str, &str)]) -> (ShareMachine, Instant) {
    let (mut machine, now) = (ShareMachine::new(configs(settings).1), Instant::now());
    poll(&mut machine, now);
    assert_eq!(commands(&mut machine)[0], "1 [] fetch");
    let mut batch = BatchBuilder::new(BatchOptions::default()).unwrap();
    (0..3).for_each(|_| _ = batch.append(0, None, None, &[]).unwrap());
    let fetched = Fetched {
        id: ID,
        partition: TopicPartition::new("t", 0),
        batches: batch.build().unwrap().unwrap(),
        acquired: vec![AcquiredRecords { first_offset: 0, last_offset: 2, ..Default::default() }],
    };
    let delivery =
        Delivery { partitions: vec![fetched], locked_until: Some(now + LOCK), ..Delivery::default() };
    machine.handle(Report { node: NodeId(1), acknowledged: Outcomes::new(), delivery: Some(delivery) });
    (machine, now)
}

#[test]
fn the_next_poll_accepts_the_records_that_are_neither_acknowledged_nor_renewed() {
    let (mut machine, now) = fetched(&[]);
    let records = poll(&mut machine, now);
    machine.acknowledge(&records[0], AcknowledgeType::Reject).unwrap();
    machine.acknowledge(&records[0], AcknowledgeType::Accept).unwrap_err();
    machine.acknowledge(&records[1], AcknowledgeType::Renew).unwrap();
    poll(&mut machine, now);
    assert_eq!(commands(&mut machine), ["1 [(0, 0, 3), (1, 1, 4), (2, 2, 1)] fetch"]);
}

#[test]
fn closing_accepts_nothing_implicitly() {
    let (mut machine, now) = fetched(&[]);
    assert_eq!(poll(&mut machine, now).len(), 3);
    machine.close();
    assert_eq!(commands(&mut machine), ["1 [] close", "2 [] close"]);
}

#[test]
fn records_whose_locks_have_expired_are_not_returned() {
    let (mut machine, now) = fetched(&[]);
    assert_eq!(poll(&mut machine, now + LOCK), []);
    assert_eq!(commands(&mut machine), ["1 [] fetch"]);
}

#[test]
fn with_a_record_limit_the_brokers_take_turns() {
    let (mut machine, now) =
        fetched(&[("share.acquire.mode", "record_limit"), ("share.acknowledgement.mode", "explicit")]);
    assert_eq!([(); 3].map(|()| poll(&mut machine, now).len()), [3, 0, 0]);
    assert_eq!(commands(&mut machine), ["2 [] fetch"]);
}

#[test]
fn a_commit_waits_only_for_acknowledgements_and_reports_the_first_error() {
    let (mut machine, now) = fetched(&[("share.acknowledgement.mode", "explicit")]);
    let error = Err(topic_error("t", ErrorCode::NotLeaderOrFollower));
    for (record, result) in poll(&mut machine, now).iter().zip([error.clone(), Ok(())]) {
        machine.acknowledge(record, AcknowledgeType::Accept).unwrap();
        machine.commit();
        assert!(machine.is_committing());
        machine.handle(Report { node: NodeId(1), acknowledged: [(ID, result)].into(), delivery: None });
    }
    assert!(!machine.is_committing() && machine.is_busy(), "broker 2 still holds a fetch");
    assert_eq!(Vec::from_iter(machine.take_results().into_values()), [error]);
}

#[test]
fn acknowledgements_of_a_lost_session_fail_and_the_next_fetch_opens_a_new_one() {
    let (config, none, mut all) = (configs(&[]).1, Acknowledgements::default(), Acknowledgements::default());
    all.add(ID, 0, 2, AcknowledgeType::Accept as i8);
    let (mut session, next) = (Session::new(&config, "m"), Next::Fetch(partitions()));
    let epoch_and_topics = |session: &Session<'_>| {
        let request = session.fetch_request(&partitions(), &none);
        (request.share_session_epoch, request.topics.len())
    };
    session.handle_fetch(&partitions(), &none, Ok(ShareFetchResponse::default()), Instant::now());
    assert_eq!((epoch_and_topics(&session), session.needs_acknowledge(&all, &next)), ((1, 0), false));

    let lost = ErrorCode::ShareSessionNotFound;
    let answer = ShareAcknowledgeResponse { error_code: lost.code(), ..Default::default() };
    assert_eq!(session.handle_acknowledge(&all, Ok(answer))[&ID].clone().unwrap_err().code(), Some(lost));
    assert_eq!((epoch_and_topics(&session), session.needs_acknowledge(&all, &next)), ((0, 1), true));
    assert_eq!(session.acknowledge_request(&all, &next).unwrap_err().code(), Some(lost));
}

#[test]
fn a_fenced_member_joins_again_and_only_a_lasting_refusal_reaches_the_application() {
    let ((client, config), topics, mut view) =
        (configs(&[]), Subscription::from(["t".into()]), View::default());
    let mut state = Heartbeats::new(&config, "m");
    let mut after = |answer: Result<i32, ErrorCode>| {
        let answer =
            answer.map(|member_epoch| ShareGroupHeartbeatResponse { member_epoch, ..Default::default() });
        state.handle(topics.clone(), answer.map_err(|code| topic_error("g", code)), &mut view, &client);
        let next = state.request(&topics);
        (next.member_epoch, next.subscribed_topic_names.is_some(), view.error.is_some())
    };
    assert_eq!(after(Ok(3)), (3, false, false));
    assert_eq!(after(Err(ErrorCode::NotCoordinator)), (3, true, false));
    assert_eq!(after(Err(ErrorCode::FencedMemberEpoch)), (0, true, false));
    assert_eq!(after(Err(ErrorCode::GroupMaxSizeReached)), (0, true, true));
    assert_eq!(after(Ok(4)), (4, false, false));
    assert_eq!([(); 2].map(|()| state.leave().map(|last| last.member_epoch)), [Some(-1), None]);
}
