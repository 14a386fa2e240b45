//! `kafka-streams-groups --describe`.

use std::collections::BTreeSet;

use client::admin::{
    Admin, OffsetSpec, StoredTopologyDescription, StreamsAssignment, StreamsGroupDescription, StreamsMember,
    StreamsTask, StreamsTopology,
};

use super::super::describe::{NONE, address};
use super::super::print_error;
use super::{STREAMS, described};
use crate::exception::{Outcome, Stop};
use crate::offsets::listed;
use crate::print::Column::{Fitted, Fixed};
use crate::print::{aligned, joined, length, only, or};
use crate::say;
use crate::syntax::Options;

pub(super) async fn describe(admin: &Admin, options: &Options) -> Outcome {
    let names = match options.has("all-groups") {
        true => STREAMS.chosen(admin, options).await?,
        // Kafka's keeps their order, and a topology is printed without the name of its group.
        false => options.all("group").into_iter().map(str::to_owned).collect(),
    };
    let (is_verbose, mut ending) = (options.has("verbose"), Ok(()));
    for name in names {
        let (mut group, topology) = described(admin, options, &name).await?;
        group.members.sort_by(|one, other| one.member_id.cmp(&other.member_id));
        if options.has("topology") {
            ending = ending.and(print_topology(&group));
        } else if options.has("state") {
            if group.state == "Empty" {
                print_error(format!("Streams group '{name}' has no active members."));
            }
            say!("{}", state(admin, &group, is_verbose).join("\n"));
        } else if !group.members.is_empty() {
            let lines = match options.has("members") {
                true => members(&group, &topology, is_verbose),
                false => offsets(admin, &group, &topology, is_verbose).await?,
            };
            say!("{}", lines.join("\n"));
        }
    }
    ending
}

fn print_topology(group: &StreamsGroupDescription) -> Outcome {
    let subject = format!("streams group '{}'", group.group);
    print_error(match &group.topology_description {
        StoredTopologyDescription::Available(description) => {
            say!("{description}");
            return Ok(());
        }
        StoredTopologyDescription::NotStored => format!("No topology description is stored for {subject}."),
        StoredTopologyDescription::Failed => format!(
            "The broker failed to fetch the topology description for {subject}. See the broker logs for details."
        ),
        StoredTopologyDescription::NotRequested => {
            format!("No topology description is available for {subject} (status: NOT_REQUESTED).")
        }
    });
    Err(Stop::Exit(1))
}

/// The partitions of the active tasks. Without a committed offset, the whole log is the lag.
async fn offsets(
    admin: &Admin,
    group: &StreamsGroupDescription,
    topology: &StreamsTopology,
    is_verbose: bool,
) -> Outcome<Vec<String>> {
    let tasks = group.members.iter().flat_map(|member| &member.assignment.active);
    let partitions: BTreeSet<_> = tasks.flat_map(|task| topology.partitions_of(task)).collect();
    // Before the ends, so that no lag is negative.
    let committed =
        admin.list_group_offsets(&group.group).await.map_err(|error| Stop::from(error).unchecked())?;
    let starts = listed(admin, partitions.iter(), OffsetSpec::Earliest).await?;
    let ends = listed(admin, partitions.iter(), OffsetSpec::Latest).await?;
    let shown = [true, true, true, is_verbose, is_verbose, is_verbose, true];
    let rows = ends.iter().map(|(partition, end)| {
        let committed = committed.get(partition);
        let position = committed.map(|it| it.offset.0).or(starts.get(partition).copied());
        let cells = [
            group.group.clone(),
            partition.topic.to_string(),
            partition.partition.to_string(),
            or(committed.map(|it| it.offset), NONE),
            or(committed.and_then(|it| it.leader_epoch), NONE),
            end.to_string(),
            or(position.map(|position| end.saturating_sub(position)), NONE),
        ];
        only(shown, cells)
    });
    let columns = [
        Fixed("GROUP", length(&group.group).max(15)),
        Fitted("TOPIC", 15),
        Fixed("PARTITION", 10),
        Fixed("CURRENT-OFFSET", 15),
        Fixed("LEADER-EPOCH", 15),
        Fixed("LOG-END-OFFSET", 15),
        Fixed("OFFSET-LAG", if is_verbose { 15 } else { 0 }),
    ];
    Ok(aligned(&only(shown, columns), &rows.collect::<Vec<_>>(), " "))
}

fn members(group: &StreamsGroupDescription, topology: &StreamsTopology, is_verbose: bool) -> Vec<String> {
    let shown = [true, is_verbose, is_verbose, true, is_verbose, is_verbose, true, true, true];
    let row = |member: &StreamsMember| {
        let target = is_verbose.then(|| assignment("TARGET-", &member.target_assignment));
        let cells = [
            group.group.clone(),
            group.epochs.assignment.to_string(),
            topology.epoch.to_string(),
            member.member_id.clone(),
            if member.is_classic { "classic" } else { "streams" }.to_owned(),
            member.epoch.to_string(),
            member.process_id.clone(),
            member.client_id.clone(),
            assignment("", &member.assignment) + &or(target, ""),
        ];
        only(shown, cells)
    };
    let columns = [
        Fitted("GROUP", 15),
        Fixed("TARGET-ASSIGNMENT-EPOCH", 25),
        Fixed("TOPOLOGY-EPOCH", 14),
        Fitted("MEMBER", 15),
        Fixed("MEMBER-PROTOCOL", 15),
        Fixed("MEMBER-EPOCH", 15),
        Fitted("PROCESS", 15),
        Fitted("CLIENT-ID", 15),
        Fixed("ASSIGNMENTS", 0),
    ];
    aligned(&only(shown, columns), &group.members.iter().map(row).collect::<Vec<_>>(), " ")
}

/// `ACTIVE: 0:[0,1]; 1:[0]; STANDBY: 1:[1]; `, with a prefix before each role.
fn assignment(prefix: &str, assignment: &StreamsAssignment) -> String {
    let of_subtopology = |tasks: &[&StreamsTask]| {
        format!("{}:[{}]; ", tasks[0].subtopology, joined(tasks.iter().map(|it| it.partition), ","))
    };
    let roles =
        [("ACTIVE", &assignment.active), ("STANDBY", &assignment.standby), ("WARMUP", &assignment.warmup)];
    let roles = roles.into_iter().filter(|(_, tasks)| !tasks.is_empty()).map(|(role, tasks)| {
        let tasks = Vec::from_iter(tasks);
        let subtopologies = tasks.chunk_by(|one, other| one.subtopology == other.subtopology);
        format!("{prefix}{role}: {}", joined(subtopologies.map(of_subtopology), ""))
    });
    joined(roles, "")
}

fn state(admin: &Admin, group: &StreamsGroupDescription, is_verbose: bool) -> Vec<String> {
    let shown = [true, true, true, true, is_verbose, is_verbose, true];
    let cells = [
        group.group.clone(),
        format!("{} ({})", address(admin, group.coordinator), group.coordinator),
        or(group.assignor.as_ref(), ""),
        group.state.clone(),
        group.epochs.group.to_string(),
        group.epochs.assignment.to_string(),
        group.members.len().to_string(),
    ];
    let columns = [
        Fitted("GROUP", 15),
        Fitted("COORDINATOR (ID)", 25),
        Fitted("ASSIGNOR", 15),
        Fixed("STATE", 25),
        Fixed("GROUP-EPOCH", 15),
        Fixed("TARGET-ASSIGNMENT-EPOCH", 25),
        Fixed("#MEMBERS", 0),
    ];
    aligned(&only(shown, columns), &[only(shown, cells)], " ")
}
