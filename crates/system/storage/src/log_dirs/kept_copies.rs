//! Copies of a log that outlive a failure, because they may have the only records of their partition. There are two kinds: the `-future`
//! directory of a move that has failed, and the `-delete` directory of a finished move whose target has failed.
//!
//! A kept copy has its old name, so that a start which finds the log again continues the move or the deletion. Before a new log or a new
//! move takes its place, the copy is renamed to `-stray`, and only an operator removes it.

use std::path::{Path, PathBuf};

use types::TopicPartition;

use super::{DirectoryKind, DirectoryName, FoundLog, LogDirs, OpenLogs};

impl LogDirs {
    /// Keeps a `-future` or `-delete` directory of an earlier run, whose partition should have a log on this node and has none.
    pub fn keep_copy(&self, found: &FoundLog) {
        self.lock().keep(&found.name.partition, found.path.clone());
    }

    /// Renames a copy of an earlier run to `-stray`. If that fails, the copy stays as it is.
    pub fn set_copy_aside(&self, found: &FoundLog) {
        self.rename_to_stray(&found.name.partition, &found.path);
    }

    /// Renames the kept copies of a partition to `-stray`.
    pub(super) fn set_kept_aside(&self, partition: &TopicPartition) {
        self.take_kept(partition).iter().for_each(|path| self.rename_to_stray(partition, path));
    }

    pub(super) fn take_kept(&self, partition: &TopicPartition) -> Vec<PathBuf> {
        self.lock().kept.extract_if(.., |(of, _)| of == partition).map(|(_, path)| path).collect()
    }

    /// Keeps all other copies of logs that were just lost, and ends their moves. `lost` is sorted.
    pub(super) fn keep_copies_of(&self, lost: &[TopicPartition]) {
        let mut open = self.lock();
        let ended: Vec<_> = lost.iter().filter_map(|partition| open.moves.remove(partition)).collect();
        ended.iter().for_each(|moving| open.keep(moving.partition(), moving.path.clone()));
        for deleted in std::mem::take(&mut open.deleted) {
            let name = deleted.path.file_name().and_then(|name| DirectoryName::parse(name.to_str()?));
            match name.filter(|name| lost.binary_search(&name.partition).is_ok()) {
                Some(name) => open.keep(&name.partition, deleted.path),
                None => open.deleted.push(deleted),
            }
        }
    }

    pub(super) fn rename_to_stray(&self, partition: &TopicPartition, path: &Path) {
        let name = DirectoryName::marked(partition.clone(), DirectoryKind::Stray, self.entropy.bytes16());
        let to = path.with_file_name(name.to_string());
        let data = path.parent().unwrap_or(path);
        match self.disk.rename(path, &to).and_then(|()| self.disk.sync_directory(data)) {
            Ok(()) => tracing::warn!(from = %path.display(), to = %to.display(), "a stray log is renamed"),
            Err(error) => tracing::warn!(path = %path.display(), %error, "a stray log cannot be renamed"),
        }
    }
}

impl OpenLogs {
    pub(super) fn keep(&mut self, partition: &TopicPartition, path: PathBuf) {
        tracing::warn!(%partition, path = %path.display(), "a copy of a log is kept: it may have the only records");
        self.kept.push((partition.clone(), path));
    }
}
