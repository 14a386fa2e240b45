//! `kafka-consumer-groups --describe`.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use client::admin::{Admin, GroupDescription, GroupMember, OffsetSpec};
use client::consumer::IsolationLevel;
use types::{NodeId, Offset, PartitionIndex, TopicPartition};

use super::chosen;
use crate::exception::{Outcome, Stop, all};
use crate::print::Column::{Fitted, Fixed};
use crate::print::{aligned, joined, only, or, row};
use crate::syntax::Options;
use crate::{complain, connect, say};

/// What a cell without a value shows.
pub(super) const NONE: &str = "-";

type Assignment = [(String, Vec<PartitionIndex>)];

pub(super) async fn describe(admin: &Admin, options: &Options) -> Outcome {
    let (groups, is_verbose) = (chosen(admin, options).await?, options.has("verbose"));
    connect::reach(admin, "describeConsumerGroups(api=FIND_COORDINATOR)").await?;
    for (name, group) in all(admin.describe_groups(&groups).await?)? {
        let (lines, ending) = if options.has("members") {
            (members(&group, is_verbose), if is_verbose { "" } else { " " })
        } else if options.has("state") {
            (state(admin, &group, is_verbose), "")
        } else {
            (offsets(admin, &group, is_verbose).await.map_err(Stop::unchecked)?, "")
        };
        match group.state.as_str() {
            "Empty" => complain!("\nConsumer group '{name}' has no active members."),
            "Stable" => {}
            _ => complain!("\nWarning: Consumer group '{name}' is rebalancing."),
        }
        if lines.len() > 1 || options.has("members") {
            say!("\n{}{ending}", lines.join(&format!("{ending}\n")));
        }
    }
    Ok(())
}

pub(super) fn partitions(assignment: &Assignment) -> BTreeSet<TopicPartition> {
    let of_topics = assignment
        .iter()
        .map(|(topic, indexes)| indexes.iter().map(|index| TopicPartition::new(topic.as_str(), *index)));
    of_topics.flatten().collect()
}

async fn offsets(admin: &Admin, group: &GroupDescription, is_verbose: bool) -> Outcome<Vec<String>> {
    let committed = admin.list_group_offsets(&group.group).await?;
    let mut owners: Vec<_> =
        group.members.iter().map(|member| (Some(member), partitions(&member.assignment))).collect();
    owners.sort_by_key(|(_, partitions)| Reverse(partitions.len()));
    let is_assigned =
        |partition: &TopicPartition| owners.iter().any(|(_, partitions)| partitions.contains(partition));
    let unassigned = committed.keys().filter(|partition| !is_assigned(partition)).cloned().collect();
    owners.push((None, unassigned));
    let ends = end_offsets(admin, owners.iter().flat_map(|(_, partitions)| partitions).collect()).await?;
    let shown = [true, true, true, is_verbose, true, true, true, true, true, true];
    let row = |member: Option<&GroupMember>, partition: &TopicPartition| {
        let (committed, end) = (committed.get(partition), ends.get(partition));
        let lag = committed.zip(end).map(|(committed, end)| end.0 - committed.offset.0);
        let cells = [
            group.group.clone(),
            partition.topic.to_string(),
            partition.partition.to_string(),
            or(committed.and_then(|it| it.leader_epoch), NONE),
            or(committed.map(|it| it.offset), NONE),
            or(end, NONE),
            or(lag, NONE),
            or(member.map(|it| &it.member_id), NONE),
            or(member.map(|it| &it.host), NONE),
            or(member.map(|it| &it.client_id), NONE),
        ];
        only(shown, cells)
    };
    let rows: Vec<_> =
        owners.iter().flat_map(|(member, all)| all.iter().map(|partition| row(*member, partition))).collect();
    let columns = [
        Fitted("GROUP", 15),
        Fitted("TOPIC", 15),
        Fixed("PARTITION", 10),
        Fixed("LEADER-EPOCH", 15),
        Fixed("CURRENT-OFFSET", 15),
        Fixed("LOG-END-OFFSET", 15),
        Fixed("LAG", 15),
        Fitted("CONSUMER-ID", 15),
        Fitted("HOST", 15),
        Fixed("CLIENT-ID", 0),
    ];
    Ok(aligned(&only(shown, columns), &rows, " "))
}

