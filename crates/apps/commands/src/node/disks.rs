//! `milena node disks`.

use std::path::Path;

use ::balance::Disks;
use clap::Args;
use client::admin::{Admin, ConfigResource, ReplicaFilter, ResourceType};
use operations::caller::Caller;
use operations::completion;
use operations::first_few::some_of;
use operations::moves::look::Look;
use operations::moves::work::{Shift, Work};
use operations::moves::{MoveArguments, cordon, refusal, stop};
use terminal::failure::Failure;
use terminal::output::{Column, Report, Value, View, column, wide, words};
use types::NodeId;
use types::load::DirectoryLoad;

use crate::balance;

const COLUMNS: &[Column] = &[
    column("NODE", "node"),
    column("DIRECTORY", "name"),
    column("STATE", "state"),
    column("REPLICAS", "replicas"),
    column("SIZE", "bytes"),
    column("FREE", "free_bytes"),
    wide("TOTAL", "total_bytes"),
    column("ARRIVING", "arriving"),
];

#[derive(Args, Clone, Debug)]
pub struct DisksArguments {
    /// The broker's id [default: all brokers].
    #[arg(value_name = "ID", add = completion::nodes())]
    pub node: Option<i32>,

    /// Cordon this data directory, and move its replicas to the broker's other ones, so that it can be removed.
    #[arg(long, value_name = "DIR", requires = "node")]
    pub empty: Vec<String>,

    /// Cancel the broker's moves between its directories, and let all of them get new replicas again.
    #[arg(long, requires = "node", conflicts_with_all = ["empty", "throttle"])]
    pub stop: bool,

    #[command(flatten)]
    pub moving: MoveArguments,
}

pub(crate) fn disks(arguments: &DisksArguments, caller: &Caller<'_>) -> Result<(), Failure> {
    let (node, moving) = (arguments.node.map(NodeId), &arguments.moving);
    caller.ask(&moving.change.ask, async |admin| {
        let Some(node) = node.filter(|_| arguments.stop || !arguments.empty.is_empty()) else {
            return list(admin, caller, node, moving).await;
        };
        let look = Look::take(admin).await?;
        look.expect_broker(node)?;
        if arguments.stop {
            let mut work = Work { shifts: stop::under_way(&look).shifts, ..Work::default() };
            work.shifts.retain(|shift| shift.node == node);
            stop::uncordon(&look, &mut work, &[node]);
            return stop::stop(admin, caller, &look, work, &moving.change).await;
        }
        let work = emptying(&look, node, &arguments.empty, cordon::is_supported(admin).await?)?;
        caller.show(&moving.change.ask, work.report(&look, None, moving))?;
        if let Some(path) = metadata_directory(admin, node).await.filter(|path| is_among(path, &arguments.empty)) {
            caller.advise(format!(
                "{path} also has the metadata log, which stays: while the node is stopped, move the emptied directory to another \
                 disk, and name it as metadata.log.dir"
            ));
        }
        balance::run(admin, caller, &look, work, moving).await
    })
}

async fn list(
    admin: &Admin,
    caller: &Caller<'_>,
    node: Option<NodeId>,
    moving: &MoveArguments,
) -> Result<(), Failure> {
    if let Some(node) = node {
        operations::missing::expect_broker(admin, node).await?;
    }
    let loads = admin.describe_loads_by_broker().await?;
    let (mut items, mut failures) = (Vec::new(), Vec::new());
    for (id, directories) in admin.describe_log_dirs_by_broker(ReplicaFilter::Of(&[])).await? {
        if node.is_some_and(|node| node != id) {
            continue;
        }
        let online =
            loads.get(&id).and_then(|load| load.as_ref().ok()).map_or(&[][..], |load| &load.directories);
        for directory in directories.map_err(|error| failures.push(error.into())).unwrap_or_default() {
            let load = online.iter().find(|it| it.path == directory.path);
            let replicas =
                |is_future| load.map(|it| it.replicas.iter().filter(|it| it.is_future == is_future).count());
            let state = load.map_or("offline", |it| if it.is_cordoned { "cordoned" } else { "online" });
            items.push(Value::object([
                ("name", directory.path.into()),
                ("node", id.into()),
                ("state", state.into()),
                ("replicas", replicas(false).into()),
                ("arriving", replicas(true).into()),
                (
                    "bytes",
                    load.map(|it| Value::bytes(it.replicas.iter().map(|it| it.bytes).sum::<u64>())).into(),
                ),
                ("free_bytes", directory.usable_bytes.map(Value::bytes).into()),
                ("total_bytes", directory.total_bytes.map(Value::bytes).into()),
            ]));
        }
    }
    caller.show(&moving.change.ask, Report::many(items, View::Table(COLUMNS)))?;
    Failure::of_all(failures)
}

