//! The topics that the server creates have no retention. Their records are deleted once they are old, and every reader has passed them:
//! the subscriptions, Kafka's consumer groups and share groups, and the backup.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use amqp_model::Server;
use client::admin::acls::AclOperation;
use client::admin::{Admin, FencedBrokers, OffsetSpec};
use client::consumer::IsolationLevel;
use client::{ClientError, ErrorCode, Offset, PartitionIndex, TopicPartition};
use connector::Fault;
use io::Clock;
use tokio::time::sleep;

use crate::hub::Hub;
use crate::topics::Topics;

/// For each partition, its start and the offset before which records may go.
type Floors = BTreeMap<TopicPartition, (i64, i64)>;
/// Offsets that have to stay.
type Needed = Vec<(TopicPartition, Offset)>;

pub(crate) async fn trim(hub: Arc<Hub>, topics: Arc<Topics>) -> Fault {
    let Some(age_ms) = topics.settings.trim_age_ms else { return std::future::pending().await };
    loop {
        sleep(Duration::from_millis((age_ms / 10).clamp(1000, 300_000) as u64)).await;
        if let Err(error) = trim_once(&hub, &topics, age_ms).await {
            hub.with(|server| server.notice_once(format!("finished records are not deleted: {error}")));
        }
    }
}

fn finished(hub: &Hub, admin: &Admin) -> Floors {
    let mut floors = Floors::new();
    for position in hub.look(Server::positions) {
        let is_same = admin
            .client()
            .known_topic(&position.topic)
            .is_some_and(|it| *it.id.as_bytes() == position.topic_id);
        let partitions = (0..).zip(position.finished).filter(|(_, offsets)| is_same && !offsets.is_empty());
        floors.extend(
            partitions.map(|(at, it)| {
                (TopicPartition::new(&*position.topic, PartitionIndex(at)), (it.start, it.end))
            }),
        );
    }
    floors
}

/// Returns whether something is left to delete.
fn lower(floors: &mut Floors, needed: Needed) -> bool {
    for (partition, offset) in needed {
        floors.entry(partition).and_modify(|(_, floor)| *floor = offset.0.min(*floor));
    }
    floors.retain(|_, (start, floor)| floor > start);
    !floors.is_empty()
}

/// The first record of each of these partitions that is not old enough.
async fn young(admin: &Admin, floors: &Floors, age_ms: i64) -> Result<Needed, ClientError> {
    let young = OffsetSpec::Timestamp((Clock::System.now_ms() - age_ms).max(0));
    let asked = floors.keys().map(|partition| (partition.clone(), young)).collect();
    let listed = admin.list_offsets(&asked, IsolationLevel::ReadUncommitted).await?.into_iter();
    Ok(listed.filter_map(|(at, it)| Some((at, it.map_or(Some(Offset(0)), |it| it.offset)?))).collect())
}

/// Brokers leave groups out of their lists without saying so: for a user without rights, and while a coordinator is offline.
async fn check_that_groups_are_listed(admin: &Admin) -> Result<(), Fault> {
    if !AclOperation::Describe.is_in(admin.authorized_cluster_operations().await?.unwrap_or(0)) {
        let cause = "the server's user needs the right Describe on the cluster to see all groups";
        return Err(Fault::temporary(cause));
    }
    let nodes = admin.describe_cluster(FencedBrokers::Included).await?.nodes;
    let fenced = nodes.iter().find(|it| it.is_fenced);
    let described = admin.describe_topics(&["__consumer_offsets".to_owned()]).await?.into_values().next();
    match (described, fenced) {
        (Some(Ok(topic)), _) if topic.partitions.iter().any(|it| it.leader.is_none()) => {
            Err(Fault::temporary("some groups have no coordinator"))
        }
        (Some(Err(error)), Some(node)) => {
            Err(Fault::temporary(format!("broker {} is away, and may have groups: {error}", node.id)))
        }
        _ => Ok(()),
    }
}

/// The positions of all groups, except those that begin with `own`.
async fn of_groups(admin: &Admin, own: &str) -> Result<Needed, Fault> {
    check_that_groups_are_listed(admin).await?;
    let others = admin.list_groups().await?.into_iter().filter(|it| !it.group.starts_with(own));
    let (share, plain): (Vec<_>, Vec<_>) = others.partition(|it| it.protocol_type == "share");
    let [share, plain] = [share, plain].map(|groups| Vec::from_iter(groups.into_iter().map(|it| it.group)));
    let mut needed = Needed::new();
    for offsets in admin.list_offsets_of_groups(&plain).await?.into_values() {
        needed.extend(offsets?.into_iter().map(|(partition, it)| (partition, it.offset)));
    }
    for offsets in admin.list_offsets_of_share_groups(&share).await.into_values() {
        needed.extend(
            offsets?
                .into_iter()
                .map(|(at, it)| (at, it.ok().and_then(|it| it.start_offset).unwrap_or(Offset(0)))),
        );
    }
    Ok(needed)
}

/// The first records that the backup lacks. Only two answers mean that there is no backup: Apache Kafka's, and that a broker has no store.
async fn unsaved(admin: &Admin) -> Result<Needed, ClientError> {
    let status = admin.backup_status().await?;
    let has_none = |it: &ClientError| {
        matches!(it, ClientError::NotMilena { .. }) || it.code() == Some(ErrorCode::InvalidConfig)
    };
    if let Some(error) = status.failures.into_values().find(|it| !has_none(it)) {
        return Err(error);
    }
    let behind = status.partitions.into_iter().filter(|(_, it)| it.unsaved_ms.is_some());
    Ok(behind.map(|(partition, it)| (partition, it.saved_end)).collect())
}

async fn trim_once(hub: &Hub, Topics { admin, settings, .. }: &Topics, age_ms: i64) -> Result<(), Fault> {
    let mut floors = finished(hub, admin);
    if floors.is_empty() {
        return Ok(());
    }
    let young = young(admin, &floors, age_ms).await?;
    let is_left = lower(&mut floors, young)
        && lower(&mut floors, of_groups(admin, &format!("{}.", settings.member.group_id)).await?)
        && lower(&mut floors, unsaved(admin).await?);
    // A queue that was first used in the meantime begins with the oldest record.
    let now = finished(hub, admin);
    let still =
        Vec::from_iter(floors.keys().map(|at| (at.clone(), Offset(now.get(at).map_or(0, |it| it.1)))));
    if is_left && lower(&mut floors, still) {
        let before =
            floors.into_iter().map(|(partition, (_, floor))| (partition, Some(Offset(floor)))).collect();
        admin.delete_records(&before).await?.into_values().try_for_each(|deleted| deleted.map(drop))?;
    }
    Ok(())
}
