//! Writes the entries of a journal into their segments after an unclean stop. The recovery of each log then finds the batches as if they
//! had been synced. A replay that is interrupted can be repeated.

use std::io::{self, IoSlice};
use std::path::Path;

use ::io::disk::{BLOCK_BYTES, OpenMode};
use ::io::{Disk, DiskFile};
use types::{Offset, SortedMap, Uuid};

use super::files;
use super::format::{Entry, Lap, entries, round_header};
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
    /// The logs are whole, but other programs are still kept out: `meta.properties` could not be written.
    pub guard_error: Option<LogError>,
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
type Copies = SortedMap<String, SortedMap<Offset, Vec<Copy>>>;

/// Replays and removes the journal with this id. If there are doubts, the directory loses its synced epoch.
pub(crate) fn replay(disk: &Disk, directory: &Path, journal: Option<Uuid>) -> Result<Replayed, LogError> {
    let mut replayed = Replayed::default();
    if let Some(journal) = journal {
        let (copies, last_lap_number) = read(disk, directory, journal, &mut replayed.doubts)?;
        for (name, segments) in copies {
            let log = LogDirectory::new(disk.clone(), directory.join(name), OpenFiles::default());
            for (base_offset, copies) in segments {
                restore(disk, &log.file(base_offset, FileKind::Log, ""), &copies, &mut replayed)?;
            }
        }
        if !replayed.doubts.is_empty() {
            files::change_meta(disk, directory, |meta| meta.synced_epoch = None)?;
        }
        files::empty(disk, directory, last_lap_number)?;
    }
    // Without a guard, files are stale: another program may have written the logs since.
    if journal.is_some() || [0, 1].iter().any(|number| disk.exists(&files::path(directory, *number))) {
        replayed.guard_error = files::remove(disk, directory).err();
    }
    Ok(replayed)
}

/// Also returns the number of the last lap.
fn read(
    disk: &Disk,
    directory: &Path,
    journal: Uuid,
    doubts: &mut Vec<String>,
) -> Result<(Copies, u64), LogError> {
    let (mut laps, mut round) = (SortedMap::new(), Vec::new());
    for path in [0, 1].map(|number| files::path(directory, number)) {
        let file = match disk.open(&path, OpenMode::Read) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => {
                doubts.push(format!("{} is missing", path.display()));
                continue;
            }
            file => file.map_err(LogError::io(&path))?,
        };
        let lap =
            read_round(&file, 0, |lap| lap.journal == journal, &mut round).map_err(LogError::io(&path))?;
        match lap.filter(|_| entries(&round).is_some()) {
            Some(lap) => drop(laps.insert(lap.number, (lap, file))),
            None => doubts.push(format!("{} is damaged, or belongs to another journal", path.display())),
        }
    }
    let mut copies = Copies::new();
    for (lap, file) in laps.values() {
        let path = files::path(directory, lap.number);
        if let Some(position) = read_lap(file, *lap, &mut copies).map_err(LogError::io(&path))? {
            doubts.push(format!("{} is damaged at byte {position}", path.display()));
        }
    }
    Ok((copies, laps.keys().last().copied().unwrap_or(0)))
}

/// Returns the position of damage before the last round. The last round itself may be incomplete: it was not acknowledged.
fn read_lap(file: &DiskFile, lap: Lap, copies: &mut Copies) -> io::Result<Option<u64>> {
    let (mut position, end, mut round) = (BLOCK_BYTES as u64, file.len()?, Vec::new());
    let (mut gap, mut damage) = (None, None);
    while position < end {
        let found = read_round(file, position, |found| found == lap, &mut round)?;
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
    }
    Ok(damage)
}

/// Reads the round at a position, if its header names a wanted lap and the file is long enough.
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
    Ok((file.read_at(round, position)? == length).then_some(lap))
}

/// Bytes that the segment has already are written, too: after a failed sync, the system has them only in its cache.
fn restore(disk: &Disk, path: &Path, copies: &[Copy], replayed: &mut Replayed) -> Result<(), LogError> {
    let segment = match disk.open(path, OpenMode::ReadWrite) {
        // Retention has deleted it, or its log is deleted.
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(()),
        segment => segment.map_err(LogError::io(path))?,
    };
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
                || has_other_batch(&segment, path, position, batches)?;
            if is_foreign {
                let path = path.display();
                replayed
                    .doubts
                    .push(format!("{path} was changed or damaged at byte {position}, and is left as it is"));
                break;
            }
            replayed.restored_bytes += batches.len() as u64;
        }
        segment.append(&mut [IoSlice::new(batches)], position).map_err(LogError::io(path))?;
    }
    replayed.segments += 1;
    segment.sync().map_err(LogError::io(path))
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
