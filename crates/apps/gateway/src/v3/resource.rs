//! The frame of every answer of v3: its kind, its links, and its resource name.

use std::fmt::Display;

use types::{NodeId, PartitionIndex};

use crate::call::{Answer, Call, escaped};
use crate::error::Code;
use crate::json::{Json, object};

/// Where a resource is.
#[derive(Clone)]
pub(super) struct Place {
    pub(super) url: String,
    /// The resource name, such as `crn:///kafka=ID/topic=orders`.
    name: String,
    /// The fields that identify the resource.
    ids: Json,
}

impl Place {
    /// The cluster in the path.
    pub(super) fn of(call: &Call) -> Self {
        Self::cluster(call, call.path.text("cluster"))
    }

    pub(super) fn cluster(call: &Call, id: &str) -> Self {
        Self {
            url: format!("{}/v3/clusters/{}", call.base_url(), escaped(id)),
            name: format!("crn://{}/kafka={id}", call.user.settings().name_authority),
            ids: object! { "cluster_id": id },
        }
    }

    /// An item in the collection of `noun`s below this place.
    pub(super) fn item(&self, noun: &str, id: &dyn Display, ids: &Json) -> Self {
        Self {
            url: format!("{}/{noun}s/{}", self.url, escaped(&id.to_string())),
            name: format!("{}/{noun}={id}", self.name),
            ids: self.ids.clone().and(ids),
        }
    }

    /// The only `noun` below this place.
    pub(super) fn part(&self, noun: &str) -> Self {
        Self {
            url: format!("{}/{noun}", self.url),
            name: format!("{}/{noun}", self.name),
            ids: self.ids.clone(),
        }
    }

    pub(super) fn broker(&self, id: NodeId) -> Self {
        self.item("broker", &id, &object! { "broker_id": id })
    }

    pub(super) fn topic(&self, name: &str) -> Self {
        self.item("topic", &name, &object! { "topic_name": name })
    }

    /// A partition below `noun`, which is `topic`, `lag` or `assignment`.
    pub(super) fn partition(&self, noun: &str, topic: &str, index: PartitionIndex) -> Self {
        let topic = self.item(noun, &topic, &object! { "topic_name": topic });
        topic.item("partition", &index, &object! { "partition_id": index })
    }

    pub(super) fn group(&self, id: &str) -> Self {
        self.item("consumer-group", &id, &object! { "consumer_group_id": id })
    }

    pub(super) fn consumer(&self, id: &str) -> Self {
        self.item("consumer", &id, &object! { "consumer_id": id })
    }

    /// A link to this place, or to a path below it.
    pub(super) fn link(&self, below: &str) -> Json {
        object! { "related": format!("{}{below}", self.url) }
    }

    pub(super) fn resource(&self, kind: &str, fields: &Json) -> Json {
        let metadata = object! { "self": self.url, "resource_name": self.name };
        object! { "kind": kind, "metadata": metadata }.and(&self.ids).and(fields)
    }
}

/// Whether the path names this item, or none.
pub(super) fn is_wanted(call: &Call, parameter: &str, id: &dyn Display) -> bool {
    call.path.get(parameter).is_none_or(|named| named == id.to_string())
}

pub(super) fn list(call: &Call, kind: &str, data: Vec<Json>) -> Answer {
    let path = call.request.uri.path_and_query().map_or("", |path| path.as_str());
    let metadata = object! { "self": format!("{}{path}", call.base_url()), "next": () };
    call.ok(&object! { "kind": format!("{kind}List"), "metadata": metadata, "data": data })
}

/// The only item if the path has `parameter`, and otherwise the list.
pub(super) fn item_or_list(call: &Call, parameter: &str, kind: &str, data: Vec<Json>) -> Answer {
    match (call.path.get(parameter), data.first()) {
        (None, _) => list(call, kind, data),
        (Some(_), Some(item)) => call.ok(item),
        (Some(id), None) => {
            Err(Code::NotFound.because(format!("there is no {kind} for the {parameter} {id}")))
        }
    }
}
