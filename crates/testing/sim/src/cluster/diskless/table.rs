//! A compacted topic with tombstones and aborted transactions. One client writes it, and another one reads it from its start, again and again.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::rc::Rc;
use std::time::Duration;

use config::StorageMode;
use metadata::{ConfigResource, MetadataImage};
use record::BatchOptions;
use types::{ProducerEpoch, ProducerId, Sequence};

use super::absences::Absences;
use crate::actors::batch::build_with;
use crate::actors::transaction_audit::committed;
use crate::actors::transactional_producer::Producer;
use crate::cluster::Cluster;
use crate::cluster::client::{Client, Lost};
use crate::cluster::ledger::PartitionId;
use crate::cluster::plan::TABLE;
use crate::cluster::transactor::{Failure, Transactor};
use crate::cluster::waiting::insist;
use crate::invariants::Violation;
use crate::keyed::keyed;

const RECORDS_OF_TRANSACTION_MAX: i64 = 8;

#[derive(Default)]
pub(super) struct Table {
    /// The records of the transactions whose commit was requested, in the order of their offsets.
    written: RefCell<Vec<Written>>,
    absences: RefCell<Absences>,
}

struct Written {
    value: String,
    offset: i64,
    /// Otherwise the outcome is not known.
    is_committed: bool,
}

fn partition(cluster: &Cluster) -> PartitionId {
    (cluster.ledger.borrow().single[TABLE], 0)
}

impl Table {
    pub(super) fn note_absent_replicas(&self, cluster: &Cluster, image: &MetadataImage) {
        let partitions = image.topics.by_name(TABLE).into_iter().flat_map(|it| it.partitions.values());
        let absent: Vec<_> = partitions
            .flat_map(|it| it.replicas.iter().copied().filter(move |node| !it.isr.contains(node)))
            .collect();
        let end = self.written.borrow().last().map_or(0, |last| last.offset + 1);
        let mut absences = self.absences.borrow_mut();
        // The marker of the last transaction may be written during the absence.
        absences.note(&absent, cluster.now(), end - RECORDS_OF_TRANSACTION_MAX);
        let settings = image.configs.of(&ConfigResource::topic(TABLE));
        if !cluster.is_ending.get()
            && StorageMode::of(settings) == StorageMode::Local
            && let Some(retention_ms) =
                settings.get("delete.retention.ms").and_then(|it| it.parse::<u64>().ok())
        {
            absences.expire(cluster.now(), Duration::from_millis(retention_ms), end);
        }
    }

    pub(super) async fn write(self: Rc<Self>, client: Client) {
        let (cluster, mut writer, mut number) = (client.cluster.clone(), Transactor::new(client), 0);
        while !cluster.is_ending.get() {
            writer.client.pause(cluster.plan.pause / 2).await;
            match writer.producer {
                None => writer.begin_anew().await,
                Some(producer) => {
                    writer.producer = self.transact(&mut writer, producer, &mut number).await.ok()
                }
            }
        }
    }

    async fn transact(
        &self,
        writer: &mut Transactor,
        producer: Producer,
        number: &mut u64,
    ) -> Result<Producer, Failure> {
        let (cluster, mut written) = (writer.client.cluster.clone(), Vec::new());
        for _ in 0..=writer.client.entropy.below(2) {
            let entropy = &writer.client.entropy;
            // The keys drift, so that each has a last value or a last tombstone.
            let value = |_| {
                *number += 1;
                format!(
                    "c-{number}-k{}{}-",
                    *number / 8 + entropy.below(8),
                    if entropy.below(2) == 0 { "!" } else { "" }
                )
            };
            let values: Vec<_> = (0..=entropy.below(4)).map(value).collect();
            let options = BatchOptions {
                producer_id: ProducerId(producer.id),
                producer_epoch: ProducerEpoch(producer.epoch),
                base_sequence: Sequence(written.len() as i32),
                transactional: true,
                ..BatchOptions::default()
            };
            let batch = build_with(&values, cluster.clock().now_ms(), options);
            let first = writer.write(partition(&cluster), batch, &values.join(" ")).await?;
            written.extend(values.into_iter().zip(first..).map(|(value, offset)| Written {
                value,
                offset,
                is_committed: false,
            }));
        }
        let (commits, first) = (writer.client.entropy.below(3) > 0, self.written.borrow().len());
        self.written.borrow_mut().extend(written.into_iter().filter(|_| commits));
        let after = writer.end(producer, commits).await?;
        self.written.borrow_mut()[first..].iter_mut().for_each(|it| it.is_committed = true);
        Ok(after)
    }

    pub(super) async fn read(self: Rc<Self>, mut client: Client) {
        while !client.cluster.is_ending.get() {
            client.pause(6 * client.cluster.plan.pause).await;
            _ = self.check(&mut client).await;
        }
    }

