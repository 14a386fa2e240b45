//! Follows a file, and makes a record of each line.

use std::fs::File;
use std::io::{BufRead, BufReader, ErrorKind, Read, Seek, SeekFrom};
use std::sync::Arc;
use std::time::Duration;

use connect_model::settings::{Key, Plugin, Problems};
use connect_model::{Data, Map, Record, Text, Type, Value};
use connector::{
    Batch, Class, Connector, Context, Directories, Fault, Kind, Notices, Offsets, Outlet, Plan, Source, Step,
    Task, TaskContext,
};
use io::{Blocking, Clock};
use types::text::without_bom;

use super::place::Place;
use super::{is_at, path_of, unusable};

pub(crate) static CLASS: Class = Class {
    plugin: Plugin {
        class: "org.apache.kafka.connect.file.FileStreamSourceConnector",
        summary: "Follows a file in UTF-8, and makes a string of each complete line. One task; exactly once is possible.",
        keys: &[
            Key::string(
                "file",
                "The file. The task waits until it exists. It fails if the file is cut, or after the last line of one that is removed or replaced.",
            )
            .required(),
            Key::string("topic", "The topic for the lines.").required(),
            Key::int("batch.size", "The most lines in a batch.").default("2000").range(1, 100_000),
        ],
        create: |settings| {
            let (name, topic) = (settings.filled("file")?, settings.filled("topic")?);
            let skips_bad_lines = settings.text("errors.tolerance") == Some("all");
            Ok(Box::new(FileSource { name, topic, lines_max: settings.get("batch.size")?, skips_bad_lines }))
        },
    },
    kind: Kind::Source,
    task_class: "org.apache.kafka.connect.file.FileStreamSourceTask",
    defaults: &[],
};

/// The pause at the end of the file.
const IDLE_TIME: Duration = Duration::from_millis(250);
/// A writer can be in the middle of a line, so the warning about it comes only after this number of pauses.
const UNFINISHED_READS_MAX: u64 = 20;
/// Also the limit of a line.
const BATCH_BYTES_MAX: u64 = 16 << 20;

#[derive(Clone)]
struct FileSource {
    name: Text,
    topic: Text,
    lines_max: usize,
    skips_bad_lines: bool,
}

impl FileSource {
    fn partition(&self) -> Map {
        Map::from_iter([("filename", self.name.clone())])
    }
}

impl Connector for FileSource {
    fn check(&self, context: &Context) -> Result<(), Problems> {
        path_of(&context.directories, &self.name).map(drop)
    }

    fn plan<'a>(&'a self, _: &'a Context) -> Step<'a, Plan> {
        Box::pin(async { Ok(Plan::equal(1)) })
    }

    fn open<'a>(&'a self, task: &'a TaskContext<'a>) -> Step<'a, Task> {
        Box::pin(async {
            let place = Place::of_offsets(&task.offsets, &self.partition())?;
            let directories = task.connector.directories.clone();
            let notices = task.connector.notices.clone();
            Ok(Task::Source(Box::new(Reader {
                source: self.clone(),
                directories,
                place,
                file: None,
                unfinished_reads: 0,
                notices,
            })))
        })
    }

    fn is_exactly_once(&self) -> bool {
        true
    }

    fn alter_offsets<'a>(&'a self, changes: &'a Offsets) -> Step<'a> {
        Box::pin(async {
            for (partition, _) in changes.iter() {
                if changes.number(partition, "position")?.is_some()
                    && partition.get("filename").and_then(Value::as_str).is_none()
                {
                    return Err(Fault::lasting(
                        "a partition has no filename",
                        "use the value of the setting file",
                    ));
                }
            }
            Ok(())
        })
    }
}

#[derive(Clone)]
struct Reader {
    source: FileSource,
    directories: Directories,
    place: Place,
    /// Stays open, so that its last lines can be read after a rotation.
    file: Option<Arc<File>>,
    /// The reads in a row that have found only a part of a line.
    unfinished_reads: u64,
    notices: Notices,
}

