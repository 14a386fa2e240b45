//! Lost and older metadata logs, and their repair as in docs/recovery.md. The first node is the only controller.

use std::error::Error;
use std::path::{Path, PathBuf};

use io::Disk;
use io::disk::SimulatedDisk;
use metadata::{ConfigResource, ConfigResourceType};
use protocol::messages::elect_leaders_request::ElectLeadersRequest;
use protocol::messages::incremental_alter_configs_request::{
    AlterConfigsResource, AlterableConfig, IncrementalAlterConfigsRequest,
};
use quorum::METADATA_LOG_DIRECTORY;
use quorum::recovery::{Recovery, StoppedNode};
use storage::log_dirs::DataDirectory;
use tokio::time::sleep;

use super::calls::{self, LOWEST};
use super::plan::{PERIOD_MS, TOPICS, topic_settings};
use super::{Operator, nodes, strangers};
use crate::cluster::diskless::operator::set_features;
use crate::cluster::diskless::plan::any;
use crate::cluster::machine::{End, Machine};
use crate::cluster::plan::DIRECTORIES;
use crate::cluster::waiting::insist;
use crate::cluster::{Cluster, whole};
use crate::invariants::Violation;

const RECOVERED: &str = "recoveries_end";

impl Operator {
    /// All nodes lose their metadata logs, or get older ones. They may also lose a topic's logs, so that only the bucket knows it.
    /// Periods may pass before the operator takes the bucket over.
    pub(super) async fn lose_metadata(&mut self) {
        let cluster = self.cluster();
        let partitions = calls::partitions(&self.client);
        let lost =
            self.choose(partitions.iter().map(|(name, _)| name)).filter(|_| self.entropy.below(3) == 0);
        let has_copies = self.entropy.below(2) == 0;
        nodes::end_somehow(&cluster).await;
        for (machine, older) in cluster.machines.iter().zip(&self.older_disks) {
            for (name, (_, index)) in partitions.iter().filter(|(name, _)| Some(name) == lost) {
                nodes::lose(&cluster, machine, &format!("{name}-{index}"));
            }
            replace_metadata(&cluster, machine, has_copies.then(|| older.clone()));
        }
        cluster.bucket.take_journal();
        self.start().await;
        sleep(strangers::DOUBT).await;
        // By older metadata, the last leader of a partition may be a broker whose disk has been replaced since.
        let unclean = ElectLeadersRequest { election_type: 1, topic_partitions: None, ..Default::default() };
        insist(&cluster, RECOVERED, async || Ok(self.client.call(LOWEST, &unclean).await?)).await;
        if self.is_stranger().await {
            self.take_over().await;
        }
        let problems = strangers::status(&mut self.client).await.problems;
        cluster.counts.borrow_mut().forgetful_starts += u64::from(problems.concat().contains("--take-over"));
        for _ in 0..any(&self.entropy, &[0, 2]) {
            self.pass(PERIOD_MS).await;
        }
        // After a power cut, the recovery also finds the directories of a copy that was just deleted.
        let image = whole::image(&cluster).unwrap_or_default();
        for copy in image.topics.iter().filter(|it| it.name.starts_with("copy-")) {
            calls::delete_topic(&mut self.client, &copy.name).await;
        }
        self.set_lost_settings().await;
        self.note_returned_topics();
        self.give_up_later_topics().await;
    }

    /// One of several nodes loses its metadata log. The controller gets that of a broker; a broker gets an older one or none.
    pub(super) async fn lose_metadata_of_one(&mut self) {
        let cluster = self.cluster();
        let machine = cluster.machine(self.client.draw_node());
        let copy = if machine.id == LOWEST {
            // The manual asks for the longest copy, which a power cut might shorten.
            nodes::end(&cluster, End::Death).await;
            Some(cluster.machine(LOWEST + 1).disk())
        } else {
            machine.end(&cluster, any(&self.entropy, &nodes::ENDS)).await;
            (self.entropy.below(2) == 0).then(|| self.older_disks[machine.id as usize - 1].clone())
        };
        replace_metadata(&cluster, machine, copy);
        self.start().await;
        self.give_up_later_topics().await;
    }

