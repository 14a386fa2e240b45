use std::collections::BTreeSet;
use std::time::Duration;

use config::StorageMode;
use metadata::{MetadataImage, MetadataRecord};
use protocol::records::config_record::ConfigRecord;
use protocol::records::partition_record::PartitionRecord;
use protocol::records::register_broker_record::{BrokerEndpoint, RegisterBrokerRecord};
use protocol::records::topic_record::TopicRecord;
use types::{NodeId, Offset, PartitionIndex, ProducerEpoch, ProducerId, TopicIdPartition, Uuid};

use crate::*;

const NOW: Duration = Duration::ZERO;

fn partition(index: i32) -> TopicIdPartition {
    TopicIdPartition { topic_id: Uuid::from_halves(1, 1), partition: PartitionIndex(index) }
}

/// Generation 10. The diskless topic `t` has one partition on the brokers 1 to 3, which broker 1 leads.
fn image(isr: &[i32]) -> MetadataImage {
    let (topic_id, mut records) = (partition(0).topic_id, Vec::<MetadataRecord>::new());
    for (broker_id, rack) in [(1, "eu"), (2, "eu-b"), (3, "eu-c"), (4, "eu-c")] {
        let end_points = vec![BrokerEndpoint { name: "L".to_owned(), ..Default::default() }];
        records.push(
            RegisterBrokerRecord {
                broker_id,
                rack: Some(rack.to_owned()),
                fenced: false,
                end_points,
                ..Default::default()
            }
            .into(),
        );
    }
    records.push(TopicRecord { name: "t".to_owned(), topic_id, ..Default::default() }.into());
    let (replicas, isr) = (vec![1, 2, 3], isr.to_vec());
    records.push(
        PartitionRecord {
            topic_id,
            partition_id: 0,
            replicas,
            isr,
            leader: 1,
            leader_epoch: 0,
            partition_epoch: 4,
            ..Default::default()
        }
        .into(),
    );
    for name in [StorageMode::TIERED_KEY, StorageMode::DISKLESS_KEY].map(str::to_owned) {
        records.push(
            ConfigRecord {
                resource_type: 2,
                resource_name: "t".to_owned(),
                name,
                value: Some("true".to_owned()),
                ..Default::default()
            }
            .into(),
        );
    }
    let mut image = MetadataImage::default();
    records.iter().for_each(|record| image.replay(record).unwrap());
    image.provenance.offset = Offset(5120);
    image
}

#[test]
fn a_client_uses_the_in_sync_replica_in_its_zone() {
    let (image, rules) = (image(&[1, 2]), ZoneRules::new(&[("eu-c".to_owned(), "10.0.0.0/8".to_owned())]));
    let zone = |client_id| rules.zone(&image, client_id, "::ffff:10.1.2.3".parse().ok());
    let ids = ["app,milena_zone=eu-b-StreamThread-1", "ws_az=eu,x=y", "app", "milena_zone=europe"];
    assert_eq!(ids.map(zone), [Some("eu-b"), Some("eu"), Some("eu-c"), None]);
    let state = image.topics.partition(partition(0).topic_id, PartitionIndex(0)).unwrap();
    assert_eq!(
        ["eu", "eu-b", "eu-c"].map(|zone| stand_in(&image, state, zone, "L")),
        [None, Some(NodeId(2)), None]
    );
    assert_eq!(stand_in(&image, state, "eu-b", "OTHER"), None);
}

#[test]
fn the_brokers_of_a_zone_agree_on_a_holder_and_share_the_work() {
    let image = image(&[1]);
    let holders = |reader, writer| {
        (0..100).map(|id| holder(&image, NodeId(reader), NodeId(writer), &[id]).0).collect::<Vec<_>>()
    };
    assert_eq!((holders(3, 1), holders(3, 4)), (holders(4, 1), vec![4; 100]));
    assert!((30..70).contains(&holders(3, 1).iter().filter(|id| **id == 3).count()));
}

