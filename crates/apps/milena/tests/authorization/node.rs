//! A whole node without sockets, on a simulated disk. Requests go directly to its handlers.

use std::collections::BTreeMap;
use std::sync::Arc;

use broker::Broker;
use bytes::{Bytes, BytesMut};
use config::NodeConfig;
use controller_channel::LocalController;
use controller_node::NewTopic;
use handlers::{AccessPolicy, Authorizer, ControllerHandlers, Handlers};
use io::disk::SimulatedDisk;
use io::{Blocking, Clock, Disk, Entropy};
use net::{Answer, Chunk, ConnectionContext, Request, Response, Service};
use node::assembly::Silent;
use node::{BoundListener, Descriptors, Environment, Node};
use protocol::api::{self, Api};
use protocol::frame::RequestHeader;
use protocol::messages::add_partitions_to_txn_request::{AddPartitionsToTxnRequest, AddPartitionsToTxnTopic};
use protocol::messages::find_coordinator_request::FindCoordinatorRequest;
use protocol::messages::init_producer_id_request::InitProducerIdRequest;
use protocol::messages::init_producer_id_response::InitProducerIdResponse;
use protocol::messages::list_groups_request::ListGroupsRequest;
use protocol::messages::list_groups_response::ListGroupsResponse;
use protocol::{Message, Writer};
use security::Principal;
use tokio::time::Instant;
use types::Uuid;

use crate::authorization::{row, token_rows};

/// A node with the topics `t` and `u`.
pub struct TestNode {
    node: Node,
    topics: BTreeMap<&'static str, Uuid>,
    authorizer: Authorizer,
}

impl TestNode {
    pub async fn start() -> Self {
        let mut properties = NodeConfig::embedded_defaults();
        properties.set("log.dirs", "/data");
        properties.set("offsets.topic.num.partitions", "2");
        properties.set("transaction.state.log.num.partitions", "2");
        properties.set("delegation.token.secret.key", "k");
        let (config, _) =
            NodeConfig::from_properties(properties, "localhost").expect("the defaults are valid");
        let environment = Environment {
            disk: Disk::Simulated(SimulatedDisk::default()),
            clock: Clock::simulated(1_795_253_500_000),
            entropy: Entropy::from_seed(1),
            blocking: Blocking::Inline,
            descriptors: Descriptors::UNLIMITED,
            connector: net::client::Connector::Tcp,
            remote_store: None,
        };
        let listener =
            BoundListener { name: "PLAINTEXT".to_owned(), host: "localhost".to_owned(), port: 9092 };
        let mut node = Node::start(config, environment, &[listener]).await.expect("the disk is empty");
        node.open(Silent).await.expect("there is no log to open");
        let mut started = Self { node, topics: BTreeMap::new(), authorizer: Authorizer::AllowAll };
        for name in ["t", "u"] {
            started.create(name).await;
        }
        started
    }

    /// From here on, the policy applies.
    pub fn obey(&mut self, policy: Arc<dyn AccessPolicy>) {
        self.authorizer = Authorizer::Policy(policy);
        let (own, clients) =
            (self.controller(Authorizer::AllowAll), self.controller(self.authorizer.clone()));
        self.broker().controller().connect_local(LocalController::new(own, clients, "CONTROLLER"));
    }

    /// The handlers of a controller's listeners, with this policy.
    fn controller(&self, authorizer: Authorizer) -> ControllerHandlers {
        ControllerHandlers {
            controller: self.node.controller().expect("its controller is here").clone(),
            authorizer,
            sasl: Default::default(),
            loggers: None,
        }
    }

    /// The broker.
    pub fn broker(&self) -> &Arc<Broker> {
        self.node.broker()
    }

    /// The id of one of the topics.
    pub fn topic_id(&self, name: &str) -> Uuid {
        self.topics[name]
    }

    /// The topic in an answer: its name, or its id if there is no name.
    pub fn called(&self, name: Option<&str>, id: Uuid) -> String {
        match name {
            Some(name) if !name.is_empty() => name.to_owned(),
            _ => match self.topics.iter().find(|(_, known)| **known == id) {
                Some((name, _)) => format!("id of {name}"),
                None => "unknown".to_owned(),
            },
        }
    }

