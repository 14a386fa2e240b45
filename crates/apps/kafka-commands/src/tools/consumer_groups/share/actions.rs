//! `kafka-share-groups --list`, `--delete`, `--delete-offsets` and `--reset-offsets`.

use std::collections::{BTreeMap, BTreeSet};

use client::admin::{Admin, GroupListing, GroupsFilter};
use types::{ErrorCode, Offset};

use super::super::{delete, list, named_partitions, print_error, reset};
use crate::exception::{Exception, Outcome, Stop, all};
use crate::offsets::partitions_of;
use crate::print::Column::{Fitted, Fixed};
use crate::print::{aligned, or, row};
use crate::syntax::Options;
use crate::{complain, connect, say};

pub(super) async fn list(admin: &Admin, options: &Options) -> Outcome {
    if !options.has("state") {
        listed(admin, Vec::new()).await?.iter().for_each(|it| say!("{}", it.group));
        return Ok(());
    }
    let states = list::among(options.text("state")?, &["Stable", "Dead", "Empty"], "state", "states")?;
    let rows: Vec<_> = listed(admin, states).await?.into_iter().map(|it| row![it.group, it.state]).collect();
    aligned(&[Fitted("GROUP", 15), Fixed("STATE", 0)], &rows, " ").iter().for_each(|line| say!("{line}"));
    Ok(())
}

async fn listed(admin: &Admin, states: Vec<String>) -> Outcome<Vec<GroupListing>> {
    connect::reach(admin, connect::LIST_GROUPS).await.map_err(cause)?;
    admin.list_groups_matching(&GroupsFilter { states, types: vec!["Share".to_owned()] }).await.map_err(cause)
}

/// The groups of `--group` or `--all-groups`, sorted.
pub(super) async fn chosen(admin: &Admin, options: &Options) -> Outcome<Vec<String>> {
    if options.has("all-groups") {
        return Ok(listed(admin, Vec::new()).await?.into_iter().map(|it| it.group).collect());
    }
    Ok(BTreeSet::from_iter(options.all("group")).into_iter().map(str::to_owned).collect())
}

pub(super) async fn delete(admin: &Admin, options: &Options) -> Outcome {
    let (known, mut results, mut empty) = (listed(admin, Vec::new()).await?, BTreeMap::new(), Vec::new());
    for group in chosen(admin, options).await? {
        let (code, message) = match known.iter().find(|it| it.group == group) {
            None => (ErrorCode::GroupIdNotFound, format!("Group '{group}' is not a share group.")),
            Some(it) if it.state != "Empty" => {
                (ErrorCode::NonEmptyGroup, format!("Share group '{group}' is not EMPTY."))
            }
            Some(_) => {
                empty.push(group);
                continue;
            }
        };
        results.insert(group, Err(Exception::of_code(code, Some(message))));
    }
    results.extend(
        admin
            .delete_groups(&empty)
            .await?
            .into_iter()
            .map(|(group, it)| (group, it.map_err(|error| Exception::from(&error)))),
    );
    delete::print("share", &results);
    Ok(())
}

pub(super) async fn delete_offsets(admin: &Admin, options: &Options) -> Outcome {
    let topics: BTreeSet<String> = options.all("topic").into_iter().map(str::to_owned).collect();
    connect::reach(admin, "deleteShareGroupOffsets(api=FIND_COORDINATOR)").await?;
    let deleted = admin.delete_share_group_offsets(options.text("group")?, &topics).await;
    let error_of = |topic| {
        deleted.as_ref().map_or_else(Some, |results| results.get(topic)?.as_ref().err()).map(Exception::from)
    };
    if let Some(first) = topics.iter().find_map(error_of) {
        match first.code {
            Some(ErrorCode::TopicAuthorizationFailed | ErrorCode::UnknownTopicOrPartition) => {}
            Some(
                ErrorCode::InvalidGroupId
                | ErrorCode::GroupIdNotFound
                | ErrorCode::GroupAuthorizationFailed
                | ErrorCode::NonEmptyGroup,
            ) => print_error(first.message),
            _ => print_error(format!("Encounter some unknown error: {first}")),
        }
    }
    let rows: Vec<_> = topics
        .iter()
        .map(|topic| {
            row![topic, or(error_of(topic).map(|it| format!("Error: {}", it.message)), "Successful")]
        })
        .collect();
    say!("\n{}", aligned(&[Fitted("TOPIC", 15), Fixed("STATUS", 0)], &rows, " ").join("\n"));
    Ok(())
}

pub(super) async fn reset(admin: &Admin, options: &Options) -> Outcome {
    let group = options.text("group")?;
    connect::reach(admin, "describeShareGroups(api=FIND_COORDINATOR)").await?;
    let refusal = match admin.describe_share_groups(&[group.to_owned()]).await?.into_values().next() {
        Some(Ok(found)) if found.state != "Empty" => Some(format!("Share group '{group}' is not empty.")),
        Some(Err(error)) if error.code() != Some(ErrorCode::GroupIdNotFound) => {
            Some(Exception::from(&error).message)
        }
        _ => None,
    };
    if let Some(refusal) = refusal {
        complain!("{refusal}");
        return Err(Stop::Exit(1));
    }
    let rows = new_offsets(admin, options, group).await.map_err(cause)?;
    reset::print(options, &Vec::from_iter((!rows.is_empty()).then(|| group.to_owned())), &rows);
    Ok(())
}

/// The rows of the plan, which is carried out with `--execute`.
async fn new_offsets(admin: &Admin, options: &Options, group: &str) -> Outcome<Vec<Vec<String>>> {
    let current = all(admin.list_share_group_offsets(group).await?)?;
    let (mut partitions, topics) = named_partitions(options)?;
    partitions.extend(partitions_of(admin, topics).await?.into_keys());
    partitions
        .extend(current.iter().filter(|_| !options.has("topic")).map(|(partition, _)| partition.clone()));
    reset::check_partitions(admin, &partitions).await?;
    let current =
        current.into_iter().filter_map(|(partition, it)| Some((partition, it.start_offset?.0))).collect();
    let offsets = reset::planned(admin, options, group, &partitions, &current).await?;
    if options.has("execute") {
        let starts = offsets.iter().map(|(partition, offset)| (partition.clone(), Offset(*offset))).collect();
        all(admin.alter_share_group_offsets(group, &starts).await?)?;
    }
    Ok(offsets.iter().map(|(it, offset)| row![group, it.topic, it.partition, offset]).collect())
}

/// The failure of a call, as Kafka's command passes it on.
pub(super) fn cause(stop: impl Into<Stop>) -> Stop {
    stop.into().caught(|exception| exception.unwrapped().clone().into())
}
