//! Reads what a restore has made, and compares it with the report.

use protocol::private_messages::restore_request::RestoreRequest;
use protocol::private_messages::restore_response::{RestoreResponse, RestoredPartition};

use super::calls::{self, patiently};
use super::promises::{Promise, Promises};
use super::writing::TRANSACTOR;
use crate::cluster::calls::Isolation;
use crate::cluster::client::Client;
use crate::invariants::{Seen, Violation};

pub(super) const EXACT: &str = "restores_report_what_they_lack";

/// The outcome of a restore.
pub(super) struct Restored {
    pub(super) report: RestoreResponse,
    /// For each partition of the report.
    records: Vec<Vec<Seen>>,
    is_of_one_topic: bool,
}

impl Restored {
    /// Runs a restore, again after a failure.
    pub(super) async fn by(
        client: &mut Client,
        request: &RestoreRequest,
        promises: &Promises,
    ) -> Result<Self, Violation> {
        let what = format!("{} until {}", request.topic.as_deref().unwrap_or("all"), request.until_ms);
        client.tell(&format!("restores {what}"));
        let report = patiently(async || calls::run_job(client, request).await).await;
        let report = report.map_err(|reason| Violation::new("restores_end", format!("{what}: {reason}")))?;
        let mut restored = Self { report, records: Vec::new(), is_of_one_topic: request.topic.is_some() };
        restored.read(client, promises).await?;
        Ok(restored)
    }

    /// Reads all partitions anew.
    pub(super) async fn read(&mut self, client: &mut Client, promises: &Promises) -> Result<(), Violation> {
        self.records.clear();
        for told in &self.report.partitions {
            self.records.push(read_partition(client, told, promises).await?);
        }
        Ok(())
    }

    /// Whether the record is there, with its offset, time, key and value.
    pub(super) fn has(&self, promise: &Promise) -> bool {
        self.partition(promise).is_some_and(|(_, records)| records.contains(&promise.record))
    }

    /// Whether the new cluster may have compacted the record away before it was read.
    pub(super) fn has_replaced(&self, promise: &Promise) -> bool {
        let offset = promise.record.offset;
        self.partition(promise).is_some_and(|(told, records)| {
            told.start_offset <= offset
                && records.iter().any(|it| it.offset > offset && promise.is_replaced_by(&it.value))
        })
    }

    /// Whether the report says that the record's topic is left out.
    pub(super) fn leaves_out(&self, promise: &Promise) -> bool {
        self.report.left_out.contains(&promise.topic)
    }

    /// Whether the report counts the record as missing.
    pub(super) fn misses(&self, promise: &Promise) -> bool {
        let offset = &promise.record.offset;
        self.partition(promise).is_some_and(|(told, _)| {
            let source_end = if told.is_source_end_unknown { i64::MAX } else { told.source_end };
            (told.source_start..source_end).contains(offset)
                && !(told.start_offset..told.end_offset).contains(offset)
        })
    }

    /// Whether the report tells of an aborted transaction that may be the record's.
    pub(super) fn may_abort(&self, promise: &Promise) -> bool {
        promise.record.value.starts_with(TRANSACTOR)
            && self.partition(promise).is_some_and(|(it, _)| it.aborted > 0)
    }

    fn partition(&self, promise: &Promise) -> Option<(&RestoredPartition, &Vec<Seen>)> {
        let mut all = self.report.partitions.iter().zip(&self.records);
        all.find(|(it, _)| {
            (self.is_of_one_topic || it.topic == promise.topic) && it.partition == promise.id.1
        })
    }
}

async fn read_partition(
    client: &mut Client,
    told: &RestoredPartition,
    promises: &Promises,
) -> Result<Vec<Seen>, Violation> {
    let broken = |invariant, detail: String| Violation::new(invariant, format!("{detail}; {told:?}"));
    let topic = calls::find_topic(client, &told.topic).ok_or_else(|| broken(EXACT, "no topic".to_owned()))?;
    let id = (topic, told.partition);
    let (offsets, records) = calls::read(client, id, told.start_offset, Isolation::Committed)
        .await
        .map_err(|it| broken(EXACT, it))?;
    // Each transaction that the restore aborts gets a marker.
    if offsets != (told.start_offset..told.end_offset + i64::from(told.aborted)) {
        return Err(broken(EXACT, format!("the log has {offsets:?}")));
    }
    if let Some(record) = records.iter().find(|it| !promises.visible.contains(&it.value)) {
        return Err(broken("restores_invent_nothing", format!("{record:?} was never committed")));
    }
    let saved = promises.unchanged.get(&(told.topic.clone(), told.partition));
    if saved.is_some() && (told.source_start < told.start_offset || told.source_end > told.end_offset) {
        return Err(broken(EXACT, "nothing has happened since the backup".to_owned()));
    }
    let expected = saved.filter(|it| **it >= 0).map(|it| offsets.start.max(*it).min(offsets.end));
    match calls::group_offset(client, id).await {
        Ok(offset) if offset <= offsets.end && expected.is_none_or(|it| it == offset) => {}
        other => {
            return Err(broken("groups_keep_their_offsets", format!("{other:?}, and {saved:?} was saved")));
        }
    }
    let mut counts = client.cluster.counts.borrow_mut();
    counts.partitions_restored += 1;
    counts.records_restored += records.len() as u64;
    Ok(records)
}
