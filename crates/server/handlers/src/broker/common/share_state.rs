//! The requests of other brokers to the share coordinator, which differ only in the fields of their partitions.

use std::sync::Arc;

use broker::coordinators::share::ShareCoordinator;
use broker::coordinators::{Ask, Unavailable};
use net::Request;
use protocol::Message;
use share_coordinator::{OfPartition, SharePartitionKey, ShareShard, StateError};
use types::{ErrorCode, PartitionIndex, TopicIdPartition, Uuid};

use super::{errors, shard_replies};
use crate::authorizer::{Authorizer, Operation, Resource};
use crate::exchange::{self, Handled};

/// Something for each partition of each topic.
pub(crate) type ByTopic<T> = Vec<(Uuid, Vec<(i32, T)>)>;

/// A partition's answer.
pub(crate) struct Outcome<T> {
    pub(crate) error_code: i16,
    pub(crate) error_message: Option<String>,
    /// `None` after an error.
    pub(crate) answer: Option<T>,
}

impl<T> Outcome<T> {
    fn of(reply: Result<Result<T, StateError>, Unavailable>) -> Self {
        match reply {
            Ok(Ok(answer)) => Self { error_code: 0, error_message: None, answer: Some(answer) },
            Ok(Err(error)) => Self::refused(error.code(), &error),
            Err(error) => Self::refused(errors::unavailable(&error), &error),
        }
    }

    fn refused(error: ErrorCode, words: &dyn ToString) -> Self {
        Self { error_code: error.code(), error_message: Some(words.to_string()), answer: None }
    }
}

/// Asks the shard of each partition. Needs CLUSTER_ACTION. A request without a group, or with a topic without partitions, gets an empty
/// response, as from Kafka.
pub(crate) fn answer<R, T, M>(
    (coordinator, authorizer, request): (&ShareCoordinator, &Authorizer, &Request),
    group_id: &str,
    topics: ByTopic<R>,
    respond: fn(ByTopic<Outcome<T>>) -> M,
) -> Handled
where
    OfPartition<R>: Ask<ShareShard, Answer = Result<T, StateError>> + 'static,
    T: Send + 'static,
    M: Message + 'static,
{
    let named: ByTopic<()> = topics
        .iter()
        .map(|(id, partitions)| (*id, partitions.iter().map(|(index, _)| (*index, ())).collect()))
        .collect();
    if !authorizer.allows(&request.connection, Operation::ClusterAction, Resource::Cluster) {
        let denied = std::iter::repeat_with(|| {
            Outcome::refused(ErrorCode::ClusterAuthorizationFailed, &"only brokers may ask")
        });
        return exchange::answer(&request.header, &respond(filled(named, denied)));
    }
    if group_id.is_empty() || topics.iter().any(|(_, partitions)| partitions.is_empty()) {
        return exchange::answer(&request.header, &respond(Vec::new()));
    }
    let (group_id, mut asked) = (Arc::<str>::from(group_id), Vec::new());
    for (topic_id, partitions) in topics {
        for (index, request) in partitions {
            let partition = TopicIdPartition { topic_id, partition: PartitionIndex(index) };
            asked
                .push(coordinator.ask(&SharePartitionKey { group_id: group_id.clone(), partition }, request));
        }
    }
    shard_replies::answer_all(&request.header, asked, move |replies| {
        respond(filled(named, replies.into_iter().map(Outcome::of)))
    })
}

fn filled<T>(named: ByTopic<()>, mut outcomes: impl Iterator<Item = T>) -> ByTopic<T> {
    let of_topic = |(id, partitions): (Uuid, Vec<(i32, ())>)| {
        (id, partitions.into_iter().map(|(index, ())| index).zip(&mut outcomes).collect())
    };
    named.into_iter().map(of_topic).collect()
}
