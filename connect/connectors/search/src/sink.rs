//! The task: one request `_bulk` at a time. A record is taken only when the server has answered for it.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use connect_model::DataError;
use connect_model::settings::{Problems, Settings};
use connector::{
    Connector, Fault, Feedback, Flush, Lookup, Notices, Origin, Positions, Sink, SinkRecord, Step, Task,
    TaskContext,
};
use tokio::time::timeout;
use types::TopicPartition;
use web::client::Method;

use crate::action::Action;
use crate::cluster::Cluster;
use crate::indexes::Indexes;
use crate::occupants;
use crate::outcome::{Answer, BULK, Outcome};
use crate::provenance::{self, Provenance};
use crate::rules::Rules;
use crate::successors;
use crate::treatment::{Treatment, place_of};

const COMMIT_INTERVAL: Duration = Duration::from_secs(1);
/// The default limit of both servers.
const REQUEST_BYTES_MAX: usize = 100 << 20;
const ON_CONFLICT: &str = "behavior.on.version.conflict";
const OCCUPIED: &str = "the data stream has another event with this key; set key.ignore=true to keep all";
const MOVED: &str = "its document has a higher version, which is not the offset of a record with its key in this partition; if \
                     keys have moved, write to a new index, or give versions with external.version.header";

#[derive(Clone)]
pub(crate) struct SearchSink {
    cluster: Cluster,
    rules: Arc<Rules>,
    indexes: Indexes,
    provenance: Option<Provenance>,
    /// `None` until a task is opened.
    lookup: Option<Arc<dyn Lookup>>,
    notices: Notices,
    records_max: usize,
    bytes_max: usize,
    /// The limit of the next request. It is halved when a whole request fails, and then grows again.
    window_bytes: usize,
    backoff: Duration,
    write_time: Duration,
    retries_max: Option<u64>,
    /// The writes in a row that have failed without taking a record.
    failures: u64,
    on_invalid: Treatment,
    on_malformed: Treatment,
    on_outdated: Treatment,
    on_conflict: Treatment,
    /// The records so far whose positions were in use as ids.
    repeated: u64,
}

impl SearchSink {
    pub(crate) fn new(cluster: Cluster, rules: Rules, settings: &Settings) -> Result<Self, Problems> {
        let treatment = |key| match settings.text(key) {
            Some("ignore" | "warn" | "true") => Treatment::Skip(key),
            _ => Treatment::Reject,
        };
        // A worker that tolerates bad records goes on, too, and also counts them and writes the dead letters.
        let of_bad = |key| {
            if settings.text("errors.tolerance") == Some("all") { Treatment::Reject } else { treatment(key) }
        };
        let bytes_max = settings.get::<i32>("bulk.size.bytes")?.try_into().unwrap_or(REQUEST_BYTES_MAX);
        Ok(Self {
            cluster,
            rules: rules.into(),
            indexes: Indexes::default(),
            provenance: settings.get::<bool>(provenance::KEY)?.then(Provenance::default),
            lookup: None,
            notices: Notices::default(),
            records_max: usize::min(settings.get("batch.size")?, settings.get("max.buffered.records")?),
            bytes_max,
            window_bytes: bytes_max,
            backoff: Duration::from_millis(settings.get("retry.backoff.ms")?),
            write_time: settings.optional("flush.timeout.ms")?.map_or(Duration::MAX, Duration::from_millis),
            retries_max: settings.optional("max.retries")?,
            failures: 0,
            on_invalid: of_bad("drop.invalid.message"),
            on_malformed: of_bad("behavior.on.malformed.documents"),
            on_outdated: settings
                .text(ON_CONFLICT)
                .map_or(Treatment::Skip(ON_CONFLICT), |_| treatment(ON_CONFLICT)),
            on_conflict: treatment(ON_CONFLICT),
            repeated: 0,
        })
    }

    /// An action for each of the first records. Records that give no action are removed, up to one that is rejected.
    fn next_actions(&self, records: &mut VecDeque<SinkRecord>, feedback: &mut Feedback) -> Vec<Action> {
        let (mut actions, mut size_bytes) = (Vec::new(), 0);
        while let Some(record) = records.get(actions.len())
            && actions.len() < self.records_max
            && feedback.rejected.is_empty()
        {
            match Action::of(&self.rules, record) {
                Ok(Some(action))
                    if !actions.is_empty() && size_bytes + action.lines.len() > self.window_bytes =>
                {
                    break;
                }
                Ok(Some(action)) => {
                    size_bytes += action.lines.len();
                    actions.push(action);
                    continue;
                }
                Ok(None) => self.notices.dropped("tombstones", 1, place_of(record)),
                Err(error) => self.on_invalid.apply_to_bad(record, error, feedback, &self.notices),
            }
            records.remove(actions.len());
        }
        actions
    }

