//! Partitions, with their offsets, replicas and reassignments.

use client::admin::PartitionDescription;
use types::NodeId;

use super::cluster::wanted_brokers;
use super::resource::{Place, is_wanted, item_or_list, list};
use crate::call::{Answer, Call};
use crate::error::{Code, visible};
use crate::json::{Json, object};
use crate::lookup;

const REPLICA: &str = "KafkaReplica";

pub(crate) async fn get(call: Call) -> Answer {
    const KIND: &str = "KafkaPartition";
    let (cluster, topic) = (Place::of(&call), lookup::topic(&call).await?);
    let data =
        topic.partitions.iter().filter(|it| is_wanted(&call, "partition", &it.index)).map(|partition| {
            let place = cluster.partition("topic", &topic.name, partition.index);
            let fields = object! {
                "leader": partition.leader.map(|leader| place.link(&format!("/replicas/{leader}"))),
                "replicas": place.link("/replicas"),
                "reassignment": place.link("/reassignment"),
            };
            place.resource(KIND, &fields)
        });
    item_or_list(&call, "partition", KIND, data.collect())
}

pub(crate) async fn offsets(call: Call) -> Answer {
    if call.query.get("offset_type").is_some_and(|kind| kind != "earliest_and_latest") {
        return Err(Code::BadRequest.because("offset_type can only be earliest_and_latest"));
    }
    let (found, [start, end]) = lookup::bounds(&call).await?;
    let place = Place::of(&call).partition("topic", &found.topic, found.partition).part("offset");
    call.ok(&place
        .resource("KafkaPartitionWithOffsets", &object! { "earliest_offset": start, "latest_offset": end }))
}

pub(crate) async fn replicas(call: Call) -> Answer {
    let (cluster, partition) = (Place::of(&call), lookup::partition(&call).await?);
    let brokers = partition.replicas.iter().filter(|broker| is_wanted(&call, "broker", broker));
    let data = brokers.map(|broker| replica(&cluster, call.topic(), &partition, *broker));
    item_or_list(&call, "broker", REPLICA, data.collect())
}

pub(crate) async fn replicas_of_broker(call: Call) -> Answer {
    let (cluster, broker) = (Place::of(&call), wanted_brokers(&call).await?[0].id);
    let names: Vec<_> = call.admin().list_topics().await?.into_iter().map(|topic| topic.name).collect();
    let mut data = Vec::new();
    for (name, topic) in visible(call.admin().describe_topics(&names).await?)? {
        let hosted = topic.partitions.iter().filter(|partition| partition.replicas.contains(&broker));
        data.extend(hosted.map(|partition| replica(&cluster, &name, partition, broker)));
    }
    list(&call, REPLICA, data)
}

fn replica(cluster: &Place, topic: &str, partition: &PartitionDescription, broker: NodeId) -> Json {
    let fields = object! {
        "is_leader": partition.leader == Some(broker),
        "is_in_sync": partition.in_sync_replicas.contains(&broker),
        "broker": cluster.broker(broker).link(""),
    };
    let place = cluster.partition("topic", topic, partition.index);
    place.item("replica", &broker, &object! { "broker_id": broker }).resource(REPLICA, &fields)
}

pub(crate) async fn reassignments(call: Call) -> Answer {
    const KIND: &str = "KafkaReassignment";
    let mut data = Vec::new();
    for (moved, reassignment) in call.admin().list_reassignments(None).await? {
        if is_wanted(&call, "topic", &moved.topic) && is_wanted(&call, "partition", &moved.partition) {
            let place = Place::of(&call).partition("topic", &moved.topic, moved.partition);
            let fields = object! {
                "adding_replicas": reassignment.adding,
                "removing_replicas": reassignment.removing,
                "replicas": place.link("/replicas"),
            };
            data.push(place.part("reassignment").resource(KIND, &fields));
        }
    }
    item_or_list(&call, "partition", KIND, data)
}
