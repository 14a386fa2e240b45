//! Lists, creates, grows and deletes topics.

use std::collections::BTreeMap;

use client::admin::acls::AclOperation;
use client::admin::{Effect, NewTopic, TopicListing};
use serde::Deserialize;
use types::NodeId;
use web_api::StatusCode;

use super::configs::effect;
use super::resource::{Place, item_or_list};
use crate::call::{Answer, Call, no_content};
use crate::error::{Code, Result, only};
use crate::fields::Quotable;
use crate::json::{Json, object};
use crate::lookup;

const KIND: &str = "KafkaTopic";

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Creation {
    topic_name: String,
    #[serde(default, deserialize_with = "crate::fields::quotable")]
    partitions_count: Option<i32>,
    #[serde(default, deserialize_with = "crate::fields::quotable")]
    replication_factor: Option<i16>,
    replicas_assignments: Option<BTreeMap<usize, Vec<Quotable<i32>>>>,
    configs: Option<Vec<Config>>,
    #[serde(default, deserialize_with = "crate::fields::quotable")]
    validate_only: Option<bool>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Config {
    name: String,
    #[serde(default, deserialize_with = "crate::fields::scalar")]
    value: Option<String>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Growth {
    partitions_count: Quotable<i32>,
}

pub(crate) async fn get(call: Call) -> Answer {
    let topics: Vec<_> = match call.path.get("topic") {
        Some(_) => vec![listing(&call).await?],
        None => call.admin().list_topics().await?.into_iter().filter(|topic| !topic.is_internal).collect(),
    };
    let mut rights = BTreeMap::new();
    if call.query.flag("include_authorized_operations")? || call.query.flag("includeAuthorizedOperations")? {
        let names: Vec<_> = topics.iter().map(|topic| topic.name.clone()).collect();
        rights = call.admin().authorized_topic_operations(&names).await?;
    }
    let data =
        topics.iter().map(|topic| resource(&call, topic, rights.get(&topic.name).copied().unwrap_or(0)));
    item_or_list(&call, "topic", KIND, data.collect())
}

pub(crate) async fn create(mut call: Call) -> Answer {
    let wanted: Creation = call.body().await?;
    let assignments = wanted.replicas_assignments.unwrap_or_default();
    if !assignments.keys().copied().eq(0..assignments.len()) {
        return Err(
            Code::BadRequest.because("replicas_assignments needs the partitions from 0, without a gap")
        );
    }
    let topic = NewTopic {
        name: wanted.topic_name.clone(),
        partitions: wanted.partitions_count.filter(|_| assignments.is_empty()),
        replication_factor: wanted.replication_factor.filter(|_| assignments.is_empty()),
        assignments: assignments
            .into_values()
            .map(|ids| ids.into_iter().map(|id| NodeId(id.0)).collect())
            .collect(),
        configs: wanted.configs.into_iter().flatten().filter_map(|it| Some((it.name, it.value?))).collect(),
    };
    let effect = effect(wanted.validate_only);
    let created = only(call.admin().create_topics(&[topic], effect).await?)?;
    // Brokers tell the counts only to users who may describe the topic's settings.
    let count = |count: Option<i32>| count.and_then(|count| count.try_into().ok()).unwrap_or(0);
    let topic = TopicListing {
        name: wanted.topic_name,
        id: created.id,
        is_internal: false,
        partitions: count(created.partitions.or(wanted.partitions_count)),
        replication_factor: count(created.replication_factor.or(wanted.replication_factor).map(i32::from)),
    };
    let status = if effect == Effect::Apply { StatusCode::CREATED } else { StatusCode::OK };
    let location = Place::of(&call).topic(&topic.name).url;
    Ok(call.respond(status, &resource(&call, &topic, 0)).with_header("location", &location))
}

pub(crate) async fn grow(mut call: Call) -> Answer {
    let Growth { partitions_count: Quotable(partitions_count) } = call.body().await?;
    let before = listing(&call).await?;
    let counts = BTreeMap::from([(before.name.clone(), partitions_count)]);
    only(call.admin().create_partitions(&counts, Effect::Apply).await?)?;
    // A broker that is asked now may not know the new partitions yet.
    call.ok(&resource(&call, &TopicListing { partitions: partitions_count as usize, ..before }, 0))
}

pub(crate) async fn delete(call: Call) -> Answer {
    only(call.admin().delete_topics(&[call.topic().to_owned()]).await?)?;
    no_content()
}

async fn listing(call: &Call) -> Result<TopicListing> {
    let topic = lookup::topic(call).await?;
    Ok(TopicListing {
        name: topic.name,
        id: topic.id,
        is_internal: topic.is_internal,
        partitions: topic.partitions.len(),
        replication_factor: topic.partitions.first().map_or(0, |partition| partition.replicas.len()),
    })
}

/// `rights` has a bit for each operation that the answer names.
fn resource(call: &Call, topic: &TopicListing, rights: u32) -> Json {
    let place = Place::of(call).topic(&topic.name);
    let operations = AclOperation::ALL.iter().filter(|operation| operation.is_in(rights));
    let fields = object! {
        "is_internal": topic.is_internal,
        "replication_factor": topic.replication_factor,
        "partitions_count": topic.partitions,
        "partitions": place.link("/partitions"),
        "configs": place.link("/configs"),
        "partition_reassignments": place.link("/partitions/-/reassignment"),
        "authorized_operations": operations.map(|operation| operation.name()).collect::<Vec<_>>(),
    };
    place.resource(KIND, &fields)
}
