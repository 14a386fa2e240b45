//! The metadata of a whole cluster while it runs: what the controllers decide, and whether all nodes have the same.

use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use controller::invariants::{breaches, breaches_between};
use metadata::MetadataImage;
use tokio::time::sleep;

use super::Cluster;
use crate::invariants::Violation;

/// How often the metadata is looked at.
const LOOK: Duration = Duration::from_millis(20);
/// `min.insync.replicas` of all topics.
const IN_SYNC_MIN: usize = 2;

/// Checks the committed metadata of the controllers whenever there is something new. All records are from this program, so every
/// invariant of its decisions holds.
pub(super) async fn watch(cluster: Rc<Cluster>) {
    let mut newest: Arc<MetadataImage> = Arc::default();
    loop {
        sleep(LOOK).await;
        if cluster.is_rewound.get() {
            return;
        }
        for machine in &cluster.machines {
            let Some(controllers) = machine.served().and_then(|served| served.controllers) else { continue };
            let image = controllers.controller.image();
            if image.provenance.offset <= newest.provenance.offset {
                continue;
            }
            if let Some(breach) = breaches(&image).into_iter().chain(breaches_between(&newest, &image)).next()
            {
                let offset = image.provenance.offset;
                let detail = format!("node {} at offset {offset}: {breach}", machine.id);
                cluster.fail(Violation::new("metadata_stays_consistent", detail));
            }
            let ended = ended_moves(&newest, &image);
            cluster.check(ended.map(|moves| cluster.counts.borrow_mut().moves_between_brokers += moves));
            newest = image;
        }
    }
}

/// The partitions that have lost a replica between two images.
///
/// # Errors
/// If this very change has left one with fewer in sync than before, and than its minimum.
fn ended_moves(before: &MetadataImage, after: &MetadataImage) -> Result<u64, Violation> {
    let mut count = 0;
    for topic in after.topics.iter() {
        for (index, now) in &topic.partitions {
            let Some(then) = before.topics.partition(topic.id, *index) else { continue };
            if then.replicas.iter().all(|id| now.replicas.contains(id)) {
                continue;
            }
            count += 1;
            if now.partition_epoch == then.partition_epoch + 1
                && now.isr.len() < then.isr.len().min(IN_SYNC_MIN)
            {
                let detail =
                    format!("{}-{index} had {:?} in sync, and has {:?}", topic.name, then.isr, now.isr);
                return Err(Violation::new("moves_keep_the_minimum_in_sync", detail));
            }
        }
    }
    Ok(count)
}

/// Nodes that know the same part of the metadata log have the same metadata.
pub(super) fn controllers_agree(cluster: &Cluster) -> Result<(), Violation> {
    let mut known = BTreeMap::new();
    for machine in &cluster.machines {
        let Some(served) = machine.served() else { continue };
        let of_controller = served.controllers.map(|it| it.controller.image());
        let of_broker = served.handlers.map(|it| it.broker.metadata().image());
        for image in of_controller.into_iter().chain(of_broker) {
            let offset = image.provenance.offset;
            let (other, first) = known.entry(offset).or_insert_with(|| (machine.id, image.clone()));
            if *first != image {
                let detail = format!("nodes {other} and {} have other metadata at {offset}", machine.id);
                return Err(Violation::new("controllers_agree", detail));
            }
        }
    }
    Ok(())
}
