//! `milena topic tier`.

use std::collections::BTreeMap;

use clap::Args;
use client::ClientError;
use client::admin::backup::BackupStatus;
use client::admin::{Admin, ConfigResource, OffsetSpec, ResourceType, TopicDescription};
use client::consumer::IsolationLevel;
use config::StorageMode;
use operations::arguments::{AskArguments, patterns};
use operations::caller::Caller;
use operations::connect::with_short_timeouts;
use operations::refusals::broker_setting;
use operations::tiering::HAS_STORE;
use operations::tiering::reports::{StorageReports, wait_item};
use operations::{completion, missing};
use terminal::failure::Failure;
use terminal::output::{Column, Report, Value, View, column, wide};
use types::{NodeId, TopicPartition};
use waits::{Explanation, FactValue};

use super::storage_plan::Storage;
use super::tier_costs::{self, BILLS};

const FACTS: &[Column] = &[
    column("topic", "name"),
    column("tiered", "tiered"),
    column("storage mode", "mode"),
    column("in remote segments", "remote_bytes"),
    column("their cost of a month", "monthly_cost"),
    column("still to copy", "bytes_to_copy"),
    column("sent across zones", "cross_zone_bytes"),
    column("clients without a zone", "unknown_zone_bytes"),
    column("a restore would lose", "unsaved_offsets"),
    column("the monthly estimates", "bills_note"),
];
const PARTITIONS: &[Column] = &[
    column("PARTITION", "partition"),
    column("START", "earliest"),
    column("LOCAL-START", "earliest_local"),
    column("LAST-TIERED", "latest_tiered"),
    column("END", "end"),
    column("REMOTE", "remote_bytes"),
    column("TO-COPY", "bytes_to_copy"),
    wide("COST", "monthly_cost"),
];
const WAITS: &[Column] = &[
    column("PARTITION", "partition"),
    column("WAITS", "cause"),
    column("SEEN", "evidence"),
    wide("CODE", "code"),
];
const DISKLESS_WAITS: &[Column] =
    &[column("WAITS", "cause"), column("SEEN", "evidence"), wide("CODE", "code")];
const OFFSETS: [OffsetSpec; 4] =
    [OffsetSpec::Earliest, OffsetSpec::EarliestLocal, OffsetSpec::LatestTiered, OffsetSpec::Latest];

#[derive(Args, Clone, Debug)]
pub struct TierArguments {
    /// The topics; * matches any characters, and ? matches one. Without any, all topics that are tiered.
    #[arg(value_name = "TOPIC", add = completion::topics())]
    pub topics: Vec<String>,

    #[command(flatten)]
    pub ask: AskArguments,
}

/// What a leader has told of a partition.
struct Told {
    index: i32,
    leader: Option<NodeId>,
    /// In the order of [`OFFSETS`].
    offsets: Vec<Option<i64>>,
    /// Empty if the leader is not one of Milena's, or has not answered.
    why: waits::Report,
}

