//! Writes the entries of a journal into their segments after an unclean stop. The recovery of each log then finds the batches as if they
//! had been synced. A replay that is interrupted can be repeated.
//!
//! If a log refuses its entries, the journal and its guard stay for that log alone: the entries of all others are cancelled.

use std::collections::BTreeMap;
use std::io::{self, IoSlice};
use std::path::Path;

use ::io::disk::{BLOCK_BYTES, OpenMode};
use ::io::{Disk, DiskFile};
use types::{Offset, Uuid};

use super::files;
use super::format::{Entry, Lap, ROUND_BYTES_MAX, Round, entries, round_header};
use super::laps::GROUP_SIZE_MAX;
use crate::files::{FileKind, LogDirectory};
use crate::segment::header::{BatchHeader, Parsed};
use crate::segment::scan::{HeaderScan, LOOKUP_BYTES, ScannedFile};
use crate::{LogError, OpenFiles};

/// What a replay has done.
#[derive(Debug, Default)]
pub struct Replayed {
    /// Segments whose newest batches were in the journal.
    pub segments: usize,
    /// Bytes that these segments had lost.
    pub restored_bytes: u64,
    /// Reasons why acknowledged records may be missing in spite of it.
    pub doubts: Vec<String>,
    /// Logs that must not be opened, by the names of their directories, with the errors. The journal keeps their entries.
    pub refused: BTreeMap<String, String>,
    /// Logs with entries for a segment that is gone with all later ones, by the names of their directories, with its base offset. Unless
    /// their topics are deleted, they have lost records.
    pub absent: BTreeMap<String, Offset>,
    /// The logs are whole, but other programs are still kept out: `meta.properties` could not be written.
    pub guard_error: Option<LogError>,
}

impl Replayed {
    fn refuse(&mut self, log: &str, error: &LogError) {
        let reason = format!(
            "{error}; the journal keeps the newest records of this log for the next start: {}. If the file stays unusable and another \
             replica leads, remove the partition's directory",
            remedy(error)
        );
        self.refused.insert(log.to_owned(), reason);
    }
}

/// An entry with batches.
struct Copy {
    file: DiskFile,
    /// The position of its bytes in `file`.
    at: u64,
    bytes: usize,
    /// The position of its bytes in the segment.
    start: u64,
    overlap: usize,
}

/// The entries that are not cancelled, by log and segment.
type Copies = BTreeMap<String, BTreeMap<Offset, Vec<Copy>>>;

/// What the files of a journal contain.
#[derive(Default)]
struct Content {
    copies: Copies,
    last_lap: Option<Lap>,
    /// The position after the last round with entries.
    end: Option<(Lap, u64)>,
    doubts: Vec<String>,
}

/// Replays and removes the journal with this id. If there are doubts, the directory loses its synced epoch.
pub(crate) fn replay(disk: &Disk, directory: &Path, journal: Option<Uuid>) -> Result<Replayed, LogError> {
    let mut replayed = Replayed::default();
    if let Some(journal) = journal {
        let mut content = read(disk, directory, Some(journal))?;
        replayed.doubts = std::mem::take(&mut content.doubts);
        restore_all(disk, directory, &content.copies, &mut replayed);
        if !replayed.doubts.is_empty() {
            files::change_meta(disk, directory, |meta| meta.synced_epoch = None)?;
        }
        if !replayed.refused.is_empty() {
            content.keep_only(disk, directory, &replayed.refused)?;
            return Ok(replayed);
        }
        files::empty(disk, directory, content.last_lap.unwrap_or(Lap { journal, number: 0 }))?;
    }
    if journal.is_some() || [0, 1].iter().any(|number| disk.exists(&files::path(directory, *number))) {
        replayed.guard_error = files::remove(disk, directory).err();
    }
    Ok(replayed)
}

/// For a directory without a guard: the id of a journal that has entries nevertheless, which only a person brings about. Another program may
/// have written the logs since, or they may lack acknowledged records. No file is changed.
///
/// # Errors
/// If a file of the journal cannot be read.
pub fn unguarded(disk: &Disk, directory: &Path) -> Result<Option<Uuid>, LogError> {
    let content = read(disk, directory, None)?;
    Ok(content.last_lap.filter(|_| !content.copies.is_empty()).map(|lap| lap.journal))
}

/// What an operator does about an error of a replay.
pub(crate) fn remedy(error: &LogError) -> &'static str {
    match error {
        LogError::Io { source, .. } if source.kind() == io::ErrorKind::PermissionDenied => {
            "let the node's user read and write the file, for example with chown"
        }
        _ => "make room on a full disk; after a failed sync, mount the disk again or reboot",
    }
}

