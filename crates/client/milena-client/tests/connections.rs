//! Which broker is asked, and how often one that does not answer.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use crate::broker::{Act, Broker};
use milena_client::admin::{Admin, GroupsFilter};
use milena_client::producer::{Producer, ProducerConfig, ProducerRecord};
use milena_client::{AutoCreate, ClientConfig, ClientError, MetadataRecovery, NetworkClient};
use tokio::net::{TcpListener, TcpSocket};
use tokio::task::JoinSet;
use tokio::time::timeout;
use types::{ErrorCode, NodeId};

const RECORD: ProducerRecord<'static> = ProducerRecord {
    topic: "t",
    partition: None,
    timestamp: None,
    key: None,
    value: Some(b"a"),
    headers: &[],
};

fn producer(client: &NetworkClient) -> Producer {
    let (clock, entropy) = (io::Clock::simulated(0), io::Entropy::from_seed(1));
    Producer::new(client.clone(), ProducerConfig::default(), clock, entropy)
}

/// The address of a broker that takes connections and answers nothing, and how many it took.
async fn silent() -> (String, Arc<AtomicUsize>) {
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("a free port");
    let address = listener.local_addr().expect("bound").to_string();
    let taken = Arc::new(AtomicUsize::new(0));
    let count = Arc::clone(&taken);
    tokio::spawn(async move {
        let mut open = Vec::new();
        while let Ok((stream, _)) = listener.accept().await {
            count.fetch_add(1, Ordering::SeqCst);
            open.push(stream);
        }
    });
    (address, taken)
}

#[tokio::test]
async fn whoever_waits_for_a_connection_that_fails_does_not_try_it_again() {
    let (address, taken) = silent().await;
    let mut config = ClientConfig::new(vec![address], "test");
    config.request_timeout = Duration::from_millis(300);
    let client = NetworkClient::new(config);
    let mut callers = JoinSet::new();
    for _ in 0..10 {
        let client = client.clone();
        callers.spawn(async move { client.refresh(&[], AutoCreate::Forbidden).await });
    }
    for refused in callers.join_all().await {
        assert!(matches!(refused, Err(ClientError::Timeout { .. })), "{refused:?}");
    }
    assert_eq!(taken.load(Ordering::SeqCst), 1, "one after the other they would wait ten times as long");
    client.refresh(&[], AutoCreate::Forbidden).await.expect_err("still silent");
    assert_eq!(taken.load(Ordering::SeqCst), 2, "who comes later tries it");
}

#[tokio::test]
async fn a_broker_that_answers_is_asked_before_one_that_may_not() {
    let (address, _) = silent().await;
    let broker = Broker::start().await;
    broker.state().another_node = Some(address);
    let client = NetworkClient::new(ClientConfig::new(vec![broker.address.clone()], "test"));
    for _ in 0..3 {
        let refreshed = timeout(Duration::from_secs(10), client.refresh(&[], AutoCreate::Forbidden)).await;
        refreshed.expect("request.timeout.ms is not waited for").expect("answered");
    }
    assert_eq!(client.metadata().nodes.len(), 2);
}

#[tokio::test]
async fn a_broker_that_is_left_out_is_not_waited_for() {
    let (address, taken) = silent().await;
    let broker = Broker::start().await;
    broker.state().another_node = Some(address);
    let config = ClientConfig::new(vec![broker.address.clone()], "test");
    let admin = Admin::new(NetworkClient::new(config)).excluding_brokers([NodeId(0)]);
    let listed = admin.list_groups_by_broker(&GroupsFilter::default()).await.expect("one answers");
    assert_eq!(listed, BTreeMap::from([(NodeId(1), Ok(Vec::new()))]));
    assert_eq!(taken.load(Ordering::SeqCst), 0);
}

#[tokio::test]
async fn a_dead_broker_that_late_metadata_names_again_fails_no_list() {
    let refusing = TcpSocket::new_v4().expect("a socket");
    refusing.bind(([127, 0, 0, 1], 0).into()).expect("a free port");
    let broker = Broker::start().await;
    broker.state().another_node = Some(refusing.local_addr().expect("bound").to_string());
    broker.state().names_another_node = [true, false, true, false, false].into();
    let admin = Admin::new(NetworkClient::new(ClientConfig::new(vec![broker.address.clone()], "test")));
    assert_eq!(admin.list_groups().await, Ok(Vec::new()));
    assert_eq!(broker.state().metadata_asked, 5, "the remaining broker is asked again");
}

