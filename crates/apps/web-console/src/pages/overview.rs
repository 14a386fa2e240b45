//! The overview page of a cluster: current problems, throughput, lag and latency. The page shows the latest sample, and
//! sends no request of its own.

use maud::html;
use operations::checks::{Finding, State};
use terminal::failure::Failure;
use terminal::output::{Column, Value, column, words};

use super::{groups, topics};
use crate::html::parts::{self, bytes_per_second, measured, milliseconds, rounded};
use crate::html::{Named, Page, Place, Table, chart};
use crate::visit::Visit;
use crate::watch::{Figures, Measure, NodeFigures, Sample, Subject};

/// The row limit of two lists: the busiest topics, and the groups that are furthest behind.
const TOP: usize = 8;

const FACTS: &[Column] = &[
    column("brokers", "brokers"),
    column("topics", "topics"),
    column("partitions", "partitions"),
    column("groups", "groups"),
    column("size", "bytes"),
    column("cluster id", "id"),
];

const BUSIEST: &[Column] = &[
    column("topic", "name"),
    column("records/s", "records_per_second"),
    column("throughput", "bytes_per_second"),
    column("size", "bytes"),
    column("lag", "lag"),
];

const OF_NODE: &[Column] = &[
    column("CPU", "processor_percent"),
    column("memory", "memory_bytes"),
    column("connections", "connections"),
    column("requests per second", "requests_per_second"),
    column("received", "received_bytes_per_second"),
    column("sent", "sent_bytes_per_second"),
    column("produce latency, p99", "produce_p99_ms"),
];

pub(crate) fn show(visit: &Visit) -> Result<Page, Failure> {
    let mut page = Page::new(Place::Overview, "Overview").live();
    let sample = visit.sample()?;
    match &sample.figures {
        Ok(_) => findings(&mut page, &sample),
        Err(failure) => page.failure(failure),
    }
    let flow = sample.figures.as_ref().map(|figures| figures.flow).unwrap_or_default();
    let charts = [
        (Measure::Records, "Records per second", flow.records),
        (Measure::Bytes, "Throughput", flow.bytes),
        (Measure::Lag, "Lag of all groups", flow.lag.map(|lag| lag as f64)),
        (Measure::Latency, "Latency", sample.latency_ms),
    ];
    chart::add(&mut page, visit, &Subject::Cluster, &charts);
    if let Ok(figures) = &sample.figures {
        page.facts(visit, "cluster", FACTS, &summary(&sample, visit.is_json)?);
        lists(&mut page, visit, figures);
    }
    if let Some(((id, _), node)) = visit.cluster.settings.node.as_ref().zip(sample.node)
        // The node's figures come from this process and bypass the ACLs, so the page must check that the user may describe the cluster. A
        // user's sample includes the total size of the broker's replicas (`flow.size`) only if the user has that permission.
        && sample.figures.as_ref().is_ok_and(|it| it.nodes.get(id).is_some_and(|(_, flow)| flow.size.is_some()))
    {
        page.heading(&format!("Node {id}, in which this console runs"));
        page.facts(visit, "node", OF_NODE, &of_node(node));
    }
    Ok(page)
}

/// Summarizes a sample: the cluster's state, its counts of brokers, topics, partitions and groups, and its throughput, lag and size.
pub(super) fn summary(sample: &Sample, is_json: bool) -> Result<Value, Failure> {
    let figures = sample.figures.as_ref().map_err(Failure::clone)?;
    let state = sample.findings.as_ref().map(|all| {
        match all.iter().filter(|it| !it.is_denied()).map(|it| it.state).max() {
            Some(worst @ (State::Problem | State::Warning)) => worst.name(),
            _ if all.iter().any(Finding::is_denied) => "unchecked",
            _ => "healthy",
        }
    });
    let running = figures.nodes.values().filter(|(state, _)| *state == "in service").count();
    let own = || figures.topics.iter().filter(|topic| !Figures::is_folded(&topic.name, is_json));
    Ok(Value::object([
        ("id", figures.cluster_id.as_str().into()),
        ("state", state.into()),
        ("brokers", Value::from(running).in_words(format!("{running} of {}", figures.nodes.len()))),
        ("topics", own().count().into()),
        ("partitions", own().map(|topic| topic.partitions()).sum::<usize>().into()),
        ("groups", figures.group_count.into()),
        ("records_per_second", measured(figures.flow.records, rounded)),
        ("lag", figures.flow.lag.into()),
        ("bytes", figures.flow.size.map(Value::bytes).into()),
        ("is_partial", (figures.is_partial || figures.group_count > figures.groups.len()).into()),
    ]))
}

