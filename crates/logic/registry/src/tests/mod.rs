//! Tests of the whole machine, and the topic on which they run. The expected values are model-labelled: they come
//! from reading Confluent's sources, not from running its registry.

mod compatibility_test;
mod conflicts_test;
mod delete_test;
mod formats_test;
mod leader_test;
mod metadata_test;
mod queries_test;
mod random_test;
mod records_test;
mod references_test;
mod register_test;
mod tags_test;
mod two_leaders_test;
mod validation_test;
mod work_test;

use std::collections::BTreeMap;
use std::fmt::Debug;

use schemas::json::{Json, Quoted};

use crate::*;

/// A topic with the registry that has replayed it. Failed requests return their `error_code`.
#[derive(Clone, Default)]
struct Topic {
    registry: Registry,
    log: Vec<(Record, i64)>,
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Tombstones {
    Kept,
    Dropped,
}

impl Topic {
    fn with(settings: RegistrySettings) -> Self {
        Self { registry: Registry::new(settings), log: Vec::new() }
    }

    fn with_leader() -> Self {
        let mut topic = Self::default();
        topic.elect();
        topic
    }

    /// Writes what a new leader writes.
    fn elect(&mut self) {
        self.commit(Ok(self.registry.decide_end_marker())).unwrap();
        self.repair();
    }

    fn append(&mut self, record: Record) -> Option<Anomaly> {
        self.append_at(record, self.log.last().map_or(0, |(_, timestamp_ms)| timestamp_ms + 1))
    }

    fn append_at(&mut self, record: Record, timestamp_ms: i64) -> Option<Anomaly> {
        let anomaly = self.registry.replay(&record.key, record.value.as_deref(), timestamp_ms);
        self.log.push((record, timestamp_ms));
        anomaly
    }

    /// Appends a record for each line, which has a key, a space, and a value or `-`.
    fn load(&mut self, lines: &str) -> Vec<Anomaly> {
        records(lines).into_iter().filter_map(|record| self.append(record)).collect()
    }

    /// Appends a version as another registry would, without any check.
    fn store(&mut self, subject: &str, version: i32, id: i32, request: &SchemaRequest) {
        let version = Version::new(name(subject).at(version), id, request.content.clone());
        assert_eq!(self.append(Record::version(&version)), None);
    }

    fn commit<R>(&mut self, decided: Result<Decision<R>, RegistryError>) -> Result<R, u16> {
        let Decision { records, response } = code(decided)?;
        records.into_iter().for_each(|record| assert_eq!(self.append(record), None));
        Ok(response)
    }

    fn repair(&mut self) {
        self.commit(Ok(self.registry.decide_repair())).unwrap();
        assert_eq!(self.registry.decide_repair().records, []);
    }

    /// A restart after the first `end` records were compacted.
    fn compacted(&self, end: usize, tombstones: Tombstones) -> Self {
        let last: BTreeMap<_, _> = self.log[..end].iter().map(|(record, _)| &record.key).zip(0..).collect();
        let mut restarted = Self::default();
        for (at, (record, timestamp_ms)) in self.log.iter().enumerate() {
            if at >= end
                || (last[&record.key] == at && (record.value.is_some() || tombstones == Tombstones::Kept))
            {
                restarted.append_at(record.clone(), *timestamp_ms);
            }
        }
        restarted
    }

    fn fully_compacted(&self) -> Self {
        self.compacted(self.log.len(), Tombstones::Dropped)
    }

    fn assert_compaction_changes_nothing(&self) {
        for (at, (newest, _)) in self.log.iter().enumerate() {
            // Only a tombstone or a repeated key lets compaction drop more than at the point before.
            if newest.value.is_none() || self.log[..at].iter().any(|(old, _)| old.key == newest.key) {
                for tombstones in [Tombstones::Kept, Tombstones::Dropped] {
                    assert_eq!(
                        self.compacted(at + 1, tombstones).answers(),
                        self.answers(),
                        "compacted through {at}, {tombstones:?}"
                    );
                }
            }
        }
    }

