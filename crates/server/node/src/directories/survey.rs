//! Consistency checks of data directories before a start changes anything in them. A state that cannot be explained is
//! refused by name: a wrong guess would separate logs from their partitions.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use config::NodeConfig;
use io::Disk;
use quorum::{METADATA_LOG_DIRECTORY, QuorumStateFile};
use storage::log_dirs::{MetadataLogFound, SurveyedDirectory};
use types::{TopicPartition, Uuid};

/// Why a start refuses data directories.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum SurveyError {
    /// The metadata log is in another directory than in the settings. A new one would have no topics.
    #[error("the metadata log is in {}, and the settings look for it in {}", found.display(), configured.display())]
    MetadataLogElsewhere {
        /// The directory with it.
        found: PathBuf,
        /// `metadata.log.dir`, or the first of `log.dirs`.
        configured: PathBuf,
    },
    /// Two directories have a metadata log.
    #[error("{} and {} both contain a metadata log, and a node has only one", configured.display(), other.display())]
    TwoMetadataLogs {
        /// `metadata.log.dir`, or the first of `log.dirs`.
        configured: PathBuf,
        /// The other one.
        other: PathBuf,
    },
    /// There are logs of partitions, but no metadata log with their topics.
    #[error(
        "{} contains no metadata log, and {} contains {}, whose topics are only known from that log",
        configured.display(), used.display(), logs(*partitions)
    )]
    MetadataLogMissing {
        /// `metadata.log.dir`, or the first of `log.dirs`.
        configured: PathBuf,
        /// A directory with logs.
        used: PathBuf,
        /// The number of logs.
        partitions: usize,
        /// Every data directory: recovery needs them all.
        directories: Vec<PathBuf>,
    },
    /// A directory in use has no `meta.properties`.
    #[error("{} contains data but no meta.properties, which names its node and cluster", path.display())]
    NoMetaProperties {
        /// The directory.
        path: PathBuf,
        /// Another directory of the node, which has one.
        other: Option<PathBuf>,
    },
    /// A partition has a log in two directories, and it is unknown which is the newer one.
    #[error("{partition} has a log in {} and one in {}{}", first.display(), second.display(), and_others(*others))]
    TwoLogs {
        /// The first such partition.
        partition: TopicPartition,
        /// A directory with a log of it.
        first: PathBuf,
        /// The other directory.
        second: PathBuf,
        /// The number of other partitions with two logs.
        others: usize,
    },
    /// One directory has two names in the settings.
    #[error("{} and {} are the same directory", first.display(), second.display())]
    OneDirectoryTwice {
        /// One name.
        first: PathBuf,
        /// The other.
        second: PathBuf,
    },
    /// The data is where Kafka puts it, which reads a file in UTF-8 as ISO 8859-1.
    #[error("{} has no data, but {} has: that is its name in another encoding", configured.display(), found.display())]
    GarbledName {
        /// The name in the settings.
        configured: PathBuf,
        /// The directory with the data.
        found: PathBuf,
    },
}

fn logs(count: usize) -> String {
    if count == 1 { "the log of a partition".to_owned() } else { format!("the logs of {count} partitions") }
}

fn and_others(count: usize) -> String {
    match count {
        0 => String::new(),
        1 => "; another partition has two as well".to_owned(),
        _ => format!("; {count} other partitions have two as well"),
    }
}

impl SurveyError {
    /// The stable code of this kind of error.
    pub fn code(&self) -> &'static str {
        match self {
            Self::MetadataLogElsewhere { .. } | Self::TwoMetadataLogs { .. } => "metadata-log-elsewhere",
            Self::MetadataLogMissing { .. } => "metadata-log-missing",
            Self::NoMetaProperties { .. } => "meta-properties-missing",
            Self::TwoLogs { .. } => "two-logs",
            Self::OneDirectoryTwice { .. } => "directory-twice",
            Self::GarbledName { .. } => "directory-name-garbled",
        }
    }

    /// The line of the settings, or the command, that solves it.
    pub fn help(&self) -> String {
        match self {
            Self::MetadataLogElsewhere { found, .. } => {
                format!("add this line to the settings: metadata.log.dir={}", found.display())
            }
            Self::TwoMetadataLogs { configured, other } => format!(
                "set the one that contains your topics, metadata.log.dir={} or {}, and move the other one away: both \
                 are directories __cluster_metadata-0",
                configured.display(),
                other.display()
            ),
            Self::MetadataLogMissing { configured, directories, .. } => {
                let directories: Vec<String> =
                    directories.iter().map(|directory| directory.display().to_string()).collect();
                format!(
                    "name the directory that holds __cluster_metadata-0: metadata.log.dir=DIR; or mount its disk: \
                     findmnt --target {}; if it is lost: milena storage recover --dry-run {}",
                    configured.display(),
                    directories.join(" ")
                )
            }
            Self::NoMetaProperties { path, other: Some(other) } => format!(
                "take the file of the other directory, without its id: grep -v directory.id {} > {}",
                other.join("meta.properties").display(),
                path.join("meta.properties").display()
            ),
            Self::NoMetaProperties { path, other: None } => {
                format!("bring {} back from a backup", path.join("meta.properties").display())
            }
            Self::TwoLogs { partition, first, second, .. } => {
                let [first, second] = [first, second].map(|path| path.join(partition.to_string()));
                format!(
                    "see which one was written last, and move the other one away: ls -lt {} {}",
                    first.display(),
                    second.display()
                )
            }
            Self::OneDirectoryTwice { second, .. } => {
                format!("remove {} from log.dirs", second.display())
            }
            Self::GarbledName { configured, found } => {
                format!("rename {} to {}", found.display(), configured.display())
            }
        }
    }
}