fn findings(page: &mut Page, sample: &Sample) {
    let mut wrong: Vec<&Finding> = sample.findings.iter().flat_map(|all| all.iter()).collect();
    let is_limited = wrong.iter().any(|finding| finding.is_denied());
    wrong.retain(|finding| finding.state >= State::Warning && !finding.is_denied());
    wrong.sort_by_key(|finding| std::cmp::Reverse(finding.state));
    let age =
        words::duration_ms(i64::try_from(sample.checked_at.elapsed().as_secs().max(1)).unwrap_or(0) * 1000);
    page.html(html! {
        @if sample.findings.is_none() {
            p.empty { "The cluster is being checked." }
        } @else if wrong.is_empty() && is_limited {
            p.empty { "You may not check the whole cluster. What you may see is healthy." }
        } @else if wrong.is_empty() {
            p.finding.good { strong { "Nothing is wrong." } " Brokers, partitions, disks" (checked(sample)) " and groups were checked " (age) " ago." }
        } @else {
            h2 { "What is wrong " small.quiet { (age) " ago" } }
            @for finding in &wrong { (parts::finding(finding)) }
        }
    });
    page.data(
        "findings",
        sample.findings.as_ref().map(|_| Value::list(wrong.iter().map(|finding| finding.item()))),
    );
}

/// The parts beside the brokers that have a finding, each after a comma.
fn checked(sample: &Sample) -> String {
    let has = |check: &str| {
        sample
            .findings
            .iter()
            .flat_map(|all| all.iter())
            .any(|it| it.check == check && it.state == State::Fine)
    };
    let parts = [
        ("registry", ", the registry"),
        ("connectors", ", connectors"),
        ("rules", ", rules"),
        ("backup", ", the backup"),
        ("certificates", ", certificates"),
    ];
    parts.into_iter().filter(|(check, _)| has(check)).map(|(_, words)| words).collect()
}

fn lists(page: &mut Page, visit: &Visit, figures: &Figures) {
    let mut busiest: Vec<_> = figures.topics.iter().filter(|topic| !visit.folds(&topic.name)).collect();
    // `f64` is not `Ord`, so the sort key uses the rate's bits, which for positive numbers sort like the numbers.
    busiest.sort_by_key(|it| std::cmp::Reverse((it.flow.records.map(f64::to_bits), it.flow.size)));
    let busiest: Vec<_> = busiest.iter().take(TOP).map(|topic| topics::item(topic)).collect();
    page.heading("Busiest topics");
    page.table(visit, &Table::new("topics", Named::Topic, "There are no topics.").of(BUSIEST, &busiest));
    let mut lagging: Vec<_> = figures.groups.iter().filter(|(_, group)| group.flow.lag > Some(0)).collect();
    lagging.sort_by_key(|(_, group)| std::cmp::Reverse(group.flow.lag));
    let lagging: Vec<_> = lagging.iter().take(TOP).map(|(name, group)| groups::item(name, group)).collect();
    page.heading("Groups furthest behind");
    groups::warn_if_partial(page, figures);
    page.table(
        visit,
        &Table::new("groups", Named::Group, if page.is_partial { "" } else { "No group is behind." })
            .of(groups::COLUMNS, &lagging),
    );
}

fn of_node(node: NodeFigures) -> Value {
    Value::object([
        ("processor_percent", measured(node.processor, |percent| format!("{} %", rounded(percent)))),
        ("memory_bytes", node.memory.map(|bytes| Value::bytes(bytes as i64)).into()),
        ("connections", measured(node.connections, rounded)),
        ("requests_per_second", measured(node.requests, rounded)),
        ("received_bytes_per_second", measured(node.received, bytes_per_second)),
        ("sent_bytes_per_second", measured(node.sent, bytes_per_second)),
        ("produce_p99_ms", measured(node.produce_ms, milliseconds)),
    ])
}
