//! The content of each data directory, for requests (DescribeLogDirs, KIP-113, KIP-827).

use std::collections::BTreeSet;
use std::io;
use std::path::PathBuf;
use std::sync::Arc;

use ::io::disk::VolumeSpace;
use types::TopicPartition;

use super::{LogDirs, Move};
use crate::Log;

/// One data directory.
#[derive(Debug)]
pub struct DescribedDirectory {
    /// Its absolute path.
    pub path: PathBuf,
    /// The space on its volume, or why the directory cannot be used.
    pub space: std::io::Result<VolumeSpace>,
    /// Its open logs, by partition.
    pub logs: Vec<(TopicPartition, Arc<Log>)>,
    /// The logs that are being moved to it.
    pub arriving: Vec<Arc<Move>>,
    /// It gets no new logs (KIP-1066).
    pub is_cordoned: bool,
}

impl LogDirs {
    /// The space on the volume of each data directory, or why the directory cannot be used. Queries the file system.
    pub fn spaces(&self) -> Vec<(PathBuf, io::Result<VolumeSpace>)> {
        let offline = self.lock().offline.clone();
        let space = |(index, directory): (usize, &super::DataDirectory)| {
            let space = match offline.get(&index) {
                Some(reason) => Err(io::Error::other(reason.clone())),
                None => self.disk.space(directory.path()),
            };
            (directory.path().to_owned(), space)
        };
        let unusable = |directory: &super::OfflineDirectory| {
            (directory.path.clone(), Err(io::Error::other(directory.reason.clone())))
        };
        let usable = self.directories.iter().enumerate().map(space);
        usable.chain(self.unusable.iter().map(unusable)).collect()
    }

    /// Every data directory; those that the start could not use are last. Queries the file system.
    pub fn describe(&self) -> Vec<DescribedDirectory> {
        self.describe_with(None)
    }

    /// Like [`Self::describe`], but lists only the logs of the `asked` partitions; `None` stands for all partitions.
    pub fn describe_with(&self, asked: Option<&BTreeSet<TopicPartition>>) -> Vec<DescribedDirectory> {
        let describe = |(index, directory): (usize, &super::DataDirectory)| {
            let open = self.lock();
            let logs: Vec<_> = match asked {
                Some(asked) => asked.iter().filter_map(|it| open.current.get_key_value(it)).collect(),
                None => open.current.iter().collect(),
            };
            let logs = logs.into_iter().filter(|(_, log)| log.directory == index);
            let logs = logs.map(|(partition, open)| (partition.clone(), open.log.clone())).collect();
            let offline = open.offline.get(&index).cloned();
            let arriving = open.moves.values().filter(|moving| moving.directory == index).cloned().collect();
            let is_cordoned = open.cordoned.contains(&index);
            drop(open);
            DescribedDirectory {
                path: std::path::absolute(directory.path()).unwrap_or_else(|_| directory.path().to_owned()),
                space: offline
                    .map_or_else(|| self.disk.space(directory.path()), |why| Err(io::Error::other(why))),
                logs,
                arriving,
                is_cordoned,
            }
        };
        let unusable = self.unusable.iter().map(|directory| DescribedDirectory {
            path: std::path::absolute(&directory.path).unwrap_or_else(|_| directory.path.clone()),
            space: Err(io::Error::other(directory.reason.clone())),
            logs: Vec::new(),
            arriving: Vec::new(),
            is_cordoned: false,
        });
        self.directories.iter().enumerate().map(describe).chain(unusable).collect()
    }
}
