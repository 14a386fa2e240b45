//! Scenarios: the input of a replica that never votes, and its effects, line by line.

use std::fmt::Write as _;
use std::time::Duration;

use bytes::Bytes;
use protocol::messages::fetch_response::{
    self, FetchResponse, FetchableTopicResponse, LeaderIdAndEpoch, NodeEndpoint, PartitionData,
};
use protocol::messages::fetch_snapshot_response::{
    self, FetchSnapshotResponse, PartitionSnapshot, TopicSnapshot,
};
use types::{ErrorCode, LeaderEpoch, NodeId, Offset, Uuid};

use super::{LocalReplica, Moment, Replica, ReplicaEffect, RequestId};
use crate::{
    ControlRecordsState, Endpoint, Endpoints, FetchLimits, OffsetAndEpoch, QuorumRequest, QuorumResponse,
    QuorumTimeouts, ReplicaKey, ReplicaLog, VoterSet,
};

/// A log that only stores the start offsets of epochs.
#[derive(Default)]
struct Log {
    start: i64,
    end: i64,
    epochs: Vec<(i32, i64)>,
    snapshot: Option<OffsetAndEpoch>,
}

impl ReplicaLog for Log {
    fn start_offset(&self) -> Offset {
        Offset(self.start)
    }

    fn end(&self) -> OffsetAndEpoch {
        let epoch = self.epochs.last().map(|(epoch, _)| LeaderEpoch(*epoch));
        let epoch = epoch.or(self.snapshot.map(|snapshot| snapshot.epoch)).unwrap_or_default();
        point(self.end, epoch.0)
    }

    fn end_of_epoch(&self, epoch: LeaderEpoch) -> OffsetAndEpoch {
        let next = self.epochs.iter().find(|(known, _)| *known > epoch.0);
        let found = self.epochs.iter().rfind(|(known, _)| *known <= epoch.0);
        point(next.map_or(self.end, |(_, start)| *start), found.map_or(epoch.0, |(known, _)| *known))
    }

    fn oldest_snapshot(&self) -> Option<OffsetAndEpoch> {
        self.snapshot
    }

    fn newest_snapshot(&self) -> Option<OffsetAndEpoch> {
        self.snapshot
    }
}

/// A replica whose effects change a log in memory, and the transcript so far.
struct Scenario {
    replica: Replica,
    log: Log,
    /// The request that is not answered.
    open: Option<RequestId>,
    now: Duration,
    transcript: String,
}

impl Scenario {
    fn new(log: Log) -> Self {
        let local = LocalReplica {
            joins_automatically: false,
            key: ReplicaKey::new(NodeId(7), Uuid::from_halves(1, 7)),
            cluster_id: "c".to_owned(),
            endpoints: Endpoints::default(),
            listener: "CONTROLLER".to_owned(),
            bootstrap_servers: vec![endpoint(1), endpoint(2)],
            limits: FetchLimits::default(),
            timeouts: QuorumTimeouts::default(),
        };
        let control_records = ControlRecordsState::new(VoterSet::default());
        let moment = Moment { now: Duration::ZERO, random: 0, log: &log };
        let replica = Replica::new(local, control_records, None, &moment);
        let mut play = Self { replica, log, open: None, now: Duration::ZERO, transcript: String::new() };
        play.proceed();
        play
    }

    /// Advances the clock over pauses, and executes everything that needs no response.
    fn proceed(&mut self) {
        if self.open.is_none() {
            self.now = self.now.max(self.replica.next_deadline());
        }
        self.tell(|replica, moment| replica.handle_ready(moment));
    }

