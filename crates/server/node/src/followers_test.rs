//! A leader and a follower on another node, which only exists as requests.

use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use broker::partition::Acknowledgement;
use broker::produce::{ProduceEntry, ProduceOutcome};
use bytes::{Bytes, BytesMut};
use controller_node::{ControllerHandle, Heartbeat, NewBroker, NewTopic};
use io::Blocking;
use io::disk::SimulatedDisk;
use metadata::{ConfigResource, Endpoint, SecurityProtocol, supported_features};
use net::{Answer, Chunk, ConnectionContext, Request, Service};
use protocol::frame::{RequestHeader, decode_response_header};
use protocol::messages::delete_records_request::{
    DeleteRecordsPartition, DeleteRecordsRequest, DeleteRecordsTopic,
};
use protocol::messages::delete_records_response::DeleteRecordsResponse;
use protocol::messages::fetch_request::{FetchPartition, FetchRequest, FetchTopic, ReplicaState};
use protocol::messages::fetch_response::{FetchResponse, PartitionData};
use protocol::messages::produce_request::{PartitionProduceData, ProduceRequest, TopicProduceData};
use protocol::messages::produce_response::{PartitionProduceResponse, ProduceResponse};
use protocol::records::partition_change_record::PartitionChangeRecord;
use protocol::{Message, Reader, Writer, api};
use record::{BatchBuilder, BatchOptions};
use tokio::task::yield_now;
use tokio::time::{Instant, sleep};
use types::{BrokerEpoch, ErrorCode, LeaderEpoch, NodeId, Offset, PartitionIndex, Uuid};

use crate::assembly::Silent;
use crate::cold_fetch_test::Watchdog;
use crate::dynamic_settings_test::{set, set_of};
use crate::node_test::{NOW_MS, environment, start_in, time_passes_until};
use crate::replica_fetcher_test::{change_partitions, partition};
use crate::{Environment, Node};

const FETCH_VERSION: i16 = 17;
const PRODUCE_VERSION: i16 = 10;
pub(super) const FOLLOWER: NodeId = NodeId(2);

/// A node that is leader of the only partition of `t`, and the epoch of the following broker.
pub(super) struct Leader {
    pub(super) node: Node,
    topic_id: Uuid,
    follower_epoch: BrokerEpoch,
}

/// Registers broker 2, which sends heartbeats until the runtime ends.
async fn register_follower(controller: &ControllerHandle, cluster_id: &str) -> BrokerEpoch {
    let endpoint =
        Endpoint { host: "localhost".to_owned(), port: 9094, security_protocol: SecurityProtocol::Plaintext };
    let new = NewBroker {
        cluster_id: cluster_id.to_owned(),
        id: FOLLOWER,
        incarnation_id: Uuid::from_halves(2, 2),
        listeners: [("PLAINTEXT".to_owned(), endpoint)].into(),
        features: supported_features(),
        rack: None,
        directories: vec![Uuid::from_halves(2, 3)],
        previous_epoch: None,
        is_migrating_zk_broker: false,
    };
    let epoch = controller.register_broker(new).await.expect("registered");
    let beating = controller.clone();
    let beat = move || {
        let heartbeat = Heartbeat {
            id: FOLLOWER,
            epoch,
            metadata_offset: beating.image().provenance.offset,
            want_fence: false,
            want_shut_down: false,
            offline_directories: Vec::new(),
            cordoned_directories: None,
        };
        let beating = beating.clone();
        async move { beating.broker_heartbeat(heartbeat).await }
    };
    while beat().await.expect("taken").is_fenced {}
    tokio::spawn(async move {
        while beat().await.is_ok() {
            sleep(Duration::from_secs(1)).await;
        }
    });
    epoch
}

impl Leader {
    pub(super) async fn start(disk: &SimulatedDisk, configs: &[(&str, &str)]) -> Self {
        Self::start_in(environment(disk), &[], configs).await
    }