/// Cancels the entries that a replay has kept, except those of the logs that are still `refused`. The journal goes with the last of them.
pub(crate) fn give_up(
    disk: &Disk,
    directory: &Path,
    journal: Uuid,
    refused: &BTreeMap<String, String>,
) -> Result<(), LogError> {
    let content = read(disk, directory, Some(journal))?;
    if !refused.is_empty() {
        return content.keep_only(disk, directory, refused);
    }
    files::empty(disk, directory, content.last_lap.unwrap_or(Lap { journal, number: 0 }))?;
    files::remove(disk, directory)
}

impl Content {
    /// Cancels the entries of all other logs, durably.
    fn keep_only(
        &self,
        disk: &Disk,
        directory: &Path,
        kept: &BTreeMap<String, String>,
    ) -> Result<(), LogError> {
        let Some((lap, mut position)) = self.end else { return Ok(()) };
        let path = files::path(directory, lap.number);
        let file = disk.open(&path, OpenMode::Direct).map_err(LogError::io(&path))?;
        let mut names = self.copies.keys().filter(|name| !kept.contains_key(*name)).peekable();
        let mut round = Round::new(ROUND_BYTES_MAX).map_err(LogError::io(&path))?;
        while names.peek().is_some() {
            while let Some(name) =
                names.next_if(|it| round.length() + Round::entry_bytes(it, 0) <= ROUND_BYTES_MAX)
            {
                round.cancel(name);
            }
            let end = files::end_after(position, round.length());
            if file.len().map_err(LogError::io(&path))? < end {
                files::grow(&file, position..end).map_err(LogError::io(&path))?;
            }
            position = files::write(&file, position, lap, &mut round).map_err(LogError::io(&path))?;
        }
        // An earlier process may have died between its write and its sync.
        file.sync().map_err(LogError::io(&path))
    }
}

/// Without an id, the files of any journal are read.
fn read(disk: &Disk, directory: &Path, journal: Option<Uuid>) -> Result<Content, LogError> {
    let (mut content, mut laps, mut round) = (Content::default(), BTreeMap::new(), Vec::new());
    for path in [0, 1].map(|number| files::path(directory, number)) {
        let file = match disk.open(&path, OpenMode::Read) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => {
                content.doubts.push(format!("{} is missing", path.display()));
                continue;
            }
            file => file.map_err(LogError::io(&path))?,
        };
        let is_wanted = |lap: Lap| journal.is_none_or(|journal| lap.journal == journal);
        let lap = read_round(&file, 0, is_wanted, &mut round).map_err(LogError::io(&path))?;
        match lap.filter(|_| entries(&round).is_some()) {
            Some(lap) => drop(laps.insert(lap.number, (lap, file))),
            None => {
                content.doubts.push(format!("{} is corrupt, or belongs to another journal", path.display()))
            }
        }
    }
    for (lap, file) in laps.values() {
        let path = files::path(directory, lap.number);
        if let Some(position) = read_lap(file, *lap, &mut content).map_err(LogError::io(&path))? {
            content.doubts.push(format!("{} is corrupt or truncated at byte {position}", path.display()));
        }
    }
    Ok(Content { last_lap: laps.values().last().map(|(lap, _)| *lap), ..content })
}

/// Returns the position of damage before the last round, or of a cut. The last round itself may be incomplete: it was not acknowledged.
fn read_lap(file: &DiskFile, lap: Lap, content: &mut Content) -> io::Result<Option<u64>> {
    let copies = &mut content.copies;
    let (mut position, end, mut round) = (BLOCK_BYTES as u64, file.len()?, Vec::new());
    let (mut gap, mut damage, mut end_min) = (None, None, files::end_after(0, BLOCK_BYTES));
    while position < end {
        let found = read_round(file, position, |found| found == lap, &mut round)?;
        if found.is_some() {
            end_min = end_min.max(files::end_after(position, round.len()));
        }
        let Some(entries) = found.and_then(|_| entries(&round)) else {
            gap = gap.or(Some(position));
            position += BLOCK_BYTES as u64;
            continue;
        };
        damage = gap;
        for Entry { place, at, bytes } in entries {
            if bytes == 0 {
                copies.remove(place.log);
                continue;
            }
            let (start, overlap) = (place.position - place.overlap(), place.overlap() as usize);
            let copy = Copy { file: file.clone(), at: position + at as u64, bytes, start, overlap };
            copies.entry(place.log.to_owned()).or_default().entry(place.base_offset).or_default().push(copy);
        }
        position += round.len().next_multiple_of(BLOCK_BYTES) as u64;
        content.end = Some((lap, position));
    }
    Ok(damage.or((end < end_min).then_some(end)))
}

