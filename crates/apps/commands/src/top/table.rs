//! Rows of two snapshots: the current state, and the rates of change.

use std::collections::BTreeMap;

use operations::snapshot::{NodeSnapshot, PartitionSnapshot, Snapshot};
use terminal::output::{Value, words};
use types::Offset;
use types::measures::lag;

use super::controls::Tab;
use crate::topic::is_of_services;

/// A table. The first column contains the names, to which the filter applies.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct Table {
    pub(super) columns: &'static [Column],
    pub(super) rows: Vec<Vec<Cell>>,
}

/// A column.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Column {
    /// The title for people.
    pub(super) title: &'static str,
    /// The name for programs.
    key: &'static str,
}

/// A cell.
#[derive(Clone, Debug, PartialEq, PartialOrd)]
pub(super) enum Cell {
    /// Unknown.
    Nothing,
    Count(i64),
    Bytes(i64),
    /// A rate per second.
    Rate(f64),
    Text(String),
}

const fn column(title: &'static str, key: &'static str) -> Column {
    Column { title, key }
}

const TOPICS: &[Column] = &[
    column("TOPIC", "name"),
    column("PARTITIONS", "partitions"),
    column("RECORDS/S", "records_per_second"),
    column("SIZE", "bytes"),
    column("LAG", "lag"),
    column("BEHIND", "under_replicated"),
    column("OFFLINE", "offline"),
];

const PARTITIONS: &[Column] = &[
    column("PARTITION", "name"),
    column("LEADER", "leader"),
    column("IN SYNC", "in_sync"),
    column("REPLICAS", "replicas"),
    column("END", "end"),
    column("RECORDS/S", "records_per_second"),
    column("SIZE", "bytes"),
    column("LAG", "lag"),
];

const GROUPS: &[Column] = &[
    column("GROUP", "name"),
    column("STATE", "state"),
    column("PARTITIONS", "partitions"),
    column("RECORDS/S", "records_per_second"),
    column("LAG", "lag"),
];

const NODES: &[Column] = &[
    column("NODE", "name"),
    column("STATE", "state"),
    column("LEADERS", "leaders"),
    column("REPLICAS", "replicas"),
    column("IN SYNC", "in_sync"),
    column("RECORDS/S", "records_per_second"),
    column("SIZE", "bytes"),
];

impl Cell {
    pub(super) fn text(&self) -> String {
        match self {
            Self::Nothing => "-".to_owned(),
            Self::Count(count) => count.to_string(),
            Self::Bytes(count) => words::bytes(*count),
            Self::Rate(rate) => format!("{rate:.1}"),
            Self::Text(text) => text.clone(),
        }
    }

    pub(super) fn is_number(&self) -> bool {
        !matches!(self, Self::Text(_))
    }

    fn value(&self) -> Value {
        match self {
            Self::Nothing => Value::Null,
            Self::Count(count) => (*count).into(),
            Self::Bytes(count) => Value::bytes(*count),
            Self::Rate(rate) => ((rate * 1000.0).round() / 1000.0).into(),
            Self::Text(text) => text.as_str().into(),
        }
    }
}

impl From<Option<i64>> for Cell {
    fn from(count: Option<i64>) -> Self {
        count.map_or(Self::Nothing, Self::Count)
    }
}

impl From<usize> for Cell {
    fn from(count: usize) -> Self {
        Self::Count(i64::try_from(count).unwrap_or(i64::MAX))
    }
}

impl Table {
    /// The table of a tab.
    pub(super) fn of(tab: Tab, before: &Snapshot, after: &Snapshot) -> Self {
        match tab {
            Tab::Topics => Self { columns: TOPICS, rows: topics(before, after) },
            Tab::Partitions => Self { columns: PARTITIONS, rows: partitions(before, after) },
            Tab::Groups => Self { columns: GROUPS, rows: groups(before, after) },
            Tab::Nodes => Self { columns: NODES, rows: nodes(before, after) },
        }
    }

