//! What an operator does with the share group while nothing fails: its settings, its lag, a reset.

use std::collections::BTreeMap;

use protocol::messages::alter_share_group_offsets_request::{
    AlterShareGroupOffsetsRequest, AlterShareGroupOffsetsRequestPartition, AlterShareGroupOffsetsRequestTopic,
};
use protocol::messages::describe_share_group_offsets_request::{
    DescribeShareGroupOffsetsRequest, DescribeShareGroupOffsetsRequestGroup,
};
use protocol::messages::incremental_alter_configs_request::{
    AlterConfigsResource, AlterableConfig, IncrementalAlterConfigsRequest,
};

use super::{DELIVERIES_MAX, GROUP, LETTERS, LOCK, partitions};
use crate::cluster::client::Client;
use crate::cluster::ledger::PartitionId;
use crate::cluster::waiting::insist;

/// The type of resource that a group is in requests about settings.
const OF_GROUP: i8 = 32;

pub(super) async fn configure(client: &mut Client) {
    let configs = [
        ("share.auto.offset.reset", "earliest"),
        ("share.isolation.level", "read_committed"),
        ("share.partition.max.record.locks", "100"),
        ("share.record.lock.duration.ms", &LOCK.as_millis().to_string()),
        ("share.delivery.count.limit", &DELIVERIES_MAX.to_string()),
        ("errors.deadletterqueue.topic.name", LETTERS),
        ("errors.deadletterqueue.copy.record.enable", "true"),
    ]
    .map(|(name, value)| AlterableConfig {
        name: name.to_owned(),
        value: Some(value.to_owned()),
        ..Default::default()
    });
    let (resource_name, configs) = (GROUP.to_owned(), configs.into());
    let resources =
        vec![AlterConfigsResource { resource_type: OF_GROUP, resource_name, configs, ..Default::default() }];
    let request = IncrementalAlterConfigsRequest { resources, ..Default::default() };
    insist(&client.cluster.clone(), "groups_are_configured", async || {
        let response = client.call(client.draw_node(), &request).await?;
        response.responses.iter().find(|it| it.error_code != 0).map_or(Ok(()), |it| Err(format!("{it:?}")))
    })
    .await;
}

/// Waits until the group has no lag, and returns its offsets.
pub(super) async fn await_empty(client: &mut Client, invariant: &'static str) -> BTreeMap<PartitionId, i64> {
    let group = DescribeShareGroupOffsetsRequestGroup {
        group_id: GROUP.to_owned(),
        topics: None,
        ..Default::default()
    };
    let request = DescribeShareGroupOffsetsRequest { groups: vec![group], ..Default::default() };
    let cluster = client.cluster.clone();
    insist(&cluster, invariant, async || {
        let response = client.ask_group(GROUP, &request, |it| it.groups[0].error_code).await?;
        let offset = |id: PartitionId| {
            let topics = response.groups[0].topics.iter().filter(|topic| topic.topic_id == id.0);
            match topics.flat_map(|topic| &topic.partitions).find(|it| it.partition_index == id.1) {
                Some(told) if told.error_code == 0 && told.lag == 0 => Ok((id, told.start_offset)),
                told => Err(format!("{}: {told:?}", cluster.ledger.borrow().place(id))),
            }
        };
        partitions(&cluster).into_iter().map(offset).collect()
    })
    .await
}

pub(super) async fn reset(client: &mut Client, offsets: &BTreeMap<PartitionId, i64>) {
    let cluster = client.cluster.clone();
    for (&id, &start_offset) in offsets {
        let partition = AlterShareGroupOffsetsRequestPartition {
            partition_index: id.1,
            start_offset,
            ..Default::default()
        };
        let topic_name = cluster.ledger.borrow().name(id.0).to_owned();
        client.tell(&format!("resets {topic_name}-{} to {start_offset}", id.1));
        let topic = AlterShareGroupOffsetsRequestTopic {
            topic_name,
            partitions: vec![partition],
            ..Default::default()
        };
        let request = AlterShareGroupOffsetsRequest {
            group_id: GROUP.to_owned(),
            topics: vec![topic],
            ..Default::default()
        };
        insist(&cluster, "resets_take_effect", async || {
            let response = client.ask_group(GROUP, &request, |it| it.error_code).await?;
            let is_done = response.error_code == 0 && response.responses[0].partitions[0].error_code == 0;
            is_done.then_some(()).ok_or_else(|| format!("{response:?}"))
        })
        .await;
    }
}
