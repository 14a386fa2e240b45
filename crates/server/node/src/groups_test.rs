//! Groups of a whole node: what an acknowledgement of their coordinator waits for, and whether it survives.

use std::sync::Arc;
use std::time::Duration;

use broker::OFFSETS_TOPIC;
use broker::coordinators::{ShardCall, Unavailable};
use bytes::Bytes;
use controller_node::{ConfigChange, ConfigOperation, DeleteAccess, ResourceChanges, TopicToDelete};
use group_coordinator::classic::{JoinGroup, Protocol};
use group_coordinator::offsets::{CommitOffset, CommitOffsets, FetchOffsets};
use group_coordinator::{GroupError, GroupReply, GroupRequest, GroupShard};
use io::disk::SimulatedDisk;
use io::{Blocking, Entropy};
use metadata::{ConfigResource, ConfigResourceType};
use net::Answer;
use protocol::api;
use protocol::messages::list_groups_request::ListGroupsRequest;
use protocol::messages::list_groups_response::ListGroupsResponse;
use protocol::messages::offset_commit_request::{OffsetCommitRequest, OffsetCommitRequestTopic};
use types::{Offset, TopicPartition, Uuid};

use crate::assembly::Silent;
use crate::cold_fetch_test::ask as ask_on_the_wire;
use crate::node_test::{NOW_MS, create_with, environment, lead_anew, start, start_in, time_passes_until};
use crate::why_test::{call, codes, why_group};
use crate::{Environment, Node};

pub(super) const GROUP: &str = "readers";

/// A node that coordinates groups in one partition of these settings.
pub(super) async fn coordinating(disk: &SimulatedDisk, configs: &[(&str, &str)]) -> Node {
    coordinating_in(environment(disk), configs).await
}

async fn coordinating_in(environment: Environment, configs: &[(&str, &str)]) -> Node {
    let (mut node, _) = start_in(environment, &[]).await;
    node.open(Silent).await.expect("opened");
    create_with(&node, "t", 1, &[]).await;
    create_with(&node, OFFSETS_TOPIC, 1, configs).await;
    fetch(&node).await;
    node
}

/// Retries while the coordinator is loading.
pub(super) async fn ask(node: &Node, request: GroupRequest) -> Result<GroupReply, Unavailable> {
    loop {
        match node.broker().groups().call(GROUP, request.clone()).reply().await {
            Err(Unavailable::Loading) => tokio::task::yield_now().await,
            reply => return reply,
        }
    }
}

fn commit(offset: i64) -> GroupRequest {
    commit_of("t", offset)
}

pub(super) fn commit_of(topic: &str, offset: i64) -> GroupRequest {
    GroupRequest::CommitOffsets(CommitOffsets {
        group_id: GROUP.to_owned(),
        member_id: String::new(),
        group_instance_id: None,
        generation_or_member_epoch: -1,
        knows_member_epochs: true,
        retention_ms: None,
        offsets: vec![CommitOffset {
            partition: TopicPartition::new(topic, 0),
            topic_id: None,
            offset: Offset(offset),
            leader_epoch: None,
            metadata: String::new(),
        }],
    })
}

/// The committed offset.
async fn fetch(node: &Node) -> Option<Offset> {
    fetch_of(node, "t").await
}

pub(super) async fn fetch_of(node: &Node, topic: &str) -> Option<Offset> {
    let request = GroupRequest::FetchOffsets(FetchOffsets {
        group_id: GROUP.to_owned(),
        member: None,
        partitions: Some(vec![TopicPartition::new(topic, 0)]),
        require_stable: true,
    });
    let Ok(GroupReply::FetchOffsets(Ok(fetched))) = ask(node, request).await else { panic!("not fetched") };
    fetched[0].committed.clone().expect("no transaction is open").map(|committed| committed.offset)
}

/// The committed offset for a client that ignores transactions and does not wait.
pub(super) fn glance(node: &Node) -> Result<Option<Offset>, Unavailable> {
    let request = GroupRequest::FetchOffsets(FetchOffsets {
        group_id: GROUP.to_owned(),
        member: None,
        partitions: Some(vec![TopicPartition::new("t", 0)]),
        require_stable: false,
    });
    let ShardCall::Replied(told) = node.broker().groups().call(GROUP, request) else {
        panic!("not answered at once")
    };
    let GroupReply::FetchOffsets(Ok(fetched)) = told? else { panic!("not fetched") };
    Ok(fetched[0].committed.clone().expect("nobody minds a transaction").map(|committed| committed.offset))
}

