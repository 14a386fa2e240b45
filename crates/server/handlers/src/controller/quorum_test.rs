//! Three controllers in one process, with a simulated network and disks: they elect a leader, copy its log, and continue
//! without it.

use std::collections::BTreeMap;
use std::sync::{Arc, MutexGuard};
use std::time::Duration;

use controller_node::{
    CallError, ControllerError, ControllerHandle, ControllerNode, FeatureUpdate, Heartbeat, NewBroker,
    NewTopic, UpgradeType, default_records,
};
use io::{Blocking, Entropy};
use metadata::supported_features;
use net::client::Connector;
use net::server::{Server, ServerSettings};
use quorum::fixture::Node;
use quorum::{ChangeRefusal, NewVoter, VoterChange};
use tokio::io::duplex;
use tokio::task::AbortHandle;
use tokio::time::timeout;
use types::{ErrorCode, Mutex, NodeId, Uuid};

use super::following_test::options;
use crate::{Authorizer, ControllerHandlers};

const IDS: [NodeId; 3] = [NodeId(1), NodeId(2), NodeId(3)];

/// The controllers that can be reached, by host:port.
#[derive(Clone, Default)]
struct Network(Arc<Mutex<BTreeMap<String, Reached>>>);

struct Reached {
    handlers: ControllerHandlers,
    connections: Vec<AbortHandle>,
}

impl Network {
    fn nodes(&self) -> MutexGuard<'_, BTreeMap<String, Reached>> {
        self.0.lock()
    }

    fn connector(&self) -> Connector {
        let network = self.clone();
        Connector::Simulated(Arc::new(move |address| {
            let opened = network.nodes().get_mut(address).map(|reached| {
                let (near, far) = duplex(1 << 16);
                let handlers = Arc::new(reached.handlers.clone());
                let connection = tokio::spawn(async move {
                    let server = Server::new(ServerSettings::default());
                    server.serve_stream(far, "CONTROLLER", None, handlers).await
                });
                reached.connections.push(connection.abort_handle());
                Box::new(near) as _
            });
            Box::pin(async move { opened.ok_or(std::io::ErrorKind::ConnectionRefused.into()) })
        }))
    }
}

struct Quorum {
    network: Network,
    nodes: BTreeMap<NodeId, Node>,
    running: BTreeMap<NodeId, ControllerNode>,
}

impl Quorum {
    async fn start(seed: u64) -> Self {
        Self::start_on(Blocking::Inline, seed).await
    }

    async fn start_on(blocking: Blocking, seed: u64) -> Self {
        let network = Network::default();
        let node = |id: NodeId| {
            let mut node = Node::of_quorum(id, &IDS, default_records());
            node.options.connector = network.connector();
            node.options.entropy = Entropy::from_seed(seed * 10 + id.0.unsigned_abs() as u64);
            node.options.blocking = blocking;
            (id, node)
        };
        let nodes = IDS.map(node).into();
        let mut quorum = Self { network, nodes, running: BTreeMap::new() };
        for id in IDS {
            quorum.start_node(id).await;
        }
        quorum
    }

    async fn start_node(&mut self, id: NodeId) {
        let controller = ControllerNode::start(options(&self.nodes[&id])).await.expect("the disk works");
        let handlers = ControllerHandlers {
            controller: controller.handle.clone(),
            authorizer: Authorizer::AllowAll,
            sasl: Default::default(),
            loggers: None,
        };
        let reached = Reached { handlers, connections: Vec::new() };
        self.network.nodes().insert(format!("node-{id}:9093"), reached);
        self.running.insert(id, controller);
    }

    /// The process dies, and the power fails.
    async fn kill(&mut self, id: NodeId) {
        if let Some(reached) = self.network.nodes().remove(&format!("node-{id}:9093")) {
            reached.connections.into_iter().for_each(|connection| connection.abort());
        }
        let controller = self.running.remove(&id).expect("it runs");
        controller.task.abort();
        let _ = controller.task.await;
        // What it had begun on the disk ends before the power does.
        tokio::time::sleep(Duration::from_millis(1)).await;
        self.nodes[&id].crash();
    }