pub(crate) fn tier(arguments: &TierArguments, caller: &Caller<'_>) -> Result<(), Failure> {
    let (items, failures) = caller.ask(&arguments.ask, async |admin| {
        let all = ["*".to_owned()];
        let names =
            patterns::resolve(admin, if arguments.topics.is_empty() { &all[..] } else { &arguments.topics })
                .await?;
        let (found, mut failures) = missing::settle(admin, admin.describe_topics(&names).await?).await;
        let resource = |name: &str| ConfigResource::new(ResourceType::Topic, name);
        let resources: Vec<_> = found.iter().map(|(name, _)| resource(name)).collect();
        let (mut settings, mut items) = (admin.describe_configs(&resources).await?, Vec::new());
        let (impatient, mut saved) = (with_short_timeouts(admin), BackupStatus::default());
        for (name, topic) in found {
            let keys = match settings.remove(&resource(&name)).transpose() {
                Ok(keys) => keys.unwrap_or_default(),
                Err(error) => {
                    failures.push(error.into());
                    continue;
                }
            };
            let mode = Storage::of(&keys).mode();
            let told = match mode {
                StorageMode::Local if arguments.topics.is_empty() => continue,
                StorageMode::Local => Vec::new(),
                _ => ask(&impatient, &topic, caller).await?,
            };
            let reports = match mode != StorageMode::Local || has_prices(&impatient, &topic).await {
                true => StorageReports::ask(&impatient, Some(&name), None).await?,
                false => StorageReports::default(),
            };
            if saved.partitions.is_empty() && !reports.topics.is_empty() {
                saved = impatient.backup_status().await.unwrap_or_default();
            }
            reports.gaps().for_each(|gap| caller.warn(format!("topic {name}: {gap}")));
            items.push(item(&topic, mode, &told, &reports, &saved));
        }
        Ok((items, failures))
    })?;
    let view = View::Pages {
        facts: FACTS,
        tables: &[
            ("bills", BILLS),
            ("partitions", PARTITIONS),
            ("waits", WAITS),
            ("diskless_waits", DISKLESS_WAITS),
        ],
    };
    caller.show(&arguments.ask, Report::many(items, view))?;
    Failure::of_all(failures)
}

/// Whether a leader of the topic has remote storage, and so can compare the modes. Apache Kafka logs an error for each such question.
async fn has_prices(admin: &Admin, topic: &TopicDescription) -> bool {
    let Some(leader) = topic.partitions.iter().find_map(|it| it.leader) else { return false };
    broker_setting(admin, leader, HAS_STORE).await.as_deref() != Some("false")
}

async fn ask(admin: &Admin, topic: &TopicDescription, caller: &Caller<'_>) -> Result<Vec<Told>, ClientError> {
    let partitions = || topic.partitions.iter().map(|it| TopicPartition::new(topic.name.as_str(), it.index));
    let mut listed = Vec::new();
    for spec in OFFSETS {
        let queries: BTreeMap<_, _> = partitions().map(|partition| (partition, spec)).collect();
        listed.push(admin.list_offsets(&queries, IsolationLevel::ReadUncommitted).await?);
    }
    let (mut all, mut silent) = (Vec::new(), Vec::new());
    for (partition, leader) in partitions().zip(topic.partitions.iter().map(|it| it.leader)) {
        let mut why = waits::Report::default();
        // Otherwise each partition of such a leader would wait for the timeout.
        if !silent.contains(&leader) {
            match admin.why_partition(&partition).await {
                Ok(answer) => why = answer,
                Err(ClientError::NotMilena { .. }) => {}
                Err(error) => {
                    caller.warn(format!("the report of the leader of {partition} is missing: {error}"));
                    silent.extend(error.is_about_connection().then_some(leader));
                }
            }
        }
        let offsets =
            listed.iter().map(|listed| Some(listed.get(&partition)?.as_ref().ok()?.offset?.0)).collect();
        all.push(Told { index: partition.partition.0, leader, offsets, why });
    }
    Ok(all)
}

