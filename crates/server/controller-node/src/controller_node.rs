//! Starts the controller of a node.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use config::ElectionConfig;
use controller::brokers::liveness::BrokerLiveness;
use controller::controllers::NewController;
use controller::{Controller, ControllerSettings, bootstrap};
use io::Task;
use metadata::{ImageLoader, MetadataRecord, decode_record, encode_record};
use quorum::{
    ImageError, ImagePublisher, Loaded, MetadataLogError, QuorumError, QuorumOptions, RaftDriver,
    SnapshotTaker, bootstrap_file, inspection, inspection::Inspected,
};
use tokio::sync::mpsc;
use types::{Offset, SampleWindows};

use crate::broker_contacts::{BrokerContacts, HEARTBEATS_MAX};
use crate::controller_driver::{ControllerContext, ControllerDriver, ControllerFailure};
use crate::controller_handle::ControllerHandle;
use crate::decision_batches::UnwritableDecision;
use crate::mutation_quotas::MutationQuotas;
use crate::request_quota::RequestQuota;

/// The options of a controller.
#[derive(Clone, Debug)]
pub struct ControllerOptions {
    /// The quorum and its log.
    pub quorum: QuorumOptions,
    /// The data directory that holds the metadata log.
    pub data_directory: PathBuf,
    /// The data directories that hold partitions.
    pub log_directories: Vec<PathBuf>,
    /// The identity and the defaults of the controller.
    pub settings: ControllerSettings,
    /// The intervals of its automatic elections.
    pub elections: ElectionConfig,
    /// How the use of `controller_mutation_rate` is measured.
    pub mutation_quota_windows: SampleWindows,
    /// How the use of `request_percentage` is measured.
    pub request_quota_windows: SampleWindows,
    /// Its registration.
    pub registration: NewController,
    /// The listener of brokers that this controller can reach: `inter.broker.listener.name`.
    pub broker_listener: String,
}

/// A running controller.
#[derive(Debug)]
pub struct ControllerNode {
    /// Its interface.
    pub handle: ControllerHandle,
    /// Ends when the controller is stopped, or with the failure for which the node must stop.
    pub task: Task<Result<(), ControllerFailure>>,
}

/// Maximum number of queued requests; further callers wait until there is space.
const QUEUE_LENGTH: usize = 1024;

impl ControllerNode {
    /// Loads the metadata and takes part in the quorum. A node that is the only voter becomes leader and accepts requests:
    /// when this returns, the metadata is committed and published. Other nodes publish it when they have found or elected a
    /// leader, for which the other voters must be running.
    ///
    /// # Errors
    /// If the log cannot be used.
    #[io::boxed]
    pub async fn start(options: ControllerOptions) -> Result<Self, ControllerFailure> {
        let blocking = options.quorum.blocking;
        let opening = options.clone();
        let (controller, raft) = blocking.run(move || load(&opening)).await?;
        let quorum = &options.quorum;
        let (sender, inbox) = mpsc::channel(QUEUE_LENGTH);
        let (heartbeat_sender, heartbeats) = mpsc::channel(HEARTBEATS_MAX);
        let publisher = ImagePublisher::default();
        let handle = ControllerHandle::new(
            (sender, heartbeat_sender),
            publisher.subscribe(),
            (raft.infos(), raft.activity().clone()),
            raft.followers().clone(),
            Arc::new(options.settings.clone()),
            (
                Arc::new(MutationQuotas::new(options.mutation_quota_windows)),
                Arc::new(RequestQuota::new(options.request_quota_windows)),
            ),
        );
        let directory = raft.directory().to_owned();
        let snapshots =
            SnapshotTaker::new(quorum.disk.clone(), directory, blocking, &quorum.log, Duration::ZERO);
        let settings = &options.settings;
        let liveness = BrokerLiveness::new(
            settings.node_id,
            options.broker_listener.clone(),
            settings.broker_session_timeout,
        );
        let contacts = BrokerContacts::new(liveness, quorum, heartbeats);
        let is_leader = raft.leads();
        let mut context = ControllerContext::new(controller, raft, quorum);
        if is_leader {
            // This process holds the lock on the node's data directories, so an earlier process of the same broker is
            // dead, even if its session has not ended: a node that was killed can be unfenced again at once.
            let id = options.settings.node_id;
            activate(&mut context, &options)?;
            context.controller().note_death(id);
        }
        let mut driver = ControllerDriver::new(context, inbox, publisher, snapshots, contacts, options);
        driver.commit().await?;
        let task = io::spawn(driver.run());
        Ok(Self { handle, task })
    }
}

