//! The object store of a cluster with tiered storage: its faults, and what must hold for it.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::time::Duration;

use bytes::Bytes;
use protocol::messages::create_topics_request::CreatableTopicConfig;
use record::{Batches, Limits};
use remote_storage::{Fault, ObjectStore, Operation};
use storage::Log;
use tiering::{Event, Ledger, SegmentState};
use tokio::time::{Instant, sleep};
use types::{Offset, REMOTE_LOG_METADATA_TOPIC};

use super::{Cluster, calls, whole};
use crate::invariants::Violation;

/// The interval of the checks.
const LOOK: Duration = Duration::from_millis(50);

/// The settings of a topic with small segments, of which only the active one stays on the disks.
pub(super) fn topic_configs(retention_bytes: &str) -> Vec<CreatableTopicConfig> {
    let configs = [
        ("remote.storage.enable", "true"),
        ("internal.segment.bytes", "700"),
        ("index.interval.bytes", "200"),
        ("local.retention.bytes", "1"),
        ("retention.bytes", retention_bytes),
        ("retention.ms", "-1"),
    ];
    calls::topic_configs(&configs)
}

/// Lets one kind of request, or all, fail for a while.
pub(super) async fn fail(cluster: &Cluster, operation: Option<Operation>, fault: Fault, lasts: Duration) {
    cluster.trace.line("store", &format!("{operation:?}: {fault:?} for {lasts:?}"));
    fail_during(cluster, operation, fault, sleep(lasts)).await;
}

/// As [`fail`], until `work` is done.
pub(super) async fn fail_during(
    cluster: &Cluster,
    operation: Option<Operation>,
    fault: Fault,
    work: impl Future<Output = ()>,
) {
    use Operation::{Abort, Delete, Get, List, Part, Put};
    let operations = operation.map_or_else(|| vec![Put, Part, Abort, Get, Delete, List], |one| vec![one]);
    operations.iter().for_each(|operation| cluster.store().set_fault(*operation, Some(fault)));
    count_fault(cluster, work).await;
    operations.iter().for_each(|operation| cluster.store().set_fault(*operation, None));
}

/// The store is faulty until `work` is done, so a stop may leave records unsaved.
pub(super) async fn count_fault(cluster: &Cluster, work: impl Future<Output = ()>) {
    cluster.counts.borrow_mut().store_faults += 1;
    work.await;
    cluster.counts.borrow_mut().store_faults_ended += 1;
}

/// Checks all the time that log start ≤ local start ≤ high watermark in every replica.
pub(super) async fn watch(cluster: Rc<Cluster>) {
    loop {
        for (node, log) in whole::replicas(&cluster).into_values().flatten() {
            let at = log.offsets();
            if log.is_tiered() && !(at.log_start <= at.local_start && at.local_start <= at.high_watermark) {
                let detail = format!("{} of node {node}: {at:?}", log.path().display());
                cluster.fail(Violation::new("local_starts_are_in_order", detail));
            }
        }
        sleep(LOOK).await;
    }
}

/// A leader with a closed segment that is not in the store, or a follower that does not know of one that is. Those of a follower may
/// reach into the active segment of its leader.
pub(super) fn not_copied(cluster: &Cluster) -> Option<String> {
    let Some(active) = whole::active_controller(cluster) else {
        return Some("no controller leads".to_owned());
    };
    let image = active.controller.image();
    for (id, logs) in whole::replicas(cluster) {
        let leader = image.topics.by_id(id.topic_id).and_then(|topic| topic.partition(id.partition)?.leader);
        let copied = logs.iter().filter_map(|(_, log)| log.tiered_end()).max();
        for (node, log) in logs.iter().filter(|(_, log)| log.is_tiered()) {
            let (closed, leads) = (log.segments_to_copy(), leader.is_none_or(|leader| leader.0 == *node));
            if !closed.as_ref().is_ok_and(|all| all.iter().all(|it| !leads && Some(it.end) > copied)) {
                return Some(format!("{} of node {node}: {closed:?}", log.path().display()));
            }
        }
    }
    None
}

