//! Follows the metadata log: opens, makes, changes and deletes the partitions that this broker hosts.
//!
//! [`start`] sorts out what the data directories hold, `making` makes the logs of new partitions, `hosting` takes partitions into
//! service and out of it, `unopened` notes what could not be opened or made, `retry` tries it again, `settings` gives topics theirs.
//!
//! *Invariant:* only one task adds, changes and removes partitions, in the order of the metadata log. An image becomes the
//! broker's own (see [`crate::AppliedMetadata::image`]) after the partitions agree with it, and before waiting requests are
//! answered.

mod hosting;
mod making;
mod retry;
mod settings;
mod start;
mod unopened;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use metadata::{MetadataImage, TopicChange};
use tokio::sync::watch;
use tokio::time::{MissedTickBehavior, interval};
use types::{NodeId, TopicIdPartition};

use crate::Broker;

pub(crate) use hosting::take_offline;
pub use start::{BeginError, BeginReport, FoundLogs, adopt, begin};

/// How long to wait after an attempt to open or create logs has failed.
const TRY_AGAIN_INTERVAL: Duration = Duration::from_secs(1);

/// Applies every image, until `stop` is true or the sender is dropped. An image is always applied completely. Logs that could not
/// be created or opened because of a lack of disk space or file descriptors are tried again in the meantime.
#[io::boxed]
pub async fn run(
    broker: Arc<Broker>,
    mut images: watch::Receiver<Arc<MetadataImage>>,
    mut stop: watch::Receiver<bool>,
) {
    let mut try_again_ticks = interval(TRY_AGAIN_INTERVAL);
    try_again_ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    loop {
        apply_newest(&broker, &mut images).await;
        let to_try = tokio::select! {
            biased;
            _ = stop.wait_for(|stop| *stop) => return,
            changed = images.changed() => match changed {
                Ok(()) => continue,
                Err(_) => return,
            },
            // Looked at each time: a log may fail to open while this waits.
            _ = try_again_ticks.tick() => broker.partitions().unopened_logs().to_try(),
        };
        if to_try.is_empty() {
            continue;
        }
        for id in to_try {
            // A recovery may take long, and there may be many: neither the metadata nor a stop waits for more than one.
            apply_newest(&broker, &mut images).await;
            if *stop.borrow() {
                return;
            }
            let trying = broker.clone();
            broker.partitions().blocking().run(move || retry::try_again(&trying, id)).await;
        }
        try_again_ticks.reset();
    }
}

/// Applies the newest image, if it is not applied yet.
async fn apply_newest(broker: &Arc<Broker>, images: &mut watch::Receiver<Arc<MetadataImage>>) {
    let image = images.borrow_and_update().clone();
    if image.provenance.offset > broker.metadata().image().provenance.offset {
        let made = making::make_logs(broker, &image).await;
        let applied = broker.clone();
        broker.partitions().blocking().run(move || apply(&applied, image, &made)).await;
    }
}

/// Brings the partitions in agreement with `image`. Those in `made` have their logs already.
fn apply(broker: &Arc<Broker>, image: Arc<MetadataImage>, made: &BTreeSet<TopicIdPartition>) {
    let _hosting = broker.partitions().hosting();
    let before = broker.metadata().image();
    let changes = image.topics.changes_since(&before.topics);
    let mut deleted = BTreeMap::new();
    let mut followed = Vec::new();
    settings::apply_origins(broker, &before, &image);
    for change in &changes {
        if let TopicChange::Deleted(topic) = change {
            hosting::delete_topic(broker, topic);
            deleted.insert(topic.name.clone(), topic.id);
        }
    }
    for change in &changes {
        let (TopicChange::Created(topic) | TopicChange::Changed { after: topic, .. }) = change else {
            continue;
        };
        for (index, _, partition) in change.partitions() {
            if partition.replicas.contains(&broker.metadata().node_id()) {
                followed.extend(hosting::host(broker, &image, topic, index, partition, made));
            }
        }
        for index in change.removed_from(broker.metadata().node_id()) {
            let now = topic.partition(index);
            let led_by = now.map(|now| (now.leader.unwrap_or(NodeId::NONE), now.leader_epoch));
            hosting::delete_partition(broker, topic, index, led_by);
        }
    }
    settings::apply(broker, &before, &image);
    set_image(broker, image);
    followed.into_iter().for_each(|followed| followed.notify(broker));
    broker.groups().cluster_changed(&changes);
    broker.usage().note_created(&changes);
    // From here on no commit finds the topics, so that none comes after this.
    if !deleted.is_empty() {
        broker.groups().topics_deleted(&deleted);
    }
    broker.metadata().notify_applied();
}

/// Replaces the image that handlers and new shards of groups use.
fn set_image(broker: &Broker, image: Arc<MetadataImage>) {
    broker.groups().set_cluster(image.clone());
    broker.metadata().set_image(image);
}