#[tokio::test]
async fn a_list_fails_if_a_dead_broker_leaves_and_returns_without_end() {
    let refusing = TcpSocket::new_v4().expect("a socket");
    refusing.bind(([127, 0, 0, 1], 0).into()).expect("a free port");
    let broker = Broker::start().await;
    broker.state().another_node = Some(refusing.local_addr().expect("bound").to_string());
    broker.state().names_another_node = [true, false].repeat(1_000).into();
    let mut config = ClientConfig::new(vec![broker.address.clone()], "test");
    config.metadata_timeout = Duration::from_millis(300);
    let listed = Admin::new(NetworkClient::new(config)).list_groups().await;
    assert!(listed.is_err() && !broker.state().names_another_node.is_empty(), "{listed:?}");
}

#[tokio::test]
async fn a_client_begins_anew_where_a_broker_wants_it() {
    let (broker, other) = (Broker::start().await, Broker::start().await);
    broker.state().another_node = Some(other.address.clone());
    let mut config = ClientConfig::new(vec![broker.address.clone()], "test");
    for (recovery, asked) in [(MetadataRecovery::Rebootstrap, 3), (MetadataRecovery::None, 2)] {
        broker.state().metadata_asked = 0;
        config.metadata_recovery = recovery;
        let client = NetworkClient::new(config.clone());
        client.refresh(&[], AutoCreate::Forbidden).await.expect("answered");
        broker.state().wants_rebootstrap = true;
        let refreshed = client.refresh(&[], AutoCreate::Forbidden).await;
        assert_eq!(refreshed.is_ok(), recovery == MetadataRecovery::Rebootstrap, "{refreshed:?}");
        assert_eq!(broker.state().metadata_asked, asked);
    }
    assert_eq!(other.state().metadata_asked, 0, "it was forgotten with the cluster");
}

#[tokio::test]
async fn a_client_begins_anew_if_another_cluster_has_the_address_of_its_broker() {
    for is_checked in [true, false] {
        let broker = Broker::start().await;
        broker.state().cluster_id = Some("first".to_owned());
        // Under another name than in the metadata, so that the next connection is a new one.
        let bootstrap = broker.address.replace("127.0.0.1", "localhost");
        let client =
            NetworkClient::new(ClientConfig::new(vec![bootstrap], "test").metadata_cluster_check(is_checked));
        client.refresh(&[], AutoCreate::Forbidden).await.expect("answered");
        client.topic("t", AutoCreate::Forbidden).await.expect("it exists");
        broker.state().cluster_id = Some("second".to_owned());
        producer(&client).send(RECORD).await.expect("it can be sent").wait().await.expect("written");
        let known = client.metadata().cluster_id;
        assert_eq!(known.as_deref(), Some(if is_checked { "second" } else { "first" }));
    }
}

#[tokio::test]
async fn bootstrap_servers_are_asked_again_unless_that_is_not_wanted() {
    for recovery in [MetadataRecovery::Rebootstrap, MetadataRecovery::None] {
        let broker = Broker::start().await;
        // The bootstrap server is reached, the same broker under the name in its metadata is not.
        broker.state().on_api_versions = [Act::Serve, Act::ServeAndHangUp].into();
        let bootstrap = broker.address.replace("127.0.0.1", "localhost");
        let mut config = ClientConfig::new(vec![bootstrap], "test");
        config.metadata_recovery = recovery;
        let client = NetworkClient::new(config);
        client.refresh(&[], AutoCreate::Forbidden).await.expect("answered");
        let refreshed = client.refresh(&[], AutoCreate::Forbidden).await;
        assert_eq!(refreshed.is_ok(), recovery == MetadataRecovery::Rebootstrap, "{refreshed:?}");
    }
}

#[tokio::test]
async fn who_has_the_fewest_requests_under_way_is_asked() {
    let broker = Broker::start().await;
    broker.state().held_answers = 1;
    // Another name than the metadata's makes another connection.
    let bootstrap = broker.address.replace("127.0.0.1", "localhost");
    let client = NetworkClient::new(ClientConfig::new(vec![bootstrap], "test"));
    let producer = producer(&client);
    let delivery = producer.send(RECORD).await.expect("it can be sent");
    let arrives = async {
        while broker.state().sent.is_empty() {
            tokio::task::yield_now().await;
        }
    };
    timeout(Duration::from_secs(10), arrives).await.expect("it is sent");
    for _ in 0..20 {
        client.refresh(&[], AutoCreate::Forbidden).await.expect("answered");
    }
    assert!(!delivery.is_done(), "an answer on its connection would have brought its own");
}

