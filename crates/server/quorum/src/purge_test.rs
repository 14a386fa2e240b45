//! The purge on a simulated disk, with a power failure at each of its syncs.

use std::time::Duration;

use metadata::{MetadataRecord, MetadataVersion, TIERING_FEATURE, encode_record};
use protocol::records::feature_level_record::FeatureLevelRecord;
use types::Offset;

use crate::fixture::{NOW_MS, Node};
use crate::inspection::{Inspected, inspect};
use crate::{CommittedImages, QuorumError, RaftDriver, SnapshotTaker, has_own_features};

struct Running {
    raft: RaftDriver,
    snapshots: SnapshotTaker,
    images: CommittedImages,
}

fn level(name: &str, feature_level: i16) -> MetadataRecord {
    FeatureLevelRecord { name: name.to_owned(), feature_level, ..Default::default() }.into()
}

impl Running {
    async fn start(node: &Node) -> Self {
        let Node { options, data_directory, .. } = node;
        let inspected = Inspected {
            disk: &options.disk,
            node_id: options.local.key.id,
            metadata_directory: data_directory,
            log_directories: &[],
            has_remote_storage: true,
        };
        inspect(inspected).expect("the start is not refused");
        let raft = RaftDriver::open::<QuorumError>(options, data_directory, &mut |_| Ok(())).unwrap();
        let snapshots = SnapshotTaker::new(
            options.disk.clone(),
            raft.directory().to_owned(),
            options.blocking,
            &options.log,
            Duration::ZERO,
        );
        let mut running = Self { raft, snapshots, images: CommittedImages::default() };
        running.commit(level(MetadataVersion::FEATURE, MetadataVersion::LATEST_PRODUCTION.level())).await;
        running
    }

    async fn commit(&mut self, record: MetadataRecord) {
        self.raft.stage(&[encode_record(&record, MetadataVersion::LATEST_PRODUCTION).unwrap()], NOW_MS);
        let end = self.raft.flush().await.unwrap().unwrap();
        let bytes = self.images.advance(self.raft.log.reader(), end).unwrap();
        self.snapshots.take_if_due(&self.raft, self.images.image(), bytes, Duration::ZERO);
    }

    async fn purge(&mut self) {
        self.snapshots.finish_purge(&mut self.raft, Duration::ZERO).await;
    }
}

fn has_traces(node: &Node) -> bool {
    has_own_features(&node.options.disk, &node.data_directory).unwrap()
}

#[tokio::test]
async fn a_lowered_feature_leaves_no_record_wherever_the_power_fails() {
    for syncs in 0..30 {
        let node = Node::formatted(Vec::new());
        let mut running = Running::start(&node).await;
        running.commit(level(TIERING_FEATURE, 1)).await;
        running.snapshots.take(&running.raft, running.images.image(), Duration::ZERO);
        running.raft.snapshot_finished(running.snapshots.finished().await);
        running.commit(level("group.version", 1)).await;
        running.commit(level(TIERING_FEATURE, 0)).await;
        assert!(running.raft.info().is_purging && has_traces(&node));
        node.simulated.set_syncs_left(Some(syncs));
        running.purge().await;
        drop(running);
        node.crash();
        node.simulated.set_syncs_left(None);
        let was_complete = !has_traces(&node);

        let mut running = Running::start(&node).await;
        running.purge().await;
        assert!(!running.raft.info().is_purging && !has_traces(&node), "after {syncs} syncs");
        assert_eq!(running.images.image().features.level("group.version"), 1);
        if was_complete {
            return assert!(syncs >= 3, "some purges were interrupted");
        }
    }
    panic!("no purge was complete");
}

#[tokio::test]
async fn a_second_lowering_during_a_purge_is_purged_too() {
    let node = Node::formatted(Vec::new());
    let mut running = Running::start(&node).await;
    for feature_level in [1, 0, 1, 0] {
        running.commit(level(TIERING_FEATURE, feature_level)).await;
        running.snapshots.purge(&mut running.raft, Duration::ZERO);
    }
    running.purge().await;
    assert!(!has_traces(&node));
}

#[tokio::test]
async fn other_changes_of_features_keep_the_log() {
    let mut running = Running::start(&Node::formatted(Vec::new())).await;
    running.commit(level(TIERING_FEATURE, 1)).await;
    running.commit(level("group.version", 0)).await;
    running.purge().await;
    assert_eq!(running.raft.log.start_offset(), Offset(0));
}