/// The first records of a new leader: the bootstrap records into an empty log, and its own registration. They share one
/// flush with the records that open the epoch.
pub(crate) fn activate(
    context: &mut ControllerContext,
    options: &ControllerOptions,
) -> Result<(), ControllerFailure> {
    let bootstrap = bootstrap_records(context, options)?;
    let now = context.now();
    context.controller().activate(now);
    let decision = context.controller().decide_activation(&bootstrap);
    context.append(&decision.records, decision.atomic)?;
    match context.controller().decide_register_controller(&options.registration) {
        Ok(decision) => context.append(&decision.records, decision.atomic)?,
        // Clusters with an older metadata version work without registrations of controllers.
        Err(refusal) => tracing::info!(%refusal, "the controller is not registered"),
    }
    Ok(())
}

/// The first records of an empty log; none for an existing cluster. If that has a damaged `bootstrap.checkpoint`, it is written
/// again: Apache Kafka reads it at each start.
fn bootstrap_records(
    context: &mut ControllerContext,
    options: &ControllerOptions,
) -> Result<Vec<MetadataRecord>, ControllerFailure> {
    let (disk, directory) = (&options.quorum.disk, &options.data_directory);
    let Some(version) = context.controller().image_to_publish().features.metadata_version() else {
        return match bootstrap_file::read(disk, directory).map_err(QuorumError::from)? {
            Some(values) => values.into_iter().map(|value| decode(value, Offset(0))).collect(),
            None => Ok(bootstrap::default_records()),
        };
    };
    if let Err(error) = bootstrap_file::read_file(disk, directory) {
        tracing::warn!(%error, "the bootstrap records are rebuilt from the metadata log");
        let records = bootstrap::records_at(version, &BTreeMap::new()).unwrap_or_default();
        let encoded = records.iter().map(|record| encode_record(record, version));
        let values = encoded.collect::<Result<Vec<_>, _>>().map_err(UnwritableDecision::from)?;
        let written = bootstrap_file::write(disk, directory, &values, context.now_ms());
        written.map_err(|source| MetadataLogError::Io { path: directory.clone(), source })?;
    }
    Ok(Vec::new())
}

fn load(options: &ControllerOptions) -> Result<(Controller, RaftDriver), ControllerFailure> {
    let refused = |refusal| {
        let others = options.log_directories.iter().filter(|path| **path != options.data_directory);
        let directories = std::iter::once(&options.data_directory).chain(others).cloned().collect();
        ControllerFailure::Refused { refusal, directories }
    };
    let inspected = inspection::inspect(Inspected {
        disk: &options.quorum.disk,
        node_id: options.quorum.local.key.id,
        metadata_directory: &options.data_directory,
        log_directories: &options.log_directories,
        has_remote_storage: options.settings.properties.has_tiering(),
    });
    let repairs = inspected.map_err(refused)?;
    let repaired = repairs.perform(&options.quorum.disk);
    repaired.map_err(|(path, source)| MetadataLogError::Io { path, source })?;
    let mut loader = ImageLoader::default();
    let mut on_loaded = |loaded: Loaded<'_>| -> Result<(), ControllerFailure> {
        match loaded {
            Loaded::Snapshot(id, snapshot) => loader = quorum::load_snapshot(id, snapshot)?,
            Loaded::Batch(batch) => quorum::load_batch(&mut loader, batch)?,
        }
        Ok(())
    };
    let raft = RaftDriver::open(&options.quorum, &options.data_directory, &mut on_loaded)?;
    Ok((Controller::new(options.settings.clone(), loader), raft))
}

fn decode(value: Bytes, offset: Offset) -> Result<MetadataRecord, ControllerFailure> {
    decode_record(value).map_err(|source| ImageError::Record { offset, source }.into())
}
