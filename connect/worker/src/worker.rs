//! What the supervisor, the jobs and the requests of a worker share.
//!
//! Order of locks: `standing`, the table of configs, the table of statuses, `handles`.

use std::collections::BTreeMap;
use std::sync::Arc;

use bus::{Buses, Sighting};
use client::admin::Admin;
use client::producer::{Producer, ProducerConfig};
use client::{Clock, ErrorCode, NetworkClient};
use connect_model::Text;
use connect_model::assignment::Job;
use connect_model::settings::{Config, Problems, Remark};
use connect_model::topics::{StatusRecord, TopicUse};
use connector::clients::cluster_id;
use connector::{Catalog, Fault};
use io::Blocking;
use tokio::sync::{Semaphore, watch};
use types::Mutex;

use crate::conversion::{Conversion, RegistryChoice};
use crate::definition::{Definition, SourceSettings};
use crate::group::Standing;
use crate::handle::Handle;
use crate::settings::WorkerSettings;
use crate::topics::{ConfigTopic, Log, OffsetStore, OffsetTable, Readers, Statuses, new_producer, write_all};

pub(crate) struct Worker {
    pub(crate) settings: Arc<WorkerSettings>,
    pub(crate) catalog: Arc<Catalog>,
    pub(crate) cluster_id: String,
    pub(crate) admin: Admin,
    pub(crate) buses: Arc<Buses>,
    pub(crate) configs: ConfigTopic,
    pub(crate) statuses: Log<Statuses>,
    offsets: Log<OffsetTable>,
    producer: Producer,
    pub(crate) standing: Arc<Mutex<Standing>>,
    /// Also changes with each assignment.
    pub(crate) health: watch::Sender<Health>,
    /// The jobs that this worker holds.
    pub(crate) handles: Mutex<BTreeMap<Job, Arc<Handle>>>,
    /// Keeps a start with hundreds of jobs from making as many threads.
    definitions: Semaphore,
}

#[derive(Clone, PartialEq, Eq)]
pub(crate) enum Health {
    /// The worker waits for an assignment, for no longer than is usual.
    Joining,
    /// With the generation.
    Assigned(i32),
    /// With the reason.
    Outside(String),
}

impl Worker {
    /// Reads the three topics.
    pub(crate) async fn open(
        settings: Arc<WorkerSettings>,
        catalog: Arc<Catalog>,
    ) -> Result<(Self, Readers), Fault> {
        let (client, mut readers) = (settings.clients.own_config.clone(), Readers::new());
        let admin = Admin::new(NetworkClient::new(client.clone()));
        await_promotion(&admin, &settings).await?;
        let worker = Self {
            cluster_id: cluster_id(&admin).await?,
            // A killed task can leave a transaction open here. Its successor ends that transaction, so the worker must start first.
            offsets: Log::follow(&admin, &settings.offset_topic, &mut readers).await?,
            statuses: Log::open(&admin, &settings.status_topic, &mut readers).await?,
            configs: ConfigTopic::open(&settings, &admin, &mut readers).await?,
            buses: Arc::new(Buses::new(
                settings.buses.clone(),
                client.clone(),
                settings.member.group_id.clone(),
                settings.topic_names(),
            )),
            producer: new_producer((client, ProducerConfig::default())),
            standing: Arc::default(),
            health: watch::Sender::new(Health::Joining),
            handles: Mutex::default(),
            definitions: Semaphore::new(4),
            settings,
            catalog,
            admin,
        };
        Ok((worker, readers))
    }

    pub(crate) async fn define(&self, config: &Config) -> Result<(Definition, Conversion), Problems> {
        self.define_with_remarks(config).await.0
    }

