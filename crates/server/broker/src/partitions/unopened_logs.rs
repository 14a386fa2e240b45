//! Why logs of partitions that belong here are not open.

use std::collections::BTreeMap;
use std::sync::MutexGuard;

use storage::log_dirs::FoundLog;
use types::{Mutex, TopicIdPartition};

/// The partitions whose logs could not be opened or created.
#[derive(Debug, Default)]
pub(crate) struct UnopenedLogs {
    by_partition: Mutex<BTreeMap<TopicIdPartition, Unopened>>,
}

/// Why a log is not open.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Unopened {
    /// It is there, and cannot be read.
    Unreadable {
        /// What is wrong with it.
        reason: String,
        /// Where it is.
        found: FoundLog,
    },
    /// It exists, and could not be opened because of a lack of disk space or file descriptors, or of its topic's settings. It is tried
    /// again.
    NotYet {
        /// What was in the way.
        reason: String,
        /// Where it is.
        found: FoundLog,
    },
    /// It cannot be made, as on a full disk: tried again and again.
    NotMade(String),
    /// It may be in a data directory that is offline, or was removed while the node ran. It is never created again.
    Offline(String),
}

impl UnopenedLogs {
    /// Notes why a log is not open. Returns whether the reason is new.
    pub(crate) fn note(&self, id: TopicIdPartition, unopened: Unopened) -> bool {
        self.lock().insert(id, unopened.clone()).is_none_or(|known| known != unopened)
    }

    /// Removes a partition: its log has been opened, or its topic has been deleted. Returns why the log was not open.
    pub(crate) fn forget(&self, id: &TopicIdPartition) -> Option<Unopened> {
        self.lock().remove(id)
    }

    /// Why the partition's log is not open; `None` if no attempt to open it has failed.
    pub(crate) fn reason(&self, id: &TopicIdPartition) -> Option<Unopened> {
        self.lock().get(id).cloned()
    }

    /// Whether the partition's log may lie where this broker cannot reach it.
    pub(crate) fn is_offline(&self, id: &TopicIdPartition) -> bool {
        matches!(self.lock().get(id), Some(Unopened::Offline(_)))
    }

    /// The partitions whose logs may lie where this broker cannot reach them.
    pub(crate) fn offline(&self) -> Vec<TopicIdPartition> {
        let unopened = self.lock();
        let offline = unopened.iter().filter(|(_, unopened)| matches!(unopened, Unopened::Offline(_)));
        offline.map(|(id, _)| *id).collect()
    }

    /// How many logs are not open.
    pub(crate) fn len(&self) -> usize {
        self.lock().len()
    }

    /// The partitions whose logs have to be tried again.
    pub(crate) fn to_try(&self) -> Vec<TopicIdPartition> {
        let unopened = self.lock();
        let is_to_try =
            |unopened: &Unopened| matches!(unopened, Unopened::NotYet { .. } | Unopened::NotMade(_));
        let to_try = unopened.iter().filter(|(_, unopened)| is_to_try(unopened));
        to_try.map(|(id, _)| *id).collect()
    }

    fn lock(&self) -> MutexGuard<'_, BTreeMap<TopicIdPartition, Unopened>> {
        self.by_partition.lock()
    }
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use io::disk::SimulatedDisk;
    use io::{Disk, Entropy};
    use storage::LogSettings;
    use storage::log_dirs::{DataDirectory, LogDirs};
    use types::{PartitionIndex, Uuid};

    use super::*;

    fn found() -> FoundLog {
        let disk = Disk::Simulated(SimulatedDisk::default());
        disk.create_directory(Path::new("/data/t-0")).expect("made");
        let data = DataDirectory::lock(disk.clone(), Path::new("/data")).expect("free");
        let dirs = LogDirs::begin(disk, Entropy::from_seed(1), LogSettings::default(), vec![data]);
        dirs.expect("begun").find().expect("listed").remove(0)
    }

    #[test]
    fn a_reason_is_news_once_and_what_cannot_be_read_is_not_tried_again() {
        let logs = UnopenedLogs::default();
        let id =
            |half| TopicIdPartition { topic_id: Uuid::from_halves(0, half), partition: PartitionIndex(0) };
        let full = || Unopened::NotMade("full".to_owned());
        assert!(logs.note(id(1), full()));
        assert!(!logs.note(id(1), full()), "the log would say it every second");
        assert!(logs.note(id(1), Unopened::NotMade("broken".to_owned())));
        assert!(logs.note(id(2), Unopened::Unreadable { reason: "damaged".to_owned(), found: found() }));
        assert!(logs.note(id(3), Unopened::NotYet { reason: "full".to_owned(), found: found() }));
        assert!(logs.note(id(4), Unopened::Offline("lost".to_owned())));
        assert!(logs.is_offline(&id(4)) && !logs.is_offline(&id(3)));
        assert_eq!(logs.to_try(), [id(1), id(3)]);
        logs.forget(&id(3));
        logs.forget(&id(1));
        assert!(logs.to_try().is_empty());
        assert!(logs.note(id(1), full()), "it was made meanwhile");
    }
}
