//! `milena log dump`: prints the batches or records of `.log` files, and verifies all checksums.

use std::ffi::OsStr;
use std::fmt::Display;
use std::fs::DirEntry;
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use ::io::Disk;
use clap::{Args, ValueEnum};
use kafka_node_commands::SegmentFile;
use quorum::METADATA_LOG_DIRECTORY;
use record::{AnyBatch, PREFIX_SIZE, Pointer};
use record_formats::record_format::RecordFormat;
use record_loops::dump::{DumpError, JsonBatch, Output, RecordLines, write_line};
use storage::log_dirs::DataDirectory;
use terminal::failure::Failure;
use terminal::output::words;

/// The topic and the partition in the output are the name of the file and the number of its directory.
const RECORD: &str = "  %o\\t%T\\tkey %K\\tvalue %S\\theaders %H\\n";
/// Longer than a batch stays in the write buffer.
const WRITE_DELAY_MAX: Duration = Duration::from_secs(6);

#[derive(Args, Clone, Debug)]
pub struct DumpArguments {
    /// The .log files, or the directory of a partition for all of its files.
    #[arg(required = true, value_name = "PATH")]
    pub files: Vec<PathBuf>,

    /// Show the records of each batch, too; metadata log records are decoded, without secrets.
    #[arg(short, long)]
    pub records: bool,

    /// Show only records, in this format; the specifiers are the same as in milena consume.
    #[arg(short, long, value_parser = RecordFormat::parse)]
    pub format: Option<RecordFormat>,

    /// The format: a line of text for each batch, or a JSON object on each line, which contains the records
    /// if --records is set.
    #[arg(
        short = 'o',
        long = "output",
        value_name = "FORMAT",
        default_value = "table",
        conflicts_with = "format"
    )]
    pub layout: DumpLayout,
}

/// See [`DumpArguments::layout`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
#[allow(missing_docs, reason = "the names are those of every verb's formats")]
pub enum DumpLayout {
    Table,
    Json,
}

pub(crate) fn dump(arguments: &DumpArguments) -> Result<(), Failure> {
    let mut output = Output::lock();
    // An error in one file does not stop the others.
    let mut failures = Vec::new();
    let mut printed = 0;
    for path in &arguments.files {
        match segments(path) {
            Ok(files) => failures.extend(files.iter().filter_map(|file| {
                let dumped = dump_file(file, arguments, &mut printed, &mut output);
                dumped.err().map(|failure| failure.about(file.display()))
            })),
            Err(failure) => failures.push(failure.about(path.display())),
        }
    }
    output.flush().map_err(|error| Failure::output(&error))?;
    Failure::of_all(failures)
}

/// The file itself; for a directory, its segments in the order of their offsets.
fn segments(path: &Path) -> Result<Vec<PathBuf>, Failure> {
    if !path.is_dir() {
        return Ok(vec![path.to_owned()]);
    }
    let entries = std::fs::read_dir(path).and_then(|entries| entries.collect::<io::Result<Vec<_>>>());
    let entries = entries.map_err(|error| Failure::runtime("log-file", error))?;
    let names = entries.iter().map(DirEntry::path);
    let mut segments: Vec<PathBuf> = names.filter(|name| is_named_log(name)).collect();
    segments.sort();
    if segments.is_empty() {
        return Err(Failure::not_found("log-file", "no .log file is in this directory"));
    }
    Ok(segments)
}

fn is_named_log(path: &Path) -> bool {
    path.extension() == Some("log".as_ref())
}

/// Whether the file contains metadata records: a segment of the metadata log, or a snapshot of it, wherever that is.
fn has_metadata(file: &Path) -> bool {
    let is_segment =
        |file: &Path| file.parent().and_then(Path::file_name) == Some(OsStr::new(METADATA_LOG_DIRECTORY));
    // A relative path need not name the directory, and a symbolic link may have another name.
    file.extension() == Some(OsStr::new("checkpoint"))
        || is_segment(file)
        || file.canonicalize().is_ok_and(|file| is_segment(&file))
}

