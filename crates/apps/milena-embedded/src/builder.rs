//! The options of a node: its data, its settings and its clock.

use std::path::{Path, PathBuf};

use config::{ConfigError, ConfigWarning, NodeConfig, Properties};
use io::{Blocking, Clock, Disk, Entropy};
use net::client::Connector;
use node::{Descriptors, Environment};

use crate::host::{self, Plan};
use crate::script::Rules;
use crate::{ClusterBuilder, EphemeralDisk, Milena, StartError};

/// The apparent path of a data directory in memory.
const EPHEMERAL_DIRECTORY: &str = "/ephemeral";

/// The options of a new node. By default it has its data in memory, Kafka's default settings, the machine's clock, and
/// a free port of the loopback interface.
#[derive(Clone, Debug)]
pub struct Builder {
    data: Data,
    settings: Vec<(String, String)>,
    port: Option<u16>,
    seed: Option<u64>,
    time: Time,
    /// The cluster of new data; `None`: a new one.
    cluster_id: Option<String>,
    first_producer_id: i64,
    /// The rules that the nodes of a cluster share.
    cluster_rules: Option<Rules>,
}

#[derive(Clone, Debug)]
pub(crate) enum Data {
    /// In memory, for one start.
    Fresh,
    /// In memory, on a disk that outlives the node.
    Memory {
        disk: EphemeralDisk,
        directory: PathBuf,
    },
    Directory(PathBuf),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Time {
    Real,
    /// A virtual clock; begins at this many milliseconds after 1970, or now.
    Virtual(Option<i64>),
}

impl Default for Builder {
    fn default() -> Self {
        Self {
            data: Data::Fresh,
            settings: Vec::new(),
            port: None,
            seed: None,
            time: Time::Real,
            cluster_id: None,
            first_producer_id: 0,
            cluster_rules: None,
        }
    }
}

impl Builder {
    /// Keeps the data in memory, as long as the node exists: the default.
    #[must_use]
    pub fn ephemeral(mut self) -> Self {
        self.data = Data::Fresh;
        self
    }

    /// Keeps the data on a disk in memory that outlives the node.
    #[must_use]
    pub fn on(self, disk: &EphemeralDisk) -> Self {
        self.on_directory(disk, PathBuf::from(EPHEMERAL_DIRECTORY))
    }

    /// As [`Self::on`], in a directory of the disk, which other nodes may use as well.
    pub(crate) fn on_directory(mut self, disk: &EphemeralDisk, directory: PathBuf) -> Self {
        self.data = Data::Memory { disk: disk.clone(), directory };
        self
    }

    /// Keeps the data in a directory, which is created and formatted if necessary. It is kept after the node has
    /// stopped.
    #[must_use]
    pub fn data_dir(mut self, directory: impl AsRef<Path>) -> Self {
        self.data = Data::Directory(directory.as_ref().to_owned());
        self
    }

    /// Sets a key of Kafka's, as in `server.properties`; the last value of a key is used.
    ///
    /// One default differs from Kafka's: `group.initial.rebalance.delay.ms` is 0 (as in the properties file of Kafka's
    /// distribution), so that a group's first member need not wait three seconds.
    #[must_use]
    pub fn set(mut self, key: impl Into<String>, value: impl ToString) -> Self {
        self.settings.push((key.into(), value.to_string()));
        self
    }

    /// Listens on this port; 0, the default, chooses a free one.
    #[must_use]
    pub fn port(mut self, port: u16) -> Self {
        self.port = Some(port);
        self
    }

    /// Generates ids and jitter from this seed, so that they are the same each time.
    #[must_use]
    pub fn seed(mut self, seed: u64) -> Self {
        self.seed = Some(seed);
        self
    }

    /// Stops the node's time except for [`Milena::advance`]: its wall clock, which begins now, and all its timeouts.
    /// Clients keep their own time.
    #[must_use]
    pub fn virtual_clock(mut self) -> Self {
        self.time = Time::Virtual(None);
        self
    }

    /// As [`Self::virtual_clock`]; the wall clock begins at `epoch_ms`, in milliseconds since 1970.
    #[must_use]
    pub fn virtual_clock_at(mut self, epoch_ms: i64) -> Self {
        self.time = Time::Virtual(Some(epoch_ms));
        self
    }

    /// Makes it a cluster of so many nodes, which share these options.
    ///
    /// ```
    /// let cluster = milena_embedded::Milena::builder().nodes(3).start()?;
    /// assert_eq!(cluster.nodes().count(), 3);
    /// # Ok::<(), milena_embedded::ClusterError>(())
    /// ```
    #[must_use]
    pub fn nodes(self, count: usize) -> ClusterBuilder {
        ClusterBuilder::new(self, count)
    }

    /// Starts the node on its own thread, and returns when it accepts requests.
    ///
    /// # Errors
    /// See [`StartError`].
    pub fn start(self) -> Result<Milena, StartError> {
        host::on_own_thread(self.plan()?)
    }