#[tokio::test]
async fn records_do_not_wait_until_old_metadata_is_renewed() {
    let broker = Broker::start().await;
    let then_nothing = std::iter::repeat_n(ErrorCode::LeaderNotAvailable, 10_000);
    broker.state().on_metadata = std::iter::once(ErrorCode::None).chain(then_nothing).collect();
    let mut config = ClientConfig::new(vec![broker.address.clone()], "test");
    config.metadata_max_age = Duration::ZERO;
    let producer = producer(&NetworkClient::new(config));
    let delivery = producer.send(RECORD).await.expect("it can be sent");
    let delivered = timeout(Duration::from_secs(10), delivery.wait()).await;
    delivered.expect("its leader is known").expect("acknowledged");
}

#[tokio::test]
async fn no_broker_has_to_answer_everybody() {
    let brokers = [Broker::start().await, Broker::start().await];
    let config = ClientConfig::new(brokers.iter().map(|broker| broker.address.clone()).collect(), "test");
    for _ in 0..40 {
        let client = NetworkClient::new(config.clone());
        client.refresh(&[], AutoCreate::Forbidden).await.expect("answered");
    }
    let asked = brokers.map(|broker| broker.state().metadata_asked);
    assert!(asked.iter().all(|times| *times > 0), "{asked:?}");
}

#[tokio::test]
async fn a_topic_is_asked_about_once_for_all_who_want_to_know_it() {
    let broker = Broker::start().await;
    let client = NetworkClient::new(ClientConfig::new(vec![broker.address.clone()], "test"));
    let mut callers = JoinSet::new();
    for _ in 0..10 {
        let client = client.clone();
        callers.spawn(async move { client.topic("t", AutoCreate::Allowed).await });
    }
    assert!(callers.join_all().await.iter().all(Result::is_ok));
    assert_eq!(broker.state().metadata_asked, 1);
}

#[tokio::test]
async fn a_topic_made_after_somebody_else_asked_about_it_is_found() {
    let broker = Broker::start().await;
    broker.state().on_metadata = [ErrorCode::UnknownTopicOrPartition].into();
    let client = NetworkClient::new(ClientConfig::new(vec![broker.address.clone()], "test"));
    let topic = || client.topic("t", AutoCreate::Forbidden);
    // The others come while the first waits for its answer.
    let (first, second, third) = tokio::join!(topic(), topic(), topic());
    assert_eq!(first.err().and_then(|error| error.code()), Some(ErrorCode::UnknownTopicOrPartition));
    assert!(second.is_ok() && third.is_ok(), "{second:?} {third:?}");
    assert_eq!(broker.state().metadata_asked, 2, "they ask together");
}

#[tokio::test]
async fn a_connection_that_is_not_used_is_closed_and_opened_again() {
    let broker = Broker::start().await;
    let config = ClientConfig::new(vec![broker.address.clone()], "test");
    let client = NetworkClient::new(config.connections_max_idle(Some(Duration::from_millis(50))));
    for _ in 0..2 {
        client.refresh(&[], AutoCreate::Forbidden).await.expect("answered");
        let closed = async {
            while broker.state().connections > 0 {
                tokio::task::yield_now().await;
            }
        };
        timeout(Duration::from_secs(10), closed).await.expect("connections.max.idle.ms has passed");
    }
}

#[tokio::test]
async fn a_broker_that_throttles_gets_no_request_for_that_time() {
    const HOUR: Duration = Duration::from_secs(3600);
    let broker = Broker::start().await;
    let config = ClientConfig::new(vec![broker.address.clone()], "test");
    let client = NetworkClient::new(config.connections_max_idle(None));
    broker.state().throttle_time_ms = 10 * 3_600_000;
    client.refresh(&[], AutoCreate::Forbidden).await.expect("answered");
    tokio::time::pause();
    let mut next = Box::pin(client.refresh(&[], AutoCreate::Forbidden));
    timeout(9 * HOUR, &mut next).await.expect_err("it is neither answered nor given up");
    assert_eq!(broker.state().metadata_asked, 1);
    tokio::time::advance(HOUR).await;
    // A paused clock would jump to the request's timeout while the answer is in the socket.
    tokio::time::resume();
    next.await.expect("answered");
}
