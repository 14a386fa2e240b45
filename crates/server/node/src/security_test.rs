//! Nodes that reach each other with TLS and passwords, and clients that have to say who they are.

use std::time::Duration;

use config::{NodeConfig, Properties};
use controller_node::NewTopic;
use io::disk::SimulatedDisk;
use io::{Blocking, Clock, Disk, Entropy};
use net::client::{
    ApiConnection, ApiConnectionSettings, CallError, ConnectionSettings, Connector, SaslLogin,
};
use net::tls::{ClientTls, TlsSettings};
use protocol::messages::describe_acls_request::DescribeAclsRequest;
use protocol::messages::produce_request::{PartitionProduceData, ProduceRequest, TopicProduceData};
use rcgen::{CertificateParams, KeyPair};
use record::{BatchBuilder, BatchOptions};
use security::Secret;
use tokio::time::timeout;
use types::{ErrorCode, NodeId, PartitionIndex, Uuid};

use crate::assembly::Silent;
use crate::{Descriptors, Environment, ServedNode};

pub(crate) const TIMEOUT: Duration = Duration::from_secs(60);
/// The setting with which the listener INSIDE accepts OAuth tokens without a signature.
pub(crate) const UNSIGNED_TOKENS: (&str, &str) = (
    "listener.name.inside.oauthbearer.sasl.server.callback.handler.class",
    "org.apache.kafka.common.security.oauthbearer.internals.unsecured.OAuthBearerUnsecuredValidatorCallbackHandler",
);
const USERS: &str = "org.apache.kafka.common.security.plain.PlainLoginModule required \
                     username=\"node\" password=\"lion\" user_node=\"lion\" user_ann=\"tiger\";";

/// A private key, and the certificate that everybody trusts.
pub(crate) struct Certificate {
    pub(crate) key: String,
    pub(crate) pem: String,
}

impl Certificate {
    pub(crate) fn new() -> Self {
        let key = KeyPair::generate().expect("a key can be made");
        let hosts = ["localhost".to_owned(), "127.0.0.1".to_owned()];
        let params = CertificateParams::new(hosts).expect("these are names");
        let pem = params.self_signed(&key).expect("it can be signed").pem();
        Self { key: key.serialize_pem(), pem }
    }

    pub(crate) fn client(&self) -> Connector {
        let settings = TlsSettings::read(|key| match key {
            "ssl.truststore.type" => Some("PEM".to_owned()),
            "ssl.truststore.certificates" => Some(self.pem.clone()),
            _ => None,
        });
        let tls = ClientTls::new(settings.expect("the settings are valid"), Clock::System);
        Connector::Tcp.with_tls(tls.expect("the certificate can be read"))
    }
}

/// The settings of a node whose listeners, INSIDE and CONTROLLER, have TLS and ask for a login.
pub(crate) fn properties(id: &str, certificate: &Certificate, more: &[(&str, &str)]) -> Properties {
    let mut properties = NodeConfig::embedded_defaults();
    properties.remove("advertised.listeners");
    for (key, value) in [
        ("node.id", id),
        ("log.dirs", "/data"),
        ("listener.security.protocol.map", "INSIDE:SASL_SSL,CONTROLLER:SASL_SSL"),
        ("inter.broker.listener.name", "INSIDE"),
        ("ssl.keystore.type", "PEM"),
        ("ssl.keystore.key", &certificate.key),
        ("ssl.keystore.certificate.chain", &certificate.pem),
        ("ssl.truststore.type", "PEM"),
        ("ssl.truststore.certificates", &certificate.pem),
        ("sasl.enabled.mechanisms", "PLAIN,SCRAM-SHA-256"),
        ("sasl.mechanism.inter.broker.protocol", "PLAIN"),
        ("sasl.mechanism.controller.protocol", "PLAIN"),
        ("listener.name.inside.plain.sasl.jaas.config", USERS),
        ("listener.name.controller.plain.sasl.jaas.config", USERS),
        ("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer"),
        ("super.users", "User:node"),
    ]
    .iter()
    .chain(more)
    {
        properties.set(*key, *value);
    }
    properties
}

pub(crate) async fn start(
    id: &str,
    certificate: &Certificate,
    more: &[(&str, &str)],
    cluster_id: Option<String>,
) -> ServedNode {
    start_on(SimulatedDisk::default(), id, certificate, more, cluster_id).await
}

/// As [`start`], on a disk that may have the data of an earlier start.
pub(crate) async fn start_on(
    disk: SimulatedDisk,
    id: &str,
    certificate: &Certificate,
    more: &[(&str, &str)],
    cluster_id: Option<String>,
) -> ServedNode {
    let properties = properties(id, certificate, more);
    let (mut config, _) =
        NodeConfig::from_properties(properties, "localhost").expect("the settings are valid");
    config.cluster_id = cluster_id;
    let environment = Environment {
        disk: Disk::Simulated(disk),
        clock: Clock::System,
        entropy: Entropy::from_seed(id.parse().expect("a number")),
        blocking: Blocking::Threads,
        descriptors: Descriptors::UNLIMITED,
        connector: Connector::Tcp,
        remote_store: None,
    };
    let started = ServedNode::start_with(config, environment, Box::new(Silent), |handlers| handlers);
    timeout(TIMEOUT, started).await.expect("in time").expect("it starts")
}

