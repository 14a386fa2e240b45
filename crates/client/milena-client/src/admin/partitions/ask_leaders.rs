//! Requests that only the leader of a partition answers. They are split by leader, and retried if the leader
//! has changed.

use std::collections::{BTreeMap, BTreeSet};

use tokio::time::Instant;
use types::{ErrorCode, NodeId, TopicName, TopicPartition};

use crate::admin::ask::{Target, passes};
use crate::admin::concurrently::concurrently;
use crate::admin::{Admin, Outcomes};
use crate::call::Call;
use crate::error::ClientError;
use crate::network_client::{AutoCreate, topic_error};

impl Admin {
    /// Sends requests to the leaders of these partitions, all at the same time. `request` creates the request
    /// for the partitions of one leader, and `outcomes` returns the result for each partition in the
    /// response. Once some partition has succeeded, the others are retried until `request_timeout` has passed
    /// since the start.
    pub(in crate::admin) async fn ask_leaders<R: Call, T: Send>(
        &self,
        partitions: impl IntoIterator<Item = TopicPartition>,
        request: impl Fn(&[TopicPartition]) -> R + Sync,
        outcomes: impl Fn(R::Response) -> Vec<(TopicPartition, Result<T, ClientError>)>,
    ) -> Result<Outcomes<TopicPartition, T>, ClientError> {
        let (mut retries, began) = (self.retry_timer(), Instant::now());
        let mut left: BTreeSet<TopicPartition> = partitions.into_iter().collect();
        let mut settled: Outcomes<TopicPartition, T> = Outcomes::new();
        loop {
            let mut again = BTreeMap::new();
            let leaders = self.by_leader(&left, &mut settled, &mut again).await?;
            let asked = leaders.into_iter().map(async |(leader, partitions)| {
                let answer = self.ask_once(Target::Node(leader), &request(&partitions), R::MAX_VERSION).await;
                (partitions, answer)
            });
            for (partitions, answer) in concurrently(asked).await {
                let told =
                    |error: &ClientError| partitions.iter().map(|it| (it.clone(), error.clone())).collect();
                let mut answered: BTreeMap<_, _> = match answer {
                    Ok(answer) => outcomes(answer).into_iter().collect(),
                    Err(error) if error.is_retriable() => {
                        let failed: Vec<_> = told(&error);
                        again.extend(failed);
                        continue;
                    }
                    // If no partition has succeeded so far, the whole call fails.
                    Err(error) if settled.values().all(Result::is_err) => return Err(error),
                    Err(error) => {
                        told(&error).into_iter().map(|(partition, error)| (partition, Err(error))).collect()
                    }
                };
                for partition in partitions {
                    let outcome = answered.remove(&partition);
                    match outcome.unwrap_or_else(|| Err(unanswered::<R>(&partition))) {
                        Err(error) if is_passing(&error) => drop(again.insert(partition, error)),
                        outcome => drop(settled.insert(partition, outcome)),
                    }
                }
            }
            left.retain(|partition| again.contains_key(partition));
            let others_wait = settled.values().any(Result::is_ok);
            let is_late = others_wait && began.elapsed() >= self.client().config().request_timeout;
            if left.is_empty() || is_late || !retries.back_off().await {
                let given_up = again.into_iter().map(|(partition, error)| (partition, Err(error)));
                settled.extend(given_up);
                return Ok(settled);
            }
            // The leader may have changed. An error is only logged, because the next attempt will fail with
            // it.
            let topics: BTreeSet<_> = left.iter().map(|partition| partition.topic.clone()).collect();
            let topics: Vec<_> = topics.into_iter().collect();
            if let Err(error) = self.client().refresh(&topics, AutoCreate::Forbidden).await {
                tracing::debug!(%error, "metadata not refreshed");
            }
        }
    }

    /// Groups the partitions by leader. Partitions without a leader are added to `again`, those that do not
    /// exist to `settled`.
    async fn by_leader<T>(
        &self,
        partitions: &BTreeSet<TopicPartition>,
        settled: &mut Outcomes<TopicPartition, T>,
        again: &mut BTreeMap<TopicPartition, ClientError>,
    ) -> Result<BTreeMap<NodeId, Vec<TopicPartition>>, ClientError> {
        let unknown = self.learn_topics(partitions).await?;
        let metadata = self.client().snapshot();
        let mut leaders: BTreeMap<NodeId, Vec<TopicPartition>> = BTreeMap::new();
        for partition in partitions {
            let Some(topic) = metadata.topics.get(&partition.topic) else {
                let code = unknown.get(&partition.topic).copied();
                let error = topic_error(&partition.topic, code.unwrap_or(ErrorCode::UnknownTopicOrPartition));
                match is_passing(&error) {
                    true => drop(again.insert(partition.clone(), error)),
                    false => drop(settled.insert(partition.clone(), Err(error))),
                }
                continue;
            };
            match topic.partition(partition.partition) {
                None => {
                    let error = ClientError::NoSuchPartition {
                        topic: partition.topic.to_string(),
                        partition: partition.partition.0,
                        partitions: topic.partitions.len() as i32,
                    };
                    settled.insert(partition.clone(), Err(error));
                }
                Some(known) => match known.leader {
                    Some(leader) => leaders.entry(leader).or_default().push(partition.clone()),
                    None => {
                        let error = topic_error(&partition.to_string(), ErrorCode::LeaderNotAvailable);
                        again.insert(partition.clone(), error);
                    }
                },
            }
        }
        Ok(leaders)
    }

    /// Requests metadata for all topics that are not in the cache, or may have got partitions since, in one
    /// request. Returns the error code of each topic that is still unknown.
    async fn learn_topics(
        &self,
        partitions: &BTreeSet<TopicPartition>,
    ) -> Result<BTreeMap<TopicName, ErrorCode>, ClientError> {
        let known = self.client().snapshot();
        let is_unknown = |it: &&TopicPartition| {
            known.topics.get(&it.topic).is_none_or(|topic| topic.partition(it.partition).is_none())
        };
        let unknown: BTreeSet<TopicName> =
            partitions.iter().filter(is_unknown).map(|it| it.topic.clone()).collect();
        let unknown = Vec::from_iter(unknown);
        if unknown.is_empty() {
            return Ok(BTreeMap::new());
        }
        let ask = || self.client().refresh_topics(&unknown, AutoCreate::Forbidden);
        Ok(self.retry_timer().retry(ask).await?.into_iter().collect())
    }
}

fn unanswered<R: Call>(partition: &TopicPartition) -> ClientError {
    ClientError::malformed(R::API, format!("no response for {partition}"))
}

fn is_passing(error: &ClientError) -> bool {
    matches!(error, ClientError::Topic { code, .. } if passes(*code))
}

/// Groups partition indexes by topic, as requests contain them.
pub(super) fn by_topic(partitions: &[TopicPartition]) -> BTreeMap<&str, Vec<i32>> {
    let mut topics: BTreeMap<&str, Vec<i32>> = BTreeMap::new();
    for partition in partitions {
        topics.entry(&partition.topic).or_default().push(partition.partition.0);
    }
    topics
}