    /// The last of several brokers starts with an empty disk.
    pub(super) async fn lose_broker(&mut self) {
        let cluster = self.cluster();
        let machine = cluster.machine(cluster.plan.brokers);
        machine.end(&cluster, any(&self.entropy, &nodes::ENDS)).await;
        machine.replace_disk(SimulatedDisk::default());
        cluster.counts.borrow_mut().directories_lost += 1;
        self.start().await;
    }

    /// For the topics that were restored from their directories.
    async fn set_lost_settings(&mut self) {
        let cluster = self.cluster();
        let image = whole::image(&cluster).unwrap_or_default();
        let is_bare = |name: &&str| {
            image.topics.id_of(name).is_some()
                && !image.configs.of(&ConfigResource::topic(*name)).contains_key("internal.segment.bytes")
        };
        for topic in TOPICS.into_iter().filter(is_bare) {
            set_features(&mut self.client, 1).await;
            let configs = topic_settings(topic, &self.entropy).into_iter().map(|(name, value)| {
                AlterableConfig { name: name.to_owned(), value: Some(value.to_owned()), ..Default::default() }
            });
            let resources = vec![AlterConfigsResource {
                resource_type: ConfigResourceType::Topic.id(),
                resource_name: topic.to_owned(),
                configs: configs.collect(),
                ..Default::default()
            }];
            let request = IncrementalAlterConfigsRequest { resources, ..Default::default() };
            insist(&cluster, RECOVERED, async || {
                let told = self.client.call(LOWEST, &request).await?.responses;
                told.iter().find(|it| it.error_code != 0).map_or(Ok(()), |it| Err(format!("{it:?}")))
            })
            .await;
        }
    }
}

/// A machine that is down gets the metadata log of another disk, or none, and is repaired.
fn replace_metadata(cluster: &Cluster, machine: &Machine, other: Option<SimulatedDisk>) {
    nodes::lose(cluster, machine, METADATA_LOG_DIRECTORY);
    if let Some(other) = other {
        cluster.trace.line("operator", &format!("node {} gets a copy of the metadata", machine.id));
        let path = Path::new(DIRECTORIES[0]).join(METADATA_LOG_DIRECTORY);
        crate::cluster::disks::copy_directory(
            &Disk::Simulated(other),
            &Disk::Simulated(machine.disk()),
            &path,
        )
        .expect("the disks work");
    }
    cluster.check(recover(cluster, machine).map_err(|error| Violation::new(RECOVERED, error.to_string())));
    // The end of a process releases its locks.
    machine.replace_disk(machine.disk().hand_over());
}

/// `milena storage recover --config FILE`.
fn recover(cluster: &Cluster, machine: &Machine) -> Result<(), Box<dyn Error>> {
    let config = cluster.plan.config(machine.id);
    let disk = Disk::Simulated(machine.disk());
    let root = PathBuf::from(DIRECTORIES[0]);
    let locked = DataDirectory::lock(disk.clone(), &root)?;
    let meta = locked.meta().ok_or("the directory is not formatted")?;
    let recovery = Recovery::plan(StoppedNode {
        disk,
        id: meta.node_id,
        metadata_directory: root.clone(),
        directories: vec![(root, meta.directory_id.unwrap_or_default())],
        endpoints: Some(node::controller_endpoints(&config)),
        min_insync_replicas: config.properties.get("min.insync.replicas").unwrap_or("1").to_owned(),
        log: config.metadata_log.clone(),
        default_records: controller_node::default_records(),
        names_others: Some(config.roles.is_broker_only()),
        is_last: false,
    })?;
    if recovery.is_needed() {
        let adopted = Vec::from_iter(recovery.adopted().iter().map(|it| &it.name));
        cluster.trace.line(
            "operator",
            &format!("recovers node {}: {adopted:?} {:?}", machine.id, recovery.storage_modes()),
        );
        recovery.perform(&cluster.entropy, cluster.clock().now_ms())?;
    }
    Ok(())
}
