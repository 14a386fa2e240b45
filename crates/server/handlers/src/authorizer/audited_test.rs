//! Which questions to an audited authorizer become events.

use std::sync::Arc;
use std::time::Duration;

use audit::{DEFAULT_TOPIC, Destination, Kind, Settings};
use audit_trail::{Setup, TrailDriver};
use group_coordinator::offsets::CommitOffset;
use io::{Blocking, Clock, Entropy};
use net::{ConnectionContext, Request, RequestHeader};
use protocol::private_messages::backup_request::BackupRequest;
use protocol::{Writer, api};
use security::acl::IfNoAcl;
use types::{Offset, TopicPartition};

use super::{AclPolicy, Audited, Authorizer, Operation, Resource, audit_kinds};

/// A node with both roles. Its topic is never connected, so all events wait.
struct Node {
    driver: TrailDriver,
    broker: Authorizer,
    controller: Authorizer,
}

impl Node {
    fn new(policy: Option<Arc<AclPolicy>>) -> Self {
        let settings = Settings::read(&|key| key.ends_with("kinds").then(|| "all".to_owned())).unwrap();
        let entropy = Entropy::from_seed(1);
        let setup = Setup {
            node: Some(1),
            data_directories: &[],
            clock: Clock::simulated(0),
            entropy: &entropy,
            blocking: Blocking::Inline,
        };
        let driver = TrailDriver::start(&settings, setup).unwrap();
        let [broker, controller] = [Some("BROKERS".to_owned()), None].map(|listener| {
            Authorizer::Audited(Arc::new(Audited::new(
                policy.clone(),
                driver.trail().clone(),
                settings.topic.clone(),
                listener,
                None,
            )))
        });
        Self { driver, broker, controller }
    }

    /// Whether it is allowed, and the number of events that the question adds.
    fn ask(
        &self,
        authorizer: &Authorizer,
        request: &Request,
        operation: Operation,
        topic: &str,
    ) -> (bool, u64) {
        let before = self.waiting();
        (authorizer.allows(request, operation, Resource::Topic(topic)), self.waiting() - before)
    }

    fn waiting(&self) -> u64 {
        self.driver.trail().counters(Destination::Topic).unwrap().waiting
    }
}

fn request(api_key: i16, listener: &str) -> Request {
    Request {
        header: RequestHeader { api_key, api_version: 7, correlation_id: 0, client_id: None },
        body: Default::default(),
        connection: Arc::new(ConnectionContext::new(0, listener.into(), None, None)),
        received_at: tokio::time::Instant::now(),
    }
}

#[tokio::test(start_paused = true)]
async fn a_reader_is_noted_in_each_interval_but_a_reader_of_the_trail_once() {
    let (node, fetch) = (Node::new(None), request(api::FETCH, "CLIENTS"));
    let read = || ["t", DEFAULT_TOPIC].map(|topic| node.ask(&node.broker, &fetch, Operation::Read, topic).1);
    assert_eq!(read(), [1, 1]);
    assert_eq!(read(), [0, 0]);
    tokio::time::sleep(Duration::from_secs(61)).await;
    assert_eq!(read(), [1, 0]);
}

#[tokio::test(start_paused = true)]
async fn writes_to_the_trail_are_noted_unless_a_node_makes_them() {
    for (listener, client_id, events) in
        [("BROKERS", "broker-2", 0), ("BROKERS", "app", 1), ("CLIENTS", "broker-2", 1)]
    {
        let (node, mut write) = (Node::new(None), request(api::PRODUCE, listener));
        write.header.client_id = Some(client_id.into());
        assert_eq!(node.ask(&node.broker, &write, Operation::Write, DEFAULT_TOPIC), (true, events));
    }
}

#[test]
fn markers_are_changes_unless_a_coordinator_sends_them() {
    for (client_id, kind) in [
        ("broker-2", Kind::Cluster),
        ("broker-2-txn-marker-sender", Kind::Cluster),
        ("adminclient-1", Kind::Admin),
    ] {
        let mut markers = request(api::WRITE_TXN_MARKERS, "BROKERS");
        markers.header.client_id = Some(client_id.into());
        assert_eq!(audit_kinds::of(&markers, Operation::ClusterAction), kind);
    }
}

#[tokio::test(start_paused = true)]
async fn an_automatic_creation_is_recorded_by_the_controller_unless_the_broker_refuses_it() {
    let [metadata, create] = [api::METADATA, api::CREATE_TOPICS].map(|key| request(key, "CLIENTS"));
    let open = Node::new(None);
    assert_eq!(open.ask(&open.broker, &metadata, Operation::Create, "t"), (true, 0));
    assert_eq!(open.ask(&open.controller, &create, Operation::Create, "t"), (true, 1));
    let closed = Node::new(Some(Arc::new(AclPolicy::new(Vec::new(), IfNoAcl::Deny))));
    assert_eq!(closed.ask(&closed.broker, &metadata, Operation::Create, "t"), (false, 1));
}

#[tokio::test(start_paused = true)]
async fn the_polls_of_a_backup_are_noted_once_but_each_catalog_is_recorded() {
    let (node, mut backup) = (Node::new(None), request(api::private::BACKUP, "CLIENTS"));
    for (writes_catalog, events) in [(false, 1), (false, 0), (true, 1), (true, 1)] {
        let (mut body, before) = (Writer::new(), node.waiting());
        BackupRequest { writes_catalog, ..Default::default() }.encode(&mut body, 0).unwrap();
        (backup.header.api_version, backup.body) = (0, body.into_bytes());
        assert!(node.broker.allows(&backup, Operation::Alter, Resource::Cluster));
        assert_eq!(node.waiting() - before, events);
    }
}

#[tokio::test(start_paused = true)]
async fn a_series_of_commits_without_a_membership_is_one_reset() {
    let (node, commit) = (Node::new(None), request(api::OFFSET_COMMIT, "CLIENTS"));
    let steps = [
        (0, "g", "t", 1),
        (400, "g", "t", 0),
        (400, "g", "t", 0),
        (0, "g", "u", 1),
        (0, "h", "t", 1),
        (600, "g", "t", 1),
    ];
    for (pause_seconds, group, topic, events) in steps {
        tokio::time::sleep(Duration::from_secs(pause_seconds)).await;
        let offsets = [0, 1].map(|index: i32| CommitOffset {
            partition: TopicPartition::new(topic, index),
            topic_id: None,
            offset: Offset(7),
            leader_epoch: None,
            metadata: String::new(),
        });
        let before = node.waiting();
        node.broker.record_reset(&commit, group, &offsets);
        assert_eq!(node.waiting() - before, events);
    }
}

#[tokio::test(start_paused = true)]
async fn a_broker_that_stands_in_for_the_controller_records_a_creation() {
    let (node, create) = (Node::new(None), request(api::CREATE_TOPICS, "CLIENTS"));
    let Authorizer::Audited(audited) = &node.broker else { panic!("the node has a trail") };
    let standing_in = Authorizer::Audited(Arc::new(audited.standing_in()));
    assert_eq!(node.ask(&standing_in, &create, Operation::Create, "t"), (true, 1));
}
