//! A run from the first start to the final checks: after all faults, no promised data may be missing.

use std::rc::Rc;
use std::time::Duration;

use protocol::messages::create_topics_request::{CreatableTopic, CreateTopicsRequest};
use tokio::task::{JoinHandle, spawn_local};
use tokio::time::sleep;
use types::{ErrorCode, Uuid};

use super::administrator::Administrator;
use super::calls::topic_configs;
use super::client::{Client, error_code};
use super::committer::Committer;
use super::network::Place;
use super::plan::NODES;
use super::producer::{Kind, Producer};
use super::queue::{self, Queue};
use super::reader::Reader;
use super::shedder::Shedder;
use super::streams::Application;
use super::transactor::{self, Transactor};
use super::waiting::{RECOVERY_MAX, until};
use super::{Cluster, metadata, tier, voters, whole};
use crate::invariants::Violation;
use crate::transactions::TOPICS;

/// A run: all nodes start, clients work, faults happen, and finally everything is checked.
pub(super) async fn tell(cluster: &Rc<Cluster>, trouble: impl AsyncFnOnce(&Rc<Cluster>)) {
    start(cluster).await;
    make_topic(cluster, "t", 1 + cluster.entropy.below(NODES as u64) as Place).await;
    if cluster.plan.transactors > 0 {
        make_single_topics(cluster, &TOPICS.map(|name| (name, &[][..]))).await;
    }
    let mut clients = spawn_clients(cluster);
    let mut groups = None;
    if cluster.plan.has_groups {
        make_single_topics(cluster, &queue::TOPICS).await;
        let (queue, feeder) = Queue::start(cluster).await;
        clients.push(("f0".to_owned(), feeder));
        groups = Some((queue, Application::start(cluster)));
    }
    trouble(cluster).await;
    end_clients(cluster, &clients).await;
    if cluster.plan.is_tiered {
        audit_tier(cluster).await;
    }
    audit_records(cluster).await;
    if let Some((queue, application)) = groups {
        application.finish(cluster).await;
        queue.finish(cluster).await;
    }
    audit_nodes(cluster).await;
}

/// Starts the nodes, and the checks that run all the time.
pub(super) async fn start(cluster: &Rc<Cluster>) {
    cluster.now();
    if cluster.plan.quorum.is_some() {
        voters::format(cluster);
        spawn_local(voters::watch(cluster.clone()));
    }
    spawn_local(metadata::watch(cluster.clone()));
    if cluster.plan.is_tiered {
        spawn_local(tier::watch(cluster.clone()));
    }
    cluster.machines.iter().for_each(|machine| machine.start(cluster));
    recover(cluster, "the start").await;
}

/// After the last fault, the cluster recovers and takes records. Then the clients end.
pub(super) async fn end_clients(cluster: &Rc<Cluster>, clients: &[(String, JoinHandle<()>)]) {
    let healed_at = cluster.now();
    cluster.trace.line("cluster", "the last fault is over");
    recover(cluster, "the last fault").await;
    until(cluster, "every_partition_takes_records", || {
        let ledger = cluster.ledger.borrow();
        let silent = ledger.silent_since(healed_at);
        silent.first().map(|id| format!("{} took none since {healed_at:?}", ledger.place(*id)))
    })
    .await;
    cluster.is_ending.set(true);
    until(cluster, "clients_come_to_an_end", || {
        let waiting = clients.iter().find(|(_, client)| !client.is_finished());
        waiting.map(|(who, _)| format!("{who} still waits"))
    })
    .await;
}

/// Waits until the store has what the logs need, and nothing else.
pub(super) async fn audit_tier(cluster: &Rc<Cluster>) {
    until(cluster, "closed_segments_are_copied", || tier::not_copied(cluster)).await;
    cluster.check(tier::store_equals_ledger(cluster, RECOVERY_MAX).await);
}

/// Reads all that producers and transactions have written.
pub(super) async fn audit_records(cluster: &Rc<Cluster>) {
    let mut reader = Reader::new(Client::new(cluster, "audit".to_owned()));
    let partitions = cluster.ledger.borrow().partitions();
    for partition in partitions {
        reader.audit(partition).await;
    }
    if cluster.plan.transactors > 0 {
        transactor::audit(cluster).await;
    }
}

