//! Starts and stops the tasks of the trail: one for each destination, and one that ends intervals.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use audit::{Destination, Journal, SettingError, Settings};
use io::{Blocking, Clock, Entropy, TaskSet};
use tokio::task::JoinError;
use types::Mutex;

use crate::file::FileWriter;
use crate::noted_cache::NotedCache;
use crate::trail::{Shared, Trail};
use crate::writer::{self, Writer};

/// What a trail needs of its process.
pub struct Setup<'a> {
    /// `None` for a service that runs without a node.
    pub node: Option<i32>,
    /// Where the file must not be.
    pub data_directories: &'a [PathBuf],
    /// For the times of events.
    pub clock: Clock,
    /// Not used if the trail is off.
    pub entropy: &'a Entropy,
    /// For the file.
    pub blocking: Blocking,
}

/// Owns the tasks of a trail, which end if it is dropped.
pub struct TrailDriver {
    trail: Trail,
    /// By destination.
    writers: [TaskSet<()>; 2],
    intervals: TaskSet<()>,
}

impl TrailDriver {
    /// Starts the trail in the current runtime, unless it is off. Lines for the topic wait for [`Self::connect_topic`].
    ///
    /// # Errors
    /// If the file cannot be opened, or is in a data directory.
    pub fn start(settings: &Settings, setup: Setup<'_>) -> Result<Self, SettingError> {
        let mut driver = Self {
            trail: Trail::default(),
            writers: [TaskSet::new(), TaskSet::new()],
            intervals: TaskSet::new(),
        };
        if settings.kinds.is_empty() {
            return Ok(driver);
        }
        let Setup { node, data_directories, clock, entropy, blocking } = setup;
        let shared = Arc::new(Shared {
            kinds: settings.kinds,
            noted: NotedCache::new(),
            journal: Mutex::new(Journal::new(settings, node, entropy.next_u64(), clock.now_ms())),
            clock,
            interval_begun: Default::default(),
            lines_added: Default::default(),
        });
        if let Some(path) = &settings.file {
            let wrong =
                |error| SettingError { key: Settings::FILE, reason: format!("{}: {error}", path.display()) };
            let file = FileWriter::new(path, data_directories, blocking).map_err(wrong)?;
            driver.writers[Destination::File as usize].spawn(writer::run(
                shared.clone(),
                Destination::File,
                Box::new(file),
            ));
        }
        driver.intervals.spawn(end_intervals(shared.clone(), settings.interval));
        driver.trail = Trail(Some(shared));
        Ok(driver)
    }

    /// The handle for events.
    pub fn trail(&self) -> &Trail {
        &self.trail
    }

    /// Begins to write the topic, if the settings name one. Must be called at most once.
    pub fn connect_topic(&mut self, writer: Box<dyn Writer>) {
        if let Some(shared) = &self.trail.0 {
            self.writers[Destination::Topic as usize].spawn(writer::run(
                shared.clone(),
                Destination::Topic,
                writer,
            ));
        }
    }

    /// Returns if a task has panicked. May be dropped and called again.
    #[io::boxed]
    pub async fn failed(&mut self) -> JoinError {
        let [file, topic] = &mut self.writers;
        loop {
            let ended = tokio::select! {
                biased;
                Some(ended) = file.join_next() => ended,
                Some(ended) = topic.join_next() => ended,
                Some(ended) = self.intervals.join_next() => ended,
                else => std::future::pending().await,
            };
            if let Err(panic) = ended {
                return panic;
            }
        }
    }

    /// Writes the sums and all that waits, within `limit` for each destination. One that does not take it all lacks the line `stopped`.
    #[io::boxed]
    pub async fn stop(mut self, limit: Duration) {
        for destination in Destination::ALL {
            self.stop_writing(destination, limit).await;
        }
    }

    /// As [`Self::stop`] for one destination, while the other goes on.
    #[io::boxed]
    pub async fn stop_writing(&mut self, destination: Destination, limit: Duration) {
        let Some(shared) = &self.trail.0 else { return };
        shared.journal.lock().stop(destination, shared.clock.now_ms());
        shared.wake_writers();
        let writer = &mut self.writers[destination as usize];
        if tokio::time::timeout(limit, writer.join_next()).await.is_err() {
            writer.shutdown().await;
            let events = self.trail.counters(destination).unwrap_or_default().waiting;
            tracing::warn!(to = destination.name(), events, "the end of the audit trail is missing");
        }
    }
}

async fn end_intervals(shared: Arc<Shared>, interval: Duration) {
    loop {
        shared.interval_begun.notified().await;
        tokio::time::sleep(interval).await;
        shared.journal.lock().end_interval();
        // In this order, no fingerprint outlasts the interval of its line.
        shared.noted.clear();
        shared.wake_writers();
    }
}