/// The sums of some partitions; they have no value if one of them has none.
fn figures(partitions: &[Told]) -> [(&'static str, Value); 3] {
    let sum = |name: &str| {
        let number = |told: &Told| match told.why.facts.iter().find(|fact| fact.name == name)?.value {
            FactValue::Number(number) => Some(number),
            _ => None,
        };
        partitions.iter().map(number).try_fold(0_i64, |sum, number| Some(sum.saturating_add(number?)))
    };
    let cost = sum("monthly cost, in millionths").map(|millionths| millionths as f64 / 1e6);
    [
        ("remote_bytes", sum("remote bytes").map(Value::bytes).into()),
        ("bytes_to_copy", sum("bytes to copy").map(Value::bytes).into()),
        ("monthly_cost", cost.map(|cost| Value::Float(cost).in_words(format!("{cost:.2}"))).into()),
    ]
}

fn is_of_tier(wait: &Explanation) -> bool {
    wait.code.starts_with("partition.tier-")
}

/// The waits of a partition's leader, and then those of its followers.
fn tier_waits(topic: &str, told: &Told, reports: &StorageReports) -> Vec<Explanation> {
    let mut all = told.why.waits.clone();
    let (partition, of_leader) = (TopicPartition::new(topic, told.index), all.len());
    for (node, wait) in &reports.waits_by_node {
        let is_told = told.leader == Some(*node) && told.why.waits.iter().any(|it| it.code == wait.code);
        let Some(part) = wait.part_of(&partition).filter(|_| !is_told) else { continue };
        match all.iter_mut().skip(of_leader).find(|known| known.code == part.code) {
            Some(known) => known.evidence.extend(part.evidence),
            None => all.push(part),
        }
    }
    all.retain(is_of_tier);
    all
}

fn item(
    topic: &TopicDescription,
    mode: StorageMode,
    partitions: &[Told],
    reports: &StorageReports,
    saved: &BackupStatus,
) -> Value {
    let row = |told: &Told| {
        let [remote, to_copy, cost] = figures(std::slice::from_ref(told));
        let offset = |name, at: usize| (name, told.offsets[at].into());
        let offsets = [
            offset("earliest", 0),
            offset("earliest_local", 1),
            offset("latest_tiered", 2),
            offset("end", 3),
        ];
        let [earliest, local, tiered, end] = offsets;
        Value::object([("partition", told.index.into()), earliest, local, tiered, end, remote, to_copy, cost])
    };
    let waits = partitions.iter().flat_map(|told| {
        tier_waits(&topic.name, told, reports).into_iter().map(|wait| {
            Value::object([
                ("partition", told.index.into()),
                ("code", wait.code.as_ref().into()),
                ("cause", wait.cause.as_str().into()),
                ("evidence", Value::list(wait.evidence.iter().map(String::as_str))),
            ])
        })
    });
    let [remote, to_copy, cost] = figures(partitions);
    let (partitions, waits) =
        (("partitions", Value::list(partitions.iter().map(row))), ("waits", Value::list(waits)));
    let [across, unknown, bills, bills_note] = tier_costs::figures(&topic.name, mode, reports);
    let others = reports.waits.iter().filter(|wait| !is_of_tier(wait));
    Value::object([
        ("name", topic.name.as_str().into()),
        ("tiered", (mode != StorageMode::Local).into()),
        ("mode", mode.name().into()),
        remote,
        to_copy,
        cost,
        across,
        unknown,
        ("unsaved_offsets", tier_costs::unsaved(topic, saved)),
        bills,
        bills_note,
        partitions,
        waits,
        ("diskless_waits", Value::list(others.map(wait_item))),
    ])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_waits_of_followers_are_added_and_those_of_the_leader_are_not_repeated() {
        let wait = |lines: &[&str]| Explanation {
            code: "partition.tier-read-fails".into(),
            cause: String::new(),
            evidence: lines.iter().copied().map(str::to_owned).collect(),
            freed_by: String::new(),
            left_ms: None,
        };
        let mut reports = StorageReports::default();
        for (node, index, seen) in [(1, 1_i32, "a"), (12, 1, "b"), (2, 10, "c")] {
            let waits = Explanation::together([(TopicPartition::new("t", index), wait(&[seen]))]);
            reports.add(NodeId(node), waits::Report { waits, ..waits::Report::default() });
        }
        let mut told =
            Told { index: 1, leader: Some(NodeId(1)), offsets: Vec::new(), why: waits::Report::default() };
        assert_eq!(tier_waits("t", &told, &reports), [wait(&["a", "b"])]);
        told.why.waits.push(wait(&["a"]));
        assert_eq!(tier_waits("t", &told, &reports), [wait(&["a"]), wait(&["b"])]);
    }
}
