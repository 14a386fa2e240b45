//! `milena group in-flight`. Locks are only in the memory of the partitions' leaders, and Kafka has no request for them.

use std::collections::{BTreeMap, BTreeSet};

use clap::Args;
use client::admin::{Admin, GroupMember, Outcomes};
use operations::any_group::{Group, GroupType};
use operations::arguments::AskArguments;
use operations::caller::Caller;
use operations::connect::with_short_timeouts;
use operations::first_few::some_of;
use operations::{by_broker, completion, missing};
use terminal::failure::Failure;
use terminal::output::{Column, Report, Value, View, column, wide};
use types::NodeId;
use waits::{FlightState, QueueReport, RecordsInFlight};

const FACTS: &[Column] = &[column("records in flight", "records"), column("not listed", "unlisted_records")];

const RANGES: &[Column] = &[
    column("TOPIC", "topic"),
    column("PARTITION", "partition"),
    column("OFFSET", "offset"),
    column("RECORDS", "records"),
    column("STATE", "state"),
    column("DELIVERIES", "delivery_count"),
    column("EXPIRES", "lock_left_ms"),
    column("CLIENT", "client_id"),
    wide("HOST", "host"),
    wide("MEMBER", "member_id"),
];

#[derive(Args, Clone, Debug)]
pub struct InFlightArguments {
    /// The share group.
    #[arg(add = completion::groups())]
    pub group: String,

    #[command(flatten)]
    pub ask: AskArguments,
}

pub(crate) fn in_flight(arguments: &InFlightArguments, caller: &Caller<'_>) -> Result<(), Failure> {
    let name = &arguments.group;
    let (group, answers, unavailable) =
        caller.ask(&arguments.ask, async |admin| match Group::find(admin, name).await?.description {
            None => Err(missing::group(admin, name).await),
            Some(group) if GroupType::of(&group) == GroupType::Share => {
                let admin = with_short_timeouts(admin);
                let answers = admin.why_share_group(name).await?;
                let unavailable = unavailable(&admin, &group.members, &answers).await;
                Ok((group, answers, unavailable))
            }
            Some(group) => Err(Failure::unparsed(format!(
                "{name} is a {} group: only share groups lock records",
                GroupType::of(&group).name()
            ))),
        })?;
    let unlisted: i64 = answers.values().flatten().map(|report| report.unlisted_records).sum();
    let (mut ranges, failures) =
        by_broker::split(answers.into_iter().map(|(node, it)| (node, it.map(|it| it.in_flight))).collect())?;
    ranges.sort_by(|one, other| one.partition.cmp(&other.partition));
    let members = group.members.iter().map(|member| (&*member.member_id, member)).collect();
    if !unavailable.is_empty() {
        caller.warn(format!(
            "the records in flight of {} are missing: no leader has reported them",
            some_of(&unavailable)
        ));
    }
    let item = Value::object([
        ("name", name.as_str().into()),
        ("records", (ranges.iter().map(count).sum::<i64>() + unlisted).into()),
        ("unlisted_records", unlisted.into()),
        ("in_flight", Value::list(ranges.iter().map(|records| range(records, &members)))),
        ("missing", Value::list(unavailable)),
    ]);
    let facts = if unlisted == 0 { &FACTS[..1] } else { FACTS };
    caller
        .show(&arguments.ask, Report::one(item, View::Pages { facts, tables: &[("in_flight", RANGES)] }))?;
    if group.members.is_empty() {
        caller.advise("brokers know the delivery counts of open records only while the group has members");
    }
    Failure::of_all(failures)
}

/// The names of the partitions in the members' topics whose leaders are not among the `answers`. A topic that cannot be described is named
/// as a whole.
async fn unavailable(
    admin: &Admin,
    members: &[GroupMember],
    answers: &Outcomes<NodeId, QueueReport>,
) -> Vec<String> {
    let assigned = members.iter().flat_map(|member| &member.assignment);
    let names: BTreeSet<String> = assigned.map(|(topic, _)| topic.clone()).collect();
    let names = Vec::from_iter(names);
    if names.is_empty() {
        return names;
    }
    let Ok(topics) = admin.describe_topics(&names).await else { return names };
    let has_answered = |leader| answers.get(&leader).is_some_and(Result::is_ok);
    let mut unavailable = Vec::new();
    for (name, topic) in topics {
        match topic {
            Ok(topic) => {
                let silent = topic.partitions.iter().filter(|it| !it.leader.is_some_and(has_answered));
                unavailable.extend(silent.map(|it| format!("{name}-{}", it.index.0)));
            }
            Err(_) => unavailable.push(name),
        }
    }
    unavailable
}

fn count(records: &RecordsInFlight) -> i64 {
    records.offsets.end - records.offsets.start
}

fn range(records: &RecordsInFlight, members: &BTreeMap<&str, &GroupMember>) -> Value {
    let (state, member_id, left_ms) = match &records.state {
        FlightState::Locked { member_id, left_ms } => ("locked", Some(member_id.as_str()), Some(*left_ms)),
        FlightState::Released => ("released", None, None),
        FlightState::GivenUp => ("given up", None, None),
    };
    let member = member_id.and_then(|id| members.get(id));
    Value::object([
        ("topic", records.partition.topic.as_ref().into()),
        ("partition", records.partition.partition.0.into()),
        ("offset", records.offsets.start.into()),
        ("records", count(records).into()),
        ("state", state.into()),
        ("delivery_count", i32::from(records.delivery_count).into()),
        ("lock_left_ms", left_ms.map(Value::duration_ms).into()),
        ("client_id", member.map(|it| it.client_id.as_str()).into()),
        ("host", member.map(|it| it.host.as_str()).into()),
        ("member_id", member_id.into()),
    ])
}