    /// All that queries read, including the indexes.
    fn answers(&self) -> impl Debug + PartialEq {
        let Registry { table, configs, modes, contexts, highest_ids, .. } = &self.registry;
        (table, configs, modes, contexts, highest_ids.marker())
    }

    fn decide(&self, subject: &str, request: &SchemaRequest) -> Result<Decision<Version>, RegistryError> {
        self.registry.decide_register(&name(subject), request, Normalize::IfConfigured, Checks::All)
    }

    /// Returns the version and the id.
    fn register(&mut self, subject: &str, request: &SchemaRequest) -> Result<(i32, i32), u16> {
        self.commit(self.decide(subject, request)).map(|new| (new.place.version, new.id))
    }

    fn look_up(&self, subject: &str, request: &SchemaRequest) -> Result<(i32, i32), u16> {
        let found = self.registry.look_up(&name(subject), request, Normalize::IfConfigured, Deleted::Hidden);
        code(found).map(|found| (found.place.version, found.id))
    }

    fn get(&self, subject: &str, version: i32) -> Result<&Version, u16> {
        code(self.registry.version(&name(subject), VersionId(version), Deleted::Hidden))
    }

    fn by_id(&self, id: i32, subject: &str) -> Result<&Version, u16> {
        code(self.registry.schema_by_id(id, &name(subject)))
    }

    fn configure(&mut self, subject: &str, body: &str) -> Result<String, u16> {
        let update = code(ConfigUpdate::from_json(&json(body)))?;
        self.commit(self.registry.decide_set_config(&name(subject), &update)).map(text)
    }

    fn set_mode(&mut self, subject: &str, mode: Mode) -> Result<Mode, u16> {
        self.commit(self.registry.decide_set_mode(&name(subject), mode, Checks::All))
    }

    fn delete(&mut self, subject: &str, deletion: Deletion) -> Result<Vec<i32>, u16> {
        self.commit(self.registry.decide_delete_subject(&name(subject), deletion))
    }

    fn delete_version(&mut self, subject: &str, version: i32, deletion: Deletion) -> Result<i32, u16> {
        self.commit(self.registry.decide_delete_version(&name(subject), VersionId(version), deletion))
    }
}

fn records(lines: &str) -> Vec<Record> {
    let pairs = lines.trim().lines().map(|line| line.trim().rsplit_once(' ').unwrap());
    pairs
        .map(|(key, value)| Record { key: key.into(), value: (value != "-").then(|| value.into()) })
        .collect()
}

fn name(text: &str) -> Subject {
    Subject::new(text)
}

fn json(text: &str) -> Json {
    parse_json(text.as_bytes()).unwrap()
}

fn text(value: impl ToJson) -> String {
    value.to_json().to_string()
}

fn code<T>(result: Result<T, RegistryError>) -> Result<T, u16> {
    result.map_err(|error| error.error_code())
}

/// A request with a schema and further members.
fn request(schema: &str, members: &str) -> SchemaRequest {
    let comma = if members.is_empty() { "" } else { "," };
    SchemaRequest::from_json(&json(&format!(r#"{{"schema":{}{comma}{members}}}"#, Quoted(schema)))).unwrap()
}

const INT: &str = r#""int""#;
const LONG: &str = r#""long""#;
const STRING: &str = r#""string""#;

fn plain(schema: &str) -> SchemaRequest {
    request(schema, "")
}

fn imported(schema: &str, version: i32, id: i32) -> SchemaRequest {
    request(schema, &format!(r#""version":{version},"id":{id}"#))
}

fn referring(schema: &str, targets: &[(&str, i32)]) -> SchemaRequest {
    let mut request = plain(schema);
    for &(subject, version) in targets {
        request.content.references.push(Reference {
            name: format!("{subject}{version}"),
            subject: subject.into(),
            version,
        });
    }
    request
}
