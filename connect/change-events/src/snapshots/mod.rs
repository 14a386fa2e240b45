//! Incremental snapshots: a table is read in chunks, by its key, while the stream goes on.
//!
//! A chunk waits until the stream has reached the place in the log at which it was read. A change of one of its rows meanwhile takes
//! the row out, because the record of the change has the row. The database is never written.
//!
//! *Invariant:* no row of a chunk is older than a record before it. The source reads a chunk only in a view that has all streamed changes.

mod added_tables;
mod signals;
#[cfg(test)]
mod snapshots_test;

use std::collections::{BTreeMap, VecDeque};

use connect_model::{Data, Map, Text, Value};
use connector::{Fault, Gauge, Notices};
use serde_json::{Value as Json, json};

use crate::events::{Event, Shape};

/// The member of an offset with the state.
const STATE: &str = "milena_snapshots";
/// The member in which `milena connector snapshot` leaves an array of signals.
const REQUESTS: &str = "milena_signals";
/// The member with the lists of captured tables; empty if they are too long.
const LISTS: &str = "milena_tables";
const OF_DEBEZIUM: &str = "incremental_snapshot_collections";
const CHUNK_BYTES_MAX: usize = 8 << 20;

/// The snapshot of one table.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Job {
    /// `schema.table`.
    pub table: String,
    /// A condition in SQL, without a semicolon.
    pub condition: Option<String>,
    /// Changes whenever the values of `last` would stand for another place.
    order: String,
    last: Vec<String>,
    rows: i64,
}

/// Rows in the order of their key.
#[derive(Default)]
pub struct Chunk {
    rows: Vec<Option<(Data, Value)>>,
    bytes: usize,
    last: Vec<String>,
}

#[derive(Default)]
pub struct Snapshots {
    jobs: VecDeque<Job>,
    /// Those whose patterns are not compared with the tables yet.
    signals: Vec<Json>,
    is_paused: bool,
    /// Where the topic of signals is read next.
    pub(crate) signal_offset: Option<i64>,
    lists: Option<Text>,
    window: Option<Window>,
}

/// A chunk of the first job, which waits for the stream.
struct Window {
    shape: Shape,
    order: String,
    chunk: Chunk,
    is_last: bool,
    /// The place of each row, by the text of its key.
    places: BTreeMap<String, usize>,
}

impl Job {
    /// The last row that was read in this order; empty at the beginning.
    pub fn last(&self, order: &str) -> &[String] {
        if self.order == order { &self.last } else { &[] }
    }
}

impl Chunk {
    /// Adds a row, whose place in the order is `place`. A chunk that is large enough leaves further rows to the next one.
    pub fn add(&mut self, Event { key, after, .. }: Event, place: Vec<String>) {
        if self.bytes < CHUNK_BYTES_MAX {
            self.bytes += after.size_bytes();
            self.rows.push(Some((key, after)));
            self.last = place;
        }
    }
}

impl Snapshots {
    /// The state in an offset. The tables that Debezium has not finished begin again.
    pub fn of_offset(offset: &Map) -> Result<Self, Fault> {
        let member = |name: &str| match offset.get(name).and_then(Value::as_str) {
            None => Ok(Json::Null),
            Some(text) => serde_json::from_str(text).map_err(|_| {
                Fault::lasting(
                    format!("the member {name} of the offset is no JSON"),
                    "stop the connector, and remove it",
                )
            }),
        };
        let state = member(STATE)?;
        let job = |job: &Json| Job {
            table: job["table"].as_str().unwrap_or_default().into(),
            condition: job["condition"].as_str().map(Into::into),
            order: job["order"].as_str().unwrap_or_default().into(),
            last: signals::texts(&job["last"]).map(Into::into).collect(),
            rows: job["rows"].as_i64().unwrap_or(0),
        };
        let mut signals = [signals::items(&state["signals"]), signals::items(&member(REQUESTS)?)].concat();
        signals.extend(
            offset.get(OF_DEBEZIUM).and_then(Value::as_str).into_iter().flat_map(signals::of_debezium),
        );
        Ok(Self {
            jobs: signals::items(&state["jobs"]).iter().map(job).collect(),
            signals,
            is_paused: state["paused"] == true,
            signal_offset: state["signal_offset"].as_i64(),
            lists: offset.get(LISTS).and_then(Value::as_str).map(Into::into),
            window: None,
        })
    }

