//! `milena partition list`.

use clap::Args;
use client::admin::PartitionDescription;
use operations::arguments::{AskArguments, patterns};
use operations::caller::Caller;
use operations::replicas::{self, TopicReplicas, Trouble};
use operations::{completion, missing};
use terminal::failure::Failure;
use terminal::output::{Column, Report, Value, View, column};

const COLUMNS: &[Column] = &[
    column("PARTITION", "name"),
    column("LEADER", "leader"),
    column("REPLICAS", "replicas"),
    column("IN-SYNC", "in_sync_replicas"),
    column("MIN", "min_in_sync_replicas"),
    column("STATE", "state"),
];

#[derive(Args, Clone, Debug)]
pub struct ListArguments {
    /// The topics; * matches any characters, and ? matches one [default: all].
    #[arg(value_name = "TOPIC", add = completion::topics())]
    pub topics: Vec<String>,

    /// Show only partitions with replicas that are not in sync.
    #[arg(long)]
    pub troubled: bool,

    #[command(flatten)]
    pub ask: AskArguments,
}

pub(crate) fn list(arguments: &ListArguments, caller: &Caller<'_>) -> Result<(), Failure> {
    let (names, topics) = caller.ask(&arguments.ask, async |admin| {
        for name in arguments.topics.iter().filter(|name| !patterns::is_pattern(name)) {
            missing::expect_topic(admin.client(), name).await?;
        }
        Ok((patterns::resolve(admin, &arguments.topics).await?, replicas::of_cluster(admin).await?))
    })?;
    let is_asked = |topic: &&TopicReplicas| names.is_empty() || names.contains(&topic.topic.name);
    let items = topics.iter().filter(is_asked).flat_map(|topic| {
        let with_trouble =
            topic.topic.partitions.iter().map(|partition| (partition, topic.trouble(partition)));
        let shown = with_trouble.filter(|(_, trouble)| trouble.is_some() || !arguments.troubled);
        shown.map(|(partition, trouble)| item(topic, partition, trouble)).collect::<Vec<_>>()
    });
    caller.show(&arguments.ask, Report::many(items.collect(), View::Table(COLUMNS)))
}

fn item(topic: &TopicReplicas, partition: &PartitionDescription, trouble: Option<Trouble>) -> Value {
    Value::object([
        ("name", format!("{}-{}", topic.topic.name, partition.index).into()),
        ("topic", topic.topic.name.as_str().into()),
        ("partition", partition.index.0.into()),
        ("leader", partition.leader.into()),
        ("replicas", Value::list(partition.replicas.iter().copied())),
        ("in_sync_replicas", Value::list(partition.in_sync_replicas.iter().copied())),
        ("min_in_sync_replicas", topic.has_known_minimum.then_some(topic.min_in_sync).into()),
        ("state", trouble.map_or("in sync", Trouble::name).into()),
    ])
}
