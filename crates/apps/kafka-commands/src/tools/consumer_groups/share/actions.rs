//! `kafka-share-groups --delete`, `--delete-offsets` and `--reset-offsets`.

use std::collections::BTreeSet;

use client::admin::Admin;
use types::{ErrorCode, Offset};

use super::super::{cause, delete, named_partitions, print_error, reset};
use super::SHARE;
use crate::exception::{Exception, Outcome, Stop, all};
use crate::offsets::partitions_of;
use crate::print::Column::{Fitted, Fixed};
use crate::print::{aligned, or, row};
use crate::syntax::Options;
use crate::{complain, connect, say};

pub(super) async fn delete(admin: &Admin, options: &Options) -> Outcome {
    delete::print("share", &SHARE.doomed(admin, options).await?.delete(admin).await?, "");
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