    fn handle(&self, id: NodeId) -> &ControllerHandle {
        &self.running[&id].handle
    }

    /// Waits until all that run agree on a leader that is one of them.
    async fn leader(&self) -> NodeId {
        let agreed = async {
            loop {
                let known: Vec<_> = self.running.values().map(|it| it.handle.quorum()).collect();
                let first = (known[0].leader_id, known[0].epoch);
                let is_agreed = known.iter().all(|it| (it.leader_id, it.epoch) == first);
                let is_committed = known.iter().any(|it| it.leader.is_none() && it.high_watermark.is_some());
                if let (Some(leader), true, true) = (first.0, is_agreed, is_committed)
                    && self.running.contains_key(&leader)
                {
                    return leader;
                }
                tokio::time::sleep(Duration::from_millis(10)).await;
            }
        };
        timeout(Duration::from_secs(60), agreed).await.expect("a leader is elected")
    }

    /// Creates a topic through the leader, as a client does: another try follows a change of leaders.
    async fn create_topic(&self, name: &str) {
        loop {
            let topic = NewTopic {
                name: name.to_owned(),
                partitions: 1,
                replication_factor: 1,
                ..NewTopic::default()
            };
            let leader = self.leader().await;
            match self.handle(leader).create_topics(vec![topic], false).await {
                Ok(created) => {
                    // An earlier try may have taken effect without an answer.
                    let exists = |error: &ControllerError| error.code() == ErrorCode::TopicAlreadyExists;
                    let is_there = created[0].result.as_ref().map_or_else(exists, |_| true);
                    return assert!(is_there, "{created:?}");
                }
                Err(CallError::NoController) => tokio::time::sleep(Duration::from_millis(10)).await,
                Err(error) => panic!("{error}"),
            }
        }
    }

    /// Makes the static quorum a dynamic one, as soon as the leader knows the directories of all voters.
    async fn make_dynamic(&self) {
        let update = FeatureUpdate {
            name: "kraft.version".to_owned(),
            level: 1,
            upgrade_type: Some(UpgradeType::Upgrade),
        };
        let upgraded = async {
            while self.handle(self.leader().await).update_features(vec![update.clone()], false).await.is_err()
            {
                tokio::time::sleep(Duration::from_millis(100)).await;
            }
        };
        timeout(Duration::from_secs(60), upgraded).await.expect("the voters describe themselves");
    }

    /// Changes the voters through the leader, again after refusals that pass.
    async fn change_voters(&self, change: impl Fn(&ControllerHandle) -> VoterChange) {
        let changed = async {
            loop {
                let handle = self.handle(self.leader().await);
                match handle.followers().change_voters(change(handle)).await {
                    Ok(()) => return,
                    Err(
                        ChangeRefusal::NotLeader
                        | ChangeRefusal::EarlierChange
                        | ChangeRefusal::NotCaughtUp(_)
                        | ChangeRefusal::Unreachable(_),
                    ) => tokio::time::sleep(Duration::from_millis(100)).await,
                    Err(refusal) => panic!("{refusal}"),
                }
            }
        };
        timeout(Duration::from_secs(60), changed).await.expect("changed in time");
    }

    async fn bring_up_broker(&self) {
        let handle = self.handle(self.leader().await);
        let epoch = handle.register_broker(new_broker(7)).await.expect("registered");
        let heartbeat = Heartbeat {
            id: NodeId(7),
            epoch,
            metadata_offset: handle.image().provenance.offset,
            want_fence: false,
            want_shut_down: false,
            offline_directories: Vec::new(),
            cordoned_directories: None,
        };
        handle.broker_heartbeat(heartbeat).await.expect("heard");
    }

    /// Waits until everyone has published what the leader has.
    async fn settle(&self) {
        let image = self.handle(self.leader().await).image();
        for (id, controller) in &self.running {
            let mut images = controller.handle.images();
            let caught_up = images.wait_for(|it| it.provenance.offset >= image.provenance.offset);
            let caught_up = timeout(Duration::from_secs(60), caught_up).await;
            let known = caught_up.expect("in time").expect("it follows").clone();
            if known.provenance.offset == image.provenance.offset {
                assert_eq!(*known, *image, "node {id}");
            }
        }
    }
}

