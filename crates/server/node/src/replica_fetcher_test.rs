//! A broker that follows another one, whose responses come from a real log.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use broker::metadata_applier;
use broker::partition::Partition;
use bytes::Bytes;
use config::TopicConfig;
use controller_node::NewTopic;
use io::disk::SimulatedDisk;
use io::{Blocking, Disk, Entropy};
use metadata::MetadataRecord;
use net::client::Connector;
use net::server::{Server, ServerSettings};
use net::{Answer, CloseReason, Request, Response, Service};
use protocol::frame::encode_response_header;
use protocol::messages::api_versions_response::{ApiVersion, ApiVersionsResponse};
use protocol::messages::fetch_request::{FetchPartition, FetchRequest};
use protocol::messages::fetch_response::{
    EpochEndOffset, FetchResponse, FetchableTopicResponse, PartitionData,
};
use protocol::messages::list_offsets_request::ListOffsetsRequest;
use protocol::messages::list_offsets_response::{
    ListOffsetsPartitionResponse, ListOffsetsResponse, ListOffsetsTopicResponse,
};
use protocol::records::partition_change_record::PartitionChangeRecord;
use protocol::{Message, Reader, Writer, api};
use record::{BatchBuilder, BatchOptions};
use storage::{AppendContext, Log, OpenOptions, ReadRequest, ReadUpTo};
use tokio::io::duplex;
use tokio::sync::watch;
use tokio::time::Instant;
use types::{ErrorCode, LeaderEpoch, Mutex, NodeId, Offset, PartitionIndex, Uuid};

use crate::assembly::Silent;
use crate::cold_fetch_test::Watchdog;
use crate::dynamic_settings_test::set;
use crate::node_test::{NOW_MS, environment, start_in, time_passes_until};
use crate::other_broker_test::register;
use crate::{Environment, Node};

pub(super) const FOLLOWER: NodeId = NodeId(1);
pub(super) const LEADER: NodeId = NodeId(2);
/// The fetch session of the leader.
const SESSION: i32 = 41;

/// A broker that is leader of `t-0` and only answers replicas.
#[derive(Clone)]
pub(super) struct Leader(pub(super) Arc<LeaderState>);

pub(super) struct LeaderState {
    pub(super) log: Log,
    is_reachable: watch::Sender<bool>,
    /// The partitions of the session.
    pub(super) asked: Mutex<BTreeMap<(Uuid, i32), FetchPartition>>,
    /// Whether the replica must not report records before they are flushed.
    pub(super) flushing: Mutex<Option<Arc<Partition>>>,
    /// The error instead of the next records.
    error: Mutex<Option<ErrorCode>>,
}

impl Leader {
    pub(super) fn new() -> Self {
        let disk = Disk::Simulated(SimulatedDisk::default());
        disk.create_directory("/leader".as_ref()).expect("made");
        let options = OpenOptions::new(Arc::new(TopicConfig::default()), Entropy::from_seed(3), NOW_MS);
        let log = Log::open(disk, "/leader/t-0".into(), options, &mut |_| {}).expect("opened");
        let is_reachable = watch::Sender::new(true);
        let (asked, flushing, error) = (Mutex::default(), Mutex::default(), Mutex::default());
        Self(Arc::new(LeaderState { log, is_reachable, asked, flushing, error }))
    }

    /// Appends a batch of so many records in this epoch.
    pub(super) fn append(&self, epoch: i32, records: i64) {
        let context = AppendContext::client(LeaderEpoch(epoch), NOW_MS);
        self.0.log.append_as_leader(batch(epoch, records), context).expect("appended");
        self.0.log.maybe_increment_high_watermark(self.0.log.log_end_offset());
    }

