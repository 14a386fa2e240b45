//! Looks at the logs, the ledger and the bucket during the whole run.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use config::StorageMode;
use metadata::MetadataImage;
use record::{Batches, Pointer};
use storage::Log;
use tiering::{Event, Ledger, Lineage, SegmentState};
use tokio::time::sleep;
use types::{NodeId, Offset, REMOTE_LOG_METADATA_TOPIC, TopicIdPartition, Uuid};

use super::operator::modes;
use super::table::Table;
use crate::actors::reading::has_no_pointer;
use crate::cluster::bucket::shared_id;
use crate::cluster::network::Place;
use crate::cluster::{Cluster, tier, whole};
use crate::invariants::Violation;

const LOOK: Duration = Duration::from_millis(50);
/// Pointers are checked after each deletion, and after so many looks without one.
const LOOKS_FOR_POINTERS: u64 = 10;
/// Only its writer can put a lost object again. If that has died, readers get errors until somebody brings the object back, at this age.
const LOST_MS: i64 = 3_000;

const MEMORY_BUDGET: usize = 256 << 20;

type Replicas = BTreeMap<TopicIdPartition, Vec<(Place, Arc<Log>)>>;

#[derive(Default)]
struct Watch {
    /// The newest committed metadata.
    image: Arc<MetadataImage>,
    shards: BTreeMap<TopicIdPartition, Shard>,
    /// A restatement repeats events, which count once.
    counted: BTreeSet<(Uuid, u8)>,
}

/// A partition of the ledger.
#[derive(Default)]
struct Shard {
    ledger: Ledger,
    start: Offset,
    next: Offset,
}

pub(super) async fn run(cluster: Rc<Cluster>, table: Rc<Table>) {
    let mut watch = Watch::default();
    for look in 0..u64::MAX {
        sleep(LOOK).await;
        let (replicas, has_deleted) = (whole::replicas(&cluster), look_at_bucket(&cluster));
        memory(&cluster);
        watch.follow_metadata(&cluster);
        table.note_absent_replicas(&cluster, &watch.image);
        cluster.check(
            watch
                .follow_ledger(&cluster, &replicas)
                .map_err(|it| Violation::new("a_ledger_needs_no_head", it)),
        );
        if has_deleted || look % LOOKS_FOR_POINTERS == 0 {
            cluster.check(
                watch
                    .check_pointers(&cluster, &replicas)
                    .map_err(|it| Violation::new("pointers_have_their_batches", it)),
            );
        }
    }
}

/// Checks the memory of each broker for batches and objects, and returns the highest.
pub(super) fn memory(cluster: &Cluster) -> usize {
    let of_brokers = cluster.machines.iter().filter_map(|machine| {
        let broker = machine.served()?.handlers?.broker;
        // A batch is in memory a second time while its object is uploaded.
        Some((
            2 * broker.diskless()?.buffered_bytes() + broker.tiered_storage()?.shared.held_bytes(),
            machine.id,
        ))
    });
    let (bytes, node) = of_brokers.max().unwrap_or_default();
    if bytes > MEMORY_BUDGET {
        cluster
            .fail(Violation::new("memory_stays_within_its_budget", format!("node {node} has {bytes} bytes")));
    }
    bytes
}

/// Returns whether a shared object was deleted since the last look.
fn look_at_bucket(cluster: &Cluster) -> bool {
    let (content, now_ms) = (&mut *cluster.bucket.content(), cluster.clock().now_ms());
    for (key, batches) in content.new_segments.drain(..) {
        cluster.check(has_no_pointer("segments_have_no_pointer", key.as_str(), &batches));
        content.counts.segments_checked += 1;
    }
    content.objects.extend(
        content.lost.extract_if(.., |_, it| *it.writer.borrow() && now_ms > it.modified_ms + LOST_MS),
    );
    cluster.counts.borrow_mut().add(&content.counts);
    std::mem::take(&mut content.counts).shared_objects_deleted > 0
}

impl Watch {
    fn follow_metadata(&mut self, cluster: &Cluster) {
        let Some(image) =
            whole::image(cluster).filter(|it| it.provenance.offset > self.image.provenance.offset)
        else {
            return;
        };
        let (before, counts) = (BTreeMap::from_iter(modes(&self.image)), &mut *cluster.counts.borrow_mut());
        for (topic, mode) in modes(&image).into_iter().filter(|(topic, mode)| before.get(topic) != Some(mode))
        {
            cluster.trace.line("watch", &format!("{topic} is {mode:?}"));
            // Only those under load count.
            match (before.get(topic).filter(|_| !cluster.is_ending.get()), mode) {
                (Some(StorageMode::Local), _) => counts.switches_from_local += 1,
                (Some(_), StorageMode::Diskless) => counts.switches_to_diskless += 1,
                (Some(StorageMode::Draining), _) => counts.drains_finished += 1,
                (Some(_), StorageMode::Local) => counts.recalls_finished += 1,
                _ => {}
            }
        }
        self.image = image;
    }

