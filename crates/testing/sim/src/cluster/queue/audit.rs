//! When the queue is empty: each committed record that the logs have kept is accepted or a dead letter, and no aborted one was delivered.

use std::collections::BTreeMap;

use protocol::messages::fetch_response::PartitionData;
use record::{Batches, Limits};

use super::{COMPACTED, LETTERS, Queue, SHED, partitions};
use crate::actors::reading::{content, records_from};
use crate::actors::transaction_audit::committed;
use crate::cluster::client::Client;
use crate::cluster::ledger::PartitionId;
use crate::cluster::waiting::insist;
use crate::cluster::{Cluster, whole};
use crate::invariants::Violation;
use crate::keyed::keyed;
use crate::transactions::TOPICS;

pub(super) async fn check(client: &mut Client, queue: &Queue) {
    let cluster = client.cluster.clone();
    // After the reset, workers accept everything.
    if !queue.deliveries.borrow().is_reset() {
        let id = (cluster.ledger.borrow().single[LETTERS], 0);
        for (_, data) in read(client, id, 0).await {
            let unreadable = || Violation::new("batches_are_whole", format!("a letter in {LETTERS}"));
            cluster.check(note_letters(&cluster, queue, &data).ok_or_else(unreadable));
        }
    }
    for id in partitions(&cluster) {
        let topic = cluster.ledger.borrow().name(id.0).to_owned();
        let deleted_below = if topic == SHED { queue.deleted_below.get() } else { 0 };
        let from = queue.deliveries.borrow().start(id).max(deleted_below);
        let log = read(client, id, from).await;
        cluster.check(judge(&cluster, queue, (id, &topic), &log));
    }
}

fn judge(
    cluster: &Cluster,
    queue: &Queue,
    (id, topic): (PartitionId, &str),
    log: &[(i64, PartitionData)],
) -> Result<(), Violation> {
    let (deliveries, mut due) = (queue.deliveries.borrow(), Vec::new());
    for (from, data) in log {
        if TOPICS.contains(&topic) {
            committed(data, &mut due).map_err(|detail| Violation::new("batches_are_whole", detail))?;
        } else {
            due.extend(records_from(topic, data, *from)?.records.into_iter().map(|record| record.value));
        }
    }
    if topic == COMPACTED {
        // An earlier leader may have compacted more than this one.
        let last: BTreeMap<_, _> =
            due.iter().map(|value| (keyed(value).map(|it| it.key), value.clone())).collect();
        due = last.into_values().collect();
    }
    if TOPICS.contains(&topic) {
        if let Some(value) = deliveries.values(id).find(|value| !due.contains(value)) {
            return Err(Violation::new(
                "aborted_records_are_not_seen",
                format!("the queue has delivered {value}"),
            ));
        }
    } else if let Some((_, data)) = log.last() {
        let offsets = (data.high_watermark - deliveries.start(id)) as u64;
        cluster.counts.borrow_mut().records_never_delivered += offsets - deliveries.values(id).count() as u64;
    }
    due.iter().try_for_each(|value| deliveries.has_ended(value))
}

/// The answers that make up a partition from an offset on, as far as all replicas have kept it, each with the offset of its request.
async fn read(client: &mut Client, id: PartitionId, mut from: i64) -> Vec<(i64, PartitionData)> {
    let (cluster, mut log) = (client.cluster.clone(), Vec::new());
    loop {
        let data = insist(&cluster, "partitions_become_whole", async || {
            let replicas =
                whole::replicas(&cluster).into_iter().filter(|(it, _)| (it.topic_id, it.partition.0) == id);
            from = replicas
                .flat_map(|(_, logs)| logs)
                .map(|(_, log)| log.log_start_offset().0)
                .fold(from, i64::max);
            Ok(client.fetch_committed(id, from).await?)
        })
        .await;
        let next = batches(&data).filter_map(Result::ok).last().map(|batch| batch.last_offset().0 + 1);
        log.push((from, data));
        let Some(next) = next else { return log };
        from = next;
    }
}

fn batches(data: &PartitionData) -> Batches {
    Batches::new(content(data))
}

/// `None` if a letter cannot be read.
fn note_letters(cluster: &Cluster, queue: &Queue, data: &PartitionData) -> Option<()> {
    let places: BTreeMap<_, _> =
        partitions(cluster).into_iter().map(|id| (cluster.ledger.borrow().place(id), id)).collect();
    let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
    for batch in batches(data) {
        let batch = batch.ok()?;
        let mut letters = batch.records(Limits::default()).ok()?;
        while let Some(letter) = letters.next().ok()? {
            let header = |name: &str| {
                letter
                    .headers
                    .iter()
                    .find(|it| it.key.strip_prefix(b"__dlq.errors.") == Some(name.as_bytes()))?
                    .value
                    .map(text)
            };
            let id = *places.get(&format!("{}-{}", header("topic")?, header("partition")?))?;
            let (offset, count) = (header("offset")?.parse().ok()?, header("delivery.count")?.parse().ok()?);
            cluster.check(queue.deliveries.borrow_mut().letter((id, offset), count, letter.value.map(text)));
            cluster.counts.borrow_mut().dead_letters += 1;
        }
    }
    Some(())
}
