//! Creates and describes topics, and fences their producers.

use std::collections::BTreeMap;

use client::NodeId;
use client::admin::{Admin, Effect, NewTopic, TopicDescription};
use serde::Deserialize;
use serde_json::{Value, json};

use crate::call::{Answer, Call, block_on};
use crate::problem::Problem;

const CONTROLLER: i32 = 1;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Wanted {
    name: String,
    partitions: Option<i32>,
    replication_factor: Option<i16>,
    configs: Option<BTreeMap<String, String>>,
}

/// Returns when every running node knows the topic.
pub(crate) fn create(call: &Call) -> Answer {
    let Wanted { name, partitions, replication_factor, configs } = call.body()?;
    let configs = Vec::from_iter(configs.unwrap_or_default());
    let (admin, topic) =
        (call.admin()?, NewTopic { name, partitions, replication_factor, configs, ..NewTopic::default() });
    let has_controller = || match call.state().cluster.node(CONTROLLER) {
        Some(_) => Ok(()),
        None => Err(Problem::conflict(
            "node 1, the controller, is not running: it was stopped, or its disk has failed",
        )),
    };
    has_controller()?;
    let outcome = block_on(admin.create_topics(std::slice::from_ref(&topic), Effect::Apply));
    has_controller()?;
    for created in outcome?.into_values() {
        created?;
    }
    call.state().cluster.await_metadata();
    Ok(as_json(&block_on(described(&admin, &topic.name))?))
}

pub(crate) fn describe(call: &Call) -> Answer {
    Ok(as_json(&block_on(described(&call.admin()?, call.path.text("topic")))?))
}

pub(crate) fn fence_producers(call: &Call) -> Answer {
    let topic = block_on(described(&call.admin()?, call.path.text("topic")))?;
    Ok(json!({ "fenced": call.state().cluster.fence_producers(&topic.name) }))
}

pub(crate) async fn described(admin: &Admin, name: &str) -> Result<TopicDescription, Problem> {
    let found = admin.describe_topics(&[name.to_owned()]).await?.remove(name);
    Ok(found.ok_or_else(|| Problem::not_found(format!("there is no topic {name}")))??)
}

fn as_json(topic: &TopicDescription) -> Value {
    let ids = |nodes: &[NodeId]| Vec::from_iter(nodes.iter().map(|node| node.0));
    let partitions = topic.partitions.iter().map(|it| {
        let (leader, replicas, in_sync) = (it.leader.map(|node| node.0), ids(&it.replicas), ids(&it.in_sync_replicas));
        json!({ "partition": it.index.0, "leader": leader, "replicas": replicas, "in_sync_replicas": in_sync })
    });
    json!({ "name": topic.name, "partitions": Vec::from_iter(partitions) })
}