    /// With settings of the node and of the topic.
    async fn start_in(environment: Environment, settings: &[(&str, &str)], configs: &[(&str, &str)]) -> Self {
        let mut node = start_in(environment, settings).await.0;
        node.open(Silent).await.expect("opened");
        let controller = node.controller().expect("its controller is here").clone();
        let follower_epoch = register_follower(&controller, node.broker().metadata().cluster_id()).await;
        let configs = configs.iter().map(|(key, value)| ((*key).to_owned(), Some((*value).to_owned())));
        let topic = NewTopic {
            name: "t".to_owned(),
            partitions: -1,
            replication_factor: -1,
            assignments: vec![(PartitionIndex(0), vec![node.broker().identity().node_id, FOLLOWER])],
            configs: configs.collect(),
            ..Default::default()
        };
        let outcomes = controller.create_topics(vec![topic], false).await.expect("decided");
        assert!(outcomes[0].result.is_ok(), "{:?}", outcomes[0].result);
        node.broker().metadata().applied(controller.image().provenance.offset).await;
        let topic_id = node.broker().metadata().image().topics.id_of("t").expect("the topic is there");
        Self { node, topic_id, follower_epoch }
    }

    async fn ask(&self, api_key: i16, api_version: i16, body: &impl Message) -> Answer {
        let header = RequestHeader { api_key, api_version, correlation_id: 7, client_id: None };
        let mut writer = Writer::new();
        body.encode(&mut writer, api_version).expect("the request fits its version");
        let connection = Arc::new(ConnectionContext::new(1, "PLAINTEXT".into(), None, None));
        let received_at = Instant::now();
        let request = Request { header, body: writer.into_bytes(), connection, received_at };
        self.node.handlers().call(request).await
    }

    /// Produces one record with acks=all, which may take half a minute.
    pub(super) async fn produce(&self) -> Pin<Box<dyn Future<Output = PartitionProduceResponse>>> {
        self.produce_within(30_000).await
    }

    async fn produce_within(
        &self,
        timeout_ms: i32,
    ) -> Pin<Box<dyn Future<Output = PartitionProduceResponse>>> {
        let partition = PartitionProduceData { index: 0, records: Some(batch()), ..Default::default() };
        let topic =
            TopicProduceData { name: "t".to_owned(), partition_data: vec![partition], ..Default::default() };
        let request = ProduceRequest { acks: -1, timeout_ms, topic_data: vec![topic], ..Default::default() };
        let answer = self.ask(api::PRODUCE, PRODUCE_VERSION, &request).await;
        Box::pin(async move {
            let mut response: ProduceResponse = decode(answer, api::PRODUCE, PRODUCE_VERSION).await;
            response.responses.remove(0).partition_responses.remove(0)
        })
    }

    async fn fetch(&self, asked: FetchPartition, replica: Option<(i32, BrokerEpoch)>) -> PartitionData {
        let (replica_id, replica_epoch) = replica.map_or((-1, -1), |(id, epoch)| (id, epoch.0));
        let partition = FetchPartition { partition_max_bytes: 1 << 20, ..asked };
        let topic = FetchTopic { topic_id: self.topic_id, partitions: vec![partition], ..Default::default() };
        let request = FetchRequest {
            replica_state: ReplicaState { replica_id, replica_epoch, ..Default::default() },
            max_bytes: 1 << 20,
            topics: vec![topic],
            ..Default::default()
        };
        let answer = self.ask(api::FETCH, FETCH_VERSION, &request).await;
        let mut response: FetchResponse = decode(answer, api::FETCH, FETCH_VERSION).await;
        response.responses.remove(0).partitions.remove(0)
    }

    /// The follower fetches the records after the first `offset` ones.
    pub(super) async fn follow(&self, offset: i64) -> PartitionData {
        let whatever_epoch = FetchPartition { current_leader_epoch: -1, ..at(offset) };
        self.fetch(whatever_epoch, Some((FOLLOWER.0, self.follower_epoch))).await
    }

    /// Returns when the leader has all records on its disk.
    async fn has_synced(&self) {
        while partition(&self.node).log().unflushed_messages() > 0 {
            yield_now().await;
        }
    }

    pub(super) fn isr(&self) -> Vec<i32> {
        let image = self.node.broker().metadata().image();
        let topic = image.topics.by_name("t").expect("the topic is there");
        topic.partition(PartitionIndex(0)).expect("it has one").isr.iter().map(|id| id.0).collect()
    }
}

/// One record.
fn batch() -> Bytes {
    let mut builder = BatchBuilder::new(BatchOptions::default()).expect("no options are wrong");
    builder.append(NOW_MS, None, Some(b"value"), &[]).expect("fits");
    builder.build().expect("built").expect("not empty")
}

/// A fetch from `offset` on, in the first leader epoch.
fn at(fetch_offset: i64) -> FetchPartition {
    FetchPartition { fetch_offset, log_start_offset: 0, current_leader_epoch: 0, ..Default::default() }
}