/// Reads the round at a position, if its header names a wanted lap. Bytes beyond the end of the file are zeros.
fn read_round(
    file: &DiskFile,
    position: u64,
    is_wanted: impl Fn(Lap) -> bool,
    round: &mut Vec<u8>,
) -> io::Result<Option<Lap>> {
    let mut header = [0; 32];
    file.read_at(&mut header, position)?;
    let Some((lap, length)) = round_header(&header).filter(|(lap, _)| is_wanted(*lap)) else {
        return Ok(None);
    };
    round.resize(length, 0);
    let read = file.read_at(round, position)?;
    round[read..].fill(0);
    Ok(Some(lap))
}

/// Restores and syncs the segments in groups, each of which shares one commit of the file system.
fn restore_all(disk: &Disk, directory: &Path, copies: &Copies, replayed: &mut Replayed) {
    let segments = copies.iter().flat_map(|(name, segments)| segments.iter().map(move |it| (name, it)));
    for group in Vec::from_iter(segments).chunks(GROUP_SIZE_MAX) {
        let mut written = Vec::new();
        for &(name, (&base_offset, copies)) in group {
            if replayed.refused.contains_key(name) {
                continue;
            }
            let log = LogDirectory::new(disk.clone(), directory.join(name), OpenFiles::default());
            let path = log.file(base_offset, FileKind::Log, "");
            match disk.open(&path, OpenMode::ReadWrite) {
                // Usually retention has deleted it, or its log is deleted.
                Err(error) if error.kind() == io::ErrorKind::NotFound => {
                    if log.newest_base_offset() < Some(base_offset) {
                        replayed.absent.insert(name.clone(), base_offset);
                    }
                }
                Err(error) => replayed.refuse(name, &LogError::io(&path)(error)),
                Ok(segment) => match restore(&segment, &path, copies, replayed) {
                    Ok(()) => written.push((name, path, segment)),
                    Err(error) => replayed.refuse(name, &error),
                },
            }
        }
        written.iter().for_each(|(_, _, segment)| segment.begin_sync());
        for (name, path, segment) in written {
            if let Err(error) = segment.sync().map_err(LogError::io(&path)) {
                replayed.refuse(name, &error);
            }
        }
    }
}

/// Bytes that the segment has already are written, too: after a failed sync, the system has them only in its cache.
fn restore(
    segment: &DiskFile,
    path: &Path,
    copies: &[Copy],
    replayed: &mut Replayed,
) -> Result<(), LogError> {
    let (mut wanted, mut found) = (Vec::new(), Vec::new());
    for copy in copies {
        wanted.resize(copy.bytes, 0);
        copy.file.read_exact_at(&mut wanted, copy.at).map_err(LogError::io(path))?;
        found.resize(copy.bytes, 0);
        let length = segment.read_at(&mut found, copy.start).map_err(LogError::io(path))?;
        found.truncate(length);
        let position = copy.start + copy.overlap as u64;
        let batches = wanted.get(copy.overlap..).unwrap_or_default();
        if found != wanted {
            let is_foreign = found.get(..copy.overlap) != wanted.get(..copy.overlap)
                || has_other_batch(segment, path, position, batches)?;
            if is_foreign {
                let path = path.display();
                replayed.doubts.push(format!(
                    "{path} was changed or corrupted at byte {position}, and is left as it is"
                ));
                break;
            }
            replayed.restored_bytes += batches.len() as u64;
        }
        segment.append(&mut [IoSlice::new(batches)], position).map_err(LogError::io(path))?;
    }
    replayed.segments += 1;
    Ok(())
}

/// Whether the segment has another intact batch in the place of one of `batches`. A lost page can only lower the offset of a batch, which
/// is outside its checksum.
fn has_other_batch(
    segment: &DiskFile,
    path: &Path,
    mut position: u64,
    mut batches: &[u8],
) -> Result<bool, LogError> {
    let end = segment.len().map_err(LogError::io(path))?;
    let mut scan = HeaderScan::new(ScannedFile::Other(segment, path), position, end, LOOKUP_BYTES);
    while let Parsed::Header(header) = BatchHeader::parse(batches) {
        let Some(batch) = batches.split_off(..header.size as usize) else { break };
        if let Some(found) = scan.at(position)?
            && found.header.base_offset >= header.base_offset
            && scan.is_intact(&found)?
        {
            let mut bytes = vec![0; batch.len()];
            segment.read_at(&mut bytes, position).map_err(LogError::io(path))?;
            if bytes != batch {
                return Ok(true);
            }
        }
        position += header.size;
    }
    Ok(false)
}
