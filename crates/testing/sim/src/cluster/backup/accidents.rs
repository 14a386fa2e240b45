//! Restarts, lost directories, and older and copied disks.

use std::rc::Rc;
use std::time::Duration;

use protocol::restore_codes::Action;
use remote_storage::{Cause, Fault, Operation};
use tokio::time::sleep;

use super::calls::{self, patiently};
use super::strangers::{DOUBT, check_journal, offer_records, status, tempt};
use super::{Operator, nodes, restoring};
use crate::cluster::diskless::plan::any;
use crate::cluster::machine::End;
use crate::cluster::{tier, whole};
use crate::invariants::Violation;

impl Operator {
    /// One node ends in any way, and starts again.
    pub(super) async fn restart(&mut self) {
        let cluster = self.cluster();
        cluster.machine(self.client.draw_node()).end(&cluster, any(&self.entropy, &nodes::ENDS)).await;
        self.start().await;
    }

    /// The store fails while records arrive, and perhaps while a node starts.
    pub(super) async fn lose_store(&mut self) {
        let (cluster, away) = (self.cluster(), Fault::Refused(Cause::Away));
        let kinds = [(None, away), (Some(Operation::List), away), (Some(Operation::Put), Fault::Unanswered)];
        let ((operation, fault), lasts) =
            (any(&self.entropy, &kinds), Duration::from_millis(self.entropy.below(8_000)));
        tokio::join!(tier::fail(&cluster, operation, fault, lasts), async {
            self.produce().await;
            if self.entropy.below(2) == 0 {
                self.restart().await;
            }
        });
    }

    /// One node or all lose the directory of a partition, or those of a whole topic, which may be an internal one.
    pub(super) async fn lose_directory(&mut self) {
        let cluster = self.cluster();
        let image = whole::image(&cluster).unwrap_or_default();
        let Some(topic) = self.choose(image.topics.iter()) else { return };
        let one = self.choose(0..topic.partitions.len()).filter(|_| self.entropy.below(2) == 0);
        let node = any(&self.entropy, &[None, Some(self.client.draw_node())]);
        for machine in cluster.machines.iter().rev().filter(|it| node.is_none_or(|node| node == it.id)) {
            machine.end(&cluster, any(&self.entropy, &nodes::ENDS)).await;
            for index in one.map_or(0..topic.partitions.len(), |one| one..one + 1) {
                nodes::lose(&cluster, machine, &format!("{}-{index}", topic.name));
            }
        }
        if self.starts_as_stranger().await {
            self.take_over().await;
        }
    }

    /// Takes snapshots of running nodes, or copies stopped ones.
    pub(super) async fn copy_disks(&mut self) {
        if self.entropy.below(5) == 0 {
            nodes::end(&self.cluster(), End::CleanStop).await;
        }
        self.older_disks = nodes::copy_disks(&self.cluster());
        self.start().await;
    }

    /// The cluster starts from the copies. If it is refused, it takes the bucket over, or gets its newest disks back.
    pub(super) async fn start_older_disks(&mut self) {
        let cluster = self.cluster();
        nodes::end_somehow(&cluster).await;
        let newest = nodes::copy_disks(&cluster);
        nodes::insert_disks(&cluster, &self.older_disks);
        if self.starts_as_stranger().await {
            offer_records(&mut self.client).await;
            if self.entropy.below(3) == 0 {
                nodes::end_somehow(&cluster).await;
                check_journal(&cluster);
                nodes::insert_disks(&cluster, &newest);
                return self.start().await;
            }
            self.take_over().await;
        }
        self.note_returned_topics();
        self.give_up_later_topics().await;
    }

    /// The cluster starts from the copies while the store is away, and takes records. Later it takes the bucket over.
    pub(super) async fn start_older_disks_without_store(&mut self) {
        let cluster = self.cluster();
        nodes::end_somehow(&cluster).await;
        let ended_ms = self.now_ms();
        nodes::insert_disks(&cluster, &self.older_disks);
        cluster.bucket.take_journal();
        tier::fail_during(&cluster, None, Fault::Refused(Cause::Away), async {
            self.start().await;
            for (_, id) in calls::partitions(&self.client).into_iter().filter(|(name, _)| *name != "diskless")
            {
                for _ in 0..=self.entropy.below(4) {
                    cluster.counts.borrow_mut().batches_on_older_disks += u64::from(self.write(id).await);
                }
            }
        })
        .await;
        let is_stranger = self.is_stranger().await;
        // The marker of a transaction also begins another history.
        let present = Vec::from_iter(cluster.machines.iter().map(|it| it.disk()));
        for (name, id) in calls::partitions(&self.client) {
            let [fork, end] =
                [&self.older_disks, &present].map(|disks| nodes::log_end(disks, &format!("{name}-{}", id.1)));
            if end > fork {
                self.promises.displace(id, fork, ended_ms);
            }
        }
        if is_stranger {
            self.take_over().await;
        }
        self.note_returned_topics();
        self.give_up_later_topics().await;
    }

    /// Copies the topics that the disks lack. A second take-over then deletes those that it names.
    pub(super) async fn give_up_later_topics(&mut self) {
        let lacking = self.promises.saved.iter().filter(|it| {
            it.deleted_ms.is_none() && calls::find_topic(&self.client, &it.topic) != Some(it.id.0)
        });
        let lacking = Vec::from_iter(lacking.cloned());
        if !lacking.is_empty() {
            sleep(DOUBT).await;
        }
        self.cluster().check(restoring::restore_topics(&mut self.client, lacking, &self.promises).await);
        let notes = self.run_take_over().await;
        self.promises.delete(self.now_ms(), |it| notes.contains(&it.id.0.to_string()));
    }

    /// Older or new copies of the disks start while the cluster is at work.
    pub(super) async fn start_twin(&mut self) {
        self.back_up().await;
        let cluster = self.cluster();
        let twin = Rc::new(nodes::beside(&cluster, cluster.plan.clone()));
        let (newest, is_outdated) = (nodes::copy_disks(&cluster), self.entropy.below(2) == 0);
        nodes::insert_disks(&twin, if is_outdated { &self.older_disks } else { &newest });
        tempt(&twin, is_outdated).await;
    }

    pub(super) async fn start(&mut self) {
        self.client = nodes::start(&self.cluster(), "operator").await;
    }

    /// Starts the nodes, and tells whether they ask for a take-over.
    async fn starts_as_stranger(&mut self) -> bool {
        self.cluster().bucket.take_journal();
        self.start().await;
        self.is_stranger().await
    }

    pub(super) async fn is_stranger(&mut self) -> bool {
        sleep(DOUBT).await;
        status(&mut self.client).await.faults.iter().any(|fault| fault.contains("--take-over"))
    }

    pub(super) async fn take_over(&mut self) {
        let cluster = self.cluster();
        check_journal(&cluster);
        self.run_take_over().await;
        cluster.counts.borrow_mut().take_overs += 1;
    }

    /// Returns the notes of `milena backup --take-over`.
    async fn run_take_over(&mut self) -> String {
        let request = calls::job(Action::TakeOver);
        let report = patiently(async || calls::run_job(&mut self.client, &request).await).await;
        let report = report.map_err(|reason| self.cluster().fail(Violation::new("take_overs_end", reason)));
        report.unwrap_or_default().notes.concat()
    }
}
