//! `milena log dump`: prints the batches or records of `.log` files, and verifies all checksums.

use std::fmt::Display;
use std::fs::DirEntry;
use std::io::{self, BufWriter, Write};
use std::path::{Path, PathBuf};

use clap::{Args, ValueEnum};
use kafka_node_commands::SegmentFile;
use record::{AnyBatch, Limits, PREFIX_SIZE, Pointer};
use record_formats::record_format::{Place, RecordFormat};
use terminal::failure::Failure;
use terminal::output::words;
use types::ColdSort;

use super::batch::{self, JsonBatch};
use super::metadata_record;

/// The topic and the partition in the output are the name of the file and the number of its directory.
const RECORD: &str = "  %o\\t%T\\tkey %K\\tvalue %S\\theaders %H\\n";

#[derive(Args, Clone, Debug)]
pub struct DumpArguments {
    /// The .log files, or the directory of a partition for all of its files.
    #[arg(required = true, value_name = "PATH")]
    pub files: Vec<PathBuf>,

    /// Show the records of each batch, too; those of the metadata log are decoded, without secrets.
    #[arg(short, long)]
    pub records: bool,

    /// Show only records, in this format; the letters are those of milena consume.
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
    let mut output = BufWriter::new(io::stdout().lock());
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
    segments.cold_sort();
    if segments.is_empty() {
        return Err(Failure::not_found("log-file", "no .log file is in this directory"));
    }
    Ok(segments)
}

fn is_named_log(path: &Path) -> bool {
    path.extension() == Some("log".as_ref())
}

/// Also counts the printed records.
fn dump_file(
    path: &Path,
    arguments: &DumpArguments,
    printed: &mut i64,
    output: &mut impl Write,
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
    let is_metadata = metadata_record::are_in(path);
    let (mut position, mut pointers) = (0_u64, 0);
    while position < size {
        let damaged = |reason: &dyn Display| match position == 0 && !is_named_log(path) {
            true => no_log(reason),
            false => Failure::runtime("log-damaged", format!("damaged at byte {position}: {reason}")),
        };
        let declared = file.declared_size(position).map_err(|error| damaged(&error))?;
        let batch_size = u64::try_from(declared).unwrap_or(0);
        // This also limits the allocated memory to the size of the file.
        if batch_size < PREFIX_SIZE as u64 || batch_size > size - position {
            return Err(damaged(&format!(
                "a batch of {batch_size} bytes, where {} are left",
                size - position
            )));
        }
        let bytes = file.read(position, batch_size).map_err(unreadable)?;
        let batch = AnyBatch::new(bytes.into()).map_err(|error| damaged(&error))?;
        if arguments.format.is_none() && arguments.layout == DumpLayout::Table {
            batch::write_line(output, position, &batch).map_err(|error| Failure::output(&error))?;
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
            let mut records = batch.records(Limits::default()).map_err(|error| damaged(&error))?;
            let header = batch.header();
            while let Some(record) = records.next().map_err(|error| damaged(&error))? {
                *printed += 1;
                let place = Place { topic, partition, batch: header.as_batch(), number: *printed };
                let (record, metadata) =
                    if is_metadata { metadata_record::shown(record, &batch) } else { (record, None) };
                let written = match metadata.filter(|_| arguments.format.is_none()) {
                    Some(text) => writeln!(output, "  {}\t{}\t{text}", record.offset, record.timestamp),
                    None => format.write(output, place, &record),
                };
                written.map_err(|error| Failure::output(&error))?;
            }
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
