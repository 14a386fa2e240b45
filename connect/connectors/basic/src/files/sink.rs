//! Appends the value of each record to a file, as a line.

use std::collections::VecDeque;
use std::fs::File;
use std::io::Write;
use std::sync::Arc;
use std::time::Duration;

use connect_model::settings::{Key, Plugin, Problems};
use connector::{
    Class, Connector, Context, Feedback, Flush, Kind, Positions, Sink, SinkRecord, Step, Task, TaskContext,
};
use io::Blocking;

use super::{path_of, unusable};

pub(crate) static CLASS: Class = Class {
    plugin: Plugin {
        class: "org.apache.kafka.connect.file.FileStreamSinkConnector",
        summary: "Appends each value to a file, as Java prints it. At least once: offsets are committed after a sync of the file.",
        keys: &[Key::string("file", "The file, on the machine of each task.").required()],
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
        let (name, directories) = (self.name.clone(), task.connector.directories.clone());
        Box::pin(Blocking::Threads.run(move || {
            let path = path_of(&directories, &name)?;
            let file = File::options()
                .create(true)
                .append(true)
                .open(&path)
                .map_err(|error| unusable(&name, error))?;
            // A new file survives a loss of power only if its directory is synced, too.
            File::open(path.with_file_name("."))
                .and_then(|directory| directory.sync_all())
                .map_err(|error| unusable(&name, error))?;
            Ok(Task::Sink(Box::new(Appender { name, file: Arc::new(file) })))
        }))
    }
}

struct Appender {
    name: String,
    file: Arc<File>,
}

impl Appender {
    fn with_file(&self, work: impl FnOnce(&File) -> std::io::Result<()> + Send + 'static) -> Step<'_> {
        let file = self.file.clone();
        Box::pin(async {
            Blocking::Threads.run(move || work(&file)).await.map_err(|error| unusable(&self.name, error))
        })
    }
}

impl Sink for Appender {
    fn put<'a>(&'a mut self, records: &'a mut VecDeque<SinkRecord>, feedback: &'a mut Feedback) -> Step<'a> {
        feedback.flush_within = Some(SYNC_INTERVAL);
        // One write, so that the lines of several tasks do not mix.
        let lines: String = records.drain(..).map(|each| each.record.value.to_string() + "\n").collect();
        self.with_file(move |mut file| file.write_all(lines.as_bytes()))
    }

    fn flush<'a>(&'a mut self, _: Flush, _: &'a mut Positions, _: &'a mut Feedback) -> Step<'a> {
        self.with_file(File::sync_data)
    }
}
