//! What a command changes: as a report, and as a note from which it can be undone.

use std::collections::BTreeMap;

use balance::{Load, Measure, Move, Plan};
use serde::{Deserialize, Serialize};
use terminal::output::{Column, Report, Value, View, column, wide, words};
use types::{NodeId, TopicPartition};

use super::MoveArguments;
use super::look::Look;
use crate::first_few::some_of;

const FACTS: &[Column] = &[
    column("plan", "outcome"),
    column("to copy", "bytes"),
    column("throttle", "throttle"),
    column("takes at least", "time_ms"),
];

const FACTS_OF_MIXED: &[Column] = &[
    FACTS[0],
    FACTS[1],
    FACTS[2],
    FACTS[3],
    column("only by size and leaders (Apache Kafka)", "brokers_without_rates"),
];

const BROKERS: (&str, &[Column]) = (
    "brokers",
    &[
        column("NODE", "name"),
        column("REPLICAS", "replicas"),
        column("LEADERS", "leaders"),
        column("SIZE", "bytes"),
        column("IN/S", "bytes_in_per_second"),
        column("OUT/S", "bytes_out_per_second"),
        wide("CPU", "cpu_percent"),
    ],
);

const MOVES: (&str, &[Column]) = (
    "moves",
    &[column("PARTITION", "name"), column("FROM", "from"), column("TO", "to"), column("SIZE", "bytes")],
);

/// The changes of a command.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Work {
    /// Between brokers.
    pub moves: Vec<Move>,
    /// Between the directories of a broker.
    pub shifts: Vec<Shift>,
    /// By broker: its cordoned directories before and afterwards.
    pub cordons: BTreeMap<NodeId, [Vec<String>; 2]>,
    /// The partitions that stay where they are, and get their preferred leaders. Elections are not undone.
    pub elections: Vec<TopicPartition>,
}

/// A replica that gets another directory of its broker.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Shift {
    /// The replica's partition.
    pub partition: TopicPartition,
    /// The replica's broker.
    pub node: NodeId,
    /// The current directory.
    pub from: String,
    /// The new directory.
    pub to: String,
    /// The size of the replica.
    pub bytes: u64,
}

/// [`Work`] as it is kept.
#[derive(Deserialize, Serialize)]
struct Note {
    moves: Vec<(String, i32, Vec<i32>, Vec<i32>)>,
    shifts: Vec<(String, i32, i32, String, String)>,
    cordons: Vec<(i32, [Vec<String>; 2])>,
}

impl Work {
    /// The moves and elections of a plan.
    pub fn of_plan(plan: &Plan) -> Self {
        Self { moves: plan.moves.clone(), elections: plan.elections.clone(), ..Self::default() }
    }

    /// Whether nothing is moved or cordoned. There may be elections.
    pub fn is_empty(&self) -> bool {
        self.moves.is_empty() && self.shifts.is_empty() && self.cordons.is_empty()
    }

    /// The text from which [`Self::reverse_of`] makes the way back.
    pub fn note(&self) -> String {
        let ids = |nodes: &[NodeId]| nodes.iter().map(|node| node.0).collect();
        let name = |it: &TopicPartition| (it.topic.to_string(), it.partition.0);
        let moves = self.moves.iter().map(|it| (name(&it.partition), it));
        let shifts = self.shifts.iter().map(|it| (name(&it.partition), it));
        let note = Note {
            moves: moves.map(|((topic, index), it)| (topic, index, ids(&it.from), ids(&it.to))).collect(),
            shifts: shifts
                .map(|((topic, index), it)| (topic, index, it.node.0, it.from.clone(), it.to.clone()))
                .collect(),
            cordons: self.cordons.iter().map(|(node, paths)| (node.0, paths.clone())).collect(),
        };
        serde_json::to_string(&note).expect("it has only texts and numbers")
    }

    /// What undoes the work in a note, without sizes; `None` if it is no such note.
    pub fn reverse_of(note: &str) -> Option<Self> {
        let Note { moves, shifts, cordons } = serde_json::from_str(note).ok()?;
        let nodes = |ids: Vec<i32>| ids.into_iter().map(NodeId).collect();
        let moves = moves.into_iter().map(|(topic, index, to, from)| Move {
            partition: TopicPartition::new(topic, index),
            from: nodes(from),
            to: nodes(to),
            bytes: 0,
        });
        let shifts = shifts.into_iter().map(|(topic, index, node, to, from)| Shift {
            partition: TopicPartition::new(topic, index),
            node: NodeId(node),
            from,
            to,
            bytes: 0,
        });
        let cordons = cordons.into_iter().map(|(node, [before, after])| (NodeId(node), [after, before]));
        Some(Self {
            moves: moves.collect(),
            shifts: shifts.collect(),
            cordons: cordons.collect(),
            elections: Vec::new(),
        })
    }