/// The ends of those partitions that have a leader.
async fn end_offsets(
    admin: &Admin,
    wanted: BTreeSet<&TopicPartition>,
) -> Outcome<BTreeMap<TopicPartition, Offset>> {
    let topics: BTreeSet<String> = wanted.iter().map(|partition| partition.topic.to_string()).collect();
    if topics.is_empty() {
        return Ok(BTreeMap::new());
    }
    let mut queries = BTreeMap::new();
    for (name, topic) in all(admin.describe_topics(&Vec::from_iter(topics)).await?)? {
        let led = topic
            .partitions
            .iter()
            .filter(|it| it.leader.is_some())
            .map(|it| TopicPartition::new(name.as_str(), it.index));
        queries.extend(
            led.filter(|partition| wanted.contains(partition))
                .map(|partition| (partition, OffsetSpec::Latest)),
        );
    }
    let ends = all(admin.list_offsets(&queries, IsolationLevel::ReadUncommitted).await?)?;
    Ok(ends.into_iter().filter_map(|(partition, end)| Some((partition, end.offset?))).collect())
}

fn members(group: &GroupDescription, is_verbose: bool) -> Vec<String> {
    let is_classic = |member: &GroupMember| member.target.as_ref()?.is_classic;
    let has_instances =
        group.members.iter().any(|it| it.instance_id.as_ref().is_some_and(|id| !id.is_empty()));
    let is_mixed =
        [true, false].iter().all(|kind| group.members.iter().any(|it| is_classic(it) == Some(*kind)));
    let shown = [
        true,
        true,
        has_instances,
        true,
        true,
        true,
        is_verbose,
        is_verbose,
        is_verbose,
        is_verbose,
        is_verbose && is_mixed,
    ];
    let row = |member: &GroupMember| {
        let target = member.target.as_ref();
        let cells = [
            group.group.clone(),
            member.member_id.clone(),
            or(member.instance_id.as_ref(), ""),
            member.host.clone(),
            member.client_id.clone(),
            partitions(&member.assignment).len().to_string(),
            or(target.map(|it| it.epoch), NONE),
            assignment(&member.assignment),
            or(group.epochs.map(|it| it.assignment), NONE),
            assignment(target.map_or(&[], |it| &it.assignment)),
            or(is_classic(member).map(|is_classic| !is_classic), NONE),
        ];
        only(shown, cells)
    };
    let columns = [
        Fitted("GROUP", 15),
        Fitted("CONSUMER-ID", 15),
        Fitted("GROUP-INSTANCE-ID", 17),
        Fitted("HOST", 15),
        Fitted("CLIENT-ID", 15),
        Fixed("#PARTITIONS", 15),
        Fixed("CURRENT-EPOCH", 15),
        Fitted("CURRENT-ASSIGNMENT", 20),
        Fixed("TARGET-EPOCH", 15),
        Fitted("TARGET-ASSIGNMENT", 20),
        Fixed("UPGRADED", 0),
    ];
    aligned(&only(shown, columns), &group.members.iter().map(row).collect::<Vec<_>>(), " ")
}

/// `a:0,1;b:2`.
pub(super) fn assignment(assignment: &Assignment) -> String {
    let topics = assignment.iter().filter(|(_, indexes)| !indexes.is_empty());
    let topics: BTreeSet<String> = topics
        .map(|(topic, indexes)| format!("{topic}:{}", joined(indexes.iter().collect::<BTreeSet<_>>(), ",")))
        .collect();
    if topics.is_empty() { NONE.to_owned() } else { joined(topics, ";") }
}

pub(super) fn coordinator(admin: &Admin, group: &GroupDescription) -> String {
    format!("{}  ({})", address(admin, group.coordinator), group.coordinator)
}

pub(super) fn address(admin: &Admin, node: NodeId) -> String {
    or(admin.client().metadata().nodes.get(&node), NONE).replace(['[', ']'], "")
}

fn state(admin: &Admin, group: &GroupDescription, is_verbose: bool) -> Vec<String> {
    let mut cells = row![
        group.group,
        coordinator(admin, group),
        if group.protocol.is_empty() { NONE } else { &group.protocol },
        group.state,
        group.members.len(),
    ];
    let mut columns = vec![
        Fitted("GROUP", 15),
        Fitted("COORDINATOR (ID)", 25),
        Fixed("ASSIGNMENT-STRATEGY", 20),
        Fixed("STATE", 20),
        Fixed("#MEMBERS", 0),
    ];
    if is_verbose {
        cells.splice(
            4..4,
            [or(group.epochs.map(|it| it.group), NONE), or(group.epochs.map(|it| it.assignment), NONE)],
        );
        columns.splice(4..4, [Fixed("GROUP-EPOCH", 15), Fixed("TARGET-ASSIGNMENT-EPOCH", 25)]);
    }
    aligned(&columns, &[cells], " ")
}
