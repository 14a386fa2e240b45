//! The task that loads the topic, follows it, and notices when it is deleted, replaced or truncated.

use std::sync::Arc;
use std::time::Duration;

use client::ClientError;
use client::admin::FencedBrokers;
use client::follower::Follower;
use tokio::sync::watch;
use tokio::time::sleep;
use types::{Backoff, ErrorCode, Uuid};

use super::checks::{Problem, Topic};
use super::replicas::Growth;
use crate::store::{Health, Store};

const BACKOFF: Backoff = Backoff::from_millis(20, 1_000);
/// The time between two checks of the topic and the brokers.
const CHECK_INTERVAL: Duration = Duration::from_secs(3);

/// Whether requests can be answered.
#[derive(Clone)]
pub(crate) enum Loading {
    /// Not yet, for this reason. Requests wait.
    Waiting(String),
    /// Not before an operator has acted. Requests fail with this reason.
    Refused(String),
    /// The table has reached the end of the topic. This state is final.
    Done(Arc<Store>),
}

/// Never returns.
pub(crate) async fn read(topic: Topic, loading: watch::Sender<Loading>) {
    let (mut pause, mut reported) = (BACKOFF.first, None);
    while let Err(problem) = load_and_follow(&topic, &loading).await {
        // A topic that was just created needs a moment, which is not worth a warning.
        let counts = pause == BACKOFF.max || matches!(problem, Problem::Lasting(_));
        if counts && reported.replace(problem.clone()).as_ref() != Some(&problem) {
            report(&problem);
        }
        loading.send_replace(match problem {
            Problem::Passing(reason) => Loading::Waiting(reason),
            Problem::Lasting(reason) => Loading::Refused(reason),
        });
        sleep(pause).await;
        pause = BACKOFF.after(pause);
    }
    std::future::pending().await
}

/// Fails only before the table is published. Returns `Ok` when the published table has lost its topic.
async fn load_and_follow(topic: &Topic, loading: &watch::Sender<Loading>) -> Result<(), Problem> {
    let name = &topic.settings.topic;
    // A broker that restarts gets a replica, because the registry may lack the right to add one later.
    let cluster = topic.admin.describe_cluster(FencedBrokers::Included).await?;
    let Some(described) = topic.describe().await? else {
        topic.create(cluster.nodes.len()).await?;
        return Err(Problem::Passing(format!("{name} is being created")));
    };
    topic.check(&described).await?;
    let follower = Follower::new(topic.admin.client(), topic.partition.clone())?;
    let store = Arc::new(Store::new(topic.settings.rules.clone(), cluster.cluster_id, follower.progress()));
    loading.send_replace(Loading::Waiting(format!("{name} is still being read")));
    let mut reader = Reader { topic, id: described.id, store: &store, follower };
    let end = tokio::select! {
        biased;
        reason = reader.follow(loading) => reason,
        reason = publish_and_watch(topic, described.id, &store, loading) => reason?,
    };
    if !is_done(loading) {
        return Err(Problem::Lasting(end));
    }
    tracing::error!(
        code = "schemas-lost",
        reason = end,
        "the registry now only serves what it has in memory: export that before a restart"
    );
    store.health.send_replace(Health::Lost(end));
    Ok(())
}

struct Reader<'a> {
    topic: &'a Topic,
    id: Uuid,
    store: &'a Store,
    follower: Follower,
}

impl Reader<'_> {
    /// Replays records. Returns why the table no longer matches the topic, or why it cannot be loaded.
    async fn follow(&mut self, loading: &watch::Sender<Loading>) -> String {
        let (name, mut reported) = (&self.topic.settings.topic, None);
        loop {
            let next = self.follower.next().await;
            if self.topic.admin.client().known_topic(name).is_some_and(|known| differ(known.id, self.id)) {
                return replaced(name);
            }
            match next {
                Ok(records) => match self.store.replay(records).await {
                    Ok(()) => reported = None,
                    Err(damage) => return damage.to_string(),
                },
                Err(error) if is_truncation(&error) => {
                    return format!(
                        "{name} was truncated after it was read up to offset {}",
                        self.store.progress.position()
                    );
                }
                Err(error @ ClientError::Closed) => return error.to_string(),
                Err(error) => {
                    match Problem::from(error) {
                        Problem::Lasting(reason) if !is_done(loading) => return reason,
                        problem if reported.as_ref() != Some(&problem) => report(reported.insert(problem)),
                        _ => {}
                    }
                    sleep(BACKOFF.max).await;
                }
            }
        }
    }
}

/// Publishes the table when it is complete, and then checks the topic regularly. Returns when another topic has taken the name.
async fn publish_and_watch(
    topic: &Topic,
    id: Uuid,
    store: &Arc<Store>,
    loading: &watch::Sender<Loading>,
) -> Result<String, ClientError> {
    let (name, end) = (&topic.settings.topic, store.progress.reached_end().await?);
    tracing::info!(topic = name, offset = %end, "the schemas are loaded");
    loading.send_replace(Loading::Done(store.clone()));
    let (mut growth, mut was_missing, mut conflicts) = (Growth::default(), false, 0);
    loop {
        let described = topic.describe().await;
        let checked = match &described {
            Ok(Some(described)) if differ(described.id, id) => return Ok(replaced(name)),
            Ok(Some(described)) => {
                if let Some(partition) = described.partitions.first() {
                    _ = growth.look(topic, &partition.replicas).await;
                }
                topic.check(described).await
            }
            // A single answer may come from a broker with old metadata.
            Ok(None) if !was_missing => Err(Problem::Passing(String::new())),
            Ok(None) => {
                Err(Problem::Lasting(format!("{name} was deleted; export the schemas before a restart")))
            }
            Err(error) => Err(error.clone().into()),
        };
        was_missing = described == Ok(None);
        match &checked {
            Ok(()) if store.fault().is_some() => {
                tracing::info!(topic = name, "the topic of the schemas can be used again");
                store.health.send_replace(Health::Good);
            }
            Err(problem @ Problem::Lasting(reason)) if store.fault().as_ref() != Some(reason) => {
                report(problem);
                store.health.send_replace(Health::Unusable(reason.clone()));
            }
            _ => {}
        }
        let count = store.table().await.registry.conflicts().len();
        if count > std::mem::replace(&mut conflicts, count) {
            tracing::error!(code = "schemas-conflict", count, "schemas of another registry are skipped");
        }
        sleep(CHECK_INTERVAL).await;
    }
}

fn is_done(loading: &watch::Sender<Loading>) -> bool {
    matches!(*loading.borrow(), Loading::Done(_))
}

/// A new leader reveals a truncation by its epochs. Within one epoch, only the range of offsets does.
fn is_truncation(error: &ClientError) -> bool {
    matches!(error, ClientError::NoOffset { .. } | ClientError::LogTruncated { .. })
        || error.code() == Some(ErrorCode::OffsetOutOfRange)
}

/// Old brokers tell no ids.
fn differ(first: Uuid, second: Uuid) -> bool {
    first != second && !first.is_zero() && !second.is_zero()
}

fn replaced(name: &str) -> String {
    format!("{name} was deleted and recreated")
}

fn report(problem: &Problem) {
    match problem {
        Problem::Passing(reason) => tracing::warn!(reason, "the registry waits for its topic"),
        Problem::Lasting(reason) => {
            tracing::error!(code = "schemas-topic", reason, "the registry cannot use its topic")
        }
    }
}