pub(super) async fn delete(node: &Node, topic: &str) {
    let controller = node.controller().expect("its controller is here");
    let topic = TopicToDelete { name: Some(topic.to_owned()), id: Uuid::ZERO };
    controller.delete_topics(vec![topic], |_: &str| DeleteAccess::Delete).await.expect("decided");
    node.broker().metadata().applied(controller.image().provenance.offset).await;
}

fn join(node: &Arc<broker::Broker>) -> ShardCall<GroupShard> {
    let protocol = Protocol { name: "range".to_owned(), metadata: Bytes::new() };
    let request = GroupRequest::Join(JoinGroup {
        group_id: GROUP.to_owned(),
        member_id: String::new(),
        group_instance_id: None,
        client_id: "client".to_owned(),
        client_host: "/".to_owned(),
        rebalance_timeout_ms: 60_000,
        session_timeout_ms: 30_000,
        protocol_type: "consumer".to_owned(),
        protocols: vec![protocol],
        needs_known_member_id: false,
        knows_skip_assignment: true,
        reason: None,
        fresh_id: node.groups().new_id(),
    });
    node.groups().call(GROUP, request)
}

#[tokio::test]
async fn a_commit_survives_the_death_of_the_process() {
    let disk = SimulatedDisk::default();
    let node = coordinating(&disk, &[]).await;
    assert!(ask(&node, commit(7)).await.is_ok());
    drop(node);
    disk.release_locks();
    let mut node = start(&disk).await;
    node.open(Silent).await.expect("opened");
    assert_eq!(fetch(&node).await, Some(Offset(7)));
}

#[tokio::test]
async fn a_commit_survives_a_power_cut() {
    let disk = SimulatedDisk::default();
    let node = coordinating(&disk, &[]).await;
    let called = node.broker().groups().call(GROUP, commit(7));
    assert!(matches!(called, ShardCall::Pending(_)), "it waits for the disk");
    assert!(matches!(called.reply().await, Ok(GroupReply::CommitOffsets(Ok(_)))));
    drop(node);
    disk.crash(&Entropy::from_seed(3));
    let mut node = start(&disk).await;
    node.open(Silent).await.expect("opened");
    assert_eq!(fetch(&node).await, Some(Offset(7)));
}

#[tokio::test]
async fn commits_that_wait_at_the_same_time_share_a_flush() {
    let disk = SimulatedDisk::default();
    let node = coordinating(&disk, &[]).await;
    assert!(ask(&node, commit(0)).await.is_ok());
    let waiting: Vec<_> = (0..50).map(|_| node.broker().groups().call(GROUP, commit(0))).collect();
    disk.set_syncs_left(Some(10));
    for called in waiting {
        assert!(matches!(called, ShardCall::Pending(_)));
        assert!(matches!(called.reply().await, Ok(GroupReply::CommitOffsets(Ok(_)))));
    }
}

#[tokio::test]
async fn a_group_whose_log_has_lost_what_it_read_is_told_so() {
    let disk = SimulatedDisk::default();
    let node = coordinating(&disk, &[]).await;
    assert!(ask(&node, commit(0)).await.is_ok());
    assert_eq!(codes(&why_group(&node).await), [""; 0]);
    assert!(ask(&node, commit(7)).await.is_ok());
    let told = why_group(&node).await;
    assert_eq!(codes(&told), ["group.committed-beyond-end"]);
    assert_eq!(told.waits[0].evidence, ["t-0: committed 7, the log ends at 0"]);
}

#[tokio::test]
async fn a_commit_that_the_disk_refuses_to_flush_is_not_acknowledged() {
    let disk = SimulatedDisk::default();
    let node = coordinating(&disk, &[("flush.messages", "1")]).await;
    assert!(ask(&node, commit(7)).await.is_ok());
    disk.set_syncs_left(Some(0));
    let called = node.broker().groups().call(GROUP, commit(8));
    assert!(matches!(called, ShardCall::Pending(_)), "it waits for the disk");
    assert_eq!(called.reply().await, Err(Unavailable::NotCoordinator));
}

