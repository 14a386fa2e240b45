//! What the news from the coordinator mean for a worker.

use std::time::Duration;

use client::ClientError;
use client::admin::waits::other_topology;
use client::group::streams::{GroupView, MembershipEnd, Status};
use tokio::time::Instant;
use types::ErrorCode;

use crate::error::{Fault, StreamsError};
use crate::rules::patience::Patience;

/// Fails if the worker must not continue with its tasks. Topics may be missing for `limit`.
pub(super) fn check(
    view: &GroupView,
    missing_topics: &mut Patience,
    now: Instant,
    limit: Duration,
) -> Result<(), Fault> {
    check_member(view)?;
    let text =
        |wanted| view.statuses.iter().find(|(status, _)| *status == wanted).map(|(_, text)| text.clone());
    if let Some(text) = text(Status::ShutdownApplication) {
        return Err(StreamsError::ShutdownRequested(text).into());
    }
    let with_advice = |text| {
        format!(
            "{text} (internal topics need the CREATE permission, and enough brokers for replication.factor)"
        )
    };
    let missing = text(Status::MissingSourceTopics).or(text(Status::MissingInternalTopics).map(with_advice));
    if missing.is_none() {
        missing_topics.succeeded();
    }
    let overdue = missing.filter(|_| missing_topics.failed(now, limit).is_none());
    text(Status::IncorrectlyPartitionedTopics)
        .or(overdue)
        .map_or(Ok(()), |text| Err(StreamsError::Topics(text).into()))
}

/// Fails if the tasks may have another owner, whose changelogs must not get stale rows.
pub(super) fn check_member(view: &GroupView) -> Result<(), Fault> {
    view.end.as_ref().map_or(Ok(()), |end| Err(ended(end)))
}

/// Whether the member has tasks, or has no reason to expect any.
pub(super) fn is_assigned(view: &GroupView) -> bool {
    let expects_tasks = view.statuses.iter().any(|(status, _)| *status != Status::Other);
    view.has_joined && (!view.target.active.is_empty() || !expects_tasks)
}

fn ended(end: &MembershipEnd) -> Fault {
    match end {
        MembershipEnd::Fenced => Fault::Transient("the coordinator has removed the member".into()),
        MembershipEnd::TooSlow => Fault::Transient("the worker was blocked for max.poll.interval.ms".into()),
        MembershipEnd::Failed(
            ClientError::UnsupportedApi { .. }
            | ClientError::Topic { code: ErrorCode::UnsupportedVersion, .. },
        ) => StreamsError::NoStreamsGroups.into(),
        MembershipEnd::Failed(ClientError::Topic {
            code: ErrorCode::InvalidRequest,
            message: Some(text),
            ..
        }) if other_topology::is_meant_by(text) => StreamsError::OtherTopology.into(),
        // Apache Kafka also says this to the member that has the instance id, if it has not heard it leave.
        MembershipEnd::Failed(error) if error.code() == Some(ErrorCode::UnreleasedInstanceId) => {
            Fault::Transient(error.to_string())
        }
        MembershipEnd::Failed(error) => match error.code() {
            Some(ErrorCode::InconsistentGroupProtocol | ErrorCode::GroupIdNotFound) => {
                let text = format!(
                    "they run Java, another group.protocol, or a topology with other sources or stores. Stop them, and \
                     wait until the group is empty ({error})"
                );
                StreamsError::OtherMembers(text).into()
            }
            Some(ErrorCode::FencedInstanceId | ErrorCode::GroupAuthorizationFailed) => error.clone().into(),
            _ => StreamsError::Client(error.clone()).into(),
        },
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn missing_topics_get_time_and_conflicting_ones_get_none() {
        let verdicts = |status| {
            let view = GroupView { statuses: vec![(status, "orders".into())], ..GroupView::default() };
            let (mut patience, now, limit) = (Patience::default(), Instant::now(), Duration::from_secs(60));
            [now, now + limit].map(|now| check(&view, &mut patience, now, limit).is_ok())
        };
        assert_eq!(verdicts(Status::AssignmentDelayed), [true, true]);
        assert_eq!(verdicts(Status::MissingInternalTopics), [true, false]);
        assert_eq!(verdicts(Status::IncorrectlyPartitionedTopics), [false, false]);
    }

    #[test]
    fn a_broker_without_the_api_has_no_streams_groups() {
        let error = ClientError::unsupported_api("old:9092".into(), "StreamsGroupHeartbeat");
        assert!(matches!(ended(&MembershipEnd::Failed(error)), Fault::Fatal(StreamsError::NoStreamsGroups)));
    }
}
