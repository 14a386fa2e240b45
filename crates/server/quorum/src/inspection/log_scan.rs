//! Reads the whole metadata log on disk without changing it.

use std::path::{Path, PathBuf};

use io::disk::OpenMode;
use io::{Disk, DiskFile};
use record::RecordBatch;
use types::Offset;

use super::segment_scan::{Scanned, SegmentScan};

/// An element of the log.
#[derive(Debug)]
pub(crate) enum Found {
    /// An intact batch.
    Batch(RecordBatch),
    /// Records are missing, and there may be invalid bytes instead.
    Damage(Damage),
}

/// Where records are missing.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Damage {
    /// The segment.
    pub path: PathBuf,
    /// The first invalid byte.
    pub position: u64,
    /// Offset of the first record that is missing.
    pub offset: Offset,
}

const SUFFIX: &str = ".log";
/// The suffix of files that a recovery has replaced, with a number if necessary: neither Apache Kafka nor Milena reads
/// them.
pub(crate) const REPLACED: &str = "replaced";

/// The segments in a metadata log's directory, by base offset; empty if there is no directory.
///
/// # Errors
/// Errors of the file system.
pub(crate) fn segments(disk: &Disk, directory: &Path) -> std::io::Result<Vec<(Offset, PathBuf)>> {
    named(disk, directory, |suffix| suffix == SUFFIX)
}

/// The segments that recoveries have replaced.
///
/// # Errors
/// Errors of the file system.
pub(crate) fn replaced_segments(disk: &Disk, directory: &Path) -> std::io::Result<Vec<(Offset, PathBuf)>> {
    let replaced = format!("{SUFFIX}.{REPLACED}");
    named(disk, directory, |suffix| suffix.starts_with(&replaced))
}

/// Files whose names are a base offset and such a suffix.
fn named(
    disk: &Disk,
    directory: &Path,
    is_meant: impl Fn(&str) -> bool,
) -> std::io::Result<Vec<(Offset, PathBuf)>> {
    let entries = match disk.read_directory(directory) {
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => return Ok(Vec::new()),
        entries => entries?,
    };
    let base_offset = |name: &str| {
        let (digits, suffix) = name.split_at_checked(20)?;
        let is_number = digits.bytes().all(|byte| byte.is_ascii_digit());
        (is_number && is_meant(suffix)).then(|| digits.parse().ok())?.map(Offset)
    };
    let files = entries.iter().filter(|entry| !entry.is_directory);
    let mut found: Vec<_> =
        files.filter_map(|entry| Some((base_offset(&entry.name)?, directory.join(&entry.name)))).collect();
    found.sort();
    Ok(found)
}

/// Passes on the content of `segments`, in order. Returns the offset that follows the last intact batch.
///
/// # Errors
/// Errors of the file system, with the file.
pub(crate) fn scan(
    disk: &Disk,
    segments: &[(Offset, PathBuf)],
    on_found: &mut dyn FnMut(Found),
) -> Result<Offset, (PathBuf, std::io::Error)> {
    let mut next_offset = segments.first().map_or(Offset(0), |(base_offset, _)| *base_offset);
    let mut last_end = segments.first().map(|(_, path)| (path.clone(), 0));
    for (base_offset, path) in segments {
        let failed = |error| (path.clone(), error);
        let file: DiskFile = disk.open(path, OpenMode::Read).map_err(failed)?;
        let length = file.len().map_err(failed)?;
        // It is empty because no append followed the roll.
        if length == 0 {
            continue;
        }
        if let Some((path, position)) = last_end.take().filter(|_| *base_offset != next_offset) {
            on_found(Found::Damage(Damage { path, position, offset: next_offset }));
        }
        next_offset = *base_offset;
        let mut scan = SegmentScan::new(file, *base_offset).map_err(failed)?;
        while let Some(scanned) = scan.next().map_err(failed)? {
            on_found(match scanned {
                Scanned::Batch(batch) => {
                    next_offset = batch.header().next_offset();
                    Found::Batch(batch)
                }
                Scanned::Damage(position) => {
                    Found::Damage(Damage { path: path.clone(), position, offset: next_offset })
                }
            });
        }
        last_end = Some((path.clone(), length));
    }
    Ok(next_offset)
}
