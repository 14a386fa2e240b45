//! `meta.properties`: the owner of a data directory (KIP-631, KIP-858).

use std::io;
use std::path::{Path, PathBuf};

use ::io::Disk;
use config::Properties;
use types::{BrokerEpoch, NodeId, Uuid};

/// The content of `meta.properties`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MetaProperties {
    /// The cluster's id: an arbitrary text, by custom a [`Uuid`].
    pub cluster_id: String,
    /// The node the directory belongs to.
    pub node_id: NodeId,
    /// The directory's id; absent in directories formatted before 3.7.
    pub directory_id: Option<Uuid>,
    /// The last epoch of the broker in which it counted only synced records as replicated to it: all that it had acknowledged in that
    /// epoch is here, even after a power cut. Apache Kafka ignores this key.
    pub synced_epoch: Option<BrokerEpoch>,
    /// The directory was new to a release with journals, so it gets one unless a setting says otherwise. Apache Kafka ignores this key.
    pub prefers_journal: bool,
    /// The id of a journal that may have records which the segments lack. It takes the place of the version, so that Apache Kafka and
    /// releases without journals refuse the directory, and show the remedy.
    pub journal: Option<Uuid>,
}

/// Why `meta.properties` cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum MetaPropertiesError {
    /// The file cannot be read or written.
    #[error("{path}: {source}")]
    Io {
        /// The file.
        path: PathBuf,
        /// The error of the file system.
        source: io::Error,
    },
    /// A required key is missing or its value is invalid.
    #[error("{path}: {key} is missing or unusable: {value:?}")]
    Malformed {
        /// The file.
        path: PathBuf,
        /// The key.
        key: &'static str,
        /// Its value; `None` if it is missing.
        value: Option<String>,
    },
}

const NAME: &str = "meta.properties";
const SYNCED_EPOCH: &str = "milena.synced.broker.epoch";
const PREFERS_JOURNAL: &str = "milena.journal.default";
/// The version of a directory with a journal, before and after the journal's id.
const GUARD: [&str; 2] = ["journal ", ", stop the node or run milena storage replay"];

impl MetaProperties {
    /// Those of a directory that no broker has used.
    pub fn new(cluster_id: String, node_id: NodeId, directory_id: Option<Uuid>) -> Self {
        Self { cluster_id, node_id, directory_id, synced_epoch: None, prefers_journal: false, journal: None }
    }

    /// Reads the file of the data directory `directory`; `None` if there is none: the directory is not formatted.
    ///
    /// # Errors
    /// When the file cannot be read, its version is unknown, or a key is invalid.
    pub fn read(disk: &Disk, directory: &Path) -> Result<Option<Self>, MetaPropertiesError> {
        let path = directory.join(NAME);
        let content = match disk.read(&path) {
            Ok(content) => content,
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
            Err(source) => return Err(MetaPropertiesError::Io { path, source }),
        };
        let properties = Properties::parse(&content).map_err(|error| MetaPropertiesError::Malformed {
            path: path.clone(),
            key: "the content",
            value: Some(error.to_string()),
        })?;
        let get = |key: &str| properties.get(key).map(str::trim);
        let malformed = |key: &'static str| MetaPropertiesError::Malformed {
            path: path.clone(),
            key,
            value: get(key).map(str::to_owned),
        };
        let guard = |version: &str| version.strip_prefix(GUARD[0])?.split(',').next()?.parse().ok();
        let journal = match get("version") {
            Some("1") => None,
            version => Some(version.and_then(guard).ok_or_else(|| malformed("version"))?),
        };
        let cluster_id = get("cluster.id").map(str::to_owned).ok_or_else(|| malformed("cluster.id"))?;
        let node_id = get("node.id").and_then(|id| id.parse().ok()).ok_or_else(|| malformed("node.id"))?;
        let directory_id = match get("directory.id") {
            None => None,
            Some(id) => Some(id.parse().map_err(|_| malformed("directory.id"))?),
        };
        // Without it, less is known after an unclean end.
        let synced_epoch = get(SYNCED_EPOCH).and_then(|epoch| epoch.parse().ok()).map(BrokerEpoch);
        let prefers_journal = get(PREFERS_JOURNAL).is_some_and(|value| value == "true");
        Ok(Some(Self {
            cluster_id,
            node_id: NodeId(node_id),
            directory_id,
            synced_epoch,
            prefers_journal,
            journal,
        }))
    }

    /// Replaces the file of the data directory `directory`.
    ///
    /// # Errors
    /// If the file system fails.
    pub fn write(&self, disk: &Disk, directory: &Path) -> Result<(), MetaPropertiesError> {
        let path = directory.join(NAME);
        let cluster_id = self.cluster_id.replace('\\', r"\\").replace('\n', r"\n").replace('\r', r"\r");
        let mut text = format!("#\ncluster.id={cluster_id}\n");
        if let Some(directory_id) = self.directory_id {
            text.push_str(&format!("directory.id={directory_id}\n"));
        }
        if self.prefers_journal {
            text.push_str(&format!("{PREFERS_JOURNAL}=true\n"));
        }
        if let Some(epoch) = self.synced_epoch {
            text.push_str(&format!("{SYNCED_EPOCH}={epoch}\n"));
        }
        let version = self.journal.map_or("1".into(), |id| GUARD.join(&id.to_string()));
        text.push_str(&format!("node.id={}\nversion={version}\n", self.node_id));
        disk.write_atomically(&path, text.as_bytes())
            .map_err(|source| MetaPropertiesError::Io { path, source })
    }
}
