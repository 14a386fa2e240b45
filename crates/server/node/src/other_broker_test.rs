//! Two nodes in one process, each with its own controller that knows the other as a broker: requests of a broker to
//! others.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use broker::coordinators::{ShardCall, ShardReply, Unavailable};
use broker::partition::Partition;
use broker::produce::ProduceEntry;
use broker::transaction_verification::{Joining, ToVerify, VerificationError};
use broker::{OFFSETS_TOPIC, TRANSACTIONS_TOPIC};
use bytes::Bytes;
use controller_node::{Heartbeat, NewBroker, NewTopic};
use group_coordinator::GroupReply;
use handlers::Handlers;
use io::disk::SimulatedDisk;
use metadata::{Endpoint, SecurityProtocol};
use net::client::Connector;
use net::server::{Server, ServerSettings};
use protocol::api;
use protocol::messages::describe_groups_request::DescribeGroupsRequest;
use protocol::messages::describe_groups_response::DescribeGroupsResponse;
use protocol::messages::find_coordinator_request::FindCoordinatorRequest;
use protocol::messages::find_coordinator_response::FindCoordinatorResponse;
use protocol::messages::heartbeat_request::HeartbeatRequest;
use protocol::messages::heartbeat_response::HeartbeatResponse;
use protocol::messages::list_groups_request::ListGroupsRequest;
use protocol::messages::list_groups_response::ListGroupsResponse;
use protocol::messages::offset_fetch_request::{OffsetFetchRequest, OffsetFetchRequestGroup};
use protocol::messages::offset_fetch_response::OffsetFetchResponse;
use record::{BatchBuilder, BatchOptions};
use tokio::io::duplex;
use tokio::time::Instant;
use transaction_coordinator::{
    Decision, EndTransaction, InitProducerId, Producer, TransactionError, TransactionReply,
    TransactionRequest, TransactionShard, TransactionState,
};
use types::{
    ErrorCode, Mutex, NodeId, Offset, PartitionIndex, ProducerEpoch, ProducerId, Sequence,
    TransactionVersion, Uuid,
};

use crate::assembly::Silent;
use crate::groups_test::{GROUP, commit_of, delete, glance};
use crate::node_test::{NOW_MS, environment, start_in};
use crate::why_test::call;
use crate::{Environment, Node};

const ID: &str = "transfers";
/// The transaction coordinator.
const FIRST: NodeId = NodeId(1);
/// The leader of the topic `t`.
const SECOND: NodeId = NodeId(2);

/// The services by address: a node's handlers, or `None` for an address that accepts connections but never answers.
#[derive(Clone, Default)]
struct Network(Arc<Mutex<BTreeMap<String, Option<Handlers>>>>);

impl Network {
    fn connector(&self) -> Connector {
        let network = self.clone();
        Connector::Simulated(Arc::new(move |address| {
            let found = network.0.lock().get(address).cloned();
            Box::pin(async move {
                let refused = || std::io::Error::from(std::io::ErrorKind::ConnectionRefused);
                let handlers = found.ok_or_else(refused)?;
                let (near, far) = duplex(1 << 16);
                tokio::spawn(async move {
                    let Some(handlers) = handlers else {
                        let _open = far;
                        return std::future::pending().await;
                    };
                    let server = Server::new(ServerSettings::default());
                    drop(server.serve_stream(far, "PLAINTEXT", None, Arc::new(handlers)).await);
                });
                Ok(Box::new(near) as _)
            })
        }))
    }

    fn connect(&self, node: &Node, id: NodeId) {
        self.put(id, Some(node.handlers().clone()));
    }

    fn hang(&self, id: NodeId) {
        self.put(id, None);
    }

    fn put(&self, id: NodeId, handlers: Option<Handlers>) {
        self.0.lock().insert(format!("{}:9092", host(id)), handlers);
    }

    fn cut(&self, id: NodeId) {
        self.0.lock().remove(&format!("{}:9092", host(id)));
    }
}

fn host(id: NodeId) -> String {
    format!("node-{id}")
}

