//! The pages that only streams groups have: tasks, and the topology.

use client::ClientError;
use client::admin::{StoredTopologyDescription, StreamsGroupDetails};
use maud::html;
use terminal::failure::Failure;
use terminal::output::{Column, Value, column};

use super::{groups, list, text};
use crate::html::{Named, Page, Table};
use crate::visit::Visit;

const FACTS: &[Column] = &[
    column("state", "state"),
    column("active", "active"),
    column("standbys", "standby"),
    column("warm-ups", "warm_up"),
    column("changing", "changing"),
];

const TASKS: &[Column] = &[
    column("task", "task"),
    column("role", "role"),
    column("target", "target_role"),
    column("lag of its state", "state_lag"),
    column("client", "client_id"),
    column("process", "process_id"),
];

const SUBTOPOLOGIES: &[Column] = &[
    column("subtopology", "id"),
    column("source topics", "source_topics"),
    column("repartitioned from", "repartition_source_topics"),
    column("repartitions to", "repartition_sink_topics"),
    column("changelogs", "changelog_topics"),
];

pub(crate) fn tasks(visit: &Visit) -> Result<Page, Failure> {
    let (mut page, group) = groups::page_of_type(visit, "streams")?;
    let tasks = list(&group, "tasks");
    let in_role = |role| tasks.iter().filter(|task| text(task, "role") == role).count().into();
    let totals = Value::object([
        ("state", text(&group, "state").into()),
        ("active", in_role("active")),
        ("standby", in_role("standby")),
        ("warm_up", in_role("warm-up")),
        ("changing", tasks.iter().filter(|task| task.at("role") != task.at("target_role")).count().into()),
    ]);
    page.facts(visit, "totals", FACTS, &totals);
    let empty = if text(&group, "state") == "NotReady" { groups::NOT_READY } else { "No member has a task." };
    page.table(visit, &Table::new("tasks", Named::Nothing, empty).of(TASKS, tasks));
    Ok(page.live())
}

pub(crate) fn topology(visit: &Visit) -> Result<Page, Failure> {
    let (mut page, group) = groups::page_of_type(visit, "streams")?;
    let empty = "The coordinator names no subtopologies.";
    page.table(
        visit,
        &Table::new("subtopologies", Named::Nothing, empty).of(SUBTOPOLOGIES, list(&group, "subtopologies")),
    );
    page.heading("Sources, processors and sinks");
    let details = StreamsGroupDetails { topology_description: true, ..StreamsGroupDetails::default() };
    let described = visit.wait(visit.admin().describe_streams_groups(&[text(&group, "name")], details));
    let described = described.and_then(|groups| groups.into_values().next().transpose());
    let description = match described.map(|group| group.map(|it| it.topology_description)) {
        Ok(Some(StoredTopologyDescription::Available(description))) => Ok(description.to_string()),
        Ok(Some(StoredTopologyDescription::Failed)) => {
            Err("The coordinator could not read their description.")
        }
        // `UnsupportedApi` and `Malformed` mean that there is no topology description. The client returns these errors when it cannot encode
        // the request for a broker older than Kafka 4.4.
        Ok(_) | Err(ClientError::UnsupportedApi { .. } | ClientError::Malformed { .. }) => Err(
            "The coordinator has no description of them. Kafka Streams 4.4 members send one; Apache Kafka brokers need a plugin to keep it.",
        ),
        Err(error) => return Err(error.into()),
    };
    page.html(match &description {
        Ok(description) => html! { pre data-copy { (description.trim_end()) } },
        Err(reason) => html! { p.empty { (reason) } },
    });
    page.data("description", description.ok());
    Ok(page)
}
