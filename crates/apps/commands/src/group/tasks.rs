//! What `milena group describe` shows only of streams groups: their tasks and subtopologies.

use client::admin::{
    StreamsAssignment, StreamsGroupDescription, StreamsInternalTopic, StreamsMember, StreamsTask,
};
use terminal::output::{Column, Value, column, wide};

pub(super) const TASKS: &[Column] = &[
    column("TASK", "task"),
    column("ROLE", "role"),
    column("TARGET", "target_role"),
    column("STATE-LAG", "state_lag"),
    column("CLIENT", "client_id"),
    wide("PROCESS", "process_id"),
    wide("MEMBER", "member_id"),
];

pub(super) const SUBTOPOLOGIES: &[Column] = &[
    column("SUBTOPOLOGY", "id"),
    column("SOURCES", "source_topics"),
    column("REPARTITIONED-FROM", "repartition_source_topics"),
    wide("REPARTITIONS-TO", "repartition_sink_topics"),
    column("CHANGELOGS", "changelog_topics"),
];

/// A row for each task and each member that has it or will get it.
pub(super) fn tasks(group: &StreamsGroupDescription) -> Value {
    let mut rows: Vec<(&StreamsTask, &StreamsMember)> = Vec::new();
    for member in &group.members {
        let coming = all(&member.target_assignment).filter(|task| role(&member.assignment, task).is_none());
        rows.extend(all(&member.assignment).chain(coming).map(|task| (task, member)));
    }
    // The ids of subtopologies are numbers.
    rows.sort_by_key(|(task, member)| {
        (task.subtopology.len(), *task, !member.assignment.active.contains(task))
    });
    Value::list(rows.into_iter().map(|(task, member)| {
        // Negative offsets and the largest end are markers, not positions.
        let offsets = member.task_offsets.get(task).zip(member.task_end_offsets.get(task));
        let offsets = offsets.filter(|(offset, end)| offset.0 >= 0 && (0..i64::MAX).contains(&end.0));
        Value::object([
            ("task", task.to_string().into()),
            ("role", role(&member.assignment, task).into()),
            ("target_role", role(&member.target_assignment, task).into()),
            ("state_lag", offsets.map(|(offset, end)| (end.0 - offset.0).max(0)).into()),
            ("client_id", member.client_id.as_str().into()),
            ("process_id", member.process_id.as_str().into()),
            ("member_id", member.member_id.as_str().into()),
        ])
    }))
}

fn all(assignment: &StreamsAssignment) -> impl Iterator<Item = &StreamsTask> {
    assignment.active.iter().chain(&assignment.standby).chain(&assignment.warmup)
}

fn role(assignment: &StreamsAssignment, task: &StreamsTask) -> Option<&'static str> {
    let roles =
        [("active", &assignment.active), ("standby", &assignment.standby), ("warm-up", &assignment.warmup)];
    roles.into_iter().find(|(_, tasks)| tasks.contains(task)).map(|(role, _)| role)
}

pub(super) fn subtopologies(group: &StreamsGroupDescription) -> Value {
    let names = |topics: &[StreamsInternalTopic]| Value::list(topics.iter().map(|topic| topic.name.as_str()));
    Value::list(group.topology.iter().flat_map(|topology| &topology.subtopologies).map(|it| {
        Value::object([
            ("id", it.id.as_str().into()),
            ("source_topics", Value::list(it.source_topics.clone())),
            ("repartition_source_topics", names(&it.repartition_source_topics)),
            ("repartition_sink_topics", Value::list(it.repartition_sink_topics.clone())),
            ("changelog_topics", names(&it.changelog_topics)),
        ])
    }))
}