#[test]
fn a_floor_rises_only_when_all_replicas_agree() {
    let (image, mut floors) = (image(&[1, 2, 3]), Floors::default());
    let ready = ReplicaReport {
        partition_epoch: 4,
        log_start: Offset(7),
        floor: 12,
        has_pointers: false,
        has_all_records: false,
    };
    let with = |third| {
        Reports(
            (1..)
                .zip([Some(ready), Some(ready), third])
                .filter_map(|(id, it)| Some(((partition(0), NodeId(id)), it?)))
                .collect(),
        )
    };
    let third = |is_silent| Some(Straggler { partition: partition(0), replica: NodeId(3), is_silent });
    let topic = image.topics.by_name("t").unwrap();
    assert_eq!(floors.update(&image, &with(None)), (0, third(true)));
    assert_eq!(floors.update(&image, &with(Some(ReplicaReport { floor: 5, ..ready }))), (5, third(false)));
    for outdated in [
        None,
        Some(ReplicaReport { partition_epoch: 3, ..ready }),
        Some(ReplicaReport { log_start: Offset(0), ..ready }),
    ] {
        assert_eq!(floors.update(&image, &with(outdated)), (5, third(true)));
        assert!(!with(outdated).is_switched(topic, StorageMode::Draining));
    }
    let former_leader = ReplicaReport { log_start: Offset(8), floor: 6, ..ready };
    assert_eq!(floors.update(&image, &with(Some(former_leader))), (6, third(false)));
    assert_eq!(
        floors.update(&image, &with(Some(ready))),
        (9, None),
        "a new topic may take pointers of generation 9"
    );
    assert_eq!(
        [StorageMode::Draining, StorageMode::Recalling]
            .map(|mode| with(Some(ready)).is_switched(topic, mode)),
        [true, false]
    );
}

#[test]
fn no_batch_overtakes_one_that_is_uploaded_or_at_a_former_leader() {
    let mut queue = Queue::default();
    let [first, second, other] = [0, 0, 1].map(|index| {
        queue.push(Stream { connection: 1, partition: partition(index) }, None, (), NOW).unwrap()
    });
    let send = |queue: &mut Queue<()>, leader| {
        queue.send(|_| Some(NodeId(leader)), &BTreeSet::new()).into_values().flatten().collect::<Vec<_>>()
    };
    [second, other].into_iter().for_each(|ticket| queue.set_ready(ticket, 104));
    assert_eq!(send(&mut queue, 1), [other]);
    queue.set_ready(first, 100 << 20);
    assert_eq!((send(&mut queue, 1), send(&mut queue, 2)), (vec![first], vec![]));
    queue.remove(first);
    assert_eq!(send(&mut queue, 2), [second]);
}

#[test]
fn the_later_batches_of_a_stream_fail_until_the_failed_one_comes_again() {
    let mut queue = Queue::default();
    let push = |queue: &mut Queue<i32>, connection, sequence| {
        queue.push(
            Stream { connection, partition: partition(0) },
            Some((ProducerId(1), ProducerEpoch(0), sequence)),
            sequence,
            NOW,
        )
    };
    let [_, failed, _, _] = [(1, 0), (1, 1), (2, 9), (1, 2)]
        .map(|(connection, sequence)| push(&mut queue, connection, sequence).unwrap());
    assert_eq!(queue.fail(|ticket| ticket == failed, NOW), [(failed, 1), (failed, 2)]);
    assert_eq!([3, 1, 2].map(|sequence| push(&mut queue, 1, sequence).is_ok()), [false, true, true]);
}

#[test]
fn leaders_roll_before_they_drop_and_followers_drop_first() {
    let owner = |leads, bytes, idle| ScratchOwner {
        leads,
        files: 1,
        bytes,
        active_bytes: bytes,
        idle: Duration::from_secs(idle),
    };
    let owners = [owner(true, 400, 0), owner(true, 200, 5), owner(false, 100, 0), owner(false, 100, 60)];
    let relief = |files, bytes| ScratchBudget { files, bytes }.relief(&owners);
    assert_eq!(relief(100, 1000), Relief { rolls: vec![0], drops: vec![3], is_tight: false });
    assert_eq!(relief(2, 10_000), Relief { rolls: vec![], drops: vec![3, 2], is_tight: true });
    assert_eq!(relief(100, 100), Relief { rolls: vec![0, 1], drops: vec![3, 2, 1], is_tight: true });
}