/// A node that knows the other as a broker, and these topics, each of one partition with these replicas.
async fn start(id: NodeId, other: NodeId, network: &Network, topics: &[(&str, &[NodeId])]) -> Node {
    let disk = SimulatedDisk::default();
    let environment = Environment { connector: network.connector(), ..environment(&disk) };
    let mut node = start_in(environment, &[("node.id", &id.to_string())]).await.0;
    node.open(Silent).await.expect("opened");
    register(&node, other).await;
    let controller = node.controller().expect("its controller is here");
    let topic = |(name, replicas): &(&str, &[NodeId])| NewTopic {
        name: (*name).to_owned(),
        partitions: -1,
        replication_factor: -1,
        assignments: vec![(PartitionIndex(0), replicas.to_vec())],
        ..Default::default()
    };
    let made = controller.create_topics(topics.iter().map(topic).collect(), false).await.expect("decided");
    assert!(made.iter().all(|topic| topic.result.is_ok()), "{made:?}");
    node.broker().metadata().applied(controller.image().provenance.offset).await;
    node
}

/// Registers another broker with the node's controller.
pub(super) async fn register(node: &Node, id: NodeId) {
    let controller = node.controller().expect("its controller is here");
    let endpoint = Endpoint { host: host(id), port: 9092, security_protocol: SecurityProtocol::Plaintext };
    let new = NewBroker {
        cluster_id: node.broker().metadata().cluster_id().to_owned(),
        id,
        incarnation_id: Uuid::from_bytes([9; 16]),
        listeners: [("PLAINTEXT".to_owned(), endpoint)].into(),
        features: metadata::supported_features(),
        rack: None,
        directories: vec![Uuid::from_bytes([8; 16])],
        previous_epoch: None,
        is_migrating_zk_broker: false,
    };
    let epoch = controller.register_broker(new).await.expect("registered");
    let heartbeat = Heartbeat {
        id,
        epoch,
        metadata_offset: controller.image().provenance.offset,
        want_fence: false,
        want_shut_down: false,
        offline_directories: Vec::new(),
        cordoned_directories: None,
    };
    let reply = controller.broker_heartbeat(heartbeat).await.expect("heard");
    assert!(!reply.is_fenced, "{reply:?}");
}

/// The coordinator of transactions, and the leader of `t`.
async fn two_nodes(network: &Network) -> (Node, Node) {
    let topics = [(TRANSACTIONS_TOPIC, &[FIRST][..]), ("t", &[SECOND])];
    let first = start(FIRST, SECOND, network, &topics).await;
    let second = start(SECOND, FIRST, network, &topics).await;
    network.connect(&first, FIRST);
    network.connect(&second, SECOND);
    (first, second)
}

fn led(node: &Node) -> Arc<Partition> {
    let mut all = node.broker().partitions().all();
    all.retain(|partition| &*partition.name().topic == "t");
    all.pop().expect("it leads the topic")
}

async fn ask(node: &Node, request: impl Fn(Option<ProducerId>) -> TransactionRequest) -> TransactionReply {
    loop {
        let reply: ShardReply<TransactionShard> =
            node.broker().transactions().call_with_producer_id(ID, &request).await;
        match reply {
            Err(Unavailable::Loading) => tokio::task::yield_now().await,
            reply => return reply.expect("the coordinator answers"),
        }
    }
}

async fn init(node: &Node) -> Producer {
    let request = |fresh_producer_id| {
        TransactionRequest::InitProducerId(InitProducerId {
            transactional_id: ID.to_owned(),
            timeout_ms: 60_000,
            is_two_phase_commit: false,
            keeps_prepared: false,
            expected: None,
            fresh_producer_id,
            server_version: TransactionVersion::V2,
        })
    };
    let TransactionReply::InitProducerId(Ok(producer)) = ask(node, request).await else { panic!("given") };
    producer
}

