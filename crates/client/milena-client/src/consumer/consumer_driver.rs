//! The task of a consumer. It executes the effects of the [state machine](super::machine) and passes their
//! results to it.

use std::collections::BTreeMap;
use std::sync::{Arc, MutexGuard};

use io::TaskSet;
use protocol::messages::fetch_response::FetchResponse;
use protocol::messages::list_offsets_request::ListOffsetsRequest;
use protocol::messages::offset_for_leader_epoch_request::OffsetForLeaderEpochRequest;
use tokio::sync::{Notify, mpsc, watch};
use tokio::time::Instant;
use types::{Mutex, NodeId, TopicName, TopicPartition, Uuid};

use crate::call::Call;
use crate::consumer::assignor::{Offered, OfferedTopic};
use crate::consumer::coordinator_driver::{self, Order};
use crate::consumer::machine::{ConsumerMachine, Effect, Event, MetadataAnswer, MetadataWanted, Now};
use crate::error::ClientError;
use crate::leader_hints::LeaderHints;
use crate::network_client::{AutoCreate, NetworkClient};

/// The state that the task and the consumer's methods share.
pub(super) struct Shared {
    machine: Mutex<ConsumerMachine>,
    /// Notified when the application has changed something.
    pub(super) for_driver: Notify,
    /// Notified when there may be records, errors or callbacks for the application.
    pub(super) for_application: watch::Sender<()>,
}

impl Shared {
    pub(super) fn new(machine: ConsumerMachine) -> Self {
        Self {
            machine: Mutex::new(machine),
            for_driver: Notify::new(),
            for_application: watch::Sender::new(()),
        }
    }

    pub(super) fn machine(&self) -> MutexGuard<'_, ConsumerMachine> {
        self.machine.lock()
    }
}

/// The state of the task. Dropping it also cancels the requests in flight.
pub(super) struct ConsumerDriver {
    shared: Arc<Shared>,
    client: NetworkClient,
    clock: io::Clock,
    allows_auto_create: AutoCreate,
    calls: TaskSet<Event>,
    orders: mpsc::UnboundedSender<Order>,
    answers: mpsc::UnboundedReceiver<Event>,
    coordinator_task: TaskSet<()>,
}

impl ConsumerDriver {
    pub(super) fn new(
        shared: Arc<Shared>,
        client: NetworkClient,
        clock: io::Clock,
        allows_auto_create: AutoCreate,
    ) -> Self {
        let (orders, received) = mpsc::unbounded_channel();
        let (events, answers) = mpsc::unbounded_channel();
        let mut coordinator_task = TaskSet::new();
        // Requests to the coordinator have a task and a connection of their own, because slow ones,
        // especially JoinGroup, must not delay fetches.
        coordinator_task.spawn(coordinator_driver::run(client.with_own_connections(), received, events));
        Self {
            shared,
            client,
            clock,
            allows_auto_create,
            calls: TaskSet::new(),
            orders,
            answers,
            coordinator_task,
        }
    }

    /// Runs until the task is aborted.
    pub(super) async fn run(mut self) {
        loop {
            let wake_at = self.advance();
            let outcomes = self.shared.machine().take_outcomes();
            outcomes.into_iter().for_each(|tell| tell());
            self.shared.for_application.send_replace(());
            let sleep = async {
                match wake_at {
                    Some(at) => tokio::time::sleep_until(at).await,
                    None => std::future::pending().await,
                }
            };
            let event = tokio::select! {
                biased;
                Some(answer) = self.answers.recv() => Some(answer),
                Some(done) = self.calls.join_next() => match done {
                    Ok(event) => Some(event),
                    Err(error) => return ended(error),
                },
                Some(Err(error)) = self.coordinator_task.join_next() => return ended(error),
                () = self.shared.for_driver.notified() => None,
                () = sleep => None,
            };
            if let Some(event) = event {
                self.shared.machine().handle(event, Instant::now());
            }
        }
    }

    fn advance(&mut self) -> Option<Instant> {
        let metadata = self.client.snapshot();
        let now = Now { at: Instant::now(), wall_ms: self.clock.now_ms() };
        let shared = Arc::clone(&self.shared);
        let mut machine = shared.machine();
        let wake_at = machine.advance(now, &metadata);
        while let Some(effect) = machine.poll_effect() {
            self.carry_out(effect);
        }
        wake_at
    }

