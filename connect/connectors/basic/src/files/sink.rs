//! Appends the value of each record to a file, as a line.

use std::collections::VecDeque;
use std::fs::{File, TryLockError};
use std::io::Write;
use std::os::unix::fs::FileExt;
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
        let written = self.write(lines);
        _ = self.file.unlock();
        written.map_err(|error| unusable(&self.name, error))?;
        Ok(self)
    }

    /// First ends a line that a crash has torn; its record comes again. The running write of another task looks torn, too, so
    /// writers hold a shared lock, where the file system has locks.
    fn write(&self, lines: &str) -> std::io::Result<()> {
        let is_alone = || !matches!(self.file.try_lock(), Err(TryLockError::WouldBlock));
        if self.ends_within_line()? && is_alone() && self.ends_within_line()? {
            (&self.file).write_all(b"\n")?;
        } else {
            _ = self.file.lock_shared();
        }
        (&self.file).write_all(lines.as_bytes())
    }

    /// False for a file that the worker may only write.
    fn ends_within_line(&self) -> std::io::Result<bool> {
        let Some(position) = self.file.metadata()?.len().checked_sub(1) else { return Ok(false) };
        let mut last = [0];
        let read = File::open(&self.path).and_then(|file| file.read_exact_at(&mut last, position));
        Ok(read.is_ok() && last != *b"\n")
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

    fn open(directory: &Path) -> Arc<Target> {
        let directories =
            Directories { roots: vec![directory.canonicalize().unwrap()], withheld: Vec::new() };
        Target::open("out".into(), directories).unwrap()
    }

    #[test]
    fn a_torn_line_is_ended_unless_its_writer_is_alive() {
        let scratch = tempfile::tempdir().unwrap();
        let path = scratch.path().join("out");
        fs::write(&path, "tor").unwrap();
        let target = open(scratch.path()).append("torn\n").unwrap().append("next\n").unwrap();
        let mut other = create(&path).unwrap();
        other.try_lock_shared().unwrap();
        other.write_all(b"busy").unwrap();
        target.append("").unwrap();
        assert_eq!(fs::read_to_string(path).unwrap(), "tor\ntorn\nnext\nbusy");
    }

    #[test]
    fn lines_follow_the_name_of_a_file_that_is_rotated_or_removed() {
        let scratch = tempfile::tempdir().unwrap();
        let path = |name| scratch.path().join(name);
        let read = |name| fs::read_to_string(path(name)).unwrap();
        let target = open(scratch.path()).append("1").unwrap();
        fs::rename(path("out"), path("old")).unwrap();
        fs::write(path("out"), "").unwrap();
        let target = target.append("2").unwrap();
        assert_eq!([read("old"), read("out")], ["1", "2"]);
        fs::remove_file(path("out")).unwrap();
        target.append("3").unwrap();
        assert_eq!(read("out"), "3");
    }
}
