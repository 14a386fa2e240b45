//! What an instance reads: topics as a member of its group, or partitions of its own choice.

use serde::Deserialize;
use types::TopicPartition;

use super::instance::held;
use crate::call::{Answer, Call, no_content};
use crate::error::{Code, Result};
use crate::fields::Quotable;
use crate::json::object;

/// An instance keeps state for each topic or partition that a request names, whether it exists or not.
const NAMED_MAX: usize = 10_000;

#[derive(Deserialize)]
struct Subscription {
    topics: Option<Vec<String>>,
    topic_pattern: Option<String>,
}

#[derive(Deserialize)]
struct Partitions {
    partitions: Vec<Partition>,
}

#[derive(Deserialize)]
struct Partition {
    topic: String,
    partition: Quotable<i32>,
}

pub(crate) async fn subscribe(mut call: Call) -> Answer {
    let wanted: Subscription = call.body().await?;
    let mut instance = held(&call).await?;
    instance.commit_answered().await;
    match (wanted.topics, wanted.topic_pattern) {
        (Some(topics), None) if topics.is_empty() => instance.consumer.unsubscribe().await,
        (Some(topics), None) => instance.consumer.subscribe(limited(topics)?)?,
        (None, Some(pattern)) if pattern.len() > NAMED_MAX => {
            return Err(Code::TooLarge.because(format!("the pattern has more than {NAMED_MAX} bytes")));
        }
        (None, Some(pattern)) => instance.consumer.subscribe_pattern(&pattern)?,
        _ => return Err(Code::IllegalState.because("a subscription has either topics or a topic_pattern")),
    }
    no_content()
}

pub(crate) async fn topics(call: Call) -> Answer {
    let topics = Vec::from_iter(held(&call).await?.consumer.subscription());
    call.ok(&object! { "topics": topics })
}

pub(crate) async fn unsubscribe(call: Call) -> Answer {
    let mut instance = held(&call).await?;
    instance.commit_answered().await;
    instance.consumer.unsubscribe().await;
    no_content()
}

pub(crate) async fn assign(mut call: Call) -> Answer {
    let partitions = named_partitions(&mut call).await?;
    let mut instance = held(&call).await?;
    instance.commit_answered().await;
    instance.consumer.assign(partitions)?;
    no_content()
}

pub(crate) async fn assignment(call: Call) -> Answer {
    let assigned = held(&call).await?.consumer.assignment();
    let partitions = assigned.iter().map(|it| object! { "topic": it.topic, "partition": it.partition });
    call.ok(&object! { "partitions": partitions.collect::<Vec<_>>() })
}

/// The partitions in the body.
#[io::boxed]
pub(super) async fn named_partitions(call: &mut Call) -> Result<Vec<TopicPartition>> {
    let named = limited(call.body::<Partitions>().await?.partitions)?;
    Ok(named.into_iter().map(|it| TopicPartition::new(it.topic, it.partition.0)).collect())
}

pub(super) fn limited<T>(named: Vec<T>) -> Result<Vec<T>> {
    match named.len() {
        ..=NAMED_MAX => Ok(named),
        _ => Err(Code::TooLarge.because(format!("a request names at most {NAMED_MAX} topics or partitions"))),
    }
}