    /// Starts the node on the runtime of the caller, and returns when it accepts requests. With [`Self::virtual_clock`]
    /// the node's wall clock follows the runtime's time, which its owner pauses and advances (`tokio::time::pause`).
    ///
    /// # Errors
    /// See [`StartError`].
    ///
    /// # Panics
    /// Outside a runtime that has sockets and timers.
    pub async fn start_on_this_runtime(self) -> Result<Milena, StartError> {
        host::on_this_runtime(self.plan()?).await
    }

    /// Sets the cluster and the first producer id of new data, and the rules of the cluster.
    pub(crate) fn of_cluster(
        self,
        cluster_id: Option<String>,
        first_producer_id: i64,
        cluster_rules: Rules,
    ) -> Self {
        Self { cluster_id, first_producer_id, cluster_rules: Some(cluster_rules), ..self }
    }

    pub(crate) fn data(&self) -> &Data {
        &self.data
    }

    /// The last value of a key.
    pub(crate) fn setting(&self, key: &str) -> Option<&str> {
        self.settings.iter().rfind(|(set, _)| set == key).map(|(_, value)| value.as_str())
    }

    pub(crate) fn fixed_port(&self) -> Option<u16> {
        self.port.filter(|port| *port != 0)
    }

    pub(crate) fn first_seed(&self) -> Option<u64> {
        self.seed
    }

    pub(crate) fn has_virtual_time(&self) -> bool {
        self.time != Time::Real
    }

    pub(crate) fn plan(self) -> Result<Plan, StartError> {
        let entropy = match self.seed {
            Some(seed) => Entropy::from_seed(seed),
            None => Entropy::from_system()?,
        };
        let in_memory = |disk: &EphemeralDisk| {
            (Disk::Simulated(disk.simulated().clone()), Blocking::Inline, Descriptors::UNLIMITED)
        };
        let (disk, blocking, descriptors) = match &self.data {
            Data::Fresh => in_memory(&EphemeralDisk::new()),
            // Locks of the previous node are obsolete: two nodes at a time are prevented by the owner of the disk.
            Data::Memory { disk, .. } => in_memory(disk),
            Data::Directory(directory) => {
                refuse_if_ours(directory)?;
                (Disk::Real, Blocking::Threads, Descriptors::of_this_process().with_any_connections())
            }
        };
        let virtual_epoch_ms = match self.time {
            Time::Real => None,
            Time::Virtual(epoch_ms) => Some(epoch_ms.unwrap_or_else(|| Clock::System.now_ms())),
        };
        let environment = Environment {
            disk,
            clock: Clock::System,
            entropy,
            blocking,
            descriptors,
            connector: Connector::Tcp,
            remote_store: None,
        };
        Ok(Plan { config: self.config()?, environment, virtual_epoch_ms, cluster_rules: self.cluster_rules })
    }

    fn config(&self) -> Result<NodeConfig, StartError> {
        let directory = match &self.data {
            Data::Fresh => PathBuf::from(EPHEMERAL_DIRECTORY),
            Data::Memory { directory, .. } => directory.clone(),
            Data::Directory(directory) => std::path::absolute(directory)?,
        };
        let mut written = Properties::default();
        for (key, value) in &self.settings {
            written.set(key, value);
        }
        let has_listeners = written.get("listeners").is_some();
        let mut properties = NodeConfig::embedded_defaults_beneath(&written);
        // Nobody has a handle with which to cut the power of this disk.
        if matches!(self.data, Data::Fresh) {
            properties.set("milena.replica.durability", "page-cache");
        }
        // One socket: a test may start many nodes.
        properties.set("listeners", "PLAINTEXT://127.0.0.1:9092");
        properties.set("group.initial.rebalance.delay.ms", "0");
        properties.set("log.dirs", directory.display().to_string());
        properties.overlay(written);
        let (mut config, warnings) = NodeConfig::from_properties(properties, "localhost")?;
        if !config.roles.broker {
            let (key, value) = ("process.roles".to_owned(), "controller".to_owned());
            let what = "an embedded controller without a broker".to_owned();
            return Err(ConfigError::Refused { key, value, what }.into());
        }
        for warning in warnings {
            match warning {
                ConfigWarning::Unknown { key, nearest } => {
                    return Err(StartError::UnknownKey { key, nearest: nearest.map(|it| it.to_string()) });
                }
                // Some defaults are for parts that do not exist yet.
                ConfigWarning::NotYet { key, part } if self.settings.iter().any(|(set, _)| *set == key) => {
                    return Err(StartError::NotServed { key, part });
                }
                ConfigWarning::NotYet { .. } | ConfigWarning::NoEffect { .. } => {}
            }
        }
        match self.port {
            Some(port) => config.set_client_port(port),
            None if !has_listeners => config.set_client_port(0),
            None => {}
        }
        config.first_producer_id = self.first_producer_id;
        if let Some(id) = &self.cluster_id {
            config.cluster_id = Some(id.clone());
        }
        Ok(config)
    }
}

/// The lock of a data directory belongs to the process, as in Kafka: it does not exclude another node of the same
/// process.
fn refuse_if_ours(directory: &Path) -> Result<(), StartError> {
    match io::process::has_open(&directory.join(".lock"))? {
        true => Err(StartError::DirectoryInUse { path: directory.to_owned() }),
        false => Ok(()),
    }
}