    /// The name for programs.
    pub(super) fn value(&self) -> Value {
        let row = |row: &Vec<Cell>| {
            let cells = self.columns.iter().zip(row);
            Value::Object(cells.map(|(column, cell)| (column.key.to_owned(), cell.value())).collect())
        };
        Value::List(self.rows.iter().map(row).collect())
    }

    /// For people: the titles, and a line for each row.
    pub(super) fn lines(&self) -> Vec<String> {
        let titles: Vec<String> = self.columns.iter().map(|column| column.title.to_owned()).collect();
        let cells = self.rows.iter().map(|row| row.iter().map(Cell::text).collect());
        let lines: Vec<Vec<String>> = std::iter::once(titles).chain(cells).collect();
        let width = |index: usize| lines.iter().map(|line| line[index].chars().count()).max().unwrap_or(0);
        let widths: Vec<usize> = (0..self.columns.len()).map(width).collect();
        let is_number = |index: usize| self.rows.iter().all(|row| row[index].is_number());
        let is_number: Vec<bool> = (0..self.columns.len()).map(is_number).collect();
        let laid_out = lines.iter().map(|line| {
            let cells =
                line.iter().zip(&widths).zip(&is_number).map(|((cell, width), is_number)| match is_number {
                    true => format!("{cell:>width$}"),
                    false => format!("{cell:<width$}"),
                });
            cells.collect::<Vec<_>>().join("  ").trim_end().to_owned()
        });
        laid_out.collect()
    }
}

/// The lag of a group.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Lag {
    Known(i64),
    /// The committed offset is after the end of the log. A sum that includes such a lag is unknown, too.
    BeyondEnd,
}

impl Lag {
    /// `None` if the end of the log is not known.
    fn of(committed: i64, partition: &PartitionSnapshot) -> Option<Self> {
        let lag = lag(Offset(committed.max(partition.start)), Offset(partition.end?));
        Some(lag.map_or(Self::BeyondEnd, Self::Known))
    }

    /// The sum; `None` if there is no lag.
    fn total(lags: impl Iterator<Item = Self>) -> Cell {
        let sum = lags.reduce(|one, other| match (one, other) {
            (Self::Known(one), Self::Known(other)) => Self::Known(one.saturating_add(other)),
            _ => Self::BeyondEnd,
        });
        match sum {
            Some(Self::Known(lag)) => Cell::Count(lag),
            Some(Self::BeyondEnd) | None => Cell::Nothing,
        }
    }
}

/// The largest lag of any group in each partition.
fn lags(snapshot: &Snapshot) -> BTreeMap<&types::TopicPartition, Lag> {
    let mut lags = BTreeMap::new();
    for group in snapshot.groups.values() {
        for (partition, committed) in &group.committed {
            if let Some(own) = snapshot.partitions.get(partition).and_then(|it| Lag::of(*committed, it)) {
                let lag = lags.entry(partition).or_insert(Lag::Known(0));
                *lag = own.max(*lag);
            }
        }
    }
    lags
}

/// The increase of a number per second.
fn rate(before: Option<i64>, after: Option<i64>, snapshots: (&Snapshot, &Snapshot)) -> Cell {
    let seconds = snapshots.1.taken_at.duration_since(snapshots.0.taken_at).as_secs_f64();
    match (before, after) {
        // The offsets of a recreated log start again, which is not a negative rate.
        (Some(before), Some(after)) if seconds > 0.0 => Cell::Rate((after - before).max(0) as f64 / seconds),
        _ => Cell::Nothing,
    }
}

/// The sum of the known numbers; `None` if none is known.
fn sum(values: impl Iterator<Item = Option<i64>>) -> Option<i64> {
    values.flatten().reduce(i64::saturating_add)
}

