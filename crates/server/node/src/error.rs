//! Why a node does not start, or ends unexpectedly: what failed, the value, a stable code and the command that helps.
//! docs/errors.md has a page for each code.

use std::error::Error;
use std::io;
use std::path::{Path, PathBuf};

use ::io::disk::{is_no_descriptor, is_no_space};
use broker::directory_watch_driver::DirectoriesLost;
use broker::lifecycle::LifecycleError;
use broker::metadata_applier::BeginError;
use config::CLUSTER_ID_VARIABLE;
use controller_node::ControllerFailure;
use net::server::BindError;
use quorum::format::FormatError;
use quorum::{MetadataRefusal, ObserverError, QuorumError, StartError};
use storage::log_dirs::DataDirectoryError;
use tokio::task::JoinError;

use crate::directories::SurveyError;
use crate::holder::{self, Holder};
use crate::monitoring::HTTP;
use crate::security::SecurityError;

/// Why a node does not start, or ends unexpectedly.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum NodeError {
    /// Another process has locked a data directory.
    #[error("the data directory {} is in use by {}", path.display(), told(holder))]
    DirectoryLocked {
        /// The directory.
        path: PathBuf,
        /// The process with the lock, if known.
        holder: Option<Holder>,
    },
    /// A data directory cannot be used.
    #[error(transparent)]
    Directory(DataDirectoryError),
    /// The data directories contradict each other; nothing in them was changed.
    #[error(transparent)]
    Survey(#[from] SurveyError),
    /// New directories cannot be formatted.
    #[error(transparent)]
    Format(#[from] FormatError),
    /// A directory belongs to another node.
    #[error("{} belongs to node {found} of its cluster, and this is node {configured}", path.display())]
    OtherNode {
        /// The directory.
        path: PathBuf,
        /// `node.id` in its `meta.properties`.
        found: i32,
        /// `node.id` of this node.
        configured: i32,
    },
    /// The data directories belong to different clusters.
    #[error("{} belongs to cluster {found} and {} to cluster {expected}", path.display(), first.display())]
    OtherCluster {
        /// The directory.
        path: PathBuf,
        /// Its cluster.
        found: String,
        /// Another directory of the node.
        first: PathBuf,
        /// That one's cluster.
        expected: String,
    },
    /// A data directory belongs to another cluster than the settings or the environment specify.
    #[error(
        "{} belongs to cluster {found}, and milena.cluster.id or {CLUSTER_ID_VARIABLE} requires {asked}", path.display()
    )]
    NotOfCluster {
        /// The directory.
        path: PathBuf,
        /// Its cluster.
        found: String,
        /// The specified one.
        asked: String,
    },
    /// The directories of a node with other controllers are new, and their cluster is not specified.
    #[error("{} is not formatted, and a node with other controllers needs the id of its cluster", path.display())]
    ClusterUnknown {
        /// The directory of the metadata log.
        path: PathBuf,
    },
    /// Another process already listens at an address.
    #[error("listener {listener}: {address} is taken by {}", told(holder))]
    PortTaken {
        /// The listener's name.
        listener: String,
        /// Its address.
        address: std::net::SocketAddr,
        /// The process that listens there, if known.
        holder: Option<Holder>,
    },
    /// Another process listens where the other nodes of the cluster look for the controller of this one.
    #[error(
        "{address} is taken by {}, and the controller must listen there. A node without peers can use another controller port in listeners",
        told(holder)
    )]
    ControllerPortTaken {
        /// The address.
        address: std::net::SocketAddr,
        /// The process that listens there, if known.
        holder: Option<Holder>,
    },
    /// The node cannot listen at an address.
    #[error(transparent)]
    Listen(BindError),
    /// The limit of open files is too low.
    #[error("this process may open {limit} files and sockets, and a node needs {minimum} at least")]
    TooFewDescriptors {
        /// The limit.
        limit: u64,
        /// The minimum for a start.
        minimum: u64,
    },
    /// The file of `--ready-file` cannot be written.
    #[error("the ready file {} cannot be written: {source}", path.display())]
    ReadyFile {
        /// As specified.
        path: PathBuf,
        /// The cause.
        source: io::Error,
    },
    /// Committed metadata is missing.
    #[error("{refusal}")]
    Metadata {
        /// What is missing.
        #[source]
        refusal: MetadataRefusal,
        /// Every data directory, the one with the metadata log first.
        directories: Vec<PathBuf>,
    },
    /// A setting for TLS, authentication or access rules cannot be used.
    #[error(transparent)]
    Security(#[from] SecurityError),
    /// A setting for the store of tiered storage cannot be used.
    #[error(transparent)]
    RemoteStorage(#[from] remote_storage::SettingError),
    /// The controller does not start or has failed.
    #[error("the controller: {0}")]
    Controller(#[source] ControllerFailure),
    /// The controllers on other nodes cannot be followed.
    #[error("the metadata of the cluster: {0}")]
    Observer(#[source] ObserverError),
    /// The source of the metadata has ended without a reason.
    #[error("the node no longer receives the metadata of the cluster")]
    NoMetadata,
    /// The controller refuses the registration of the broker.
    #[error("the broker is not registered: {0}")]
    Registration(#[from] LifecycleError),
    /// The data directories cannot be searched for logs.
    #[error(transparent)]
    Begin(#[from] BeginError),
    /// The data directories were removed, or have failed, while the node ran.
    #[error(transparent)]
    DirectoriesLost(#[from] DirectoriesLost),
    /// The system provides no randomness, threads or signals.
    #[error("the system: {0}")]
    System(#[from] io::Error),
    /// A task that the node needs has panicked.
    #[error("the node has failed: {0}")]
    Panicked(JoinError),
    /// The node has stopped, but not everything was closed.
    #[error(
        "the node has stopped, and not cleanly: the next start recovers the logs in {}",
        listed(directories)
    )]
    NotClosed {
        /// Data directories with a log or a checkpoint that could not be closed.
        directories: Vec<PathBuf>,
    },
    /// The store has not taken the last records of archived or diskless partitions that no other broker leads.
    #[error(
        "the node has stopped cleanly, but the backup may be missing the newest records of {first} (partitions in all: {partitions})"
    )]
    Unsaved {
        /// How many they are.
        partitions: usize,
        /// One of them.
        first: String,
    },
    /// A signal arrived while the node was starting, or a second one while it was stopping.
    #[error("a signal ended the node before it had started, or a second one before it had stopped")]
    EndedAtOnce,
}

fn told(holder: &Option<Holder>) -> String {
    holder.as_ref().map_or_else(|| "another process".to_owned(), Holder::to_string)
}

impl From<DataDirectoryError> for NodeError {
    fn from(error: DataDirectoryError) -> Self {
        match error {
            DataDirectoryError::Locked(path) => {
                let holder = holder::of_lock(&path.join(".lock"));
                Self::DirectoryLocked { path, holder }
            }
            other => Self::Directory(other),
        }
    }
}

impl From<ControllerFailure> for NodeError {
    fn from(failure: ControllerFailure) -> Self {
        match failure {
            ControllerFailure::Refused { refusal, directories } => Self::Metadata { refusal, directories },
            other => Self::Controller(other),
        }
    }
}

impl From<ObserverError> for NodeError {
    fn from(error: ObserverError) -> Self {
        Self::Observer(error)
    }
}

impl From<BindError> for NodeError {
    fn from(error: BindError) -> Self {
        match error {
            BindError::Taken { listener, address } => {
                Self::PortTaken { listener, address, holder: holder::of_port(address) }
            }
            other => Self::Listen(other),
        }
    }
}

impl NodeError {
    /// Why the controller does not listen at the port at which other nodes know it.
    pub(crate) fn of_controller_port(error: BindError) -> Self {
        match error.into() {
            Self::PortTaken { address, holder, .. } => Self::ControllerPortTaken { address, holder },
            other => other,
        }
    }

    /// All codes of [`NodeError::code`].
    pub const CODES: &'static [&'static str] = &[
        "port-taken",
        "listen-address",
        "security-settings",
        "remote-storage",
        "directory-locked",
        "directory-unusable",
        "directory-not-mounted",
        "directory-of-other-node",
        "directory-of-other-cluster",
        "cluster-unknown",
        "second-controller",
        "metadata-log-elsewhere",
        "metadata-log-missing",
        "meta-properties-missing",
        "two-logs",
        "directory-twice",
        "directory-name-garbled",
        "metadata-damaged",
        "metadata-unused",
        "partitions-unknown",
        "remote-records",
        "metadata-too-new",
        "directory-lost",
        "no-space",
        "too-few-descriptors",
        "ready-file",
        "node-failed",
        "unclean-stop",
        "unsaved-at-stop",
        "ended-at-once",
    ];

    /// Whether another broker has registered with this node's id, and lives.
    pub fn is_id_taken(&self) -> bool {
        use types::ErrorCode::{DuplicateBrokerRegistration, StaleBrokerEpoch};
        let Self::Registration(LifecycleError::Refused { error }) = self else { return false };
        matches!(error, DuplicateBrokerRegistration | StaleBrokerEpoch)
    }

    /// The stable code of this kind of error.
    pub fn code(&self) -> &'static str {
        match (self, system_error(self)) {
            (_, Some(error)) if is_no_space(error) => "no-space",
            (_, Some(error)) if is_no_descriptor(error) => "too-few-descriptors",
            (Self::TooFewDescriptors { .. }, _) => "too-few-descriptors",
            (Self::PortTaken { .. } | Self::ControllerPortTaken { .. }, _) => "port-taken",
            (Self::Listen(_), _) => "listen-address",
            (Self::DirectoryLocked { .. }, _) => "directory-locked",
            (Self::Format(FormatError::PartlyFormatted { .. }), _) => "directory-not-mounted",
            (Self::Directory(_) | Self::Format(_) | Self::Begin(_), _) => "directory-unusable",
            (Self::Security(_), _) => "security-settings",
            (Self::RemoteStorage(_), _) => "remote-storage",
            (Self::Survey(error), _) => error.code(),
            (Self::Metadata { refusal, .. }, _) => match refusal {
                MetadataRefusal::UnknownPartitions { .. } => "partitions-unknown",
                MetadataRefusal::RemoteRecords(_) => "remote-records",
                MetadataRefusal::Unused(_) => "metadata-unused",
                MetadataRefusal::Io { .. } => "directory-unusable",
                _ => "metadata-damaged",
            },
            (Self::DirectoriesLost(_), _) => "directory-lost",
            (Self::Controller(failure), _) if is_second(failure) => "second-controller",
            (Self::OtherNode { .. }, _) => "directory-of-other-node",
            (Self::OtherCluster { .. } | Self::NotOfCluster { .. }, _) => "directory-of-other-cluster",
            (Self::ClusterUnknown { .. }, _) => "cluster-unknown",
            (Self::ReadyFile { .. }, _) => "ready-file",
            (Self::Observer(error) | Self::Controller(ControllerFailure::Committed(error)), _)
                if matches!(error, ObserverError::Record { .. } | ObserverError::Feature { .. }) =>
            {
                "metadata-too-new"
            }
            (
                Self::Controller(_)
                | Self::Observer(_)
                | Self::NoMetadata
                | Self::Registration(_)
                | Self::System(_)
                | Self::Panicked(_),
                _,
            ) => "node-failed",
            (Self::NotClosed { .. }, _) => "unclean-stop",
            (Self::Unsaved { .. }, _) => "unsaved-at-stop",
            (Self::EndedAtOnce, _) => "ended-at-once",
        }
    }

    /// What a person can do about it, with a command if there is one.
    pub fn help(&self) -> String {
        match self.code() {
            "no-space" => {
                return "free space on the disk of the data: df -h, then du -sh on its directories"
                    .to_owned();
            }
            "too-few-descriptors" => {
                return "ulimit -n 100000 before the start, or LimitNOFILE=100000 in its systemd unit"
                    .to_owned();
            }
            _ => {}
        }
        match self {
            Self::PortTaken { holder, listener, .. } if listener == HTTP => {
                format!(
                    "choose another port: milena start --override milena.http.listener=localhost:0{}",
                    look_at(holder)
                )
            }
            Self::PortTaken { holder, .. } => {
                format!("choose another port: milena start --port 0{}", look_at(holder))
            }
            Self::ControllerPortTaken { address, holder } => {
                format!(
                    "start the node when the port is free: ss -tlnp sport = :{}{}",
                    address.port(),
                    look_at(holder)
                )
            }
            Self::Listen(BindError::Refused { error, .. })
                if error.kind() == io::ErrorKind::PermissionDenied =>
            {
                "ports below 1024 need a privilege; choose another: milena start --port 9092".to_owned()
            }
            Self::Listen(_) => {
                "name an address of this machine in listeners; to list them: ip -brief address".to_owned()
            }
            Self::DirectoryLocked { holder, .. } => {
                format!("choose another directory: milena start --data-dir DIR{}", look_at(holder))
            }
            Self::Format(FormatError::PartlyFormatted { fresh, .. }) => {
                format!("mount the disk of {0}: findmnt --target {0}", fresh.display())
            }
            Self::RemoteStorage(_) => "correct the setting, and test object storage: milena storage check".to_owned(),
            Self::Survey(error) => error.help(),
            Self::DirectoriesLost(lost) => {
                format!(
                    "look at the disk before the next start: findmnt --target {0}; ls -la {0}",
                    lost.path().display()
                )
            }
            Self::OtherNode { found, .. } => {
                format!("start as that node: milena start --override node.id={found}; or choose another --data-dir")
            }
            Self::OtherCluster { path, first, .. } => {
                let [path, first] = [path, first].map(|path| path.join("meta.properties"));
                format!(
                    "name directories of one cluster in log.dirs: head {} {}",
                    first.display(),
                    path.display()
                )
            }
            Self::NotOfCluster { found, .. } => {
                format!(
                    "start in that cluster: {CLUSTER_ID_VARIABLE}={found} milena start; or choose another --data-dir"
                )
            }
            Self::ClusterUnknown { .. } => format!(
                "use the id that milena cluster describe -o name shows, or for a new cluster one from milena storage \
                 random-uuid: {CLUSTER_ID_VARIABLE}=ID milena start; or get it from the cluster: milena start --join \
                 HOST:PORT"
            ),
            Self::Directory(DataDirectoryError::Io { path, .. }) => {
                format!("ls -ld {}", existing(path).display())
            }
            Self::Metadata { refusal: MetadataRefusal::Io { path, .. }, .. } => {
                format!("ls -ld {}", existing(path).display())
            }
            Self::Metadata { refusal: MetadataRefusal::RemoteRecords(_), .. } => {
                "nothing was changed; give the node its object storage settings, remote.log.storage.… and rsm.config.…, and test them: \
                 milena storage check"
                    .to_owned()
            }
            Self::Metadata { directories, .. } => {
                let directories: Vec<_> = directories.iter().map(|path| path.display().to_string()).collect();
                format!(
                    "nothing was changed; see what can be recovered: milena storage recover --dry-run {}",
                    directories.join(" ")
                )
            }
            Self::Controller(failure) if is_second(failure) => {
                "start the node with the settings of its directory: milena start --data-dir DIR".to_owned()
            }
            Self::ReadyFile { path, .. } => format!("ls -ld {}", existing(path).display()),
            Self::NotClosed { .. } => {
                "the log says above which file failed; look at the disk before the next start: df -h"
                    .to_owned()
            }
            Self::Unsaved { .. } => "keep its disks, start it when object storage works, and run: milena backup".to_owned(),
            Self::EndedAtOnce => "nothing is lost: the next start recovers the logs".to_owned(),
            _ => "see what the log says: milena start --log-level debug".to_owned(),
        }
    }
}

/// Whether the settings would make this node a second controller of its cluster.
fn is_second(failure: &ControllerFailure) -> bool {
    matches!(failure, ControllerFailure::Quorum(QuorumError::Start(StartError::SecondQuorum { .. })))
}

/// The nearest existing directory above `path`: the place to check.
fn existing(path: &Path) -> &Path {
    path.ancestors().find(|above| above.exists()).unwrap_or(path)
}

fn listed(paths: &[PathBuf]) -> String {
    paths.iter().map(|path| path.display().to_string()).collect::<Vec<_>>().join(", ")
}

/// Never a command to end it: it may be a node in use.
fn look_at(holder: &Option<Holder>) -> String {
    let command = |holder: &Holder| format!("; ps -fp {} shows the other process", holder.pid);
    holder.as_ref().map_or_else(String::new, command)
}

/// The root cause of an error, from the system.
fn system_error<'a>(error: &'a (dyn Error + 'static)) -> Option<&'a io::Error> {
    let mut next = Some(error);
    while let Some(error) = next {
        if let Some(found) = error.downcast_ref() {
            return Some(found);
        }
        next = error.source();
    }
    None
}