async fn commit(node: &Node, producer: Producer) {
    let request = |fresh_producer_id| {
        TransactionRequest::End(EndTransaction {
            transactional_id: ID.to_owned(),
            producer,
            decision: Decision::Commit,
            client_version: TransactionVersion::V2,
            fresh_producer_id,
            server_version: TransactionVersion::V2,
        })
    };
    let ended = ask(node, request).await;
    assert!(matches!(ended, TransactionReply::End(Ok(_))), "{ended:?}");
}

async fn state(node: &Node) -> TransactionState {
    let request = |_| TransactionRequest::Describe { transactional_id: ID.to_owned() };
    let TransactionReply::Describe(Ok(told)) = ask(node, request).await else { panic!("described") };
    told.state
}

fn records(producer: Producer) -> Bytes {
    let options = BatchOptions {
        producer_id: producer.id,
        producer_epoch: producer.epoch,
        base_sequence: Sequence(0),
        transactional: true,
        ..BatchOptions::default()
    };
    let mut builder = BatchBuilder::new(options).expect("no options are wrong");
    builder.append(NOW_MS, None, Some(b"value"), &[]).expect("fits");
    builder.build().expect("built").expect("not empty")
}

/// Produce of one record in a transaction, at the leader of `t`.
async fn produce(node: &Node, producer: Producer, joining: Joining) -> Result<(), VerificationError> {
    let partition = led(node);
    let asked = [ToVerify { partition: partition.clone(), sequence: 0 }];
    let mut verified = node.broker().transaction_verifier().verify(ID, producer, &asked, joining).await;
    let guard = verified.pop().expect("one")?;
    let entry = ProduceEntry::new(partition, records(producer), guard);
    drop(node.broker().produce().append(vec![entry], -1).finished().await);
    Ok(())
}

async fn until(mut is_so: impl AsyncFnMut() -> bool) {
    while !is_so().await {
        tokio::task::yield_now().await;
    }
}

/// The response to a client that searches the coordinator of the transactional id.
async fn find_coordinator(node: &Node) -> (i16, i32, String) {
    let asked = FindCoordinatorRequest { key: ID.to_owned(), key_type: 1, ..Default::default() };
    let found: FindCoordinatorResponse = call(node, api::FIND_COORDINATOR, 2, &asked).await;
    (found.error_code, found.node_id, found.host)
}

#[tokio::test]
async fn every_broker_names_the_coordinator_wherever_it_is() {
    let network = Network::default();
    let (first, second) = two_nodes(&network).await;
    for (node, address) in [(&first, "localhost".to_owned()), (&second, host(FIRST))] {
        assert_eq!(find_coordinator(node).await, (0, FIRST.0, address));
    }
    second.controller().expect("its controller is here").unregister_broker(FIRST).await.expect("forgotten");
    second
        .broker()
        .metadata()
        .applied(second.controller().expect("its controller is here").image().provenance.offset)
        .await;
    let none = (ErrorCode::CoordinatorNotAvailable.code(), -1, String::new());
    assert_eq!(find_coordinator(&second).await, none);
}

#[tokio::test]
async fn a_transaction_is_verified_and_ended_by_the_coordinator_of_another_broker() {
    let network = Network::default();
    let (first, second) = two_nodes(&network).await;
    let producer = init(&first).await;
    let unknown = produce(&second, producer, Joining::Never).await;
    assert_eq!(unknown, Err(VerificationError::NotInTransaction));
    assert_eq!(led(&second).log().log_end_offset(), Offset(0));
    produce(&second, producer, Joining::ByWriting).await.expect("it joins by being written to");
    assert_eq!(led(&second).log().log_end_offset(), Offset(1));
    commit(&first, producer).await;
    until(async || state(&first).await == TransactionState::CompleteCommit).await;
    assert_eq!(led(&second).log().last_stable_offset(), Offset(2), "the marker is there");
    let fenced = produce(&second, Producer { epoch: ProducerEpoch(0), ..producer }, Joining::ByWriting).await;
    assert_eq!(fenced, Err(VerificationError::Refused(TransactionError::ProducerFenced)));
}