fn new_broker(id: i32) -> NewBroker {
    let own_id = Uuid::from_halves(7, id.unsigned_abs().into());
    NewBroker {
        cluster_id: "c".to_owned(),
        id: NodeId(id),
        incarnation_id: own_id,
        listeners: [("PLAINTEXT".to_owned(), super::following_test::endpoint(9092))].into(),
        features: supported_features(),
        rack: None,
        directories: vec![own_id],
        previous_epoch: None,
        is_migrating_zk_broker: false,
    }
}

#[tokio::test(start_paused = true)]
async fn three_controllers_elect_a_leader_and_continue_without_it() {
    let mut quorum = Quorum::start(1).await;
    quorum.bring_up_broker().await;
    quorum.create_topic("first").await;
    quorum.settle().await;
    let first = quorum.leader().await;
    for id in IDS.into_iter().filter(|id| *id != first) {
        let topic = NewTopic { name: "x".to_owned(), ..NewTopic::default() };
        let refused = quorum.handle(id).create_topics(vec![topic], false).await.map(|_| ());
        assert_eq!(refused, Err(CallError::NoController), "only the leader decides");
    }
    quorum.kill(first).await;
    let second = quorum.leader().await;
    assert_ne!(first, second);
    quorum.create_topic("second").await;
    quorum.start_node(first).await;
    quorum.create_topic("third").await;
    quorum.settle().await;
    let image = quorum.handle(first).image();
    for name in ["first", "second", "third"] {
        assert!(image.topics.by_name(name).is_some(), "{name} is there on the one that was dead");
    }
}

#[tokio::test(start_paused = true)]
async fn a_leader_that_resigns_during_a_flush_decides_nothing_before_it_leads_again() {
    let mut quorum = Quorum::start_on(Blocking::Threads, 1).await;
    let leader = quorum.leader().await;
    let others = IDS.map(|id| (id != leader).then_some(id)).into_iter().flatten();
    for id in others.clone() {
        quorum.kill(id).await;
    }
    let register = |id: i32| {
        let handle = quorum.handle(leader).clone();
        async move { handle.register_broker(new_broker(id)).await.map(|_| ()) }
    };
    let syncs = quorum.nodes[&leader].simulated.hold_syncs();
    let flushed = tokio::spawn(register(7));
    let flush_waits = Blocking::Threads.run(move || {
        syncs.wait_for_one();
        syncs
    });
    let syncs = flush_waits.await;
    // This one waits in the queue while the leader hears of nobody for too long.
    let flush_ends = async {
        tokio::time::advance(Duration::from_secs(10)).await;
        drop(syncs);
    };
    let (queued, ()) = tokio::join!(register(8), flush_ends);
    assert_eq!(queued, Err(CallError::NoController));
    assert_eq!(flushed.await.expect("no panic"), Err(CallError::NoController));
    // Only the old leader can lead these two: the other one lacks its last record.
    quorum.start_node(others.last().expect("there are two")).await;
    assert_eq!(quorum.leader().await, leader);
    quorum.bring_up_broker().await;
    quorum.settle().await;
}

#[tokio::test(start_paused = true)]
async fn a_dead_leader_is_replaced_before_the_fetch_timeout() {
    for seed in 0..10 {
        let mut quorum = Quorum::start(seed).await;
        quorum.bring_up_broker().await;
        quorum.create_topic("first").await;
        quorum.settle().await;
        let first = quorum.leader().await;
        let began = tokio::time::Instant::now();
        quorum.kill(first).await;
        quorum.create_topic("second").await;
        assert!(began.elapsed() < Duration::from_millis(500), "seed {seed}: {:?}", began.elapsed());
    }
}