fn topics(before: &Snapshot, after: &Snapshot) -> Vec<Vec<Cell>> {
    let lags = lags(after);
    let mut by_topic: BTreeMap<&str, Vec<(&types::TopicPartition, &PartitionSnapshot)>> = BTreeMap::new();
    for (name, partition) in &after.partitions {
        by_topic.entry(&name.topic).or_default().push((name, partition));
    }
    let row = |(topic, partitions): (&str, Vec<(&types::TopicPartition, &PartitionSnapshot)>)| {
        let known_before = |name| before.partitions.get(name).and_then(|known| known.end);
        // A new partition started at 0.
        let ends_before = sum(partitions.iter().map(|(name, _)| known_before(name).or(Some(0))));
        let ends_after = sum(partitions.iter().map(|(_, partition)| partition.end));
        let count =
            |wanted: fn(&PartitionSnapshot) -> bool| partitions.iter().filter(|(_, it)| wanted(it)).count();
        vec![
            Cell::Text(topic.to_owned()),
            partitions.len().into(),
            rate(ends_before, ends_after, (before, after)),
            sum(partitions.iter().map(|(_, partition)| partition.bytes)).map_or(Cell::Nothing, Cell::Bytes),
            Lag::total(partitions.iter().filter_map(|(name, _)| lags.get(name).copied())),
            count(|it| it.counts().is_under_replicated()).into(),
            count(|it| it.counts().is_offline()).into(),
        ]
    };
    let mut topics = Vec::from_iter(by_topic);
    topics.sort_by_key(|(topic, _)| is_of_services(topic));
    topics.into_iter().map(row).collect()
}

fn partitions(before: &Snapshot, after: &Snapshot) -> Vec<Vec<Cell>> {
    let lags = lags(after);
    let row = |(name, partition): (&types::TopicPartition, &PartitionSnapshot)| {
        let end_before = before.partitions.get(name).and_then(|known| known.end);
        vec![
            Cell::Text(name.to_string()),
            partition.leader.map(i64::from).into(),
            partition.in_sync.len().into(),
            partition.replicas.len().into(),
            partition.end.into(),
            rate(end_before, partition.end, (before, after)),
            partition.bytes.map_or(Cell::Nothing, Cell::Bytes),
            Lag::total(lags.get(name).copied().into_iter()),
        ]
    };
    let mut partitions = Vec::from_iter(&after.partitions);
    partitions.sort_by_key(|(name, _)| is_of_services(&name.topic));
    partitions.into_iter().map(row).collect()
}

fn groups(before: &Snapshot, after: &Snapshot) -> Vec<Vec<Cell>> {
    let row = |(name, group): (&String, &operations::snapshot::GroupSnapshot)| {
        let total = |snapshot: &Snapshot| {
            let group = snapshot.groups.get(name)?;
            Some(group.committed.values().sum::<i64>())
        };
        let lags = group
            .committed
            .iter()
            .filter_map(|(partition, committed)| Lag::of(*committed, after.partitions.get(partition)?));
        vec![
            Cell::Text(name.clone()),
            Cell::Text(group.state.clone()),
            group.committed.len().into(),
            rate(total(before), total(after), (before, after)),
            Lag::total(lags),
        ]
    };
    after.groups.iter().map(row).collect()
}

/// The partitions of each broker, and the rate of writes to those that it leads.
fn nodes(before: &Snapshot, after: &Snapshot) -> Vec<Vec<Cell>> {
    let row = |(id, node): (&i32, &NodeSnapshot)| {
        let led = || after.partitions.iter().filter(|(_, partition)| partition.leader == Some(*id));
        let known_before = |name| before.partitions.get(name).and_then(|known| known.end);
        // Both snapshots of the same partitions, although their leader may have changed.
        let ends_before = sum(led().map(|(name, _)| known_before(name).or(Some(0))));
        let ends_after = sum(led().map(|(_, partition)| partition.end));
        let count = |has: &dyn Fn(&PartitionSnapshot) -> bool| {
            after.partitions.values().filter(|partition| has(partition)).count()
        };
        vec![
            Cell::Count((*id).into()),
            Cell::Text(node.state.to_owned()),
            led().count().into(),
            count(&|partition| partition.replicas.contains(id)).into(),
            count(&|partition| partition.in_sync.contains(id)).into(),
            rate(ends_before, ends_after, (before, after)),
            node.bytes.map_or(Cell::Nothing, Cell::Bytes),
        ]
    };
    after.nodes.iter().map(row).collect()
}

