//! The task that sends requests to the group coordinator, in order and on a connection of its own. Responses
//! are handled as they arrive.

use std::sync::Arc;
use std::time::Duration;

use io::TaskSet;
use protocol::messages::offset_commit_request::OffsetCommitRequest;
use protocol::messages::offset_fetch_request::OffsetFetchRequest;
use tokio::sync::mpsc;
use types::{ErrorCode, TopicName};

use crate::broker_connection::BrokerConnection;
use crate::call::Call;
use crate::consumer::consumer_driver::ended;
use crate::consumer::machine::{CoordinatorCall, Event};
use crate::consumer::topic_ids::TopicIds;
use crate::error::{ClientError, error_code};
use crate::network_client::{AutoCreate, NetworkClient};

/// The address of the group coordinator, and a request for it.
pub(crate) type Order = (String, CoordinatorCall);

/// Runs until the task of the consumer or member has ended.
pub(crate) async fn run(
    client: NetworkClient,
    mut orders: mpsc::UnboundedReceiver<Order>,
    events: mpsc::UnboundedSender<Event>,
) {
    let time_limit = client.config().request_timeout;
    let mut calls = CoordinatorCalls { time_limit, client, events, answers: TaskSet::new() };
    loop {
        let order = tokio::select! {
            biased;
            Some(answered) = calls.answers.join_next() => {
                answered.map_or_else(ended, |outdated| calls.refresh(outdated));
                continue;
            }
            order = orders.recv() => order,
        };
        let Some((address, call)) = order else { return };
        calls.carry_out(&address, call).await;
    }
}

struct CoordinatorCalls {
    client: NetworkClient,
    time_limit: Duration,
    events: mpsc::UnboundedSender<Event>,
    /// The tasks that wait for responses. Each returns the topics whose metadata is outdated.
    answers: TaskSet<Vec<TopicName>>,
}

impl CoordinatorCalls {
    async fn carry_out(&mut self, address: &str, call: CoordinatorCall) {
        let connection = self.client.connection(address).await;
        match call {
            CoordinatorCall::Join { attempt, request, time_limit } => {
                let told = move |answer| Event::Joined { attempt, answer };
                self.send(connection, &request, newest(&request), time_limit, told).await;
            }
            CoordinatorCall::Sync { attempt, request, time_limit } => {
                let told = move |answer| Event::Synced { attempt, answer };
                self.send(connection, &request, newest(&request), time_limit, told).await;
            }
            CoordinatorCall::Heartbeat { attempt, request } => {
                let told = move |answer| Event::Heartbeat { attempt, answer };
                self.send(connection, &request, newest(&request), self.time_limit, told).await;
            }
            CoordinatorCall::Leave(request) => {
                self.send(connection, &request, newest(&request), self.time_limit, |_| Event::Left).await;
            }
            CoordinatorCall::ConsumerHeartbeat { attempt, request } => {
                let told = move |answer| Event::ConsumerHeartbeat { attempt, answer };
                self.send(connection, &request, newest(&request), self.time_limit, told).await;
            }
            CoordinatorCall::ConsumerLeave(request) => {
                self.send(connection, &request, newest(&request), self.time_limit, |_| Event::Left).await;
            }
            CoordinatorCall::Commit { id, mut request } => {
                let ids = TopicIds::of_commit(&mut request, &self.client.snapshot());
                let newest = ids.newest(OffsetCommitRequest::MAX_VERSION);
                let told = move |answer: Result<_, _>| Event::Committed {
                    id,
                    answer: answer.map(|answer| ids.name_commit(answer)),
                };
                self.send(connection, &request, newest, self.time_limit, told).await;
            }
            CoordinatorCall::CommittedOffsets { id, asked, mut request } => {
                let ids = TopicIds::of_fetch(&mut request, &self.client.snapshot());
                let newest = ids.newest(OffsetFetchRequest::MAX_VERSION);
                let told = move |answer: Result<_, _>| Event::CommittedOffsets {
                    id,
                    asked,
                    answer: answer.map(|answer| ids.name_fetch(answer)),
                };
                self.send(connection, &request, newest, self.time_limit, told).await;
            }
        }
    }

    /// The consumer refreshes only the topics that it reads, but commits and `committed` can name any. If this fails, the
    /// next attempt of that call leads here again.
    fn refresh(&mut self, topics: Vec<TopicName>) {
        if topics.is_empty() {
            return;
        }
        let client = self.client.clone();
        self.answers.spawn(async move {
            drop(client.refresh_topics(&topics, AutoCreate::Forbidden).await);
            Vec::new()
        });
    }

    /// Sends the request, and passes its response to the consumer's task when it arrives.
    async fn send<R: Call + 'static>(
        &mut self,
        connection: Result<Arc<BrokerConnection>, ClientError>,
        request: &R,
        newest: i16,
        time_limit: Duration,
        told: impl FnOnce(Result<R::Response, ClientError>) -> Event + Send + 'static,
    ) {
        let begun = match connection {
            Ok(connection) => connection.begin(request, newest, time_limit).await,
            Err(error) => Err(error),
        };
        let events = self.events.clone();
        match begun {
            // If the consumer has ended, nobody receives the event, and the error of `send` is ignored.
            Err(error) => drop(events.send(told(Err(error)))),
            Ok(answer) => {
                self.answers.spawn(async move { pass_on(told(answer.await), &events) });
            }
        }
    }
}

/// Returns the topics whose metadata the event shows to be outdated.
fn pass_on(event: Event, events: &mpsc::UnboundedSender<Event>) -> Vec<TopicName> {
    let outdated = with_unknown_ids(&event);
    drop(events.send(event));
    outdated
}

/// The topics of a response that were deleted or created again.
fn with_unknown_ids(event: &Event) -> Vec<TopicName> {
    let mut names: Vec<TopicName> = Vec::new();
    let mut note = |topic: &str, code| {
        if error_code(code) == ErrorCode::UnknownTopicId {
            names.push(topic.into());
        }
    };
    match event {
        Event::CommittedOffsets { answer: Ok(answer), .. } => {
            for topic in answer.groups.iter().flat_map(|group| &group.topics) {
                topic.partitions.iter().for_each(|it| note(&topic.name, it.error_code));
            }
        }
        Event::Committed { answer: Ok(answer), .. } => {
            for topic in &answer.topics {
                topic.partitions.iter().for_each(|it| note(&topic.name, it.error_code));
            }
        }
        _ => {}
    }
    names.dedup();
    names
}

fn newest<R: Call>(_: &R) -> i16 {
    R::MAX_VERSION
}