#[tokio::test(start_paused = true)]
async fn a_marker_waits_for_its_leader_to_be_reached() {
    let network = Network::default();
    let (first, second) = two_nodes(&network).await;
    let producer = init(&first).await;
    produce(&second, producer, Joining::ByWriting).await.expect("it joins by being written to");
    network.cut(SECOND);
    commit(&first, producer).await;
    for _ in 0..1_000 {
        tokio::task::yield_now().await;
    }
    assert_eq!(state(&first).await, TransactionState::PrepareCommit);
    network.connect(&second, SECOND);
    until(async || {
        tokio::time::sleep(Duration::from_millis(10)).await;
        state(&first).await == TransactionState::CompleteCommit
    })
    .await;
    assert_eq!(led(&second).log().last_stable_offset(), Offset(2));
}

#[tokio::test]
async fn a_commit_is_answered_when_all_in_sync_have_it_and_readers_do_not_wait() {
    let network = Network::default();
    let node = start(FIRST, SECOND, &network, &[(OFFSETS_TOPIC, &[FIRST, SECOND])]).await;
    until(async || !matches!(glance(&node), Err(Unavailable::Loading))).await;
    let commit = node.broker().groups().call(GROUP, commit_of("t", 7));
    assert!(matches!(commit, ShardCall::Pending(_)), "the other replica does not have it");
    assert_eq!(glance(&node), Ok(None));
    let controller = node.controller().expect("its controller is here");
    controller.unregister_broker(SECOND).await.expect("it leaves those in sync");
    node.broker().metadata().applied(controller.image().provenance.offset).await;
    assert!(matches!(commit.reply().await, Ok(GroupReply::CommitOffsets(Ok(_)))));
    assert_eq!(glance(&node), Ok(Some(Offset(7))));
}

#[tokio::test(start_paused = true)]
async fn a_leader_that_hangs_holds_nobody_up_who_has_another_or_none() {
    let network = Network::default();
    let (first, second) = two_nodes(&network).await;
    let producer = init(&first).await;
    produce(&second, producer, Joining::ByWriting).await.expect("it joins by being written to");
    network.hang(SECOND);
    commit(&first, producer).await;
    assert_eq!(state(&first).await, TransactionState::PrepareCommit);
    let began = Instant::now();
    delete(&first, "t").await;
    until(async || {
        tokio::time::sleep(Duration::from_millis(10)).await;
        state(&first).await == TransactionState::CompleteCommit
    })
    .await;
    assert!(began.elapsed() < Duration::from_secs(5), "less than an answer may take");
}

#[tokio::test]
async fn a_broker_answers_for_groups_of_its_own_alone() {
    let network = Network::default();
    let node = start(SECOND, FIRST, &network, &[(OFFSETS_TOPIC, &[FIRST])]).await;
    let listed: ListGroupsResponse = call(&node, api::LIST_GROUPS, 5, &ListGroupsRequest::default()).await;
    assert_eq!((listed.error_code, listed.groups), (0, Vec::new()));
    let group_id = GROUP.to_owned();
    let describe = DescribeGroupsRequest { groups: vec![group_id.clone()], ..Default::default() };
    let described: DescribeGroupsResponse = call(&node, api::DESCRIBE_GROUPS, 5, &describe).await;
    let group = OffsetFetchRequestGroup { group_id: group_id.clone(), topics: None, ..Default::default() };
    let fetch = OffsetFetchRequest { groups: vec![group], ..Default::default() };
    let fetched: OffsetFetchResponse = call(&node, api::OFFSET_FETCH, 8, &fetch).await;
    let heartbeat =
        HeartbeatRequest { group_id, generation_id: 1, member_id: "m".to_owned(), ..Default::default() };
    let heard: HeartbeatResponse = call(&node, api::HEARTBEAT, 4, &heartbeat).await;
    let told = [described.groups[0].error_code, fetched.groups[0].error_code, heard.error_code];
    assert_eq!(told, [ErrorCode::NotCoordinator.code(); 3]);
}