/// The response, decoded like a client; records of files are zeros.
async fn decode<M: Message>(answer: Answer, api_key: i16, api_version: i16) -> M {
    let response = match answer {
        Answer::Now(response) => response,
        Answer::Later(response) => response.await,
        Answer::Silent | Answer::Close(_) => panic!("not answered"),
    };
    let mut bytes = BytesMut::new();
    for chunk in response.chunks {
        match chunk {
            Chunk::Bytes(chunk) => bytes.extend_from_slice(&chunk),
            Chunk::File(region) => bytes.resize(bytes.len() + region.length, 0),
        }
    }
    let mut reader = Reader::new(bytes.freeze());
    decode_response_header(&mut reader, api_key, api_version).expect("the answer has a header");
    M::decode(&mut reader, api_version).expect("the answer is one of its version")
}

fn has_records(data: &PartitionData) -> bool {
    data.records.as_ref().is_some_and(|records| !records.is_empty())
}

#[tokio::test(start_paused = true)]
async fn what_every_replica_in_sync_has_is_acknowledged_and_read() {
    let leader = Leader::start(&SimulatedDisk::default(), &[]).await;
    let produced = leader.produce().await;
    let seen = leader.fetch(at(0), None).await;
    assert_eq!((has_records(&seen), seen.high_watermark), (false, 0), "a consumer sees nothing yet");

    let copied = leader.follow(0).await;
    assert_eq!((has_records(&copied), copied.high_watermark, copied.error_code), (true, 0, 0));
    let seen = leader.fetch(at(0), None).await;
    assert!(!has_records(&seen), "the follower has not said yet that it has it");

    assert!(!has_records(&leader.follow(1).await));
    let produced = produced.await;
    assert_eq!((produced.error_code, produced.base_offset), (0, 0));
    let seen = leader.fetch(at(0), None).await;
    assert_eq!((has_records(&seen), seen.high_watermark), (true, 1));
    assert_eq!(leader.follow(1).await.high_watermark, 1, "a follower hears of it with its next fetch");
}

/// The disk holds the leader's sync up. With `page-cache`, that does not matter.
#[tokio::test(start_paused = true)]
async fn what_the_leader_has_not_synced_is_not_acknowledged() {
    for (durability, expect) in [("synced", 0), ("page-cache", 1)] {
        let disk = SimulatedDisk::default();
        let threads = Environment { blocking: Blocking::Threads, ..environment(&disk) };
        let leader = Leader::start_in(threads, &[("milena.replica.durability", durability)], &[]).await;
        let held = disk.hold_syncs();
        let produced = leader.produce().await;
        for _ in 0..100 {
            leader.follow(1).await;
            yield_now().await;
        }
        assert_eq!(leader.fetch(at(0), None).await.high_watermark, expect, "{durability}");
        drop(held);
        assert_eq!(produced.await.error_code, 0);
        assert_eq!(leader.fetch(at(0), None).await.high_watermark, 1);
    }
}

#[tokio::test(start_paused = true)]
async fn a_leader_whose_sync_hangs_gives_its_partition_to_the_follower() {
    let disk = SimulatedDisk::default();
    let threads = Environment { blocking: Blocking::Threads, ..environment(&disk) };
    let leader = Leader::start_in(threads, &[("replica.lag.time.max.ms", "1000")], &[]).await;
    let held = disk.hold_syncs();
    let _produced = leader.produce().await;
    for _ in 0..40 {
        leader.follow(1).await;
        tokio::time::advance(Duration::from_millis(50)).await;
    }
    // The controller has the same disk.
    drop(held);
    time_passes_until(async || partition(&leader.node).check_epoch(None).is_err()).await;
}

#[tokio::test(start_paused = true)]
async fn a_follower_waits_for_records_that_are_not_acknowledged() {
    let leader = Leader::start(&SimulatedDisk::default(), &[]).await;
    let partition = FetchPartition { partition_max_bytes: 1 << 20, ..at(0) };
    let topic = FetchTopic { topic_id: leader.topic_id, partitions: vec![partition], ..Default::default() };
    let replica_epoch = leader.follower_epoch.0;
    let request = FetchRequest {
        replica_state: ReplicaState { replica_id: FOLLOWER.0, replica_epoch, ..Default::default() },
        max_wait_ms: 60_000,
        min_bytes: 1,
        max_bytes: 1 << 20,
        topics: vec![topic],
        ..Default::default()
    };
    let waiting = leader.ask(api::FETCH, FETCH_VERSION, &request).await;
    assert!(matches!(waiting, Answer::Later(_)));
    let since = Instant::now();
    let _produced = leader.produce().await;
    let response: FetchResponse = decode(waiting, api::FETCH, FETCH_VERSION).await;
    assert!(has_records(&response.responses[0].partitions[0]));
    assert_eq!(since.elapsed(), Duration::ZERO);
}