    fn connector(&self) -> Connector {
        let leader = self.clone();
        Connector::Simulated(Arc::new(move |address| {
            let (address, leader) = (address.to_owned(), leader.clone());
            Box::pin(async move {
                if address != "node-2:9092" || !*leader.0.is_reachable.borrow() {
                    return Err(std::io::ErrorKind::ConnectionRefused.into());
                }
                let (near, far) = duplex(1 << 16);
                let mut is_reachable = leader.0.is_reachable.subscribe();
                tokio::spawn(async move {
                    let server = Server::new(ServerSettings::default());
                    tokio::select! {
                        _ = server.serve_stream(far, "PLAINTEXT", None, Arc::new(leader)) => {}
                        _ = is_reachable.wait_for(|is_reachable| !is_reachable) => {}
                    }
                });
                Ok(Box::new(near) as _)
            })
        }))
    }

    /// Records, an error, or nothing after the follower's maximum wait time.
    async fn fetch(&self, request: FetchRequest) -> FetchResponse {
        assert_eq!(request.replica_state.replica_id, FOLLOWER.0);
        assert!(request.replica_state.replica_epoch >= 0, "the ISR is not for a broker of an unknown epoch");
        let asked = {
            let mut asked = self.0.asked.lock();
            if request.session_epoch == 0 {
                asked.clear();
            }
            for topic in request.forgotten_topics_data {
                asked.retain(|(id, index), _| *id != topic.topic_id || !topic.partitions.contains(index));
            }
            for topic in request.topics {
                let sent = topic.partitions.into_iter();
                asked.extend(sent.map(|partition| ((topic.topic_id, partition.partition), partition)));
            }
            asked.clone()
        };
        if let Some(flushing) = &*self.0.flushing.lock() {
            let told = asked.values().map(|partition| partition.fetch_offset).max().unwrap_or(0);
            assert!(told <= flushing.log().durable_end().0, "the leader is told of what may be lost");
        }
        let answer = || asked.values().map(|partition| self.partition(partition)).collect::<Vec<_>>();
        let has_news = |data: &PartitionData| {
            let is_empty = data.records.as_ref().is_none_or(protocol::Records::is_empty);
            !is_empty || data.error_code != 0 || data.diverging_epoch.epoch >= 0
        };
        let mut partitions = answer();
        if !partitions.iter().any(has_news) {
            tokio::time::sleep(Duration::from_millis(request.max_wait_ms.unsigned_abs().into())).await;
            partitions = answer();
        }
        // All of them are of one topic.
        let topic_id = asked.keys().next().map(|(id, _)| *id);
        let topic = |topic_id| FetchableTopicResponse { topic_id, partitions, ..Default::default() };
        let responses = topic_id.map(topic).into_iter().collect();
        FetchResponse { session_id: SESSION, responses, ..Default::default() }
    }

    fn partition(&self, asked: &FetchPartition) -> PartitionData {
        let log = &self.0.log;
        let mut data = PartitionData {
            partition_index: asked.partition,
            high_watermark: log.high_watermark().0,
            log_start_offset: log.log_start_offset().0,
            ..Default::default()
        };
        if let Some(error) = self.0.error.lock().take() {
            data.error_code = error.code();
            return data;
        }
        let fetched = LeaderEpoch(asked.last_fetched_epoch);
        if let Some(end) = log.end_offset_for_epoch(fetched)
            && (end.epoch < fetched || end.end_offset.0 < asked.fetch_offset)
        {
            data.diverging_epoch =
                EpochEndOffset { epoch: end.epoch.0, end_offset: end.end_offset.0, ..Default::default() };
            return data;
        }
        let bytes_max = asked.partition_max_bytes as usize;
        let from = Offset(asked.fetch_offset);
        let request = ReadRequest { from, bytes_max, up_to: ReadUpTo::LogEnd, whole_first_batch: true };
        match log.read(request) {
            Ok(slice) => {
                let records = slice.region.map(|region| region.read().expect("read"));
                data.records = Some(records.unwrap_or_default().into());
            }
            Err(_) => data.error_code = ErrorCode::OffsetOutOfRange.code(),
        }
        data
    }

