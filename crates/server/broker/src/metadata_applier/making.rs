//! Makes the logs of many new partitions at the same time: the disk syncs them together.

use std::collections::BTreeSet;
use std::sync::Arc;

use metadata::{MetadataImage, PartitionImage, TopicChange};
use storage::log_dirs::NewLog;
use types::{Mutex, TopicIdPartition, TopicPartition};

use crate::Broker;

/// How many logs are made at the same time.
const MADE_AT_ONCE: usize = 16;

/// How many of them share the steps of a thread at most: each keeps a file open.
const MADE_TOGETHER: usize = 32;

/// Makes the logs of the partitions that are new in `image`. Returns those that have one now, and are not served yet. The others get
/// theirs, or an error, when they are hosted.
pub(super) async fn make_logs(
    broker: &Arc<Broker>,
    image: &Arc<MetadataImage>,
) -> BTreeSet<TopicIdPartition> {
    let missing = missing(broker, image);
    let workers = missing.len().min(MADE_AT_ONCE);
    if workers < 2 {
        return BTreeSet::new();
    }
    let together = missing.len().div_ceil(workers).min(MADE_TOGETHER);
    let (missing, made) = (Arc::new(Mutex::new(missing)), Arc::new(Mutex::new(BTreeSet::new())));
    let blocking = broker.partitions().blocking();
    let work = || {
        let (broker, missing, made) = (broker.clone(), missing.clone(), made.clone());
        blocking.spawn(move || {
            let next = || {
                let mut missing = missing.lock();
                let others = missing.len().saturating_sub(together);
                missing.split_off(others)
            };
            let (log_dirs, clock) = (broker.partitions().log_dirs(), broker.partitions().clock());
            loop {
                let mut new = next();
                if new.is_empty() {
                    return;
                }
                // That of a deleted topic with the same name is still in the way.
                new.retain(|new| !log_dirs.has_log_of(&new.partition));
                for (new, log) in new.iter().zip(log_dirs.create_all(&new, clock.now_ms())) {
                    if log.is_ok() {
                        made.lock().insert(TopicIdPartition {
                            topic_id: new.topic_id,
                            partition: new.partition.partition,
                        });
                    }
                }
            }
        })
    };
    let workers: Vec<_> = (0..workers).map(|_| work()).collect();
    for worker in workers {
        if let Err(error) = worker.await
            && error.is_panic()
        {
            std::panic::resume_unwind(error.into_panic());
        }
    }
    std::mem::take(&mut made.lock())
}

/// The new partitions whose logs are missing.
fn missing(broker: &Broker, image: &MetadataImage) -> Vec<NewLog> {
    let (partitions, node_id) = (broker.partitions(), broker.metadata().node_id());
    let mut missing = Vec::new();
    for change in image.topics.changes_since(&broker.metadata().image().topics) {
        let (TopicChange::Created(topic) | TopicChange::Changed { after: topic, .. }) = &change else {
            continue;
        };
        let is_new = |before: Option<&Arc<PartitionImage>>, now: &PartitionImage| {
            now.replicas.contains(&node_id) && before.is_none_or(|it| !it.replicas.contains(&node_id))
        };
        let new: Vec<_> = change.partitions().filter(|(_, before, now)| is_new(*before, now)).collect();
        if new.is_empty() {
            continue;
        }
        let config = broker.config().topic(image, &topic.name);
        for (index, ..) in new {
            let id = TopicIdPartition { topic_id: topic.id, partition: index };
            let partition = TopicPartition { topic: topic.name.clone(), partition: index };
            let is_known = partitions.get(&id).is_some() || partitions.unopened_logs().is_offline(&id);
            if !is_known {
                missing.push(NewLog { partition, topic_id: topic.id, config: config.clone() });
            }
        }
    }
    missing
}