#[tokio::test(start_paused = true)]
async fn readers_see_what_is_committed_after_a_failed_flush() {
    let disk = SimulatedDisk::default();
    let node = coordinating(&disk, &[("flush.messages", "1")]).await;
    assert!(ask(&node, commit(7)).await.is_ok());
    disk.set_syncs_left(Some(0));
    assert!(node.broker().groups().call(GROUP, commit(8)).reply().await.is_err());
    tokio::time::sleep(Duration::from_secs(3)).await;
    assert_eq!(glance(&node), Ok(Some(Offset(7))));
}

/// Appends need a file, too: this searches the first number that is sufficient for an append but not for its flush.
#[tokio::test(start_paused = true)]
async fn a_flush_for_which_there_was_no_file_descriptor_is_tried_again() {
    for opens in 0..20 {
        let disk = SimulatedDisk::default();
        let node = coordinating(&disk, &[("flush.messages", "1")]).await;
        disk.set_opens_left(Some(opens));
        let refused = node.broker().groups().call(GROUP, commit(7)).reply().await.is_err();
        let all = node.broker().partitions().all();
        let offsets = all.iter().find(|it| &*it.name().topic == OFFSETS_TOPIC).expect("it was made").log();
        if refused && offsets.log_end_offset() == Offset(1) {
            assert_eq!(glance(&node), Ok(None));
            disk.set_opens_left(None);
            return time_passes_until(async || glance(&node) == Ok(Some(Offset(7)))).await;
        }
    }
    panic!("no flush has failed");
}

#[tokio::test]
async fn an_append_that_fails_leaves_those_alone_who_wait_for_a_flush() {
    let disk = SimulatedDisk::default();
    let threads = Environment { blocking: Blocking::Threads, ..environment(&disk) };
    let node = coordinating_in(threads, &[("flush.messages", "1")]).await;
    assert!(ask(&node, commit(6)).await.is_ok());
    let syncs = disk.hold_syncs();
    let first = node.broker().groups().call(GROUP, commit(7));
    let second = node.broker().groups().call(GROUP, commit(8));
    disk.set_bytes_left(Some(0));
    let third = node.broker().groups().call(GROUP, commit(9));
    assert_eq!(third.reply().await, Err(Unavailable::NotCoordinator));
    disk.set_bytes_left(None);
    drop(syncs);
    for taken in [first, second] {
        assert!(matches!(taken.reply().await, Ok(GroupReply::CommitOffsets(Ok(_)))));
    }
    assert_eq!(fetch(&node).await, Some(Offset(8)));
}

#[tokio::test]
async fn a_full_disk_refuses_commits_and_all_else_goes_on() {
    let disk = SimulatedDisk::default();
    let node = coordinating(&disk, &[]).await;
    assert!(ask(&node, commit(7)).await.is_ok());
    disk.set_bytes_left(Some(0));
    // The log is not read again, and could not be.
    disk.set_reads_left(Some(0));
    for offset in 8..20 {
        let refused = node.broker().groups().call(GROUP, commit(offset)).reply().await;
        assert_eq!(refused, Err(Unavailable::NotCoordinator));
        assert_eq!(glance(&node), Ok(Some(Offset(7))));
    }
    disk.set_bytes_left(None);
    let taken = node.broker().groups().call(GROUP, commit(8)).reply().await;
    assert!(matches!(taken, Ok(GroupReply::CommitOffsets(Ok(_)))), "{taken:?}");
}

#[tokio::test]
async fn who_waits_for_a_group_is_sent_on_when_its_partition_goes_and_finds_it_when_it_comes_back() {
    let disk = SimulatedDisk::default();
    let node = coordinating(&disk, &[]).await;
    assert!(ask(&node, commit(7)).await.is_ok());
    let waiting = join(node.broker());
    assert!(matches!(waiting, ShardCall::Pending(_)), "for others to join");
    let mut meanwhile = None;
    lead_anew(&node, || meanwhile = Some(node.broker().groups().call(GROUP, commit(8)))).await;
    assert_eq!(waiting.reply().await, Err(Unavailable::NotCoordinator));
    let Some(ShardCall::Replied(refused)) = meanwhile else { panic!("nobody waits for a leader") };
    assert_eq!(refused, Err(Unavailable::NotCoordinator));
    assert_eq!(fetch(&node).await, Some(Offset(7)));
}

