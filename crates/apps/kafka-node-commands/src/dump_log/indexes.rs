//! `.index` and `.timeindex`, compared with their `.log`. Entries are taken as they are, in any order: unlike a node, this
//! command has to show those of a damaged file.

use kafka_commands::exception::{Exception, Outcome, Stop, illegal};

use super::batches::{LogFile, Slice};
use super::findings::{Finding, Findings};
use super::log::max_timestamp;
use super::named_file::NamedFile;
use super::output::Output;

const OFFSET_ENTRY: usize = 8;
const TIME_ENTRY: usize = 12;
/// So many entries at the end of an index are searched first.
const WARM_ENTRIES: usize = 8192 / OFFSET_ENTRY;

/// What is done with an index.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Check {
    Sanity,
    Entries,
    PrintedEntries,
}

pub(super) fn dump_offsets(
    file: &NamedFile,
    check: Check,
    batch_bytes_max: i32,
    output: &mut Output,
    findings: &mut Findings,
) -> Outcome {
    let (base, log_name) = (file.base_offset()?, file.sibling("log"));
    let (log, bytes) = (LogFile::open(&log_name)?, read(file)?);
    let entries = offset_entries(&bytes, base);
    let Some(&(last, _)) = entries.last() else { return writeln!(output, "{file} is empty.") };
    if check == Check::Sanity {
        let path = file.absolute();
        if last < base {
            return Err(corrupt(format!(
                "Corrupt index found, index file {path} has non-zero size but the last offset is {last} which is less than \
                 the base offset {base}"
            )));
        }
        return check_size("Index", file, bytes.len(), OFFSET_ENTRY, output);
    }
    for (offset, position) in written(entries, |(offset, _)| *offset == base) {
        let Some(place) = log.next(&mut log.slice(position, batch_bytes_max)?)? else {
            output.flush();
            tracing::warn!(
                offset,
                position,
                "the log has no whole batch within --max-message-size at this entry"
            );
            return Err(Exception::new("java.util.NoSuchElementException", "").into());
        };
        let found = log.header(place)?.last_offset().0;
        if found != offset {
            findings.add(Finding::IndexedOffset, file, [offset, found]);
        }
        if check == Check::PrintedEntries {
            writeln!(output, "offset: {offset} position: {position}")?;
        }
    }
    Ok(())
}

pub(super) fn dump_times(
    file: &NamedFile,
    check: Check,
    output: &mut Output,
    findings: &mut Findings,
) -> Outcome {
    let (base, log_name) = (file.base_offset()?, file.sibling("log"));
    let log = LogFile::open(&log_name)?;
    let (positions, bytes) = (offset_entries(&read(&file.sibling("index"))?, base), read(file)?);
    let entry =
        |&[time @ .., a, b, c, d]: &[u8; TIME_ENTRY]| (i64::from_be_bytes(time), after(base, [a, b, c, d]));
    let entries: Vec<(i64, i64)> = bytes.as_chunks().0.iter().map(entry).collect();
    if check == Check::Sanity {
        let found =
            format!("Corrupt time index found, time index file ({}) has non-zero size but", file.absolute());
        return match entries.first().zip(entries.last()) {
            Some(((first, _), (last, _))) if last < first => Err(corrupt(format!(
                "{found} the last timestamp is {last} which is less than the first timestamp {first}"
            ))),
            Some((_, (_, last))) if *last < base => Err(corrupt(format!(
                "{found} the last offset is {last} which is less than the first offset {base}"
            ))),
            _ => check_size("Time index", file, bytes.len(), TIME_ENTRY, output),
        };
    }
    let (mut time_before, mut search) = (-1, None);
    for (time, offset) in written(entries, |(_, offset)| *offset == base) {
        match batch_with(&log, lookup(&positions, offset), offset, &mut search)? {
            Some((place, last)) if last == offset => {
                let largest = max_timestamp(&log.batch(place)?.0)?;
                if largest != time {
                    findings.add(Finding::IndexedTime, file, [time, largest]);
                }
                if time_before >= time {
                    findings.add(Finding::TimeOrder, file, [time, time_before]);
                }
            }
            other => findings.add(Finding::NoSuchBatch, file, [offset, other.map_or(-1, |(_, last)| last)]),
        }
        if check == Check::PrintedEntries {
            writeln!(output, "timestamp: {time} offset: {offset}")?;
        }
        time_before = time;
    }
    Ok(())
}