    fn list_offsets(&self, request: ListOffsetsRequest) -> ListOffsetsResponse {
        let log = &self.0.log;
        let topics = request.topics.into_iter().map(|topic| {
            let partitions = topic.partitions.into_iter().map(|partition| ListOffsetsPartitionResponse {
                partition_index: partition.partition_index,
                offset: if partition.timestamp == -1 {
                    log.log_end_offset().0
                } else {
                    log.log_start_offset().0
                },
                ..Default::default()
            });
            let partitions = partitions.collect();
            ListOffsetsTopicResponse { name: topic.name, partitions, ..Default::default() }
        });
        ListOffsetsResponse { topics: topics.collect(), ..Default::default() }
    }
}

impl Service for Leader {
    #[io::boxed]
    async fn call(&self, request: Request) -> Answer {
        let version = request.header.api_version;
        let mut body = Reader::new(request.body.clone());
        match request.header.api_key {
            api::API_VERSIONS => {
                let served =
                    |(api_key, max_version)| ApiVersion { api_key, max_version, ..Default::default() };
                let api_keys = [(api::FETCH, 17), (api::LIST_OFFSETS, 10), (api::API_VERSIONS, 4)];
                let api_keys = api_keys.map(served).to_vec();
                answer(&request, &ApiVersionsResponse { api_keys, ..Default::default() })
            }
            api::FETCH => {
                let fetch = FetchRequest::decode(&mut body, version).expect("a fetch");
                answer(&request, &self.fetch(fetch).await)
            }
            api::LIST_OFFSETS => {
                let asked = ListOffsetsRequest::decode(&mut body, version).expect("a question");
                assert_eq!(asked.replica_id, FOLLOWER.0, "a consumer would be told the high watermark");
                answer(&request, &self.list_offsets(asked))
            }
            _ => Answer::Close(CloseReason::refused("a follower asks for nothing else")),
        }
    }
}

fn answer(request: &Request, message: &impl Message) -> Answer {
    let (key, version) = (request.header.api_key, request.header.api_version);
    let mut writer = Writer::new();
    encode_response_header(&mut writer, key, version, request.header.correlation_id);
    message.encode(&mut writer, version).expect("it fits its version");
    Answer::Now(Response::from(writer.into_bytes()))
}

/// Records that contain their epoch.
pub(super) fn batch(epoch: i32, records: i64) -> Bytes {
    let mut builder = BatchBuilder::new(BatchOptions::default()).expect("the codec exists");
    for number in 0..records {
        let value = format!("{number} of epoch {epoch}");
        builder.append(NOW_MS, None, Some(value.as_bytes()), &[]).expect("appended");
    }
    builder.build().expect("built").expect("not empty")
}

/// The options of a test's broker.
pub(super) struct Setup<'a> {
    /// The replicas of each partition of `t`.
    pub(super) replicas: [NodeId; 2],
    pub(super) partitions: i32,
    /// Settings of the node.
    pub(super) settings: &'a [(&'a str, &'a str)],
    /// Settings of the topic.
    pub(super) configs: &'a [(&'a str, &'a str)],
}

impl Default for Setup<'_> {
    fn default() -> Self {
        Self { replicas: [LEADER, FOLLOWER], partitions: 1, settings: &[], configs: &[] }
    }
}

/// A broker with `t-0`, of which the other one also has a replica; the first of `replicas` is leader in epoch 0.
async fn start(disk: &SimulatedDisk, leader: &Leader, replicas: [NodeId; 2]) -> Node {
    start_with(disk, leader, Setup { replicas, ..Setup::default() }).await
}

/// A broker with the topic `t`.
pub(super) async fn start_with(disk: &SimulatedDisk, leader: &Leader, setup: Setup<'_>) -> Node {
    let node = open(disk, leader, setup.settings).await;
    create_topic(&node, setup).await;
    node
}