    pub(crate) async fn define_with_remarks(
        &self,
        config: &Config,
    ) -> (Result<(Definition, Conversion), Problems>, Vec<Remark>) {
        let registry = match self.registry_of(config).await {
            Some(Sighting::Found(announced)) => RegistryChoice::Announced(announced, None),
            Some(Sighting::Awaited(reason) | Sighting::Missing(reason)) => RegistryChoice::Missing(reason),
            None => RegistryChoice::Later,
        };
        let _turn = self.definitions.acquire().await;
        let (settings, catalog, config) = (self.settings.clone(), self.catalog.clone(), config.clone());
        let read = move || {
            let mut remarks = Vec::new();
            (Definition::read(&settings, &catalog, &config, &registry, &mut remarks), remarks)
        };
        Blocking::Threads.run(read).await
    }

    /// The cluster's registry; `None` unless a converter of the connector needs it.
    pub(crate) async fn registry_of(&self, config: &Config) -> Option<Sighting> {
        Conversion::seeks_registry(config, &self.settings.converters).then_some(())?;
        Some(self.settings.registry.find().await)
    }

    pub(crate) async fn offset_store<'a>(
        &'a self,
        definition: &'a Definition,
        source: &SourceSettings,
    ) -> Result<OffsetStore<'a>, Fault> {
        OffsetStore::open(&self.settings, (&self.offsets, &self.producer), definition, source).await
    }

    /// Waits until an assignment that is in force has the job.
    pub(crate) async fn owning(&self, job: &Job) {
        let mut health = self.health.subscribe();
        while !self.standing.lock().owns(job) {
            health.changed().await.expect("the worker has the sender");
        }
    }

    /// Writes to the status topic, and waits until the table has the records.
    pub(crate) async fn publish(&self, records: &[StatusRecord]) -> Result<(), Fault> {
        let encoded = Vec::from_iter(records.iter().map(StatusRecord::encode));
        write_all(&self.producer, &self.statuses.topic, &encoded).await?;
        self.statuses.sync().await
    }

    /// Whether a task of this job's connector has stored the fact.
    pub(crate) fn knows(&self, job: &Job, id: &str) -> bool {
        self.statuses.table.borrow().has_fact(&job.connector, id)
    }

    /// Stores facts for all tasks of this job's connector, until it is deleted.
    pub(crate) async fn remember(&self, job: &Job, mut ids: Vec<Text>) -> Result<(), Fault> {
        ids.retain(|id| !self.knows(job, id));
        let record = |id| StatusRecord::Fact { connector: job.connector.clone(), id, holds: true };
        let records = Vec::from_iter(ids.into_iter().map(record));
        if records.is_empty() { Ok(()) } else { Box::pin(self.publish(&records)).await }
    }

    /// Notes that a task uses a topic (KIP-558).
    pub(crate) async fn track(&self, job: &Job, topic: &str) -> Result<(), Fault> {
        if !self.settings.tracks_topics
            || self
                .statuses
                .table
                .borrow()
                .topics
                .get(&job.connector)
                .is_some_and(|known| known.contains(topic))
        {
            return Ok(());
        }
        let used = job.task.map(|task| TopicUse { task, discovered_ms: Clock::System.now_ms() });
        self.publish(&[StatusRecord::Topic { topic: topic.into(), connector: job.connector.clone(), used }])
            .await
    }
}

/// The connectors in a mirror run in another cluster.
async fn await_promotion(admin: &Admin, settings: &WorkerSettings) -> Result<(), Fault> {
    let topics =
        [&settings.config_topic, &settings.offset_topic, &settings.status_topic].map(|it| it.name.as_str());
    match admin.link_of_mirror(&topics).await {
        Ok(None) => Ok(()),
        Ok(Some(link)) => Err(Fault::temporary(format!(
            "its topics are mirrors, so it runs no connector until the link {link} is promoted"
        ))),
        Err(error) if error.code() == Some(ErrorCode::ClusterAuthorizationFailed) => {
            tracing::warn!(%error, "the worker cannot tell whether its topics are mirrors, whose connectors run in another cluster");
            Ok(())
        }
        Err(error) => Err(error.into()),
    }
}
