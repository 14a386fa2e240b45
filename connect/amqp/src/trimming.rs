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
        let cause = "the server's user needs the Describe permission on the cluster to see all groups";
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
    if is_left {
        let before = deletions(floors, &finished(hub, admin));
        if !before.is_empty() {
            admin.delete_records(&before).await?.into_values().try_for_each(|deleted| deleted.map(drop))?;
        }
    }
    Ok(())
}

/// The offsets before which records are deleted. `finished` is newer than `floors`: a queue that was first used in the meantime begins
/// with the oldest record.
fn deletions(mut floors: Floors, finished: &Floors) -> BTreeMap<TopicPartition, Option<Offset>> {
    let finished_end = |partition: &TopicPartition| finished.get(partition).map_or(0, |(_, end)| *end);
    let needed = Vec::from_iter(floors.keys().map(|at| (at.clone(), Offset(finished_end(at)))));
    lower(&mut floors, needed);
    let deletion = |(partition, (_, floor))| {
        // To a broker, the offset -1 means all records.
        assert!((1..=finished_end(&partition)).contains(&floor), "only finished messages are trimmed");
        (partition, Some(Offset(floor)))
    };
    floors.into_iter().map(deletion).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn partition(index: i32) -> TopicPartition {
        TopicPartition::new("q", PartitionIndex(index))
    }

    /// For the partitions from 0 on.
    fn floors(offsets: &[(i64, i64)]) -> Floors {
        (0..).map(partition).zip(offsets.iter().copied()).collect()
    }

    #[test]
    fn the_slowest_reader_decides_and_no_reader_raises_a_floor() {
        let mut left = floors(&[(0, 50), (0, 50), (10, 50), (0, 50)]);
        let needed = [(0, 30), (0, 20), (0, 40), (1, 70), (2, 10), (3, -1), (9, 5)];
        assert!(lower(&mut left, needed.map(|(at, offset)| (partition(at), Offset(offset))).into()));
        assert_eq!(left, floors(&[(0, 20), (0, 50)]));
        assert!(!lower(&mut left, vec![(partition(0), Offset(0)), (partition(1), Offset(0))]));
    }

    #[test]
    fn a_subscription_that_appears_during_a_round_keeps_its_messages() {
        let before = deletions(floors(&[(0, 50); 3]), &floors(&[(0, 80), (0, 20)]));
        assert_eq!(before, [(partition(0), Some(Offset(50))), (partition(1), Some(Offset(20)))].into());
    }

    #[test]
    #[should_panic(expected = "only finished messages are trimmed")]
    fn the_offset_that_deletes_all_records_is_never_sent() {
        deletions(floors(&[(-2, -1)]), &floors(&[(0, 50)]));
    }
}