/// Makes the topic `t`, and its other broker known.
async fn create_topic(node: &Node, setup: Setup<'_>) {
    register(node, LEADER).await;
    let configs = setup.configs.iter().map(|(key, value)| ((*key).to_owned(), Some((*value).to_owned())));
    let topic = NewTopic {
        name: "t".to_owned(),
        partitions: -1,
        replication_factor: -1,
        assignments: (0..setup.partitions).map(|at| (PartitionIndex(at), setup.replicas.to_vec())).collect(),
        configs: configs.collect(),
        ..Default::default()
    };
    let controller = node.controller().expect("its controller is here");
    let made = controller.create_topics(vec![topic], false).await.expect("decided");
    assert!(made[0].result.is_ok(), "{made:?}");
    node.broker().metadata().applied(controller.image().provenance.offset).await;
}

/// Starts a broker with the data on the disk.
pub(super) async fn open(disk: &SimulatedDisk, leader: &Leader, settings: &[(&str, &str)]) -> Node {
    let environment = Environment { connector: leader.connector(), ..environment(disk) };
    let mut node = start_in(environment, settings).await.0;
    node.open(Silent).await.expect("opened");
    node
}

pub(super) fn partition(node: &Node) -> Arc<Partition> {
    node.broker().partitions().all().pop().expect("it is hosted")
}

/// Has the other broker lead `t` in the next epoch.
pub(super) async fn elect_leader(node: &Node) {
    change_partitions(node, PartitionChangeRecord { leader: LEADER.0, ..Default::default() }).await;
}

/// Has the broker apply metadata in which every partition of `t` has changed like this.
pub(super) async fn change_partitions(node: &Node, change: PartitionChangeRecord) {
    let mut image = (*node.broker().metadata().image()).clone();
    let topic = image.topics.by_name("t").expect("it was made").clone();
    for index in topic.partitions.keys() {
        let change = PartitionChangeRecord { partition_id: index.0, topic_id: topic.id, ..change.clone() };
        image.replay(&MetadataRecord::PartitionChange(change)).expect("there is such a partition");
    }
    image.provenance.offset = Offset(image.provenance.offset.0.max(1 << 60) + 1);
    let (_, images) = watch::channel(Arc::new(image));
    metadata_applier::run(node.broker().clone(), images, watch::Sender::new(false).subscribe()).await;
}

/// All batches of a log, as stored.
fn content(log: &Log) -> Vec<u8> {
    let (mut content, mut from) = (Vec::new(), log.log_start_offset());
    while from < log.log_end_offset() {
        let request =
            ReadRequest { from, bytes_max: usize::MAX, up_to: ReadUpTo::LogEnd, whole_first_batch: true };
        let region = log.read(request).expect("in range").region.expect("records");
        let records = region.read().expect("read");
        let last = record::Batches::new(records.clone()).last().expect("a batch").expect("a whole one");
        from = last.last_offset().plus(1);
        content.extend_from_slice(&records);
    }
    content
}

pub(super) async fn follows(node: &Node, leader: &Leader) {
    let (copy, original) = (partition(node), &leader.0.log);
    time_passes_until(async || {
        copy.log().offsets() == original.offsets() && copy.log().epoch_entries() == original.epoch_entries()
    })
    .await;
    assert!(content(copy.log()) == content(original), "the logs differ");
}

#[tokio::test(start_paused = true)]
async fn a_follower_has_its_leaders_log_and_keeps_up_with_it() {
    let leader = Leader::new();
    (0..20).for_each(|_| leader.append(0, 5));
    let node = start(&SimulatedDisk::default(), &leader, [LEADER, FOLLOWER]).await;
    follows(&node, &leader).await;
    leader.append(0, 1);
    follows(&node, &leader).await;
    leader.0.log.maybe_increment_log_start(Offset(52)).expect("in range");
    follows(&node, &leader).await;
    node.stop().await.expect("it stops cleanly");
}

#[tokio::test(start_paused = true)]
async fn records_that_the_new_leader_lacks_are_cut_off() {
    let leader = Leader::new();
    let node = start(&SimulatedDisk::default(), &leader, [FOLLOWER, LEADER]).await;
    for _ in 0..4 {
        let appended = partition(&node).append(batch(0, 3), 1, None, NOW_MS);
        appended.expect("it leads");
    }
    leader.append(0, 3);
    leader.append(0, 3);
    leader.append(1, 2);
    elect_leader(&node).await;
    follows(&node, &leader).await;
    assert_eq!(partition(&node).log().log_end_offset(), Offset(8));
}