/// Compares the replicas and the metadata of all nodes.
pub(super) async fn audit_nodes(cluster: &Rc<Cluster>) {
    // Followers receive the last high watermark with their next fetch.
    sleep(Duration::from_secs(1)).await;
    cluster.check(whole::replicas_are_equal(cluster));
    cluster.check(metadata::controllers_agree(cluster));
    for complaint in cluster.network.take_complaints() {
        cluster.fail(Violation::new("connections_end_for_a_reason", complaint));
    }
}

/// Waits until all nodes are running, and all partitions have a leader and are in sync.
pub(super) async fn recover(cluster: &Cluster, from: &str) {
    until(cluster, "partitions_become_whole", || {
        whole::missing(cluster).map(|missing| format!("after {from}: {missing}"))
    })
    .await;
}

/// Creates a topic for the clients.
pub(super) async fn make_topic(cluster: &Rc<Cluster>, name: &str, node: Place) {
    let partitions = cluster.plan.partitions;
    if let Some(id) = create(cluster, name, partitions, &[], node).await {
        cluster.ledger.borrow_mut().topics.insert(name.to_owned(), (id, partitions));
    }
}

/// Creates topics with one partition and these settings.
async fn make_single_topics(cluster: &Rc<Cluster>, topics: &[(&str, &[(&str, &str)])]) {
    for (name, settings) in topics {
        if let Some(id) = create(cluster, name, 1, settings, 1).await {
            cluster.ledger.borrow_mut().single.insert((*name).to_owned(), id);
        }
    }
}

/// The id of a new topic; `None` if it was not created, which is a violation.
pub(super) async fn create(
    cluster: &Rc<Cluster>,
    name: &str,
    partitions: i32,
    settings: &[(&str, &str)],
    node: Place,
) -> Option<Uuid> {
    let mut admin = Client::new(cluster, "admin".to_owned());
    let topic = CreatableTopic {
        name: name.to_owned(),
        num_partitions: partitions,
        replication_factor: -1,
        configs: if cluster.plan.is_tiered && !cluster.plan.is_diskless {
            tier::topic_configs("-1")
        } else {
            topic_configs(settings)
        },
        ..Default::default()
    };
    let request = CreateTopicsRequest { topics: vec![topic], timeout_ms: 10_000, ..Default::default() };
    let made = admin.call(node, &request).await;
    let detail = match made.ok().and_then(|made| made.topics.into_iter().next()) {
        Some(topic) if error_code(topic.error_code) == ErrorCode::None => return Some(topic.topic_id),
        Some(topic) => format!("{name}: {:?}", topic.error_message),
        None => format!("{name}: no answer"),
    };
    cluster.fail(Violation::new("topics_are_made", detail));
    None
}

/// The running clients, by name.
pub(super) fn spawn_clients(cluster: &Rc<Cluster>) -> Vec<(String, JoinHandle<()>)> {
    let plan = &cluster.plan;
    let mut tasks = Vec::new();
    let client = |letter: char, index: usize| Client::new(cluster, format!("{letter}{index}"));
    for (letter, kind, count) in [
        ('i', Kind::Idempotent, plan.idempotent_producers),
        ('p', Kind::Plain, plan.plain_producers),
        ('l', Kind::LeaderOnly, plan.leader_only_producers),
    ] {
        for index in 0..count {
            let producer = Producer::new(client(letter, index), kind);
            tasks.push((format!("{letter}{index}"), spawn_local(producer.run())));
        }
    }
    for index in 0..plan.readers {
        tasks.push((format!("r{index}"), spawn_local(Reader::new(client('r', index)).run())));
    }
    for index in 0..plan.transactors {
        tasks.push((format!("x{index}"), spawn_local(Transactor::new(client('x', index)).run())));
    }
    for index in 0..plan.administrators {
        tasks.push((format!("a{index}"), spawn_local(Administrator::new(client('a', index)).run())));
    }
    if plan.is_tiered {
        tasks.push(("s0".to_owned(), spawn_local(Shedder::new(client('s', 0)).run())));
    }
    for index in 0..plan.committers {
        tasks.push((format!("g{index}"), spawn_local(Committer::new(client('g', index)).run())));
    }
    tasks
}