    pub(crate) fn describe(&self, offset: &mut Map) {
        if let Some(lists) = &self.lists {
            *offset.entry(LISTS) = lists.clone().into();
        }
        if self.jobs.is_empty() && self.signals.is_empty() && self.signal_offset.is_none() {
            return;
        }
        let job = |Job { table, condition, order, last, rows }: &Job| json!({ "table": table, "condition": condition, "order": order, "last": last, "rows": rows });
        let jobs = Json::from_iter(self.jobs.iter().map(job));
        let state = json!({ "jobs": jobs, "signals": self.signals, "paused": self.is_paused, "signal_offset": self.signal_offset });
        *offset.entry(STATE) = state.to_string().into();
    }

    /// Whether [`Self::obey`] or a chunk for [`Self::next`] is due.
    pub fn has_work(&self) -> bool {
        self.has_signals() || self.next().is_some()
    }

    pub fn has_signals(&self) -> bool {
        !self.signals.is_empty()
    }

    /// The job that needs a chunk.
    pub fn next(&self) -> Option<&Job> {
        self.jobs.front().filter(|_| self.window.is_none() && !self.is_paused)
    }

    /// Whether a chunk waits for the stream.
    pub fn is_open(&self) -> bool {
        self.window.is_some()
    }

    /// Takes the chunk of the next job, for which `asked` rows were selected.
    pub fn open(&mut self, shape: Shape, order: String, chunk: Chunk, asked: usize) {
        let places =
            chunk.rows.iter().flatten().enumerate().map(|(at, (key, _))| (identity(key), at)).collect();
        let is_last = chunk.rows.len() < asked && chunk.bytes < CHUNK_BYTES_MAX;
        self.window = Some(Window { shape, order, chunk, is_last, places });
    }

    /// Ends the next job, because its table cannot be read.
    pub fn give_up(&mut self, fault: &Fault, notices: &Notices) {
        if let Some(job) = self.jobs.pop_front() {
            let remedy = fault.remedy.as_deref().unwrap_or_default();
            notices.warn(
                &subject(&job.table),
                format_args!("is given up after {} rows: {}; {remedy}", job.rows, fault.cause),
            );
        }
        self.show(notices);
    }

    /// Drops the chunk that waits, which is then read again.
    pub fn discard(&mut self) {
        self.window = None;
    }

    /// A change in the stream. The chunk keeps the row, with its new values, if no record will have the whole row.
    pub(crate) fn notice(&mut self, shape: &Shape, event: &Event, is_skipped: bool) {
        let Some(window) = self.window.as_mut().filter(|window| window.shape.path == shape.path) else {
            return;
        };
        let [own, other] = [&window.shape, shape]
            .map(|shape| shape.row_fields().iter().map(|it| (it.name(), it.schema().kind())));
        if event.operation == "t" || !own.eq(other) {
            return self.discard();
        }
        let Some(slot) = window.places.get(&identity(&event.key)).map(|at| &mut window.chunk.rows[*at])
        else {
            return;
        };
        match (&mut *slot, &event.after) {
            (Some((_, Value::Struct(old))), Value::Struct(new))
                if is_skipped || !event.lacking.is_empty() =>
            {
                (0..new.len())
                    .filter(|at| !event.lacking.contains(at))
                    .for_each(|at| old[at] = new[at].clone());
            }
            (None, Value::Struct(_)) if is_skipped => *slot = Some((event.key.clone(), event.after.clone())),
            _ => *slot = None,
        }
    }

    /// The rows that are left. The job moves behind them.
    pub(crate) fn close(&mut self, notices: &Notices) -> Option<(Shape, Vec<(Data, Value)>)> {
        let Window { shape, order, chunk, is_last, .. } = self.window.take()?;
        let job = self.jobs.front_mut()?;
        (job.order, job.last, job.rows) = (order, chunk.last, job.rows + chunk.rows.len() as i64);
        if is_last {
            notices.note(&subject(&job.table), format_args!("is complete with {} rows", job.rows));
            self.jobs.pop_front();
        }
        self.show(notices);
        Some((shape, chunk.rows.into_iter().flatten().collect()))
    }

    fn show(&self, notices: &Notices) {
        notices.measure(Gauge::SnapshotTables, self.jobs.len() as i64);
        notices.measure(Gauge::SnapshotRows, self.jobs.front().map_or(0, |job| job.rows));
        if let Some(Job { table, rows, .. }) = self.jobs.front() {
            let (state, others) = (if self.is_paused { "is paused" } else { "runs" }, self.jobs.len() - 1);
            notices
                .note(&subject(table), format_args!("{state} after {rows} rows; further tables: {others}"));
        }
    }
}

fn subject(table: &str) -> String {
    format!("the incremental snapshot of {table}")
}

fn identity(key: &Data) -> String {
    format!("{:?}", key.value)
}
