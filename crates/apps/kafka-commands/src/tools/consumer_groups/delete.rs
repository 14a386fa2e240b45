//! `kafka-consumer-groups --delete` and `--delete-offsets`.

use std::collections::{BTreeMap, BTreeSet};

use client::admin::Admin;
use types::{ErrorCode, TopicPartition};

use super::{chosen, named_partitions, print_error};
use crate::exception::{Exception, Outcome};
use crate::print::Column::{Fitted, Fixed};
use crate::print::{aligned, joined, or, row};
use crate::syntax::Options;
use crate::{connect, say};

/// The result for each group.
pub(super) type Deletions = BTreeMap<String, Result<(), Exception>>;

pub(super) async fn groups(admin: &Admin, options: &Options) -> Outcome {
    let groups = chosen(admin, options).await?;
    connect::reach(admin, "deleteConsumerGroups(api=FIND_COORDINATOR)").await?;
    print("consumer", &deleted(admin, &groups).await?, "");
    Ok(())
}

pub(super) async fn deleted(admin: &Admin, groups: &[String]) -> Outcome<Deletions> {
    let outcomes = admin.delete_groups(groups).await?.into_iter();
    Ok(outcomes.map(|(group, it)| (group, it.map_err(|error| Exception::from(&error)))).collect())
}

/// Prints the results for groups of this kind. `ending` follows the deleted groups if others have failed.
pub(super) fn print(kind: &str, outcomes: &Deletions, ending: &str) {
    let deleted = outcomes.iter().filter(|(_, outcome)| outcome.is_ok());
    let deleted = joined(deleted.map(|(group, _)| format!("'{group}'")), ", ");
    if outcomes.values().all(Result::is_ok) {
        say!("Deletion of requested {kind} groups ({deleted}) was successful.");
        return;
    }
    print_error(format!("Deletion of some {kind} groups failed:"));
    for (group, error) in
        outcomes.iter().filter_map(|(group, outcome)| Some((group, outcome.as_ref().err()?)))
    {
        say!("* Group '{group}' could not be deleted due to: {error}");
    }
    if !deleted.is_empty() {
        say!("\nThese {kind} groups were deleted successfully: {deleted}{ending}");
    }
}

pub(super) async fn offsets(admin: &Admin, options: &Options) -> Outcome {
    let group = options.text("group")?;
    let (partitions, topics) = named_partitions(options)?;
    offsets_in(admin, group, partitions, &topics).await
}

/// Deletes the offsets in some partitions and in whole topics.
pub(super) async fn offsets_in(
    admin: &Admin,
    group: &str,
    mut partitions: BTreeSet<TopicPartition>,
    topics: &[String],
) -> Outcome {
    connect::reach(admin, "describeTopics").await?;
    // By topic and partition; a topic that cannot be described has none.
    let mut errors: BTreeMap<(String, Option<i32>), Option<Exception>> = BTreeMap::new();
    let described = if topics.is_empty() { BTreeMap::new() } else { admin.describe_topics(topics).await? };
    for (name, topic) in described {
        match topic {
            Ok(topic) => partitions
                .extend(topic.partitions.iter().map(|it| TopicPartition::new(name.as_str(), it.index))),
            Err(error) => drop(errors.insert((name, None), Some(Exception::from(&error)))),
        }
    }
    let deleted = admin.delete_group_offsets(group, &partitions).await;
    let error_of =
        |partition| deleted.as_ref().map_or_else(Some, |outcomes| outcomes.get(partition)?.as_ref().err());
    let first = deleted.as_ref().err().or_else(|| partitions.iter().find_map(error_of));
    match first.map(|error| Exception::from(error).code.unwrap_or(ErrorCode::UnknownServerError)) {
        None => say!("Request succeeded for deleting offsets from group {group}."),
        Some(
            code @ (ErrorCode::InvalidGroupId
            | ErrorCode::GroupIdNotFound
            | ErrorCode::GroupAuthorizationFailed
            | ErrorCode::NonEmptyGroup),
        ) => print_error(Exception::of_code(code, None).message),
        Some(
            ErrorCode::GroupSubscribedToTopic
            | ErrorCode::TopicAuthorizationFailed
            | ErrorCode::UnknownTopicOrPartition,
        ) => {
            print_error("Encountered some partition-level error, see the follow-up details.");
        }
        Some(code) => print_error(format!("Encountered some unknown error: {}", code.name())),
    }
    errors.extend(
        partitions
            .iter()
            .map(|it| ((it.topic.to_string(), Some(it.partition.0)), error_of(it).map(Exception::from))),
    );
    let status = |error: Option<Exception>| or(error.map(|error| format!("Error: {error}")), "Successful");
    let mut rows: Vec<_> = errors
        .into_iter()
        .map(|((topic, index), error)| row![topic, or(index, "-"), status(error)])
        .collect();
    rows.sort_by_key(|row| row[..2].concat());
    say!(
        "\n{}",
        aligned(&[Fitted("TOPIC", 15), Fixed("PARTITION", 10), Fixed("STATUS", 15)], &rows, " ").join("\n")
    );
    Ok(())
}
