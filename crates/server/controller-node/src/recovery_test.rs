//! Recovery from damage and loss, and partitions that were moved aside.

use std::path::{Path, PathBuf};

use io::disk::OpenMode;
use types::{LeaderEpoch, Offset};

use crate::ControllerFailure;
use crate::ControllerNode;
use crate::controller_driver_test::{create, start, topics};
use crate::fixture::{NOW_MS, Node, Roles};
use crate::inspection_test::{SEGMENT, damage, stop, with_topics};
use quorum::recovery::{Recovery, StoppedNode};

fn plan(node: &Node) -> Recovery {
    let stopped = StoppedNode {
        disk: node.options.disk.clone(),
        id: node.options.local.key.id,
        metadata_directory: PathBuf::from("/data"),
        directories: vec![(PathBuf::from("/data"), node.options.local.key.directory_id_or_zero())],
        endpoints: Some(node.options.local.endpoints.clone()),
        min_insync_replicas: "1".to_owned(),
        log: node.options.log.clone(),
        default_records: controller::bootstrap::default_records(),
        names_others: Some(false),
        is_last: true,
    };
    Recovery::plan(stopped).expect("readable")
}

fn perform(node: &Node, recovery: &Recovery) {
    recovery.perform(&node.options.entropy, NOW_MS).expect("written");
    assert!(!plan(node).is_needed(), "once is enough");
}

#[tokio::test]
async fn metadata_before_and_behind_damage_is_kept_and_directories_tell_the_rest() {
    let node = with_topics(6).await;
    let bytes = node.options.disk.read(Path::new(SEGMENT)).expect("there");
    let third = bytes.windows(7).position(|window| window == b"topic-2").expect("its name") as u64;
    damage(&node, third);
    let recovery = plan(&node);
    assert!(recovery.refusal().is_some());
    assert_eq!((recovery.lost().len(), recovery.topics_kept()), (1, 5));
    assert_eq!(recovery.records_without_context(), 1, "the partition of the lost topic");
    let adopted: Vec<_> =
        recovery.adopted().iter().map(|topic| (topic.name.as_str(), topic.is_new)).collect();
    assert_eq!(adopted, [("topic-2", true)]);
    perform(&node, &recovery);
    let controller = start(&node).await;
    let image = controller.handle.image();
    assert_eq!(topics(&image), 6);
    assert!(image.features.metadata_version().is_some());
    assert_eq!(controller.handle.quorum().epoch, LeaderEpoch(100_002), "beyond the epochs of lost records");
    assert!(controller.handle.quorum().log_end > Offset(6));
    create(&controller.handle, 9).await.expect("it goes on");
    stop(controller).await;
    assert_eq!(topics(&start(&node).await.handle.image()), 7);
}

/// Apache Kafka flushes several batches at once. A power cut may lose one in the middle, which looks like damage of
/// durable bytes.
#[tokio::test]
async fn a_flush_torn_in_its_middle_costs_nothing_that_was_acknowledged() {
    let node = with_topics(6).await;
    let disk = &node.options.disk;
    // The last two were in that flush: they were not acknowledged, and no partition was created.
    for name in ["topic-4", "topic-5"] {
        disk.remove_directory(Path::new(&format!("/data/{name}-0"))).expect("removed");
    }
    let bytes = disk.read(Path::new(SEGMENT)).expect("there");
    let fifth = bytes.windows(7).position(|window| window == b"topic-4").expect("its name") as u64;
    damage(&node, fifth);
    assert!(matches!(
        ControllerNode::start(node.controller_options()).await,
        Err(ControllerFailure::Refused { .. })
    ));
    let recovery = plan(&node);
    assert_eq!((recovery.lost().len(), recovery.topics_kept(), recovery.adopted().len()), (1, 5, 0));
    perform(&node, &recovery);
    let controller = start(&node).await;
    assert_eq!(topics(&controller.handle.image()), 5, "the four that were acknowledged, and the one behind");
    create(&controller.handle, 4).await.expect("the one that was torn can be created again");
}

#[tokio::test]
async fn a_lost_log_is_made_anew_from_the_directories() {
    for name in ["/data/__cluster_metadata-0/00000000000000000000.log", "/data/__cluster_metadata-0"] {
        let node = with_topics(3).await;
        match node.options.disk.open(Path::new(name), OpenMode::Read) {
            Ok(_) => node.options.disk.remove_file(Path::new(name)).expect("removed"),
            Err(_) => node.options.disk.remove_directory(Path::new(name)).expect("removed"),
        }
        let recovery = plan(&node);
        assert_eq!((recovery.topics_kept(), recovery.adopted().len()), (0, 3), "{name}");
        perform(&node, &recovery);
        let image = start(&node).await.handle.image();
        assert_eq!(topics(&image), 3, "{name}");
        assert!(image.features.metadata_version().is_some(), "{name}");
    }
}

#[tokio::test]
async fn partitions_that_were_set_aside_are_taken_in_again_unless_their_topic_was_deleted() {
    let node = with_topics(3).await;
    let disk = &node.options.disk;
    let controller = start(&node).await;
    let topic =
        controller::topics::delete::TopicToDelete { name: Some("topic-2".to_owned()), id: types::Uuid::ZERO };
    let access = |_: &str| controller::topics::delete::DeleteAccess::Delete;
    controller.handle.delete_topics(vec![topic], access).await.expect("committed");
    stop(controller).await;
    let aside = |name: &str| PathBuf::from(format!("/data/{name}-0.{}-stray", "ab".repeat(16)));
    for name in ["topic-1", "topic-2"] {
        disk.rename(Path::new(&format!("/data/{name}-0")), &aside(name)).expect("renamed");
    }
    let recovery = plan(&node);
    assert!(recovery.refusal().is_none() && recovery.is_needed());
    assert_eq!(recovery.adopted().iter().map(|topic| topic.name.as_str()).collect::<Vec<_>>(), ["topic-1"]);
    assert_eq!(recovery.left().iter().map(|left| left.path.clone()).collect::<Vec<_>>(), [aside("topic-2")]);
    perform(&node, &recovery);
    assert!(disk.exists(Path::new("/data/topic-1-0")) && disk.exists(&aside("topic-2")));
    assert_eq!(topics(&start(&node).await.handle.image()), 2);
}

#[tokio::test]
async fn a_recovery_that_is_cut_short_is_refused_or_whole_and_can_be_done_again() {
    for changes in 0.. {
        let node = with_topics(3).await;
        damage(&node, 400);
        let recovery = plan(&node);
        node.simulated.set_name_changes_left(Some(changes));
        let performed = recovery.perform(&node.options.entropy, NOW_MS);
        node.simulated.set_name_changes_left(None);
        if performed.is_err() {
            match ControllerNode::start(node.controller_options()).await {
                Err(ControllerFailure::Refused { .. }) => perform(&node, &plan(&node)),
                Err(other) => panic!("after {changes}: {other:?}"),
                Ok(controller) => stop(controller).await,
            }
        }
        assert_eq!(topics(&start(&node).await.handle.image()), 3, "after {changes}");
        if performed.is_ok() {
            assert!(changes > 3, "only {changes} changes of names");
            return;
        }
    }
}