#[tokio::test(start_paused = true)]
async fn a_log_that_could_not_be_read_is_read_again_and_what_happened_meanwhile_is_known() {
    let disk = SimulatedDisk::default();
    let node = coordinating(&disk, &[]).await;
    create_with(&node, "u", 1, &[]).await;
    assert!(ask(&node, commit(7)).await.is_ok());
    assert!(ask(&node, commit_of("u", 8)).await.is_ok());
    assert_eq!(fetch_of(&node, "u").await, Some(Offset(8)));
    lead_anew(&node, || disk.set_reads_left(Some(0))).await;
    tokio::time::sleep(Duration::from_secs(3)).await;
    let why = why_group(&node).await;
    assert_eq!(codes(&why), ["group.log-not-read"]);
    assert!(why.waits[0].evidence[0].starts_with("__consumer_offsets-0: "), "{why:?}");
    assert_eq!(node.broker().groups().call(GROUP, commit(9)).reply().await, Err(Unavailable::Loading));
    delete(&node, "u").await;

    disk.set_reads_left(None);
    tokio::time::sleep(Duration::from_secs(60)).await;
    assert_eq!(fetch(&node).await, Some(Offset(7)));
    assert_eq!(fetch_of(&node, "u").await, None, "it went with its topic");
}

#[tokio::test(start_paused = true)]
async fn groups_are_listed_though_the_log_of_others_cannot_be_read() {
    let disk = SimulatedDisk::default();
    let mut node = start(&disk).await;
    node.open(Silent).await.expect("opened");
    create_with(&node, "t", 1, &[]).await;
    create_with(&node, OFFSETS_TOPIC, 2, &[]).await;
    tokio::time::sleep(Duration::from_secs(1)).await;
    let shard_of = |group_id: &str| node.broker().groups().partition_of(group_id);
    let other = (0..).map(|id: u32| id.to_string()).find(|id| shard_of(id) != shard_of(GROUP));
    let other = other.expect("there are two shards");
    let commit_to = |group_id: &str| {
        let GroupRequest::CommitOffsets(request) = commit(7) else { panic!("a commit") };
        let request = GroupRequest::CommitOffsets(CommitOffsets { group_id: group_id.to_owned(), ..request });
        node.broker().groups().call(group_id, request).reply()
    };
    assert!(commit_to(GROUP).await.is_ok());
    assert!(commit_to(&other).await.is_ok());
    // The number of reads that is needed to load one of the two.
    for reads in 0.. {
        disk.set_reads_left(None);
        lead_anew(&node, || disk.set_reads_left(Some(reads))).await;
        // Shorter than the delay of a retry, and until the broker's next heartbeat.
        tokio::time::sleep(Duration::from_millis(50)).await;
        let listed: ListGroupsResponse =
            call(&node, api::LIST_GROUPS, 5, &ListGroupsRequest::default()).await;
        assert_eq!(listed.error_code, 0);
        assert!(listed.groups.len() < 2, "both were loaded by {reads} reads");
        if listed.groups.len() == 1 {
            break;
        }
    }
}

#[tokio::test]
async fn a_log_whose_last_records_were_cleaned_away_is_loaded() {
    let disk = SimulatedDisk::default();
    let node = coordinating(&disk, &[]).await;
    assert!(ask(&node, commit(7)).await.is_ok());
    let all = node.broker().partitions().all();
    let offsets = all.iter().find(|it| &*it.name().topic == OFFSETS_TOPIC).expect("it was made").log();
    let end = offsets.roll(NOW_MS).expect("rolled");
    node.stop().await.expect("it stops cleanly");
    disk.release_locks();
    // A segment without needed records, as Kafka before 4.0 leaves it (KAFKA-17076).
    for kind in ["log", "index", "timeindex"] {
        let file = format!("/data/{OFFSETS_TOPIC}-0/00000000000000000000.{kind}");
        environment(&disk).disk.write_atomically(file.as_ref(), b"").expect("written");
    }

    let mut node = start(&disk).await;
    node.open(Silent).await.expect("opened");
    assert_eq!(fetch(&node).await, None);
    assert!(ask(&node, commit(8)).await.is_ok());
    let all = node.broker().partitions().all();
    let offsets = all.iter().find(|it| &*it.name().topic == OFFSETS_TOPIC).expect("it is there").log();
    assert_eq!(offsets.log_end_offset(), end.plus(1));
}