    fn carry_out(&mut self, effect: Effect) {
        let client = self.client.clone();
        let auto_create = self.allows_auto_create;
        match effect {
            Effect::Coordinator { address, call } => {
                // The receiver exists as long as this task.
                let _ = self.orders.send((address, call));
            }
            Effect::Metadata(wanted) => {
                self.calls
                    .spawn(async move { Event::Metadata(metadata(&client, wanted, auto_create).await) });
            }
            Effect::FindCoordinator(request) => {
                self.calls.spawn(async move { Event::Coordinator(client.call_any(&request).await) });
            }
            Effect::GroupTopics { attempt, topics } => {
                self.calls.spawn(async move {
                    Event::GroupTopics { attempt, answer: group_topics(&client, &topics, auto_create).await }
                });
            }
            Effect::Offsets { node, asked, request } => {
                self.calls.spawn(async move {
                    let answer = call_node(&client, node, &request, ListOffsetsRequest::MAX_VERSION).await;
                    Event::Offsets { asked, answer }
                });
            }
            Effect::Epochs { node, asked, request } => {
                self.calls.spawn(async move {
                    let newest = OffsetForLeaderEpochRequest::MAX_VERSION;
                    Event::Epochs { asked, answer: call_node(&client, node, &request, newest).await }
                });
            }
            Effect::Fetch { node, round, asked, names, request, newest } => {
                self.calls.spawn(async move {
                    let answer = call_node(&client, node, &request, newest).await;
                    if let Ok(answer) = &answer {
                        client.learn_leaders(hints(answer, &names));
                    }
                    Event::Fetched { node, round, asked, names, answer }
                });
            }
        }
    }
}

impl Drop for ConsumerDriver {
    fn drop(&mut self) {
        // Without this task nothing happens any more. It ends when the consumer is dropped, a callback has
        // panicked, or the runtime shuts down.
        let untold = self.shared.machine().end();
        self.shared.for_application.send_replace(());
        // The lock is released here, because dropping the callbacks may need it. Callers that wait for a
        // result get `Closed`.
        drop(untold);
    }
}

async fn call_node<R: Call>(
    client: &NetworkClient,
    node: NodeId,
    request: &R,
    newest: i16,
) -> Result<R::Response, ClientError> {
    client.node(node).await?.call(request, newest).await
}

/// The new leaders that a Fetch response names for partitions which the broker no longer leads.
fn hints(answer: &FetchResponse, names: &BTreeMap<Uuid, TopicName>) -> LeaderHints {
    let mut hints = LeaderHints::default();
    hints.of_fetch(&answer.node_endpoints);
    for topic in &answer.responses {
        let Some(name) = names.get(&topic.topic_id) else { continue };
        for partition in &topic.partitions {
            let leader = &partition.current_leader;
            let partition = TopicPartition::new(name.clone(), partition.partition_index);
            hints.leads(&partition, leader.leader_id, leader.leader_epoch);
        }
    }
    hints
}

async fn metadata(
    client: &NetworkClient,
    wanted: MetadataWanted,
    auto_create: AutoCreate,
) -> Result<MetadataAnswer, ClientError> {
    match wanted {
        MetadataWanted::All => {
            Ok(MetadataAnswer { all: Some(client.refresh_all().await?), errors: Vec::new() })
        }
        MetadataWanted::Ids(ids) => Ok(MetadataAnswer { all: None, errors: client.refresh_ids(&ids).await? }),
        MetadataWanted::Topics(topics) => {
            let errors = client.refresh_topics(&topics, auto_create).await?;
            Ok(MetadataAnswer { all: None, errors })
        }
    }
}

/// The partitions of the topics that a group is subscribed to. Topics that do not exist are omitted.
async fn group_topics(
    client: &NetworkClient,
    topics: &[TopicName],
    auto_create: AutoCreate,
) -> Result<Offered, ClientError> {
    let absent = client.refresh_topics(topics, auto_create).await?;
    let metadata = client.snapshot();
    let known = topics.iter().filter(|topic| !absent.iter().any(|(name, _)| name == *topic));
    let offered = known.filter_map(|topic| {
        let known = metadata.topics.get(topic)?;
        Some((topic.clone(), OfferedTopic::from(&**known)))
    });
    Ok(offered.collect())
}

/// Handles a task that ended without a result. No task is aborted while its consumer exists, so it has
/// panicked, or the runtime is shutting down.
pub(crate) fn ended(error: tokio::task::JoinError) {
    if let Ok(panic) = error.try_into_panic() {
        std::panic::resume_unwind(panic);
    }
}