#[tokio::test(start_paused = true)]
async fn a_write_that_the_disk_holds_up_keeps_no_other_partition_from_its_new_leader() {
    let leader = Leader::new();
    let disk = SimulatedDisk::default();
    let (connector, blocking) = (leader.connector(), Blocking::Threads);
    let mut node = start_in(Environment { connector, blocking, ..environment(&disk) }, &[]).await.0;
    node.open(Silent).await.expect("opened");
    create_topic(&node, Setup { replicas: [FOLLOWER, LEADER], partitions: 2, ..Setup::default() }).await;
    let copies = node.broker().partitions().all();
    // Nobody else writes after this.
    tokio::time::sleep(Duration::from_millis(300)).await;
    let held = disk.hold_writes();
    let slow = copies[0].clone();
    let appending =
        node.broker().partitions().blocking().spawn(move || slow.append(batch(0, 1), 1, None, NOW_MS));
    held.wait_for_one();
    let watchdog = Watchdog::over(held);

    elect_leader(&node).await;
    let led = [0, 1].map(|at| copies[at].led_epoch());
    watchdog.let_go();
    assert_eq!(led, [Some(LeaderEpoch(0)), None]);
    appending.await.expect("no panic").expect("it led when this began");
    assert!(!watchdog.was_needed(), "the metadata waited for the disk");
    leader.append(1, 2);
    time_passes_until(async || copies.iter().all(|it| it.log().offsets() == leader.0.log.offsets())).await;
}

#[tokio::test(start_paused = true)]
async fn a_follower_whose_records_the_leader_has_deleted_begins_where_the_leader_does() {
    let leader = Leader::new();
    (0..4).for_each(|_| leader.append(0, 10));
    // Within a batch, as after DeleteRecords.
    leader.0.log.maybe_increment_log_start(Offset(25)).expect("in range");
    let node = start(&SimulatedDisk::default(), &leader, [LEADER, FOLLOWER]).await;
    follows(&node, &leader).await;
    assert_eq!(partition(&node).log().log_start_offset(), Offset(25));
}

#[tokio::test(start_paused = true)]
async fn a_follower_that_was_cut_where_the_leader_has_deleted_part_of_a_batch_goes_on() {
    let leader = Leader::new();
    let node = start(&SimulatedDisk::default(), &leader, [FOLLOWER, LEADER]).await;
    for _ in 0..3 {
        partition(&node).append(batch(0, 5), 1, None, NOW_MS).expect("it leads");
    }
    leader.append(0, 10);
    leader.append(1, 10);
    leader.0.log.maybe_increment_log_start(Offset(13)).expect("in range");
    elect_leader(&node).await;
    follows(&node, &leader).await;
    assert_eq!(partition(&node).log().log_end_offset(), Offset(20));
}

#[tokio::test(start_paused = true)]
async fn a_leader_that_was_away_or_refused_is_asked_again() {
    let leader = Leader::new();
    leader.append(0, 5);
    leader.0.is_reachable.send_replace(false);
    let node = start(&SimulatedDisk::default(), &leader, [LEADER, FOLLOWER]).await;
    leader.0.is_reachable.send_replace(true);
    follows(&node, &leader).await;
    leader.0.is_reachable.send_replace(false);
    leader.append(0, 5);
    tokio::time::sleep(Duration::from_secs(3)).await;
    assert_eq!(partition(&node).log().log_end_offset(), Offset(5));
    leader.0.is_reachable.send_replace(true);
    follows(&node, &leader).await;
    *leader.0.error.lock() = Some(ErrorCode::KafkaStorageError);
    leader.append(0, 5);
    follows(&node, &leader).await;
}