#[tokio::test]
async fn what_a_group_may_write_follows_its_topics_setting_and_too_much_reloads_nothing() {
    let disk = SimulatedDisk::default();
    let node = coordinating(&disk, &[("max.message.bytes", "1000000")]).await;
    let large = || {
        let GroupRequest::CommitOffsets(mut request) = commit(7) else { panic!("a commit") };
        request.offsets[0].metadata = "m".repeat(2_000);
        request.offsets = vec![request.offsets[0].clone(); 600];
        node.broker().groups().call(GROUP, GroupRequest::CommitOffsets(request))
    };
    let told = async |called: ShardCall<GroupShard>| match called.reply().await {
        Ok(GroupReply::CommitOffsets(told)) => told.map(|committed| committed.len()),
        _ => panic!("its shard is loaded"),
    };
    assert_eq!(told(large()).await, Err(GroupError::TooLarge));
    assert_eq!(told(node.broker().groups().call(GROUP, commit(8))).await, Ok(1));
    let name = "max.message.bytes".to_owned();
    let change = ConfigChange { name, operation: ConfigOperation::Set, value: Some("2000000".to_owned()) };
    let topic = ConfigResource { resource_type: ConfigResourceType::Topic, name: OFFSETS_TOPIC.to_owned() };
    let altered = vec![ResourceChanges { resource: topic, changes: vec![change] }];
    let controller = node.controller().expect("its controller is here");
    controller.incremental_alter_configs(altered, false).await.expect("decided");
    node.broker().metadata().applied(controller.image().provenance.offset).await;
    assert_eq!(told(large()).await, Ok(600));
}

#[tokio::test(start_paused = true)]
async fn a_member_that_waits_for_others_is_sent_away_when_the_node_stops() {
    let disk = SimulatedDisk::default();
    let node = coordinating(&disk, &[]).await;
    let ShardCall::Pending(waiting) = join(node.broker()) else {
        panic!("a new group waits for more members")
    };
    node.release_waits();
    assert_eq!(waiting.await, Err(Unavailable::NotCoordinator));
    node.stop().await.expect("it stops cleanly");
}

#[tokio::test(start_paused = true)]
async fn the_first_member_is_answered_when_the_initial_delay_has_passed() {
    let disk = SimulatedDisk::default();
    let node = coordinating(&disk, &[]).await;
    let began = tokio::time::Instant::now();
    let Ok(GroupReply::Join(joined)) = join(node.broker()).reply().await else { panic!("not joined") };
    assert_eq!((joined.error, joined.generation), (None, 1));
    assert_eq!(
        began.elapsed().as_millis() / 10,
        300,
        "group.initial.rebalance.delay.ms, in the timer's own time"
    );
}

#[tokio::test]
async fn the_offsets_of_a_topic_go_with_it() {
    let disk = SimulatedDisk::default();
    let node = coordinating(&disk, &[]).await;
    assert!(ask(&node, commit(7)).await.is_ok());
    assert_eq!(fetch(&node).await, Some(Offset(7)));
    delete(&node, "t").await;
    assert_eq!(fetch(&node).await, None);
}

#[tokio::test]
async fn a_commit_that_names_masses_of_topics_holds_nobody_up() {
    let disk = SimulatedDisk::default();
    let node = coordinating(&disk, &[]).await;
    let topic = |number: u32| OffsetCommitRequestTopic {
        name: number.to_string(),
        partitions: vec![Default::default()],
        ..Default::default()
    };
    let topics = (0..200_000).map(topic).collect();
    let request = OffsetCommitRequest { group_id: GROUP.to_owned(), topics, ..Default::default() };
    // If each topic is searched among all others, this takes minutes.
    let answer = ask_on_the_wire(&node, api::OFFSET_COMMIT, 7, &request).await;
    let Answer::Now(response) = answer else { panic!("there is no such topic to ask the group for") };
    assert!(response.len() > 200_000 * 10);
}
