//! The requests of `milena backup`, and the promises that follow from their answers.

use protocol::private_messages::backup_request::{BackupRequest, WantedCopy};
use protocol::private_messages::backup_response::{BackupResponse, LedPartition};
use protocol::restore_codes::Action;
use types::Uuid;

use super::Operator;
use super::calls::{self, LOWEST, patiently};
use super::promises::Promise;
use super::writing::TRANSACTOR;
use crate::cluster::calls::Isolation;
use crate::cluster::client::Client;
use crate::cluster::diskless::plan::any;
use crate::invariants::{Seen, Violation};

/// What the brokers say about the same partition later.
fn find<'a>(status: &'a BackupResponse, led: &LedPartition) -> Option<&'a LedPartition> {
    status.partitions.iter().find(|it| (it.topic_id, it.partition) == (led.topic_id, led.partition))
}

/// The partitions that the bucket should have, as soon as all have leaders.
async fn protected(client: &mut Client) -> Result<Vec<LedPartition>, String> {
    let status = calls::ask_all(client, &BackupRequest::default()).await?;
    if !status.faults.is_empty() || status.partitions.len() != calls::partitions(client).len() {
        return Err(format!("{} partitions have leaders; {:?}", status.partitions.len(), status.faults));
    }
    Ok(status.partitions.into_iter().filter(|it| it.is_tiered || it.is_archived).collect())
}

/// Has the brokers save these partitions up to their ends.
async fn save(client: &mut Client, ends: &[LedPartition]) -> Result<(), String> {
    let wanted = ends.iter().map(|it| WantedCopy {
        topic: it.topic.clone(),
        partition: it.partition,
        end_offset: it.end_offset,
        ..Default::default()
    });
    let request = BackupRequest { wanted: wanted.collect(), saves_now: true, ..Default::default() };
    let status = calls::ask_all(client, &request).await?;
    let late = ends.iter().find(|led| find(&status, led).is_none_or(|it| it.saved_end < led.end_offset));
    late.map_or(Ok(()), |led| Err(format!("{:?} is late; {:?}", find(&status, led), status.problems)))
}

impl Operator {
    /// A backup, which has to be complete. But a deleted topic can have returned without the objects that its deletion has removed:
    /// then the backup has to be complete once that topic is deleted again.
    pub(super) async fn back_up(&mut self) {
        let cluster = self.cluster();
        while let Err(reason) = self.try_back_up().await {
            self.client.tell(&format!("the backup is incomplete: {reason}"));
            let lacks_objects = self.returned.iter().find(|(id, name)| {
                !name.starts_with("local") && calls::find_topic(&self.client, name) == Some(**id)
            });
            let Some((&id, &name)) = lacks_objects else {
                return cluster.fail(Violation::new("backups_are_complete", reason));
            };
            cluster.counts.borrow_mut().backups_incomplete += 1;
            self.promises.unchanged.clear();
            self.delete(name, id).await;
        }
        cluster.counts.borrow_mut().backups_complete += 1;
    }

    async fn try_back_up(&mut self) -> Result<(), String> {
        let client = &mut self.client;
        let request = BackupRequest { takes_cut: true, ..Default::default() };
        let cut = patiently(async || calls::ask(client, LOWEST, &request).await).await?.cut;
        let ends = patiently(async || protected(client).await).await?;
        let mut outcome = patiently(async || save(client, &ends).await).await;
        let request = BackupRequest { writes_catalog: true, cut, ..Default::default() };
        patiently(async || calls::ask(client, LOWEST, &request).await).await?;
        let action = any(&self.entropy, &[Action::Check, Action::Check, Action::Verify]);
        let check = calls::run_job(client, &calls::job(action)).await?;
        let status = calls::ask_all(client, &BackupRequest::default()).await?;
        for led in ends {
            let log_start = find(&status, &led).unwrap_or(&led).log_start;
            let found =
                check.partitions.iter().find(|it| it.topic == led.topic && it.partition == led.partition);
            if found.is_some_and(|it| it.start_offset <= log_start && it.end_offset >= led.end_offset) {
                outcome =
                    outcome.and(self.promise(LedPartition { log_start, ..led }, status.source_id).await);
            } else if log_start < led.end_offset {
                outcome = outcome.and(Err(format!("the check finds {found:?} of {led:?}")));
            }
        }
        outcome.and(check.losses.into_iter().next().map_or(Ok(()), Err))
    }

    /// Notes the records of a partition that the backup calls saved.
    async fn promise(&mut self, led: LedPartition, source: Uuid) -> Result<(), String> {
        let (id, saved_ms) = ((led.topic_id, led.partition), self.now_ms());
        let (offsets, mut records) =
            calls::read(&mut self.client, id, led.log_start, Isolation::Committed).await?;
        records.retain(|it| it.offset < led.last_stable);
        if led.last_stable < offsets.end {
            let (_, unstable) =
                calls::read(&mut self.client, id, led.last_stable, Isolation::Uncommitted).await?;
            records.extend(unstable.into_iter().filter(|it| self.promises.visible.contains(&it.value)));
        }
        // A restore aborts open transactions.
        let is_committed = |it: &Seen| {
            it.offset < if it.value.starts_with(TRANSACTOR) { led.last_stable } else { led.end_offset }
        };
        self.client.tell(&format!("{}-{} is saved: {}..{}", led.topic, id.1, led.log_start, led.end_offset));
        for (index, record) in records.iter().enumerate().filter(|(_, it)| is_committed(it)) {
            let (topic, record, is_archived) = (led.topic.clone(), record.clone(), led.is_archived);
            let promise = Promise {
                topic,
                id,
                record,
                is_archived,
                source,
                saved_ms,
                deleted_ms: None,
                is_displaced: false,
            };
            let is_replaced = records[index + 1..].iter().any(|later| promise.is_replaced_by(&later.value));
            self.promises.add(Promise { deleted_ms: is_replaced.then_some(saved_ms), ..promise });
        }
        if led.last_stable == offsets.end {
            let offset = calls::group_offset(&mut self.client, id).await?;
            self.promises.unchanged.insert((led.topic, id.1), offset);
        }
        Ok(())
    }
}