    /// An outcome for each action, or none if they have to be sent in smaller requests.
    async fn send(&mut self, actions: &[Action]) -> Result<Vec<Outcome>, Fault> {
        let mut body = Vec::new();
        for action in actions {
            self.indexes.prepare(&self.cluster, &self.rules, action).await?;
            if let Some((provenance, topic)) = self.provenance.as_mut().zip(action.offset_of.as_ref()) {
                provenance.check(&self.cluster, &action.index, topic).await?;
            }
            body.extend_from_slice(&action.lines);
        }
        let window_bytes = std::mem::replace(&mut self.window_bytes, body.len() / 2);
        let response = self.cluster.send(Method::POST, BULK, body).await?;
        let (status, answer) = (response.status(), Answer::read(response.body()));
        let refusal = self.cluster.node().refusal_of(&response);
        if status == 413 && !refusal.is_temporary() || status == 400 && answer.blames_a_document() {
            return Ok(Vec::from_iter(
                (actions.len() == 1).then(|| Outcome::Malformed(DataError::new(refusal.cause))),
            ));
        }
        if !status.is_success() {
            return Err(refusal);
        }
        self.window_bytes = self.bytes_max.min(window_bytes + window_bytes / 4 + 1024);
        answer.outcomes(actions).ok_or_else(|| {
            Fault::lasting(
                refusal.cause + ", but not for each document",
                "name OpenSearch or Elasticsearch in connection.url",
            )
        })
    }

    async fn write(
        &mut self,
        records: &mut VecDeque<SinkRecord>,
        feedback: &mut Feedback,
    ) -> Result<(), Fault> {
        let actions = self.next_actions(records, feedback);
        if actions.is_empty() {
            return Ok(());
        }
        let late =
            Fault::temporary("a batch takes longer than flush.timeout.ms").about(self.cluster.node().name());
        let mut outcomes = timeout(self.write_time, self.send(&actions)).await.or(Err(late))??;
        if let (Treatment::Reject, Some(lookup)) = (self.on_conflict, &self.lookup) {
            successors::recognise(&**lookup, &self.rules, records, &actions, &mut outcomes).await?;
            occupants::recognise(&self.cluster, &actions, &mut outcomes).await?;
        }
        let (mut outcomes, mut first_fault) = (outcomes.into_iter(), None);
        records.retain(|record| {
            match outcomes.next() {
                None => return true,
                Some(Outcome::Failed(fault)) => {
                    first_fault.get_or_insert(fault);
                    return true;
                }
                Some(Outcome::Written) => {}
                Some(Outcome::Dropped) => self.notices.dropped("by an ingest pipeline", 1, place_of(record)),
                Some(Outcome::Malformed(error)) => {
                    self.on_malformed.apply_to_bad(record, error, feedback, &self.notices)
                }
                Some(Outcome::Outdated(error)) => {
                    self.on_outdated.apply(record, error, feedback, &self.notices)
                }
                Some(Outcome::Behind(_)) => {
                    self.on_conflict.apply(record, DataError::new(MOVED), feedback, &self.notices)
                }
                Some(Outcome::Occupied { .. }) => {
                    self.on_conflict.apply_to_bad(record, DataError::new(OCCUPIED), feedback, &self.notices)
                }
                Some(Outcome::Repeated) => self.warn_of_repetition(&record.origin),
            }
            false
        });
        first_fault.map_or(Ok(()), |fault| Err(fault.about(self.cluster.node().name())))
    }

    fn warn_of_repetition(&mut self, Origin { partition, offset, .. }: &Origin) {
        self.repeated += 1;
        if self.repeated.is_power_of_two() {
            let help = "harmless after a crash or a retry, unless another application has filled the index from an earlier topic";
            tracing::warn!(%partition, %offset, count = self.repeated, help, "the id of a record is already in use");
        }
    }
}

impl Connector for SearchSink {
    fn open<'a>(&'a self, task: &'a TaskContext<'a>) -> Step<'a, Task> {
        let mut sink = Self {
            lookup: Some(task.connector.lookup.clone()),
            notices: task.connector.notices.clone(),
            ..self.clone()
        };
        sink.cluster.advance(task.number as usize);
        Box::pin(async { Ok(Task::Sink(Box::new(sink))) })
    }
}

impl Sink for SearchSink {
    fn assigned<'a>(&'a mut self, _: &'a [TopicPartition], feedback: &'a mut Feedback) -> Step<'a> {
        if let Some(provenance) = &mut self.provenance {
            provenance.topic_ids.extend(feedback.topic_ids.clone());
        }
        Box::pin(async { Ok(()) })
    }

    fn put<'a>(&'a mut self, records: &'a mut VecDeque<SinkRecord>, feedback: &'a mut Feedback) -> Step<'a> {
        feedback.flush_within = Some(COMMIT_INTERVAL);
        Box::pin(async {
            let offered = records.len();
            let written = self.write(records, feedback).await.inspect_err(|_| self.cluster.advance(1));
            self.failures = if written.is_err() && records.len() == offered { self.failures + 1 } else { 0 };
            match written {
                Err(fault)
                    if fault.is_temporary() && self.retries_max.is_some_and(|max| self.failures > max) =>
                {
                    Err(Fault::lasting(
                        fault.cause,
                        "restart the task; without max.retries it waits for the server",
                    ))
                }
                written => written.map_err(|fault| fault.after(Some(self.backoff))),
            }
        })
    }

    fn flush<'a>(&'a mut self, _: Flush, _: &'a mut Positions, _: &'a mut Feedback) -> Step<'a> {
        Box::pin(async { Ok(()) })
    }
}