/// What makes these directories of a broker empty.
fn emptying(look: &Look, node: NodeId, paths: &[String], has_cordons: bool) -> Result<Work, Failure> {
    let report = look.reports.get(&node).ok_or_else(|| refusal(format!("node {node} is not in service")))?;
    let (emptied, others): (Vec<&DirectoryLoad>, Vec<_>) =
        report.directories.iter().partition(|it| is_among(&it.path, paths));
    if let Some(unknown) =
        paths.iter().find(|path| !emptied.iter().any(|it| Path::new(&it.path) == Path::new(path)))
    {
        let known = some_of(report.directories.iter().map(|it| &it.path));
        return Err(refusal(format!("node {node} uses no directory {unknown}; it uses {known}")));
    }
    if others.iter().all(|it| it.is_cordoned) {
        return Err(refusal(format!(
            "node {node} has no other directory that takes replicas: milena node drain {node}"
        )));
    }
    let mut work = Work::default();
    if has_cordons && emptied.iter().any(|it| !it.is_cordoned) {
        let cordoned = report.directories.iter().filter(|it| it.is_cordoned || is_among(&it.path, paths));
        work.cordons.insert(node, [cordon::of(report), cordoned.map(|it| it.path.clone()).collect()]);
    }
    let arriving = |it: &DirectoryLoad| {
        it.replicas.iter().filter(|it| it.is_future).map(|it| it.partition.clone()).collect::<Vec<_>>()
    };
    if let Some(busy) = emptied.iter().find(|it| !arriving(it).is_empty()) {
        return Err(refusal(format!(
            "replicas are being moved to {}: milena node disks {node} --stop",
            busy.path
        )));
    }
    let under_way: std::collections::BTreeMap<_, _> = others
        .iter()
        .flat_map(|it| arriving(it).into_iter().map(|partition| (partition, it.path.as_str())))
        .collect();
    let mut replicas: Vec<_> =
        emptied.iter().flat_map(|from| from.replicas.iter().map(|it| (&from.path, it))).collect();
    replicas.sort_by_key(|(_, replica)| std::cmp::Reverse(replica.bytes));
    let mut disks = Disks::new(others);
    for (from, replica) in replicas {
        let (partition, bytes) = (replica.partition.clone(), replica.bytes);
        let Some(to) = under_way.get(&partition).copied().or_else(|| disks.choose(bytes)) else {
            return Err(refusal(format!(
                "the other directories have no room for {partition}, {}",
                words::bytes(bytes)
            )));
        };
        work.shifts.push(Shift { partition, node, from: from.clone(), to: to.to_owned(), bytes });
    }
    work.shifts.sort_by(|a, b| a.partition.cmp(&b.partition));
    Ok(work)
}

/// Where a broker keeps its metadata log, as its settings name it.
async fn metadata_directory(admin: &Admin, node: NodeId) -> Option<String> {
    let described =
        admin.describe_configs(&[ConfigResource::new(ResourceType::Broker, node.to_string())]).await.ok()?;
    let entries = described.into_values().next()?.ok()?;
    let value = |key: &str| entries.iter().find(|entry| entry.name == key)?.value.clone();
    let paths = ["metadata.log.dir", "log.dirs", "log.dir"].into_iter().find_map(value)?;
    paths.split(',').next().map(|path| path.trim().to_owned())
}

/// Whether one of `paths` is this directory, which may be relative to where its node was started.
fn is_among(directory: &str, paths: &[String]) -> bool {
    paths.iter().any(|path| Path::new(path).ends_with(directory))
}
