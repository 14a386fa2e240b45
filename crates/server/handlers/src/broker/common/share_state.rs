//! The requests of other brokers to the share coordinator, which differ only in the fields of their partitions.

use std::sync::Arc;

use broker::coordinators::Ask;
use broker::coordinators::share::ShareCoordinator;
use net::Request;
use protocol::messages;
use share_coordinator::{OfPartition, SharePartitionKey, ShareShard, StateError};
use types::{ErrorCode, PartitionIndex, TopicIdPartition, Uuid};

use super::{errors, shard_replies};
use crate::authorizer::{Authorizer, Operation, Resource};
use crate::exchange::{self, Handled};

/// Something for each partition of each topic.
type ByTopic<T> = Vec<(Uuid, Vec<(i32, T)>)>;

/// An error code and its message.
type Refusal = (ErrorCode, String);

/// One of these requests.
pub(crate) trait StateRequest: protocol::Request<Response: 'static> + 'static {
    /// What it says about a partition.
    type Data;
    /// What the response says.
    type Result;

    /// The group and its partitions.
    fn into_parts(self) -> (String, ByTopic<Self::Data>);

    /// Adds the indexes and errors to the results.
    fn response(topics: ByTopic<Result<Self::Result, Refusal>>) -> Self::Response;
}

macro_rules! state_requests {
    ($($asked:ident::$request:ident => $told:ident::$topic:ident;)*) => {$(
        impl StateRequest for messages::$asked::$request {
            type Data = messages::$asked::PartitionData;
            type Result = messages::$told::PartitionResult;

            fn into_parts(self) -> (String, ByTopic<Self::Data>) {
                let indexed = |all: Vec<Self::Data>| all.into_iter().map(|data| (data.partition, data)).collect();
                (self.group_id, self.topics.into_iter().map(|it| (it.topic_id, indexed(it.partitions))).collect())
            }

            fn response(topics: ByTopic<Result<Self::Result, Refusal>>) -> Self::Response {
                let to_result = |(partition, result): (i32, Result<_, Refusal>)| match result {
                    Ok(result) => Self::Result { partition, error_message: None, ..result },
                    Err((error, words)) => {
                        Self::Result { partition, error_code: error.code(), error_message: Some(words), ..Default::default() }
                    }
                };
                let results = topics.into_iter().map(|(topic_id, partitions)| messages::$told::$topic {
                    topic_id,
                    partitions: partitions.into_iter().map(to_result).collect(),
                    ..Default::default()
                });
                Self::Response { results: results.collect(), ..Default::default() }
            }
        }
    )*};
}

state_requests! {
    delete_share_group_state_request::DeleteShareGroupStateRequest => delete_share_group_state_response::DeleteStateResult;
    initialize_share_group_state_request::InitializeShareGroupStateRequest => initialize_share_group_state_response::InitializeStateResult;
    read_share_group_state_request::ReadShareGroupStateRequest => read_share_group_state_response::ReadStateResult;
    read_share_group_state_summary_request::ReadShareGroupStateSummaryRequest => read_share_group_state_summary_response::ReadStateSummaryResult;
    write_share_group_state_request::WriteShareGroupStateRequest => write_share_group_state_response::WriteStateResult;
}

/// Asks the shard of each partition. Needs CLUSTER_ACTION. A request without a group, or with a topic without partitions, gets an empty
/// response, as from Kafka.
pub(crate) fn answer<R, T, M>(
    (coordinator, authorizer, request): (&ShareCoordinator, &Authorizer, &Request),
    body: M,
    to_request: fn(&M::Data) -> R,
    to_result: fn(T) -> M::Result,
) -> Handled
where
    OfPartition<R>: Ask<ShareShard, Answer = Result<T, StateError>> + 'static,
    T: Send + 'static,
    M: StateRequest,
{
    let (group_id, topics) = body.into_parts();
    let named: ByTopic<()> = topics
        .iter()
        .map(|(id, partitions)| (*id, partitions.iter().map(|(index, _)| (*index, ())).collect()))
        .collect();
    if !authorizer.allows(request, Operation::ClusterAction, Resource::Cluster) {
        let denied = std::iter::repeat_with(|| {
            Err((ErrorCode::ClusterAuthorizationFailed, "only brokers may ask".to_owned()))
        });
        return exchange::answer(&request.header, &M::response(filled(named, denied)));
    }
    if group_id.is_empty() || topics.iter().any(|(_, partitions)| partitions.is_empty()) {
        return exchange::answer(&request.header, &M::response(Vec::new()));
    }
    let (group_id, mut asked) = (Arc::<str>::from(group_id), Vec::new());
    for (topic_id, partitions) in topics {
        for (index, data) in partitions {
            let partition = TopicIdPartition { topic_id, partition: PartitionIndex(index) };
            asked.push(
                coordinator
                    .ask(&SharePartitionKey { group_id: group_id.clone(), partition }, to_request(&data)),
            );
        }
    }
    shard_replies::answer_all(&request.header, asked, move |replies| {
        let results = replies.into_iter().map(|reply| match reply {
            Ok(answer) => answer.map(to_result).map_err(|error| (error.code(), error.to_string())),
            Err(error) => Err((errors::unavailable(&error), error.to_string())),
        });
        M::response(filled(named, results))
    })
}

fn filled<T>(named: ByTopic<()>, mut outcomes: impl Iterator<Item = T>) -> ByTopic<T> {
    let of_topic = |(id, partitions): (Uuid, Vec<(i32, ())>)| {
        (id, partitions.into_iter().map(|(index, ())| index).zip(&mut outcomes).collect())
    };
    named.into_iter().map(of_topic).collect()
}