    /// The answer with its response header; `None` if the connection was closed.
    pub async fn ask(&self, api_key: i16, api_version: i16, body: Bytes) -> Option<Bytes> {
        let client_id = Some("authorization".to_owned());
        let header = RequestHeader { api_key, api_version, correlation_id: 7, client_id };
        let connection = Arc::new(ConnectionContext::new(1, "PLAINTEXT".into(), None, None));
        if token_rows::APIS.contains(&api_key) {
            connection.set_identity(Principal::user("ann").into());
        }
        let request = Request { header, body, connection, received_at: Instant::now() };
        let answer = match Api::by_key(api_key).is_some_and(|api| api.on_brokers || !api.on_controllers) {
            true => {
                let authorizer = self.authorizer.clone();
                let handlers = Handlers { authorizer, ..self.node.handlers().clone() };
                handlers.call(request).await
            }
            false => self.controller(self.authorizer.clone()).call(request).await,
        };
        match answer {
            Answer::Now(response) => Some(joined(response)),
            Answer::Later(waiting) => Some(joined(waiting.await)),
            Answer::Silent => Some(Bytes::new()),
            Answer::Close(_) => None,
        }
    }

    /// Creates a delegation token with which the client has nothing to do: that of bob.
    pub async fn create_token(&self) {
        let connection = Arc::new(ConnectionContext::new(2, "PLAINTEXT".into(), None, None));
        connection.set_identity(Principal::user("bob").into());
        let header = RequestHeader {
            api_key: api::CREATE_DELEGATION_TOKEN,
            api_version: 3,
            correlation_id: 7,
            client_id: None,
        };
        let body = encoded(&token_rows::for_bob(), 3);
        let request = Request { header, body, connection, received_at: Instant::now() };
        assert!(matches!(self.node.handlers().call(request).await, Answer::Now(_)));
    }

    /// Lets the node create `__consumer_offsets`, and waits until its coordinators answer.
    pub async fn find_coordinator(&self) {
        let request = FindCoordinatorRequest { key: "any".to_owned(), ..Default::default() };
        self.ask(api::FIND_COORDINATOR, 3, encoded(&request, 3)).await.expect("answered");
        loop {
            let answer = self.ask(api::LIST_GROUPS, 4, encoded(&ListGroupsRequest::default(), 4)).await;
            let listed: ListGroupsResponse = row::decode(api::LIST_GROUPS, 4, answer.expect("answered"));
            if listed.error_code == 0 {
                return;
            }
            tokio::task::yield_now().await;
        }
    }

    /// Producer 0 starts a transaction with the transactional id `x`, which contains partition 0 of `t`.
    pub async fn begin_transaction(&self) {
        let find = FindCoordinatorRequest { key: "x".to_owned(), key_type: 1, ..Default::default() };
        self.ask(api::FIND_COORDINATOR, 3, encoded(&find, 3)).await.expect("answered");
        let init = InitProducerIdRequest {
            transactional_id: Some("x".to_owned()),
            transaction_timeout_ms: 60_000,
            producer_id: -1,
            producer_epoch: -1,
            ..Default::default()
        };
        loop {
            let answer = self.ask(api::INIT_PRODUCER_ID, 4, encoded(&init, 4)).await;
            let given: InitProducerIdResponse =
                row::decode(api::INIT_PRODUCER_ID, 4, answer.expect("answered"));
            if given.error_code == 0 {
                assert_eq!((given.producer_id, given.producer_epoch), (0, 0));
                break;
            }
            tokio::task::yield_now().await;
        }
        let topic =
            AddPartitionsToTxnTopic { name: "t".to_owned(), partitions: vec![0], ..Default::default() };
        let add = AddPartitionsToTxnRequest {
            v3_and_below_transactional_id: "x".to_owned(),
            v3_and_below_producer_id: 0,
            v3_and_below_producer_epoch: 0,
            v3_and_below_topics: vec![topic],
            ..Default::default()
        };
        self.ask(api::ADD_PARTITIONS_TO_TXN, 3, encoded(&add, 3)).await.expect("answered");
    }

    async fn create(&mut self, name: &'static str) {
        let topic =
            NewTopic { name: name.to_owned(), partitions: 1, replication_factor: 1, ..Default::default() };
        let controller = self.node.controller().expect("its controller is here");
        let outcomes = controller.create_topics(vec![topic], false).await.expect("decided");
        let created = outcomes[0].result.as_ref().expect("there is no such topic yet");
        self.topics.insert(name, created.id);
        self.broker().metadata().applied(controller.image().provenance.offset).await;
    }
}

fn encoded(request: &impl Message, version: i16) -> Bytes {
    let mut writer = Writer::new();
    request.encode(&mut writer, version).expect("the request fits its version");
    writer.into_bytes()
}

fn joined(response: Response) -> Bytes {
    let mut bytes = BytesMut::new();
    for chunk in response.chunks {
        match chunk {
            Chunk::Bytes(chunk) => bytes.extend_from_slice(&chunk),
            Chunk::File(region) => assert_eq!(region.length, 0, "no request here reads records"),
        }
    }
    bytes.freeze()
}