    /// After the last transaction.
    pub(super) async fn audit(&self, cluster: &Rc<Cluster>) {
        let mut client = Client::new(cluster, "table-audit".to_owned());
        let last = self.written.borrow().last().map_or(-1, |last| last.offset);
        insist(cluster, "last_values_stay", async || {
            let end = self.check(&mut client).await?;
            (end > last).then_some(()).ok_or_else(|| format!("{TABLE} is stable below {end}, and had {last}"))
        })
        .await;
    }

    /// Returns how far it has read.
    async fn check(&self, client: &mut Client) -> Result<i64, Lost> {
        let id = partition(&client.cluster);
        let leader = client.leader(id).await?;
        let (end, undead) = self.scan(client).await?;
        // A cleaning may remove a value and its tombstone while the reader is between them. But then the value is gone.
        if !undead.is_empty()
            && let Some(value) = self.scan(client).await?.1.intersection(&undead).next()
            && client.leader(id).await? == leader
        {
            let detail = format!("node {} has {value} without its tombstone", leader.node);
            client.cluster.fail(Violation::new("deleted_keys_stay_away", detail));
        }
        Ok(end)
    }

    /// Reads up to the last stable offset. Returns that, and the values whose tombstones were missing.
    async fn scan(&self, client: &mut Client) -> Result<(i64, BTreeSet<String>), Lost> {
        let (cluster, mut values, mut position, mut end) = (client.cluster.clone(), Vec::new(), 0, i64::MAX);
        let (id, mut patience) = (partition(&cluster), 0..10);
        while position < end {
            let Ok(data) = client.fetch_committed(id, position).await else {
                client.doubt_leader(id);
                patience.next().ok_or(Lost)?;
                continue;
            };
            end = end.min(data.last_stable_offset);
            let broken =
                |detail| cluster.fail(Violation::new("batches_are_whole", format!("{TABLE}: {detail}")));
            position = position.max(committed(&data, &mut values).map_err(broken).or(Err(Lost))?);
        }
        client.tell(&format!("{TABLE} has {} records below {end}", values.len()));
        cluster.counts.borrow_mut().table_scans += 1;
        Ok((
            end,
            self.judge(&cluster, &values, end).map_err(|violation| cluster.fail(violation)).or(Err(Lost))?,
        ))
    }

    /// Checks the committed values of a restored table. Its last transaction may have been aborted by the restore.
    pub(super) fn judge_restored(
        &self,
        cluster: &Cluster,
        values: &[String],
        offsets: Range<i64>,
    ) -> Result<(), Violation> {
        let end = if offsets.start == 0 { offsets.end - RECORDS_OF_TRANSACTION_MAX } else { 0 };
        let undead = self.judge(cluster, values, end)?.pop_first();
        undead.map_or(Ok(()), |value| {
            Err(Violation::new("deleted_keys_stay_away", format!("{value} is restored")))
        })
    }

    fn judge(&self, cluster: &Cluster, values: &[String], end: i64) -> Result<BTreeSet<String>, Violation> {
        let written = self.written.borrow();
        let mut later = written.iter();
        if let Some(value) = values.iter().find(|value| !later.any(|it| it.value == **value)) {
            let is_repeated = written.iter().any(|it| it.value == *value);
            let invariant =
                if is_repeated { "records_are_there_once" } else { "aborted_records_are_not_seen" };
            return Err(Violation::new(invariant, format!("{TABLE} has {value}")));
        }
        let seen: BTreeMap<_, _> =
            values.iter().map(|value| (keyed(value).map(|it| it.key), value)).collect();
        let last: BTreeMap<_, _> = written.iter().map(|it| (keyed(&it.value).map(|it| it.key), it)).collect();
        let is_tombstone = |value: &str| keyed(value).is_some_and(|it| it.is_tombstone);
        let (mut undead, mut removed) = (BTreeSet::new(), 0);
        for (key, Written { value, offset, .. }) in
            last.into_iter().filter(|(_, it)| it.is_committed && it.offset < end)
        {
            match seen.get(&key).copied() {
                Some(seen) if seen == value => {}
                seen if !is_tombstone(value) => {
                    return Err(Violation::new(
                        "last_values_stay",
                        format!("{TABLE} has {seen:?} instead of {value} at {offset}"),
                    ));
                }
                Some(_) if self.absences.borrow().may_have_missed(*offset) => {}
                Some(seen) if !is_tombstone(seen) => _ = undead.insert(seen.clone()),
                _ => removed += 1,
            }
        }
        let counted = &mut cluster.counts.borrow_mut().tombstones_removed;
        *counted = removed.max(*counted);
        Ok(undead)
    }
}