#[tokio::test(start_paused = true)]
async fn a_leader_that_stops_hands_over_at_once() {
    let mut quorum = Quorum::start(2).await;
    let first = quorum.leader().await;
    let controller = quorum.running.remove(&first).expect("it runs");
    let began = tokio::time::Instant::now();
    controller.handle.stop().await;
    controller.task.await.expect("no panic").expect("stopped cleanly");
    quorum.network.nodes().remove(&format!("node-{first}:9093"));
    assert_ne!(quorum.leader().await, first);
    assert!(began.elapsed() < Duration::from_millis(500), "{:?}", began.elapsed());
}

#[tokio::test(start_paused = true)]
async fn whatever_dies_nothing_acknowledged_is_lost() {
    for seed in 0..10 {
        let mut quorum = Quorum::start(seed).await;
        quorum.bring_up_broker().await;
        let entropy = Entropy::from_seed(seed);
        for step in 0..12 {
            quorum.create_topic(&format!("topic-{step}")).await;
            let victim = IDS[entropy.below(3) as usize];
            quorum.kill(victim).await;
            if entropy.below(2) == 0 {
                quorum.create_topic(&format!("without-{step}")).await;
            }
            quorum.start_node(victim).await;
        }
        quorum.settle().await;
        let image = quorum.handle(quorum.leader().await).image();
        let missing: Vec<_> =
            (0..12).filter(|step| image.topics.by_name(&format!("topic-{step}")).is_none()).collect();
        assert!(missing.is_empty(), "seed {seed}: {missing:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_static_quorum_becomes_a_dynamic_one_whose_voters_leave_and_join() {
    let mut quorum = Quorum::start(3).await;
    quorum.bring_up_broker().await;
    quorum.make_dynamic().await;
    let first = quorum.leader().await;
    let known = quorum.handle(first).quorum();
    assert_eq!((known.kraft_version, known.voters.len()), (1, 3));
    for id in IDS {
        assert!(known.voters.is_voter(&quorum.nodes[&id].options.local.key), "{id} votes with its directory");
    }

    let local = quorum.nodes[&first].options.local.clone();
    quorum.change_voters(|_| VoterChange::Remove(local.key)).await;
    let without = async {
        while quorum.leader().await == first {
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    };
    timeout(Duration::from_secs(60), without).await.expect("others lead");
    quorum.create_topic("without-the-first").await;

    let addition = |handle: &ControllerHandle| {
        VoterChange::Add(NewVoter {
            key: local.key,
            endpoints: local.endpoints.clone(),
            is_caught_up: handle.followers().is_caught_up(&local.key),
            ack_when_committed: true,
        })
    };
    quorum.change_voters(addition).await;
    let second = quorum.leader().await;
    assert_eq!(quorum.handle(second).quorum().voters.len(), 3);
    quorum.kill(second).await;
    quorum.create_topic("with-the-first").await;
    quorum.start_node(second).await;
    quorum.settle().await;
    let image = quorum.handle(quorum.leader().await).image();
    assert!(image.topics.by_name("without-the-first").is_some());
}

#[tokio::test(start_paused = true)]
async fn a_controller_with_a_new_disk_joins_in_place_of_the_old_one() {
    let mut quorum = Quorum::start(4).await;
    quorum.make_dynamic().await;
    let leader = quorum.leader().await;
    let id = IDS.into_iter().find(|id| *id != leader).expect("there are three");
    quorum.kill(id).await;
    let old = quorum.nodes[&id].options.local.key;
    let mut node = Node::of_quorum(id, &[], default_records());
    node.options.local.key.directory_id = Some(Uuid::from_halves(9, 9));
    node.options.local.joins_automatically = true;
    node.options.local.bootstrap_servers =
        quorum.nodes[&leader].options.local.endpoints.iter().map(|(_, it)| it.clone()).collect();
    node.options.connector = quorum.network.connector();
    let key = node.options.local.key;
    assert_ne!(old, key);
    quorum.nodes.insert(id, node);
    quorum.start_node(id).await;
    let joined = async {
        while !quorum.handle(quorum.leader().await).quorum().voters.is_voter(&key) {
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
    };
    timeout(Duration::from_secs(60), joined).await.expect("it joins by itself");
    assert_eq!(quorum.handle(leader).quorum().voters.len(), 3);
}