    /// For people, the single moves are listed only with `--dry-run`. `plan` has the loads of the brokers.
    pub fn report(&self, look: &Look, plan: Option<&Plan>, arguments: &MoveArguments) -> Report {
        let mut received: BTreeMap<NodeId, u64> = BTreeMap::new();
        let copies = self.moves.iter().flat_map(|it| it.adding().map(|node| (node, it.bytes)));
        for (node, bytes) in copies.chain(self.shifts.iter().map(|it| (it.node, it.bytes))) {
            *received.entry(node).or_default() += bytes;
        }
        let outcome = match (self.moves.len() + self.shifts.len(), arguments.change.dry_run) {
            (0, _) => "nothing has to move".to_owned(),
            (count, true) => format!("{} would move", words::counted(count, "partition")),
            (count, false) => format!("moving {}", words::counted(count, "partition")),
        };
        let mut in_words = match (self.elections.len(), arguments.change.dry_run) {
            (0, _) => outcome.clone(),
            (count, true) => {
                format!("{outcome}; {} would be elected", words::counted(count, "preferred leader"))
            }
            (count, false) => format!("{outcome}; electing {}", words::counted(count, "preferred leader")),
        };
        let shrinking = plan.iter().flat_map(|plan| &plan.moves).filter(|it| it.to.len() < it.from.len());
        let mut shrinking = Vec::from_iter(shrinking.map(|it| it.partition.topic.to_string()));
        shrinking.dedup();
        if !shrinking.is_empty() {
            let loses = if arguments.change.dry_run { "would lose" } else { "lose" };
            let topics = some_of(shrinking);
            in_words += &format!("; too few brokers stay, so these topics {loses} a replica: {topics}");
        }
        let without_rates = look.reports.iter().filter(|(_, report)| plan.is_some() && report.cpu.is_none());
        let without_rates: Vec<NodeId> = without_rates.map(|(node, _)| *node).collect();
        let facts = if without_rates.is_empty() { FACTS } else { FACTS_OF_MIXED };
        let rate = arguments.rate();
        let item = Value::object([
            ("name", look.cluster.cluster_id.as_str().into()),
            ("outcome", Value::from(outcome).in_words(in_words)),
            ("bytes", Value::bytes(received.values().sum::<u64>())),
            ("throttle", rate.value()),
            (
                "time_ms",
                received
                    .into_values()
                    .max()
                    .and_then(|most| rate.time_ms(most))
                    .filter(|ms| *ms > 0)
                    .map(Value::duration_ms)
                    .into(),
            ),
            ("brokers_without_rates", Value::list(without_rates)),
            ("brokers", Value::List(plan.iter().flat_map(|plan| &plan.loads).map(broker).collect())),
            ("elections", Value::list(self.elections.iter().map(ToString::to_string))),
            ("moves", Value::List(self.rows().collect())),
        ]);
        let tables = if arguments.change.dry_run { &[BROKERS, MOVES][..] } else { &[BROKERS] };
        Report::one(item, View::Pages { facts, tables })
    }

    fn rows(&self) -> impl Iterator<Item = Value> {
        let row = |name: &TopicPartition, node: Option<NodeId>, from, to, bytes| {
            let (name, bytes) = (name.to_string().into(), Value::bytes(bytes));
            Value::object([
                ("name", name),
                ("node", node.into()),
                ("from", from),
                ("to", to),
                ("bytes", bytes),
            ])
        };
        let of_move = move |it: &Move| {
            row(&it.partition, None, Value::list(it.from.clone()), Value::list(it.to.clone()), it.bytes)
        };
        let of_shift = move |it: &Shift| {
            row(&it.partition, Some(it.node), it.from.as_str().into(), it.to.as_str().into(), it.bytes)
        };
        self.moves.iter().map(of_move).chain(self.shifts.iter().map(of_shift))
    }
}

fn broker((node, (before, after)): (&NodeId, &(Load, Load))) -> Value {
    let change = |measure, unit: f64, in_words: fn(i64) -> String| {
        let [before, after] = [before, after].map(|load| (load[measure] * unit).round() as i64);
        let [from, to] = [before, after].map(in_words);
        let text = if from == to { from } else { format!("{from} → {to}") };
        Value::object([("before", before.into()), ("after", after.into())]).in_words(text)
    };
    let count = |count: i64| count.to_string();
    Value::object([
        ("name", (*node).into()),
        ("replicas", change(Measure::Replicas, 1.0, count)),
        ("leaders", change(Measure::Leaders, 1.0, count)),
        ("bytes", change(Measure::Size, 1.0, words::bytes)),
        ("bytes_in_per_second", change(Measure::BytesIn, 1.0, words::bytes)),
        ("bytes_out_per_second", change(Measure::BytesOut, 1.0, words::bytes)),
        ("cpu_percent", change(Measure::Cpu, 100.0, |percent| format!("{percent} %"))),
    ])
}