#[tokio::test(start_paused = true)]
async fn only_the_replicas_of_today_fetch_as_replicas() {
    let leader = Leader::start(&SimulatedDisk::default(), &[]).await;
    let _produced = leader.produce().await;
    let epoch = leader.follower_epoch;
    let error = async |asked: FetchPartition, replica| {
        let told = leader.fetch(asked, Some(replica)).await;
        ErrorCode::from_code(told.error_code).expect("a known code")
    };
    assert_eq!(error(at(0), (3, BrokerEpoch(-1))).await, ErrorCode::UnknownLeaderEpoch);
    let without_epoch = FetchPartition { current_leader_epoch: -1, ..at(0) };
    assert_eq!(error(without_epoch, (3, BrokerEpoch(-1))).await, ErrorCode::NotLeaderOrFollower);
    let before_its_start = (FOLLOWER.0, BrokerEpoch(epoch.0 - 1));
    assert_eq!(error(at(0), before_its_start).await, ErrorCode::NotLeaderOrFollower);
    assert_eq!(error(at(9), (FOLLOWER.0, epoch)).await, ErrorCode::OffsetOutOfRange);
    let newer = FetchPartition { current_leader_epoch: 1, ..at(0) };
    assert_eq!(error(newer, (FOLLOWER.0, epoch)).await, ErrorCode::UnknownLeaderEpoch);
}

#[tokio::test(start_paused = true)]
async fn a_follower_that_has_diverged_is_told_where_and_moves_nothing() {
    let leader = Leader::start(&SimulatedDisk::default(), &[]).await;
    let _produced = leader.produce().await;
    let diverged = FetchPartition { last_fetched_epoch: 0, ..at(5) };
    let told = leader.fetch(diverged, Some((FOLLOWER.0, leader.follower_epoch))).await;
    assert_eq!((told.diverging_epoch.epoch, told.diverging_epoch.end_offset), (0, 1));
    assert_eq!(leader.fetch(at(0), None).await.high_watermark, 0);
}

#[tokio::test(start_paused = true)]
async fn a_follower_that_falls_silent_leaves_the_isr_and_comes_back() {
    let leader = Leader::start(&SimulatedDisk::default(), &[]).await;
    let since = Instant::now();
    let produced = leader.produce().await.await;
    assert_eq!(produced.error_code, ErrorCode::RequestTimedOut.code(), "after 30 s");
    // It is checked every 15 s, and was in sync when the leader was elected.
    sleep(Duration::from_secs(10)).await;
    time_passes_until(async || leader.isr() == [1]).await;
    assert!(since.elapsed() <= Duration::from_secs(46), "{:?}", since.elapsed());
    time_passes_until(async || leader.fetch(at(0), None).await.high_watermark == 1).await;

    // Later records are only acknowledged by the leader.
    assert_eq!(leader.produce().await.await.error_code, 0);
    leader.follow(1).await;
    leader.follow(2).await;
    time_passes_until(async || leader.isr() == [1, 2]).await;
    let produced = leader.produce().await;
    assert_eq!(leader.fetch(at(2), None).await.high_watermark, 2);
    leader.follow(3).await;
    assert_eq!(produced.await.error_code, 0);
}

#[tokio::test(start_paused = true)]
async fn a_leader_with_too_few_replicas_in_sync_appends_nothing() {
    let leader = Leader::start(&SimulatedDisk::default(), &[("min.insync.replicas", "2")]).await;
    sleep(Duration::from_secs(40)).await;
    time_passes_until(async || leader.isr() == [1]).await;
    let produced = leader.produce().await.await;
    assert_eq!(produced.error_code, ErrorCode::NotEnoughReplicas.code());
    assert_eq!(leader.follow(0).await.error_code, 0);
    time_passes_until(async || leader.isr() == [1, 2]).await;
    let produced = leader.produce().await;
    leader.follow(1).await;
    assert_eq!(produced.await.error_code, 0);
}

