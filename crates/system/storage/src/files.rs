//! The names of a log's files, and their directory.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use ::io::Disk;
use types::{Offset, RwLock};

use crate::OpenFiles;

/// The directory of one partition; it may be renamed while the log is open, so all files get their path from here.
#[derive(Clone, Debug)]
pub(crate) struct LogDirectory {
    pub(crate) disk: Disk,
    pub(crate) open_files: OpenFiles,
    path: Arc<RwLock<Arc<PathBuf>>>,
    /// The suffix of files for which none is specified.
    mark: &'static str,
}

/// Why [`LogDirectory::exchange`] has failed.
pub(crate) struct FailedExchange {
    pub(crate) source: std::io::Error,
    /// The directory has its old name, durably.
    pub(crate) is_undone: bool,
}

/// The purpose of a file of a log.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum FileKind {
    Log,
    OffsetIndex,
    TimeIndex,
    TransactionIndex,
    ProducerSnapshot,
}

impl FileKind {
    /// The four kinds of files of a segment.
    pub(crate) const SEGMENT: [Self; 4] =
        [Self::Log, Self::OffsetIndex, Self::TimeIndex, Self::TransactionIndex];

    pub(crate) const fn suffix(self) -> &'static str {
        match self {
            Self::Log => ".log",
            Self::OffsetIndex => ".index",
            Self::TimeIndex => ".timeindex",
            Self::TransactionIndex => ".txnindex",
            Self::ProducerSnapshot => ".snapshot",
        }
    }
}

/// Marks files that are about to be removed.
pub(crate) const DELETED: &str = ".deleted";
/// Marks files that a cleaner or a split is still writing.
pub(crate) const CLEANED: &str = ".cleaned";
/// Marks finished files that are about to replace others.
pub(crate) const SWAP: &str = ".swap";

/// The name of a file, parsed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct FileName {
    pub(crate) base_offset: Offset,
    pub(crate) kind: FileKind,
    /// Empty, or one of [`DELETED`], [`CLEANED`], [`SWAP`].
    pub(crate) mark: &'static str,
}

impl FileName {
    /// `None` for files that do not belong to a segment.
    pub(crate) fn parse(name: &str) -> Option<Self> {
        let mark = [DELETED, CLEANED, SWAP].into_iter().find(|mark| name.ends_with(mark)).unwrap_or("");
        let name = &name[..name.len() - mark.len()];
        let (digits, suffix) = name.split_at(name.find('.')?);
        let mut kinds = FileKind::SEGMENT.into_iter().chain([FileKind::ProducerSnapshot]);
        let kind = kinds.find(|kind| kind.suffix() == suffix)?;
        if digits.len() != 20 || !digits.bytes().all(|digit| digit.is_ascii_digit()) {
            return None;
        }
        Some(Self { base_offset: Offset(digits.parse().ok()?), kind, mark })
    }
}

impl LogDirectory {
    pub(crate) fn new(disk: Disk, path: PathBuf, open_files: OpenFiles) -> Self {
        Self { disk, open_files, path: Arc::new(RwLock::new(Arc::new(path))), mark: "" }
    }

    pub(crate) fn path(&self) -> Arc<PathBuf> {
        self.path.read().clone()
    }

    /// The base offset of the newest segment on the disk; `None` if there is none, or the directory cannot be listed.
    pub(crate) fn newest_base_offset(&self) -> Option<Offset> {
        let entries = self.disk.read_directory(&self.path()).ok()?;
        let files = entries.iter().filter_map(|entry| FileName::parse(&entry.name));
        files
            .filter(|file| file.kind == FileKind::Log && file.mark.is_empty())
            .map(|file| file.base_offset)
            .max()
    }

    /// Renames the directory.
    pub(crate) fn rename(&self, to: PathBuf) -> std::io::Result<()> {
        let mut path = self.path.write();
        self.disk.rename(&path, &to)?;
        *path = Arc::new(to);
        Ok(())
    }

    /// Renames the directory to `retired`, durably, and continues in `copy`, which is renamed to `current`.
    pub(crate) fn exchange(&self, retired: &Path, copy: &Path, current: &Path) -> Result<(), FailedExchange> {
        let mut path = self.path.write();
        let sync = || self.disk.sync_directory(retired.parent().unwrap_or(retired));
        self.disk.rename(&path, retired).map_err(|source| FailedExchange { source, is_undone: true })?;
        if let Err(source) = sync().and_then(|()| self.disk.rename(copy, current)) {
            let is_undone = self.disk.rename(retired, &path).and_then(|()| sync()).is_ok();
            return Err(FailedExchange { source, is_undone });
        }
        *path = Arc::new(current.to_owned());
        Ok(())
    }

    /// Passes on the path of a file; the directory cannot be renamed in the meantime.
    pub(crate) fn with_file<T>(
        &self,
        base_offset: Offset,
        kind: FileKind,
        mark: &str,
        act: impl FnOnce(&Path) -> T,
    ) -> T {
        let directory = self.path.read();
        act(&file(&directory, base_offset, kind, if mark.is_empty() { self.mark } else { mark }))
    }

    /// The suffix of files for which none is specified.
    pub(crate) fn mark(&self) -> &'static str {
        self.mark
    }

    /// The same directory, but with this default suffix of files.
    pub(crate) fn marked(&self, mark: &'static str) -> Self {
        Self { mark, ..self.clone() }
    }

    /// `<directory>/<20 digits><suffix of the kind><mark>`.
    pub(crate) fn file(&self, base_offset: Offset, kind: FileKind, mark: &str) -> PathBuf {
        let mark = if mark.is_empty() { self.mark } else { mark };
        file(&self.path(), base_offset, kind, mark)
    }
}

fn file(directory: &Path, base_offset: Offset, kind: FileKind, mark: &str) -> PathBuf {
    directory.join(format!("{:020}{}{mark}", base_offset.0, kind.suffix()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_are_kafkas() {
        let path = file(Path::new("d"), Offset(42), FileKind::TimeIndex, DELETED);
        assert_eq!(path, Path::new("d/00000000000000000042.timeindex.deleted"));
        let parsed = FileName::parse("00000000000000000042.timeindex.deleted");
        assert_eq!(
            parsed,
            Some(FileName { base_offset: Offset(42), kind: FileKind::TimeIndex, mark: DELETED })
        );
    }

    #[test]
    fn other_files_are_left_alone() {
        for name in [
            "leader-epoch-checkpoint",
            "x.log",
            "00000000000000000042.log.tmp",
            "99999999999999999999.log",
            "",
        ] {
            assert_eq!(FileName::parse(name), None, "{name}");
        }
        // The metadata log's snapshots (offset-epoch.checkpoint) belong to the quorum.
        assert_eq!(FileName::parse("00000000000000000042-0000000001.checkpoint.deleted"), None);
    }
}
