//! `milena group describe`.

use std::collections::BTreeMap;

use clap::Args;
use client::admin::{Admin, GroupMember, OffsetSpec};
use client::consumer::IsolationLevel;
use operations::any_group::{self, Described, Group, GroupType};
use operations::arguments::AskArguments;
use operations::caller::Caller;
use operations::connect::with_short_timeouts;
use operations::{completion, extent, missing};
use terminal::failure::Failure;
use terminal::output::{Column, Report, Value, View, column, wide, words};
use types::{ErrorCode, TopicPartition};

use super::tasks;

const FACTS: &[Column] = &[
    column("group", "name"),
    column("state", "state"),
    column("coordinator", "coordinator"),
    column("assignor", "protocol"),
    column("lag", "lag"),
    wide("type", "type"),
    wide("epoch", "epoch"),
    wide("assigned in", "assignment_epoch"),
];

const OFFSETS: &[Column] = &[
    column("TOPIC", "topic"),
    column("PARTITION", "partition"),
    column("COMMITTED", "committed"),
    column("END", "end"),
    column("LAG", "lag"),
    column("CLIENT", "client_id"),
    wide("DELETED", "deleted"),
    wide("HOST", "host"),
    wide("MEMBER", "member_id"),
];

const MEMBERS: &[Column] = &[
    column("CLIENT", "client_id"),
    column("HOST", "host"),
    column("PARTITIONS", "partition_count"),
    wide("INSTANCE", "instance_id"),
    wide("MEMBER", "member_id"),
    wide("ASSIGNMENT", "assignment"),
    wide("EPOCH", "epoch"),
    wide("TARGET", "target"),
];

#[derive(Args, Clone, Debug)]
pub struct DescribeArguments {
    /// The groups.
    #[arg(required = true, value_name = "GROUP", add = completion::groups())]
    pub groups: Vec<String>,

    #[command(flatten)]
    pub ask: AskArguments,
}

pub(crate) fn describe(arguments: &DescribeArguments, caller: &Caller<'_>) -> Result<(), Failure> {
    let (items, failures) = caller.ask(&arguments.ask, async |admin| {
        let described = any_group::describe(admin, &arguments.groups).await?;
        let (found, failures) = missing::settle(admin, described).await;
        let mut items = Vec::new();
        for (_, group) in found {
            items.push(item(admin, caller, group).await?);
        }
        Ok((items, failures))
    })?;
    let view = View::Pages {
        facts: FACTS,
        tables: &[
            ("offsets", OFFSETS),
            ("members", MEMBERS),
            ("tasks", tasks::TASKS),
            ("subtopologies", tasks::SUBTOPOLOGIES),
        ],
    };
    caller.show(&arguments.ask, Report::many(items, view))?;
    Failure::of_all(failures)
}

