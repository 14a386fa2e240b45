//! Tells the controller which data directory holds each replica (KIP-858).
//!
//! With several directories, the broker chooses the directory of a new replica, and has to report it for the metadata log. If the
//! broker stops before that, it reports the directory after the next start, when it opens the replica's log.

use std::collections::BTreeMap;
use std::sync::{Arc, MutexGuard};
use std::time::Duration;

use controller_channel::{ChannelError, ControllerChannel};
use metadata::PartitionImage;
use protocol::messages::assign_replicas_to_dirs_request::{
    AssignReplicasToDirsRequest, DirectoryData, PartitionData, TopicData,
};
use tokio::sync::Notify;
use types::{BrokerEpoch, ErrorCode, Mutex, NodeId, TopicIdPartition, Uuid};

use crate::BrokerIdentity;
use crate::lifecycle::{LifecycleError, error_of};
use crate::partition::Partition;
use crate::partitions::Partitions;

/// How long a request waits for a controller, before the log says that there is none.
const CALL_TIMEOUT: Duration = Duration::from_secs(30);

/// Replicas in one request, as in Kafka.
pub const ASSIGNMENTS_MAX: usize = 2250;

/// Replicas whose directory in the metadata is missing or wrong; at most one entry for each replica of this broker.
#[derive(Debug, Default)]
pub struct DirectoryAssignments {
    unreported: Mutex<BTreeMap<TopicIdPartition, Uuid>>,
    noted: Notify,
}

impl DirectoryAssignments {
    /// Compares the directory of a replica with the metadata, if these have directories.
    pub(crate) fn note(&self, partitions: &Partitions, partition: &Partition, image: &PartitionImage) {
        let Some(directory) = partitions.log_dirs().directory_id(partition.name()) else { return };
        if image.directory(partitions.metadata().node_id()) != Some(directory) {
            self.report(partitions, partition.id(), directory);
        }
    }

    /// Has the directory of a replica reported, in place of any that is not reported yet; if the metadata have directories.
    pub(crate) fn report(&self, partitions: &Partitions, replica: TopicIdPartition, directory: Uuid) {
        if partitions.metadata().committed().borrow().metadata_version().has_directory_assignment() {
            self.lock().insert(replica, directory);
            self.noted.notify_one();
        }
    }

    /// Compares the directories of all replicas with the metadata, which have just begun to have them. What has failed since the
    /// start lies in a directory that is not registered.
    pub(crate) fn note_all(&self, partitions: &Partitions) {
        let image = partitions.metadata().image();
        for partition in partitions.all() {
            let id = partition.id();
            let topic = image.topics.by_id(id.topic_id);
            if let Some(known) = topic.and_then(|topic| topic.partition(id.partition)) {
                self.note(partitions, &partition, known);
            }
        }
        if let Some(failed) = partitions.log_dirs().failed_ids().first() {
            self.lock().extend(partitions.unopened_logs().offline().into_iter().map(|id| (id, *failed)));
            self.noted.notify_one();
        }
    }

    /// Waits until there are entries, and removes as many as fit into one request.
    async fn next(&self) -> Vec<(TopicIdPartition, Uuid)> {
        loop {
            let taken: Vec<_> = {
                let mut unreported = self.lock();
                let pops = std::iter::from_fn(|| unreported.pop_first());
                pops.take(ASSIGNMENTS_MAX).collect()
            };
            if !taken.is_empty() {
                return taken;
            }
            // What was noted since the look above has left a permit.
            self.noted.notified().await;
        }
    }

    fn lock(&self) -> MutexGuard<'_, BTreeMap<TopicIdPartition, Uuid>> {
        self.unreported.lock()
    }
}

/// Tells the controller until dropped.
#[io::boxed]
pub async fn run(all: Arc<DirectoryAssignments>, controller: ControllerChannel, identity: BrokerIdentity) {
    loop {
        let assignments = all.next().await;
        let reported = assignments.len();
        let request = request(identity.node_id, identity.epoch, &assignments);
        let response = loop {
            match controller.call(&request, CALL_TIMEOUT).await {
                Err(error @ ChannelError::NoController { .. }) => {
                    tracing::warn!(reported, %error, "the directories of replicas are not reported yet");
                }
                answered => break answered,
            }
        };
        match response {
            // The replicas of a topic that was deleted since need no report.
            Ok(response) if response.error_code == ErrorCode::None.code() => {
                tracing::debug!(reported, "reported the directories of replicas to the controller");
            }
            Ok(response) => {
                let error = error_of(response.error_code);
                tracing::info!(reported, %error, "the directories of replicas are reported at the next start");
            }
            Err(ChannelError::Ended) => return,
            Err(error) => {
                tracing::info!(reported, %error, "the directories of replicas are reported at the next start");
            }
        }
    }
}

/// Tells the active controller where replicas of a broker lie that does not run. `epoch` is that of its last registration.
///
/// # Errors
/// The first refusal, or that no controller answers within `timeout` for each [`ASSIGNMENTS_MAX`] replicas. What was told
/// before stays so.
#[io::boxed]
pub async fn tell_of_stopped(
    controller: &ControllerChannel,
    (broker, epoch): (NodeId, BrokerEpoch),
    assignments: &[(TopicIdPartition, Uuid)],
    timeout: Duration,
) -> Result<(), LifecycleError> {
    for some in assignments.chunks(ASSIGNMENTS_MAX) {
        let response = controller.call(&request(broker, epoch, some), timeout).await?;
        let topics = response.directories.iter().flat_map(|directory| &directory.topics);
        let partitions = topics.flat_map(|topic| &topic.partitions).map(|partition| partition.error_code);
        let mut errors = std::iter::once(response.error_code).chain(partitions).map(error_of);
        if let Some(error) = errors.find(|error| *error != ErrorCode::None) {
            return Err(LifecycleError::Refused { error });
        }
    }
    Ok(())
}

/// The replicas of a broker by directory and topic, as the protocol has them.
fn request(
    broker: NodeId,
    epoch: BrokerEpoch,
    assignments: &[(TopicIdPartition, Uuid)],
) -> AssignReplicasToDirsRequest {
    let mut by_directory: BTreeMap<Uuid, BTreeMap<Uuid, Vec<PartitionData>>> = BTreeMap::new();
    for (replica, directory) in assignments {
        let topics = by_directory.entry(*directory).or_default();
        let partition = PartitionData { partition_index: replica.partition.0, ..Default::default() };
        topics.entry(replica.topic_id).or_default().push(partition);
    }
    let directories = by_directory.into_iter().map(|(id, topics)| {
        let topics = topics.into_iter();
        let topics =
            topics.map(|(topic_id, partitions)| TopicData { topic_id, partitions, ..Default::default() });
        DirectoryData { id, topics: topics.collect(), ..Default::default() }
    });
    AssignReplicasToDirsRequest {
        broker_id: broker.0,
        broker_epoch: epoch.0,
        directories: directories.collect(),
        ..Default::default()
    }
}