#[cfg(test)]
pub(super) mod tests {
    use std::time::Duration;

    use operations::snapshot::GroupSnapshot;
    use tokio::time::Instant;
    use types::TopicPartition;

    use super::*;

    /// Two snapshots with two seconds between them: 10 records were written and 4 read, and a partition has lost its leader.
    pub(in super::super) fn looks() -> (Snapshot, Snapshot) {
        let partition = |end: Option<i64>| PartitionSnapshot {
            leader: end.map(|_| 1),
            replicas: vec![1, 2],
            in_sync: vec![1],
            adding: 0,
            start: 0,
            end,
            bytes: end.map(|end| end * 100),
        };
        let group = |committed| GroupSnapshot {
            state: "Stable".to_owned(),
            group_type: "consumer".to_owned(),
            committed: [(TopicPartition::new("orders", 0), committed)].into(),
        };
        let now = Instant::now();
        let look = |taken_at, end, committed| Snapshot {
            taken_at,
            cluster_id: "c".to_owned(),
            nodes: [
                (1, NodeSnapshot { state: "in service", bytes: Some(end * 100) }),
                (2, NodeSnapshot { state: "fenced", bytes: None }),
            ]
            .into(),
            partitions: [
                (TopicPartition::new("orders", 0), partition(Some(end))),
                (TopicPartition::new("stock", 0), partition(None)),
            ]
            .into(),
            groups: [("readers".to_owned(), group(committed))].into(),
            group_count: 1,
            lacks_groups: false,
            problem: None,
            silent: BTreeMap::new(),
        };
        (look(now, 90, 80), look(now + Duration::from_secs(2), 100, 84))
    }

    fn check(tab: Tab, expected: &[&str]) {
        let (before, after) = looks();
        assert_eq!(Table::of(tab, &before, &after).lines(), expected, "{tab:?}");
    }

    #[test]
    fn throughput_is_the_change_between_two_snapshots() {
        check(
            Tab::Topics,
            &[
                "TOPIC   PARTITIONS  RECORDS/S     SIZE  LAG  BEHIND  OFFLINE",
                "orders           1        5.0  10.0 kB   16       1        0",
                "stock            1          -        -    -       0        1",
            ],
        );
        check(
            Tab::Partitions,
            &[
                "PARTITION  LEADER  IN SYNC  REPLICAS  END  RECORDS/S     SIZE  LAG",
                "orders-0        1        1         2  100        5.0  10.0 kB   16",
                "stock-0         -        1         2    -          -        -    -",
            ],
        );
        check(
            Tab::Groups,
            &["GROUP    STATE   PARTITIONS  RECORDS/S  LAG", "readers  Stable           1        2.0   16"],
        );
        check(
            Tab::Nodes,
            &[
                "NODE  STATE       LEADERS  REPLICAS  IN SYNC  RECORDS/S     SIZE",
                "   1  in service        1         2        2        5.0  10.0 kB",
                "   2  fenced            0         2        0          -        -",
            ],
        );
    }

    #[test]
    fn what_is_committed_beyond_the_end_of_a_log_is_no_lag_of_0() {
        let (before, mut after) = looks();
        let group = after.groups.get_mut("readers").expect("it is there");
        group.committed.insert(TopicPartition::new("orders", 0), 101);
        for (tab, lag_at) in [(Tab::Topics, 4), (Tab::Partitions, 7), (Tab::Groups, 4)] {
            assert_eq!(Table::of(tab, &before, &after).rows[0][lag_at], Cell::Nothing, "{tab:?}");
        }
    }

    #[test]
    fn the_first_snapshot_has_no_throughput() {
        let (_, look) = looks();
        let table = Table::of(Tab::Topics, &look, &look);
        assert_eq!(table.rows[0][2], Cell::Nothing);
        let value = table.value();
        assert_eq!(value.items()[0].at("lag"), Some(&Value::Integer(16)));
        assert_eq!(value.items()[1].at("bytes"), Some(&Value::Null));
    }
}