/// Checks the directories of a node, the one with the metadata log first.
///
/// # Errors
/// See [`SurveyError`].
pub(super) fn check(
    config: &NodeConfig,
    disk: &Disk,
    found: &[SurveyedDirectory],
) -> Result<(), SurveyError> {
    check_names(found)?;
    found.iter().filter(|it| it.meta.is_none()).try_for_each(|it| check_encoding(disk, &it.path))?;
    check_metadata_log(config, disk, found)?;
    let with_meta = || found.iter().find(|directory| directory.meta.is_some());
    if let Some(nameless) = found.iter().find(|directory| directory.meta.is_none() && directory.is_in_use()) {
        let other = with_meta().map(|directory| directory.path.clone());
        return Err(SurveyError::NoMetaProperties { path: nameless.path.clone(), other });
    }
    check_copies(disk, found)
}

fn check_names(found: &[SurveyedDirectory]) -> Result<(), SurveyError> {
    let mut names: BTreeMap<&Path, &Path> = BTreeMap::new();
    for directory in found {
        if let Some(first) = names.insert(&directory.resolved, &directory.path) {
            let (first, second) = (first.to_owned(), directory.path.clone());
            return Err(SurveyError::OneDirectoryTwice { first, second });
        }
    }
    Ok(())
}

fn check_encoding(disk: &Disk, empty: &Path) -> Result<(), SurveyError> {
    let bytes = empty.as_os_str().as_encoded_bytes();
    let spellings = [encoding_rs::mem::decode_latin1(bytes), encoding_rs::WINDOWS_1252.decode(bytes).0];
    let mut others = spellings.iter().map(|name| PathBuf::from(&**name)).filter(|path| path != empty);
    match others.find(|path| disk.exists(&path.join("meta.properties"))) {
        Some(found) => Err(SurveyError::GarbledName { configured: empty.to_owned(), found }),
        None => Ok(()),
    }
}

/// Checks that there is one metadata log, in the configured directory. It must have records if there are logs of
/// partitions, unless this node fetches missing records from controllers on other nodes.
fn check_metadata_log(
    config: &NodeConfig,
    disk: &Disk,
    found: &[SurveyedDirectory],
) -> Result<(), SurveyError> {
    let configured = config.metadata_log_dir.as_path();
    let is_here = |directory: &&SurveyedDirectory| directory.path == configured;
    let here =
        found.iter().find(is_here).map_or(MetadataLogFound::Missing, |directory| directory.metadata_log);
    let mut others = found.iter().filter(|directory| !is_here(directory));
    let configured = configured.to_owned();
    if let Some(other) = others.find(|directory| directory.metadata_log != MetadataLogFound::Missing) {
        let other = other.path.clone();
        return Err(match here {
            MetadataLogFound::Written => SurveyError::TwoMetadataLogs { configured, other },
            _ => SurveyError::MetadataLogElsewhere { found: other, configured },
        });
    }
    let used = found.iter().find(|directory| !directory.partitions.is_empty());
    let election_file = QuorumStateFile::new(disk.clone(), &configured.join(METADATA_LOG_DIRECTORY));
    let is_needed =
        config.roles.controller && here != MetadataLogFound::Written && !election_file.is_of_newcomer();
    match used.filter(|_| is_needed) {
        None => Ok(()),
        Some(used) => Err(SurveyError::MetadataLogMissing {
            configured,
            used: used.path.clone(),
            partitions: used.partitions.len(),
            directories: found.iter().map(|directory| directory.path.clone()).collect(),
        }),
    }
}

/// Checks that no partition has two logs. Logs of different topics with the same name are not copies: the metadata
/// determines the valid one.
fn check_copies(disk: &Disk, found: &[SurveyedDirectory]) -> Result<(), SurveyError> {
    let mut places: BTreeMap<&TopicPartition, Vec<&SurveyedDirectory>> = BTreeMap::new();
    for directory in found {
        for partition in &directory.partitions {
            places.entry(partition).or_default().push(directory);
        }
    }
    let are_copies = |(partition, directories): &(&TopicPartition, Vec<&SurveyedDirectory>)| {
        let ids = directories.iter().map(|directory| directory.topic_id(disk, partition));
        let known: BTreeSet<Uuid> = ids.flatten().collect();
        known.len() < directories.len()
    };
    let doubled = places.into_iter().filter(|(_, directories)| directories.len() > 1);
    let of_logs = doubled.map(|(partition, mut directories)| {
        directories.retain(|directory| !directory.is_foreign(disk, partition));
        (partition, directories)
    });
    let mut doubled = of_logs.filter(are_copies);
    let Some((partition, directories)) = doubled.next() else { return Ok(()) };
    Err(SurveyError::TwoLogs {
        partition: partition.clone(),
        first: directories[0].path.clone(),
        second: directories[1].path.clone(),
        others: doubled.count(),
    })
}