    fn tell(&mut self, event: impl FnOnce(&mut Replica, &Moment<'_>)) {
        event(&mut self.replica, &Moment { now: self.now, random: 0, log: &self.log });
        while let Some(effect) = self.replica.poll_effect() {
            self.perform(effect);
        }
    }

    fn perform(&mut self, effect: ReplicaEffect) {
        let line = match effect {
            ReplicaEffect::PersistElection { state, .. } => match state.leader_id {
                Some(leader_id) => format!("node {leader_id} leads epoch {}", state.epoch),
                None => format!("nobody leads epoch {}", state.epoch),
            },
            ReplicaEffect::Send { id, to, request } => {
                self.open = Some(id);
                format!("{} ms: ask {} for {}", self.now.as_millis(), to.port, spell(&request))
            }
            ReplicaEffect::Append { records, epoch } => {
                let count = records.len() as i64;
                if self.log.epochs.last().is_none_or(|(last, _)| *last < epoch.0) {
                    self.log.epochs.push((epoch.0, self.log.end));
                }
                self.log.end += count;
                writeln!(self.transcript, "  append {count} records of epoch {epoch}").expect("memory");
                return self.replica.handle_log_appended(self.now, Offset(self.log.end));
            }
            ReplicaEffect::Truncate { offset } => {
                self.log.end = offset.0;
                self.log.epochs.retain(|(_, start)| *start < offset.0);
                format!("truncate to {offset}")
            }
            ReplicaEffect::BeginSnapshot { id } => format!("begin snapshot {id}"),
            ReplicaEffect::AppendSnapshot { position, part } => {
                format!("write {} bytes at {position}", part.len())
            }
            ReplicaEffect::InstallSnapshot { id } => {
                self.log =
                    Log { start: id.offset.0, end: id.offset.0, epochs: Vec::new(), snapshot: Some(id) };
                writeln!(self.transcript, "  install snapshot {id}").expect("memory");
                let installed = self.replica.handle_snapshot_installed(self.now, id, &[]);
                return installed.expect("no control records");
            }
            ReplicaEffect::HighWatermarkAdvanced { offset } => format!("committed below {offset}"),
            ReplicaEffect::Refused { from, error } => format!("refused by {}: {}", from.port, error.name()),
            ReplicaEffect::Fail(failure) => format!("fail: {failure}"),
            other => panic!("a replica without a vote has no {other:?}"),
        };
        writeln!(self.transcript, "  {line}").expect("memory");
    }

    fn receive(&mut self, what: &str, response: QuorumResponse) {
        writeln!(self.transcript, "{what}").expect("memory");
        let id = self.open.take().expect("a request is open");
        self.tell(|replica, moment| replica.handle_response(moment, id, response));
        self.proceed();
    }

    fn hear_nothing(&mut self) {
        writeln!(self.transcript, "no answer").expect("memory");
        let id = self.open.take().expect("a request is open");
        self.tell(|replica, moment| replica.handle_no_response(moment, id));
        self.proceed();
    }

    fn hear_fetch(&mut self, what: &str, leader: (i32, i32), error: ErrorCode, content: PartitionData) {
        let partition = PartitionData {
            error_code: error.code(),
            current_leader: LeaderIdAndEpoch {
                leader_id: leader.0,
                leader_epoch: leader.1,
                ..Default::default()
            },
            ..content
        };
        let response = FetchResponse {
            responses: vec![FetchableTopicResponse { partitions: vec![partition], ..Default::default() }],
            node_endpoints: vec![NodeEndpoint {
                node_id: leader.0,
                host: "c".to_owned(),
                port: leader.0,
                ..Default::default()
            }],
            ..Default::default()
        };
        self.receive(what, QuorumResponse::Fetch(response));
    }

    /// The leader sends so many records.
    fn hear_records(&mut self, leader: (i32, i32), count: usize, high_watermark: i64) {
        let content = PartitionData {
            high_watermark,
            records: Some(Bytes::from(vec![0; count]).into()),
            ..Default::default()
        };
        self.hear_fetch(&format!("{count} records, {high_watermark}"), leader, ErrorCode::None, content);
    }

    fn hear_snapshot_part(&mut self, id: OffsetAndEpoch, position: i64, length: usize, size: i64) {
        let partition = PartitionSnapshot {
            snapshot_id: fetch_snapshot_response::SnapshotId {
                end_offset: id.offset.0,
                epoch: id.epoch.0,
                ..Default::default()
            },
            current_leader: fetch_snapshot_response::LeaderIdAndEpoch {
                leader_id: 1,
                leader_epoch: 3,
                ..Default::default()
            },
            size,
            position,
            unaligned_records: Bytes::from(vec![0; length]).into(),
            ..Default::default()
        };
        let topics = vec![TopicSnapshot { partitions: vec![partition], ..Default::default() }];
        let response = FetchSnapshotResponse { topics, ..Default::default() };
        self.receive(&format!("{length} of {size} bytes"), QuorumResponse::FetchSnapshot(response));
    }

    #[track_caller]
    fn check(&self, expected: &str) {
        let expected: Vec<&str> = expected.trim().lines().map(str::trim).collect();
        let found: Vec<&str> = self.transcript.trim().lines().map(str::trim).collect();
        assert_eq!(found, expected, "\n{}", self.transcript);
    }
}

fn spell(request: &QuorumRequest) -> String {
    match request {
        QuorumRequest::Fetch(request) => {
            let partition = &request.topics[0].partitions[0];
            format!(
                "{}-{} in epoch {}, committed {}",
                partition.fetch_offset,
                partition.last_fetched_epoch,
                partition.current_leader_epoch,
                partition.high_watermark
            )
        }
        QuorumRequest::FetchSnapshot(request) => {
            let partition = &request.topics[0].partitions[0];
            format!("byte {} of snapshot {}", partition.position, partition.snapshot_id.end_offset)
        }
        other => panic!("an observer sends no {other:?}"),
    }
}

fn endpoint(port: u16) -> Endpoint {
    Endpoint { host: "c".to_owned(), port }
}

fn point(offset: i64, epoch: i32) -> OffsetAndEpoch {
    OffsetAndEpoch::new(Offset(offset), LeaderEpoch(epoch))
}

/// Ten records of epoch 1, then five of epoch 2.
fn two_epochs() -> Log {
    Log { end: 15, epochs: vec![(1, 0), (2, 10)], ..Log::default() }
}

#[test]
fn the_leader_is_found_through_another_controller() {
    let mut play = Scenario::new(Log::default());
    play.hear_nothing();
    play.hear_fetch("node 1 leads", (1, 3), ErrorCode::NotLeaderOrFollower, PartitionData::default());
    play.hear_records((1, 3), 4, 3);
    play.hear_records((1, 3), 0, 4);
    play.check(
        "0 ms: ask 1 for 0-0 in epoch 0, committed -1
        no answer
        20 ms: ask 2 for 0-0 in epoch 0, committed -1
        node 1 leads
        node 1 leads epoch 3
        20 ms: ask 1 for 0-0 in epoch 3, committed -1
        4 records, 3
        append 4 records of epoch 3
        committed below 3
        20 ms: ask 1 for 4-3 in epoch 3, committed 3
        0 records, 4
        committed below 4
        20 ms: ask 1 for 4-3 in epoch 3, committed 4",
    );
}

#[test]
fn a_leader_that_does_not_answer_is_looked_for_elsewhere_until_there_is_a_new_one() {
    let mut play = Scenario::new(Log::default());
    play.hear_records((1, 3), 1, 1);
    play.hear_nothing();
    play.hear_fetch("node 1 still leads", (1, 3), ErrorCode::NotLeaderOrFollower, PartitionData::default());
    play.hear_nothing();
    play.hear_fetch("an election", (-1, 4), ErrorCode::NotLeaderOrFollower, PartitionData::default());
    play.hear_fetch("node 2 leads", (2, 5), ErrorCode::FencedLeaderEpoch, PartitionData::default());
    play.check(
        "0 ms: ask 1 for 0-0 in epoch 0, committed -1
        1 records, 1
        node 1 leads epoch 3
        append 1 records of epoch 3
        committed below 1
        0 ms: ask 1 for 1-3 in epoch 3, committed 1
        no answer
        20 ms: ask 2 for 1-3 in epoch 3, committed 1
        node 1 still leads
        40 ms: ask 1 for 1-3 in epoch 3, committed 1
        no answer
        60 ms: ask 1 for 1-3 in epoch 3, committed 1
        an election
        nobody leads epoch 4
        60 ms: ask 2 for 1-3 in epoch 4, committed 1
        node 2 leads
        node 2 leads epoch 5
        60 ms: ask 2 for 1-3 in epoch 5, committed 1",
    );
}

#[test]
fn records_that_the_leader_does_not_have_are_cut_off() {
    let mut play = Scenario::new(two_epochs());
    let diverging = fetch_response::EpochEndOffset { epoch: 1, end_offset: 8, ..Default::default() };
    let content = PartitionData { diverging_epoch: diverging, ..Default::default() };
    play.hear_fetch("epoch 1 ends at 8", (1, 3), ErrorCode::None, content);
    play.hear_records((1, 3), 2, 10);
    play.check(
        "0 ms: ask 1 for 15-2 in epoch 2, committed -1
        epoch 1 ends at 8
        node 1 leads epoch 3
        truncate to 8
        0 ms: ask 1 for 8-1 in epoch 3, committed -1
        2 records, 10
        append 2 records of epoch 3
        committed below 10
        0 ms: ask 1 for 10-3 in epoch 3, committed 10",
    );
}

#[test]
fn an_epoch_that_the_local_log_never_had_ends_where_the_one_before_it_ends() {
    let log = Log { end: 15, epochs: vec![(1, 0), (4, 10)], ..Log::default() };
    let mut play = Scenario::new(log);
    let diverging = fetch_response::EpochEndOffset { epoch: 3, end_offset: 20, ..Default::default() };
    let content = PartitionData { diverging_epoch: diverging, ..Default::default() };
    play.hear_fetch("epoch 3 ends at 20", (1, 5), ErrorCode::None, content);
    play.check(
        "0 ms: ask 1 for 15-4 in epoch 4, committed -1
        epoch 3 ends at 20
        node 1 leads epoch 5
        truncate to 10
        0 ms: ask 1 for 10-1 in epoch 5, committed -1",
    );
}

#[test]
fn committed_records_are_not_cut_off() {
    let mut play = Scenario::new(two_epochs());
    play.hear_records((1, 3), 0, 12);
    let diverging = fetch_response::EpochEndOffset { epoch: 1, end_offset: 8, ..Default::default() };
    let content = PartitionData { diverging_epoch: diverging, ..Default::default() };
    play.hear_fetch("epoch 1 ends at 8", (1, 3), ErrorCode::None, content);
    assert!(play.transcript.contains("fail: the controllers have lost committed"), "{}", play.transcript);
}

#[test]
fn a_snapshot_does_not_replace_committed_records_that_it_lacks() {
    let mut play = Scenario::new(two_epochs());
    play.hear_records((1, 3), 0, 12);
    let snapshot_id = fetch_response::SnapshotId { end_offset: 11, epoch: 2, ..Default::default() };
    let content = PartitionData { snapshot_id, ..Default::default() };
    play.hear_fetch("snapshot 11-2", (1, 3), ErrorCode::None, content);
    assert!(play.transcript.contains("fail: the controllers have lost committed"), "{}", play.transcript);
}

#[test]
fn a_snapshot_arrives_part_by_part_and_replaces_the_log() {
    let mut play = Scenario::new(Log::default());
    let id = point(100, 2);
    let snapshot_id = fetch_response::SnapshotId { end_offset: 100, epoch: 2, ..Default::default() };
    let content = PartitionData { snapshot_id, ..Default::default() };
    play.hear_fetch("the log begins at 100", (1, 3), ErrorCode::None, content);
    play.hear_snapshot_part(id, 0, 6, 10);
    play.hear_snapshot_part(id, 6, 4, 10);
    assert!(!play.replica.is_caught_up(), "the leader may have committed more since the snapshot");
    play.hear_records((1, 3), 5, 104);
    assert!(play.replica.is_caught_up());
    play.check(
        "0 ms: ask 1 for 0-0 in epoch 0, committed -1
        the log begins at 100
        node 1 leads epoch 3
        begin snapshot 100-2
        0 ms: ask 1 for byte 0 of snapshot 100
        6 of 10 bytes
        write 6 bytes at 0
        0 ms: ask 1 for byte 6 of snapshot 100
        4 of 10 bytes
        write 4 bytes at 6
        install snapshot 100-2
        committed below 100
        0 ms: ask 1 for 100-2 in epoch 3, committed -1
        5 records, 104
        append 5 records of epoch 3
        committed below 104
        0 ms: ask 1 for 105-3 in epoch 3, committed 104",
    );
}

#[test]
fn a_snapshot_that_is_gone_is_given_up_for_a_newer_one() {
    let mut play = Scenario::new(Log::default());
    let snapshot_id = fetch_response::SnapshotId { end_offset: 100, epoch: 2, ..Default::default() };
    let content = PartitionData { snapshot_id, ..Default::default() };
    play.hear_fetch("the log begins at 100", (1, 3), ErrorCode::None, content);
    let partition = PartitionSnapshot {
        error_code: ErrorCode::SnapshotNotFound.code(),
        current_leader: fetch_snapshot_response::LeaderIdAndEpoch {
            leader_id: 1,
            leader_epoch: 3,
            ..Default::default()
        },
        ..Default::default()
    };
    let topics = vec![TopicSnapshot { partitions: vec![partition], ..Default::default() }];
    let response = FetchSnapshotResponse { topics, ..Default::default() };
    play.receive("it is gone", QuorumResponse::FetchSnapshot(response));
    play.check(
        "0 ms: ask 1 for 0-0 in epoch 0, committed -1
        the log begins at 100
        node 1 leads epoch 3
        begin snapshot 100-2
        0 ms: ask 1 for byte 0 of snapshot 100
        it is gone
        refused by 1: SNAPSHOT_NOT_FOUND
        20 ms: ask 1 for 0-0 in epoch 3, committed -1",
    );
}

#[test]
fn a_node_ends_only_if_all_its_controllers_belong_to_another_cluster() {
    let mut play = Scenario::new(Log::default());
    let error_code = ErrorCode::InconsistentClusterId.code();
    let refusal = || QuorumResponse::Fetch(FetchResponse { error_code, ..Default::default() });
    play.receive("another cluster", refusal());
    play.hear_nothing();
    play.receive("another cluster", refusal());
    assert!(!play.transcript.contains("fail: "), "{}", play.transcript);
    play.receive("another cluster", refusal());
    assert!(
        play.transcript.contains("fail: the controller at c:2 belongs to another cluster"),
        "{}",
        play.transcript
    );
}

#[test]
fn controllers_that_know_only_older_epochs_are_told_of_and_asked_again() {
    let mut play = Scenario::new(two_epochs());
    play.hear_fetch("epoch 1 is the newest", (1, 1), ErrorCode::UnknownLeaderEpoch, PartitionData::default());
    assert!(!play.replica.is_answered());
    play.check(
        "0 ms: ask 1 for 15-2 in epoch 2, committed -1
        epoch 1 is the newest
        refused by 1: UNKNOWN_LEADER_EPOCH
        20 ms: ask 2 for 15-2 in epoch 2, committed -1",
    );
}