/// Waits until the store has the objects of the ledger's segments and no others, and these are what the logs need.
pub(super) async fn store_equals_ledger(cluster: &Cluster, timeout: Duration) -> Result<(), Violation> {
    let began = Instant::now();
    loop {
        match compare(cluster).await {
            Ok(()) => return Ok(()),
            Err(detail) if began.elapsed() > timeout => {
                return Err(Violation::new("the_store_equals_its_ledger", detail));
            }
            Err(_) => sleep(4 * LOOK).await,
        }
    }
}

async fn compare(cluster: &Cluster) -> Result<(), String> {
    let (mut ledger, mut states) = (Ledger::default(), BTreeMap::<_, u64>::new());
    for event in events(cluster)? {
        if let Event::Changed(change) = &event {
            *states.entry(change.state as u8).or_default() += 1;
        }
        ledger.apply(event);
    }
    let (replicas, mut ids) = (whole::replicas(cluster), BTreeSet::new());
    for (partition, tier) in ledger.tiers() {
        let log_start = replicas
            .get(&partition)
            .and_then(|logs| logs.iter().map(|(_, log)| log.log_start_offset()).min());
        let mut covered = log_start.unwrap_or(Offset(i64::MAX));
        for entry in tier.entries() {
            let (segment, state) = (&entry.segment, entry.state);
            // Replicas roll their segments at different offsets, so that a copy may begin in the one before, and end in it.
            let is_needed = log_start.is_some_and(|start| segment.end > start) && segment.start <= covered;
            if state != SegmentState::CopyFinished || !is_needed {
                return Err(format!(
                    "{segment:?} is {state:?}; the log starts at {log_start:?}, and is covered to {covered}"
                ));
            }
            covered = covered.max(segment.end);
            ids.insert(segment.id.id.to_string());
        }
    }
    let (mut without_objects, mut after) = (ids.clone(), None);
    loop {
        let page = cluster.store().list("", after).await.map_err(|error| error.to_string())?;
        // The others are no segments.
        for object in page.objects.iter().filter(|it| !it.key.as_str().contains("milena/")) {
            let key = object.key.to_string();
            let id = ids.iter().find(|id| key.contains(*id)).ok_or(format!("{key} is not in the ledger"))?;
            without_objects.remove(id);
        }
        after = page.next;
        if after.is_none() {
            break;
        }
    }
    let mut counts = cluster.counts.borrow_mut();
    let count = |state: SegmentState| states.get(&(state as u8)).copied().unwrap_or_default();
    // A ledger without its head has not all events.
    if !cluster.plan.is_diskless {
        (counts.segments_copied, counts.remote_segments_deleted) =
            (count(SegmentState::CopyFinished), count(SegmentState::DeleteFinished));
    }
    without_objects.first().map_or(Ok(()), |id| Err(format!("segment {id} has no objects")))
}

/// All that is committed to `__remote_log_metadata`.
fn events(cluster: &Cluster) -> Result<Vec<Event>, String> {
    let image = whole::active_controller(cluster).ok_or("no controller leads")?.controller.image();
    let topic = image.topics.id_of(REMOTE_LOG_METADATA_TOPIC).ok_or("there is no ledger")?;
    let mut events = Vec::new();
    for (_, logs) in whole::replicas(cluster).into_iter().filter(|(id, _)| id.topic_id == topic) {
        let Some((_, log)) = logs.into_iter().max_by_key(|(_, log)| log.high_watermark()) else { continue };
        events.extend(events_from(&log, log.log_start_offset())?);
    }
    Ok(events)
}

/// The committed events in a replica of the ledger, without the owner's stamps.
pub(super) fn events_from(log: &Log, from: Offset) -> Result<Vec<Event>, String> {
    let mut events = Vec::new();
    for batch in Batches::new(whole::content(log, from, log.high_watermark())?.into()) {
        let batch = batch.map_err(|error| error.to_string())?;
        let mut records = batch.records(Limits::default()).map_err(|error| error.to_string())?;
        while let Some(record) = records.next().map_err(|error| error.to_string())? {
            let value = Bytes::copy_from_slice(record.value.unwrap_or_default());
            events.push(Event::decode(value).map_err(|error| error.to_string())?);
        }
    }
    events.retain(|event| event.as_stamp().is_none());
    Ok(events)
}
