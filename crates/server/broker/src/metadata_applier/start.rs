//! The start: logs in the data directories are opened, created, set aside or deleted.

use std::collections::{BTreeSet, VecDeque};
use std::sync::Arc;

use metadata::MetadataImage;
use storage::Log;
use storage::log_dirs::{DirectoryKind, FoundLog};
use types::{Mutex, NodeId, ReplicaDurability, TopicIdPartition, TopicPartition};

use super::hosting::{host, serve};
use super::settings;
use super::unopened::{self, is_claimed};
use crate::partitions::unopened_logs::Unopened;
use crate::{Broker, absent_logs};

/// Why a broker cannot begin.
#[derive(Debug, thiserror::Error)]
pub enum BeginError {
    /// The data directories cannot be listed.
    #[error(transparent)]
    Directory(#[from] storage::log_dirs::DataDirectoryError),
}

/// What a start found in the data directories.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct BeginReport {
    /// Logs opened.
    pub opened: usize,
    /// Logs that could not be opened; their partitions are not served.
    pub failed: usize,
    /// Logs that belong to no partition, set aside.
    pub stray: usize,
    /// Partitions whose logs may be in data directories that are offline.
    pub offline: usize,
}

/// The logs that were found at the start: those to open, and the number of those that were set aside.
#[derive(Debug)]
pub struct FoundLogs {
    claimed: Vec<FoundLog>,
    /// Copies of those, whose moves to other directories continue.
    futures: Vec<FoundLog>,
    stray: usize,
    offline: usize,
}

/// Applies the first metadata, and sorts the logs in the data directories: logs to open, logs whose deletion continues, logs that
/// belong to no partition. This must be called before [`super::run`] creates logs, and with an image that has caught up with the
/// controllers: replicas that it does not assign to this broker are set aside.
///
/// # Errors
/// See [`BeginError`].
///
/// # Panics
/// When the image is empty: every log would be set aside.
pub fn adopt(broker: &Broker, image: Arc<MetadataImage>) -> Result<FoundLogs, BeginError> {
    assert!(image.provenance.offset.0 >= 0, "replicas are judged by metadata that has arrived");
    settings::apply_to_node(broker, &image);
    settings::apply_to_clients(broker, &MetadataImage::default(), &image);
    super::set_image(broker, image);
    broker.metadata().notify_applied();
    sort_out(broker)
}

/// Opens the logs that were found, several at a time, and creates missing ones. Each partition is served as soon as its log is
/// open; [`super::run`] applies newer metadata in the meantime. `on_progress` receives the number of opened logs and of all logs
/// to open.
#[io::boxed]
pub async fn begin(
    broker: &Arc<Broker>,
    found: FoundLogs,
    on_progress: Arc<dyn Fn(usize, usize) + Send + Sync>,
) -> BeginReport {
    let FoundLogs { claimed, futures, stray, offline } = found;
    let total = claimed.len();
    let queue = Arc::new(Mutex::new(VecDeque::from(claimed)));
    let counts = Arc::new(Mutex::new((0, 0)));
    let threads = recovery_threads(broker) * broker.partitions().log_dirs().directories().len();
    let blocking = broker.partitions().blocking();
    let workers: Vec<_> = (0..threads.clamp(1, total.max(1)))
        .map(|_| {
            let (broker, queue) = (broker.clone(), queue.clone());
            let (on_progress, counts) = (on_progress.clone(), counts.clone());
            blocking.spawn(move || {
                while let Some(found) = pop(&queue) {
                    let opened = open(&broker, &found);
                    let mut counts = counts.lock();
                    if opened {
                        counts.0 += 1
                    } else {
                        counts.1 += 1
                    }
                    on_progress(counts.0 + counts.1, total);
                }
            })
        })
        .collect();
    for worker in workers {
        if let Err(error) = worker.await {
            std::panic::resume_unwind(error.into_panic());
        }
    }
    let creating = broker.clone();
    broker
        .partitions()
        .blocking()
        .run(move || {
            let dirs = creating.partitions().log_dirs();
            futures.iter().for_each(|copy| dirs.resume_move(copy));
            create_missing(&creating);
        })
        .await;
    let (opened, failed) = *counts.lock();
    BeginReport { opened, failed, stray, offline }
}

/// `num.recovery.threads.per.data.dir`, which may have been changed since the last start.
fn recovery_threads(broker: &Broker) -> usize {
    let threads =
        broker.config().node().borrow().as_ref().map(|it| it.logs.num_recovery_threads_per_data_dir);
    threads.and_then(|threads| usize::try_from(threads).ok()).unwrap_or(1)
}

