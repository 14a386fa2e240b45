//! The copies that are under way, and how long they still take.

use std::collections::{BTreeMap, BTreeSet};

use balance::{DIRECTORY_RATE, THROTTLED_RATES};
use client::ClientError;
use client::admin::Admin;
use terminal::output::{Column, Report, Value, View, column, words};
use types::{NodeId, TopicPartition};

use super::look::Look;
use super::throttle;

const FACTS: &[Column] = &[
    column("copies under way", "copy_count"),
    column("left", "bytes_left"),
    column("takes at least", "time_left_ms"),
    column("nodes that are drained", "draining"),
    column("cordoned directories", "cordoned"),
];

const COPIES: &[Column] = &[
    column("PARTITION", "name"),
    column("TO NODE", "node"),
    column("DIRECTORY", "directory"),
    column("SIZE", "bytes"),
    column("COPIED", "copied_percent"),
];

/// A replica that a broker is copying: from another broker, or from another of its directories.
#[derive(Clone, Debug)]
pub(crate) struct Copying {
    pub(crate) partition: TopicPartition,
    pub(crate) node: NodeId,
    /// `None` if the broker has not created it yet, or does not answer.
    directory: Option<String>,
    pub(crate) is_between_directories: bool,
    pub(crate) bytes: u64,
    pub(crate) copied: u64,
}

impl Copying {
    pub(crate) fn left(&self) -> u64 {
        self.bytes.saturating_sub(self.copied)
    }
}

/// All of a cluster.
pub(crate) fn under_way(look: &Look) -> Vec<Copying> {
    let mut logs: BTreeMap<&TopicPartition, Vec<_>> = BTreeMap::new();
    look.logs().for_each(|it| logs.entry(&it.2.partition).or_default().push(it));
    let copying = |partition: &TopicPartition, node: NodeId, is_between_directories: bool| {
        let logs = || logs.get(partition).into_iter().flatten();
        let copy = logs().find(|(at, _, log)| *at == node && log.is_future == is_between_directories);
        let sources = logs().filter(|(at, _, log)| !log.is_future && (*at == node) == is_between_directories);
        Copying {
            partition: partition.clone(),
            node,
            directory: copy.map(|(_, directory, _)| directory.path.clone()),
            is_between_directories,
            bytes: sources.map(|(.., log)| log.bytes).max().unwrap_or(0),
            copied: copy.map_or(0, |(.., log)| log.bytes),
        }
    };
    let added = look
        .reassignments
        .iter()
        .flat_map(|(name, it)| it.adding.iter().map(|node| copying(name, *node, false)));
    let futures = look
        .logs()
        .filter(|(.., log)| log.is_future)
        .map(|(node, _, log)| copying(&log.partition, node, true));
    added.chain(futures).collect()
}

/// How long the copies take at the throttles of their brokers, in milliseconds; `None` without throttles.
pub(crate) async fn time_left_ms(
    admin: &Admin,
    look: &Look,
    copies: &[Copying],
) -> Result<Option<i64>, ClientError> {
    let mut longest = None;
    for (is_between_directories, key) in [(false, THROTTLED_RATES[1]), (true, DIRECTORY_RATE)] {
        let of_kind = || copies.iter().filter(|it| it.is_between_directories == is_between_directories);
        let brokers: BTreeSet<NodeId> =
            of_kind().map(|it| it.node).filter(|it| look.reports.contains_key(it)).collect();
        for (node, rate) in throttle::of_brokers(admin, &brokers, key).await? {
            longest =
                longest.max(rate.time_ms(of_kind().filter(|it| it.node == node).map(Copying::left).sum()));
        }
    }
    Ok(longest)
}

/// What moves in a cluster.
pub async fn report(admin: &Admin, look: &Look) -> Result<Report, ClientError> {
    let copies = under_way(look);
    let row = |it: &Copying| {
        let percent = (100 * it.copied.min(it.bytes)).checked_div(it.bytes).unwrap_or(0) as i64;
        Value::object([
            ("name", it.partition.to_string().into()),
            ("node", it.node.into()),
            ("directory", it.directory.clone().into()),
            ("between_directories", it.is_between_directories.into()),
            ("bytes", Value::bytes(it.bytes)),
            ("copied_percent", Value::from(percent).in_words(format!("{percent} %"))),
        ])
    };
    let (mut draining, mut cordoned) = (Vec::new(), Vec::new());
    for (node, report) in &look.reports {
        match super::cordon::of(report) {
            paths if paths == [super::cordon::ALL] => {
                let replicas = report.replicas().count();
                let left = format!("{node} ({} left)", words::counted(replicas, "replica"));
                draining.push(
                    Value::object([("node", (*node).into()), ("replicas", replicas.into())]).in_words(left),
                );
            }
            paths => cordoned.extend(paths.into_iter().map(|path| {
                let text = format!("{path} of node {node}");
                Value::object([("node", (*node).into()), ("directory", path.into())]).in_words(text)
            })),
        }
    }
    let item = Value::object([
        ("name", look.cluster.cluster_id.as_str().into()),
        ("copy_count", copies.len().into()),
        ("bytes_left", Value::bytes(copies.iter().map(Copying::left).sum::<u64>())),
        ("time_left_ms", time_left_ms(admin, look, &copies).await?.map(Value::duration_ms).into()),
        ("draining", Value::List(draining)),
        ("cordoned", Value::List(cordoned)),
        ("copies", Value::List(copies.iter().map(row).collect())),
    ]);
    Ok(Report::one(item, View::Pages { facts: FACTS, tables: &[("copies", COPIES)] }))
}
