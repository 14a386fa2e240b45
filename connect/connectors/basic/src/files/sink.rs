//! Appends the value of each record to a file, as a line.

use std::collections::VecDeque;
use std::fs::File;
use std::io::Write;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use connect_model::settings::{Key, Plugin, Problems};
use connector::{
    Class, Connector, Context, Directories, Fault, Feedback, Flush, Kind, Positions, Sink, SinkRecord, Step,
    Task, TaskContext,
};
use io::Blocking;

use super::{is_at, path_of, unusable};

pub(crate) static CLASS: Class = Class {
    plugin: Plugin {
        class: "org.apache.kafka.connect.file.FileStreamSinkConnector",
        summary: "Appends each value to a file, as Java prints it. At least once: offsets are committed after a sync of the file.",
        keys: &[Key::string("file", "The file, on the machine of each task. It may be rotated.").required()],
        create: |settings| Ok(Box::new(FileSink { name: settings.filled("file")? })),
    },
    kind: Kind::Sink,
    task_class: "org.apache.kafka.connect.file.FileStreamSinkTask",
    defaults: &[],
};

/// Limits the lines that a crash repeats.
const SYNC_INTERVAL: Duration = Duration::from_secs(1);

struct FileSink {
    name: String,
}

impl Connector for FileSink {
    fn check(&self, context: &Context) -> Result<(), Problems> {
        path_of(&context.directories, &self.name).map(drop)
    }

    fn open<'a>(&'a self, task: &'a TaskContext<'a>) -> Step<'a, Task> {
        let name = self.name.clone();
        let directories = task.connector.directories.clone();
        Box::pin(
            Blocking::Threads
                .run(move || Ok(Task::Sink(Box::new(Appender(Target::open(name, directories)?))))),
        )
    }
}

/// The open file. Its methods block.
struct Target {
    name: String,
    directories: Directories,
    path: PathBuf,
    file: File,
}

impl Target {
    fn open(name: String, directories: Directories) -> Result<Arc<Self>, Fault> {
        let path = path_of(&directories, &name)?;
        let file = create(&path).map_err(|error| unusable(&name, error))?;
        Ok(Arc::new(Self { name, directories, path, file }))
    }

    /// Returns the file that has got the lines. Nobody would find them in one that was rotated away or removed.
    fn append(mut self: Arc<Self>, lines: &str) -> Result<Arc<Self>, Fault> {
        if !is_at(&self.file, &self.path).map_err(|error| unusable(&self.name, error))? {
            self.sync()?;
            self = Self::open(self.name.clone(), self.directories.clone())?;
        }
        (&self.file).write_all(lines.as_bytes()).map_err(|error| unusable(&self.name, error))?;
        Ok(self)
    }

    fn sync(&self) -> Result<(), Fault> {
        self.file.sync_data().map_err(|error| unusable(&self.name, error))
    }
}

fn create(path: &Path) -> std::io::Result<File> {
    let file = File::options().create(true).append(true).open(path)?;
    // A new file survives a loss of power only if its directory is synced, too.
    File::open(path.with_file_name("."))?.sync_all()?;
    Ok(file)
}

struct Appender(Arc<Target>);

impl Sink for Appender {
    fn put<'a>(&'a mut self, records: &'a mut VecDeque<SinkRecord>, feedback: &'a mut Feedback) -> Step<'a> {
        feedback.flush_within = Some(SYNC_INTERVAL);
        // One write, so that the lines of several tasks do not mix.
        let lines: String = records.drain(..).map(|each| each.record.value.to_string() + "\n").collect();
        let target = self.0.clone();
        Box::pin(async move {
            self.0 = Blocking::Threads.run(move || target.append(&lines)).await?;
            Ok(())
        })
    }

    fn flush<'a>(&'a mut self, _: Flush, _: &'a mut Positions, _: &'a mut Feedback) -> Step<'a> {
        let target = self.0.clone();
        Box::pin(Blocking::Threads.run(move || target.sync()))
    }
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn lines_follow_the_name_of_a_file_that_is_rotated_or_removed() {
        let scratch = tempfile::tempdir().unwrap();
        let path = |name| scratch.path().join(name);
        let read = |name| fs::read_to_string(path(name)).unwrap();
        let directories =
            Directories { roots: vec![scratch.path().canonicalize().unwrap()], withheld: Vec::new() };
        let target = Target::open("out".into(), directories).unwrap().append("1").unwrap();
        fs::rename(path("out"), path("old")).unwrap();
        fs::write(path("out"), "").unwrap();
        let target = target.append("2").unwrap();
        assert_eq!([read("old"), read("out")], ["1", "2"]);
        fs::remove_file(path("out")).unwrap();
        target.append("3").unwrap();
        assert_eq!(read("out"), "3");
    }
}