#[tokio::test(start_paused = true)]
async fn a_smaller_minimum_commits_earlier_records() {
    let leader = Leader::start(&SimulatedDisk::default(), &[("min.insync.replicas", "2")]).await;
    let _unacknowledged = leader.produce().await;
    leader.has_synced().await;
    sleep(Duration::from_secs(40)).await;
    time_passes_until(async || leader.isr() == [1]).await;
    assert_eq!(leader.fetch(at(0), None).await.high_watermark, 0, "too few replicas have it");
    set_of(&leader.node, ConfigResource::topic("t"), "min.insync.replicas", "1").await;
    assert_eq!(leader.fetch(at(0), None).await.high_watermark, 1);
}

#[tokio::test(start_paused = true)]
async fn records_are_deleted_when_the_follower_has_deleted_them() {
    let leader = Leader::start(&SimulatedDisk::default(), &[]).await;
    let produced = leader.produce().await;
    leader.follow(1).await;
    assert_eq!(produced.await.error_code, 0);
    let delete = async |timeout_ms| {
        let partition = DeleteRecordsPartition { partition_index: 0, offset: 1, ..Default::default() };
        let topic =
            DeleteRecordsTopic { name: "t".to_owned(), partitions: vec![partition], ..Default::default() };
        let request = DeleteRecordsRequest { topics: vec![topic], timeout_ms, ..Default::default() };
        leader.ask(api::DELETE_RECORDS, 2, &request).await
    };
    let told = async |answer| {
        let response: DeleteRecordsResponse = decode(answer, api::DELETE_RECORDS, 2).await;
        let partition = &response.topics[0].partitions[0];
        (ErrorCode::from_code(partition.error_code).expect("a known code"), partition.low_watermark)
    };
    assert_eq!(told(delete(100).await).await, (ErrorCode::RequestTimedOut, 0));
    let waiting = delete(30_000).await;
    assert!(matches!(waiting, Answer::Later(_)));
    let deleted = FetchPartition { log_start_offset: 1, ..at(1) };
    leader.fetch(deleted, Some((FOLLOWER.0, leader.follower_epoch))).await;
    assert_eq!(told(waiting).await, (ErrorCode::None, 1));
}

/// Its fetch is handled by a thread that also serves others.
#[tokio::test(start_paused = true)]
async fn a_follower_is_answered_while_the_disk_holds_an_append_up() {
    let disk = SimulatedDisk::default();
    let threads = Environment { blocking: Blocking::Threads, ..environment(&disk) };
    let leader = Leader::start_in(threads, &[], &[]).await;
    let produced = leader.produce().await;
    let broker = leader.node.broker().clone();
    let partition = broker.partitions().all().into_iter().find(|it| it.id().topic_id == leader.topic_id);
    let partition = partition.expect("it is led here");
    let entry = ProduceEntry::new(partition.clone(), batch(), None);
    let held = disk.hold_writes();
    let appending =
        broker.partitions().blocking().spawn(move || broker.produce().append(vec![entry], 1).finished());
    held.wait_for_one();
    let watchdog = Watchdog::over(held);

    assert!(has_records(&leader.follow(0).await), "what is written is read");
    let told = leader.follow(1).await;
    assert_eq!((told.error_code, told.high_watermark), (0, 0));
    assert!(!partition.time_passed().has_proposal);
    assert_eq!(leader.fetch(at(0), None).await.error_code, 0, "nor is a consumer held up");
    watchdog.let_go();
    assert_eq!(produced.await.error_code, 0, "what the follower has is acknowledged when the log is free");
    let appended = appending.await.expect("it does not panic").await;
    assert!(matches!(appended.outcomes[..], [ProduceOutcome::Appended(_)]));
    assert_eq!(leader.follow(1).await.high_watermark, 1);
    assert!(!watchdog.was_needed(), "somebody waited for the disk");
}

/// A producer has several requests under way. If an earlier one failed although a later one was acknowledged, its retry would be out
/// of order for the next leader.
#[tokio::test(start_paused = true)]
async fn what_was_replicated_before_a_change_of_leader_is_acknowledged_after_it() {
    let leader = Leader::start(&SimulatedDisk::default(), &[]).await;
    let _produced = [leader.produce().await, leader.produce().await];
    leader.has_synced().await;
    leader.follow(0).await;
    leader.follow(1).await;
    change_partitions(&leader.node, PartitionChangeRecord { leader: FOLLOWER.0, ..Default::default() }).await;
    let partition = partition(&leader.node);
    assert_eq!(partition.acknowledgement(Offset(1), LeaderEpoch(0)), Ok(Acknowledgement::Given));
    assert!(
        partition.acknowledgement(Offset(2), LeaderEpoch(0)).is_err(),
        "only this broker is known to have it"
    );
    let of_another = partition.acknowledgement(Offset(1), LeaderEpoch(7));
    assert!(of_another.is_err(), "there is a record of another leader in its place");
}