impl Source for Reader {
    fn run<'a>(&'a mut self, outlet: &'a mut Outlet) -> Step<'a> {
        Box::pin(async move {
            loop {
                let mut reader = self.clone();
                // The span names the connector in the log.
                let span = tracing::Span::current();
                let (lines, reader) = Blocking::Threads
                    .run(move || span.in_scope(|| reader.next_lines()).map(|lines| (lines, reader)))
                    .await?;
                *self = reader;
                if lines.is_empty() {
                    tokio::time::sleep(IDLE_TIME).await;
                    continue;
                }
                let blank = Record {
                    topic: self.source.topic.clone(),
                    timestamp_ms: Some(Clock::System.now_ms()),
                    ..Record::default()
                };
                let records = lines
                    .into_iter()
                    .map(|line| Record { value: Data::new(Type::String, line), ..blank.clone() })
                    .collect();
                outlet
                    .send(Batch {
                        records,
                        offsets: Offsets::of(self.source.partition(), self.place.offset()),
                        ..Batch::default()
                    })
                    .await;
            }
        })
    }
}

impl Reader {
    fn next_lines(&mut self) -> Result<Vec<Text>, Fault> {
        let name = self.source.name.clone();
        let failed = |error| unusable(&name, error);
        let path = path_of(&self.directories, &name)?;
        // Only a new handle shows what other machines have written to a file of NFS.
        let opened = File::open(&path);
        if let Some(former) = self.file.clone()
            && !is_at(&former, &path).map_err(failed)?
        {
            let lines = self.read(&former)?;
            // Its writer can still add lines, and further files can have come and gone, so a person has to look.
            if self.place.position > 0 {
                return if lines.is_empty() { Err(self.replaced()) } else { Ok(lines) };
            }
        }
        let file = match opened {
            Err(error) if error.kind() == ErrorKind::NotFound => {
                return Err(Fault::temporary(format!("{name} does not exist")));
            }
            opened => Arc::new(opened.map_err(failed)?),
        };
        self.file = Some(file.clone());
        self.read(&file)
    }

    fn replaced(&self) -> Fault {
        Fault::lasting(
            format!(
                "{} was cut or replaced after {} bytes had been read",
                self.source.name, self.place.position
            ),
            "to read it from the start, stop the connector, delete its offsets, and resume it",
        )
    }

    fn read(&mut self, mut file: &File) -> Result<Vec<Text>, Fault> {
        let name = &self.source.name;
        let position = self.place.position;
        let failed = |error| unusable(name, error);
        file.seek(SeekFrom::Start(position)).map_err(failed)?;
        let mut rest = BufReader::new(file).take(BATCH_BYTES_MAX);
        let mut lines = Vec::new();
        let mut line = Vec::new();
        let mut read_bytes = 0;
        while lines.len() < self.source.lines_max {
            line.clear();
            let length = rest.read_until(b'\n', &mut line).map_err(failed)? as u64;
            let Some(text) = line.strip_suffix(b"\n") else {
                if length == BATCH_BYTES_MAX {
                    let cause =
                        format!("{name}: the line at byte {} has more than 16 MiB", position + read_bytes);
                    return Err(Fault::lasting(
                        cause,
                        "stop the connector, set its position behind the line, and resume it",
                    ));
                }
                break;
            };
            let place = || format!("the line at byte {}", position + read_bytes);
            let text = if position + read_bytes == 0 { without_bom(text) } else { text };
            match str::from_utf8(text.strip_suffix(b"\r").unwrap_or(text)) {
                Ok(text) => lines.push(text.into()),
                Err(_) if self.source.skips_bad_lines => {
                    self.notices.dropped("a line that is not UTF-8", 1, place())
                }
                // The lines before it are sent first.
                Err(_) if !lines.is_empty() => break,
                Err(_) => {
                    let remedy = "convert the file to UTF-8; or stop the connector, set its position behind the line, and resume it";
                    return Err(Fault::lasting(format!("{name}: {} is not UTF-8", place()), remedy));
                }
            }
            read_bytes += length;
        }
        self.place = self.place.advanced(file, read_bytes).map_err(failed)?.ok_or_else(|| self.replaced())?;
        self.unfinished_reads =
            if lines.is_empty() && !line.is_empty() { self.unfinished_reads + 1 } else { 0 };
        if self.unfinished_reads > UNFINISHED_READS_MAX {
            self.notices.warn("file", format_args!("its last {} bytes wait for a line feed", line.len()));
        } else {
            self.notices.clear("file");
        }
        Ok(lines)
    }
}

#[cfg(test)]
#[path = "source_test.rs"]
mod tests;