/// Waits until a running node has written its segment up to `end`. Its writes may end within a batch.
#[allow(clippy::disallowed_methods, reason = "no event announces the writes of another process")]
fn grows_to(segment: &Path, end: u64) -> bool {
    let is_in_use = |path: PathBuf| {
        path.ancestors().nth(2).is_some_and(|directory| DataDirectory::is_locked(&Disk::Real, directory))
    };
    let deadline = Instant::now() + WRITE_DELAY_MAX;
    while segment.canonicalize().is_ok_and(is_in_use) && Instant::now() < deadline {
        if segment.metadata().is_ok_and(|it| it.len() >= end) {
            return true;
        }
        std::thread::sleep(Duration::from_millis(20));
    }
    false
}

/// Also counts the printed records.
fn dump_file(
    path: &Path,
    arguments: &DumpArguments,
    printed: &mut i64,
    output: &mut Output,
) -> Result<(), Failure> {
    let unreadable = |error: io::Error| Failure::unreadable("log-file", &error);
    let no_log =
        |reason: &dyn Display| Failure::usage("log-file", format!("not a .log file of a segment: {reason}"));
    let file = SegmentFile::open(path).map_err(unreadable)?;
    let size = file.size;
    // A new log is empty, so only its name distinguishes it from an index.
    if size == 0 && !is_named_log(path) {
        return Err(no_log(&"it is empty"));
    }
    let directory = path.parent().and_then(Path::file_name).unwrap_or_default().to_string_lossy();
    let (topic, partition) = directory.rsplit_once('-').unwrap_or((&directory, ""));
    let partition = partition.parse().unwrap_or(-1);
    let format = match (&arguments.format, arguments.records) {
        (Some(format), _) => Some(format.clone()),
        (None, true) => Some(RecordFormat::parse(RECORD).expect("its letters mean something")),
        (None, false) => None,
    };
    let is_metadata = has_metadata(path);
    let (mut position, mut pointers) = (0_u64, 0);
    while position < size {
        let damaged = |reason: &dyn Display| match position == 0 && !is_named_log(path) {
            true => no_log(reason),
            false => Failure::runtime("log-damaged", format!("corrupt at byte {position}: {reason}")),
        };
        let reaches = |end| end <= size || grows_to(path, end);
        reaches(position + PREFIX_SIZE as u64);
        let declared = file.declared_size(position).map_err(|error| damaged(&error))?;
        let batch_size = u64::try_from(declared).unwrap_or(0);
        // This also limits the allocated memory to the size of the file.
        if batch_size < PREFIX_SIZE as u64 || !reaches(position + batch_size) {
            return Err(damaged(&format!(
                "a batch of {batch_size} bytes, where {} are left",
                size - position
            )));
        }
        let bytes = file.read(position, batch_size).map_err(unreadable)?;
        let batch = AnyBatch::new(bytes.into()).map_err(|error| damaged(&error))?;
        if arguments.format.is_none() && arguments.layout == DumpLayout::Table {
            write_line(output, position, &batch).map_err(|error| Failure::output(&error))?;
        }
        batch.verify_crc().map_err(|error| damaged(&error))?;
        let is_pointer = Pointer::parse(batch.bytes()).is_some();
        if arguments.layout == DumpLayout::Json {
            let mut json = JsonBatch::of(position, &batch);
            if arguments.records && !is_pointer {
                json = json.with_records(&batch, is_metadata).map_err(|error| damaged(&error))?;
            }
            json.write(output).map_err(|error| Failure::output(&error))?;
        } else if is_pointer {
            pointers += 1;
        } else if let Some(format) = &format {
            let lines =
                RecordLines { format, topic, partition, is_metadata, decodes: arguments.format.is_none() };
            lines.write(output, &batch, printed).map_err(|error| match error {
                DumpError::Damaged(error) => damaged(&error),
                DumpError::Output(error) => Failure::output(&error),
            })?;
        }
        position += batch_size;
    }
    // The other layouts show the pointers themselves.
    if pointers > 0 && arguments.format.is_some() {
        let message = format!(
            "the records of {} are in remote storage; milena consume reads them",
            words::counted(pointers, "pointer")
        );
        return Err(Failure::runtime("log-file", message));
    }
    Ok(())
}