async fn item(
    admin: &Admin,
    caller: &Caller<'_>,
    Described { common: group, streams }: Described,
) -> Result<Value, Failure> {
    let committed = Group::new(admin, &group.group, Some(group.clone())).positions().await?;
    let group_type = GroupType::of(&group);
    // The partitions of a share group belong to no single member.
    let readers: BTreeMap<TopicPartition, &GroupMember> = group
        .members
        .iter()
        .filter(|_| group_type != GroupType::Share)
        .flat_map(|member| {
            member.assignment.iter().flat_map(move |(topic, partitions)| {
                partitions.iter().map(move |index| (TopicPartition::new(topic.as_str(), *index), member))
            })
        })
        .collect();
    let queries = committed.keys().chain(readers.keys()).map(|it| (it.clone(), OffsetSpec::Latest)).collect();
    let admin = &with_short_timeouts(admin);
    let ends = admin.list_offsets(&queries, IsolationLevel::ReadUncommitted).await?;
    let starts = extent::starts(admin, &ends).await?;
    let mut all_deleted = 0;
    let mut total = (!queries.is_empty()).then_some(0);
    let (mut offsets, mut errors) = (Vec::new(), Vec::new());
    for partition in queries.keys() {
        // A deleted topic has no end offset, and its committed offsets have no lag.
        let end = ends.get(partition).and_then(|outcome| outcome.as_ref().ok()?.offset);
        let error = ends.get(partition).and_then(|it| it.as_ref().err());
        let error = error.or_else(|| committed.get(partition)?.as_ref().err());
        errors.extend(error.filter(|error| error.code() != Some(ErrorCode::UnknownTopicOrPartition)));
        let position = committed.get(partition).and_then(|it| it.clone().ok()).unwrap_or_default();
        let (committed, start) = (position.offset, starts.get(partition).copied());
        let lag = position.lag_in(start, end);
        let deleted = start.zip(committed).map(|(start, committed)| (start.0 - committed.0).max(0));
        all_deleted += deleted.unwrap_or(0);
        // A deleted topic has no records to read.
        total = if end.is_none() { total } else { total.zip(lag).map(|(total, lag)| total + lag) };
        let reader = readers.get(partition);
        offsets.push(Value::object([
            ("topic", partition.topic.as_ref().into()),
            ("partition", partition.partition.0.into()),
            ("committed", committed.map(|offset| offset.0).into()),
            ("end", end.map(|offset| offset.0).into()),
            ("lag", lag.into()),
            ("deleted", deleted.into()),
            ("client_id", reader.map(|member| member.client_id.as_str()).into()),
            ("host", reader.map(|member| member.host.as_str()).into()),
            ("member_id", reader.map(|member| member.member_id.as_str()).into()),
        ]));
    }
    if all_deleted > 0 {
        let records = words::counted(all_deleted, "record");
        caller.advise(format_args!(
            "note: deleted before group {} read them, and not part of its lag: {records}",
            group.group
        ));
    }
    if let Some(first) = errors.first() {
        // The sum of the other partitions would look like the lag of the whole group.
        total = None;
        let partitions = words::counted(errors.len(), "partition");
        caller.warn(format!("the lag of group {} is not known in {partitions}: {first}", group.group));
    }
    Ok(Value::object([
        ("name", group.group.as_str().into()),
        ("state", group.state.as_str().into()),
        ("coordinator", group.coordinator.into()),
        ("protocol_type", group.protocol_type.as_str().into()),
        ("protocol", group.protocol.as_str().into()),
        ("lag", total.into()),
        ("type", group_type.name().into()),
        ("epoch", group.epochs.map(|epochs| epochs.group).into()),
        ("assignment_epoch", group.epochs.map(|epochs| epochs.assignment).into()),
        ("offsets", Value::List(offsets)),
        ("members", Value::List(group.members.iter().map(|it| member(it, group_type)).collect())),
        ("topology_epoch", streams.as_ref().and_then(|it| Some(it.topology.as_ref()?.epoch)).into()),
        ("tasks", streams.as_ref().map(tasks::tasks).into()),
        ("subtopologies", streams.as_ref().map(tasks::subtopologies).into()),
    ]))
}

fn member(member: &GroupMember, group_type: GroupType) -> Value {
    let partitions = |(topic, partitions): &(String, Vec<types::PartitionIndex>)| {
        (topic.clone(), Value::list(partitions.iter().map(|index| index.0)))
    };
    let protocol = match member.target.as_ref().map(|target| target.is_classic) {
        None | Some(Some(true)) => Some("classic"),
        Some(Some(false)) => Some(group_type.name()),
        Some(None) => None,
    };
    Value::object([
        ("member_id", member.member_id.as_str().into()),
        ("instance_id", member.instance_id.as_deref().into()),
        ("client_id", member.client_id.as_str().into()),
        ("host", member.host.as_str().into()),
        (
            "partition_count",
            member.assignment.iter().map(|(_, partitions)| partitions.len()).sum::<usize>().into(),
        ),
        ("assignment", Value::Object(member.assignment.iter().map(partitions).collect())),
        ("epoch", member.target.as_ref().map(|target| target.epoch).into()),
        ("protocol", protocol.into()),
        (
            "target",
            match &member.target {
                Some(target) => Value::Object(target.assignment.iter().map(partitions).collect()),
                None => Value::Null,
            },
        ),
    ])
}
