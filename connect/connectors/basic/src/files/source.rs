//! Follows a file, and makes a record of each line.

use std::fs::File;
use std::io::{BufRead, BufReader, ErrorKind, Read, Seek, SeekFrom};
use std::os::unix::fs::MetadataExt;
use std::time::Duration;

use connect_model::settings::{Key, Plugin, Problems};
use connect_model::{Data, Map, Record, Text, Type, Value};
use connector::{
    Batch, Class, Connector, Context, Directories, Fault, Kind, Offsets, Outlet, Plan, Source, Step, Task,
    TaskContext,
};
use io::{Blocking, Clock};

use super::place::Place;
use super::{path_of, unusable};

pub(crate) static CLASS: Class = Class {
    plugin: Plugin {
        class: "org.apache.kafka.connect.file.FileStreamSourceConnector",
        summary: "Follows a file in UTF-8, and makes a string of each complete line. One task; exactly once is possible.",
        keys: &[
            Key::string(
                "file",
                "The file. The task waits until it exists, and fails if it is cut, removed or replaced.",
            )
            .required(),
            Key::string("topic", "The topic for the lines.").required(),
            Key::int("batch.size", "The most lines in a batch.").default("2000").range(1, 100_000),
        ],
        create: |settings| {
            let (name, topic) = (settings.filled("file")?, settings.filled("topic")?);
            Ok(Box::new(FileSource { name, topic, lines_max: settings.get("batch.size")? }))
        },
    },
    kind: Kind::Source,
    task_class: "org.apache.kafka.connect.file.FileStreamSourceTask",
    defaults: &[],
};

/// The pause at the end of the file.
const IDLE_TIME: Duration = Duration::from_millis(250);
/// Also the limit of a line.
const BATCH_BYTES_MAX: u64 = 16 << 20;

#[derive(Clone)]
struct FileSource {
    name: Text,
    topic: Text,
    lines_max: usize,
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
            Ok(Task::Source(Box::new(Reader { source: self.clone(), directories, place, inode: None })))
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
    inode: Option<u64>,
}

impl Source for Reader {
    fn run<'a>(&'a mut self, outlet: &'a mut Outlet) -> Step<'a> {
        Box::pin(async move {
            loop {
                let mut reader = self.clone();
                let (lines, reader) =
                    Blocking::Threads.run(move || reader.next_lines().map(|lines| (lines, reader))).await?;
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
    /// Opens the file each time, which shows whether it was replaced.
    fn next_lines(&mut self) -> Result<Vec<Text>, Fault> {
        let (name, position) = (&self.source.name, self.place.position);
        let failed = |error| unusable(name, error);
        let mut file = match File::open(path_of(&self.directories, name)?) {
            // Lines can have been added to the file before it was removed, so a person has to look.
            Err(error) if error.kind() == ErrorKind::NotFound && self.inode.is_some() && position > 0 => {
                return Err(Fault::lasting(
                    format!("{name} was removed after {position} bytes had been read"),
                    "to read a new file, stop the connector, delete its offsets, and resume it",
                ));
            }
            Err(error) if error.kind() == ErrorKind::NotFound => {
                return Err(Fault::temporary(format!("{name} does not exist")));
            }
            opened => opened.map_err(failed)?,
        };
        let replaced = || {
            Fault::lasting(
                format!("{name} was cut or replaced after {position} bytes had been read"),
                "to read it from the start, stop the connector, delete its offsets, and resume it",
            )
        };
        let inode = file.metadata().map_err(failed)?.ino();
        if *self.inode.get_or_insert(inode) != inode {
            return Err(replaced());
        }
        file.seek(SeekFrom::Start(position)).map_err(failed)?;
        let (mut rest, mut lines, mut line) =
            (BufReader::new(&file).take(BATCH_BYTES_MAX), Vec::new(), Vec::new());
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
            lines.push(String::from_utf8_lossy(text.strip_suffix(b"\r").unwrap_or(text)).into());
            read_bytes += length;
        }
        self.place = self.place.advanced(&file, read_bytes).map_err(failed)?.ok_or_else(replaced)?;
        Ok(lines)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_complete_lines_are_read_and_a_cut_or_rotated_file_fails() {
        let scratch = tempfile::tempdir().unwrap();
        let source = FileSource { name: "in".into(), topic: "lines".into(), lines_max: 2 };
        let directories =
            Directories { roots: vec![scratch.path().canonicalize().unwrap()], withheld: Vec::new() };
        let mut reader = Reader { source, directories, place: Place::default(), inode: None };
        assert!(reader.next_lines().unwrap_err().is_temporary());
        std::fs::write(scratch.path().join("in"), "ä\r\n\nthird\nunfinished").unwrap();
        assert_eq!(reader.next_lines().unwrap(), ["ä", ""]);
        assert_eq!(reader.next_lines().unwrap(), ["third"]);
        assert_eq!((reader.next_lines().unwrap().len(), reader.place.position), (0, 11));
        std::fs::write(scratch.path().join("in"), "new\n").unwrap();
        assert!(reader.next_lines().unwrap_err().cause.contains("was cut"));
        std::fs::rename(scratch.path().join("in"), scratch.path().join("old")).unwrap();
        assert!(!reader.next_lines().unwrap_err().is_temporary());
    }
}
