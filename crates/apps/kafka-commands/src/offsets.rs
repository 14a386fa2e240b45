//! The offsets of partitions, for the commands that reset groups or begin to read somewhere.

use std::collections::BTreeMap;

use client::admin::{Admin, OffsetSpec, OffsetToCommit};
use client::consumer::IsolationLevel;
use io::Clock;
use types::{ErrorCode, Offset, TopicPartition};

use crate::exception::{Exception, Outcome, Stop, all};
use crate::print::joined;

pub(crate) type Offsets = BTreeMap<TopicPartition, i64>;

/// The partitions of topics, and whether each has a leader.
pub(crate) async fn partitions_of(
    admin: &Admin,
    topics: Vec<String>,
) -> Outcome<BTreeMap<TopicPartition, bool>> {
    let mut partitions = BTreeMap::new();
    if !topics.is_empty() {
        for (name, topic) in all(admin.describe_topics(&topics).await?)? {
            partitions.extend(
                topic
                    .partitions
                    .iter()
                    .map(|it| (TopicPartition::new(name.as_str(), it.index), it.leader.is_some())),
            );
        }
    }
    Ok(partitions)
}

/// The offsets of those partitions that have such a one.
pub(crate) async fn listed(
    admin: &Admin,
    partitions: impl Iterator<Item = &TopicPartition>,
    spec: OffsetSpec,
) -> Outcome<Offsets> {
    let queries = partitions.map(|partition| (partition.clone(), spec)).collect();
    let found = async { all(admin.list_offsets(&queries, IsolationLevel::ReadUncommitted).await?) };
    let found = found.await.map_err(Stop::unchecked)?;
    Ok(found.into_iter().filter_map(|(partition, it)| Some((partition, it.offset?.0))).collect())
}

/// Commits offsets for a group without members.
pub(crate) async fn commit(admin: &Admin, group: &str, offsets: &Offsets) -> Outcome {
    let to_commit = |offset: &i64| OffsetToCommit {
        offset: Offset(*offset),
        leader_epoch: None,
        metadata: String::new(),
    };
    let commits = offsets.iter().map(|(partition, offset)| (partition.clone(), to_commit(offset))).collect();
    let mut refused = admin.alter_group_offsets(group, &commits).await?;
    refused.retain(|_, outcome| outcome.is_err());
    let message = format!(
        "Failed altering group offsets for the following partitions: [{}]",
        joined(refused.keys(), ", ")
    );
    all(refused).map(drop).map_err(|stop| {
        stop.worded(ErrorCode::GroupAuthorizationFailed, &message)
            .worded(ErrorCode::UnknownMemberId, &message)
    })
}

/// Milliseconds since 1970 of `2026-11-21T15:04:05.000`, in UTC unless a zone follows.
pub(crate) fn time_ms(text: &str) -> Outcome<i64> {
    let unparsed = |message: String| Stop::from(Exception::new("java.text.ParseException", message));
    let Some((_, time)) = text.split_once('T') else {
        return Err(unparsed(
            "Error parsing timestamp. It does not contain a 'T' according to ISO8601 format".to_owned(),
        ));
    };
    let zone = if time.contains(['+', '-', 'Z']) { "" } else { "Z" };
    let parsed = record_formats::datetime::parse_ms(text).ok().filter(|_| time.contains('.'));
    parsed.ok_or_else(|| unparsed(format!("Unparseable date: \"{text}{zone}\"")))
}

/// Milliseconds since 1970 of the time that is a duration ago, such as `PT5M`.
pub(crate) fn time_ms_before(text: &str) -> Outcome<i64> {
    let duration = client::settings::iso_duration(text).ok_or_else(|| {
        Exception::new("java.time.format.DateTimeParseException", "Text cannot be parsed to a Duration")
    })?;
    let ago_ms = i64::try_from(duration.as_millis()).unwrap_or(i64::MAX);
    Ok(Clock::System.now_ms().saturating_sub(ago_ms).max(0))
}