#[tokio::test(start_paused = true)]
async fn a_fetch_that_waits_where_the_replica_was_is_told_who_leads_now() {
    let leader = Leader::start(&SimulatedDisk::default(), &[]).await;
    let partition = FetchPartition { partition_max_bytes: 1 << 20, ..at(0) };
    let topic = FetchTopic { topic_id: leader.topic_id, partitions: vec![partition], ..Default::default() };
    let bounds = FetchRequest { max_wait_ms: 60_000, min_bytes: 1, max_bytes: 1 << 20, ..Default::default() };
    let request = FetchRequest { topics: vec![topic], ..bounds };
    let answer = leader.ask(api::FETCH, FETCH_VERSION, &request).await;
    let waiting = tokio::spawn(decode::<FetchResponse>(answer, api::FETCH, FETCH_VERSION));
    sleep(Duration::from_secs(1)).await;
    assert!(!waiting.is_finished());

    let elsewhere = Some(vec![FOLLOWER.0]);
    let moved = PartitionChangeRecord {
        replicas: elsewhere.clone(),
        isr: elsewhere,
        directories: Some(vec![Uuid::from_halves(2, 3)]),
        leader: FOLLOWER.0,
        ..Default::default()
    };
    change_partitions(&leader.node, moved).await;
    let mut response = waiting.await.expect("answered");
    let told = response.responses.remove(0).partitions.remove(0);
    assert_eq!(told.error_code, ErrorCode::NotLeaderOrFollower.code());
    assert_eq!((told.current_leader.leader_id, told.current_leader.leader_epoch), (FOLLOWER.0, 1));
    let told: Vec<_> = response.node_endpoints.iter().map(|node| (node.node_id, node.port)).collect();
    assert_eq!(told, [(FOLLOWER.0, 9094)]);
}

#[tokio::test(start_paused = true)]
async fn a_throttled_follower_is_given_as_much_as_the_quota_allows_while_it_is_not_in_sync() {
    let configs = [("leader.replication.throttled.replicas", "0:1")];
    let leader = Leader::start(&SimulatedDisk::default(), &configs).await;
    // A batch in two seconds.
    set(&leader.node, "leader.replication.throttled.rate", &(batch().len() / 2).to_string()).await;
    let produced = leader.produce().await;
    for _ in 0..3 {
        assert!(has_records(&leader.follow(0).await), "one in sync is never held back");
    }
    leader.follow(1).await;
    assert_eq!(produced.await.error_code, 0);

    // A follower with all records stays in sync.
    let _missed = leader.produce().await;
    sleep(Duration::from_secs(40)).await;
    time_passes_until(async || leader.isr() == [1]).await;
    // It lacks the first record again: at the end of the log it would be in sync.
    assert!(has_records(&leader.follow(0).await), "nothing was sent for a while");
    let held_back = leader.follow(0).await;
    assert_eq!((held_back.error_code, held_back.high_watermark, has_records(&held_back)), (0, 2, false));
    assert!(has_records(&leader.fetch(at(0), None).await), "consumers are not throttled");
    sleep(Duration::from_secs(5)).await;
    assert!(has_records(&leader.follow(0).await));
}

#[tokio::test(start_paused = true)]
async fn who_is_told_late_of_records_learns_that_too_few_replicas_are_in_sync_by_then() {
    let leader = Leader::start(&SimulatedDisk::default(), &[]).await;
    // The future checks for its acknowledgement when it is awaited.
    let produced = leader.produce_within(120_000).await;
    leader.has_synced().await;
    leader.follow(1).await;
    assert_eq!(leader.follow(1).await.high_watermark, 1, "every replica in sync has it");
    set_of(&leader.node, ConfigResource::topic("t"), "min.insync.replicas", "2").await;
    let _missed = leader.produce().await;
    sleep(Duration::from_secs(40)).await;
    time_passes_until(async || leader.isr() == [1]).await;
    let produced = produced.await;
    assert_eq!(ErrorCode::from_code(produced.error_code), Some(ErrorCode::NotEnoughReplicasAfterAppend));
}