/// Sorts the logs that were found: logs to open, logs that are set aside, logs whose deletion continues.
fn sort_out(broker: &Broker) -> Result<FoundLogs, BeginError> {
    let (dirs, image) = (broker.partitions().log_dirs(), broker.metadata().image());
    let now_ms = broker.partitions().clock().now_ms();
    let delay_ms = broker.config().topic_default(&image).file_delete_delay_ms;
    let (mut claimed, mut futures, mut stray) = (Vec::new(), Vec::new(), 0);
    let node_id = broker.identity().node_id;
    let is_assigned = |copy: &FoundLog, directory| {
        let partition =
            copy.topic_id.and_then(|id| image.topics.partition(id, copy.name.partition.partition));
        partition.is_some_and(|partition| partition.directory(node_id) == Some(directory))
    };
    let all = dirs.find_assigned(is_assigned)?;
    let current = all.iter().filter(|found| found.name.kind == DirectoryKind::Current);
    let with_log: BTreeSet<TopicPartition> = current.map(|found| found.name.partition.clone()).collect();
    for found in all {
        let is_alone = !with_log.contains(&found.name.partition);
        match found.name.kind {
            DirectoryKind::Delete | DirectoryKind::Future
                if is_alone && is_missed(node_id, &image, &found) =>
            {
                dirs.keep_copy(&found);
            }
            DirectoryKind::Future if is_alone => {
                dirs.set_copy_aside(&found);
                stray += 1;
            }
            DirectoryKind::Delete => dirs.resume_deletion(found, now_ms, delay_ms),
            // An operator has to decide about a stray log.
            DirectoryKind::Stray => {}
            DirectoryKind::Future if is_claimed(node_id, &image, &found) => futures.push(found),
            DirectoryKind::Future => dirs.discard_future(&found),
            DirectoryKind::Current if dirs.is_foreign(&found) => {}
            DirectoryKind::Current if is_claimed(node_id, &image, &found) => claimed.push(found),
            DirectoryKind::Current => {
                // It is tried again, at the latest when a partition of another topic needs the name.
                if let Err(error) = dirs.set_aside(&found) {
                    let partition = &found.name.partition;
                    tracing::error!(code = "disk-error", %partition, %error, "stray log not renamed yet");
                }
                stray += 1;
            }
        }
    }
    let offline = absent_logs::note(broker.partitions(), &claimed);
    Ok(FoundLogs { claimed, futures, stray, offline })
}

/// Whether this broker should have records of the partition that `copy` belongs to. A replica that is just being added has none yet.
fn is_missed(node_id: NodeId, image: &MetadataImage, copy: &FoundLog) -> bool {
    let partition = copy.topic_id.and_then(|id| image.topics.partition(id, copy.name.partition.partition));
    partition.is_some_and(|it| it.replicas.contains(&node_id) && !it.adding_replicas.contains(&node_id))
}

fn pop(queue: &Mutex<VecDeque<FoundLog>>) -> Option<FoundLog> {
    queue.lock().pop_front()
}

pub(super) fn open(broker: &Arc<Broker>, found: &FoundLog) -> bool {
    let name = &found.name.partition;
    let config = broker.config().topic(&broker.metadata().image(), &name.topic);
    let log = match broker.partitions().log_dirs().open(found, config, broker.partitions().clock().now_ms()) {
        Ok(log) => log,
        Err(error) => {
            unopened::note(broker.partitions(), found, &error);
            return false;
        }
    };
    sync_if_alone(broker, name, &log);
    // The metadata may have moved on while the log was recovered.
    let _hosting = broker.partitions().hosting();
    let image = broker.metadata().image();
    let still_ours =
        image.topics.by_name(&name.topic).filter(|_| is_claimed(broker.identity().node_id, &image, found));
    match still_ours.and_then(|topic| Some((topic, topic.partition(name.partition)?))) {
        Some((topic, partition)) => {
            log.update_config(broker.config().topic(&image, &topic.name));
            let is_of_topic = broker.partitions().log_dirs().complete_topic_id(found, topic.id);
            let is_of_topic = is_of_topic.unwrap_or_else(|error| {
                // The next start tries it again.
                tracing::warn!(partition = %name, %error, "the log does not have its topic's id yet");
                true
            });
            if !is_of_topic {
                let reason = "it belongs to an earlier topic with this name".to_owned();
                let id = TopicIdPartition { topic_id: topic.id, partition: name.partition };
                tracing::error!(code = "log-not-served", partition = %name, %reason, "log not served before the next start");
                broker
                    .partitions()
                    .unopened_logs()
                    .note(id, Unopened::Unreadable { reason, found: found.clone() });
                return false;
            }
            serve(broker, &image, topic, name.partition, partition, log);
        }
        None => {
            if let Err(error) =
                broker.partitions().log_dirs().delete(name, broker.partitions().clock().now_ms())
            {
                tracing::error!(code = "disk-error", partition = %name, %error, "log of a deleted partition not marked yet");
            }
        }
    }
    true
}

/// The only replica serves all that it has acknowledged from its first response on.
fn sync_if_alone(broker: &Broker, name: &TopicPartition, log: &Log) {
    let image = broker.metadata().image();
    let partition = image.topics.by_name(&name.topic).and_then(|topic| topic.partition(name.partition));
    if partition.is_some_and(|partition| partition.replicas.len() == 1)
        && broker.partitions().context().durability_of(log) == ReplicaDurability::Synced
        && let Err(error) = log.sync_recovered()
    {
        tracing::error!(code = "disk-error", partition = %name, %error, "the recovered records cannot be synced");
    }
}

/// Makes the logs of partitions that should be here and are not.
fn create_missing(broker: &Arc<Broker>) {
    let _hosting = broker.partitions().hosting();
    let image = broker.metadata().image();
    for topic in image.topics.iter() {
        for (index, partition) in &topic.partitions {
            let name = TopicPartition { topic: topic.name.clone(), partition: *index };
            let is_ours = partition.replicas.contains(&broker.identity().node_id);
            if is_ours && !broker.partitions().log_dirs().has_log_of(&name) {
                let hosted = host(broker, &image, topic, *index, partition, &BTreeSet::new());
                hosted.into_iter().for_each(|it| it.notify(broker));
            }
        }
    }
}
