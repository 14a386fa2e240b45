//! The task: one script for each batch. A record is taken only when Redis has answered for it.

use std::collections::VecDeque;
use std::time::Duration;

use connect_model::DataError;
use connect_model::settings::{Problems, Settings};
use connector::{
    Connector, Context, Directories, Fault, Feedback, Flush, Positions, Sink, SinkRecord, Step, Task,
    TaskContext,
};
use io::Blocking;
use types::TopicPartition;

use super::layout::Layout;
use super::target::{Replicas, Target};
use crate::id::{Ids, prefix, scope};
use crate::server::{Connection, Words};

const COMMIT_INTERVAL: Duration = Duration::from_secs(1);
/// Redis serves no other client during a script.
const RECORDS_MAX: usize = 500;

/// The settings name files, so they are read when the worker's directories are known.
#[derive(Clone)]
pub(super) struct RedisSink {
    pub(super) settings: Settings,
    pub(super) read: fn(&Settings, &Directories) -> Result<Target, Problems>,
    pub(super) retry_delay: Option<Duration>,
}

impl Connector for RedisSink {
    fn check(&self, context: &Context) -> Result<(), Problems> {
        (self.read)(&self.settings, &context.directories).map(drop)
    }

    fn first_retry_delay(&self) -> Option<Duration> {
        self.retry_delay
    }

    fn open<'a>(&'a self, task: &'a TaskContext<'a>) -> Step<'a, Task> {
        let Self { settings, read, .. } = self.clone();
        let directories = task.connector.directories.clone();
        Box::pin(async move {
            let ids = Ids::read(&settings)?.map(|ids| ids.of_task(task));
            let Target { server, layout, replicas } =
                Blocking::Threads.run(move || read(&settings, &directories)).await?;
            Ok(Task::Sink(Box::new(Writer {
                connection: Connection::new(server),
                layout,
                replicas,
                ids,
                prefix: prefix(&scope(task)) + "written:",
            })))
        })
    }
}

struct Writer {
    connection: Connection,
    layout: Layout,
    replicas: Option<Replicas>,
    ids: Option<Ids>,
    /// The beginning of the marks of ids.
    prefix: String,
}

impl Writer {
    /// The script for the first records. It ends before a record that is rejected, which is removed.
    fn script(&mut self, records: &mut VecDeque<SinkRecord>, feedback: &mut Feedback) -> Words {
        let lifetime_seconds = self.ids.as_ref().map_or(0, |ids| ids.lifetime.as_secs());
        let (mut keys, mut arguments, mut count) =
            (Words::default(), Words::of([lifetime_seconds.to_string()]), 0);
        while let Some(each) = records.get(count)
            && count < RECORDS_MAX
            && feedback.rejected.is_empty()
        {
            let write = self
                .layout
                .write(&each.record)
                .map_err(|error| feedback.rejected.push((each.origin.clone(), error)));
            let Ok(write) = write else {
                records.remove(count);
                continue;
            };
            keys.push(write.key);
            if let Some(ids) = &mut self.ids {
                // Without a mark, a repeated tombstone would delete a later value, which is not written again.
                let id = ids.of(each).unwrap_or_else(|| ids.position(&each.origin));
                keys.push([self.prefix.as_bytes(), &id].concat());
            }
            arguments.push(write.verb);
            arguments.push(write.ttl_seconds.to_string());
            arguments.push(write.arguments.count().to_string());
            arguments.append(&write.arguments);
            count += 1;
        }
        Words::eval(include_str!("write.lua"), &keys, &arguments)
    }

    async fn await_replicas(&mut self) -> Result<(), Fault> {
        let Some(Replicas { count, timeout_ms }) = self.replicas else { return Ok(()) };
        let [found] =
            self.connection.call(&Words::of(["WAIT", &count.to_string(), &timeout_ms.to_string()])).await?;
        match found.parse().unwrap_or(0) {
            found if count <= found => Ok(()),
            found => Err(self.connection.delay(format!("{found} of {count} replicas confirm the writes"))),
        }
    }

    /// Whether Redis can take other records after this error.
    fn is_about_record(&self, error: &str) -> bool {
        let has_other_type = error.starts_with("WRONGTYPE") || error.contains("wrong Redis type");
        let has_bad_time = error.contains("TSDB") && error.to_lowercase().contains("timestamp");
        has_other_type && !self.layout.command.is_for_collection() || has_bad_time
    }
}

impl Sink for Writer {
    fn assigned<'a>(&'a mut self, _: &'a [TopicPartition], feedback: &'a mut Feedback) -> Step<'a> {
        if let Some(ids) = &mut self.ids {
            ids.learn_topics(feedback);
        }
        Box::pin(async { Ok(()) })
    }

    fn put<'a>(&'a mut self, records: &'a mut VecDeque<SinkRecord>, feedback: &'a mut Feedback) -> Step<'a> {
        Box::pin(async move {
            feedback.flush_within = Some(COMMIT_INTERVAL);
            // While replicas are missing, each attempt would append the same records again.
            self.await_replicas().await?;
            let script = self.script(records, feedback);
            let [done, copies, error] = self.connection.call(&script).await?;
            self.await_replicas().await?;
            if let Some((ids, first)) = self.ids.as_ref().zip(records.front()) {
                ids.count_copies(copies.parse().unwrap_or(0), &first.origin);
            }
            records.drain(..records.len().min(done.parse().unwrap_or(0)));
            if self.is_about_record(&error) {
                feedback
                    .rejected
                    .extend(records.pop_front().map(|each| (each.origin, DataError::new(error))));
            } else if !error.is_empty() {
                return Err(self.connection.refused(&error));
            }
            Ok(())
        })
    }

    fn flush<'a>(&'a mut self, _: Flush, _: &'a mut Positions, _: &'a mut Feedback) -> Step<'a> {
        Box::pin(async { Ok(()) })
    }
}
