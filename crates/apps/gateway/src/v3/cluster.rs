//! The cluster and its brokers.

use client::admin::{FencedBrokers, NodeDescription};

use super::resource::{Place, is_wanted, item_or_list};
use crate::call::{Answer, Call};
use crate::error::{Code, Result};
use crate::json::object;

/// Fails if the path names another cluster. Only an unexpected id costs a request.
pub(crate) async fn check_id(call: &Call) -> Result<()> {
    let known = &call.user.common.cluster_id;
    let Some(named) = call.path.get("cluster").filter(|named| *named != *known.lock()) else { return Ok(()) };
    let id = call.admin().describe_cluster(FencedBrokers::Excluded).await?.cluster_id;
    known.lock().clone_from(&id);
    if named == id {
        Ok(())
    } else {
        Err(Code::NotFound.because(format!("this cluster is {id}, not {named}")))
    }
}

pub(crate) async fn get(call: Call) -> Answer {
    const KIND: &str = "KafkaCluster";
    let cluster = call.admin().describe_cluster(FencedBrokers::Excluded).await?;
    let place = Place::cluster(&call, &cluster.cluster_id);
    let fields = object! {
        "controller": cluster.controller.map(|id| place.broker(id).link("")),
        "acls": place.link("/acls"),
        "brokers": place.link("/brokers"),
        "broker_configs": place.link("/broker-configs"),
        "consumer_groups": place.link("/consumer-groups"),
        "topics": place.link("/topics"),
        "partition_reassignments": place.link("/topics/-/partitions/-/reassignment"),
    };
    item_or_list(&call, "cluster", KIND, vec![place.resource(KIND, &fields)])
}

pub(crate) async fn brokers(call: Call) -> Answer {
    const KIND: &str = "KafkaBroker";
    let data = wanted_brokers(&call).await?.into_iter().map(|broker| {
        let place = Place::of(&call).broker(broker.id);
        let fields = object! {
            "host": broker.host,
            "port": broker.port,
            "rack": broker.rack,
            "configs": place.link("/configs"),
            "partition_replicas": place.link("/partition-replicas"),
        };
        place.resource(KIND, &fields)
    });
    item_or_list(&call, "broker", KIND, data.collect())
}

/// The broker in the path, or all. The result is not empty.
#[io::boxed]
pub(super) async fn wanted_brokers(call: &Call) -> Result<Vec<NodeDescription>> {
    let mut brokers = call.admin().describe_cluster(FencedBrokers::Excluded).await?.nodes;
    brokers.retain(|broker| is_wanted(call, "broker", &broker.id));
    if brokers.is_empty() {
        return Err(
            Code::NotFound.because(format!("there is no running broker {}", call.path.text("broker")))
        );
    }
    Ok(brokers)
}
