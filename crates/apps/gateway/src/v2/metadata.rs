//! Topics, partitions and brokers.

use client::admin::{ConfigResource, FencedBrokers, PartitionDescription, ResourceType};

use crate::call::{Answer, Call};
use crate::error::only;
use crate::json::{Json, object};
use crate::lookup;

pub(crate) async fn root(call: Call) -> Answer {
    call.ok(&object! {})
}

pub(crate) async fn brokers(call: Call) -> Answer {
    let cluster = call.admin().describe_cluster(FencedBrokers::Excluded).await?;
    call.ok(&object! { "brokers": cluster.nodes.iter().map(|node| node.id).collect::<Vec<_>>() })
}

pub(crate) async fn topics(call: Call) -> Answer {
    call.ok(&lookup::topic_names(&call).await?)
}

pub(crate) async fn topic(call: Call) -> Answer {
    let topic = lookup::topic(&call).await?;
    let owner = ConfigResource::new(ResourceType::Topic, call.topic());
    let entries = only(call.admin().describe_configs(&[owner]).await?)?;
    call.ok(&object! {
        "name": topic.name,
        "configs": entries.iter().fold(object! {}, |all, entry| all.with(&entry.name, &entry.value)),
        "partitions": topic.partitions.iter().map(described).collect::<Vec<_>>(),
    })
}

pub(crate) async fn partitions(call: Call) -> Answer {
    call.ok(&lookup::topic(&call).await?.partitions.iter().map(described).collect::<Vec<_>>())
}

pub(crate) async fn partition(call: Call) -> Answer {
    call.ok(&described(&lookup::partition(&call).await?))
}

pub(crate) async fn offsets(call: Call) -> Answer {
    let (_, [start, end]) = lookup::bounds(&call).await?;
    call.ok(&object! { "beginning_offset": start, "end_offset": end })
}

fn described(partition: &PartitionDescription) -> Json {
    let replicas = partition.replicas.iter().map(|broker| {
        object! {
            "broker": broker,
            "leader": partition.leader == Some(*broker),
            "in_sync": partition.in_sync_replicas.contains(broker),
        }
    });
    object! {
        "partition": partition.index,
        "leader": partition.leader.map_or(-1, |leader| leader.0),
        "replicas": replicas.collect::<Vec<_>>(),
    }
}