#[tokio::test(start_paused = true)]
async fn a_leader_that_does_not_know_yet_that_it_leads_is_asked_again_at_once() {
    let leader = Leader::new();
    let node = start(&SimulatedDisk::default(), &leader, [LEADER, FOLLOWER]).await;
    follows(&node, &leader).await;
    *leader.0.error.lock() = Some(ErrorCode::NotLeaderOrFollower);
    leader.append(0, 5);
    let asked_at = Instant::now();
    follows(&node, &leader).await;
    // `replica.fetch.backoff.ms` is a second.
    assert!(asked_at.elapsed() < Duration::from_secs(1), "{:?}", asked_at.elapsed());
}

#[tokio::test(start_paused = true)]
async fn a_follower_on_a_full_disk_goes_on_when_there_is_room() {
    let leader = Leader::new();
    let disk = SimulatedDisk::default();
    let node = start(&disk, &leader, [LEADER, FOLLOWER]).await;
    disk.set_bytes_left(Some(0));
    leader.append(0, 5);
    // Time for several attempts.
    tokio::time::sleep(Duration::from_secs(3)).await;
    assert_eq!(partition(&node).log().log_end_offset(), Offset(0));
    disk.set_bytes_left(None);
    follows(&node, &leader).await;
}

#[tokio::test(start_paused = true)]
async fn a_replica_that_was_cut_on_a_full_disk_writes_that_down_before_it_appends_as_leader() {
    let leader = Leader::new();
    leader.append(0, 3);
    let disk = SimulatedDisk::default();
    let node = start(&disk, &leader, [FOLLOWER, LEADER]).await;
    let (log_dirs, copy) = (node.broker().partitions().log_dirs(), partition(&node));
    let synced = || {
        let checkpoint =
            Disk::Simulated(disk.clone()).read("/data/recovery-point-offset-checkpoint".as_ref());
        let checkpoint = String::from_utf8(checkpoint.expect("read")).expect("text");
        checkpoint.lines().find_map(|line| line.strip_prefix("t 0 ")).expect("its line").to_owned()
    };
    copy.append(batch(0, 12), 1, None, NOW_MS).expect("it leads");
    copy.log().flush().expect("synced");
    log_dirs.checkpoint_recovery_points().expect("written");
    disk.set_bytes_left(Some(0));
    elect_leader(&node).await;
    time_passes_until(async || copy.log().log_end_offset() < Offset(12)).await;
    assert_eq!(synced(), "12");

    change_partitions(&node, PartitionChangeRecord { leader: FOLLOWER.0, ..Default::default() }).await;
    copy.append(batch(2, 1), 1, None, NOW_MS).expect_err("the disk is full");
    disk.set_bytes_left(None);
    copy.append(batch(2, 1), 1, None, NOW_MS).expect("there is room");
    assert_eq!(synced(), "3");
}

#[tokio::test(start_paused = true)]
async fn a_throttled_replica_that_is_behind_fetches_as_much_as_its_quota_allows() {
    let leader = Leader::new();
    let disk = SimulatedDisk::default();
    // One batch at a time.
    let settings = &[("replica.fetch.max.bytes", "1")];
    let configs = &[("follower.replication.throttled.replicas", "0:1")];
    let node = start_with(&disk, &leader, Setup { settings, configs, ..Setup::default() }).await;
    // Five batches a second.
    set(&node, "follower.replication.throttled.rate", &(batch(0, 5).len() * 5).to_string()).await;
    let since = Instant::now();
    (0..30).for_each(|_| leader.append(0, 5));
    tokio::time::sleep(Duration::from_secs(3)).await;
    let copied = partition(&node).log().log_end_offset().0 / 5;
    assert!((12..=17).contains(&copied), "{copied} batches in 3 seconds");
    follows(&node, &leader).await;
    let took = since.elapsed();
    assert!((Duration::from_secs(5)..Duration::from_secs(8)).contains(&took), "{took:?}");

    (0..30).for_each(|_| leader.append(0, 5));
    set(&node, "follower.replication.throttled.rate", "9223372036854775807").await;
    follows(&node, &leader).await;
    assert!(since.elapsed() - took < Duration::from_secs(1), "nothing is held back any more");
}
