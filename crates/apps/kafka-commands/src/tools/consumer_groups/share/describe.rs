//! `kafka-share-groups --describe`.

use client::admin::{Admin, GroupDescription, GroupMember};

use super::super::cause;
use super::super::describe::{NONE, assignment, coordinator, partitions};
use super::SHARE;
use crate::exception::{Outcome, all};
use crate::print::Column::{Fitted, Fixed};
use crate::print::{aligned, only, or};
use crate::syntax::Options;
use crate::{complain, connect, say};

pub(super) async fn describe(admin: &Admin, options: &Options) -> Outcome {
    let (groups, is_verbose) = (SHARE.chosen(admin, options).await?, options.has("verbose"));
    connect::reach(admin, "describeShareGroups(api=FIND_COORDINATOR)").await?;
    for (name, mut group) in all(admin.describe_share_groups(&groups).await?)? {
        let is_of_offsets = options.count(&["members", "state"]) == 0;
        group.members.sort_by(|one, other| one.member_id.cmp(&other.member_id));
        let lines = match options.has("members") {
            _ if is_of_offsets => offsets(admin, &name, is_verbose).await?,
            true => members(&group, is_verbose),
            false => state(admin, &group, is_verbose),
        };
        if !is_of_offsets && group.state == "Empty" {
            complain!("\nShare group '{name}' has no active members.");
        }
        if lines.len() > 1 {
            say!("\n{}", lines.join("\n"));
        } else if is_of_offsets {
            say!("\nShare group '{name}' has no offset information.");
        }
    }
    Ok(())
}

async fn offsets(admin: &Admin, group: &str, is_verbose: bool) -> Outcome<Vec<String>> {
    let shown = [true, true, true, is_verbose, true, true];
    // Like Java's admin client, it omits partitions with errors.
    let offsets = admin.list_share_group_offsets(group).await.map_err(cause)?.into_iter();
    let rows = offsets.filter_map(|(partition, offset)| {
        let it = offset.inspect_err(|error| tracing::warn!(%error, "a partition is omitted")).ok()?;
        let (group, topic, index) =
            (group.to_owned(), partition.topic.to_string(), partition.partition.to_string());
        Some(only(
            shown,
            [group, topic, index, or(it.leader_epoch, NONE), or(it.start_offset, NONE), or(it.lag, NONE)],
        ))
    });
    let columns = [
        Fitted("GROUP", 15),
        Fitted("TOPIC", 15),
        Fixed("PARTITION", 10),
        Fixed("LEADER-EPOCH", 13),
        Fixed("START-OFFSET", 13),
        Fixed("LAG", 0),
    ];
    Ok(aligned(&only(shown, columns), &rows.collect::<Vec<_>>(), " "))
}

fn members(group: &GroupDescription, is_verbose: bool) -> Vec<String> {
    let shown = [true, true, true, true, true, is_verbose, true];
    let row = |member: &GroupMember| {
        let count = partitions(&member.assignment).len();
        let cells = [
            group.group.clone(),
            member.member_id.clone(),
            member.host.clone(),
            member.client_id.clone(),
            count.to_string(),
            or(member.target.as_ref().map(|it| it.epoch), NONE),
            if count == 0 { String::new() } else { assignment(&member.assignment) },
        ];
        only(shown, cells)
    };
    let columns = [
        Fitted("GROUP", 15),
        Fitted("CONSUMER-ID", 15),
        Fitted("HOST", 15),
        Fitted("CLIENT-ID", 15),
        Fixed("#PARTITIONS", 12),
        Fixed("MEMBER-EPOCH", 13),
        Fixed("ASSIGNMENT", 0),
    ];
    aligned(&only(shown, columns), &group.members.iter().map(row).collect::<Vec<_>>(), " ")
}

fn state(admin: &Admin, group: &GroupDescription, is_verbose: bool) -> Vec<String> {
    let shown = [true, true, true, is_verbose, is_verbose, true];
    let cells = [
        group.group.clone(),
        coordinator(admin, group),
        group.state.clone(),
        or(group.epochs.map(|it| it.group), NONE),
        or(group.epochs.map(|it| it.assignment), NONE),
        group.members.len().to_string(),
    ];
    let columns = [
        Fitted("GROUP", 15),
        Fitted("COORDINATOR (ID)", 25),
        Fixed("STATE", 15),
        Fixed("GROUP-EPOCH", 12),
        Fixed("ASSIGNMENT-EPOCH", 17),
        Fixed("#MEMBERS", 0),
    ];
    aligned(&only(shown, columns), &[only(shown, cells)], " ")
}
