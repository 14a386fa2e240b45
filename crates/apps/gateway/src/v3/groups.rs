//! Consumer groups, their members, and the partitions of those.

use client::admin::{GroupDescription, GroupMember};
use types::TopicPartition;

use super::resource::{Place, is_wanted, item_or_list, list};
use crate::call::{Answer, Call};
use crate::error::{Code, Result, only, visible};
use crate::json::{Json, object};

const GROUP: &str = "KafkaConsumerGroup";

pub(crate) async fn all(call: Call) -> Answer {
    let mut groups = call.admin().list_groups().await?;
    groups.retain(|group| matches!(group.protocol_type.as_str(), "" | "consumer"));
    let names: Vec<_> = groups.into_iter().map(|listed| listed.group).collect();
    let groups = visible(call.admin().describe_groups(&names).await?)?;
    list(&call, GROUP, groups.iter().map(|(_, group)| resource(&call, group)).collect())
}

pub(crate) async fn get(call: Call) -> Answer {
    call.ok(&resource(&call, &described(&call).await?))
}

fn resource(call: &Call, group: &GroupDescription) -> Json {
    let cluster = Place::of(call);
    let place = cluster.group(&group.group);
    let mut targets = group.members.iter().filter_map(|member| member.target.as_ref());
    let fields = object! {
        "is_simple": group.protocol_type.is_empty(),
        "partition_assignor": group.protocol,
        "state": group.state.replace("Rebalance", "_Rebalance").to_ascii_uppercase(),
        "type": if group.epochs.is_some() { "CONSUMER" } else { "CLASSIC" },
        "is_mixed_consumer_group": targets.any(|target| target.is_classic == Some(true)),
        "coordinator": cluster.broker(group.coordinator).link(""),
        "consumers": place.link("/consumers"),
        "lag_summary": place.link("/lag-summary"),
    };
    place.resource(GROUP, &fields)
}

pub(crate) async fn consumers(call: Call) -> Answer {
    const KIND: &str = "KafkaConsumer";
    let group = described(&call).await?;
    let data = group.members.iter().filter(|it| is_wanted(&call, "consumer", &it.member_id)).map(|member| {
        let place = Place::of(&call).group(&group.group).consumer(&member.member_id);
        let fields = object! {
            "instance_id": member.instance_id,
            "client_id": member.client_id,
            "assignments": place.link("/assignments"),
        };
        place.resource(KIND, &fields)
    });
    item_or_list(&call, "consumer", KIND, data.collect())
}

pub(crate) async fn assignments(call: Call) -> Answer {
    const KIND: &str = "KafkaConsumerAssignment";
    let (cluster, described, id) = (Place::of(&call), described(&call).await?, call.path.text("consumer"));
    let member = described.members.iter().find(|member| member.member_id == id);
    let member = member.ok_or_else(|| Code::NotFound.because(format!("the group has no member {id}")))?;
    let group = cluster.group(&described.group);
    let data =
        assigned(member).filter(|it| is_named(&call, it)).map(|TopicPartition { topic, partition }| {
            let fields = object! {
                "partition": cluster.partition("topic", &topic, partition).link(""),
                "lag": group.partition("lag", &topic, partition).link(""),
            };
            group.consumer(id).partition("assignment", &topic, partition).resource(KIND, &fields)
        });
    item_or_list(&call, "partition", KIND, data.collect())
}

/// The group in the path.
#[io::boxed]
pub(super) async fn described(call: &Call) -> Result<GroupDescription> {
    only(call.admin().describe_groups(&[call.path.text("group").to_owned()]).await?)
}

pub(super) fn assigned(member: &GroupMember) -> impl Iterator<Item = TopicPartition> {
    let topics = member.assignment.iter();
    topics
        .flat_map(|(topic, indexes)| indexes.iter().map(|index| TopicPartition::new(topic.as_str(), *index)))
}

/// Whether the path names this partition, or none.
pub(super) fn is_named(call: &Call, partition: &TopicPartition) -> bool {
    is_wanted(call, "topic", &partition.topic) && is_wanted(call, "partition", &partition.partition)
}
