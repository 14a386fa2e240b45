//! Finds the partitions that take no records, so that the machine keeps them out of the transaction that all clients share.

use std::sync::Arc;
use std::time::Duration;

use amqp_model::{Outages, Server};
use client::ClientError;
use client::admin::{Admin, ConfigResource, PartitionDescription, ResourceType};
use connector::Fault;
use tokio::time::{sleep, timeout};

use crate::hub::Hub;
use crate::topics::Topics;

const ROUND_TIME: Duration = Duration::from_secs(1);
/// Each topic lengthens a round, so that thousands of them are no load on the brokers.
const TOPIC_TIME: Duration = Duration::from_micros(500);
/// A broker that is slower may be the one that has failed.
const ANSWER_TIME: Duration = Duration::from_secs(5);

pub(crate) async fn watch(hub: Arc<Hub>, topics: Arc<Topics>) -> Fault {
    loop {
        let names = hub.look(Server::topics);
        if let Ok(Ok(outages)) = timeout(ANSWER_TIME, find(&topics.admin, &names)).await {
            hub.with(|server| server.set_outages(outages));
        }
        sleep(ROUND_TIME + TOPIC_TIME * names.len() as u32).await;
    }
}

async fn find(admin: &Admin, names: &[String]) -> Result<Outages, ClientError> {
    let mut outages = Outages::default();
    if names.is_empty() {
        return Ok(outages);
    }
    let topics = Vec::from_iter(admin.describe_topics(names).await?.into_values().flatten());
    let is_degraded = |it: &PartitionDescription| it.in_sync_replicas.len() < it.replicas.len();
    let degraded = topics.iter().filter(|topic| topic.partitions.iter().any(is_degraded));
    let resources = Vec::from_iter(degraded.map(|it| ConfigResource::new(ResourceType::Topic, &*it.name)));
    let configs = if resources.is_empty() { None } else { admin.describe_configs(&resources).await.ok() };
    let in_sync_min = |topic: &str| {
        let entries =
            configs.as_ref()?.get(&ConfigResource::new(ResourceType::Topic, topic))?.as_ref().ok()?;
        entries.iter().find(|it| it.name == "min.insync.replicas")?.value.as_ref()?.parse::<usize>().ok()
    };
    for topic in &topics {
        let needed = in_sync_min(&topic.name).unwrap_or(1);
        for partition in &topic.partitions {
            let is_short = partition.in_sync_replicas.len() < needed.min(partition.replicas.len());
            if partition.leader.is_none() || is_short {
                outages.add(&topic.name, partition.index.0 as usize);
            }
        }
    }
    Ok(outages)
}
