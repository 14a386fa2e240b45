//! Restarts, lost directories, and older and copied disks.

use std::path::Path;
use std::rc::Rc;
use std::time::Duration;

use io::Disk;
use remote_storage::{Cause, Fault, Operation};
use tokio::time::sleep;

use super::calls::{self, Action, patiently};
use super::strangers::{DOUBT, check_journal, faults, offer_records, tempt};
use super::{Operator, nodes, restoring};
use crate::cluster::diskless::plan::any;
use crate::cluster::machine::End;
use crate::cluster::plan::DIRECTORIES;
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
        let (cluster, root) = (self.cluster(), Path::new(DIRECTORIES[0]));
        let image = whole::image(&cluster).unwrap_or_default();
        let Some(topic) = self.choose(image.topics.iter()) else { return };
        let one = self.choose(0..topic.partitions.len()).filter(|_| self.entropy.below(2) == 0);
        let node = any(&self.entropy, &[None, Some(self.client.draw_node())]);
        for machine in cluster.machines.iter().rev().filter(|it| node.is_none_or(|node| node == it.id)) {
            machine.end(&cluster, any(&self.entropy, &nodes::ENDS)).await;
            let disk = Disk::Simulated(machine.disk());
            let indexes = one.map_or(0..topic.partitions.len(), |one| one..one + 1);
            for path in
                indexes.map(|index| root.join(format!("{}-{index}", topic.name))).filter(|it| disk.exists(it))
            {
                self.client.tell(&format!("node {} loses {}", machine.id, path.display()));
                disk.remove_directory(&path)
                    .and_then(|()| disk.sync_directory(root))
                    .expect("the disk works");
                cluster.counts.borrow_mut().directories_lost += 1;
            }
        }
        self.has_lost_logs = true;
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
        self.has_lost_logs = true;
        self.note_returned_topics();
        self.give_up_later_topics().await;
    }

    /// Copies the topics that the disks lack. A second take-over then deletes those that it names.
    async fn give_up_later_topics(&mut self) {
        let lacking = self.promises.saved.iter().filter(|it| {
            it.deleted_ms.is_none() && calls::find_topic(&self.client, &it.topic) != Some(it.id.0)
        });
        let lacking = Vec::from_iter(lacking.cloned());
        if !lacking.is_empty() {
            sleep(DOUBT).await;
        }
        self.cluster().check(restoring::restore_topics(&mut self.client, lacking, &self.promises).await);
        let report =
            patiently(async || calls::run_job(&mut self.client, &Action::TakeOver.request()).await).await;
        let notes = report.unwrap_or_default().notes.concat();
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

    async fn start(&mut self) {
        self.client = nodes::start(&self.cluster(), "operator").await;
    }

    /// Starts the nodes, and tells whether they ask for a take-over.
    async fn starts_as_stranger(&mut self) -> bool {
        self.cluster().bucket.take_journal();
        self.start().await;
        sleep(DOUBT).await;
        faults(&mut self.client).await.iter().any(|fault| fault.contains("--take-over"))
    }

    async fn take_over(&mut self) {
        let cluster = self.cluster();
        check_journal(&cluster);
        match patiently(async || calls::run_job(&mut self.client, &Action::TakeOver.request()).await).await {
            Ok(_) => cluster.counts.borrow_mut().take_overs += 1,
            Err(reason) => cluster.fail(Violation::new("take_overs_end", reason)),
        }
    }
}