pub(crate) async fn open(
    address: &str,
    certificate: &Certificate,
    user: &str,
    password: &str,
) -> Result<ApiConnection, CallError> {
    let login = SaslLogin::Plain { user: user.to_owned(), password: Secret::from(password) };
    let settings = ApiConnectionSettings {
        client_id: "test".to_owned(),
        connection: ConnectionSettings::default(),
        connector: certificate.client(),
        login: Some(login),
    };
    ApiConnection::open(address, &settings).await
}

fn produce(topic_id: Uuid) -> ProduceRequest {
    let mut batch = BatchBuilder::new(BatchOptions::default()).expect("no options are wrong");
    batch.append(Clock::System.now_ms(), None, Some(b"x"), &[]).expect("it fits");
    let records = batch.build().expect("it can be built");
    let partition = PartitionProduceData { index: 0, records, ..Default::default() };
    let topic = TopicProduceData { topic_id, partition_data: vec![partition], ..Default::default() };
    ProduceRequest { acks: -1, timeout_ms: 60_000, topic_data: vec![topic], ..Default::default() }
}

/// Two brokers. The second has only a listener for clients.
pub(crate) async fn start_two(certificate: &Certificate, more: &[(&str, &str)]) -> [ServedNode; 2] {
    start_unequal(certificate, more, &[]).await
}

/// As [`start_two`], with settings that only the second has.
pub(crate) async fn start_unequal(
    certificate: &Certificate,
    more: &[(&str, &str)],
    of_second: &[(&str, &str)],
) -> [ServedNode; 2] {
    let listeners = [("listeners", "INSIDE://127.0.0.1:0,CONTROLLER://127.0.0.1:0")];
    let first = start("1", certificate, &[&listeners, more].concat(), None).await;
    let controllers = first.node().expect("it has a broker").broker().controller().quorum();
    let controllers = controllers.leader_endpoint().expect("it leads").to_string();
    let second = [
        ("process.roles", "broker"),
        ("listeners", "INSIDE://127.0.0.1:0"),
        ("controller.quorum.bootstrap.servers", controllers.as_str()),
    ];
    let second =
        start("2", certificate, &[&second, more, of_second].concat(), Some(first.cluster_id().to_owned()))
            .await;
    [first, second]
}

/// Writes a record to a topic with a replica on each of two brokers, which have to copy it before it is acknowledged.
pub(crate) async fn write_to_both(first: &ServedNode, client: &ApiConnection) {
    let controller = first.node().and_then(crate::Node::controller).expect("its controller is here");
    let topic = NewTopic {
        name: "t".to_owned(),
        assignments: vec![(PartitionIndex(0), vec![NodeId(1), NodeId(2)])],
        partitions: -1,
        replication_factor: -1,
        ..Default::default()
    };
    let created = controller.create_topics(vec![topic], false).await.expect("decided").remove(0);
    let topic_id = created.result.expect("there is no such topic yet").id;
    let produced = timeout(TIMEOUT, async {
        loop {
            let produced = client.call(&produce(topic_id)).await.expect("answered");
            let error = produced.responses[0].partition_responses[0].error_code;
            // The broker follows the metadata.
            if error != ErrorCode::UnknownTopicId.code() {
                return error;
            }
        }
    });
    assert_eq!(produced.await.expect("in time"), ErrorCode::None.code());
}

#[tokio::test(flavor = "multi_thread")]
async fn brokers_replicate_over_tls_with_passwords() {
    let certificate = Certificate::new();
    let [first, second] = start_two(&certificate, &[]).await;
    let node = open(&first.bootstrap(), &certificate, "node", "lion").await.expect("the password is right");
    write_to_both(&first, &node).await;

    let everything = DescribeAclsRequest {
        resource_type_filter: 1,
        pattern_type_filter: 1,
        operation: 1,
        permission_type: 1,
        ..Default::default()
    };
    for (user, password, expected) in
        [("node", "lion", ErrorCode::None), ("ann", "tiger", ErrorCode::ClusterAuthorizationFailed)]
    {
        let client = open(&second.bootstrap(), &certificate, user, password).await.expect("it is known");
        let answer = client.call(&everything).await.expect("answered");
        assert_eq!(answer.error_code, expected.code(), "{user}");
    }
    let refused = open(&second.bootstrap(), &certificate, "ann", "lion").await.map(drop);
    assert!(matches!(refused, Err(CallError::NotAuthenticated { .. })), "{refused:?}");
    let stranger = open(&second.bootstrap(), &Certificate::new(), "node", "lion").await.map(drop);
    assert!(matches!(stranger, Err(CallError::TlsFailed { .. })), "{stranger:?}");

    second.stop(Duration::ZERO).await.expect("it stops cleanly");
    first.stop(Duration::ZERO).await.expect("it stops cleanly");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_controller_without_a_listener_in_the_settings_is_protected_like_one_with() {
    let certificate = Certificate::new();
    let node = start("1", &certificate, &[("listeners", "INSIDE://127.0.0.1:0")], None).await;
    let quorum = node.node().expect("it has a broker").broker().controller().quorum();
    let controller = quorum.leader_endpoint().expect("it leads").to_string();
    open(&controller, &certificate, "node", "lion").await.expect("it speaks TLS, and knows the user");
    let refused = open(&controller, &certificate, "node", "tiger").await.map(drop);
    assert!(matches!(refused, Err(CallError::NotAuthenticated { .. })), "{refused:?}");
    node.stop(Duration::ZERO).await.expect("it stops cleanly");
}