    /// Reads the new events. After the deletion of a head, a new reader must get the same ledger as one that has all events.
    fn follow_ledger(&mut self, cluster: &Cluster, replicas: &Replicas) -> Result<(), String> {
        let topic = self.image.topics.id_of(REMOTE_LOG_METADATA_TOPIC);
        for (id, logs) in replicas.iter().filter(|(id, _)| Some(id.topic_id) == topic) {
            let shard = self.shards.entry(*id).or_default();
            let newest = logs.iter().map(|(_, log)| log).max_by_key(|log| log.high_watermark());
            let Some(log) = newest.filter(|log| log.high_watermark() >= shard.next) else { continue };
            let start = log.log_start_offset();
            for event in tier::events_from(log, shard.next.max(start))? {
                note(cluster, &event, &mut self.counted);
                shard.ledger.apply(event);
            }
            if start > shard.start {
                cluster.trace.line("watch", &format!("ledger {} starts at {start}", id.partition));
                cluster.counts.borrow_mut().ledger_heads_deleted += 1;
                let before = listed(&std::mem::take(&mut shard.ledger));
                tier::events_from(log, start)?.into_iter().for_each(|event| shard.ledger.apply(event));
                let after = listed(&shard.ledger);
                if let Some(entry) =
                    after.difference(&before).chain(before.difference(&after)).find(|_| shard.next >= start)
                {
                    return Err(format!("from {start} on, it differs in {entry:?}"));
                }
                shard.start = start;
            }
            shard.next = log.high_watermark();
        }
        Ok(())
    }

    /// Each pointer of each replica, committed or not, has its object or a finished copy. Only the store may have lost it.
    fn check_pointers(&self, cluster: &Cluster, replicas: &Replicas) -> Result<(), String> {
        let content = cluster.bucket.content();
        let objects: BTreeSet<_> =
            content.objects.keys().chain(content.lost.keys()).filter_map(shared_id).collect();
        for (id, (node, log)) in replicas.iter().flat_map(|(id, logs)| logs.iter().map(move |it| (id, it))) {
            let is_replica = self
                .image
                .topics
                .partition(id.topic_id, id.partition)
                .is_some_and(|it| it.replicas.contains(&NodeId(*node)));
            let Some(first) = log.pointers_start().filter(|_| is_replica) else { continue };
            let (at, epochs) = (log.offsets(), log.leader_epochs());
            let is_copied = |offset| {
                let mut tiers = self.shards.values().map(|shard| shard.ledger.tier(id));
                tiers
                    .any(|tier| Lineage { tier, epochs: &epochs, log_end: at.log_end }.find(offset).is_some())
            };
            // A log that cannot be read is being moved or removed.
            let batches = whole::content(log, first.max(at.local_start), at.log_end).unwrap_or_default();
            for batch in Batches::new(batches.into()).map_while(Result::ok) {
                let (Some(Pointer { object, .. }), offset) =
                    (Pointer::parse(batch.bytes()), batch.last_offset())
                else {
                    continue;
                };
                cluster.counts.borrow_mut().pointers_checked += 1;
                if !objects.contains(object.to_string().as_str()) && !is_copied(offset) {
                    return Err(format!(
                        "{} of node {node} needs {object} at {offset}; {at:?}",
                        log.path().display()
                    ));
                }
            }
        }
        Ok(())
    }
}

/// The segments of a ledger, with their states.
fn listed(ledger: &Ledger) -> BTreeSet<(Uuid, u8)> {
    ledger.tiers().flat_map(|(_, tier)| tier.entries()).map(|it| (it.segment.id.id, it.state as u8)).collect()
}

/// Traces and counts an event, unless it is repeated.
fn note(cluster: &Cluster, event: &Event, counted: &mut BTreeSet<(Uuid, u8)>) {
    let counts = &mut *cluster.counts.borrow_mut();
    let (id, what) = match event {
        Event::Started(it) if counted.insert((it.id.id, SegmentState::CopyStarted as u8)) => {
            counts.segments_cleaned += it.cleaned.iter().count() as u64;
            (&it.id, format!("{}..{} by node {}, {:?}", it.start, it.end, it.broker, it.cleaned))
        }
        Event::Changed(it) if it.id.id != Uuid::ZERO && counted.insert((it.id.id, it.state as u8)) => {
            match it.state {
                SegmentState::CopyFinished => counts.segments_copied += 1,
                SegmentState::DeleteFinished => counts.remote_segments_deleted += 1,
                _ => {}
            }
            (&it.id, format!("{:?} by node {}", it.state, it.broker))
        }
        _ => return,
    };
    cluster.trace.line("ledger", &format!("{}-{} {}: {what}", id.topic, id.partition.partition, id.id));
}
