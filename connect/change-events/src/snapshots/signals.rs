//! Debezium's signals, which begin, stop, pause and resume snapshots. Each is an object with `type` and `data`.

use connect_model::Value;
use connect_model::settings::FromSetting;
use connector::Notices;
use serde_json::{Value as Json, json};

use super::{Job, Snapshots, subject};
use crate::settings::Patterns;

/// Signals and jobs are stored in each offset.
const QUEUE_MAX: usize = 2000;
const SIGNAL_BYTES_MAX: usize = 64 << 10;

impl Snapshots {
    /// Takes a row of the table of signals, with the columns id, type and data.
    pub(crate) fn add_row(&mut self, row: &Value) {
        let cell = |at: usize| {
            if let Value::Struct(cells) = row { cells.get(at).and_then(Value::as_str) } else { None }
        };
        self.add(
            json!({ "id": cell(0), "type": cell(1), "data": parsed(cell(2).unwrap_or("{}").as_bytes()) }),
        );
    }

    /// Takes the value of a record in the topic of signals.
    pub(crate) fn add_record(&mut self, value: &[u8]) {
        self.add(parsed(value));
    }

    fn add(&mut self, signal: Json) {
        // Debezium writes such rows for itself.
        if !signal["type"].as_str().is_some_and(|kind| kind.starts_with("snapshot-window-")) {
            self.signals.truncate(QUEUE_MAX);
            self.signals.push(if self.signals.len() < QUEUE_MAX { signal } else { Json::Null });
        }
    }

    /// Carries out the signals that have arrived. `tables` are the captured ones. A bad signal becomes a warning.
    pub fn obey(&mut self, tables: &[String], notices: &Notices) {
        for signal in std::mem::take(&mut self.signals) {
            match self.carry_out(&signal, tables, notices) {
                Ok(()) => notices.clear("the last signal"),
                Err(reason) => {
                    notices.warn("the last signal", format_args!("is ignored: {reason}"));
                    let id = signal["id"].as_str().unwrap_or("without an id");
                    notices.dropped("a signal cannot be carried out", 1, format_args!("{id:.100}: {reason}"));
                }
            }
        }
        self.show(notices);
    }

    fn carry_out(&mut self, signal: &Json, tables: &[String], notices: &Notices) -> Result<(), String> {
        let data = &signal["data"];
        let names = Vec::from_iter(texts(&data["data-collections"]));
        match signal["type"].as_str().filter(|_| !data.is_string()) {
            Some("execute-snapshot") if names.is_empty() => return Err("it has no data-collections".into()),
            Some("execute-snapshot") => {
                let mut jobs = Vec::new();
                for name in names {
                    let found = matching(name, tables)?;
                    if found.is_empty() {
                        notices.warn(&subject(&format!("{name:.200}")), "no captured table matches; see table.include.list");
                    }
                    for table in found {
                        jobs.push(Job { condition: condition(data, &table)?, table, ..Job::default() });
                    }
                }
                let chosen = Vec::from_iter(jobs.iter().map(|job| job.table.clone()));
                for entry in items(&data["additional-conditions"]) {
                    if matching(entry["data-collection"].as_str().unwrap_or_default(), &chosen)?.is_empty() {
                        return Err("one of its conditions is for none of its tables".into());
                    }
                }
                if self.jobs.len() + jobs.len() > QUEUE_MAX {
                    return Err(format!("more than {QUEUE_MAX} tables would wait"));
                }
                jobs.iter().for_each(|job| notices.note(&subject(&job.table), "waits"));
                for job in jobs {
                    // A table that has begun may have changed in the part that was read.
                    if !self.jobs.iter().skip(1).any(|waiting| *waiting == job) {
                        self.jobs.push_back(job);
                    }
                }
            }
            Some("stop-snapshot") => {
                let waiting = Vec::from_iter(self.jobs.iter().map(|job| job.table.clone()));
                for name in if names.is_empty() { vec![".*"] } else { names } {
                    for table in matching(name, &waiting)? {
                        notices.note(&subject(&table), "was stopped before its end");
                        self.jobs.retain(|job| job.table != table);
                    }
                }
                (self.window, self.is_paused) = (None, self.is_paused && !self.jobs.is_empty());
            }
            Some("pause-snapshot") => self.is_paused = !self.jobs.is_empty(),
            Some("resume-snapshot") => self.is_paused = false,
            Some("log") => tracing::info!(text = ?data["message"].as_str().unwrap_or_default(), "a signal"),
            _ => return Err("it needs the type execute-snapshot, stop-snapshot, pause-snapshot, resume-snapshot or log, and JSON as data".into()),
        }
        Ok(())
    }
}

/// A string stands for bytes that are no signal.
fn parsed(bytes: &[u8]) -> Json {
    serde_json::from_slice(bytes)
        .ok()
        .filter(|_| bytes.len() <= SIGNAL_BYTES_MAX)
        .unwrap_or_else(|| "".into())
}

/// The table with this name, or else those that it matches as a pattern. Quotes do not count.
fn matching(name: &str, tables: &[String]) -> Result<Vec<String>, String> {
    let name = name.replace(['"', '`'], "");
    if tables.contains(&name) {
        return Ok(vec![name]);
    }
    let patterns = Patterns::from_setting(&name)?;
    let matches =
        |table: &String| patterns.matches(table).map(|is_meant| is_meant.then(|| table.clone())).transpose();
    tables.iter().filter_map(matches).collect::<Result<_, _>>().map_err(|fault| fault.cause)
}

fn condition(data: &Json, table: &String) -> Result<Option<String>, String> {
    let mut condition = data["additional-condition"].as_str();
    for entry in items(&data["additional-conditions"]) {
        if !matching(entry["data-collection"].as_str().unwrap_or_default(), std::slice::from_ref(table))?
            .is_empty()
        {
            condition = entry["filter"].as_str();
        }
    }
    match condition.filter(|text| !text.trim().is_empty()) {
        Some(text) if text.contains(';') => Err("its condition has a semicolon".into()),
        other => Ok(other.map(Into::into)),
    }
}

/// The signals for the tables in an offset of Debezium: JSON, or in its first releases names between commas.
pub(super) fn of_debezium(text: &str) -> Vec<Json> {
    let signal = |table: &str, condition: &Json| json!({ "type": "execute-snapshot", "data": { "data-collections": [table], "additional-condition": condition } });
    let of_entry = |entry: &Json| {
        let table = entry["incremental_snapshot_collections_id"].as_str().unwrap_or_default();
        signal(table, &entry["incremental_snapshot_collections_additional_condition"])
    };
    match serde_json::from_str(text) {
        Ok(entries) => items(&entries).iter().map(of_entry).collect(),
        Err(_) => text.split_terminator(',').map(|table| signal(table, &Json::Null)).collect(),
    }
}

pub(super) fn items(json: &Json) -> &[Json] {
    json.as_array().map_or(&[], Vec::as_slice)
}

pub(super) fn texts(json: &Json) -> impl Iterator<Item = &str> {
    items(json).iter().filter_map(Json::as_str)
}