fn read(index: &NamedFile) -> Outcome<Vec<u8>> {
    index.read()?.ok_or_else(|| {
        tracing::warn!(path = %index, "an index does not exist");
        illegal("Invalid max index size: -1")
    })
}

/// Offsets with their positions.
fn offset_entries(bytes: &[u8], base: i64) -> Vec<(i64, i32)> {
    let entry = |&[a, b, c, d, position @ ..]: &[u8; OFFSET_ENTRY]| {
        (after(base, [a, b, c, d]), i32::from_be_bytes(position))
    };
    bytes.as_chunks().0.iter().map(entry).collect()
}

fn after(base: i64, delta: [u8; 4]) -> i64 {
    base.wrapping_add(i32::from_be_bytes(delta).into())
}

/// The entries before the zeros that Kafka preallocates. The first one always counts.
fn written<T>(entries: Vec<T>, is_zero: impl Fn(&T) -> bool) -> impl Iterator<Item = T> {
    entries
        .into_iter()
        .enumerate()
        .take_while(move |(at, entry)| *at == 0 || !is_zero(entry))
        .map(|(_, entry)| entry)
}

fn check_size(kind: &str, file: &NamedFile, size: usize, entry: usize, output: &mut Output) -> Outcome {
    if size.is_multiple_of(entry) {
        return writeln!(output, "{file} passed sanity check.");
    }
    Err(corrupt(format!(
        "{kind} file {} is corrupt, found {size} bytes which is neither positive nor a multiple of {entry}",
        file.absolute()
    )))
}

fn corrupt(message: String) -> Stop {
    Exception::new("org.apache.kafka.storage.internals.log.CorruptIndexException", message).into()
}

/// The position of the last entry up to an offset. In an index that is not sorted, it depends on the steps of the search,
/// so they are Kafka's.
fn lookup(entries: &[(i64, i32)], offset: i64) -> i32 {
    let Some(last) = entries.len().checked_sub(1) else { return 0 };
    let warm = last.saturating_sub(WARM_ENTRIES);
    let (mut low, mut high) = match entries[warm].0 < offset {
        true => (warm, last),
        false if entries[0].0 > offset => return 0,
        false => (0, warm),
    };
    while low < high {
        let middle = (low + high).div_ceil(2);
        match entries[middle].0.cmp(&offset) {
            std::cmp::Ordering::Greater => high = middle - 1,
            std::cmp::Ordering::Less => low = middle,
            std::cmp::Ordering::Equal => return entries[middle].1,
        }
    }
    entries[low].1
}

/// How far a search from a position has come for an offset.
struct Search {
    start: i32,
    offset: i64,
    rest: Slice,
}

/// The first batch from `start` that ends at `offset` or later, and its last offset.
///
/// With a preallocated index, every search starts at 0; it continues the one before, so that the log is read once.
fn batch_with(
    log: &LogFile<'_>,
    start: i32,
    offset: i64,
    before: &mut Option<Search>,
) -> Outcome<Option<(Slice, i64)>> {
    let mut rest = log.slice(start, i32::MAX)?;
    match before {
        Some(before) if before.start == start && before.offset <= offset => rest = before.rest,
        Some(_) => {}
        // Kafka lists all batches first, and fails if a later one has an impossible length.
        None => {
            let mut all = rest;
            while log.next(&mut all)?.is_some() {}
        }
    }
    loop {
        *before = Some(Search { start, offset, rest });
        let Some(place) = log.next(&mut rest)? else { return Ok(None) };
        let last = log.header(place)?.last_offset().0;
        if last >= offset {
            return Ok(Some((place, last)));
        }
    }
}

#[test]
fn the_last_entry_up_to_an_offset_is_found() {
    let entries: Vec<(i64, i32)> = (1..3000).map(|at| (i64::from(at) * 10, at)).collect();
    assert_eq!(
        [9, 10, 25, 19_750, 29_989, 99_999].map(|offset| lookup(&entries, offset)),
        [0, 1, 2, 1975, 2998, 2999]
    );
    assert_eq!(lookup(&[], 5), 0);
}
